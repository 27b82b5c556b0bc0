"""From sysfs and lsblk to the disks that a pattern, a filter or a full name takes."""

from __future__ import annotations

from pathlib import Path

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.engines.disk import attachment
from ansible_collections.cairn.hci.plugins.module_utils.engines.osd import selection
from ansible_collections.cairn.hci.plugins.module_utils.verbs.discovery.server import lasting_name

from .test_selection import FSID, device, label

SATA = "pci0000:00/0000:00:17.0/ata1/host0/target0:0:0/0:0:0:0/block"
WWN = "0x5000c500a1b2c3d4"


class Server:
    """Disks in a sysfs of their own."""

    def __init__(self, root: Path) -> None:
        self.root, self.disks = root, {}

    def add(self, name: str, below: str = SATA, files: dict | None = None, **listed: object) -> None:
        entry = self.root / "devices" / below / name
        for path, text in ({"size": "1000"} | (files or {})).items():
            (entry / path).parent.mkdir(parents=True, exist_ok=True)
            (entry / path).write_text(f"{text}\n")
        (self.root / "block" / name).symlink_to(entry)
        if not name.startswith("dm-"):
            self.disks[name] = {"wwn": "", "serial": "", "size": 1, "links": [], "mounts": []} | listed

    def takes(self, *names: str, wanted: dict | None = None, **more: object) -> list[str]:
        found = [
            device(f"/dev/{name}", kernel=name, named=False) | attachment.traits(name, self.disks) | more
            for name in names
        ]
        chosen = selection.select(found, wanted, FSID, [])
        return [one["kernel"] for one in chosen if selection.verdict(one, FSID, None, [])]


