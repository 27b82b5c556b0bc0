"""What the console shows, from what the nodes of a recorded cluster say."""

from __future__ import annotations

import copy
import re
from collections.abc import Callable
from dataclasses import replace
from datetime import UTC, datetime
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.table import Table, Terms
from ansible_collections.cairn.hci.plugins.module_utils.engines.tiny.mark import guest_uuid
from ansible_collections.cairn.hci.plugins.module_utils.programs.watch.machine import addresses
from cairn.models import Level, NodeState, VmState
from cairn.server.cluster.news.domains import Domain
from cairn.server.cluster.news.known import Known
from cairn.server.cluster.picture.assemble import assemble
from cairn.server.cluster.picture.networks import networks
from cairn.server.cluster.picture.problems import health, problems

from .conftest import VM, Recording

GIB = 1 << 30


def away(node: str, *, expected: str = "down") -> Callable[[str], str]:
    """Return a change of the CIB: a node has left. Until it is fenced, Pacemaker expects it to be a member."""
    state = rf'(uname="{node}") in_ccm="\d+" crmd="\d+"(.*?) join="\w+" expected="\w+"'
    left = rf'\1 in_ccm="0" crmd="0"\2 join="down" expected="{expected}"'
    if expected == "member":
        return lambda cib: re.sub(state, left, cib)
    history = rf'(?s)<lrm_resource id="vms-{node}".*?</lrm_resource>'
    return lambda cib: re.sub(history, "", re.sub(state, left, cib))


def attributes(node: str, values: dict[str, str]) -> Callable[[str], str]:
    """Return a change of the CIB: a node has more attributes."""
    start = f'<instance_attributes id="cairn-attributes-{node}">'
    pairs = "".join(f"<nvpair id='{name}-{node}' name='{name}' value='{value}'/>" for name, value in values.items())
    return lambda cib: cib.replace(start, start + pairs)


def drain(cluster: Recording, node: str) -> None:
    """A node takes no VMs, and web1 returns to it."""
    cluster.cib(attributes(node, {"standby": "on"}))
    cluster.record("web1", home=node)


def states(cluster: Recording) -> dict[str, tuple[str, str]]:
    return {vm.name: (str(vm.state), vm.node) for vm in cluster.state.vms}


def test_a_healthy_cluster(healthy: Recording) -> None:
    state = healthy.state
    assert state.quorum
    assert [node.state for node in state.nodes] == [NodeState.ONLINE] * 3
    node, vm = state.nodes[0], next(vm for vm in state.vms if vm.name == "db1")
    assert (node.address, node.monitor, node.fenced_by) == ("10.77.0.11", True, ["bmc", "storage"])
    assert [(link.network, link.interface) for link in node.links] == [("lan", "eno1"), ("storage", "eno2")]
    assert [osd.up for osd in node.osds] == [True]
    assert node.memory - node.room == 5 * GIB + 204 * 1024**2
    assert (vm.state, vm.node, vm.vcpus, vm.memory, vm.waits) == (VmState.RUNNING, "node2", 1, 384 << 20, [])
    assert [(disk.name, disk.pool, disk.size) for disk in vm.disks] == [
        ("disk0", "vms", 4 * GIB),
        ("disk1", "vms", 2 * GIB),
    ]
    assert [(nic.network, nic.address) for nic in vm.nics] == [("lan", "10.77.0.103")]
    assert 0 < (vm.memory_used or 0) < vm.memory
    assert state.storage.answers
    assert healthy.problems == []


def test_the_memory_of_a_storage_vm_is_not_overcommitted(healthy: Recording) -> None:
    healthy.know(nodes={"node2": {"libvirt_memory_overcommit": 2}})
    vm = next(vm for vm in healthy.state.vms if vm.node == "node2")
    before = healthy.state.nodes[1].room
    healthy.know(nodes={"node2": {"libvirt_memory_overcommit": 2}}, groups={"storage_vms": [vm.name]})
    assert before - healthy.state.nodes[1].room == vm.memory


