"""A node refuses to overwrite a protected VM, whoever asks."""

from __future__ import annotations

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations import identities, labels, stamps
from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations.claiming import on_behalf_of

from . import engines
from .engines import MemoryStore
from .test_interruptions import new_world, removal, rename, rollback, run, task


def restore():
    task("restored_vm", vms=[{"name": "web1", "point": "00000000", "over": True}])


def label(**wanted):
    with engines.Here.world.process("labels"):
        task("vm_labels", vms=[{"name": "web1", **wanted}])


def labels_of(vm):
    return labels.labels_in(identities.of(MemoryStore(), vm))


@pytest.fixture
def world(monkeypatch):
    engines.install(monkeypatch)
    return new_world("linked", False, rollback)


@pytest.mark.parametrize("operation", [rollback, restore])
def test_a_protected_vm_keeps_its_disks_until_that_is_lifted(world, operation):
    disk = world.disk("a/web1.disk0")
    before = disk.generation
    label(protected=True)
    assert "web1 is protected" in run(operation)[1]
    assert (world.disk("a/web1.disk0") is disk, disk.generation) == (True, before)
    label(protected=False)
    world.asked.append(world.backups[0]["held"]["disk0"])
    assert run(operation)[1] == ""
    assert world.disk("a/web1.disk0").generation != before


@pytest.mark.parametrize(("operation", "heir"), [(rename, {"www1"}), (removal, set())])
def test_labels_follow_the_vm_and_not_its_name(world, operation, heir):
    label(tags=["prod"], groups=["shop"])
    assert identities.of(MemoryStore(), "web1")["identity"] == world.identity
    assert run(operation)[1] == ""
    assert {vm for vm in ("web1", "www1") if labels_of(vm) != labels.NONE} == heir


@pytest.mark.usefixtures("world")
def test_an_older_run_does_not_lift_a_protection():
    now = stamps.time.time()
    older, newer = (stamps.Wish("ops1", now - age, f"run{age}") for age in (20, 10))
    with on_behalf_of(newer):
        label(protected=True)
    with on_behalf_of(older):
        label(tags=["old"])
    assert labels_of("web1") == {"tags": [], "groups": [], "protected": True}
    # That run still makes its other changes.
    assert stamps.newer(MemoryStore(), older, stamps.SETTINGS, ["web1"]) == {}
