"""Every kind of bad input for high availability results in one sentence, before anything changes."""

from __future__ import annotations

from typing import Any

import pytest

from ..conftest import GIB, Change, both, domain, put

WEB, DB, NODE1 = ("hosts", "web1"), ("hosts", "db1"), ("hosts", "node1")
NO_BMC = {"address": "192.0.2.201", "user": "admin", "password": "S3cret"}
TWO_NODES = both(
    put("groups", "nodes", ["node1", "node2"]),
    put("nodes", "preflight_allow_few_nodes", True),
    put("nodes", "ceph_pools", {"vms": {"size": 2}}),
)


def room(**changes: int) -> Change:
    """Set the memory of nodes in GiB; 6 GiB of it are not for VMs."""

    def change(world: Any) -> None:
        for name, size in changes.items():
            world.facts[name]["memory"] = size * GIB

    return change


def every(**variables: Any) -> Change:
    """Set variables for all VMs."""
    return lambda world: world.vms.update(variables)


def runs(**nodes: str) -> Change:
    """Let VMs run on these nodes, with the size that they have in the inventory."""

    def change(world: Any) -> None:
        for name, node in nodes.items():
            world.facts[node]["domains"] = [domain(name, memory=(2 if name == "web1" else 1) * GIB)]

    return change


def without_fence(world: Any) -> None:
    """Remove the BMC and the watchdog of node1."""
    del world.hosts["node1"]["ha_bmc"]
    world.facts["node1"]["ha"]["watchdogs"] = []


def ids(**known: int) -> Change:
    """Set the IDs in the corosync.conf of node1."""
    return put("facts", "node1", "ha", "nodes", known)


