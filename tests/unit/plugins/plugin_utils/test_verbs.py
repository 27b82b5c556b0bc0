"""What the playbooks refuse, and on which hosts they work."""

from __future__ import annotations

import re
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.plugin_utils.verbs.checks import CHECKS, decide
from ansible_collections.cairn.hci.plugins.plugin_utils.verbs.run import Run
from ansible_collections.cairn.hci.plugins.plugin_utils.verbs.start import ask, reporters

from tests.unit.programs import ROOT

Object = dict[str, Any]
NODES = ["node1", "node2", "node3"]
CEPH = {"fsid": "abc-1", "mon_state": "peon", "mon_store": "a", "ours": True, "marked": False, "external": None}
CEPH["mon_running"] = True
SILENT = {"silent": True}
NO_CEPH = {"ceph": {"fsid": None, "ours": False, "mon_state": None, "mon_store": None}}
EXTERNAL = {"ceph": {"mon_state": None, "mon_store": None, "external": {"speakers": ["node2"]}}}
OFF = {"ceph": {"mon_state": None}, "ha": {"running": False}}
STORAGE_VM = {"groups": {"storage_vms": ["store2"]}, "store2": {"vm_node": "node2"}}
MANAGER_VM = {"groups": {"manager": ["web1"]}, "_manager_is_here": "true"}
LIMITED = {"ansible_limit": "node1,node2", "ansible_play_hosts": NODES[:2]}


def runs(*names: str) -> Object:
    return {"domains": [{"name": name, "active": True} for name in names]}


def every(node: Object) -> Object:
    return dict.fromkeys(NODES, node)


def node_of(name: str, own: Object) -> Object:
    """The variables of a node. `own` changes its facts; `vars` in it are variables."""
    facts = {"hostname": name, "boot_id": f"boot-of-{name}", "hosts": {name: "10.0.0.1"}, "domains": []} | own
    facts["ceph"] = CEPH | {"osds": []} | own.get("ceph", {})
    facts["ha"] = {"running": True, "remote": False, "peers": {}, "nodes": {}} | own.get("ha", {})
    found = {"ansible_facts": {"cairn_node": facts}}
    return found | {"ask_node": {"msg": "no answer"} if own.get("silent") else found} | own.get("vars", {})


def only_node2(others: Object) -> Object:
    """A run with --limit node2. `others` changes the facts of the other nodes."""
    results = [node_of(name, others) | {"ask_other": name} for name in NODES[::2]]
    return {"ansible_play_hosts": ["node2"], "ask_others": {"results": results}}


def with_cores(version: str, name: str = "web1", **more: bool) -> Object:
    """A node that runs a VM with several vCPUs in one socket."""
    domain = {"name": name, "active": True, "transient": True, "depends_on_qemu": True}
    return {"version": version, "domains": [domain | more]}


def rebooting(system: str, quorum: list[str]) -> Object:
    return {"upgrade_system": system, "rolling_osds": {"ceph": {"quorum": quorum, "monitors": NODES}}}


def drained(vm: str, **more: bool) -> Object:
    domain = {"name": vm, "active": True, "transient": False} | more
    return {"inventory_hostname": "node2", "rolling_glance": {"node": {"domains": [domain]}}}


def result(checks: str, given: Object) -> Object:
    """Run checks on three nodes with the VM web1. `given` has variables, and what is special about some hosts."""
    groups = {"nodes": NODES, "vms": ["web1"]} | given.get("groups", {})
    hostvars = {name: given.get(name, {}) for hosts in groups.values() for name in hosts}
    hostvars |= {name: node_of(name, given.get(name, {})) for name in groups["nodes"]}
    for name, own in hostvars.items():
        hostvars[name] = own | {"inventory_hostname": name, "group_names": [g for g in groups if name in groups[g]]}
    variables = {"ansible_play_hosts": groups["nodes"]} | given | {"groups": groups, "hostvars": hostvars}
    return decide(checks.split(), Run(variables))


def expect(checks: str, given: Object, wanted: Object | str) -> None:
    """`wanted` is a part of the decision, or the codes of all refusals and some of their words: "code code: words"."""
    found = result(checks, given)
    if isinstance(wanted, dict):
        assert "failed" not in found, found["msg"]
        assert {key: found[key] for key in wanted} == wanted
    else:
        codes, _colon, words = wanted.partition(": ")
        assert [one["code"] for one in found.get("problems", [])] == codes.split()
        assert found["failed"]
        assert words in found["msg"]


def table(*rows: tuple[Any, ...]) -> Any:
    return pytest.mark.parametrize(("checks", "given", "wanted")[-len(rows[0]) :], rows)


