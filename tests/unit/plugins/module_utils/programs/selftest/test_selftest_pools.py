"""The self-test of pools outside Ceph, on a real one in a directory."""

from __future__ import annotations

import os
import subprocess
from types import SimpleNamespace

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.directory.volume import DirectoryVolume
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.names import UNFINISHED
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.pool import Copies
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.storage import Storage
from ansible_collections.cairn.hci.plugins.module_utils.engines.tiny import mark
from ansible_collections.cairn.hci.plugins.module_utils.programs.selftest import (
    failover,
    migration,
    pool_guests,
    pools,
    store,
)
from ansible_collections.cairn.hci.plugins.module_utils.programs.selftest.disks import assign_disks
from ansible_collections.cairn.hci.plugins.module_utils.programs.selftest.guests import Guests, Place
from ansible_collections.cairn.hci.plugins.module_utils.programs.selftest.pools import (
    make_disks,
    probe_pools,
    remove_disks,
)
from ansible_collections.cairn.hci.plugins.module_utils.programs.selftest.results import held

from ...engines.pools.near import declare_near


def test_a_pool_holds_and_keeps_nothing_of_this_run_or_an_interrupted_one(tmp_path, monkeypatch):
    declare_near(tmp_path, monkeypatch)
    for name in ("web1.disk0", f"cairn-selftest-{os.uname().nodename.partition('.')[0]}"):
        Storage()["near"].create(name, 512)
    assert [one["state"] for one in probe_pools(["near"])] == ["held"]
    assert list(Storage()["near"].volumes()) == ["web1.disk0"]


def test_a_pool_that_loses_data_or_is_away_fails(tmp_path, monkeypatch):
    folder = declare_near(tmp_path, monkeypatch)
    monkeypatch.setattr(DirectoryVolume, "write", lambda *_part: None)
    assert [one["code"] for one in probe_pools(["near"])] == ["pool_corrupts"]
    folder.rmdir()
    assert [one["code"] for one in probe_pools(["near"])] == ["pool_silent"]


RUN = "selftest-0123abcd"
ALL = ["node1", "node2", "node3"]
POOLS = {
    "fast": {"nodes": ["node2", "node3"], "shared": False, "paired": False},
    "nas": {"nodes": ALL, "shared": True, "paired": False},
    "twice": {"nodes": ALL, "shared": False, "paired": True},
}
PLAN = {"run": RUN, "speaker": "node1", "nodes": ALL, "members": ALL, "pools": POOLS, "cut_power": "node3"}
PLAN |= {"parts": ["pools", "networks", "failover"], "main_pool": ""}


def guests_of(**changes):
    plan = PLAN | changes
    return Guests(SimpleNamespace(pool="vms"), plan | {"disks": assign_disks(plan)})


def test_only_the_disks_of_guests_are_removed_also_unfinished_ones(tmp_path, monkeypatch):
    folder, image = declare_near(tmp_path, monkeypatch), str(tmp_path / "guest.qcow2")
    monkeypatch.setattr(pools.disks, "sweep", lambda: None)
    subprocess.run(["qemu-img", "create", "-qf", "qcow2", image, "1M"], check=True)
    wanted = {f"{RUN}-main": {"pool": "near", "pair": []}}
    assert make_disks(image, wanted) == {f"{RUN}-main": ""}
    assert all(make_disks(str(tmp_path / "none"), wanted).values())
    clone = f"{RUN}-clone.{mark.disk_of(f'{RUN}-main')}"
    for name in (f"{RUN}-main.disk0", clone + UNFINISHED):
        Storage()["near"].create(name, 512)
    assert len(Storage()["near"].volumes()) == 3
    assert (remove_disks(), remove_disks()) == (True, False)
    assert list(Storage()["near"].volumes()) == [f"{RUN}-main.disk0"]
    folder.rename(tmp_path / "away")
    with pytest.raises(ResourceError, match="not available"):
        remove_disks()


