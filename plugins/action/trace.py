# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Follows a packet through the inventory, and asks OVN where that has a part in it."""

from __future__ import annotations

from typing import Any

from ansible.plugins.action import ActionBase

from ..module_utils.base.resource import ResourceError
from ..plugin_utils.cluster.inventory import Inventory
from ..plugin_utils.common.schema import Problems
from ..plugin_utils.guest_networks.leases import complete_addresses
from ..plugin_utils.guest_networks.trace import Trace, follow
from ..plugin_utils.planning import controller
from ..plugin_utils.read import reader
from ..plugin_utils.read.host_variables import node_facts

# A new connection in each of the switches and routers on the way.
NEW = 6 * ("--ct=new",)
ASK = 'set -a; . /etc/default/ovn-nbctl; exec ovn-trace $OVN_SBCTL_OPTIONS --minimal "$@"'


def reaches(ports: list[str], output: str) -> bool:
    """Whether a packet reaches one of these ports, according to ovn-trace, which shortens UUIDs."""
    return any(f'output("{name}")' in output for port in ports for name in (port, port[:6]))


class ActionModule(ActionBase):
    """Return the way of a packet in words."""

    _VALID_ARGS = frozenset(("from", "to", "port"))

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        """Return `arrives` and `lines`."""
        result: dict[str, Any] = super().run(tmp, task_vars)
        variables, arguments = task_vars or {}, self._task.args
        inventory = self.inventory(variables)
        leases: dict[str, list[str]] = {}
        if inventory.isolated:
            live = self._execute_module("cairn.hci.ovn_info", module_args={}, task_vars=variables)
            leases = {one["mac"]: one["addresses"] for one in live.get("ovn", {}).get("interfaces", [])}
        try:
            complete_addresses(inventory, Problems())
            names = (str(arguments["from"]), str(arguments["to"]))
            found = follow(Trace(inventory, leases), names, str(arguments["port"]))
        except ResourceError as error:
            return result | {"failed": True, "msg": str(error)}
        if found["flow"]:
            found["lines"] += self.ask_ovn(found, variables)
        return result | {"changed": False, "arrives": found["arrives"], "lines": found["lines"]}

    def inventory(self, variables: dict[str, Any]) -> Inventory:
        """The inventory with the facts of the nodes that answered. Its mistakes are for the module preflight."""
        hostvars, groups = variables["hostvars"], variables["groups"]
        schema, problems = controller.schema(self._loader), Problems()
        inventory = Inventory(
            reader.machines(groups.get("nodes", []), hostvars, schema, problems),
            reader.machines(groups.get("vms", []), hostvars, schema, problems),
        )
        for name, node in inventory.nodes.items():
            node.facts = node_facts(hostvars[name])
        return inventory

    def ask_ovn(self, found: dict[str, Any], variables: dict[str, Any]) -> list[str]:
        """What OVN would do with the packet, if that differs from the inventory."""
        network, flow, ports = found["flow"]
        command = {"argv": ["sh", "-c", ASK, "ovn-trace", *NEW, network, flow]}
        answer = self._execute_module("ansible.legacy.command", module_args=command, task_vars=variables)
        if answer.get("rc") != 0:
            reason = answer.get("stderr") or answer.get("msg")
            return [f"OVN was not asked, so this is only what the inventory says: {reason}"]
        arrives = reaches(ports, answer["stdout"])
        if arrives == found["arrives"]:
            return ["OVN says the same."]
        found["arrives"] = arrives
        if "balancer" in found and not arrives:
            return [f"But OVN drops it: no VM of {found['balancer']} responds, or playbooks/site.yml has not run yet."]
        return [f"But OVN {'lets it through' if arrives else 'drops it'}: apply the inventory with playbooks/site.yml."]
