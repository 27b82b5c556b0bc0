# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Carry out one step of the self-test, and add what it finds to the state of the run."""

from __future__ import annotations

import socket
import time
from datetime import datetime
from typing import Any

from ansible.errors import AnsibleConnectionFailure
from ansible.plugins.action import ActionBase
from ansible.utils.display import Display

from ..module_utils.base.resource import Object, ResourceError
from ..module_utils.base.units import natural
from ..module_utils.engines.tiny import mark
from ..module_utils.programs.selftest.results import FAILED, failures, from_error
from ..module_utils.programs.selftest.steps import STEPS
from ..plugin_utils.actions.library import sendable
from ..plugin_utils.cluster.inventory import Inventory
from ..plugin_utils.common.playbook_names import as_called
from ..plugin_utils.common.schema import Problems
from ..plugin_utils.planning import controller
from ..plugin_utils.read import reader
from ..plugin_utils.selftest import judge, report, shared
from ..plugin_utils.selftest.plan import Request, make_plan, refusals
from ..plugin_utils.support.controller import own_version


class ActionModule(ActionBase):
    """Plans, judges and reports on the controller; the other steps run in the module."""

    # Each step takes the `state` that the one before has returned, and what other tasks have registered for it.
    _VALID_ARGS = frozenset(("step", "state", "answers", "listeners", "built", "only", "cut_power"))

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> Object:
        """Return the new state."""
        result: Object = super().run(tmp, task_vars) | {"changed": False}
        step, variables = self._task.args["step"], task_vars or {}
        if step == "plan":
            return result | self.planned(variables)
        state = self._task.args["state"]
        plan = dict(state["plan"])
        if step == "report":
            return result | self.reported(plan, list(state["results"]), variables["hostvars"])
        found = [] if self._task.check_mode else self.findings(step, plan, variables)
        found = [one | {key: as_called(one[key]) for key in ("text", "remedy")} for one in found]
        for one in found:
            Display().display("  {} {}: {}: {}".format(*report.row_of(one)).replace(" -:", ":", 1))
        return result | {"state": {"plan": plan, "results": [*state["results"], *found]}}

    def planned(self, variables: Object) -> Object:
        """Return the first state, or the `refusals`."""
        hostvars, groups, problems = variables["hostvars"], variables["groups"], Problems()
        hosts = reader.Reader(hostvars, controller.schema(self._loader), problems)
        inventory = Inventory(
            hosts.machines(sorted(groups["nodes"], key=natural)),
            hosts.machines(groups.get("vms", [])),
            storage_vms=list(groups.get("storage_vms", [])),
            managers=hosts.managers(groups.get("manager", [])),
        )
        for name in variables["_asked"]["answering"]:
            inventory.nodes[name].facts = hostvars[name]["ansible_facts"]["cairn_node"]
        args, speakers = self._task.args, variables["_asked"]["speakers"]
        request = Request(list(args.get("only") or []), str(args.get("cut_power") or ""), socket.gethostname())
        if refused := [*problems.sentences(), *refusals(request, inventory, speakers)]:
            return {"refusals": refused}
        try:
            state = make_plan(request, inventory, speakers, mark.new_run())
        except ResourceError as error:
            return {"refusals": [str(error)]}
        state["plan"]["started"] = time.time()
        return {"refusals": [], "state": state}

    def findings(self, step: str, plan: Object, variables: Object) -> list[Object]:
        """Return the results of a step, which may add to the plan."""
        answers = self._task.args.get("answers") or {}
        if step == "probes":
            return list(judge.judge_probes(plan, answers, self._task.args.get("listeners") or {}))
        if step == "tidying":
            return list(judge.judge_tidying(answers))
        if step == "benchmark":
            plan["measured"] = answers.get("benchmark", {}).get("results", [])
            return list(judge.judge_benchmark(plan, answers)) if step in plan["parts"] else []
        if not judge.is_due(step, plan):
            return []
        return self.imported(plan, variables) if step == "image" else self.in_module(step, plan, variables)

    def imported(self, plan: Object, variables: Object) -> list[Object]:
        """Return the results of the image and of its copies. No guest starts if one is missing that all checks need."""
        built = self._task.args["built"]
        if not (own := built[plan["speaker"]]).get("checksum"):
            return [from_error("guests", "image", judge.complaint(own), "Fix that, and run this again.")]
        plan["image"] = own["path"]
        found = list(judge.judge_disks(plan, built, self._task.args["answers"]))
        return found if failures(found, "guests") else found + self.in_module("image", plan, variables)

    def in_module(self, step: str, plan: Object, variables: Object) -> list[Object]:
        """Run a step on its host. A lost connection or a crash is a result, too, so that the run goes on."""
        args = {"step": step, "state": {"plan": plan, "results": self._task.args["state"]["results"]}}
        try:
            answer = self._execute_module(module_name=sendable("selftest"), module_args=args, task_vars=variables)
        except AnsibleConnectionFailure as error:
            answer = {"msg": str(error)}
        if "found" not in answer:
            host = self._task.delegate_to or variables["inventory_hostname"]
            cause = f"The step {step} has broken off on {host}: {judge.complaint(answer)}"
            return [from_error(STEPS.get(step, (None, "alert"))[1], "", cause)]
        plan |= answer["plan"]
        return list(answer["found"])

    def reported(self, plan: Object, results: list[Object], hostvars: Object) -> Object:
        """Return the report as data, as lines and as two pages, and the sentences of its failures."""
        results = report.in_order([*results, *judge.untried(plan, results, check_mode=self._task.check_mode)])
        data = {
            "passed": not failures(results),
            "summary": report.summary(results) if results else "Check mode removes nothing.",
            "cluster": plan["fsid"],
            "nodes": list(plan["answering"]),
            "started": f"{datetime.fromtimestamp(plan['started']).astimezone():%Y-%m-%d %H:%M %Z}",
            "seconds": round(time.time() - plan["started"]),
            "results": results,
            "measured": plan.get("measured", []),
        }
        lines = report.table_lines(results) if results else [data["summary"]]
        nodes = {
            name: (hostvars[name]["ansible_facts"]["cairn_node"], answer.get("equipment", {}))
            for name, answer in self._task.args["answers"].items()
        }
        return {
            "report": data,
            "lines": lines,
            "page": report.page_html(data),
            "shared": shared.page_markdown(data, own_version(), nodes),
            "faults": report.sentences(results, FAILED),
        }
