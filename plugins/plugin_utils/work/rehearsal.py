# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tells whether a role would change anything on a host, without running it.

The role's own task files say what should be. Ansible's template engine evaluates their conditions and arguments, and
each module that is reached plans against the node's report, or in check mode from the node's library. Whatever else
is reached, or goes wrong, counts as work. So a role may run without need, but is never left out by mistake.

Private to the collection.
"""

from __future__ import annotations

from collections import ChainMap
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar

from ...module_utils.base.resource import Object
from ..actions import reported
from ..runs import library
from .parts import listed

ROOT = Path(__file__).parents[3]
OURS, BUILTIN = "cairn.hci.", "ansible.builtin."
# The keywords that are followed here, or that don't matter to a task which changes nothing.
KEYWORDS = {
    *("name", "when", "vars", "register", "run_once", "delegate_to", "loop", "loop_control", "block"),
    *("changed_when", "failed_when", "check_mode", "diff", "no_log", "notify", "throttle", "any_errors_fatal"),
}
SKIPPED: Object = {"changed": False, "skipped": True}


class Work(Exception):
    """A task would do something, or only running it can tell."""


class RoleEnds(Exception):
    """The role skips the rest of its tasks."""


@dataclass(frozen=True)
class Scope:
    """What a task inherits."""

    role: Path
    variables: ChainMap[str, Any]
    runs: bool = True  # whether the conditions around it hold
    once: bool = False
    delegate: str | None = None


@dataclass
class Rehearsal:
    """The roles of one host."""

    loader: DataLoader
    templar: Templar
    variables: Object
    ask: Callable[[Sequence[library.Call]], list[Object]]  # runs calls on the host
    # The results that tasks for the whole cluster have registered, on this host or before on the speaker.
    shared: Object = field(default_factory=dict)
    registered: Object = field(default_factory=dict)
    # Calls that no later task needs. They go to the node with the next one that is needed, or at the end.
    waiting: list[tuple[str, library.Call]] = field(default_factory=list)
    # Why each part has work. Only names of tasks, because an error may quote a secret.
    reasons: dict[str, str] = field(default_factory=dict)
    part: str = ""
    task_name: str = ""

    def has_work(self, part: str, when: str | bool = True) -> bool:
        """Whether a part has work, as far as that is known before `finish`."""
        self.part, self.task_name = part, ""
        outside = Scope(ROOT, ChainMap(self.variables))
        role, _slash, file = part.partition("/")
        try:
            if self.holds(when, outside):
                self.role(role, file or "main", outside)
        except Exception as error:  # The role itself will report it.
            kind = "" if isinstance(error, Work) else f" ({type(error).__name__})"
            self.reasons.setdefault(part, self.task_name + kind)
        return part in self.reasons

    def finish(self, last: library.Call | None = None) -> Object | None:
        """Make the calls that wait, and return the result of one more; None if it would change something."""
        waiting, self.waiting = self.waiting + ([(self.part, last)] if last else []), []
        results: list[Object | None] = []
        with suppress(Exception):  # Without answers, all these parts have work.
            results += self.ask([call for _part, call in waiting]) if waiting else []
        results += [None] * (len(waiting) - len(results))
        for number, (part, call) in enumerate(waiting):
            result = results[number]
            if result is None or any(result.get(key) for key in ("changed", "failed", "warnings")):
                self.reasons.setdefault(part, call.entry.target.__name__)
                results[number] = None
        return results[-1] if last else None

    # -- what Ansible would do

    def load(self, path: Path) -> Any:
        """Return the content of a role's file; None if there is none."""
        return self.loader.load_from_file(str(path), unsafe=True, trusted_as_template=True) if path.exists() else None

    def seeing(self, scope: Scope) -> Templar:
        """Return the template engine with the variables of a scope."""
        variables = ChainMap(self.registered, *scope.variables.maps)
        # The lookup "template" would copy the plan and the report for each file.
        vars(variables)["__deepcopy__"] = lambda _memo: variables.new_child()
        self.templar.available_variables = variables
        return self.templar

    def holds(self, conditions: Any, scope: Scope) -> bool:
        """Whether all conditions are true."""
        return all(self.seeing(scope).evaluate_conditional(one) for one in listed(conditions))

    def with_variables(self, scope: Scope, own: Mapping[str, Any] | None) -> Scope:
        """Return a scope with the variables of a role or task. Those given with -e would take precedence."""
        own = {name: value for name, value in (own or {}).items() if not name.startswith("ansible_")}
        if any(self.variables.get(name, value) != value for name, value in own.items()):
            raise Work
        return replace(scope, variables=scope.variables.new_child(own)) if own else scope

    def role(self, name: str, file: str, scope: Scope) -> None:
        """Go through a task file of a role. Each of our roles depends on the role cairn."""
        path = ROOT / "roles" / name.removeprefix(OURS)
        defaults = [self.load(one / "defaults/main.yml") or {} for one in (path, path.with_name("cairn"))]
        for one in (path.with_name("cairn"), path):
            scope = self.with_variables(scope, self.load(one / "vars/main.yml"))
        places = {"role_path": str(path), "ansible_search_path": [str(path), str(path / "tasks")]}
        scope = replace(scope, role=path, variables=ChainMap(places, *scope.variables.maps, *defaults))
        try:
            self.file(f"{file.removesuffix('.yml')}.yml", scope)
        except RoleEnds:
            return

    def file(self, name: str, scope: Scope) -> None:
        """Go through a file of tasks."""
        for task in self.load(scope.role / "tasks" / name):
            self.task(task, scope)

    def task(self, task: Object, outer: Scope) -> None:
        """Go through a task, a block or an import."""
        self.task_name = task.get("name", "")
        scope = self.with_variables(outer, task.get("vars"))
        once, delegate = task.get("run_once", scope.once), task.get("delegate_to", scope.delegate)
        scope = replace(scope, once=once, delegate=delegate)
        if "loop" in task and scope.runs:
            results = [self.step(task, one) for one in self.turns(task, scope)]
            result = {"changed": False, "results": results} if any(one != SKIPPED for one in results) else SKIPPED
        else:
            result = self.step(task, scope)
        if "register" in task:
            self.registered[task["register"]] = result
            if scope.once and result != SKIPPED:
                self.shared[task["register"]] = result

    def turns(self, task: Object, scope: Scope) -> list[Scope]:
        """Return a scope for each item of a loop. As in Ansible, a task that is skipped needs no valid list."""
        name = task.get("loop_control", {}).get("loop_var", "item")
        try:
            items = self.seeing(scope).template(task["loop"])
        except Exception:
            if self.holds(task.get("when"), scope):
                raise
            return []
        return [replace(scope, variables=scope.variables.new_child({name: item})) for item in items]

    def step(self, task: Object, scope: Scope) -> Object:
        """Return the result of a task that does nothing."""
        scope = replace(scope, runs=scope.runs and self.holds(task.get("when"), scope))
        others = [key for key in task if key not in KEYWORDS]
        # The tasks in a block or an import register their results even if they are skipped.
        if "block" in task and not (others and scope.runs):
            for inner in task["block"]:
                self.task(inner, scope)
        elif others == [f"{BUILTIN}import_tasks"]:
            self.file(task[others[0]], scope)
        elif scope.runs and len(others) != 1:
            raise Work
        elif scope.runs and others[0].startswith(OURS):
            return self.checked(task, self.module(others[0].removeprefix(OURS), task, scope), scope)
        elif scope.runs:
            self.builtin(others[0].removeprefix(BUILTIN), task[others[0]], scope)
            return {"changed": False}
        return SKIPPED

    def builtin(self, action: str, arguments: Any, scope: Scope) -> None:
        """Follow one of Ansible's own actions."""
        if action == "include_tasks" and isinstance(arguments, str):
            self.file(self.seeing(scope).template(arguments), replace(scope, once=False, delegate=None))
        elif action == "include_role" and arguments.keys() <= {"name", "tasks_from", "rolespec_validate"}:
            self.role(arguments["name"], arguments.get("tasks_from", "main"), replace(scope, once=False, delegate=None))
        elif action == "meta" and arguments == "end_role":
            raise RoleEnds
        elif action == "assert":
            if not self.holds(arguments["that"], scope):
                raise Work
        elif (action, arguments) != ("meta", "flush_handlers"):
            raise Work

    def checked(self, task: Object, result: Object, scope: Scope) -> Object:
        """Return the result of a module, unless the task calls that a change or a failure."""
        own = {task["register"]: result} if "register" in task else {}
        scope = replace(scope, variables=scope.variables.new_child(own))
        if any(self.holds(task[key], scope) for key in ("changed_when", "failed_when") if key in task):
            raise Work
        return result

    # -- what our modules would do

    def module(self, name: str, task: Object, scope: Scope) -> Object:
        """Return the result of one of our modules. Each call is judged by the host that can answer it."""
        here, first = self.variables["inventory_hostname"], self.variables["ansible_play_hosts"][0]
        target = self.seeing(scope).template(scope.delegate) or (first if scope.once else here)
        # The arguments of a task that runs once are those of the first host.
        if scope.once and here != (first if name in reported.KINDS else target):
            return dict(self.shared[task["register"]]) if "register" in task else {"changed": False}
        name, arguments = library.called(name, self.seeing(scope).template(task[OURS + name] or {}))
        if name in reported.KINDS:
            known = reported.known_result(name, arguments, target if scope.delegate else None, self.variables)
            if known is not None:
                return known
        call = library.call(name, arguments, check_mode=True) if target == here else None
        if call is None:
            raise Work
        if "register" not in task:
            self.waiting.append((self.part, call))
            return {"changed": False}
        if (result := self.finish(call)) is None:
            raise Work
        return result