@pytest.mark.parametrize(
    ("changes", "places"),
    [
        ({}, {"pool0": "fast node2", "pool1": "nas node1", "pool2": "twice node1 node3"}),
        ({"nodes": ["node1"], "cut_power": ""}, {"pool1": "nas node1", "pool2": "twice node1 node2"}),
        ({"parts": ["networks"]}, {}),
        ({"parts": ["backup"], "main_pool": "twice"}, {"main": "twice node1 node3"}),
        (
            {"parts": ["networks"], "main_pool": "twice"},
            {"0n0": "twice node1 node2", "0n1": "twice node2 node3", "0n2": "twice node3 node1"},
        ),
        ({"parts": ["networks"], "main_pool": "fast"}, {"0n0": "nas node1", "0n1": "fast node2", "0n2": "fast node3"}),
    ],
)
def test_a_disk_is_made_on_a_node_that_has_its_pool_and_takes_guests(changes, places):
    found = assign_disks(PLAN | changes).items()
    shown = {name: " ".join([one["pool"], one["node"], *one["pair"][1:]]) for name, one in found}
    assert shown == {f"{RUN}-{role}": place for role, place in places.items()}


@pytest.mark.parametrize(("main", "pool"), [("nas", "nas"), ("", "vms")])
def test_a_restored_guest_gets_its_disk_where_the_main_one_has_it(main, pool):
    guests = guests_of(main_pool=main)
    (disk,) = guests.disks_of_copy(name := guests.new_copy("restored"))
    (attached,) = guests.domain(Place(name, "node1"))["disks"]
    assert (disk["pool"], attached["pool"], attached["image"]) == (pool, pool, f"{name}.{disk['name']}")


def test_a_guest_is_tied_to_the_nodes_of_its_disk():
    local, shared, paired = (guests_of().rules(Place(f"{RUN}-pool{number}", "node2")) for number in range(3))
    assert (local["nodes"], local["disks_on"]) == (["node2", "node3"], "node2")
    assert not {"nodes", "disks_on", "pair"} & shared.keys()
    assert (paired["pair"], paired.get("disks_on")) == (["node1", "node3"], None)


@pytest.mark.parametrize(
    ("good", "main", "cut"),
    [(POOLS, "", ["nas", "twice"]), (["fast", "twice"], "", ["twice"]), (POOLS, "twice", ["nas"])],
)
def test_only_guests_that_have_held_and_can_fail_over_lose_power(good, main, cut):
    found = pool_guests.movable(guests_of(main_pool=main).plan, [held("pool_guests", pool, "") for pool in good])
    assert {pool: one.node for pool, one in found.items()} == dict.fromkeys(cut, "node3")


def test_in_a_mirrored_pool_each_node_sends_and_receives_a_guest(monkeypatch):
    guests, running = guests_of(main_pool="twice", parts=["migration"]), {}
    monkeypatch.setattr(guests, "prepare", lambda _places: None)
    monkeypatch.setattr(guests, "start", lambda places: running.update({one.name: one for one in places}))
    monkeypatch.setattr(guests, "agent", running.get)
    monkeypatch.setattr(guests, "remove", lambda names: running.pop(*names))
    monkeypatch.setattr(migration, "failing_moves", lambda _moves: {})
    monkeypatch.setattr(migration, "move_guest", lambda *_move: "")
    found = [one["subject"] for one in migration.check_migration(guests, [])]
    assert (found, running) == (["node1 to node2", "node2 to node3", "node3 to node1"], {})


@pytest.mark.parametrize(
    ("quorum", "current", "before", "after"),
    [
        (ALL, ALL[:2], ["ok"], None),
        (ALL[::2], ALL[:2], ["etcd_unwell"], "etcd_down"),
        (ALL, ALL[:1], ["ok", "one_copy"], "copies_behind"),
    ],
)
def test_without_ceph_etcd_and_the_copies_must_be_whole(monkeypatch, quorum, current, before, after):
    monkeypatch.setattr(store, "has_ceph", lambda: False)
    monkeypatch.setattr(store, "wait", lambda condition, *_limit, **_pause: condition())
    monkeypatch.setattr(store, "report", lambda: {"members": ALL, "quorum": quorum, "alarms": []})
    monkeypatch.setattr(store, "recorded_copies", lambda _storage: {"web1": Copies(ALL[:2], "node1", current)})
    assert [one["code"] for one in store.check_storage(None)] == before
    assert getattr(store.await_return(None, "node2"), "code", None) == after


def test_a_guest_that_stays_away_hides_no_other(monkeypatch):
    monkeypatch.setattr(failover, "FAILOVER_SECONDS", 0)
    monkeypatch.setattr(failover, "place_now", {"a": "node3", "b": "node1", "c": "node2"}.get)
    found = [(name, seconds is None) for name, seconds in failover.starts(["a", "b", "c"], "node3", 0)]
    assert found == [("b", False), ("c", False), ("a", True)]
