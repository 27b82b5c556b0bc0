"""Lets a run be stopped between two tasks, so that none is cut off in the middle."""

from __future__ import annotations

import os
from typing import Any

from ansible.plugins.callback import CallbackBase
from ansible.utils.display import Display

DOCUMENTATION = """
name: cairn_run
type: notification
short_description: Stop before the next task
description:
  - Interrupts the run before its next task, as Ctrl+C does, once the file exists that CAIRN_STOP names.
"""


def display_plainly() -> None:
    """Undo what ansible-runner has done to the method: its marks in the output of a worker would cause warnings."""
    Display.display = getattr(Display.display, "__wrapped__", Display.display)


class CallbackModule(CallbackBase):
    """Looks for the file at the start of each task."""

    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "notification"
    CALLBACK_NAME = "cairn_run"
    CALLBACK_NEEDS_ENABLED = True

    def __init__(self) -> None:
        """Prepare the workers."""
        super().__init__()
        os.register_at_fork(after_in_child=display_plainly)

    def v2_playbook_on_task_start(self, task: Any, is_conditional: bool) -> None:
        """Interrupt the run."""
        if os.path.exists(os.environ.get("CAIRN_STOP", "")):
            # A signal would also kill the last task's worker. If that still had the lock of Ansible's queue of
            # results, the run would never end.
            raise KeyboardInterrupt