def test_the_memory_of_restic_is_no_room_for_vms(healthy: Recording) -> None:
    large = {"vm_disks": [{"size": "4TiB"}, {"size": None}]}
    vms = {"a": large, "b": large | {"vm_backup": "never"}, "c": large | {"vm_state": "absent"}, "osd": large}
    rooms = []
    for own in ({}, {"backup_repository": "/mnt"}, {"backup_repository": "/mnt", "backup_memory": "2GiB"}):
        healthy.know(nodes={"node2": own}, groups={"storage_vms": ["osd"]}, vms=vms)
        rooms.append(healthy.state.nodes[1].room)
    assert [rooms[0] - room for room in rooms] == [0, GIB, 2 * GIB]


def test_a_vm_has_the_groups_of_the_inventory(healthy: Recording) -> None:
    healthy.know(groups={"all": ["web1", "db1"], "vms": ["web1", "db1"], "shop": ["web1"], "nodes": ["node1"]})
    assert {vm.name: vm.groups for vm in healthy.state.vms} == {"web1": ["shop"], "web2": [], "db1": []}


def test_a_silent_node_keeps_its_last_picture(healthy: Recording) -> None:
    before = healthy.state
    healthy.watch.hear("node2", None)
    node = healthy.state.nodes[1]
    assert (node.state, node.seen, node.osds) == (NodeState.SILENT, before.nodes[1].seen, before.nodes[1].osds)
    assert states(healthy)["db1"] == ("running", "node2")
    assert healthy.sentences == ["node2 doesn't answer the manager, but the other nodes."]


def test_pacemaker_was_left_in_maintenance_mode(healthy: Recording) -> None:
    pair = '<nvpair id="by-hand" name="maintenance-mode" value="true"/>'
    healthy.cib(lambda cib: cib.replace("</cluster_property_set>", f"{pair}</cluster_property_set>", 1))
    (sentence,) = healthy.sentences
    assert "crm_attribute -n maintenance-mode -D" in sentence


def test_a_node_whose_service_is_dead(healthy: Recording) -> None:
    monitor = r'(id="vms-node2_monitor_10000"[^>]*?)rc-code="0"'
    healthy.cib(lambda cib: re.sub(monitor, r'\1rc-code="1"', cib))
    assert healthy.sentences == ["node2 neither starts nor watches VMs; see 'systemctl status cairn-migrate' there."]


def test_the_table_of_another_node_replaces_all_that_was_heard(healthy: Recording) -> None:
    keys = {key.replace("node2", "node1"): text for key, text in healthy.watch.orders["ha"].items()}
    healthy.hear_store(ha=keys, whole=True)
    assert healthy.pacemaker.table.places() == {"db1": "node1", "web1": "node3", "web2": "node3"}


def test_a_vm_that_runs_twice(healthy: Recording) -> None:
    machines = sorted(healthy.known.machines.values(), key=lambda one: "web1" not in one.domains)
    first, last = machines[0].running["web1"]
    # It has migrated, and its old node has said nothing since, or only what was on its way.
    machines[1].running = {"web1": (last + 1, last + 100)}
    assert healthy.problems == []
    machines[0].running = {"web1": (first, last + 2)}
    assert healthy.problems == []
    machines[0].running = {"web1": (first, last + 30)}
    assert [one.key for one in healthy.problems] == ["twice:web1"]
    machines[1].hear({"domains": None})
    machines[1].libvirt = True
    assert healthy.problems == []


def test_the_console_names_the_disks_and_links_that_are_at_fault(healthy: Recording) -> None:
    link = {"kind": "link", "node": "", "text": "A link.", "since": 1, "until": None}
    disks = [link | {"kind": "disk", "node": "node2", "text": f"Disk {name}."} for name in "ab"]
    healthy.known.machines["node1"].causes = (link,)
    healthy.known.machines["node2"].causes = (link, *disks)
    assert {one.key: one.text for one in healthy.problems} == {"link": "A link.", "disk:node2": "Disk a. Disk b."}
    healthy.watch.hear("node2", None)
    assert "disk:node2" not in [one.key for one in healthy.problems]


