# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Answer DRBD's fence-peer handler, for which the writes of a primary wait when it has lost its peer.

The kernel starts a handler for each volume, all at the same moment. So the handler (roles/pools/files/drbd-handler.sh)
is a few lines of shell, which make a named pipe and exit with the number that this code writes into it.

Private to the collection.
"""

from __future__ import annotations

import os
from collections.abc import Iterable, Mapping
from contextlib import suppress
from pathlib import Path

from ....base.basics import say
from ....base.resource import Object, ResourceError
from ..pool import VolumeMissing
from . import custody, table
from .copy import RUN, LocalCopy, own_node
from .custody import Verdict

PROGRAM = "/usr/local/lib/cairn/drbd-handler"
# A pipe NUMBER.PROCESS for each handler that waits, and a file NUMBER for each split brain that DRBD has reported.
QUESTIONS, SPLIT = RUN / "questions", RUN / "split"
# 4 says that the peer is outdated. With a code that DRBD doesn't know, the writes stay frozen.
EXIT_CODES = {Verdict.GRANTED: 4, Verdict.REFUSED: 1}


def split_brains() -> set[int]:
    """Return the numbers of the volumes whose copies have both changed, as DRBD found when they last met."""
    return {int(path.name) for path in SPLIT.glob("[0-9]*")}


def forget_split_brains(numbers: Iterable[int]) -> None:
    """Note that some volumes have none any more."""
    for number in split_brains().intersection(numbers):
        (SPLIT / str(number)).unlink(missing_ok=True)


def _reply(pipe: Path, verdict: Verdict) -> None:
    """A handler that has not opened its pipe yet is answered the next time; one that is gone never will."""
    try:
        handle = os.open(pipe, os.O_WRONLY | os.O_NONBLOCK)
    except OSError:
        if not Path("/proc", pipe.suffix.removeprefix(".")).exists():
            pipe.unlink(missing_ok=True)
        return
    with suppress(BrokenPipeError), open(handle, "w", encoding="ascii") as file:
        file.write(f"{EXIT_CODES[verdict]}\n")
    pipe.unlink(missing_ok=True)


def _decide(entry: table.Entry | None, pools: Mapping[str, Object]) -> Verdict:
    if entry is None:
        return Verdict.REFUSED
    try:
        verdict = custody.fence_peer(LocalCopy(entry, pools.get(entry.pool, {}).get("peers", {})))
    except VolumeMissing:
        return Verdict.REFUSED
    except ResourceError as error:
        say(error, problem=True)
        return Verdict.UNDECIDED
    if verdict is Verdict.GRANTED:
        say(f"{entry.path}: this node goes on without the copy on {entry.record.other(own_node())}.")
    return verdict


def waiting() -> list[Path]:
    """Return the pipes of the handlers that wait."""
    return sorted(QUESTIONS.glob("*.*"))


def answer(pools: Mapping[str, Object]) -> None:
    """Answer each handler for which there is an answer yet. `pools` are the settings. Raise StoreSilent."""
    with table.opened():
        entries = table.read().entries
        for pipe in waiting():
            if (verdict := _decide(entries.get(int(pipe.stem)), pools)) in EXIT_CODES:
                _reply(pipe, verdict)