@pytest.mark.parametrize(
    ("groups", "wanted"),
    [
        ({"all": ["a", "b"], "nodes": ["b"]}, ["b"]),
        ({"all": ["a"], "mons": ["a"]}, ["a"]),
        ({"all": []}, ["localhost"]),
    ],
)
def test_the_first_checks_run_on_localhost_only_if_the_inventory_has_no_host(groups, wanted):
    assert reporters(Run({"groups": groups})) == wanted


APPROVED = {"_need_approval": True, "checked_revision": "a" * 40, "awx_project_revision": "b" * 40}


@table(
    ({}, {"refusing": []}),
    ({"_unread": ["hosts, line 7: wrong."], "groups": {"nodes": []}}, "unread_inventory unread_inventory: line 7"),
    ({"groups": {"nodes": []}}, "no_nodes: the inventory has no host in the group nodes"),
    ({"ansible_limit": "web1", "_limited_to": ["web1"]}, "limit: the limit web1 leaves out all nodes"),
    ({"ansible_limit": "node2", "_limited_to": ["node2"]}, {}),
    ({"awx_job_template_name": "Drain", "awx_workflow_job_name": "Drain"}, "sliced: slices of the template Drain to 1"),
    ({"awx_job_template_name": "Drain", "awx_workflow_job_name": "Maintenance"}, {}),
    ({"vm": "web1", "vms": "web1,db1"}, "vm_and_vms: vm and vms name different VMs"),
    ({"vm": "", "over": "web1", "vms": "db1"}, "vm_and_vms: over and vms name different VMs"),
    ({"vm": "web1", "vms": ["web1"]}, {}),
    *(({"_need_everything": True, word: "a"}, "only_a_part: on the whole cluster") for word in ("node", "vm", "vms")),
    ({"_need_everything": True, "node": ""}, {}),
    (APPROVED, "not_approved: the check was of commit aaaaaaaa, but the project is now at bbbbbbbb"),
    (APPROVED | {"ansible_check_mode": True}, {}),
    (APPROVED | {"checked_revision": "b" * 40}, {}),
)
def test_the_start(given, wanted):
    expect("start", {"_need_nodes": True} | given, wanted)


HELD = {"holder": {}, "msg": "Another run has the lock."}
STOPPED = every({"ha": {"running": False}})


@table(
    ({}, {"answering": NODES, "speakers": NODES, "speaker": "node1", "with_storage_vm": []}),
    ({"node1": SILENT, "node2": NO_CEPH}, {"answering": NODES[1:], "speakers": ["node3"]}),
    ({"node1": {"vars": {"ha_witness": "yes"}}}, {"speakers": ["node2", "node3", "node1"]}),
    (every(EXTERNAL), {"speakers": ["node2"]}),
    (STORAGE_VM | every({"vars": {"ceph_osd_placement": "vm"}}), {"with_storage_vm": ["node2"]}),
    (every({"vars": {"ask_node": HELD}}), "locked: Another run has the lock. Nothing was changed."),
    ({"ask_others": {"results": [HELD]}, "node": ""}, "locked"),
    (STOPPED, "no_speaker: start a stopped cluster"),
    (STOPPED | {"node": ""}, "no_speaker no_node"),
    (STOPPED | {"ha_enabled": False}, "no_pacemaker: ha_enabled is false"),
    (STOPPED | {"need_pacemaker": False}, {"speaker": "node1"}),
    (STOPPED | {"need_speaker": False}, {"speaker": ""}),
    (every(SILENT) | {"need_speaker": False, "_silence": ["Refused."]}, "no_answer: node3 answers. Refused."),
)
def test_who_answers_and_speaks(given, wanted):
    expect("ask drain", {"node": "node1"} | given, wanted)


THEIRS = {"ceph": {"ours": False}}


@table(
    ({}, {"staying": ["node1", "node3"], "reached": ["node2"], "silent": []}),
    ({"node2": SILENT}, {"reached": [], "silent": ["node2"]}),
    ({"node2": {"hostname": "node3"}}, {"reached": [], "silent": ["node2"]}),
    *(({"node": one}, "not_one_node: This cluster has node1, node2, node3;") for one in ("", "node9", "node1,node2")),
    ({"groups": {"nodes": ["node2"]}}, "not_one_node: the last one"),
    ({"node": "node9", "node1": {"hosts": {"node9": ""}}}, {"staying": NODES, "silent": ["node9"]}),
    ({"node": "node9", "node3": {"ha": {"peers": {"node9": {}}}}}, {"silent": ["node9"]}),
    (LIMITED, "limit: all nodes have to forget"),
    ({"node2": runs("web1", "mine")}, "unknown_vms: node2 has mine, not in the inventory"),
    ({"node2": {"pools": {"a": {"kind": "local", "volumes": {"web1.disk0": 1}}}}}, "local_disks: disks of web1; drain"),
    ({"node2": {"pools": {"a": {"kind": "nfs", "volumes": {"web1.disk0": 1}}}}}, {}),
    ({"node2": THEIRS}, "foreign_ceph: node2 belongs to the Ceph cluster abc-1"),
    ({"node1": THEIRS, "node2": NO_CEPH}, {}),
    ({"node2": {"ceph": {"ours": False, "marked": True}}}, {}),
    ({"node2": {"ceph": {"ours": False, "adoption": {"fsid": "abc-1", "stage": "installed"}}}}, {}),
    ({"node2": {"ceph": {"ours": False, "adoption": {"fsid": "other", "stage": "installed"}}}}, "foreign_ceph"),
    ({"node2": {"vars": {"ceph_external": {"fsid": "x"}}}}, "external_server: not from ceph_external"),
    ({"node2": {"vars": {"ceph_external": {"fsid": "x"}}, "ceph": {"fsid": None, "osds": [1]}}}, "external_server"),
    ({"node2": {"vars": {"ceph_external": {"fsid": "x"}}} | EXTERNAL}, {}),
    (LIMITED | {"node2": THEIRS | runs("mine")}, "limit foreign_ceph unknown_vms"),
)
def test_the_node_to_remove(given, wanted):
    expect("ask remove_node", {"node": "node2"} | given, wanted)


