"""What the loss of a node would mean, where VMs may run, and how many more fit."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.members import Members
from cairn.server.cluster.outlook.affinity import domains, strict
from cairn.server.cluster.outlook.capacity import Free, nodes_for_pairs
from cairn.server.cluster.outlook.losses import loss_of
from cairn.server.cluster.outlook.places import Places
from cairn.server.cluster.picture.problems import problems

from .conftest import Recording
from .test_picture import attributes, away, drain

GIB = 1 << 30


def sized(cluster: Recording, memory: int) -> None:
    """Give web1, web2 and db1 this many MiB each."""
    for name, vm in cluster.pacemaker.table.vms.items():
        cluster.record(name, terms=vm.terms._replace(memory=memory << 20))


def test_the_vms_of_a_lost_node_restart(healthy: Recording) -> None:
    found = loss_of(healthy.pacemaker, "node3")
    assert found.restarts.keys() == {"web1", "web2"}
    assert set(found.restarts.values()) <= {"node1", "node2"}
    assert found.off == []
    assert found.there == 2 * sum(node.memory for node in healthy.pacemaker.outlook.usable.values()) // 3
    assert loss_of(healthy.pacemaker, "node1").restarts == {}


def test_vms_without_room_stay_off(healthy: Recording) -> None:
    # Each node has 21033 MiB, and node3 runs two VMs.
    sized(healthy, 10000)
    assert loss_of(healthy.pacemaker, "node2").off == []
    drain(healthy, "node1")
    found = loss_of(healthy.pacemaker, "node3")
    assert (len(found.restarts), len(found.off)) == (1, 1)
    [problem] = problems(healthy.known, healthy.state, [found])
    assert problem.text == "Until node1 is back, losing another node would leave 1 VM off."


def test_a_vm_that_is_being_stopped_needs_no_room(healthy):
    healthy.record("web1", wanted=False)
    for node in healthy.pacemaker.nodes:
        assert loss_of(healthy.pacemaker, node).off == []
    assert loss_of(healthy.pacemaker, "node3").restarts.keys() == {"web2"}


def test_without_a_quorum_nothing_restarts(healthy: Recording) -> None:
    healthy.cib(away("node1"))
    assert loss_of(healthy.pacemaker, "node3").off == ["web1", "web2"]


def test_a_vm_restarts_on_the_emptiest_node_that_takes_vms(healthy):
    assert loss_of(healthy.pacemaker, "node3").restarts["web1"] == "node1"
    drain(healthy, "node1")
    assert loss_of(healthy.pacemaker, "node3").restarts == {"web1": "node2", "web2": "node2"}


def places(cluster: Recording, vm: str) -> Iterator[tuple[bool, str]]:
    [found] = [one for one in cluster.state.vms if one.name == vm]
    lost = loss_of(cluster.pacemaker, found.node)
    for place in Places(cluster.known, cluster.pacemaker, found).all(lost):
        yield place.possible, place.text


@pytest.mark.parametrize(
    ("settings", "text"),
    [
        ({}, "20 GiB free"),
        ({"vm_apart": ["web"], "vm_affinity_strict": True}, "db1 runs on node2, and vm_apart keeps them apart"),
    ],
)
def test_where_a_vm_may_run(healthy: Recording, settings: dict[str, Any], text: str) -> None:
    vms = {name: {**one, **settings} if name != "web2" else one for name, one in healthy.known.vms.items()}
    healthy.know(vms=vms)
    free, other, here = places(healthy, "web1")
    assert free == (True, "20.5 GiB free")
    assert other == (not settings, text)
    assert here[0] is False
    assert here[1].startswith("Runs here. If node3 is lost, web1 restarts on node")


def test_a_sleeping_node_is_neither_lost_nor_in_maintenance(healthy: Recording) -> None:
    healthy.cib(attributes("node1", {"standby": "on", "cairn-sleep": '["asleep", 1, ""]'}))
    healthy.cib(away("node1"))
    assert (healthy.state.nodes[0].state, healthy.problems) == ("asleep", [])
    assert next(places(healthy, "web1")) == (False, "Asleep")


def test_a_witness_has_no_room(healthy: Recording) -> None:
    healthy.cib(attributes("node1", {"cairn-witness": "true"}))
    healthy.know(nodes={**healthy.known.nodes, "node1": {"ha_witness": True}})
    assert next(places(healthy, "web1")) == (False, "A witness runs no VMs")
    assert healthy.state.nodes[0].room == 0


def test_why_a_vm_may_not_run_somewhere(healthy: Recording) -> None:
    sized(healthy, 12000)
    drain(healthy, "node1")
    assert list(places(healthy, "web1")) == [
        (False, "Drained. web1 returns afterwards"),
        (False, "Has only 8.8 GiB free"),
        (False, "Runs here. If node3 is lost, it stays off"),
    ]


def most(cluster: Recording, memory: int, vcpus: int = 1) -> tuple[int, int]:
    known = cluster.known
    return Free(cluster.pacemaker.outlook, strict(known), domains(known), nodes_for_pairs(known)).most(memory, vcpus)


def test_how_many_more_fit(healthy: Recording) -> None:
    # A VM with one disk also takes 128 MiB for QEMU. Each node has 8 vcpus and 20.5 GiB, of which VMs take 0.5 each.
    assert most(healthy, 6 * GIB) == (6, 9)
    assert most(healthy, GIB, 4) == (3, 5)
    assert most(healthy, 100 * GIB) == (0, 0)
    sized(healthy, 15000)
    assert most(healthy, 6 * GIB) == (0, 0)


def mirrored(cluster: Recording, *having: str, **more: Any) -> None:
    """Declare a cluster without Ceph, in which some nodes have a mirrored pool, and all have one on NFS."""
    twice, nas = {"twice": {"kind": "mirrored"}}, {"nas": {"kind": "nfs"}}
    pools = {name: (twice if name in having else {}) | nas for name in cluster.known.nodes}
    cluster.know(nodes={name: {"storage_pools": own} | more for name, own in pools.items()})


def test_new_vms_in_a_mirrored_pool_need_room_on_a_pair(healthy: Recording) -> None:
    mirrored(healthy, "node1", "node2", "node3")
    assert most(healthy, 6 * GIB) == (6, 9)
    # Each node holds one. The third has no partner that is free, whichever node is lost.
    assert most(healthy, 12 * GIB) == (2, 3)
    mirrored(healthy, "node1", "node2")
    assert most(healthy, 6 * GIB) == (3, 6)
    mirrored(healthy, "node1")
    assert most(healthy, 6 * GIB) == (0, 0)
    mirrored(healthy, "node1", storage_default_pool="nas")
    assert most(healthy, 6 * GIB) == (6, 9)


def test_vms_that_must_be_apart_need_more_room(healthy: Recording) -> None:
    apart: dict[str, Any] = {"vm_apart": ["all"], "vm_affinity_strict": True}
    healthy.know(vms={name: {**one, **apart} for name, one in healthy.known.vms.items()})
    assert most(healthy, GIB)[0] == 0
    healthy.know(pacemaker=replace(healthy.pacemaker, members=Members({}, {})))
    assert most(healthy, GIB) == (0, 0)