def test_a_lost_node(healthy: Recording) -> None:
    healthy.watch.hear("node2", None)
    healthy.cib(away("node2", expected="member"))
    assert healthy.state.nodes[1].state == NodeState.LOST
    assert states(healthy)["db1"] == ("unknown", "node2")
    assert healthy.sentences == ["node2 is lost and not yet fenced, so its VMs can't start elsewhere."]


def test_a_node_that_returns_does_not_have_its_old_vms(healthy: Recording) -> None:
    healthy.record("db1", node="node1")
    healthy.hear_store(reports={"node1": healthy.watch.orders["reports"]["node2"]})
    healthy.watch.hear("node2", None)
    figures = {"cpus": 2, "busy": 1, "time": 9, "memory": GIB, "available": GIB, "booted": 1, "links": {}}
    healthy.watch.hear("node2", {"at": 9, "machine": figures | {"pacemaker": False}})
    assert states(healthy)["db1"] == ("running", "node1")


def test_a_node_that_boots_is_not_yet_in_the_cluster(healthy: Recording) -> None:
    healthy.cib(away("node1"))
    assert healthy.sentences == ["node1 answers, but is not in the cluster."]


def test_without_most_nodes_there_is_no_quorum(healthy: Recording) -> None:
    healthy.cib(lambda cib: cib.replace('have-quorum="1"', 'have-quorum="0"'))
    assert not healthy.state.quorum
    assert healthy.problems[0].key == "quorum"


def test_maintenance(healthy: Recording) -> None:
    drain(healthy, "node1")
    assert healthy.state.nodes[0].state == NodeState.DRAINED
    assert {vm.name: vm.home for vm in healthy.state.vms} == {"db1": "", "web1": "node1", "web2": ""}
    assert healthy.problems == []


def test_of_an_external_ceph_only_its_own_words_say_what_is_down(healthy: Recording) -> None:
    assert healthy.known.ceph
    check = {"severity": "HEALTH_WARN", "summary": {"message": "1 osds down"}}
    healthy.known.ceph.status["health"]["checks"]["OSD_DOWN"] = check
    assert healthy.sentences == []
    healthy.know(nodes={name: {**one, "ceph_external": {"fsid": "x"}} for name, one in healthy.known.nodes.items()})
    assert healthy.sentences == ["Ceph: 1 osds down."]


def test_silent_engines_are_not_empty_ones(healthy: Recording) -> None:
    healthy.watch.hear("node3", {"at": 1, "domains": None})
    healthy.watch.hear("node1", {"at": 1, "ceph": None})
    assert states(healthy)["web1"] == ("running", "node3")
    assert not healthy.state.storage.answers
    assert [problem.key for problem in healthy.problems] == ["ceph", "libvirt:node3"]
    healthy.know(pacemaker=None)
    assert "Pacemaker does not answer, so nobody watches over the VMs." in healthy.sentences


def change(cluster: Recording, node: str, vm: str, state: str = "", *, arrives: bool = False) -> None:
    """Let libvirt report a VM on a node; without a state, it is gone."""
    everywhere = {name: domain for one in cluster.known.machines.values() for name, domain in one.domains.items()}
    there = dict(cluster.known.machines[node].domains)
    there.pop(vm, None)
    if state:
        changed = everywhere[vm].vm.model_copy(update={"state": VmState(state)})
        there[vm] = replace(everywhere[vm], vm=changed, arrives=arrives)
    cluster.known.machines[node].domains = there


def test_a_vm_moves(healthy: Recording) -> None:
    change(healthy, "node1", "web1", "paused", arrives=True)
    assert states(healthy)["web1"] == ("migrating", "node3")
    change(healthy, "node1", "web1", "running")
    change(healthy, "node3", "web1")
    assert states(healthy)["web1"] == ("running", "node1")