def plan(ha: Object | None) -> Object:
    return {"cairn_plan": {"ceph": {"seed": "node3"}, "ha": ha, "ha_vms": [{"name": "web1"}]}}


def ceph(*, up: bool = False, quorum: str = "node1") -> Object:
    osds = [{"id": 0, "host": "node2", "up": up}, {"id": 1, "host": "node1", "up": True}]
    return {"node_ceph": {"ceph": {"quorum": [quorum], "osds": osds}}}


TRIALS = ("node_forgotten", "node_destroyed", "node_emptied", "node_drained")
GONE = {"_removal": {"staying": ["node1", "node3"], "reached": [], "silent": ["node2"]}}
ONLINE = {"node_members": {"nodes": [{"online": True}]}}


@table(
    ({}, {"speaker": "node3", "osds": [0], "departing": ["node2"]}),
    (GONE, {"departing": []}),
    (GONE | ceph(up=True), "still_running: node2 does not answer over SSH, but its storage runs"),
    (GONE | ceph(quorum="node2") | {"powered_off": True}, "still_running"),
    (GONE | plan(None), "maybe_running: add -e powered_off=true"),
    (GONE | plan({"fencing": False}) | {"powered_off": ""}, "maybe_running"),
    (GONE | plan(None) | {"powered_off": "true"}, {}),
    ({name: {"msg": name} for name in TRIALS}, "may_run_vms last_copy no_room_for_data not_drainable: node_emptied"),
    ({"node_destroyed": {}}, "last_copy"),
    ({"node_destroyed": {"osds": []}, "node_drained": {"nodes": []}}, {}),
    ({"node2": runs("web1")}, "bound_vms: web1 can't be migrated"),
    (ONLINE | {"node2": runs("web1", "pinned")}, "bound_vms: changed: pinned can't"),
    (ONLINE | STORAGE_VM | {"node2": runs("web1", "store2")}, {}),
)
def test_whether_the_cluster_can_do_without_the_node(given, wanted):
    usual = {"node": "node2", "_removal": {"staying": ["node1", "node3"], "reached": ["node2"], "silent": []}}
    usual |= plan({"fencing": True}) | ceph() | {name: {"skipped": True} for name in (*TRIALS, "node_unvoted")}
    expect("do_without_node", usual | given, wanted)


def storage(address: str) -> Object:
    return {"vars": {"network_storage": {"interface": "eth1"}, "network_storage_address": address}}


MOVED = storage("10.0.1.1/24")
LOST = [{"id": n, "uuid": f"u{n}", "host": f"node{host}", "up": n == 5} for n, host in enumerate((1, 2, 2, 3, 3, 2))]
KEPT = {"node_map": {"osds": LOST}, "node2": {"ceph": {"osds": [{"osd_uuid": "u1"}]}}}


@table(
    ("ask replace_node", {}, {"replaced": ["node2"], "moving": [], "speaker": "node1"}),
    ("ask replace_node", {"node": "node1,node2", "node2": {"hostname": "debian"}}, {"speaker": "node3"}),
    ("ask replace_node", {"node2": {"hostname": "node3"}}, "no_new_server: its new server answers at its address"),
    ("ask replace_node", {"node": "node1,node2", "node2": {"hostname": "node3"}}, "no_new_server"),
    ("ask replace_node", {"node2": SILENT}, "no_new_server"),
    ("ask replace_node", {"node": ""}, "no_new_server"),
    ("ask replace_node", {"node1": NO_CEPH, "node3": SILENT}, "no_new_server"),
    ("ask replace_node", {"node2": storage("10.0.0.1/24")}, {"moving": []}),
    ("ask replace_node", {"node2": MOVED | NO_CEPH}, {"moving": []}),
    ("ask replace_node", {"node2": MOVED | runs("web1")}, {"moving": ["node2"]}),
    ("ask replace_node", {"node2": MOVED | runs("web1") | {"ha": {"running": False}}}, "bound_vms: web1 uses the old"),
    ("ask replace_node", STORAGE_VM | {"node2": MOVED | runs("store2")}, "bound_vms: store2 uses the old address"),
    ("lost_osds", KEPT, {"lost": [2]}),
    ("lost_osds", KEPT | {"node": "node2,node3"}, {"lost": [2, 3, 4]}),
    ("lost_osds", KEPT | STORAGE_VM | {"node2": runs("store2")}, {"lost": []}),
)
def test_the_node_to_replace(checks, given, wanted):
    expect(checks, {"node": "node2"} | given, wanted)


