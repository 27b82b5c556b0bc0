"""The self-test of pools outside Ceph, on a real one in a directory."""

from __future__ import annotations

import os
import subprocess
from types import SimpleNamespace

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.pools.directory.volume import DirectoryVolume
from ansible_collections.cairn.hci.plugins.module_utils.pools.names import UNFINISHED
from ansible_collections.cairn.hci.plugins.module_utils.pools.storage import Storage
from ansible_collections.cairn.hci.plugins.module_utils.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.selftest import failover, pool_guests, pools
from ansible_collections.cairn.hci.plugins.module_utils.selftest.guests import Guests, Place
from ansible_collections.cairn.hci.plugins.module_utils.selftest.pools import make_disks, probe_pools, remove_disks
from ansible_collections.cairn.hci.plugins.module_utils.selftest.results import failed, held
from ansible_collections.cairn.hci.plugins.module_utils.tiny import mark

from ..pools.near import declare_near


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
    "fast": {"nodes": ["node2", "node3"], "shared": False},
    "nas": {"nodes": ALL, "shared": True},
    "slow": {"nodes": ["node3"], "shared": False},
}
PLAN = {"run": RUN, "speaker": "node1", "nodes": ALL, "members": ALL, "pools": POOLS, "cut_power": "node3"}


def test_only_the_disks_of_guests_are_removed_also_unfinished_ones(tmp_path, monkeypatch):
    folder, image = declare_near(tmp_path, monkeypatch), str(tmp_path / "guest.qcow2")
    monkeypatch.setattr(pools.disks, "sweep", lambda: None)
    subprocess.run(["qemu-img", "create", "-qf", "qcow2", image, "1M"], check=True)
    errors = make_disks(image, {"near": f"{RUN}-pool0"}) | {"again": make_disks("/none", {"near": f"{RUN}-pool1"})}
    assert not errors["near"]
    assert errors["again"]["near"]
    for name in (f"{RUN}-pool0.disk0", mark.volume_of(f"{RUN}-pool2") + UNFINISHED):
        Storage()["near"].create(name, 512)
    assert len(Storage()["near"].volumes()) == 3
    assert (remove_disks(), remove_disks()) == (True, False)
    assert list(Storage()["near"].volumes()) == [f"{RUN}-pool0.disk0"]
    folder.rename(tmp_path / "away")
    with pytest.raises(ResourceError, match="not available"):
        remove_disks()


@pytest.mark.parametrize(
    ("usable", "makers"),
    [
        (ALL, {"node1": ["nas"], "node2": ["fast"], "node3": ["slow"]}),
        (["node3"], {"node3": ["fast", "nas", "slow"]}),
        (["node1"], {"node1": ["nas"]}),
    ],
)
def test_a_disk_is_made_on_a_node_that_has_its_pool_and_takes_guests(usable, makers):
    assert {node: list(own) for node, own in pool_guests.assign_disks(PLAN | {"nodes": usable}).items()} == makers


def test_a_guest_on_a_local_pool_is_tied_to_its_disk():
    guests = Guests(SimpleNamespace(pool="vms"), PLAN)
    local, shared = (guests.rules(Place(f"{RUN}-pool0", "node2", pool=pool)) for pool in ("fast", "nas"))
    assert (local["nodes"], local["disks_on"]) == (["node2", "node3"], "node2")
    assert not {"nodes", "disks_on"} & shared.keys()


@pytest.mark.parametrize(
    ("nas", "cut"), [(held("pool_guests", "nas", ""), ["nas"]), (failed("pool_guests", "nas", "", "", ""), [])]
)
def test_only_guests_on_shared_pools_that_have_held_lose_power(nas, cut):
    plan = PLAN | {"disks": pool_guests.assign_disks(PLAN), "filled": list(POOLS)}
    found = pool_guests.movable(plan, [held("pool_guests", "fast", ""), nas])
    assert [(one.pool, one.node) for one in found] == [(pool, "node3") for pool in cut]


def test_a_guest_that_stays_away_hides_no_other(monkeypatch):
    monkeypatch.setattr(failover, "FAILOVER_SECONDS", 0)
    monkeypatch.setattr(failover, "place_now", {"a": "node3", "b": "node1", "c": "node2"}.get)
    found = [(name, seconds is None) for name, seconds in failover.starts(["a", "b", "c"], "node3", 0)]
    assert found == [("b", False), ("c", False), ("a", True)]