@pytest.mark.parametrize(
    ("record", "state"),
    [({"wanted": False}, "stopped"), ({}, "starting"), ({"terms": Terms(memory=100 * GIB)}, "failed")],
)
def test_a_vm_that_is_off(healthy: Recording, record: dict[str, Any], state: str) -> None:
    change(healthy, "node3", "web1")
    healthy.record("web1", node="", **record)
    assert states(healthy)["web1"] == (state, "")


def test_a_vm_is_off_because_it_has_lost_a_disk(healthy: Recording) -> None:
    test_a_vm_that_is_off(healthy, {"wanted": False}, "stopped")
    assert healthy.sentences == ["web1 is off, but should run."]
    saved = healthy.known.saved
    healthy.know(saved=saved.learn({"disks": [one for one in saved.disks or () if one != "vms/web1.disk0"]}))
    assert [one.partition(";")[0] for one in healthy.sentences] == ["web1 has lost disk0"]


def test_a_vm_waits_for_its_next_start(healthy: Recording) -> None:
    assert healthy.watch.cib
    text = next(iter(healthy.known.registry.values()))
    screen = replace(text, options={**text.options, "vnc": True})
    healthy.know(registry={**healthy.known.registry, text.options["name"]: screen})
    assert {vm.name: vm.waits for vm in healthy.state.vms if vm.waits} == {text.options["name"]: ["vm_vnc"]}


def test_the_inventory_and_the_cluster_differ(healthy: Recording) -> None:
    vms = dict(healthy.known.vms)
    vms["web9"] = VM
    del vms["web2"]
    healthy.know(vms=vms)
    assert healthy.sentences == [
        "web2 runs, but the inventory doesn't have it.",
        "web9 is in the inventory, but not in the cluster; run site.yml.",
    ]


@pytest.mark.parametrize(("marked", "kind"), [(True, "selftest"), (False, "off")])
def test_only_its_mark_makes_a_vm_a_guest_of_the_self_test(healthy: Recording, marked: bool, kind: str) -> None:
    name, other = "selftest-0a1b2c3d-main", healthy.known.registry["web2"]
    options = {**other.options, "name": name} | ({"uuid": guest_uuid(name)} if marked else {})
    registry = {**healthy.known.registry, name: replace(other, options=options)}
    healthy.know(registry=registry, vms={**healthy.known.vms, name: VM})
    assert [one.key for one in healthy.problems] == [f"{kind}:{name}"]


def test_the_time_of_a_change_is_remembered(healthy: Recording) -> None:
    booted = healthy.state.nodes[1].since
    assert booted == healthy.known.machines["node2"].booted
    healthy.watch.hear("node2", None)
    silent = healthy.state.nodes[1].since
    assert silent
    assert booted
    assert silent > booted
    assert healthy.state.nodes[1].since == silent


def test_health_counts_what_nobody_takes_care_of(healthy: Recording) -> None:
    healthy.watch.hear("node1", {"at": 1, "ceph": None})
    found = healthy.problems
    assert [problem.level for problem in found] == [Level.ERROR]
    assert health(found) < 100
    assert health([found[0].model_copy(update={"acknowledged": "ops1"})]) == health(found[:1]) < 100


def many(small: Known, nodes: int, vms: int) -> Known:
    """Return a cluster like a small one, with more nodes and VMs."""
    status, machine = small.pacemaker, small.machines["node3"]
    assert status
    assert small.ceph
    domain: Domain = machine.domains["web1"]
    machines = {f"node{place}": copy.copy(machine) for place in range(nodes)}
    for place, one in enumerate(machines.values()):
        one.name = f"node{place}"
        names = [f"vm{number}" for number in range(place, vms, nodes)]
        one.domains = {
            name: replace(domain, vm=domain.vm.model_copy(update={"name": name, "node": one.name})) for name in names
        }
    places: dict[str, Any] = {name: one.name for one in machines.values() for name in one.domains}
    record, members = status.table.vms["web1"], status.members
    records = {vm: record._replace(node=node) for vm, node in places.items()}
    return replace(
        small,
        machines=machines,
        nodes=dict.fromkeys(machines, small.nodes["node1"]),
        vms=dict.fromkeys(places, VM),
        pacemaker=replace(
            status,
            members=replace(members, nodes=dict.fromkeys(machines, members.nodes["node1"])),
            table=Table(records, dict.fromkeys(machines, status.table.node("node1")), active=True),
            reports={
                name: {"vms": dict.fromkeys(one.domains, (record.turn, "running"))} for name, one in machines.items()
            },
        ),
        registry=dict.fromkeys(places, small.registry["web1"]),
    )


