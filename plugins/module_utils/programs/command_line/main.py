# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The command cairn on a node. Results go to standard output; progress, warnings and errors to standard error.

Private to the collection. It runs on the nodes without Ansible.
"""

from __future__ import annotations

import json
import os
import signal
import sys
import time
from argparse import Namespace

from ...base.command import say
from ...base.problem import Problem
from ...base.resource import LISTENERS, WARNINGS, Refusal, ResourceError
from ...verbs.verb import REFUSED, Answer
from . import grammar, selection

# As those of the manager's command; argparse ends with 2.
FAILED, DECLINED, UNREACHABLE, FORBIDDEN = 1, 3, 4, 5
INTERRUPTED = 128 + signal.SIGINT
STATUSES = {"quorum": UNREACHABLE, "store_silent": UNREACHABLE} | dict.fromkeys(
    (REFUSED, "locked", "busy", "not_installed"), DECLINED
)
# Seconds between two lines that only differ in their figures.
REPEAT_SECONDS = 5.0


class Progress:
    """Shows what the work says again and again."""

    def __init__(self) -> None:
        """Nothing is shown yet."""
        self.shown: dict[str, tuple[str, float]] = {}

    def __call__(self, text: str) -> None:
        """Show a new line at once, the same one with other figures now and then, and none twice."""
        # The figures of a copy follow the first comma.
        kind, now = text.partition(",")[0] if text.count(",") > 1 else text, time.monotonic()
        last, when = self.shown.get(kind, ("", now - REPEAT_SECONDS))
        if text != last and now - when >= REPEAT_SECONDS:
            self.shown[kind] = (text, now)
            say(f"  {text}", problem=True)


def show(answer: Answer, given: Namespace) -> None:
    """Print a result."""
    if given.json:
        failed = {"failed": True, "problems": [one.record() for one in answer.problems], "result": answer.data}
        say(json.dumps(failed if answer.problems else answer.data, indent=2, default=sorted))
    elif answer.lines:
        say("\n".join(answer.lines))
    for text in dict.fromkeys([*WARNINGS, *(one.text for one in answer.problems)]):
        say(text, problem=True)
    WARNINGS.clear()


def perform(words: list[str]) -> int:
    """Carry out a command, and return the exit status."""
    if way := grammar.way_to(words):
        show(Answer(None, [], [Problem(REFUSED, text=way)]), Namespace(json="--json" in words))
        return DECLINED
    given = grammar.parse(words or ["--help"])
    if os.geteuid():
        show(Answer(None, [], [Problem("forbidden", text="cairn needs root on a node; use sudo.")]), given)
        return FORBIDDEN
    LISTENERS.append(Progress())
    try:
        selection.select(given)
        answer = given.work(given)
    except ResourceError as error:
        show(Answer(None, [], error.problems()), given)
        return DECLINED if isinstance(error, Refusal) else STATUSES.get(error.code, FAILED)
    finally:
        LISTENERS.pop()
    show(answer, given)
    return FAILED if answer.problems else 0


def main() -> int:
    """Entry point. A lost terminal ends a command as Ctrl-C does, so that it gives up its locks and its copies."""
    for number in (signal.SIGHUP, signal.SIGTERM):
        if signal.getsignal(number) != signal.SIG_IGN:
            signal.signal(number, signal.default_int_handler)
    try:
        return perform(sys.argv[1:])
    except KeyboardInterrupt:
        say("Interrupted; run it again to go on.", problem=True)
        return INTERRUPTED
    except BrokenPipeError:
        # Or Python would complain when it flushes the output at its end.
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
        return FAILED
