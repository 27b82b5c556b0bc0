"""The status of the cluster, as shown to the administrator."""

from __future__ import annotations

import datetime
import re
from collections.abc import Iterable
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.filter.status import status_table
from ansible_collections.cairn.hci.plugins.module_utils.base.problem import Problem
from ansible_collections.cairn.hci.plugins.module_utils.base.units import human
from ansible_collections.cairn.hci.plugins.module_utils.cluster.health.ceph import ceph_problems
from ansible_collections.cairn.hci.plugins.module_utils.cluster.health.cluster import differences
from ansible_collections.cairn.hci.plugins.module_utils.cluster.health.nodes import certificate_problems
from ansible_collections.cairn.hci.plugins.module_utils.cluster.health.vms import vm_problems
from ansible_collections.cairn.hci.plugins.module_utils.engines.ceph import health as ceph_health
from ansible_collections.cairn.hci.plugins.plugin_utils.reports.overview import lost_lines, update_problems
from ansible_collections.cairn.hci.plugins.plugin_utils.reports.status import status

GIB = 1024**3
PLAN: dict[str, Any] = {"nodes": {}, "absent": {}, "vms": {}, "ha": None}
STARTED: dict[str, Any] = {"role": "Started", "nodes": ["node2"], "blocked": False, "pending": None}


def ceph(**changes: Any) -> dict[str, Any]:
    return {
        "health": "HEALTH_OK",
        "checks": [],
        "notes": [],
        "monitors": ["node1", "node2"],
        "quorum": ["node1", "node2"],
        "managers": ["node2", "node1"],
        "osds": [{"id": 0, "host": "node1", "class": "ssd", "up": True, "in": True, "size": 8 * GIB, "used": GIB}],
        "fenced": [],
        "pools": [{"name": "vms", "size": 3, "min_size": 2, "pg_num": 32, "stored": GIB, "available": 7 * GIB}],
    } | changes


def facts(*domains: tuple[str, bool]) -> dict[str, Any]:
    found = [{"name": name, "active": active, "vcpus": 1, "memory": GIB} for name, active in domains]
    return {"cpus": 2, "memory": 16 * GIB, "domains": found}


def texts(problems: Iterable[Problem]) -> list[str]:
    return [one.text for one in problems]


def line(lines: list[str], start: str) -> str:
    return " ".join(next(text for text in lines if text.startswith(start)).split())


def test_a_healthy_cluster() -> None:
    lines = status({"node1": facts(("web1", True)), "node2": facts()}, ceph(), {"web1": "ssh debian@192.0.2.101"})
    assert lines[0] == "Ceph HEALTH_OK, 1 GiB of 8 GiB used"
    assert line(lines, "node1") == "node1 up 2 16 GiB in quorum standby 1/1 up 1/1 running"
    assert line(lines, "node2").endswith("active 0/0 up 0/0 running")
    assert line(lines, "vms") == "vms 3 (at least 2) 1 GiB 7 GiB"
    assert line(lines, "web1") == "web1 node1 running 1 1 GiB ssh debian@192.0.2.101"


def test_a_lost_node_shows() -> None:
    down = [{"id": 0, "host": "node1", "class": "ssd", "up": False, "in": True, "size": GIB, "used": 0}]
    broken = ceph(health="HEALTH_WARN", checks=["OSD_DOWN: 1 osds down"], quorum=["node2"], osds=down)
    lines = status({"node1": None, "node2": facts()}, broken, {"web1": "ssh debian@192.0.2.101"})
    assert "OSD_DOWN: 1 osds down" in lines
    assert line(lines, "node1") == "node1 DOES NOT ANSWER - - OUT OF QUORUM standby 0/1 up -"
    assert line(lines, "web1") == "web1 - UNKNOWN - - -"


def test_data_that_is_copied_shows() -> None:
    copying = "Ceph is copying data, 25.0 % of the data is degraded."
    broken = ceph(health="HEALTH_WARN", checks=["PG_DEGRADED: 12 pgs degraded"], notes=[copying])
    assert status({"node1": facts()}, broken, {})[1:3] == ["PG_DEGRADED: 12 pgs degraded", copying]
    assert texts(ceph_problems(broken, {}))[-1] == copying


