"""ceph_osd_wipe allows erasing a disk's present content, never what is written later."""

from __future__ import annotations

import os
import subprocess
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.engines.disk import content as disk_content

from .conftest import REPORT

FSID = "5d3b7e8e-0f5c-4f3a-9a52-0f1a1d5ec9f5"
NAMES = ["/dev/disk/by-id/lvm-pv-uuid-x", "/dev/disk/by-id/nvme-S4X", "/dev/disk/by-path/pci-1", "/dev/nvme0n1"]
STALE = ["/dev/disk/by-id/nvme-*", "*", "nvme-disk1@0ldc0ffee"]


def lose_monitors(world: Any) -> None:
    """Reinstall all nodes; their disks still have the OSDs of the old cluster."""
    for place, one in enumerate(world.facts.values(), 1):
        label = {"ceph_fsid": FSID, "osd_uuid": f"osd-{place}", "id": place, "ready": True}
        disk = one["osd_devices"][0]
        disk |= {"label": label}
        osd = {"device": "/dev/nvme0n1", "links": disk["aliases"][:1], "content": disk.get("content")}
        one["ceph"] = REPORT | {"osds": [osd | {"ceph_fsid": FSID, "osd_uuid": f"osd-{place}", "id": place}]}


@pytest.mark.parametrize("stale", STALE)
def test_an_old_entry_never_erases_the_osds_of_a_cluster_that_lost_its_monitors(world: Any, stale: str) -> None:
    world.nodes["ceph_osd_wipe"] = [stale]
    lose_monitors(world)
    sentences = world.errors()
    assert [sentence.partition(";")[0] for sentence in sentences] == [
        f"node{n}: no node has a monitor store for osd.{n} of the cluster {FSID} on /dev/nvme0n1" for n in (1, 2, 3)
    ]


def test_the_entries_that_the_error_suggests_allow_erasing(world: Any) -> None:
    lose_monitors(world)
    for sentence in world.judge()[0]:
        word = sentence.partition("ceph_osd_wipe: [")[2].rstrip("].")
        world.hosts[sentence.partition(":")[0]]["ceph_osd_wipe"] = [word]
    made = world.plan()
    assert made["fsid"] != FSID
    assert [osd["plan"] for node in made["nodes"].values() for osd in node["osds"]] == ["erase"] * 3


def test_a_cluster_is_not_replaced_while_a_configuration_still_names_it(world: Any) -> None:
    lose_monitors(world)
    for name, one in world.facts.items():
        one["ceph"] |= {"fsid": FSID, "ours": True}
        world.hosts[name]["ceph_osd_wipe"] = [f"nvme-{one['osd_devices'][0]['path'][-5:]}@c0ffee"]
    assert [osd["plan"] for osd in world.plan()["nodes"]["node1"]["osds"]] == ["erase"], "not reported as kept"


def test_a_pattern_of_earlier_versions_is_refused_where_it_would_erase(world: Any) -> None:
    world.nodes["ceph_osd_wipe"] = ["/dev/nvme*"]
    assert [osd["plan"] for osd in world.plan()["nodes"]["node1"]["osds"]] == ["enrol"]
    world.facts["node1"]["osd_devices"][0]["signatures"] = ["ext4"]
    assert world.errors()[-1].startswith("node1: ceph_osd_wipe: /dev/nvme* names a disk, not its content, ")


def test_one_line_allows_erasing_several_disks(world: Any) -> None:
    first = world.facts["node1"]["osd_devices"][0]
    world.facts["node1"]["osd_devices"] = [
        first | {"path": f"/dev/sd{n}", "aliases": [f"/dev/sd{n}"], "signatures": ["ext4"]} for n in "abc"
    ]
    world.hosts["node1"]["ceph_osd_wipe"] = ["sda@c0ffee"]
    sentences, _plan = world.judge()
    assert len(sentences) == 3
    line = sentences[-1].partition("[")[2].partition("]")[0]
    assert line == "sda@c0ffee, sdb@c0ffee, sdc@c0ffee"
    world.hosts["node1"]["ceph_osd_wipe"] = line.split(", ")
    assert len(world.plan()["nodes"]["node1"]["osds"]) == 3


def test_an_osd_of_the_cluster_may_not_be_erased(world: Any) -> None:
    lose_monitors(world)
    for name, one in world.facts.items():
        one["ceph"] |= {"fsid": FSID, "ours": True, "mon_store": name, "mon_running": True, "mon_fsid": FSID}
    world.hosts["node2"]["ceph_osd_wipe"] = ["nvme-disk2@c0ffee"]
    assert world.judge()[0] == [
        "node2: ceph_osd_wipe names /dev/disk/by-id/nvme-disk2, an OSD of this cluster; remove that entry."
    ]


def test_the_word_has_the_name_that_a_disk_keeps() -> None:
    assert disk_content.word(NAMES, "c0ffee") == "nvme-S4X@c0ffee"
    assert disk_content.word(NAMES[2:], "c0ffee") == "pci-1@c0ffee"
    assert disk_content.word(["/dev/sda"], "c0ffee") == "sda@c0ffee"


def test_the_same_file_system_with_later_data_is_another_content(tmp_path: Path) -> None:
    disk, data = tmp_path / "disk", tmp_path / "data"
    data.write_bytes(os.urandom(4096))
    with disk.open("wb") as file:
        file.truncate(64 << 20)
    empty = disk_content.content_digest(disk)
    subprocess.run(["/usr/sbin/mkfs.ext4", "-q", disk], check=True)
    before = disk_content.content_digest(disk)
    assert before != empty
    assert before == disk_content.content_digest(disk)
    subprocess.run(["/usr/sbin/debugfs", "-w", "-R", f"write {data} later", disk], check=True, capture_output=True)
    assert disk_content.content_digest(disk) != before
    assert disk_content.content_digest(tmp_path / "none") is None


def test_a_change_in_a_volume_or_partition_is_one_of_the_disk(tmp_path: Path) -> None:
    disk = tmp_path / "disk"
    disk.write_bytes(bytes(4 << 20))
    before = disk_content.content_digest(disk, [2 << 20])
    with disk.open("r+b") as file:
        file.seek((2 << 20) + 1024)
        file.write(b"x")
    assert disk_content.content_digest(disk, [2 << 20]) != before
