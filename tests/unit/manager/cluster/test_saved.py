"""Snapshots and backups, as Ceph has them and as the manager shows them."""

from __future__ import annotations

import json
from datetime import UTC, datetime, timedelta
from typing import Any

from .conftest import Recording

NIGHT = datetime(2026, 3, 10, 2, 4, tzinfo=UTC)


def snapshot(**fields: Any) -> str:
    """The record of a snapshot, in the metadata of db1's first disk."""
    record = {"at": "2026-03-03T10:00:00+00:00", "kind": "manual", "by": "ops1", "reason": "Debian 13", "clean": True}
    return json.dumps(record | {"vm": "db1", "disks": ["vms/db1.disk0", "vms/db1.disk1"]} | fields)


def record(**fields: Any) -> str:
    """The record of a VM's backups."""
    points = [{"id": f"p{day}", "at": f"2026-03-{day:02}T02:04:00Z", "new": day, "size": 100} for day in (10, 9)]
    later = {"due": (datetime.now(UTC) + timedelta(hours=9)).isoformat(), "tried": NIGHT.isoformat()}
    return json.dumps({"at": NIGHT.isoformat(), "problem": "", "points": points, **later, **fields})


def test_what_a_vm_can_be_restored_from(healthy: Recording) -> None:
    texts = {
        "before-upgrade": snapshot(),
        "earlier": snapshot(at="2026-03-01T10:00:00"),
        "for-backup": snapshot(kind="backup"),
        "damaged": "{",
        "half": '{"kind": "manual"}',
    }
    healthy.watch.hear("node1", {"at": 1, "snapshots": {"vms/db1.disk0": texts, "vms/web1.disk0": {}}})
    # A clone has a copy of the metadata.
    healthy.watch.hear("node1", {"at": 1, "snapshots": {"vms/db2.disk0": {"before-upgrade": snapshot()}}})
    running = {"node": "node2", "since": NIGHT.isoformat(), "done": 30, "size": 40}
    healthy.watch.hear("node1", {"at": 1, "backups": {"db1": record(running=running), "web1": "{"}})
    found = healthy.known.saved.of("db1")
    assert [(one.name, one.by, one.clean) for one in found.snapshots] == [
        ("earlier", "ops1", True),
        ("before-upgrade", "ops1", True),
    ]
    assert found.running == 0.75
    assert [(one.id, one.new) for one in found.backups] == [("p9", 9), ("p10", 10)]
    assert healthy.known.saved.of("db2").snapshots == []
    assert {vm.name: vm.backup for vm in healthy.state.vms} == {"db1": NIGHT, "web1": None, "web2": None}


def test_a_vm_of_the_other_cluster_may_be_off(healthy: Recording) -> None:
    """This cluster only has a copy of its disks."""
    healthy.know(registry={}, pacemaker=None)
    for machine in healthy.known.machines.values():
        machine.domains = {}
    off = "db1 is in the inventory, but not in the cluster; run site.yml."
    assert off in healthy.sentences
    healthy.watch.hear("node1", {"at": 1, "copies": {"vms/db1.disk0": '{"site": "berlin"}', "vms/web1.disk0": None}})
    assert off not in healthy.sentences
    assert {vm.name: vm.elsewhere for vm in healthy.state.vms} == {"db1": "berlin", "web1": "", "web2": ""}


def test_both_sides_know_the_age_of_a_copy(healthy: Recording) -> None:
    """The inventory has db1, and needn't have erp1, which only has copies here."""
    healthy.know(vms={**healthy.known.vms, "web1": healthy.known.vms["web1"] | {"vm_mirror": True}})
    there = json.dumps({"at": NIGHT.isoformat(), "due": (NIGHT + timedelta(minutes=20)).isoformat()})
    news = {"disks": ["vms/erp1.disk0"], "copies": {"vms/erp1.disk0": '{"site": "berlin"}'}}
    healthy.watch.hear("node1", {"at": 1, "mirrors": {"db1": there, "erp1": there}, **news})
    ages = {vm.name: vm.mirror and vm.mirror.age(NIGHT + timedelta(minutes=4)) for vm in healthy.state.vms}
    assert ages == {"db1": "copy 4 min old", "erp1": "copy 4 min old", "web1": "age of the copy unknown", "web2": None}
    assert (healthy.state.vms[1].elsewhere, healthy.problems) == ("berlin", [])
    healthy.watch.hear("node1", {"at": 2, "disks": [], "mirrors": {"db1": None, "erp1": None}})
    assert [vm.name for vm in healthy.state.vms if vm.mirror or vm.elsewhere] == ["web1"]


def test_a_vm_that_tests_a_backup_is_nobodys(healthy: Recording) -> None:
    machine = next(one for one in healthy.known.machines.values() if "db1" in one.domains)
    machine.domains = {**machine.domains, "cairn-proof-db1": machine.domains["db1"]}
    assert [vm.name for vm in healthy.state.vms] == ["db1", "web1", "web2"]
    assert healthy.problems == []


def test_what_is_gone_is_forgotten(healthy: Recording) -> None:
    healthy.watch.hear("node1", {"at": 1, "disks": ["vms/db1.disk0", "vms/old1.disk0"], "backups": {"old2": record()}})
    healthy.watch.hear("node1", {"at": 1, "snapshots": {"vms/db1.disk0": {"before-upgrade": snapshot()}}})
    saved = healthy.known.saved
    assert [name for name in ("db1", "old1", "old2", "new1") if saved.has(name)] == ["db1", "old1", "old2"]
    healthy.watch.hear("node1", {"at": 1, "disks": [], "backups": {"old2": None}})
    assert not any(healthy.known.saved.has(name) for name in ("db1", "old1", "old2"))
    assert healthy.known.saved.of("db1").snapshots == []
