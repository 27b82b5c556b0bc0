"""What a node says about its disks, its interfaces and its journal, from the formats of their tools."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.programs.watch import drives, examine, journal
from cairn.models import Drive, JournalLine, Port

Object = dict[str, Any]
GOOD = {"smart_status": {"passed": True}}


def device(name: str, number: str, *children: Object, kind: str = "disk", **more: Any) -> Object:
    """A device as lsblk shows it."""
    nothing = dict.fromkeys(("fstype", "pttype", "model", "serial", "wwn", "tran"))
    found = {"name": name, "path": f"/dev/{name}", "type": kind, "size": 1 << 40, "rota": False, "ro": False}
    return found | nothing | {"maj:min": number, "mountpoints": [None], "children": list(children)} | more


def described(devices: list[Object], *parts: tuple[str, str, int]) -> dict[str, Drive]:
    return {one["device"].removeprefix("/dev/"): Drive(**one) for one in drives.describe(devices, list(parts))}


def test_osds_are_found_through_multipath_lvm_and_encryption():
    volume = device("vg-block", "253:1", device("crypt", "253:2", kind="crypt"), kind="lvm")
    paths = [
        device(name, number, device("mpatha", "253:0", volume, kind="mpath"))
        for name, number in (("sdb", "8:16"), ("sdc", "8:32"))
    ]
    fast = device("nvme0n1", "259:0", device("vg-db", "253:3", kind="lvm"))
    found = described([*paths, fast], ("253:2", "osds", 4), ("253:3", "databases", 4))
    assert list(found) == ["sdb", "nvme0n1"]
    assert (found["sdb"].paths, found["sdb"].osds, found["sdb"].empty) == (["/dev/sdb", "/dev/sdc"], [4], False)
    assert (found["nvme0n1"].kind, found["nvme0n1"].osds, found["nvme0n1"].databases) == ("nvme", [], [4])


def test_only_the_servers_own_disks_count():
    mirror = device("sda2", "8:2", device("md0", "9:0", kind="raid1", mountpoints=["/"]), kind="part")
    loop = device("loop0", "7:0", kind="loop")
    others = [loop, device("rbd0", "252:0"), device("sr0", "11:0", kind="rom"), device("sdd", "8:48", size=0)]
    found = described([device("sda", "8:0", mirror), device("sdb", "8:16", rota=True), *others])
    assert [(name, one.kind, one.mounts, one.empty) for name, one in found.items()] == [
        ("sda", "ssd", ["/"], False),
        ("sdb", "hdd", [], True),
    ]
    assert "has no SMART" in described([loop])["loop0"].smart.reason


def test_the_folder_of_an_osd_names_its_devices(tmp_path):
    for folder in ("ceph-3", "ceph-4", "ceph-old"):
        (tmp_path / folder).mkdir()
        (tmp_path / folder / "block").symlink_to(tmp_path / "gone" if folder == "ceph-4" else "/dev/null")
    assert drives.used_by_osds(tmp_path) == [("1:3", "osds", 3)]


def test_the_members_of_a_raid_controller_are_listed_once():
    refusal = {"smartctl": {"exit_status": 2, "messages": [{"string": "try '-d megaraid,N'", "severity": "error"}]}}
    said = {
        ("/dev/sda", "auto"): refusal,
        ("/dev/sdb", "auto"): GOOD | {"serial_number": "B"},
        ("/dev/bus/0", "megaraid,3"): GOOD | {"serial_number": "B"},
        ("/dev/bus/0", "megaraid,4"): {"smart_status": {"passed": False}, "serial_number": "C", "scsi_model_name": "X"},
    }
    disks = drives.describe([device("sda", "8:0", model="PERC H755"), device("sdb", "8:16", serial="5000c5")], [])
    found = [Drive(**one) for one in drives.with_health(disks, said)]
    assert [(one.kind, one.model, one.serial, one.smart.state) for one in found] == [
        ("ssd", "PERC H755", "", "unknown"),
        ("ssd", "", "B", "good"),
        ("member", "X", "C", "failing"),
    ]
    assert found[0].smart.reason == "smartctl says: try '-d megaraid,N'."


def test_ceph_remembers_the_serial_number_of_a_disk_that_is_gone():
    told = {"device_ids": "nvme0n1=FAST_F1,sdc=ACME_4T_X1", "bluestore_bdev_devices": "sdc"}
    found = [Drive(**one) for one in drives.remembered({3, 4, 5}, {3: told, 4: told})]
    assert [(one.model, one.serial, one.osds) for one in found] == [("ACME 4T", "X1", [3, 4]), ("", "", [5])]


def link(name: str, flags: str = "UP LOWER_UP", **more: Any) -> Object:
    """An interface as ip shows it."""
    return {"ifname": name, "flags": flags.split(), "mtu": 1500, "link_type": "ether", "address": "02:00", **more}


def test_bonds_and_vlans(tmp_path):
    backup = {"info_slave_kind": "bond", "info_slave_data": {"state": "BACKUP"}}
    addresses = [{"local": "192.0.2.1", "prefixlen": 24, "scope": "global"}, {"local": "fe80::1", "scope": "link"}]
    links = [
        link("lo", link_type="loopback"),
        link("eno1", master="bond0", linkinfo=backup, permaddr="02:01", stats64={"rx": {"errors": 2}}),
        link("eno2", "NO-CARRIER UP", master="bond0"),
        link("bond0", linkinfo={"info_kind": "bond", "info_data": {"mode": "802.3ad"}}),
        link("v20", link="bond0", linkinfo={"info_kind": "vlan", "info_data": {"id": 20}}, addr_info=addresses),
        link("vnet0", linkinfo={"info_kind": "tun"}),
        {},
    ]
    for name, speed in (("eno1", "10000\n"), ("eno2", "-1\n")):
        (tmp_path / name).mkdir()
        (tmp_path / name / "speed").write_text(speed)
    first, second, bond, vlan = (Port(**one) for one in examine.ports(links, tmp_path))
    assert (first.speed, first.standby, first.mac, first.errors) == (1_250_000_000, True, "02:01", 2)
    assert (second.state, second.speed, bond.mode) == ("no link", None, "802.3ad")
    assert (vlan.vlan, vlan.parent, vlan.addresses) == (20, "bond0", ["192.0.2.1/24"])


@pytest.mark.parametrize(
    ("message", "text"), [("a\nb", "a b"), ([27, 104, 255], " h\ufffd"), (["a", "b"], "a b"), (None, "")]
)
def test_any_line_of_the_journal_is_text(message, text):
    assert JournalLine(**journal.line({"__REALTIME_TIMESTAMP": "1773135727000001", "MESSAGE": message})).text == text


def test_a_search_is_neither_a_pattern_nor_an_option():
    assert list(journal.options("kernel", 3, "-f.*", 100)) == [
        "--priority=3",
        r"--grep=\-f\.\*",
        "--case-sensitive=false",
        "--until=@99.999999",
        "_TRANSPORT=kernel",
    ]