@pytest.fixture
def server(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Server:
    (tmp_path / "block").mkdir()
    monkeypatch.setattr(attachment, "BLOCK", tmp_path / "block")
    return Server(tmp_path)


REMOTE, REMOVABLE = "is in a storage network", "is removable"
SUBSYSTEM = "virtual/nvme-subsystem/nvme-subsys1"


@pytest.mark.parametrize(
    ("name", "disk", "doubt"),
    [
        ("sda", {}, None),
        ("loop3", {"below": "virtual/block"}, None),
        ("nvme1n1", {"below": SUBSYSTEM, "files": {"device/nvme1/transport": "pcie"}}, None),
        ("nvme1n1", {"below": SUBSYSTEM, "files": {"device/nvme1/transport": "rdma"}}, REMOTE),
        ("nvme1n1", {"below": "virtual/nvme-fabrics/ctl/nvme1"}, REMOTE),
        ("sda", {"below": "platform/host7/session1/target7:0:0/7:0:0:1/block"}, REMOTE),
        ("sda", {"below": "pci0000:00/0000:05:00.0/host2/rport-2:0-1/target2:0:0/2:0:0:1/block"}, REMOTE),
        ("sda", {"links": ["/dev/disk/by-path/ip-192.0.2.5:3260-iscsi-iqn.2004-04.example-lun-0"]}, REMOTE),
        ("sda", {"transport": "fcoe"}, REMOTE),
        ("drbd0", {"below": "virtual/block"}, REMOTE),
        ("sda", {"below": "pci0000:00/0000:00:14.0/usb2/2-1/block"}, REMOVABLE),
        ("sda", {"files": {"removable": 1}}, REMOVABLE),
        ("sda", {"files": {"removable": 1}, "transport": "sata"}, None),
        ("sda", {"files": {"removable": 1}, "transport": "sas"}, None),
        ("sda", {"files": {"removable": 1}, "transport": "sata", "model": "RDX"}, REMOVABLE),
        ("sda", {"files": {"removable": 1}, "transport": "usb", "wwn": WWN}, REMOVABLE),
        ("sda", {"files": {"size": 0}}, "has no medium"),
        ("zd16", {"below": "virtual/block"}, "is a volume of ZFS"),
    ],
)
def test_only_a_full_name_takes_a_doubtful_disk(server: Server, name: str, disk: dict, doubt: str | None) -> None:
    server.add(name, **disk)
    assert attachment.doubt(name, server.disks) == doubt
    assert server.takes(name) == server.takes(name, wanted={"type": "ssd"}) == ([] if doubt else [name])
    assert server.takes(name, named=True) == [name]
    assert server.takes(name, label=label()) == [name], "an OSD stays"


@pytest.mark.parametrize(("driver", "taken"), [("aacraid", ["sda"]), ("sym53c8xx", [])])
def test_adaptec_calls_all_volumes_removable(server: Server, driver: str, taken: list[str]) -> None:
    server.add("sda", "pci0000:00/0000:03:00.0/host4/target4:0:0/4:0:0:0/block", {"removable": 1})
    (server.root / "devices/pci0000:00/0000:03:00.0/driver").symlink_to(f"../../../bus/pci/drivers/{driver}")
    assert server.takes("sda") == taken


def test_a_read_only_disk_is_never_taken(server: Server) -> None:
    server.add("sda", files={"ro": 1})
    assert server.takes("sda") == []
    with pytest.raises(ResourceError, match="/dev/sda is read-only"):
        server.takes("sda", named=True)


@pytest.mark.parametrize(
    ("one", "other"),
    [
        pytest.param({"wwn": WWN, "serial": "A"}, {"wwn": WWN, "serial": "B"}, id="a vendor's one WWN"),
        pytest.param({"wwn": "0x0000000000000000"}, {"wwn": "0x0000000000000000"}, id="zeros"),
        pytest.param({"wwn": "0x61", "serial": "PERC"}, {"wwn": "0x62", "serial": "PERC"}, id="RAID volumes"),
        pytest.param({}, {}, id="nameless"),
    ],
)
def test_different_disks(server: Server, one: dict, other: dict) -> None:
    server.add("sda", **one)
    server.add("sdb", **other)
    assert server.takes("sda", "sdb") == ["sda", "sdb"]


def test_two_paths(server: Server) -> None:
    for name in ("sda", "sdb"):
        server.add(name, wwn=WWN, serial="A")
    for how in ({}, {"wanted": {"count": 2}}, {"named": True}):
        with pytest.raises(ResourceError, match="/dev/sdb is a second path of the same disk as /dev/sda"):
            server.takes("sda", "sdb", **how)
    assert server.takes("sdb") == ["sdb"]
    assert server.takes("sda", "sdb", label=label()) == ["sda"]
    server.disks["sda"]["mounts"] = ["/"]
    with pytest.raises(ResourceError, match="/dev/sdb is mounted on /"):
        server.takes("sdb")


def test_full_names_outweigh_a_serial_number(server: Server) -> None:
    for name in ("vda", "vdb"):
        server.add(name, serial="A")
    with pytest.raises(ResourceError, match=r"second path.*name both in full"):
        server.takes("vda", "vdb")
    assert server.takes("vda", "vdb", named=True) == ["vda", "vdb"]


@pytest.mark.parametrize("wwn", ["", WWN])
def test_different_osds_are_on_different_disks(server: Server, wwn: str) -> None:
    for name in ("sda", "sdb"):
        server.add(name, serial="0123456789ABCDEF", wwn=wwn)
    found = [
        device(f"/dev/{name}", kernel=name, named=False, label=label() | {"osd_uuid": name})
        | attachment.traits(name, server.disks)
        for name in ("sda", "sdb")
    ]
    assert selection.select(found, None, FSID, []) == found


def test_a_twin_of_the_system_disk_is_not_mounted(server: Server) -> None:
    server.add("sda", serial="AA000001", wwn="0x0000000000000000", mounts=["/"])
    server.add("sdb", serial="AA000001", wwn="0x0000000000000000")
    assert server.takes("sdb", named=True) == ["sdb"]


@pytest.mark.parametrize(("transport", "taken"), [("sas", ["dm-0"]), ("fc", [])])
def test_multipathd(server: Server, transport: str, taken: list[str]) -> None:
    for name in ("sda", "sdb"):
        server.add(name, files={"holders/dm-0": ""}, wwn=WWN, transport=transport)
    server.add(
        "dm-0", "virtual/block", {"dm/uuid": "mpath-35", "dm/name": "mpatha", "slaves/sda": "", "slaves/sdb": ""}
    )
    assert server.takes("sda", "sdb", "dm-0") == taken
    assert server.takes("sda", "sdb", "dm-0", label=label()) == ["dm-0"]


def test_a_wwn_of_zeros_is_no_name() -> None:
    links = ["/dev/disk/by-id/wwn-0x0000000000000000", "/dev/disk/by-path/pci-0-sas-phy1"]
    assert lasting_name(links) == links[1]


@pytest.mark.parametrize(
    ("driver", "channel", "level", "raid"),
    [
        ("megaraid_sas", 2, "", True),
        ("megaraid_sas", 0, "", False),
        ("aacraid", 0, "", True),
        ("aacraid", 1, "", False),
        ("smartpqi", 1, "RAID-5", True),
        ("smartpqi", 0, "N/A", False),
        ("ahci", 0, "", False),
    ],
)
def test_volumes_of_raid_controllers(server: Server, driver: str, channel: int, level: str, raid: bool) -> None:
    place = f"pci0000:00/0000:18:00.0/host0/target0:{channel}:0/0:{channel}:0:0"
    server.add("sda", f"{place}/block", {"../../raid_level": level})
    devices = server.root / "devices"
    (devices / place / "block/sda/device").symlink_to(devices / place)
    (devices / "pci0000:00/0000:18:00.0/driver").symlink_to(server.root / "drivers" / driver)
    assert attachment.is_raid_volume("sda") is raid
