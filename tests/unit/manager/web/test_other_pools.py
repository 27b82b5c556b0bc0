"""Disks in pools outside Ceph, in the forms."""

from __future__ import annotations

from datetime import UTC, datetime
from types import SimpleNamespace

import pytest
from cairn.models import Edit, OtherPool, State
from cairn.server.access.scope import state_for

from ..conftest import OPS1
from .conftest import GIB, Desk

NAS = {"kind": "nfs", "server": "192.0.2.5", "path": "/srv/vms"}


def declare(desk: Desk, pools: object) -> None:
    desk.parts.changes.apply(
        desk.parts.changes.propose([Edit(host="nodes", whole_group=True, settings={"storage_pools": pools})], OPS1).id,
        OPS1,
    )
    desk.cluster.now.other_pools = [OtherPool(name="nas", kind="nfs", size=100 * GIB, free=50 * GIB)]


@pytest.mark.parametrize(
    ("shared", "pool", "written"),
    [({}, "nas", "nas"), ({}, "vms", None), ({"vm_disks": [{"size": "9GiB", "pool": "nas"}]}, "vms", None)],
)
def test_a_new_vm_gets_the_chosen_pool(desk: Desk, pool: str, written: str | None) -> None:
    declare(desk, {"nas": NAS})
    change = desk.change("/new", {"name": "new1", "pool": pool})
    assert desk.settings(change, "new1")["vm_disks"][0].get("pool") == written


@pytest.mark.parametrize("shared", [{"vm_disks": [{"size": "9GiB", "pool": "nas"}]}])
def test_the_pool_of_the_group_stays_chosen_while_no_node_reports_it(desk: Desk) -> None:
    declare(desk, {"nas": NAS})
    desk.cluster.now.other_pools = []
    assert desk.form("/new").values["pool"] == "nas"


def test_a_disk_is_added_to_such_a_pool_or_moves_there(desk: Desk) -> None:
    declare(desk, {"nas": NAS})
    added = desk.change("/vms/own/items/vm_disks/new", {"size": "5", "pool": "nas"})
    moved = desk.change("/vms/own/items/vm_disks/1?whole=true", {"pool": "nas"})
    assert [one.get("pool") for one in desk.settings(added, "own")["vm_disks"]] == [None, None, None, "nas"]
    assert [one.get("pool") for one in desk.settings(moved, "own")["vm_disks"]] == [None, "nas", None]


def test_a_tenant_sees_no_pool() -> None:
    state = State(at=datetime.now(UTC), other_pools=[OtherPool(name="nas", kind="nfs", errors={"node2": "Away."})])
    assert state_for(OPS1, state).other_pools == state.other_pools
    assert state_for(SimpleNamespace(vms=["web1"]), state).other_pools == []
