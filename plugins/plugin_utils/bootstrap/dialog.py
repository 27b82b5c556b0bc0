# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Talking to the person who runs playbooks/bootstrap.yml.

Private to the collection.
"""

from __future__ import annotations

import os
import signal
import threading
import time
from typing import Any

from ansible.errors import AnsiblePromptInterrupt, AnsiblePromptNoninteractive
from ansible.plugins.action import ActionBase
from ansible.utils.display import Display

from ...module_utils.base.resource import Object, ResourceError
from ..common.schema import Problems
from ..planning.controller import plain

UNCHANGED = "Nothing was changed."


def printable(text: str) -> str:
    """A text without the characters by which a server could redraw what people are about to agree to."""
    return "".join(one if one.isprintable() or one == "\n" else "?" for one in text)


def tell(*lines: str) -> None:
    """Show a paragraph."""
    Display().display(printable("\n".join([*lines, "", ""])))


def prompt(question: str, instead: str, *, secret: bool = False) -> str:
    """Return the answer to a question. `instead` is what to pass if there is no terminal to ask on."""
    try:
        answer = Display().prompt_until(question, private=secret)
        # In a worker, errors are returned.
        if isinstance(answer, Exception):
            raise answer
    except AnsiblePromptNoninteractive:
        raise ResourceError(f"There is no terminal to ask on; pass {instead}. {UNCHANGED}") from None
    except AnsiblePromptInterrupt:
        raise ResourceError("You have interrupted the run; run it again to go on.") from None
    text: str = answer.decode(errors="replace")
    return text if secret else text.strip()


def stop_at(problems: Problems) -> None:
    """Raise ResourceError if there are problems."""
    if problems:
        raise ResourceError("\n".join([*problems.sentences(), UNCHANGED]))


def end_with_parent(parent: int) -> None:
    """End this worker and its children when ansible-playbook is killed. They would wait for ever, or hold the lock."""
    while os.getppid() == parent:
        time.sleep(0.5)
    os.killpg(0, signal.SIGTERM)


class Dialog(ActionBase):
    """An action on the controller that may ask questions, and fails with a sentence."""

    _requires_connection = False
    variables: dict[str, Any]

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        """Return the result of `hold`."""
        result: dict[str, Any] = super().run(tmp, task_vars)
        self.variables = task_vars or {}
        threading.Thread(target=end_with_parent, args=[os.getppid()], daemon=True).start()
        try:
            return result | {"changed": False} | self.hold(dict.fromkeys(self._VALID_ARGS) | plain(self._task.args))
        except ResourceError as error:
            return result | {"failed": True, "msg": printable(str(error))}
        except OSError as error:
            return result | {
                "failed": True,
                "msg": f"{error.filename}: {error.strerror}; fix that, and run this again.",
            }

    def hold(self, options: Object) -> Object:
        """Do the work. Options that were left out are None."""
        raise NotImplementedError
