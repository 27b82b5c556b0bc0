# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Shorten the output of ansible-playbook to what people read."""

from __future__ import annotations

DOCUMENTATION = """
name: brief
type: stdout
short_description: Show only what changes, fails or needs attention
version_added: 1.0.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Like P(ansible.builtin.default#callback), but hides what is skipped or unchanged, except for messages to people.
  - With C(-v), it shows every task.
  - Ends with the duration of the run and, if something changed, the state of the cluster.
  - Shows results as YAML, unless O(result_format) is set.
  - If you call playbooks by names such as C(cairn.hci.site), its messages do, too.
extends_documentation_fragment:
  - default_callback
  - result_format_callback
"""

import time
from datetime import timedelta
from typing import Any

from ansible.playbook.task_include import TaskInclude
from ansible.plugins.callback.default import CallbackModule as Default

from ..plugin_utils.common.playbook_names import as_called
from ..plugin_utils.internals.tasks import show_warnings


def _renamed(message: Any) -> Any:
    if isinstance(message, list):
        return [_renamed(line) for line in message]
    return as_called(message) if isinstance(message, str) else message


class CallbackModule(Default):
    """The default callback with another choice of results."""

    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "stdout"
    CALLBACK_NAME = "cairn.hci.brief"

    def __init__(self) -> None:
        """Start the clock."""
        super().__init__()
        self.start = time.monotonic()
        self.next_play: Any = None

    @property
    def brief(self) -> bool:
        """Whether the run is without -v."""
        return not self._display.verbosity

    def get_option(self, k: str, hostvars: Any = None) -> Any:
        """Return an option; without -v, unchanged and skipped results are hidden."""
        if self.brief and k in ("display_ok_hosts", "display_skipped_hosts"):
            return False
        if k == "result_format" and self.get_option_and_origin(k, hostvars)[1] == "default":
            return "yaml"
        return super().get_option(k, hostvars)

    def _handle_warnings_and_exception(self, result: Any) -> None:
        """Name playbooks as the user calls them. The default callback calls this before it shows any result."""
        values = result.result
        if (message := _renamed(values.get("msg"))) != values.get("msg"):
            values["msg"] = message
            values.pop("exception", None)  # It repeats the message, with the names of a clone.
        if (warnings := _renamed(values.get("warnings"))) != values.get("warnings"):
            del values["warnings"]
            for warning in warnings:
                self._display.warning(warning)
        show_warnings(super(), result)

    def _dump_results(self, result: Any, *others: Any, **options: Any) -> Any:
        """Without -v, leave out the records of problems, and the places of all VMs: the message has what matters."""
        hidden = ("problems", "settled") if self.brief and "msg" in result else ()
        return super()._dump_results({key: result[key] for key in result if key not in hidden}, *others, **options)

    def show_message(self, result: Any) -> None:
        """Show the warnings of a hidden result, and a message that is meant for people, as from debug."""
        if not self.brief or result.result.get("changed"):
            return
        self._handle_warnings_and_exception(result)
        message = result.result.get("msg")
        if message and result.result.get("_ansible_verbose_always"):
            self._display.display("\n".join(map(str, message)) if isinstance(message, list) else str(message))

    def v2_runner_on_ok(self, result: Any) -> None:
        """Show a result."""
        if self.brief and isinstance(result.task, TaskInclude):
            return
        super().v2_runner_on_ok(result)
        self.show_message(result)

    def v2_runner_item_on_ok(self, result: Any) -> None:
        """Show a result of a loop."""
        super().v2_runner_item_on_ok(result)
        self.show_message(result)

    def v2_runner_on_unreachable(self, result: Any) -> None:
        """Hide a host that may be away."""
        if not (self.brief and result.task.ignore_unreachable):
            super().v2_runner_on_unreachable(result)

    def v2_runner_retry(self, result: Any) -> None:
        """Show a task that waits for something, without calling it failed."""
        if self.brief:
            left = result.result["retries"] - result.result["attempts"]
            self._display.display(f"not yet: [{self.host_label(result)}] {result.task_name} ({left} retries left)")
        else:
            super().v2_runner_retry(result)

    def v2_playbook_on_play_start(self, play: Any) -> None:
        """Show a play when its first task starts, so that one without hosts doesn't appear."""
        self.next_play = play
        if not self.brief:
            self.show_play()

    def show_play(self) -> None:
        """Show the play that has started, once."""
        if self.next_play:
            super().v2_playbook_on_play_start(self.next_play)
            self.next_play = None

    def v2_playbook_on_task_start(self, task: Any, is_conditional: bool) -> None:
        """Show the play of the first task."""
        self.show_play()
        super().v2_playbook_on_task_start(task, is_conditional)

    def v2_playbook_on_no_hosts_matched(self) -> None:
        """Hide a play without hosts."""
        if not self.brief:
            super().v2_playbook_on_no_hosts_matched()

    def v2_playbook_on_no_hosts_remaining(self) -> None:
        """Let the failure be the last thing before the summary."""
        if not self.brief:
            super().v2_playbook_on_no_hosts_remaining()

    def v2_playbook_on_include(self, included_file: Any) -> None:
        """Hide included files."""
        if not self.brief:
            super().v2_playbook_on_include(included_file)

    def v2_playbook_on_stats(self, stats: Any) -> None:
        """End with the state of the cluster, which the role verify has saved, and the duration."""
        super().v2_playbook_on_stats(stats)
        cluster = stats.custom.get("_run", {}).get("cairn_cluster")
        if cluster and any(stats.changed.values()):
            self._display.display(f"{as_called(cluster.strip())}\n")
        self._display.display(f"Finished in {timedelta(seconds=round(time.monotonic() - self.start))}.")
