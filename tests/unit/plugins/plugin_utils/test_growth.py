"""The work of planning grows with nodes plus VMs. Calls are counted, because time depends on the machine."""

from __future__ import annotations

import sys
from collections import Counter
from pathlib import Path
from types import CodeType, FrameType
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.plugin_utils.cluster import addresses
from ansible_collections.cairn.hci.plugins.plugin_utils.common import ip

from .conftest import GIB, World, domain

# The VMs of each kind take turns, and two rounds are added.
KINDS: list[dict[str, Any]] = [
    {"vm_apart": ["pair{round}"], "vm_affinity_strict": True, "vm_cpu_model": "qemu64"},
    {"vm_apart": ["pair{round}"], "vm_numa_nodes": "0", "vm_disks": [{"name": "root", "size": "1GiB"}]},
    {"vm_node": "node1"},
    {"vm_ha": False, "vm_nics": [{"network": "lan", "groups": ["web"]}]},
]
MORE = 2 * len(KINDS)


def calls(image: Path, nodes: int, vms: int, *, running: bool) -> Counter[CodeType]:
    """How often each function is called for a plan."""
    world, found = World(image), Counter[CodeType]()
    world.grow(nodes)
    world.available()
    world.nodes |= {"libvirt_memory_overcommit": 1.5, "network_security_groups": {"web": {"allow": ["tcp/80"]}}}
    world.groups["vms"] = [f"vm{number}" for number in range(vms)]
    for number, name in enumerate(world.groups["vms"]):
        own = dict(KINDS[number % len(KINDS)], ansible_host=f"192.0.2.{100 + number}")
        own["vm_apart"] = [label.format(round=number // len(KINDS)) for label in own.get("vm_apart", [])]
        world.hosts[name] = own
        if running:
            home = own.get("vm_node") or f"node{1 + number % nodes}"
            world.facts[home]["domains"].append(domain(name, vcpus=1))
    for facts in world.facts.values():
        facts |= {"memory": 512 * GIB, "cpus": 64, "cpu_models": ["qemu64"]}
    if running:
        world.facts["node1"]["images"] = {
            f"vms/{vm}.{disk}": GIB for vm in world.groups["vms"] for disk in ("root", "disk0")
        }

    def count(frame: FrameType, _event: str, _argument: Any) -> None:
        found[frame.f_code] += 1

    ip._address.cache_clear()
    addresses._in_storage_network.cache_clear()
    before = sys.getprofile()
    sys.setprofile(count)
    try:
        world.plan()
    finally:
        sys.setprofile(before)
    return found


@pytest.mark.parametrize("running", [False, True])
def test_a_further_vm_costs_the_same_in_a_larger_cluster(image: Path, running: bool) -> None:
    World(image).plan()  # fills the caches
    small, large = (
        calls(image, nodes, vms + MORE, running=running) - calls(image, nodes, vms, running=running)
        for nodes, vms in ((4, 8), (16, 32))
    )
    grown = {code: (small[code], count) for code, count in large.items() if count > 1.5 * small[code] + 8 * MORE}
    assert small.total() > 1000 * MORE
    assert grown == {}