def test_a_vm_that_no_node_has_shows() -> None:
    assert line(status({"node1": facts()}, ceph(), {"web1": "ssh web1"}), "web1") == "web1 - not running - - -"


def test_a_libvirt_that_hangs_shows() -> None:
    hangs = facts(("web1", True)) | {"libvirt_error": "libvirt hangs"}
    lines = status({"node1": facts(), "node2": hangs}, ceph(), {"web1": "-"})
    assert "node2: libvirt hangs" in lines
    assert line(lines, "web1").startswith("web1 node2 running")


def test_a_paused_vm_shows() -> None:
    node = facts(("web1", True))
    node["domains"][0]["paused"] = True
    assert line(status({"node1": node}, ceph(), {}), "web1").startswith("web1 node1 paused")


def test_a_full_system_disk_shows() -> None:
    lines = status({"node1": facts() | {"free_percent": 60}, "node2": facts() | {"free_percent": 4}}, None, {})
    assert [text[:29] for text in lines if "recovery/full.md" in text] == ["node2: its system disk has 4 "]


@pytest.mark.parametrize(
    ("checks", "words"),
    [
        (["OSD_FULL: 1 full osd(s)", "POOL_FULL: 2 pool(s) full"], "VMs can't write"),
        (["OSD_NEARFULL: 1 nearfull osd(s)"], "is nearly full"),
        (["MON_DISK_LOW: mon node1 is low on available space"], "system disk"),
        (["OSDMAP_FLAGS: noout flag(s) set"], "recovery/by-hand.md"),
    ],
)
def test_checks_of_ceph_come_with_a_remedy(checks: list[str], words: str) -> None:
    broken = ceph(health="HEALTH_ERR", checks=checks)
    for lines in (status({}, broken, {}), texts(ceph_problems(broken, {}))):
        assert sum(words in text for text in lines) == 1


def test_an_expired_certificate_shows() -> None:
    node = {"cairn_tls": {"certificates": [{"name": "node1", "expires": "2020-01-15T10:00:00"}]}}
    text = status_table({"node1": node, "node2": node}, {"nodes": ["node1", "node2"]})
    assert text.count("The certificate of node1 expired on 2020-01-15; run site.yml") == 1


@pytest.mark.parametrize(("other", "count"), [({"skipped": True}, 1), ({"msg": "No."}, 1), ({"certificates": []}, 0)])
def test_certificates_that_no_node_can_read(other: dict[str, object], count: int) -> None:
    nodes: dict[str, dict[str, object]] = {"node1": {"cairn_tls": {"msg": "Timed out."}}, "node2": {"cairn_tls": other}}
    text = status_table(nodes, {"nodes": list(nodes)})
    assert text.count("The expiry dates of the certificates are unknown: Timed out.") == count


def test_no_monitor_answers() -> None:
    assert status({"node1": facts()}, None, {})[0] == "Ceph DOES NOT ANSWER"


@pytest.mark.parametrize(
    ("changes", "sentences"),
    [
        ({}, []),
        ({"health": "HEALTH_WARN", "checks": ["X: y"]}, ["Ceph reports HEALTH_WARN.", "X: y"]),
        ({"health": "HEALTH_WARN", "checks": ["RECENT_CRASH: 1 daemons have recently crashed"]}, []),
        ({"health": "HEALTH_WARN", "checks": ["OSD_UPGRADE_FINISHED: all OSDs are running reef or later"]}, []),
        (
            {"health": "HEALTH_WARN", "checks": ["OSD_SLOW_PING_TIME_BACK: Slow OSD heartbeats", "X: y"]},
            ["Ceph reports HEALTH_WARN.", "X: y"],
        ),
        ({"quorum": ["node1"]}, ["The monitor of node2 is out of quorum."]),
        (
            {"osds": [{"id": 3, "host": "node2", "up": False}]},
            [
                "osd.3 on node2 is down; see 'journalctl -u ceph-osd@3' on that node or, if its disk is dead, replace "
                "it with playbooks/replace_disk.yml -e osd=3. If a new OSD has already taken its place, run "
                "playbooks/remove_osd.yml -e osd=3."
            ],
        ),
        (
            {"fenced": ["10.10.0.2", "10.10.0.9"]},
            [
                "node2 is fenced at the storage, so its guests can't write; run 'systemctl restart pacemaker' on it "
                "to lift the fence."
            ],
        ),
    ],
)
def test_ceph_problems(changes: dict[str, Any], sentences: list[str]) -> None:
    assert texts(ceph_problems(ceph(**changes), {"node1": "10.10.0.1", "node2": "10.10.0.2"})) == sentences