CASES = {
    "disabled while it manages VMs": (
        both(put("nodes", "ha_enabled", False), ids(node1=1)),
        "ha_enabled is false, but the cluster keeps VMs running on node1; set vm_ha: false for the VMs instead, which "
        "releases them.",
    ),
    # Names.
    "unknown allowed node": (
        put(*WEB, "vm_nodes", ["node1", "nodde2", "node3"]),
        "web1: vm_nodes: nodde2 is not in the group nodes; did you mean node2?",
    ),
    "unknown preferred node": (
        put(*WEB, "vm_prefer", ["node7"]),
        "web1: vm_prefer: node7 is not in the group nodes; did you mean node1?",
    ),
    "unknown node of a pinned VM": (
        put(*WEB, "vm_node", "node7"),
        "web1: vm_node: node7 is not in the group nodes; did you mean node1?",
    ),
    "unknown VM": (
        put(*WEB, "vm_start_after", ["db2"]),
        "web1: vm_start_after: db2 is not in the group vms; did you mean db1?",
    ),
    "label": (
        put(*WEB, "vm_apart", ["my web"]),
        "web1: vm_apart: the label 'my web' is invalid; use only letters, digits, dots, hyphens and underscores.",
    ),
    "preferred and not allowed": (
        both(put(*WEB, "vm_nodes", ["node1", "node2"]), put(*WEB, "vm_prefer", ["node3"])),
        "web1: vm_prefer: node3 is not in vm_nodes (node1, node2); add it there, or remove it here.",
    ),
    "pinned and not allowed": (
        both(put(*WEB, "vm_nodes", ["node1", "node2"]), put(*WEB, "vm_node", "node3")),
        "web1: vm_node node3 is not in vm_nodes (node1, node2); remove one of the two.",
    ),
    "start after one of a node": (
        both(put(*WEB, "vm_start_after", ["db1"]), put(*DB, "vm_ha", False)),
        "web1: vm_start_after: the cluster does not start db1 (vm_node, or vm_ha: false); remove db1.",
    ),
    "circle": (
        both(put(*WEB, "vm_start_after", ["db1"]), put(*DB, "vm_start_after", ["web1"])),
        "vm_start_after is circular: web1 after db1 after web1; remove one of these dependencies.",
    ),
    # Nodes and fencing.
    "two nodes": (
        both(TWO_NODES, put("nodes", "ha_spare", False)),
        "ha_enabled needs three nodes, so that two keep a quorum when one is lost, but the group nodes has 2; add "
        "nodes, or set ha_enabled: false.",
    ),
    "no fence": (
        without_fence,
        "node1: nothing can fence it when it fails; set ha_bmc or ha_watchdog, accept fencing at the storage alone "
        "with ha_storage_fencing: alone, or turn fencing off with ha_fencing: false.",
    ),
    # The storage alone can't fence a remote node, so the message does not suggest it. `auto` uses no watchdog either.
    "no fence for a remote node": (
        both(
            put("nodes", "ha_storage_fencing", "alone"),
            put("facts", "node1", "ha", "services", ["pacemaker_remote.service"]),
            lambda world: world.hosts["node1"].pop("ha_bmc"),
        ),
        "node1: it is a remote node of Pacemaker, which can't be fenced at the storage alone; set ha_bmc or a "
        "watchdog (such as ha_watchdog: /dev/watchdog0), or turn fencing off with ha_fencing: false.",
    ),
    "a watchdog of another number": (
        put(*NODE1, "ha_watchdog", "/dev/watchdog1"),
        "node1: ha_watchdog: /dev/watchdog1 does not exist (the node has /dev/watchdog0); correct it, or have its "
        "driver loaded at every boot.",
    ),
    "a watchdog on a node without one": (
        both(put(*NODE1, "ha_watchdog", "/dev/watchdog"), put("facts", "node1", "ha", "watchdogs", [])),
        "node1: ha_watchdog: /dev/watchdog does not exist (the node has none); correct it, or have its driver loaded "
        "at every boot.",
    ),
    "softdog": (
        both(put(*NODE1, "ha_watchdog", "/dev/watchdog1"), put("facts", "node1", "ha", "softdog", "/dev/watchdog1")),
        "node1: ha_watchdog: /dev/watchdog1 is softdog, which can't reset a node whose kernel hangs; use a hardware "
        "watchdog (the node has /dev/watchdog0), or remove ha_watchdog.",
    ),
    "softdog by its alias": (
        both(
            put(*NODE1, "ha_watchdog", "/dev/watchdog"),
            put("facts", "node1", "ha", "softdog", "/dev/watchdog0"),
            put("facts", "node1", "ha", "watchdogs", ["/dev/watchdog1"]),
        ),
        "node1: ha_watchdog: /dev/watchdog is softdog, which can't reset a node whose kernel hangs; use a hardware "
        "watchdog (the node has /dev/watchdog1), or remove ha_watchdog.",
    ),
    "BMC without a password": (
        put(*NODE1, "ha_bmc", {"address": "192.0.2.201", "user": "admin"}),
        "node1: ha_bmc.password is missing.",
    ),
    "BMC as a text": (
        put(*NODE1, "ha_bmc", "admin:S3cret@192.0.2.201"),
        "node1: ha_bmc is not a dictionary; write it in braces, such as {name: value}.",
    ),
    "one BMC for two nodes": (
        put("hosts", "node2", "ha_bmc", NO_BMC),
        "node1 and node2 have the same ha_bmc 192.0.2.201 port 623; change one of them.",
    ),
    "BMC that does not answer": (
        put("facts", "node3", "ha", "bmc", {"name": "node1", "error": "it does not answer"}),
        "node1: ha_bmc: 192.0.2.201 port 623: it does not answer; correct ha_bmc, or the settings of the BMC.",
    ),
    "renumbered": (
        both(put(*NODE1, "ha_node_id", 7), ids(node1=2)),
        "node1: ha_node_id is 7, but the node has the ID 2 in the cluster and keeps it; remove ha_node_id.",
    ),
    "number of a removed node": (
        both(put(*NODE1, "ha_node_id", 7), ids(gone=7)),
        "node1: ha_node_id 7 belongs to gone in corosync.conf; choose another, or remove it.",
    ),
    "number given twice": (
        both(put(*NODE1, "ha_node_id", 7), put("hosts", "node3", "ha_node_id", 7)),
        "node1 and node3 have the same ha_node_id 7; change one of them.",
    ),
    "two clusters": (
        both(ids(node3=1), put("facts", "node2", "ha", "nodes", {"node3": 2})),
        "node3 has the ID 1 in the corosync.conf of node1, but 2 in that of node2, so these belong to different "
        "clusters; delete the file on the node that should join.",
    ),
    # UPSs.
    "UPS of a node that has none": (
        put("hosts", "node2", "ha_ups", [{"server": "node1", "name": "rack"}]),
        "node2: ha_ups[0].server: node1 has no UPS rack itself; add it to ha_ups of node1, too.",
    ),
    "UPS of an unknown node": (
        put("hosts", "node2", "ha_ups", [{"server": "nodde1"}]),
        "node2: ha_ups[0].server: nodde1 is not in the group nodes; did you mean node1? For another host, set user and "
        "password.",
    ),
    "two UPSs without names": (
        put(*NODE1, "ha_ups", [{"port": "/dev/ttyS0"}, {"port": "/dev/ttyS1"}]),
        "node1: ha_ups has two UPSs with the same name; set name.",
    ),
    "UPS without braces": (
        put(*NODE1, "ha_ups", [None]),
        "node1: ha_ups[0] is empty; remove its '-', or write {} for one with the defaults.",
    ),
    "name of a UPS": (
        put(*NODE1, "ha_ups", [{"name": "my ups"}]),
        "node1: ha_ups[0].name: 'my ups' is invalid; use only letters, digits, dots, hyphens and underscores.",
    ),
    "UPS without high availability": (
        both(put("nodes", "ha_enabled", False), put("nodes", "ha_ups", [{}])),
        "ha_ups needs ha_enabled: true; without it, configure NUT yourself, and remove ha_ups.",
    ),
    "no time for the VMs": (
        put("nodes", "ha_ups_seconds", 60),
        "node1, node2, node3: ha_ups_seconds is 60; it must be from 120 to 3600.",
    ),
    # Room and affinity.
    "no room without a node": (
        both(every(vm_memory="16GiB"), put(*WEB, "vm_memory", "16GiB"), room(node1=40, node2=24, node3=20)),
        "If node1 fails, the other nodes have no room for web1; make VMs smaller or fewer, add a node, or accept the "
        "risk with ha_spare: false.",
    ),
    "no second node": (
        put(*WEB, "vm_nodes", ["node1"]),
        "web1: if node1 fails, no other node can run it (see vm_nodes and vm_nics); let a second node run it, bind "
        "it to node1 with vm_node, or accept the risk with ha_spare: false.",
    ),
    "too large for a second node": (
        both(put(*WEB, "vm_memory", "30GiB"), room(node2=64)),
        "web1: if node2 fails, no other node has 30.1 GiB of memory and 2 vcpus for it; let a second node run it, bind "
        "it to node2 with vm_node, or accept the risk with ha_spare: false.",
    ),
    "full with QEMU's own memory": (
        both(put("nodes", "ha_spare", False), room(node1=8, node2=8, node3=8), runs(web1="node1", db1="node2")),
        "No node has room for web1, because the VMs no longer fit on the nodes (each also needs memory for QEMU); make "
        "room with vm/migrate.yml, make VMs smaller or fewer, or add a node.",
    ),
    "node without the network": (
        both(
            put(*WEB, "vm_nodes", ["node1", "node2"]),
            put(*NODE1, "network_bridges", {"lan": {"ports": ["eno1"]}, "dmz": {}}),
            put(*WEB, "vm_nics", [{"network": "dmz", "address": "dhcp"}]),
        ),
        "web1: vm_nics[0].network: node2, set in vm_nodes, does not have dmz; add it there, or choose from node1.",
    ),
    "too many apart": (
        both(every(vm_apart=["x"], vm_affinity_strict=True, vm_nodes=["node1"]), put("nodes", "ha_spare", False)),
        "vm_apart x: 2 VMs (db1, web1) must run on different nodes, but only 1 can run them; use fewer VMs, or "
        "remove vm_affinity_strict.",
    ),
    "too many apart by domain": (
        both(
            every(vm_apart=["x"], vm_affinity_strict=True, vm_apart_by="domain"),
            put("nodes", "ha_failure_domain", "rack1"),
        ),
        "vm_apart x: 2 VMs (db1, web1) must run in different failure domains (ha_failure_domain), but only 1 can run "
        "them; use fewer VMs, or remove vm_affinity_strict.",
    ),
    "apart and together": (
        every(vm_apart=["x"], vm_together=["y"], vm_affinity_strict=True),
        "vm_affinity_strict: db1, web1 must run on different nodes (vm_apart x) and on the same node (vm_together); "
        "remove one of the two.",
    ),
    "together on different nodes": (
        both(
            every(vm_together=["y"], vm_affinity_strict=True),
            put(*WEB, "vm_nodes", ["node1", "node2"]),
            put(*DB, "vm_nodes", ["node3"]),
        ),
        "vm_together: db1, web1 must run on the same node, but no node has all their networks and is in all their "
        "vm_nodes; correct these, or remove vm_affinity_strict.",
    ),
    "differs": (
        put(*NODE1, "ha_token_ms", 3000),
        "ha_token_ms differs between node1 and node2; set it once, for the group nodes.",
    ),
}