@table(
    ("destroy", {}, {"id": "abc"}),
    ("destroy", {"node3": {"ceph": {"fsid": "def-2"}}}, {"id": "abc+def"}),
    ("destroy", every(NO_CEPH) | LIMITED, {"id": "f3d15034"}),
    ("destroy", every(EXTERNAL) | LIMITED, {"id": "f3d15034"}),
    ("destroy", MANAGER_VM | {"node3": THEIRS}, "manager_is_a_vm foreign_ceph: from a machine outside the cluster"),
    ("confirm_destroy", {"destroy_cluster": " abc "}, {}),
    ("confirm_destroy", {"destroy_answer": {"user_input": "abc"}}, {}),
    ("confirm_destroy", {}, "not_confirmed: the cluster's ID is abc, and you typed nothing"),
    ("confirm_destroy", {"destroy_cluster": "yes"}, "not_confirmed: and you typed yes"),
    ("confirm_destroy", {"destroy_cluster": "abc", "node3": runs("mine")}, "unknown_vms: removed first: mine."),
)
def test_destroy(checks, given, wanted):
    expect(checks, {"_destroy": {"id": "abc"}} | given, wanted)


OSD = {"id": 3, "uuid": "u", "host": "node1", "up": True, "destroyed": False, "new": False, "replacing": False}
DISK = {
    "osd_map": {"osds": [OSD | {"obstacle": None, "stoppable": True}]},
    "node1": {"vars": {"osd_node": {"daemons": [{"id": 3, "data": ["/dev/sda"]}]}, "ceph_osd_devices": ["/dev/sd*"]}},
    "_osds": {"hosts": ["node1"]},
    "_asked": {"osd_nodes": ["node1"]},
    "_replacement": {"host": "node1", "devices": ["/dev/sd*"]},
}
REMAINS = STORAGE_VM | {"store2": {"osd_node": {"daemons": [{"id": 4, "data": []}]}}}


@table(
    ("ask ask_for_osds", {"node1": NO_CEPH}, {"storage_speaker": "node2", "osd_nodes": NODES[1:]}),
    ("ask ask_for_osds", STORAGE_VM | {"node2": {"vars": {"ceph_osd_placement": "vm"}}}, {"osd_nodes": NODES[::2]}),
    ("ask ask_for_osds", {"osd": 0}, {}),
    *(("ask ask_for_osds", {"osd": one}, "no_osd: pass its number") for one in ("", "osd.3", "3,x")),
    ("ask ask_for_osds", every(NO_CEPH) | {"osd": ""}, "no_osd no_speaker: no node with a monitor in quorum"),
    ("ask ask_for_osds", every(EXTERNAL) | {"ceph_external": {"a": 1}}, "external_osds: Ceph's administrator"),
    ("find_osds", DISK | STORAGE_VM, {"hosts": ["node1"]}),
    ("find_osds", DISK | REMAINS | {"osd": "3,4"}, {"hosts": ["node1", "store2"]}),
    ("find_osds", DISK | {"osd": "3,4,5"}, "unknown_osd: this cluster has no osd.4, osd.5;"),
    ("replace_disk", DISK, {"host": "node1", "drain": [3], "wipe": "db"}),
    ("replace_disk", DISK | {"wipe": "true"}, {"wipe": "all"}),
    ("replace_disk", DISK | {"_osds": {"hosts": []}}, "not_replaceable: changed: osd.3 can't be reached on node1"),
    ("empty_disk", DISK | {"_ceph_osds": {"osds": [{"changed": True}]}}, {}),
    ("empty_disk", DISK | {"_ceph_osds": {"osds": [{"changed": True, "ids": [1]}]}}, "no_empty_disk: matches /dev/sd*"),
    ("empty_disk", DISK | {"groups": {"storage_vms": ["node1"]}}, "no_empty_disk: pass it to the storage VM"),
)
def test_osds(checks, given, wanted):
    expect(checks, {"osd": "3", "need_speaker": False} | given, wanted)


