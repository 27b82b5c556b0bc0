"""What each job claims, and what it does while another operation has its VM."""

from __future__ import annotations

from contextlib import closing, nullcontext, suppress

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base import resource
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha import powered_vms
from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations import claims, stamps
from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations.conflicts import Operation
from ansible_collections.cairn.hci.plugins.module_utils.engines.store.interface import StoreSilent
from ansible_collections.cairn.hci.plugins.module_utils.verbs.snapshot import rename
from ansible_collections.cairn.hci.plugins.plugin_utils.runs import library

DISKS = [{"name": "disk0", "pool": "vms"}]


@pytest.fixture(autouse=True)
def _shared_store(cluster, monkeypatch):
    monkeypatch.setattr(powered_vms, "open_store", lambda *_seconds: nullcontext(cluster.store))
    yield
    resource.WARNINGS.clear()


def made(module, **options):
    """Return the resource of a module as the library runs it."""
    call = library.call(module, options, check_mode=False)
    one = call.entry.target(call.params)
    one.wanted = call.params[one.plural] or [call.params]
    return one


@pytest.mark.parametrize(
    ("module", "options", "claimed"),
    [
        ("vm_snapshot", {"vm": "web1", "name": "a", "state": "absent"}, {"web1": Operation.SNAPSHOT}),
        ("vm_snapshot", {"vm": "web1", "name": "a", "state": "rolled_back"}, {"web1": Operation.ROLLBACK}),
        ("vm_rename", {"name": "web1", "to": "www1"}, dict.fromkeys(("web1", "www1"), Operation.RENAME)),
        ("vm_power", {"name": "web1", "power": "paused"}, {"web1": Operation.START}),
        ("vm_power", {"name": "web1", "power": "stopped"}, {"web1": Operation.STOP}),
    ],
)
def test_a_vm_is_claimed_before_anything_is_opened(cluster, module, options, claimed):
    with closing(made(module, **options)) as one:
        with suppress(resource.NotInstalled):
            one.open()
        assert cluster.claimed() == [claimed]
    assert cluster.claimed() == []


@pytest.mark.parametrize(
    ("module", "options", "claimed"),
    [
        ("vm_clone", {"vm": "web1", "disks": DISKS}, {"web1": Operation.CLONE, "web5": Operation.CHANGE}),
        ("restored_vm", {}, {"web5": Operation.RESTORE}),
        ("vm_disk", {"disks": [], "nodes": [], "ceph_secret_uuid": "a"}, {"web5": Operation.MOVE}),
    ],
)
def test_a_step_of_the_role_only_claims_what_it_changes(cluster, module, options, claimed):
    with closing(made(module, name="web5", **options)) as one:
        assert not one.reserve({})
        assert one.reserve({"web5": resource.remove()}), "it must look again"
        assert cluster.claimed() == [claimed]
        assert not one.reserve({"web5": resource.remove()})


def test_a_backup_can_be_asked_for_from_the_library():
    assert ".module_utils." in library.entry_of("vm_backup").target.__module__


def test_a_power_off_waits_for_nothing_not_even_for_the_rest_of_its_request(cluster):
    cluster.other("a", dict.fromkeys(("web1", "web2"), Operation.MOVE))
    before = stamps.Wish()
    with closing(made("vm_power", vms=[{"name": "web1", "power": "powered_off"}, {"name": "web2"}])) as one:
        one.open()
    assert cluster.now == 1000
    assert stamps.newer(cluster.store, before, stamps.POWER, ["web1", "web2"]).keys() == {"web1", "web2"}
    assert stamps.switched_off(cluster.store, before, ["web1", "web2"]).keys() == {"web1"}


def test_a_step_leaves_off_what_was_switched_off_and_stamps_nothing(cluster):
    began = stamps.Wish()
    stamps.stamp(cluster.store, stamps.Wish("alice"), stamps.POWER, ["web1"])
    with closing(made("vm_power", vms=[{"name": "web1"}, {"name": "web2"}], step_since=began.as_of)) as one:
        one.open()
        assert one.spared == {"web1"}
    assert "web1 is not started, because it was switched off by alice" in resource.WARNINGS[0]
    assert stamps.newer(cluster.store, began, stamps.POWER, ["web2"]) == {}


def test_power_works_while_ceph_is_silent(monkeypatch):
    def silent(_seconds):
        raise StoreSilent("Ceph is silent.")

    monkeypatch.setattr(powered_vms, "open_store", silent)
    with closing(made("vm_power", name="web1")) as one:
        one.open()
    assert resource.WARNINGS == ["web1: going on without a claim. Ceph is silent."]


def test_a_renamed_vm_stays_off_and_does_not_come_back_under_its_old_name(cluster):
    run = stamps.Wish()
    with claims.claim({"web1": Operation.RENAME}):
        stamps.stamp(cluster.store, stamps.Wish("alice"), stamps.POWER, ["web1"])
        rename.pass_stamps_on(cluster.store, "web1", "www1", claims.held_since("web1"))
    assert stamps.newer(cluster.store, run, stamps.POWER, ["www1"])["www1"].by == "alice"
    assert stamps.newer(cluster.store, run, stamps.SETTINGS, ["web1", "www1"]).keys() == {"web1"}