@pytest.mark.parametrize(
    ("drained", "checks", "count"),
    [
        (True, ["OSD_FLAGS: 1 OSDs have flags set"], 0),
        (False, ["OSD_FLAGS: 1 OSDs have flags set"], 3),
        (True, ["OSD_FLAGS: 1 OSDs have flags set", "X: y"], 2),
    ],
)
@pytest.mark.parametrize("absent", [[], ["MON_DOWN"]])
def test_only_a_drained_node_has_flags(drained: bool, checks: list[str], count: int, absent: list[str]) -> None:
    found = ceph(health="HEALTH_WARN", checks=checks, healthy=len(checks) == 1)
    plan = PLAN | {"expected_checks": absent}
    nodes = {"node1": {"online": True, "standby": drained}}
    assert len(texts(differences(plan, found, {}, {"nodes": nodes}))) == count


def test_a_node_that_was_lost_while_it_was_drained() -> None:
    found = ceph(health="HEALTH_WARN", checks=["OSD_FLAGS: 1 OSDs have flags set"], healthy=True)
    plan = PLAN | {"absent": {"node4": {}}, "expected_checks": ["MON_DOWN"]}
    problems = texts(differences(plan, found, {}, {"nodes": {"node4": {"online": False, "standby": True}}}))
    assert "remove_node.yml -e node=node4" in problems[-1]


@pytest.mark.parametrize(
    ("checks", "healthy"),
    [
        ([], True),
        (["RECENT_CRASH"], True),
        (["PG_NOT_DEEP_SCRUBBED"], True),
        (["OSD_SLOW_PING_TIME_FRONT", "OSD_DOWN"], False),
        (["OSD_FLAGS"], True),
    ],
)
def test_past_problems_of_ceph_do_not_count(checks: list[str], healthy: bool) -> None:
    health: dict[str, Any] = {
        "status": "HEALTH_WARN" if checks else "HEALTH_OK",
        "checks": {name: {} for name in checks},
    }
    assert ceph_health.is_healthy(health, ["OSD_FLAGS"]) is healthy


def test_the_blocklist_that_fences_a_node() -> None:
    entries = dict.fromkeys(("10.10.0.2:0/0", "10.10.0.3:0/1234", "[fd00::4]:0/0"), "2036-01-01T00:00:00")
    assert ceph_health.fenced({"blocklist": entries}) == ["10.10.0.2", "fd00::4"]


def domain(name: str, power: str = "running") -> dict[str, str]:
    return {"name": name, "power": power}


@pytest.mark.parametrize(
    ("vm", "domains", "sentences"),
    [
        ({}, {"node1": [domain("web1")]}, []),
        ({"power": None}, {"node1": [domain("web1", "stopped")]}, []),
        ({}, {"node1": []}, ["web1 is not defined on node1, but should be running."]),
        ({"power": "stopped"}, {"node1": [domain("web1")]}, ["web1 is running on node1, but should be stopped."]),
        (
            {},
            {"node1": [domain("web1")], "node2": [domain("web1")]},
            ["web1 is defined on node2, where it should not be."],
        ),
        ({"state": "absent"}, {"node1": [domain("web1")]}, ["web1 is defined on node1, where it should not be."]),
        ({"state": "absent"}, {"node1": []}, []),
        ({}, {"node2": [domain("another")]}, []),
    ],
)
def test_vm_problems(vm: dict[str, Any], domains: dict[str, Any], sentences: list[str]) -> None:
    wanted = {"web1": {"node": "node1", "state": "present", "power": "running"} | vm}
    assert texts(vm_problems(wanted, domains)) == sentences


