"""Which backup and which disks are restored, and how they are tested."""

from __future__ import annotations

from pathlib import Path
from typing import Any
from xml.etree import ElementTree as ET

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError, converge
from ansible_collections.cairn.hci.plugins.module_utils.engines.osd.room import bytes_left
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.ceph.header import decode_migration
from ansible_collections.cairn.hci.plugins.module_utils.verbs.restore.isolated import isolated_domain
from ansible_collections.cairn.hci.plugins.module_utils.verbs.restore.points import choose
from ansible_collections.cairn.hci.plugins.module_utils.verbs.restore.vms import RestoredVms, disks_to_make

GIB = 1 << 30
POINTS = [
    {"id": "aaaaaaaa", "at": "2026-12-22T23:10:00.5Z"},
    {"id": "bbbbbbbb", "at": "2026-12-23T23:10:00Z"},
    {"id": "cccccccc", "at": "2026-12-24T23:10:00Z"},
]
MANIFEST: dict[str, Any] = {
    "vm": "db1",
    "chunk": 4 << 20,
    "disks": [
        {"folder": "disk0", "name": "root", "size": GIB, "chunks": [[0, 3, 7], [9, 1, 8]]},
        {"folder": "disk1", "name": "data", "size": 2 * GIB, "chunks": []},
        {"folder": "disk2", "name": "nvram", "size": 540_672, "chunks": [[0, 1, 7]]},
    ],
}
DOMAIN = """
<domain type='kvm'><name>db1</name><uuid>1</uuid>
<os><nvram type='network'><source protocol='rbd' name='vms/db1.nvram'/></nvram></os>
<devices>
  <disk type='network' device='disk'><source protocol='rbd' name='vms/db1.root'/></disk>
  <disk type='network' device='disk'><source protocol='rbd' name='vms/db1.seed'/><readonly/></disk>
  <disk type='network' device='cdrom'><source protocol='rbd' name='vms/gone'/><readonly/></disk>
  <disk type='block' device='disk'><source dev='/dev/sdb'/></disk>
  <interface type='bridge'><source bridge='lan'/></interface>
  <hostdev mode='subsystem'/>
  <serial type='pty'><log file='/var/log/db1'/></serial>
</devices></domain>"""
# As Ceph 18 writes it.
HEADER = (
    bytes.fromhex("0303ae00000002ffffffffffffffff")
    + bytes(16)
    + GIB.to_bytes(8, "little")
    + b"\1\0\3\x0b\0\0\0005% complete\0"
)


@pytest.mark.parametrize(
    ("wanted", "found"),
    [
        (None, "cccccccc"),
        ("aaaaaaaa", "aaaaaaaa"),
        ("2026-12-23", "bbbbbbbb"),
        ("2026-12-23T12:00", "aaaaaaaa"),
        ("2026-12-24T00:30+01:00", "bbbbbbbb"),
    ],
)
def test_a_backup_is_chosen_by_id_or_time(wanted: str | None, found: str) -> None:
    assert choose(POINTS, "db1", wanted)["id"] == found


@pytest.mark.parametrize("wanted", ["dddddddd", "2026-12-01", "yesterday"])
def test_a_backup_that_does_not_exist_is_refused(wanted: str) -> None:
    with pytest.raises(ResourceError):
        choose(POINTS, "db1", wanted)


def test_the_first_disk_is_made_last() -> None:
    disks = [{"name": "root", "pool": "vms"}, {"name": "data", "pool": "fast"}, {"name": "new", "pool": "vms"}]
    found = disks_to_make(MANIFEST, {"name": "db2", "disks": disks}, "vms")
    assert [(disk["image"], disk["folder"], disk["bytes"]) for disk in found] == [
        ("vms/db2.nvram", "disk2", 540_672),
        ("fast/db2.data", "disk1", 0),
        ("vms/db2.root", "disk0", 16 << 20),
    ]
    assert [disk["image"] for disk in disks_to_make(MANIFEST, {"name": "db1", "disks": None}, "vms")][
        -1
    ] == "vms/db1.root"


@pytest.mark.parametrize(
    ("disk", "words"),
    [({"name": "root", "pool": "vms", "size": "512MiB"}, "fit into"), ({"name": "x", "pool": "vms"}, "no x")],
)
def test_disks_that_do_not_suit_the_backup_are_refused(disk: dict[str, str], words: str) -> None:
    with pytest.raises(ResourceError, match=words):
        disks_to_make(MANIFEST, {"name": "db2", "disks": [disk]}, "vms")


def test_a_tested_backup_can_reach_nothing() -> None:
    copies = {"vms/db1.root": "vms/test.root", "vms/db1.nvram": "vms/test.nvram"}
    root = ET.fromstring(isolated_domain(DOMAIN, "test", copies, {"vms/db1.seed"}, "/log"))
    assert (root.findtext("name"), root.find("uuid")) == ("test", None)
    assert [source.get("name") for source in root.iter("source")] == ["vms/test.nvram", "vms/test.root", "vms/db1.seed"]
    assert {device.tag for device in root.iterfind("devices/*")} == {"disk", "serial"}
    assert [log.get("file") for log in root.iter("log")] == ["/log"]


def test_the_state_of_a_copy_is_read_without_its_source() -> None:
    assert decode_migration(HEADER) == (3, "5% complete")


@pytest.mark.parametrize(("nodes", "left"), [(3, 70), (4, 60)])
def test_room_is_what_remains_after_the_loss_of_a_node(nodes: int, left: int) -> None:
    # With three nodes each has a copy of everything; with four, the others also get that of the lost one.
    osds = {
        place: {"up": True, "in": True, "size": 100, "used": 15 if nodes == 3 else 75 / 4} for place in range(nodes)
    }
    hosts = [
        {"id": -2 - place, "name": f"node{place}", "type_name": "host", "items": [{"id": place}]} for place in osds
    ]
    root = {"id": -1, "name": "default", "type_name": "root", "items": [{"id": host["id"]} for host in hosts]}
    steps = [{"op": "take", "item": -1}, {"op": "chooseleaf_firstn", "type": "host"}]
    crush = {"buckets": [root, *hosts], "rules": [{"rule_id": 0, "steps": steps}]}
    assert bytes_left(osds, {"size": 3, "crush_rule": 0}, crush, 0.85) == left


def test_a_preview_on_new_servers(tmp_path: Path) -> None:
    """There is neither Ceph nor restic yet."""
    vms = RestoredVms({"conf": str(tmp_path / "ceph.conf"), "client": "client.admin", "keyring": None, "timeout": 1})
    disks = [{"name": "disk0", "pool": "vms", "size": "20GiB"}]
    wanted = {"name": "web1", "vm": "web1", "point": None, "over": False, "disks": disks}
    assert converge(vms, [wanted], check_mode=True)["changed"]
