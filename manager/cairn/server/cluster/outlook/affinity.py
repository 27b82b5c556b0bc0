"""VMs that must run apart or together, as the inventory declares them."""

from __future__ import annotations

from collections.abc import Iterator

from ansible_collections.cairn.hci.plugins.module_utils.cluster.capacity.model import Affinity
from ansible_collections.cairn.hci.plugins.plugin_utils.cluster.inventory import Inventory, Machine
from ansible_collections.cairn.hci.plugins.plugin_utils.ha.checks import affinities

from cairn.server.cluster.news.known import Known


def strict(known: Known) -> list[Affinity]:
    """Return the labels that always hold; the others are only wishes."""
    nodes, vms = (
        {name: Machine(name, dict(variables), name, None) for name, variables in hosts.items()}
        for hosts in (known.nodes, known.vms)
    )
    return affinities(Inventory(nodes, vms))


def domains(known: Known) -> dict[str, str]:
    """Return the failure domain of each node."""
    return {name: variables.get("ha_failure_domain") or name for name, variables in known.nodes.items()}


def obstacles(known: Known, vm: str, node: str, places: dict[str, str]) -> Iterator[str]:
    """Yield why a VM can't be on a node, because of others."""
    where = domains(known)
    for bond in strict(known):
        if vm not in bond.vms:
            continue
        for other in sorted(bond.vms - {vm}):
            place = places.get(other)
            if place is None:
                continue
            near = where.get(place) == where.get(node) if bond.by_domain else place == node
            if bond.apart and near:
                yield f"{other} runs on {place}, and vm_apart keeps them apart"
            elif not bond.apart and place != node:
                yield f"{other} runs on {place}, and vm_together keeps them together"