@pytest.mark.parametrize(
    ("vm", "domains", "sentences"),
    [
        ({}, {"node1": [], "node2": [domain("web1")], "node3": []}, []),
        ({"power": "stopped"}, {"node1": [], "node2": [], "node3": []}, []),
        ({}, {"node1": [], "node2": [], "node3": []}, ["web1 is stopped, but should be running."]),
        # Not all nodes that may run it answered.
        ({}, {"node1": []}, []),
        ({"power": "stopped"}, {"node2": [domain("web1")]}, ["web1 is running on node2, but should be stopped."]),
        (
            {},
            {"node1": [domain("web1")], "node2": [domain("web1")]},
            ["web1 runs on node1, node2 at once; stop it on all but one of them."],
        ),
        # It is moving.
        ({}, {"node1": [domain("web1")], "node2": [domain("web1", "paused")]}, []),
        (
            {},
            {"node1": [domain("web1")], "node2": [domain("web1", "stopped")]},
            ["web1 is defined on node2, where it should not be."],
        ),
        (
            {"nodes": ["node1", "node2"]},
            {"node3": [domain("web1")]},
            ["web1 runs on node3, but may only run on node1, node2."],
        ),
        ({"state": "absent"}, {"node3": [domain("web1")]}, ["web1 runs on node3, but should not exist."]),
        ({"state": "absent", "nodes": []}, {"node3": []}, []),
    ],
)
def test_problems_of_a_vm_whose_node_the_cluster_chooses(
    vm: dict[str, Any], domains: dict[str, Any], sentences: list[str]
) -> None:
    nodes = ["node1", "node2", "node3"]
    wanted = {"web1": {"ha": True, "node": None, "nodes": nodes, "state": "present", "power": "running"} | vm}
    assert texts(vm_problems(wanted, domains)) == sentences


@pytest.mark.parametrize(("size", "text"), [(0, "0 B"), (1024, "1 KiB"), (8 * GIB, "8 GiB"), (5 * 1024**4, "5 TiB")])
def test_sizes_are_short(size: int, text: str) -> None:
    assert human(size) == text


def ha(**changes: Any) -> dict[str, Any]:
    resources = {
        "vm-web1": STARTED | {"agent": "ocf:cairn:vm"},
        "fence-bmc-node1": STARTED | {"agent": "stonith:fence_ipmilan"},
    }
    nodes = {"node1": {"online": True, "standby": True}, "node2": {"online": True}}
    return {"quorum": True, "busy": False, "nodes": nodes, "resources": resources, "failures": {}} | changes


def test_what_pacemaker_knows() -> None:
    lines = status({"node1": facts(), "node2": facts(("web1", True))}, ceph(), {"web1": "ssh web1"}, ha())
    assert "Pacemaker has a quorum and is idle" in lines
    assert line(lines, "node1").startswith("node1 drained 2")
    assert line(lines, "node2").startswith("node2 online 2")
    assert line(lines, "web1") == "web1 node2 running 1 1 GiB node2 ssh web1"
    assert line(lines, "fence-bmc-node1") == "fence-bmc-node1 fence_ipmilan works node2"


@pytest.mark.parametrize(
    ("state", "text"),
    [
        ({"online": True, "unclean": True}, "TO BE FENCED"),
        ({"online": True, "maintenance": True}, "in maintenance mode"),
        ({"online": False}, "OFFLINE"),
        (None, "OFFLINE"),
    ],
)
def test_what_a_node_is_for_pacemaker(state: dict[str, bool] | None, text: str) -> None:
    told = ha(nodes={"node1": state} if state else {}, quorum=False, failures={"vm-web1": "start on node1: no disk"})
    lines = status({"node1": facts()}, ceph(), {}, told)
    assert line(lines, "node1  ").startswith(f"node1 {text} 2")
    assert lines[2:4] == ["Pacemaker has NO QUORUM", "vm-web1 failed: start on node1: no disk (works again)"]


def test_a_vm_that_moves_shows() -> None:
    moving = STARTED | {"nodes": ["node1"], "pending": "Migrating", "agent": "ocf:cairn:vm"}
    lines = status({"node1": facts(("web1", True))}, ceph(), {"web1": "-"}, ha(resources={"vm-web1": moving}))
    assert "node1 (Migrating)" in line(lines, "web1")