def in_etcd(quorum: list[str] = NODES, **special: Object) -> Object:
    """Three nodes without Ceph. `special` adds to the facts of some."""
    report = {"fsid": "e7c-1", "running": True, "members": NODES, "quorum": quorum}
    return {name: NO_CEPH | {"etcd": report | {"member": name}} | special.get(name, {}) for name in NODES}


def paired(current: list[str], **more: Object) -> Object:
    """The facts of a node that knows the pair of web1."""
    pairs = {"web1": {"pair": NODES[1:], "owner": "node2", "current": current}}
    return {"pools": {"twice": {"kind": "mirrored", "volumes": {}, "pairs": pairs}}, **more}


BOTH = paired(NODES[1:])
REMOVAL = GONE | {name: {"skipped": True} for name in (*TRIALS, "node_unvoted")}
REMOVAL["cairn_plan"] = {"ceph": None, "speaker": "node3", "ha": {"fencing": True}, "ha_vms": []}


@table(
    ("ask", in_etcd(NODES[1:]), {"speakers": NODES[1:]}),
    ("ask", in_etcd([]), "no_speaker: no node with a member of etcd in quorum"),
    ("ask", in_etcd(node1=BOTH), {"vms_at": {"node2": ["web1"]}}),
    ("ask", in_etcd(node1=BOTH, node3=runs("web1")), {"vms_at": {"node3": ["web1"]}}),
    ("ask", in_etcd(node1=paired(["node3"])), {"vms_at": {"node3": ["web1"]}}),
    ("ask", in_etcd(node1=BOTH, node2=SILENT), {"vms_at": {"node3": ["web1"]}}),
    ("ask remove_node", in_etcd(), {"reached": ["node2"]}),
    ("ask remove_node", in_etcd(node2=BOTH), "paired_disks: node2 has a copy of the disks of web1; move"),
    ("ask remove_node", in_etcd(node1=BOTH, node2=SILENT), "paired_disks: vm/pair.yml -e node=node2"),
    ("ask remove_node", in_etcd(node1=BOTH) | {"node": "node1"}, {"reached": ["node1"]}),
    ("do_without_node", REMOVAL | in_etcd(NODES[::2]), {"speaker": "node3", "osds": []}),
    ("do_without_node", REMOVAL | in_etcd(), "still_running: node2 does not answer over SSH"),
    ("do_without_node", REMOVAL | in_etcd(NODES[::2]) | {"node_unvoted": {"msg": "No."}}, "needed_member: No."),
    ("ask replace_node", in_etcd(NODES[::2]) | {"node2": NO_CEPH}, {"replaced": ["node2"], "speaker": "node1"}),
    ("ask replace_node", in_etcd(node2=MOVED), {"moving": ["node2"]}),
    ("destroy", in_etcd(), {"id": "e7c"}),
    ("ask cluster_start", in_etcd([]) | {"need_speaker": False}, {"monitor": "node1"}),
    ("rotate_secrets", in_etcd(node1=runs("pinned")), {}),
    ("ask ask_for_osds", in_etcd() | {"osd": "3"}, "no_ceph: needs Ceph, and this cluster has none"),
    ("benchmark", in_etcd() | {"only": "storage"}, "no_ceph: the benchmark of the storage needs Ceph"),
    ("benchmark", in_etcd(), {}),
    ("second_cluster", in_etcd() | {"vms": "web1"}, "no_ceph: a second cluster needs Ceph"),
)
def test_without_ceph(checks, given, wanted):
    expect(checks, {"node": "node2", "vm": "web1"} | given, wanted)


def release(name: str) -> Object:
    return {"base_download": {"releases": [{"running": name}]}}


def updating(now: list[int], updated: list[int], result: str = "rolling_before") -> Object:
    return {"vars": {result: {"ceph": {"now": now, "updated": updated}}}}


@table(
    (every(updating([18], [18])), {}),
    (every(updating([18], [19])), "other_ceph_release: node1, node2, node3 would go from Ceph 18 to 19"),
    ({"node3": updating([19], [18])}, "other_ceph_release: node3 would go from Ceph 19 to 18"),
    # Somebody has installed the packages. A restart of the services would change the release.
    ({"node2": updating([18, 19], [19])}, "other_ceph_release: node2 would go from Ceph 18 to 19"),
    ({"node2": updating([18], [20], "rolling_storage_before")}, "other_ceph_release: the storage VM of node2 would"),
    # upgrade.yml has upgraded its first node.
    (every(updating([16], [16])) | {"node1": updating([18], [18])}, {}),
    (every(updating([18], [19]) | EXTERNAL), {}),
)
def test_an_update_keeps_the_major_release_of_ceph(given, wanted):
    expect("keep_ceph_release", given, wanted)


