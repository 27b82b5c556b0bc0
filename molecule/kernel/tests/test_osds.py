"""Check that OSDs on logical volumes match the inventory, and replace a disk."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest
from testinfra.host import Host

from tests.lab.harness.basics import succeed

testinfra_hosts = ["ansible://nodes"]


def volumes(host: Host) -> list[dict[str, Any]]:
    """Return the logical volumes of the node's OSDs, as ceph-volume lists them."""
    listed = json.loads(host.check_output("ceph-volume lvm list --format json"))
    return [volume for osd in listed.values() for volume in osd]


def of(host: Host, kind: str) -> list[dict[str, Any]]:
    """Return the volumes with data (block) or databases (db)."""
    return [volume for volume in volumes(host) if volume["type"] == kind]


def own(host: Host) -> dict[str, Any]:
    """Return the OSDs in the cluster's map, by uuid."""
    dump = json.loads(host.check_output("ceph osd dump --format json"))
    return {osd["uuid"]: osd for osd in dump["osds"]}


def weights(host: Host) -> dict[int, float]:
    """Return the CRUSH weights of all OSDs."""
    tree = json.loads(host.check_output("ceph osd tree --format json"))
    return {node["id"]: node["crush_weight"] for node in tree["nodes"] if node["type"] == "osd"}


def variable(host: Host, name: str, default: Any) -> Any:
    """Return a variable of the node in the inventory."""
    return host.ansible.get_variables().get(name, default)


def test_osds_are_on_logical_volumes_and_up(host: Host) -> None:
    known = own(host)
    blocks = of(host, "block")
    assert blocks
    assert all(known[volume["tags"]["ceph.osd_fsid"]]["up"] for volume in blocks)


def test_osds_are_encrypted_where_the_inventory_says_so(host: Host) -> None:
    encrypted = variable(host, "ceph_osd_encrypted", False)
    for volume in of(host, "block") + of(host, "db"):
        assert (volume["tags"]["ceph.encrypted"] == "1") == encrypted
        kind = host.check_output("blkid --probe --output value --match-tag TYPE %s", volume["lv_path"]).strip()
        # Without encryption, the label of BlueStore is readable.
        assert kind == ("crypto_LUKS" if encrypted else "ceph_bluestore")


def test_each_osd_has_its_database_where_the_inventory_says(host: Host) -> None:
    blocks, databases = of(host, "block"), of(host, "db")
    if variable(host, "ceph_osd_db_devices", []):
        assert len(databases) == len(blocks)
        data = {disk for volume in blocks for disk in volume["devices"]}
        assert data.isdisjoint({disk for volume in databases for disk in volume["devices"]})
        for osd in {volume["tags"]["ceph.osd_id"] for volume in blocks}:
            assert host.file(f"/var/lib/ceph/osd/ceph-{osd}/block.db").is_symlink
    else:
        assert databases == []


def test_each_disk_has_as_many_osds_as_the_inventory_says(host: Host) -> None:
    disks = [volume["devices"][0] for volume in of(host, "block")]
    assert {disks.count(disk) for disk in disks} == {variable(host, "ceph_osds_per_device", 1)}


def test_a_disk_is_replaced_and_its_osd_keeps_its_id(host: Host, inventory: Path) -> None:
    before, weighted = of(host, "block"), weights(host)
    disk = before[0]["devices"][0]
    ids = sorted(volume["tags"]["ceph.osd_id"] for volume in before if volume["devices"][0] == disk)
    # Use the same disk again, wiped, instead of a new one.
    succeed(inventory, "replace_disk", "-e", f"osd={','.join(ids)} device={disk} wipe=true")
    after = [volume for volume in of(host, "block") if volume["devices"][0] == disk]
    assert sorted(volume["tags"]["ceph.osd_id"] for volume in after) == ids
    old = {volume["tags"]["ceph.osd_fsid"] for volume in before}
    assert old.isdisjoint({volume["tags"]["ceph.osd_fsid"] for volume in after})
    assert weights(host) == pytest.approx(weighted, rel=0.05)
    test_osds_are_encrypted_where_the_inventory_says_so(host)
    test_each_osd_has_its_database_where_the_inventory_says(host)
