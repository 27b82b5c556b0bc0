"""Check that OSDs on logical volumes match the inventory, and replace a disk."""

from __future__ import annotations

import json
from typing import Any

import pytest
from testinfra.host import Host

from tests.lab.harness.machines import Machines

pytestmark = [pytest.mark.lab("kernel", guests="guests", slow=4), pytest.mark.timeout(4 * 3600)]


@pytest.fixture(params=["eta", "theta", "iota"])
def name(request):
    return request.param


@pytest.fixture
def node(host, name):
    return host(name)


@pytest.fixture
def wanted(lab, name):
    """The node's variables in the inventory."""
    return Machines(lab.inventory).variables[name]


def volumes(node: Host, kind: str) -> list[dict[str, Any]]:
    """Return the node's logical volumes with data (block) or databases (db), as ceph-volume lists them."""
    listed = json.loads(node.check_output("ceph-volume lvm list --format json"))
    return [volume for osd in listed.values() for volume in osd if volume["type"] == kind]


def weights(node: Host) -> dict[int, float]:
    """Return the CRUSH weights of all OSDs."""
    tree = json.loads(node.check_output("ceph osd tree --format json"))
    return {one["id"]: one["crush_weight"] for one in tree["nodes"] if one["type"] == "osd"}


def test_osds_are_on_logical_volumes_and_up(node):
    known = {osd["uuid"]: osd for osd in json.loads(node.check_output("ceph osd dump --format json"))["osds"]}
    blocks = volumes(node, "block")
    assert blocks
    assert all(known[volume["tags"]["ceph.osd_fsid"]]["up"] for volume in blocks)


def test_osds_are_encrypted_where_the_inventory_says_so(node, wanted):
    encrypted = wanted["ceph_osd_encrypted"]
    for volume in volumes(node, "block") + volumes(node, "db"):
        assert (volume["tags"]["ceph.encrypted"] == "1") == encrypted
        kind = node.check_output("blkid --probe --output value --match-tag TYPE %s", volume["lv_path"]).strip()
        # Without encryption, the label of BlueStore is readable.
        assert kind == ("crypto_LUKS" if encrypted else "ceph_bluestore")


def test_each_osd_has_its_database_where_the_inventory_says(node, wanted):
    blocks, databases = volumes(node, "block"), volumes(node, "db")
    if wanted["ceph_osd_db_devices"]:
        assert len(databases) == len(blocks)
        data = {disk for volume in blocks for disk in volume["devices"]}
        assert data.isdisjoint({disk for volume in databases for disk in volume["devices"]})
        for osd in {volume["tags"]["ceph.osd_id"] for volume in blocks}:
            assert node.file(f"/var/lib/ceph/osd/ceph-{osd}/block.db").is_symlink
    else:
        assert databases == []


def test_each_disk_has_as_many_osds_as_the_inventory_says(node, wanted):
    disks = [volume["devices"][0] for volume in volumes(node, "block")]
    assert {disks.count(disk) for disk in disks} == {wanted.get("ceph_osds_per_device", 1)}


def test_a_disk_is_replaced_and_its_osd_keeps_its_id(node, wanted, play):
    before, weighted = volumes(node, "block"), weights(node)
    disk = before[0]["devices"][0]
    ids = sorted(volume["tags"]["ceph.osd_id"] for volume in before if volume["devices"][0] == disk)
    # Use the same disk again, wiped, instead of a new one.
    play("replace_disk", "-e", f"osd={','.join(ids)} device={disk} wipe=true")
    after = [volume for volume in volumes(node, "block") if volume["devices"][0] == disk]
    assert sorted(volume["tags"]["ceph.osd_id"] for volume in after) == ids
    old = {volume["tags"]["ceph.osd_fsid"] for volume in before}
    assert old.isdisjoint({volume["tags"]["ceph.osd_fsid"] for volume in after})
    assert weights(node) == pytest.approx(weighted, rel=0.05)
    test_osds_are_encrypted_where_the_inventory_says_so(node, wanted)
    test_each_osd_has_its_database_where_the_inventory_says(node, wanted)
