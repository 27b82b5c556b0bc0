# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare the state of the cluster with its plan, once on the controller."""

from __future__ import annotations

from dataclasses import replace

from ansible.module_utils.parsing.convert_bool import boolean
from ansible.plugins.action import ActionBase
from ansible.utils.display import Display

from ..module_utils.base.certificates import now
from ..module_utils.base.problem import NOTICE
from ..module_utils.base.resource import Object
from ..module_utils.cluster.health.cluster import judge, unprotected
from ..module_utils.cluster.health.pools import pool_problems, seen_pools
from ..plugin_utils.common.playbook_names import as_called
from ..plugin_utils.reports.overview import update_problems, verified
from ..plugin_utils.vm.steps import within


class ActionModule(ActionBase):
    """Fail with all problems at once, or show the notices and save the status."""

    BYPASS_HOST_LOOP = True
    _requires_connection = False
    # `ignore` has further health checks of Ceph. With `backups`, late backups and missing nftables rules count, too.
    _VALID_ARGS = frozenset(("ignore", "backups"))

    def run(self, tmp: str | None = None, task_vars: Object | None = None) -> Object:
        """Judge what the nodes of the play have registered."""
        result: Object = super().run(tmp, task_vars)
        variables, args = task_vars or {}, self._task.args
        plan, hostvars, groups = (variables[name] for name in ("cairn_plan", "hostvars", "groups"))
        plan = plan | {"expected_checks": [*plan["expected_checks"], *args.get("ignore", ())]}
        answers = {name: hostvars[name]["_verify_domains"] for name in variables["ansible_play_batch"]}
        domains = {name: one["domains"] for name, one in answers.items()}
        found = next(one for one in answers.values() if "ceph" in one or "etcd" in one)
        # Only in verify.yml. Other playbooks may have left out the roles that install rules.
        whole = boolean(args.get("backups", False))
        problems = list(judge(plan, found, domains, now(), backups=whole))
        problems = list(within(problems, plan, variables.get("_only_vms"), variables.get("_powered_vms")))
        # The plan doesn't say what these should be like now.
        others = {*found.get("others", ()), *variables.get("_unfinished_vms", ())}
        problems = [one for one in problems if one.about not in others or one.code == "twice"]
        problems += unprotected(plan, {name: one.get("rules", {}) for name, one in answers.items()}, planned=whole)
        pools = {name: one.get("pools", {}) for name, one in answers.items()}
        # A copy may take hours to catch up, and other playbooks have done their work meanwhile.
        problems += [
            replace(one, level=NOTICE) if one.code == "one_copy" and not whole else one
            for one in pool_problems(seen_pools(pools))
        ]
        if failing := {as_called(one.text): one for one in problems if one.fails}:
            records = [one.record() | {"text": text} for text, one in failing.items()]
            return result | {"failed": True, "msg": "\n".join(failing), "problems": records}
        problems += update_problems(plan, hostvars)
        osds = f" {len(found['ceph']['osds'])} OSDs," if "ceph" in found else ""
        sizes = f"{len(plan['nodes'])} nodes,{osds} {len(plan['vms'])} VMs"
        verdict = "this change is carried out" if "_powered_vms" in variables else "the cluster matches the inventory"
        summary = f"{sizes}: {verdict}."
        for line in (summary, *(one.text for one in problems)):
            Display().display(as_called(line))
        # Without a node that is being removed.
        staying = {"nodes": [name for name in groups["nodes"] if name in plan["nodes"]], "vms": groups.get("vms", [])}
        table = verified(hostvars, staying, found | {"domains": domains, "pools": pools})
        # AWX keeps it with the job. The callback cairn.hci.brief shows it at the end of a run that changed something.
        stats = {"data": {"cairn_cluster": "\n".join(table)}, "per_host": False, "aggregate": False}
        records = [one.record() for one in problems]
        return result | {"changed": False, "msg": summary, "problems": records, "ansible_stats": stats}
