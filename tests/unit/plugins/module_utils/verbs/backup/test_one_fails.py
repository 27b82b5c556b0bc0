"""Whatever is wrong with one VM, the others get their scheduled snapshots and the tests of their backups."""

from __future__ import annotations

from contextlib import nullcontext
from datetime import datetime
from types import SimpleNamespace

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup import snapshots
from ansible_collections.cairn.hci.plugins.module_utils.verbs.restore import proof
from ansible_collections.cairn.hci.plugins.module_utils.verbs.snapshot.find import FoundVm

from tests.unit.store import Cluster

from ...engines.pools.fake import Pools
from .pool import finder_of

NAMES = ["db1", "web1", "web2"]


@pytest.fixture
def cluster(monkeypatch):
    """Three VMs with hourly snapshots. `faults` has the error that a step raises for db1."""
    state = SimpleNamespace(faults={}, taken=[], there={})

    def step(name, vms):
        if name in state.faults and "db1" in vms:
            raise state.faults[name]

    def find(names):
        step("find", names)
        return {name: FoundVm(name, "", (f"vms/{name}.disk0",)) for name in names}

    def take(_finder, vm, name, **notes):
        step("take", [vm.name])
        state.taken.append((vm.name, name))
        return notes | {"name": name, "why": "", "taken": True}

    finder = state.finder = SimpleNamespace(storage=Pools(vms={}).storage, own="node1", connection=str, find=find)
    settings = SimpleNamespace(pool="vms", vms={name: {"snapshots": {"hourly": 9}} for name in NAMES})
    for name, double in {
        "read_settings": lambda: settings,
        "Storage": nullcontext,
        "VmFinder": lambda *_cluster: nullcontext(finder),
        "release_forgotten": lambda _connection: [],
        "list_snapshots": lambda _pools, names: step("list", names) or state.there,
        "take": take,
    }.items():
        monkeypatch.setattr(snapshots, name, double)
    return state


@pytest.mark.parametrize("step", ["list", "find", "take"])
@pytest.mark.parametrize("error", [ResourceError("it is broken"), KeyError("it is broken")])
def test_snapshots(cluster, capsys, step, error):
    cluster.faults[step] = error
    assert snapshots.main([]) == 1
    assert [vm for vm, _name in cluster.taken] == ["web1", "web2"]
    said = "".join(capsys.readouterr()).splitlines()
    assert len([line for line in said if "db1: " in line and "it is broken" in line]) == 1


def test_a_snapshot_is_postponed_and_says_for_what(cluster, monkeypatch, capsys):
    Cluster(monkeypatch).other("a", {"db1": "migration"})
    assert snapshots.main([]) == 0
    assert [vm for vm, _name in cluster.taken] == ["web1", "web2"]
    assert "db1: postponed; it waits for the migration of db1 (on node9)" in capsys.readouterr().out


def test_a_timer_leaves_a_vm_to_its_backup_and_to_its_node(cluster, monkeypatch, capsys):
    cluster.finder.storage.capabilities, cluster.finder.is_here = {"fast": None}, lambda vm: vm.name != "web1"
    monkeypatch.setattr(snapshots, "is_held_by_backup", lambda _storage, vm: vm.name == "db1")
    assert snapshots.main([]) == 0
    assert [vm for vm, _name in cluster.taken] == ["web2"]
    assert "db1: postponed; it waits for the backup of db1" in capsys.readouterr().out


def test_the_hour_that_comes_twice_has_two_snapshots(cluster, monkeypatch, time_zone):
    time_zone("Europe/Berlin")
    monkeypatch.setattr(snapshots, "datetime", SimpleNamespace(now=lambda: datetime(2026, 10, 25, 2, 0, 7, fold=1)))
    first = {"name": "hourly-2026-10-25-020007", "at": "2026-10-25T00:00:07Z", "kind": "hourly", "rules": "hourly"}
    cluster.there["db1"] = [first | {"taken": True}]
    assert snapshots.main([]) == 0
    assert cluster.taken[:2] == [("db1", "hourly-2026-10-25-020007+0100"), ("web1", "hourly-2026-10-25-020007")]


def test_a_test_of_a_backup_that_ends_unexpectedly_is_recorded(monkeypatch):
    written = {}
    monkeypatch.setattr(proof, "Restic", lambda *_settings, **_reader: SimpleNamespace(by_name=lambda: {}["disks"]))
    monkeypatch.setattr(proof.records, "read_backups", lambda _ioctx: {})
    monkeypatch.setattr(proof.records, "write_backup", lambda _ioctx, name, record: written.update({name: record}))
    tests = proof.Proof(SimpleNamespace(pool="vms", vms={}), finder_of(Pools(vms={})))
    assert "KeyError('disks')" in tests.test("db1")
    # Otherwise it would be the first one again, every time.
    assert written["db1"]["tested"]