@pytest.mark.parametrize("case", CASES)
def test_one_sentence(cluster: Any, case: str) -> None:
    change, sentence = CASES[case]
    change(cluster)
    again = "ha_token_ms differs between node1 and node3"
    assert [text for text in cluster.errors() if not text.startswith(again)] == [sentence]


# Accepted, because the inventory asks for it explicitly.
ACCEPTED = {
    "no fencing": both(without_fence, put("nodes", "ha_fencing", False)),
    "the storage alone": both(without_fence, put("nodes", "ha_storage_fencing", "alone")),
    "a watchdog that is named": both(
        without_fence,
        put("facts", "node1", "ha", "watchdogs", ["/dev/watchdog0", "/dev/watchdog1"]),
        put(*NODE1, "ha_watchdog", "/dev/watchdog1"),
    ),
    "a watchdog by its old name": put(*NODE1, "ha_watchdog", "/dev/watchdog"),
    "no spare room": both(put("nodes", "ha_spare", False), put(*WEB, "vm_memory", "26GiB"), room(node2=40)),
    "full with QEMU's own memory, but not all nodes": both(
        put("nodes", "ha_spare", False), room(node1=8), runs(web1="node1", db1="node2")
    ),
    "one node": both(put("nodes", "ha_spare", False), put(*WEB, "vm_nodes", ["node1"])),
    "one node, bound": put(*WEB, "vm_node", "node1"),
    "apart, softly": every(vm_apart=["x"], vm_nodes=["node1", "node2"]),
    "apart, with one to spare": every(vm_apart=["x"], vm_affinity_strict=True),
    "together": every(vm_together=["x"], vm_affinity_strict=True),
    "few nodes without it": both(TWO_NODES, put("nodes", "ha_enabled", False)),
    "a BMC on another port": put("hosts", "node2", "ha_bmc", NO_BMC | {"port": 6230}),
}


@pytest.mark.parametrize("case", ACCEPTED)
def test_accepted(cluster: Any, case: str) -> None:
    ACCEPTED[case](cluster)
    assert cluster.plan()