UPGRADED = every({"vars": release("trixie")}) | STORAGE_VM | {"store2": {"vm_node": "node2"} | release("bookworm")}
BEGUN = {"upgrade_nodes": {"nodes": [{"name": "node3", "attributes": {"cairn-upgrade": "begun"}}]}}
WITH_VM = STORAGE_VM | {"node2": {"vars": {"ceph_osd_placement": "vm"}}}
PEER = {"node1": {"ha": {"peers": {"node2": {"online": True}, "node3": {"online": False}}}}}
SUPPORT = {"support_hours": 24, "support_seconds": 30, "support_mib": 1}


@table(
    ("drain", {}, "no_node: pass the one to drain"),
    ("undrain", {}, "no_node: pass the one to return to service"),
    ("drain", WITH_VM | {"node": "node1,node2"}, {"given_with_storage_vm": ["node2"]}),
    ("rolling", {}, {}),
    ("rolling", {"node2": SILENT, "node3": SILENT}, "silent_node silent_node: node3 does not answer"),
    ("reboot", {"node": "node2"}, {"rebooting": ["node2"]}),
    *(("reboot", {"node": node}, "not_one_node: one of node1, node2") for node in ("", "node9", "node1,node2")),
    ("reboot", {"node": "node2", "node3": SILENT}, "silent_node: node3 does not answer"),
    ("reboot", {"node": "node2", "node1": OFF, "node3": OFF}, "too_few_nodes: needs another node"),
    ("upgrade", {}, {}),
    ("upgrade", {"node1": with_cores("12"), "node3": with_cores("12", "db1")}, "bound_vms: db1, web1 can't migrate"),
    ("upgrade", {"node1": with_cores("13"), "node2": with_cores("12", depends_on_qemu=False)}, {}),
    ("upgrade", {"node1": with_cores("12", transient=False), "node2": with_cores("12", "cairn-proof-web1")}, {}),
    ("upgrade", {"node1": {"upgrading": True}, "node2": with_cores("12")}, {}),
    ("upgrade", LIMITED | {"ceph_repository": {}, "node2": NO_CEPH}, "limit own_repository too_few_nodes"),
    ("plan_upgrade", UPGRADED | BEGUN, {"old": ["store2"], "now": ["node3"], "later": ["node2"], "begun": ["node3"]}),
    ("plan_upgrade", UPGRADED | BEGUN | {"no_return": "true"}, {"now": ["node3", "node2"], "speaker": "node1"}),
    ("cluster_stop", {}, {"stops_vms": "node1", "stopping": NODES, "powering_off": []}),
    ("cluster_stop", PEER | {"poweroff": "true", "node3": SILENT}, {"powering_off": NODES[:2]}),
    ("cluster_stop", MANAGER_VM, "manager_is_a_vm: the manager web1 is a VM, which would stop before the nodes"),
    ("cluster_stop", PEER | {"node2": SILENT}, "still_running: node2 is online in Pacemaker, but does not answer"),
    ("cluster_stop", MANAGER_VM | PEER | {"node2": SILENT, "emergency": True}, {"emergency": NODES[::2]}),
    ("cluster_start", {"node1": SILENT}, {"monitor": "node2"}),
    ("cluster_start", every(EXTERNAL), {"monitor": "node2"}),
    ("cluster_start", {"node1": SILENT, "node2": SILENT}, "no_majority: of 3 nodes only node3 answers, and 2 are"),
    ("cluster_start", {"node1": SILENT, "node2": {"ha": {"nodes": {"node1": 1, "node2": 2}}}}, "no_majority"),
    ("cluster_start", only_node2({}), {"monitor": "node2", "answering": ["node2"]}),
    ("cluster_start", only_node2(OFF), "no_majority: power on node1, node3 and run this again without --limit."),
    ("still_empty", drained("store2") | STORAGE_VM, {}),
    ("still_empty", drained("web1", active=False), {}),
    ("still_empty", drained("web1"), "not_empty: node2 was not rebooted, because web1 started there"),
    ("still_empty", drained("web1") | {"may_stay": True}, {}),
    ("still_empty", drained("web1", transient=True) | {"may_stay": True}, "not_empty: web1"),
    ("upgrade_reboot", rebooting("node1", NODES), {}),
    ("upgrade_reboot", rebooting("node3", NODES[:2]), {}),
    ("upgrade_reboot", rebooting("node1", NODES[:2]), "needed_monitor: node1 was not rebooted"),
    ("benchmark", {"only": "disks"}, "unknown_part: only is disks"),
    ("benchmark", {"only": "storage"}, {}),
    ("selftest", LIMITED, "limit: needs all nodes"),
    ("client", {"client_names": ["k8s"], "client": "k8s"}, {}),
    ("client", {"client_names": [], "client": "k8s", "awx_job_id": 1}, "no_folder unknown_client: inventory has none"),
    ("support", SUPPORT | {"awx_job_id": 1, "to": "/mnt"}, {}),
    ("support", SUPPORT | {"support_mib": 101, "awx_job_id": 1}, "out_of_range no_folder: run support.yml on your"),
)
def test_the_cluster(checks, given, wanted):
    expect(f"ask {checks}", given, wanted)


