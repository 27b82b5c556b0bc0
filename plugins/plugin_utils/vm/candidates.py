# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The nodes that can run a VM, by its networks and what else it needs of them. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterator

from ...module_utils.base.problem import mistake
from ...module_utils.base.resource import Object, ResourceError
from ...module_utils.base.units import parse_size
from ...module_utils.engines.libvirt.options import overhead
from ..capacity.placement import VmNeeds
from ..cluster.inventory import Inventory, Machine
from ..common.schema import Problems, nearest, some
from ..ha.plan import protected
from .disks import written_disks


def nodes_with_networks(vm: Machine, inventory: Inventory, problems: Problems) -> frozenset[str]:
    """The nodes that have all networks of a VM; none if there is an error."""
    nics = tuple(
        (nic["network"], "vlan" if nic.get("vlan") else "vlans" if nic.get("vlans") else "")
        for nic in vm.get("vm_nics")
    )
    by = "vm_node" if vm.get("vm_node") else "vm_nodes"
    chosen = (vm.get(by),) if by == "vm_node" else tuple(vm.get(by))
    nodes, wrong = inventory.once(_able, nics, by, chosen, protected(vm, inventory))
    problems.extend(vm.name, wrong)
    return nodes


def nodes_of_others(inventory: Inventory, problems: Problems) -> dict[str, frozenset[str]]:
    """The nodes that can run each VM that an excerpt leaves out."""
    present = [vm for vm in inventory.others.values() if vm.get("vm_state") == "present"]
    alike = {id(vm.vars): vm for vm in present}
    nodes = {key: nodes_with_networks(vm, inventory, problems) for key, vm in alike.items()}
    return {vm.name: found for vm in present if (found := nodes[id(vm.vars)])}


def _able(
    inventory: Inventory, nics: tuple[tuple[str, str], ...], by: str, chosen: tuple[str, ...], limits: bool
) -> tuple[frozenset[str], list[str]]:
    """The nodes for a VM with these networks and options for VLANs, or errors. Its variable `by` has `chosen` nodes."""
    servers = inventory.nodes.keys() - inventory.witnesses
    nodes, wrong = (servers.intersection(chosen) if limits else None) or servers, []
    for number, (network, option) in enumerate(nics):
        try:
            names = _having(inventory, network, option, f"vm_nics[{number}]")
        except ResourceError as error:
            wrong.append(error.sentence)
            continue
        nodes &= names
        if lacking := [node for node in chosen if node in inventory.nodes and node not in names]:
            wrong.append(
                mistake(
                    "vm_nics",
                    f"vm_nics[{number}].network: {lacking[0]}, set in {by}, does not have {network}; add it there, or "
                    f"choose from {some(sorted(names))}.",
                )
            )
    if not nodes and not wrong:
        wrong.append(
            mistake("vm_nics", "vm_nics: no single node has all of its networks; add them to network_bridges of one.")
        )
    return frozenset(() if wrong else nodes), wrong


def _having(inventory: Inventory, network: str, option: str, where: str) -> set[str]:
    """The nodes that have the network of an interface, and support its `option`. Raise ResourceError if none does."""
    having = inventory.having(network)
    if not inventory.answered() and network not in inventory.networks():
        return set(inventory.nodes)
    if not having:
        remedy = nearest(network, inventory.networks(), "add it to network_bridges of the nodes.")
        raise ResourceError(mistake(where, f"{where}.network: no node has {network}; {remedy}"))
    if option:
        if network in inventory.isolated:
            raise ResourceError(
                mistake(where, f"{where}.{option}: {network} is an isolated network, which has no VLANs; remove it.")
            )
        having = _with_vlans(having, network, f"{where}.{option}")
    return {node.name for node in having}


def _with_vlans(nodes: list[Machine], network: str, where: str) -> list[Machine]:
    """The nodes that support VLANs for a VM's interface."""
    aware = [node for node in nodes if _aware(node, network)]
    if not aware:
        raise ResourceError(
            mistake(where, f"{where}: {network} is not VLAN-aware; set vlan_aware: true for it in network_bridges.")
        )
    modern = [node for node in aware if (node.facts or {}).get("version") != "12"]
    if not modern:
        raise ResourceError(
            mistake(
                where,
                f"{where}: libvirt on Debian 12 does not support VLANs on a bridge; use Debian 13, or a separate "
                "bridge on a VLAN interface.",
            )
        )
    return modern


def _aware(node: Machine, network: str) -> bool:
    """Whether a bridge is or will be VLAN-aware."""
    if network in node.get("network_bridges"):
        return bool(node.get("network_bridges")[network].get("vlan_aware"))
    return any(link["name"] == network and link["vlan_aware"] for link in node.interfaces)


def check_home(vm: Machine, there: dict[str, Object]) -> Iterator[str]:
    """Check that a running VM is where it can stay."""
    running = [node for node, domain in there.items() if domain["active"]]
    if len([node for node in running if not there[node].get("paused")]) > 1:
        yield f"it runs on {some(running)} at once, which corrupts its disks; stop it on all but one of them."
    elif running and vm.get("vm_node") and running[0] != vm.get("vm_node"):
        yield f"it runs on {running[0]}, but vm_node is {vm.get('vm_node')}; stop it, and the next run moves it."


def needs_of(vm: Machine, there: dict[str, Object], nodes: frozenset[str], bound: bool = True) -> VmNeeds:
    """What the placement needs to know about a VM. A VM that is not `bound` to its node can migrate."""
    running = [node for node, domain in there.items() if domain["active"]]
    home = next(iter(running or there), None)
    memory, vcpus, node = parse_size(vm.get("vm_memory")), vm.get("vm_vcpus"), vm.get("vm_node") or None
    now = there.get(home) if home else None
    settled = bool(now and node in (None, home) and now["memory"] >= memory and now["vcpus"] >= vcpus)
    memory += overhead(len(written_disks(vm)))
    return VmNeeds(vm.name, memory, vcpus, node, home if bound or settled else None, nodes, settled)
