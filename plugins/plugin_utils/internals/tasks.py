# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What Ansible knows about a task: its checked arguments, its connection and its warnings.

Private to the collection.
"""

from __future__ import annotations

from ansible import constants

from .access import required


def has_remarks(checked: object) -> bool:
    """Whether Ansible would warn about checked arguments. True if that is unknown, so that it runs the module."""
    return any(getattr(checked, name, True) for name in ("_warnings", "_deprecations"))


def secrets_of(checked: object) -> frozenset[str]:
    """The values of checked arguments that have no_log."""
    return frozenset(required(checked, "_no_log_values", "keep secrets out of messages"))


def may_have_terminal(connection: object) -> bool:
    """Whether the arguments of ssh ask for a terminal. True if that is unknown."""
    asks = getattr(connection, "_is_tty_requested", None)
    return asks is None or bool(asks())


def remote_folder(connection: object) -> str | None:
    """The temporary folder of a task on its host; None if there is none. Ansible also removes it after the task."""
    return getattr(getattr(connection, "_shell", None), "tmpdir", None)


def show_warnings(callback: object, result: object) -> None:
    """Let Ansible's callback show the warnings of a result, if it still does that in a method of its own."""
    if show := getattr(callback, "_handle_warnings_and_exception", None):
        show(result)


def use_local_folder(folder: str) -> None:
    """Give a process that was forked for a run its own temporary folder, as ansible-playbook would have."""
    required(constants, "DEFAULT_LOCAL_TMP", "keep the files of two runs apart")
    constants.DEFAULT_LOCAL_TMP = folder