def test_an_emergency_stop_has_no_other_play():
    assert (
        result("ask cluster_stop", {"emergency": "yes", "poweroff": True})
        .keys()
        .isdisjoint(("stops_vms", "stopping", "powering_off"))
    )


def tried(node: Object, trial: Object | None = None) -> Object:
    return node | {"vars": {"rotate_tried": trial or {"skipped": True}}}


ADOPTED = {"node3": tried({"ceph": {"adoption": {"stage": "adopted"}}})}


@table(
    (STORAGE_VM | {"node2": tried(runs("web1", "store2"), {"migrations": []})}, {}),
    ({"ansible_play_hosts": NODES[:2]}, "limit: node3 could be left with old secrets"),
    ({"ansible_limit": "nodes"}, "limit: other hosts could be left"),
    (ADOPTED, "shared_keys: the keys client.admin would be locked out"),
    (ADOPTED | {"lock_out_others": "true"}, {}),
    ({"node1": tried(runs("pinned")), "node2": tried({}, {"msg": "No room."})}, "bound_vms not_migratable: pinned"),
)
def test_rotate_secrets(given, wanted):
    usual = every(tried({})) | {"rotate_clients": ["client.admin"], "rotate_movable": ["web1"]}
    expect("rotate_secrets", usual | given, wanted)


def image(name: str) -> Object:
    return {"node1": {"images": {f"vms/{name}": 1}}}


CLONE = {"vm": "web1", "new_name": "web5", "web1": {"vm_disks": [{"name": "root"}]}}
ABSENT = {"groups": {"vms": ["web1", "web5"]}, "web5": {"vm_state": "absent"}}
RESTORE = {"vm": "web1", "backup_repository": "sftp:nas:/b"}
FOUND = {"_asked": {"name": "web5", "speaker": "node1"}, "restore_vars": {"vm_disks": [{"name": "root"}]}}
OLD = {"vm": "box", "import_from": {"name": "old", "host": "pve1", "user": "root"}}
SPACE = {"import_space": {"stdout_lines": [f"{2**20} 100 11"]}}
FROM_IMAGE = {"name": "db.a.disk0", "clone_of": "vms/base.tiny@base"}
COPIED = OLD | {"import_checked": {"disks": [{"changed": True}, {"changed": False}]}}
OF_SEVERAL = ("second_cluster", "power", "backup", "snapshot", "migrate", "cancel_migration")


@table(
    *((name, {"vms": ""}, "not_given: No VM is given") for name in OF_SEVERAL),
    *((name, {"vms": ["web1"]}, {}) for name in OF_SEVERAL),
    ("one_snapshot", {"vm": "web1"}, "not_given: No snapshot is given"),
    ("rollback", {"vm": "web1", "snapshot": "a", "web1": {"vm_protected": "yes"}}, "protected: can't be rolled back"),
    ("restore", RESTORE | {"over": "web1", "web1": {"vm_protected": True}}, "protected: can't be replaced"),
    ("export", {"to": "/srv"}, "not_given: Give the VM and the folder"),
    ("power", {"vms": "web1", "power": "from_cd"}, "no_cd: only VMs with vm_cdroms"),
    ("power", {"vms": "web1,other", "power": "from_cd", "web1": {"vm_cdroms": ["a"]}}, {}),
    ("rename", {"vm": "old"}, "not_given: Pass the old and the new name"),
    ("rename", {"vm": "web1", "new_name": "www1"}, "not_renamed: rename web1 to www1 in the inventory first"),
    ("rename", {"vm": "web1", "new_name": "web1"}, "not_renamed"),
    ("rename", {"vm": "old", "new_name": "web1"}, {}),
    ("ask clone", {"vm": "web1"}, {"name": "web1-clone", "known": False}),
    *(("ask clone", CLONE | one, "not_given") for one in ({"vm": "a"}, {"new_name": "web1"}, {"new_name": "a/b"})),
    *(("ask clone", CLONE | image(name), "exists: web5 exists") for name in ("web5.root", "web5.disk0")),
    # The first disk is made last: without it, an earlier run was interrupted.
    *(("ask clone", CLONE | image(name), {}) for name in ("web5.data", "web51.root")),
    ("ask clone", CLONE | ABSENT, "declared_absent: the inventory says that web5 is absent"),
    ("restore", RESTORE, {"vm": "web1", "name": "web1-restored", "known": False, "connected": True}),
    ("restore", RESTORE | {"vm": "", "over": "web1", "connected": ""}, {"vm": "web1", "name": "web1", "known": True}),
    ("restore", RESTORE | {"connected": "false"}, {"connected": False}),
    ("restore", RESTORE | {"over": "db1"}, "not_given: name it twice"),
    ("restore", {"network": False}, "not_given old_name no_backups: is now called connected=false"),
    # Its vm_nics in host_vars would win.
    *(("restore", RESTORE | {one: "web1", "connected": False}, "keeps_network: web1") for one in ("over", "new_name")),
    ("restore", RESTORE | ABSENT | {"new_name": "web5"}, "declared_absent"),
    ("restore_as_new", FOUND | image("web5.root"), "exists: -e vm=web5 -e over=web5"),
    ("restore_as_new", FOUND | image("web5.root") | {"over": "web5"}, {}),
    ("restore_as_new", FOUND | image("web5.data"), {}),
    ("import", {"vm": "a b", "source": "/a.ova"}, "not_given: Give the name of the new VM"),
    ("import", {"vm": "box"}, "not_given"),
    ("import_as_declared", {"vm": "db", "cairn_plan": {"disks": [{"name": "db.disk0"}, FROM_IMAGE]}}, {}),
    ("import_as_declared", {"vm": "db.a", "cairn_plan": {"disks": [FROM_IMAGE]}}, 'has_image: vm_image: ""'),
    ("import_node", {"import_from": {"kind": "node", "host": "node2"}, "cairn_plan": {"holders": {}}}, {}),
    (
        "import_node",
        {"vm": "db", "import_from": {"kind": "node", "host": "node2"}, "cairn_plan": {"holders": {"db": "node3"}}},
        "other_node: Give node3:/PATH as the source",
    ),
    ("import_room", SPACE | {"import_bytes": 2**20}, {}),
    ("import_room", SPACE | {"import_bytes": 2**21}, "no_room: has room for 1.00 MB"),
    ("import_from_host", OLD | {"import_state": {"stdout": "Managed save:   yes"}}, "saved: start it on pve1"),
    ("import_from_host", OLD | {"import_state": {"skipped": True}}, {}),
    ("import_from_pool", OLD, "not_given: the password of root on pve1"),
    ("import_again", COPIED | {"import_machine": {"running": True}}, "outdated_disks: from an earlier import"),
    ("import_again", COPIED | {"import_machine": {"running": False}}, {}),
)
def test_vms(checks, given, wanted):
    expect(checks, given, wanted)