def test_certificates_that_end_soon() -> None:
    ends = {"node1": "2027-02-28T10:00:00", "node2": "2027-01-15T10:00:00", "node3": "2036-12-01T10:00:00"}
    certificates = [{"name": name, "expires": expires} for name, expires in ends.items()]
    now = datetime.datetime(2027, 1, 1)
    assert texts(certificate_problems(certificates, 60, now)) == [
        f"The certificate of {name} expires on {ends[name][:10]}; run site.yml to renew it."
        for name in ("node1", "node2")
    ]
    assert texts(certificate_problems(certificates, 0, now)) == []
    assert len(texts(certificate_problems(certificates, 0, now + datetime.timedelta(days=30)))) == 1


def update_warnings(updates: dict[str, Any], rolling: bool) -> list[str]:
    hosts = {name: {"ansible_facts": {"cairn_node": {"updates": due}}} for name, due in updates.items()}
    return texts(update_problems({"nodes": list(updates), "storage_vms": [], "ha": {} if rolling else None}, hosts))


def test_updates_that_wait() -> None:
    nothing: dict[str, list[str]] = {"packages": [], "reboot": [], "services": []}
    packages = nothing | {"packages": ["corosync", "pacemaker"]}
    restart = packages | {"services": ["ceph-osd@0.service"]}
    remedy = "run playbooks/rolling_update.yml."
    assert update_warnings({"node1": packages, "node2": restart, "node3": nothing}, True) == [
        f"node1, node2: updates of corosync, pacemaker are waiting; {remedy}",
        f"node2: some services still use files that an update has replaced; {remedy}",
    ]
    (alone,) = update_warnings({"node1": packages}, False)
    assert "rolling_update" not in alone


def test_the_causes_come_first_and_once() -> None:
    def cause(kind: str, since: int, until: int | None) -> dict[str, Any]:
        return {"kind": kind, "node": "node2", "text": f"The {kind}.", "since": since, "until": until}

    seen = {
        "node1": [cause("disk", 10, 20), cause("mtu", 30, 40), cause("detour", 10, 20), cause("aside", 60, None)],
        "node2": [cause("mtu", 50, None), cause("aside", 61, None)],
    }
    lines = status({name: facts() | {"ha": {"causes": own}} for name, own in seen.items()} | {"lost": None}, ceph(), {})
    assert [re.sub(r"\d\d:\d\d:", "", text) for text in lines[:4]] == [
        "Since 50: The mtu.",
        "Since 01: The aside.",
        "From 10 to 20 (over): The disk.",
        "",
    ]


def test_a_pacemaker_that_no_node_reaches_is_named() -> None:
    def shown(errors: dict[str, str]) -> str:
        return status_table({"node1": {"cairn_status": {"errors": errors}}}, {"nodes": ["node1"]})

    assert "Pacemaker does not answer" in shown({"ha": "Pacemaker does not run."})
    assert "Pacemaker" not in shown({})


def test_the_status_says_why_no_node_could_read_the_cluster() -> None:
    nodes: dict[str, Any] = {"node1": {"cairn_status": {"msg": "out of memory"}}}
    assert "the state of the cluster: out of memory" in status_table(nodes, {"nodes": ["node1"]})
    nodes["node2"] = {"cairn_status": {"errors": {}}}
    assert "out of memory" not in status_table(nodes, {"nodes": list(nodes)})


@pytest.mark.parametrize(
    ("second", "lost"),
    [
        ({"pools": {"fast": {"volumes": []}}}, ["db1 has lost disk0", "web1 has lost disk1, tpm"]),
        ({"pools": {"fast": {"volumes": ["web1.disk1", "db1.disk0"]}}}, ["web1 has lost tpm"]),
        ({"pools": {"fast": {"volumes": None}}}, ["web1 has lost tpm"]),
        (None, ["web1 has lost tpm"]),
    ],
)
def test_lost_volumes_are_named_unless_they_may_be_where_nobody_answers(second, lost):
    first = {"pools": {"fast": {"volumes": []}}, "domains": [{"name": "db1", "volumes": ["fast/db1.disk0"]}]}
    volumes = {"stored": ["vms/web1.disk0"], "needed": {"web1": ["vms/web1.disk0", "fast/web1.disk1", "vms/web1.tpm"]}}
    assert [one.partition(";")[0] for one in lost_lines({"node1": first, "node2": second}, volumes, {})] == lost