def test_a_thousand_vms_on_sixteen_nodes(healthy: Recording) -> None:
    known = many(healthy.known, 16, 1000)
    state = assemble(known, datetime.now(UTC), None)
    assert len(state.vms) == 1000
    assert len(problems(known, state, [])) == 16 - 3, "the recording has fence devices for three nodes"


def test_addresses_in_isolated_networks_come_from_the_nodes(healthy: Recording) -> None:
    isolated: dict[str, Any] = {"network_isolated": {"lan": {"cidr": "10.1.0.0/24"}, "blue": {"cidr": ["10.2.0.0/24"]}}}
    floating = {"network": "lan", "floating": "192.0.2.60", "groups": ["web"]}
    vms = {
        "web1": VM | {"vm_nics": [floating], "ansible_host": None},
        "web2": VM | {"ansible_host": None},
        "db1": VM | {"ansible_host": "10.77.0.103", "vm_nics": [{"network": "lan"}]},
    }
    healthy.know(nodes={name: {**one, **isolated} for name, one in healthy.known.nodes.items()}, vms=vms)
    text = "# BEGIN cairn.hci VMs\n10.1.0.2 web1\n10.1.0.3 web2\n10.2.0.3 web2\n# END cairn.hci VMs\n"
    healthy.watch.hear("node2", {"at": 9, "addresses": addresses(text)})
    found = {vm.name: vm for vm in healthy.state.vms}
    assert [(vm.address, vm.isolated) for vm in found.values()] == [
        ("10.77.0.103", False),
        ("192.0.2.60", False),
        ("10.1.0.3", True),
    ]
    (nic,) = found["web1"].nics
    assert (nic.network, nic.address, nic.floating, nic.groups) == ("lan", "10.1.0.2", "192.0.2.60", ["web"])
    assert [nic.address for nic in found["web2"].nics] == ["10.1.0.3"]


def test_an_address_from_a_pool(healthy: Recording) -> None:
    healthy.know(vms={"web1": VM | {"vm_nics": [{"network": "lan"}], "ansible_host": None}})
    healthy.watch.hear("node2", {"at": 9, "pooled": {"web1": {"lan": "192.0.2.137"}, "web2": {"lan": "192.0.2.104"}}})
    found = {vm.name: vm for vm in healthy.state.vms}
    assert (found["web1"].address, found["web1"].nics[0].address) == ("192.0.2.137", "192.0.2.137")
    assert (found["web2"].address, found["web2"].declared) == ("192.0.2.104", False)


def test_rules_that_are_missing_are_a_problem_until_they_are_back(healthy: Recording) -> None:
    healthy.watch.hear("node2", {"at": 9, "rules": {"protection": "missing", "firewall": "loaded"}})
    (found,) = healthy.problems
    assert found.text == "node2: the nftables rules for security groups are missing."
    healthy.watch.hear("node2", {"at": 10, "rules": {"protection": "loaded", "firewall": "loaded"}})
    assert not healthy.problems