@pytest.mark.parametrize(
    ("check", "given", "field"),
    [
        ("make_image", {"vm": "web1"}, "image"),
        ("make_image", {"vm": "web1", "image": "gold", "web1": {"vm_images": {"gold": {}}}}, "image"),
        ("empty_trash", {"everything": True, "pool": "fast"}, "pool"),
        ("empty_trash", {"older_than": 3, "vm": "web1"}, "vm"),
    ],
)
def test_an_answer_that_would_be_misread_is_refused(check, given, field):
    assert [one["field"] for one in result(f"ask {check}", given)["problems"]] == [field]


def test_a_refusal_says_what_to_correct():
    (found,) = result("ask clone", CLONE | ABSENT)["problems"]
    assert (found["about"], found["field"]) == ("web5", "new_name")


def test_the_playbooks_run_all_checks_and_no_other():
    text = "".join(path.read_text() for path in ROOT.glob("playbooks/**/*.yml"))
    assert set(re.findall(r"(?:checks: \[|_verb: )(\w+)", text)) == CHECKS.keys()


@pytest.mark.parametrize(
    ("named", "nodes"),
    [
        ({}, {"node1": []}),
        ({"vms": "web1,db1"}, {"node1": ["web1"], "node3": ["db1"]}),
        ({"vm": "old", "new_name": "db1"}, {"node3": ["old"]}),
        ({"image": "web1.disk1"}, {"node3": ["web1.disk1"]}),
    ],
)
def test_a_playbook_runs_where_the_local_disks_are(named: Object, nodes: Object) -> None:
    pool = {"kind": "local", "volumes": {"db1.disk0": 1, "web1.disk1.cairn-trash-1": 1}}
    hosts = {name: node_of(name, {"pools": {"fast": pool}} if name == "node3" else {}) for name in NODES}
    run = Run({"ansible_play_hosts": NODES, "groups": {"nodes": NODES}, "hostvars": hosts} | named)
    assert ask(run)["vms_at"] == nodes


def test_an_id_means_the_node_that_has_the_volume_in_its_trash() -> None:
    volumes = {"node2": "web1.disk1.cairn-trash-1", "node3": "web1.disk1"}
    facts = {node: {"pools": {"fast": {"kind": "local", "volumes": {name: 1}}}} for node, name in volumes.items()}
    hosts = {name: node_of(name, facts.get(name, {})) for name in NODES}
    named = {"image": "web1.disk1", "id": "0123"}
    run = Run({"ansible_play_hosts": NODES, "groups": {"nodes": NODES}, "hostvars": hosts} | named)
    assert ask(run)["vms_at"] == {"node2": ["web1.disk1"]}
