# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validate the whole inventory against the nodes and create the plan, once on the controller."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from functools import partial
from typing import Any

from ansible.module_utils.parsing.convert_bool import boolean
from ansible.plugins.action import ActionBase
from ansible.utils.display import Display

from ..module_utils.base.problem import Problem, record_of
from ..plugin_utils.common.playbook_names import as_called
from ..plugin_utils.common.schema import Problems
from ..plugin_utils.common.specs import schema
from ..plugin_utils.guest_networks import pool_addresses
from ..plugin_utils.internals.quick_hostvars import quick
from ..plugin_utils.planning import preflight
from ..plugin_utils.read import reader
from ..plugin_utils.read.host_variables import HostVariables
from ..plugin_utils.reports import plan_text
from ..plugin_utils.verbs.run import comma_separated
from ..plugin_utils.vm.disks import SHRINKS

ANSWER = "_preflight_node"
LOGIN = "_preflight_bmc"


def refusal(problems: Problems) -> dict[str, Any]:
    """Return the result of a task that has found problems."""
    message = as_called("\n".join([*problems.sentences(), "Nothing was changed."]))
    return {"failed": True, "msg": message, "problems": problems.records(as_called)}


class RunProblems(Problems):
    """The problems of a run that may only change some VMs. Tasks enlarge the disks of the others meanwhile."""

    def __init__(self, only: Collection[str] | None) -> None:
        """None stands for all VMs."""
        super().__init__()
        self.only = only

    def add(self, host: str, text: str | Problem) -> None:
        """Add a problem, unless it is that the disk of another VM is larger than this run's inventory says."""
        code = (text if isinstance(text, Problem) else record_of(text)).code
        if self.only is None or host in self.only or code != SHRINKS:
            super().add(host, text)


def answer_of(variables: Mapping[str, Any]) -> Any:
    """What node_info has registered for a node, with the result of its later login to a BMC."""
    answer, login = variables.get(ANSWER), (variables.get(LOGIN) or {}).get("node")
    if not (login and answer and "node" in answer):
        return answer
    return {**answer, "node": {**answer["node"], "ha": {**answer["node"]["ha"], **login["ha"]}}}


class ActionModule(ActionBase):
    """Return the plan, or all errors at once."""

    BYPASS_HOST_LOOP = True
    _requires_connection = False
    # `leaving` nodes are planned as if they did not exist, and `moving` ones leave and join again. `receiving` VMs get
    # room. `others` has node_info's results for nodes outside the play. `empty_disks` are lost volumes to create again.
    # `facts` also sets cairn_plan as a fact, which is slow. The switches allow what is otherwise refused; with
    # `repairing`, a full pool or quota is only a warning, but quotas hold with `restoring`.
    _VALID_ARGS = frozenset(("leaving", "moving", "receiving", "others", "facts", "empty_disks")) | frozenset(
        ("installing", "upgrading", "repairing", "restoring", "adopting", "new_manager")
    )

    @preflight.without_collector()
    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        """Return the plan, or fail with a sentence for each error."""
        result: dict[str, Any] = super().run(tmp, task_vars)
        variables = task_vars or {}
        hostvars, groups = quick(variables["hostvars"]), variables["groups"]
        answers = self.answers(hostvars, groups)
        options, problems = self.options(variables), RunProblems(variables.get("_only_vms"))
        problems.extend("", preflight.refused(hostvars, groups, answers.values()))
        if problems:
            return result | refusal(problems)
        inventory = preflight.declared(hostvars, groups, schema(self._loader), options, problems)
        preflight.read(inventory, answers, options, problems)
        plan = preflight.check(inventory, options, problems, partial(self.fetch, variables))
        reader.show_warnings(problems.warnings())
        if problems or plan is None:
            return result | refusal(problems)
        if plan["leases"]:
            pool_addresses.remember(plan["leases"]["vms"])
        text = plan_text.plan_lines(plan)
        # The VMs of nodes that leave would look new, and site.yml shows the plan after a move.
        if not options.leaving | options.moving:
            Display().display(as_called("\n".join(text)))
        facts = {"ansible_facts": {"cairn_plan": plan}} if boolean(self._task.args.get("facts", True)) else {}
        return result | facts | {"changed": False, "plan": text, "cairn_plan": plan}

    def options(self, variables: dict[str, Any]) -> preflight.Options:
        """Return the options of the task."""
        args = self._task.args
        return preflight.Options(
            leaving=frozenset(map(str, args.get("leaving") or [])),
            moving=frozenset(map(str, args.get("moving") or [])),
            receiving=frozenset(map(str, args.get("receiving") or [])),
            empty_disks=frozenset(comma_separated(args.get("empty_disks"))),
            unfinished=frozenset(map(str, variables.get("_unfinished_vms") or [])),
            new_manager=boolean(args.get("new_manager", False)),
            installing=bool(args.get("installing")),
            upgrading=bool(args.get("upgrading")),
            repairing=boolean(args.get("repairing", False)),
            restoring=boolean(args.get("restoring", False)),
            adopting=boolean(args.get("adopting", False)),
            limited=bool(args.get("others")),
            check_mode=bool(variables.get("ansible_check_mode")),
        )

    def answers(self, hostvars: Mapping[str, Any], groups: Mapping[str, list[str]]) -> preflight.Answers:
        """Return what node_info has registered for each node, in the play or outside of it."""
        others = {entry.get("_preflight_other"): entry for entry in self._task.args.get("others") or []}
        # A result has no templates, and Ansible would take long to find that out.
        own = {name: answer_of(HostVariables(hostvars, name).written) for name in groups.get("nodes", [])}
        return others | {name: answer or others.get(name) for name, answer in own.items()}

    def fetch(self, variables: dict[str, Any], urls: list[str]) -> dict[str, str]:
        """Return why the node of this task can't fetch some of the URLs."""
        task = {"module_name": "cairn.hci.node_info", "module_args": {"urls": urls}}
        answer = self._execute_module(**task, task_vars=variables).get("node") or {}
        who = variables["inventory_hostname"]
        return {url: f"{who} can't fetch {url} ({why})" for url, why in answer.get("unreachable_urls", {}).items()}
