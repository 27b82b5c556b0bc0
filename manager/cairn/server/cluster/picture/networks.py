"""The networks, as playbooks/status.yml shows them."""

from __future__ import annotations

from ansible_collections.cairn.hci.plugins.plugin_utils.cluster.networks import listed
from ansible_collections.cairn.hci.plugins.plugin_utils.reports.guest_networks import guest_networks

from cairn.models import Networks, State
from cairn.server.inventory.declared import Declared


def networks(declared: Declared, state: State) -> Networks:
    """Return what the inventory declares, with the addresses and nodes of now."""
    interfaces = [
        {"vm": vm.name, "network": nic.network, "addresses": nic.address.split(", ")}
        for vm in state.vms
        for nic in vm.nics
        if nic.address
    ]
    live = {"interfaces": interfaces, "routers": state.routers}
    found = guest_networks(next(iter(declared.nodes.values()), {}), declared.vms, live)
    isolated = {one["name"]: one for one in found["networks"]}
    every = [
        {"name": name, "ranges": listed(one.get("cidr")), "vni": one.get("vni"), "nodes": one["nodes"]}
        | {"isolated": name in isolated, **isolated.get(name, {})}
        for name, one in declared.networks.items()
    ]
    return Networks.model_validate(found | {"networks": every})