def test_a_pool_outside_ceph_is_a_problem_while_it_is_silent(healthy: Recording) -> None:
    nas = {"kind": "nfs", "size": 10 * GIB, "free": 4 * GIB, "error": None}
    healthy.watch.hear("node1", {"at": 9, "pools": {"nas": nas}})
    healthy.watch.hear("node2", {"at": 9, "pools": {"nas": nas | {"size": None, "free": None, "error": "Away."}}})
    assert [(one.name, one.free) for one in healthy.state.other_pools] == [("nas", 4 * GIB)]
    assert [one.text for one in healthy.problems] == ["The pool nas does not answer on node2, so its VMs there wait."]
    healthy.watch.hear("node2", {"at": 10, "pools": {"nas": nas}})
    assert not healthy.problems


def test_networks_with_the_nodes_of_their_routers(healthy: Recording) -> None:
    own = {
        "network_isolated": {"blue": {"cidr": "10.1.0.0/24", "router": "main"}},
        "network_routers": {"main": {"uplink": "lan", "address": "192.0.2.50"}},
        "network_balancers": {"www": {"address": "192.0.2.70", "port": "tcp/80", "vms": ["web1"]}},
    }
    every = {"lan": {"nodes": ["node1"]}, "blue": {"cidr": "10.1.0.0/24", "nodes": ["node1"]}}
    declared: Any = SimpleNamespace(nodes={"node1": own}, vms={}, networks=every)

    def blue() -> Any:
        return networks(declared, healthy.state).networks[1]

    assert (blue().outside, blue().through) == ("192.0.2.50 on lan", "unknown")
    healthy.watch.hear(healthy.watch.speaker, {"at": 9, "routers": {"main": "node2"}})
    assert blue().through == "node2"
    healthy.watch.hear(healthy.watch.speaker, {"at": 9, "routers": {"main": ""}})
    assert blue().through == "NO NODE"
    assert [one.address for one in networks(declared, healthy.state).balancers] == ["192.0.2.70 tcp/80"]


def test_the_flag_of_a_drain_is_no_problem(healthy: Recording) -> None:
    assert healthy.known.ceph
    flags = {"OSD_FLAGS": {"severity": "HEALTH_WARN", "summary": {"message": "1 OSDs or CRUSH {nodes} have flags set"}}}
    status = {**healthy.known.ceph.status, "health": {"status": "HEALTH_WARN", "checks": flags}}
    healthy.know(ceph=healthy.known.ceph.learn({"status": status}))
    assert healthy.sentences == healthy.state.storage.checks
    assert "a flag such as noout" in healthy.sentences[0]
    healthy.pacemaker.nodes["node1"]["standby"] = True
    assert healthy.sentences == []


def test_a_bmc_is_shown_without_its_login(healthy: Recording) -> None:
    bmc = {"type": "redfish", "address": "2001:db8::21", "port": 8443, "user": "fence", "password": "hunter2"}
    healthy.know(nodes={**healthy.known.nodes, "node1": {**healthy.known.nodes["node1"], "ha_bmc": bmc}})
    assert [node.bmc and node.bmc.url for node in healthy.state.nodes] == ["https://[2001:db8::21]:8443/", None, None]
    assert "hunter2" not in healthy.state.model_dump_json()


def test_claims_are_forgotten_when_no_node_answers(healthy: Recording) -> None:
    claim = {"id": "a", "vms": {"web1": "backup"}, "by": "", "node": "node2", "process": 7, "since": 1.0}
    healthy.watch.hear("node1", {"at": 1.0, "claims": [claim]})
    assert [one.describe("web1") for one in healthy.known.claims] == ["the backup of web1 (on node2)"]
    for node in healthy.known.machines:
        healthy.watch.hear(node, None)
    assert not healthy.known.claims


def test_an_evpn_session_that_is_down_is_a_problem_until_it_is_back(healthy: Recording) -> None:
    for down, texts in (
        (["192.0.2.1", "node3"], ["node2: EVPN has no session with 192.0.2.1, node3."]),
        (None, ["node2: FRR does not answer, so its VMs are cut off from EVPN."]),
        ([], []),
    ):
        healthy.watch.hear("node2", {"at": 9, "evpn_down": down})
        assert [one.text for one in healthy.problems] == texts
