"""What a revert gives back to a VM comes with its data, or people have chosen otherwise."""

from __future__ import annotations

import pytest
from cairn.errors import Conflict, Refused
from cairn.models import ChangeState, Edit, RunState
from cairn.server.changes import Changes

from ..conftest import HOSTS, OPS1
from ..test_changes import memory
from .conftest import done, push, texts

TRASH = Edit(host="web1", remove=True, settings={"vm_delete_disks": True})
POOLS = "    ceph_pools: {vms: {}, slow: {}}\n    ceph_osd_devices"
WINDOWS = "vm_firmware: uefi, vm_tpm: true, colour: red, vm_disks: [{size: 9GiB}, {name: data, size: 1GiB, pool: slow}]"
ALL = ["vms/web1.disk0", "slow/web1.data", "vms/web1.nvram", "vms/web1.tpm"]


@pytest.fixture
def stored():
    return set(ALL)


@pytest.fixture
def changes(bring, runs, stored):
    hosts = HOSTS.replace("vm_disks: [{size: 20GiB}]", WINDOWS).replace("    ceph_osd_devices", POOLS)
    found = Changes(bring({"hosts": hosts}), runs)
    found.drafts.stored = lambda: stored or None
    return found


def restored(runs, run):
    assert all(one["id"] == "" for one in runs.edited[run].restored)
    return [f"{one['pool']}/{one['name']}" for one in runs.edited[run].restored]


@pytest.mark.parametrize(("stored", "expected"), [(set(ALL), ALL), (set(ALL[:2]), ALL[:2]), (set(), ALL)])
def test_a_removed_vm_gets_its_disks_from_the_trash(changes, runs, expected):
    """Its firmware may never have had an image, and Ceph may not have told."""
    back = changes.revert(done(changes, TRASH).id, OPS1)
    assert back.restores == restored(runs, back.run) == expected
    assert texts(back)[0].startswith("web1 gets back from the trash: disk0, data")
    assert restored(runs, changes.apply(back.id, OPS1).id) == expected


def test_that_survives_other_changes_and_a_failure(changes, runs):
    back = changes.revert(done(changes, TRASH).id, OPS1)
    done(changes, Edit(host="node3", settings={"ansible_host": "192.0.2.19"}))
    runs.end(changes.apply(back.id, OPS1).id, RunState.FAILED, "No node answers.")
    runs.end(runs.start("site", {}, OPS1, commit=changes.inventory.head()).id)
    assert changes.get(back.id).state == ChangeState.FAILED
    with pytest.raises(Conflict, match="not finished"):
        done(changes, memory("4GiB")[0])
    assert restored(runs, changes.apply(back.id, OPS1).id) == ALL


def test_empty_disks_must_be_chosen(changes, runs):
    removal = done(changes, TRASH)
    runs.verdict = (RunState.REFUSED, "vms/web1.disk0 is not in the trash.")
    back = changes.revert(removal.id, OPS1)
    with pytest.raises(Refused, match="not in the trash"):
        changes.apply(back.id, OPS1)
    runs.verdict = (RunState.DONE, "")
    empty = changes.revert(back.reverts, OPS1, empty_disks=True)
    assert (empty.title, empty.effects[0].warning) == ("web1: brought back, with empty disks", True)
    assert restored(runs, changes.apply(empty.id, OPS1).id) == []


def test_only_what_has_left_the_trash_is_made_anew(changes):
    changes.drafts.trash = lambda: ALL[1:]
    back = changes.revert(done(changes, TRASH).id, OPS1, empty_disks=True)
    assert back.restores == ALL[1:]
    assert texts(back)[1] == "web1 does not get its data back. These are made anew: disk0."


def test_disks_that_were_kept_need_no_trash_until_they_are_deleted(changes, stored):
    removal = done(changes, Edit(host="web1", remove=True))
    assert changes.revert(removal.id, OPS1).restores == []
    stored.remove("slow/web1.data")
    assert changes.revert(removal.id, OPS1).restores == ["slow/web1.data"]


def test_a_detached_disk_that_was_deleted(changes, stored):
    detaching = done(changes, Edit(host="web1", settings={"vm_disks": [{"size": "9GiB"}]}))
    stored.remove("slow/web1.data")
    back = changes.revert(detaching.id, OPS1)
    assert (back.title, back.restores) == ("web1: data attached", ["slow/web1.data"])


def test_a_vm_that_was_declared_absent(changes):
    absent = done(changes, Edit(host="web1", settings={"vm_state": "absent", "vm_delete_disks": True}))
    assert changes.revert(absent.id, OPS1).restores == ALL


def test_a_push_that_has_trashed_disks_is_not_reverted_without_them(changes):
    hosts = changes.inventory.declared().layout.read("hosts")
    pushed = push(changes, {"hosts": hosts.replace("colour: red", "vm_state: absent, vm_delete_disks: true")})
    assert "can't leave the trash together" in changes.revert(pushed.id, OPS1).problems[0].text


def test_the_disks_of_a_namesake_stay_in_the_trash(changes):
    first = done(changes, TRASH)
    done(changes, Edit(host="web1", new=True))
    done(changes, TRASH)
    assert "There was another web1 since" in changes.revert(first.id, OPS1).problems[0].text


def test_a_vm_that_comes_back_says_which_disks_it_gets_from_the_pool(changes):
    back = changes.revert(done(changes, Edit(host="web1", remove=True)).id, OPS1)
    assert back.restores == []
    assert texts(back)[0].startswith("web1 gets from the pool, with the data that is there: disk0, data")


@pytest.mark.parametrize(
    ("first", "second", "names"),
    [
        ([{"size": "9GiB"}], [{"size": "9GiB"}, {"size": "9GiB"}], ["disk0"]),
        ([{"size": "9GiB"}], [{"size": "9GiB"}, {"size": "1GiB"}], [None]),
        ([{"size": "9GiB"}, {"size": "1GiB"}], [{"size": "9GiB"}], [None, "disk1"]),
    ],
)
def test_the_way_back_has_the_names_that_the_plan_needs(changes, stored, first, second, names):
    stored.add("vms/web1.disk1")
    done(changes, Edit(host="web1", settings={"vm_disks": first}))
    back = changes.revert(done(changes, Edit(host="web1", settings={"vm_disks": second})).id, OPS1)
    disks = changes.inventory.declared(changes.history.get(back.id).commit).vms["web1"]["vm_disks"]
    assert [one.get("name") for one in disks] == names


@pytest.mark.parametrize("empty", [False, True])
def test_the_way_back_asks_for_the_old_disks_unless_they_are_made_anew(changes, empty):
    back = changes.revert(done(changes, TRASH).id, OPS1, empty_disks=empty)
    assert ("vm_reuse_disks: true" in back.diff) != empty


def test_a_new_vm_that_asks_for_kept_disks_is_told_that_it_gets_them(changes, stored):
    stored.add("vms/old1.disk0")
    settings = {"vm_disks": [{"size": "20GiB"}], "vm_reuse_disks": True, "ansible_host": "192.0.2.177"}
    record = changes.drafts.edit([Edit(host="old1", new=True, settings=settings)], OPS1)
    assert "old1 gets from the pool, with the data that is there: disk0." in [one.text for one in record.foretold]
