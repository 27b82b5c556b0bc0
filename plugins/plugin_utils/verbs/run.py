# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the checks of a playbook read (variables, extra variables and facts), and the refusals that they collect.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from contextlib import suppress
from typing import Any

from ansible.errors import AnsibleValueOmittedError

from ...module_utils.base.problem import Problem
from ...module_utils.base.resource import Object, ResourceError
from ..read.host_variables import HostVariables, node_facts

# Of -e 'a=b, c', Ansible keeps c in this variable. It may be a part of a password, so it isn't shown.
LOOSE_WORDS = "_raw_params"
CUT_AT_SPACE = """A value after -e ends at a space; leave the space out, or quote twice, as in -e 'NAME="a b"'."""


def comma_separated(value: Any) -> list[str]:
    """Return the names in a text such as `web1,web2`, a list, or None."""
    parts = value if isinstance(value, (list, tuple)) else [value]
    words = [word.strip() for part in parts if part is not None for word in str(part).split(",")]
    return list(dict.fromkeys(word for word in words if word))


def is_true(value: Any) -> bool:
    """Read a value as Ansible's filter bool does."""
    return str(value).lower() in ("true", "yes", "on", "1")


class Run:
    """The variables of a task, including the operator's extra variables, and the refusals collected so far."""

    def __init__(self, variables: Mapping[str, Any], evaluate: Callable[[str], Any] | None = None) -> None:
        """`evaluate` returns a variable with its templates resolved."""
        self.variables, self.evaluate = variables, evaluate or variables.get
        self.hosts: list[str] = list(variables.get("ansible_play_hosts", ()))
        # The result of the check `ask`: which nodes answer, and which can run commands for the cluster.
        self.asked: Mapping[str, Any] = self.result("_asked")
        # What the task hands on. It counts before the variables.
        self.answers: Mapping[str, Any] = {}
        self.problems: list[Object] = []
        self._hosts: dict[str, HostVariables] = {}

    def refuse(self, code: str, text: str, about: str = "", field: str = "") -> None:
        """Add a refusal for each line of `text`. `about` names the hosts or OSDs, `field` the variable to correct."""
        lines = text.strip().splitlines()
        self.problems += [Problem(code, about=about, field=field, text=line).record() for line in lines]

    def refuse_like(self, code: str, trial: Mapping[str, Any], key: str, about: str = "") -> None:
        """Refuse with the message of a module that failed in check mode. A result without `key` counts as failed."""
        if not trial.get("skipped") and key not in trial:
            self.refuse(code, str(trial.get("msg") or f"Nothing was changed, because the check {code} failed."), about)

    def get(self, name: str, default: Any = None) -> Any:
        """Return an answer or a variable."""
        if name in self.answers:
            return self.answers[name]
        with suppress(AnsibleValueOmittedError):
            return self.evaluate(name) if name in self.variables else default
        return default

    def text(self, name: str) -> str:
        """Return a variable as a string; empty if it is not set."""
        return str(self.get(name) or "")

    def flag(self, name: str, *, default: bool = False) -> bool:
        """Return a variable as a boolean. AWX and the manager pass an empty string for an unanswered question."""
        value = self.get(name, "")
        return default if value == "" else is_true(value)

    def names(self, name: str) -> list[str]:
        """Return the names in a variable, which is a list or a string with commas."""
        return comma_separated(self.get(name))

    def result(self, name: str) -> Mapping[str, Any]:
        """Return what an earlier task has registered."""
        return self.variables.get(name) or {}

    def group(self, name: str) -> list[str]:
        """Return the hosts of a group of the inventory."""
        return list(self.variables["groups"].get(name, ()))

    def left_out(self) -> list[str]:
        """Return the nodes that are not in the play."""
        return [name for name in self.group("nodes") if name not in self.hosts]

    def host(self, name: str) -> HostVariables:
        """Return the variables of a host. They are cached, because Ansible merges them again at each access."""
        if name not in self._hosts:
            self._hosts[name] = HostVariables(self.variables["hostvars"], name)
        return self._hosts[name]

    def of(self, host: str, name: str) -> Any:
        """Return a variable of a host; None if it is not set or can't be templated, which preflight reports."""
        if host in self.variables["hostvars"] and name in self.host(host).written:
            with suppress(ResourceError):
                return self.host(host).value(name)
        return None

    def result_of(self, host: str, name: str) -> Mapping[str, Any]:
        """Return what an earlier task has registered for a host."""
        return self.host(host).written.get(name) or {}

    def facts(self, node: str) -> Object:
        """Return what node_info has found on a node."""
        return node_facts(self.host(node).written) or {}

    def running(self, node: str) -> list[str]:
        """Return the domains that run on a node."""
        return [one["name"] for one in self.facts(node)["domains"] if one["active"]]

    def unknown_vms(self, node: str) -> list[str]:
        """Return the domains of a node that the inventory doesn't have."""
        known = set(self.group("vms"))
        return [one["name"] for one in self.facts(node)["domains"] if one["name"] not in known]

    def silence(self) -> str:
        """Return why nodes have not answered. Call this only for a refusal, because `_silence` is slow to template."""
        return " ".join(self.get("_silence") or ())
