"""The console of a cluster whose records are in etcd."""

from __future__ import annotations

import pytest
from cairn.models import Edit, OtherPool, Storage
from cairn.server.changes.disks import images_of

from ..conftest import OPS1
from .conftest import GIB, Desk

POOLS = {name: {"kind": "nfs", "server": "192.0.2.5", "path": f"/srv/{name}"} for name in ("nas", "usual")}


@pytest.fixture
def bare(desk: Desk) -> Desk:
    settings = {"storage_pools": POOLS, "storage_default_pool": "usual", "ceph_osd_devices": []}
    change = desk.parts.changes.propose([Edit(host="nodes", whole_group=True, settings=settings)], OPS1)
    desk.parts.changes.apply(change.id, OPS1)
    now = desk.cluster.now
    now.store, now.storage = "etcd", Storage(size=200 * GIB, used=100 * GIB)
    now.other_pools = [OtherPool(name=name, kind="nfs", size=100 * GIB, free=50 * GIB) for name in POOLS]
    now.nodes = [node.model_copy(update={"osds": [], "monitor": True}) for node in now.nodes]
    return desk


@pytest.mark.parametrize("page", ["/", "/storage", "/nodes/node1", "/new"])
def test_no_page_speaks_of_ceph(bare: Desk, page: str) -> None:
    answer = bare.client.get(page)
    assert answer.status_code == 200
    assert [word for word in ("Ceph", "OSD") if word in answer.text] == []


def test_the_storage_page_says_whether_etcd_answers(bare: Desk) -> None:
    assert "All pools answer." in bare.client.get("/storage").text
    bare.cluster.now.storage.answers = False
    assert "etcd does not answer." in bare.client.get("/storage").text


@pytest.mark.parametrize(("pool", "written"), [("usual", None), ("nas", "nas")])
def test_a_new_vm_names_its_pool_unless_that_is_the_default(bare: Desk, pool: str, written: str | None) -> None:
    change = bare.change("/new", {"name": "new1", "pool": pool})
    assert bare.settings(change, "new1")["vm_disks"][0].get("pool") == written


def test_the_variables_of_a_vm_are_in_the_store_and_its_disks_are_not(bare: Desk) -> None:
    declared = bare.parts.inventory.declared()
    there = ["usual/plain.disk0", "vms/plain.nvram"]
    assert images_of(declared, "plain", there) == there
