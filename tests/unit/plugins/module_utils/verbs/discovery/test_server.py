"""What is found out about a new server."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.engines.disk.content import looks_empty
from ansible_collections.cairn.hci.plugins.module_utils.engines.node.system import INSTALLER
from ansible_collections.cairn.hci.plugins.module_utils.verbs.discovery import ports
from ansible_collections.cairn.hci.plugins.module_utils.verbs.discovery.server import (
    judge_disk,
    lasting_name,
    time_servers,
)

from ...files import write

GIB = 1 << 30


@pytest.mark.parametrize(
    "links",
    [
        [
            "by-id/nvme-SAMSUNG_MZQL2_S64_1",
            "by-id/nvme-SAMSUNG_MZQL2_S64",
            "by-id/nvme-eui.3634",
            "by-path/pci-0-nvme-1",
        ],
        ["by-id/nvme-MODEL_S64_2-part3", "by-id/nvme-MODEL_S64-part3", "by-id/nvme-eui.3634-part3"],
        ["by-id/nvme-MODEL_1234", "by-id/nvme-eui.3634"],
        ["by-id/ata-INTEL_SSDSC2KB480G8_PHYF0", "by-id/wwn-0x55cd2e41", "by-diskseq/3"],
        ["by-id/wwn-0x5000c500a1", "by-id/scsi-35000c500a1b2c3", "by-path/pci-0-sas-phy1"],
        ["by-path/pci-0000:00:05.0", "by-diskseq/9"],
    ],
)
def test_a_disk_is_called_as_on_its_label(links: list[str]) -> None:
    paths = [f"/dev/disk/{link}" for link in links]
    assert lasting_name(sorted(paths)) == paths[0]


@pytest.mark.parametrize(("serial", "name"), [("S1", "nvme-eui.01"), ("S2", "nvme-MODEL_S1")])
def test_a_serial_number_that_two_disks_share_is_no_name(serial: str, name: str) -> None:
    links = ["/dev/disk/by-id/nvme-MODEL_S1", "/dev/disk/by-id/nvme-eui.01"]
    disk = {"path": "/dev/nvme0n1", "links": links, "wwn": "eui.01", "serial": "S1", "type": "nvme", "size": GIB}
    disk["mounts"] = ["/srv"]
    disks = {"nvme0n1": disk, "nvme0n2": disk | {"wwn": "eui.02", "serial": serial}}
    assert judge_disk(disk, disks)["name"] == f"/dev/disk/by-id/{name}"


@pytest.mark.parametrize(
    ("upper", "unused"),
    [
        ({"link": "eno2", "linkinfo": {"info_kind": "macvlan"}}, False),
        ({"linkinfo": {"info_kind": "vxlan", "info_data": {"link": "eno2"}}}, False),
        ({"link": "eno2", "linkinfo": {"info_kind": "veth"}}, True),
    ],
)
def test_a_card_below_a_link_of_any_kind_is_in_use(monkeypatch: pytest.MonkeyPatch, upper: dict, unused: bool) -> None:
    card = {"ifname": "eno2", "link_type": "ether", "flags": ["UP"], "mtu": 1500}
    monkeypatch.setattr(ports, "output", lambda *_command: json.dumps([card, card | {"ifname": "top"} | upper]))
    assert ports.read("")[0]["unused"] == unused


def test_a_number_is_no_lasting_name() -> None:
    assert lasting_name(["/dev/disk/by-diskseq/9"]) is None


@pytest.mark.parametrize(("start", "length"), [(0, 0), (15 << 20, 1), (4 * GIB - 1, 1), (GIB + 12345, 17 << 20)])
def test_data_without_a_signature_is_found(tmp_path: Path, start: int, length: int) -> None:
    with (tmp_path / "disk").open("wb") as file:
        file.truncate(4 * GIB)
        file.seek(start)
        file.write(b"x" * length)
    assert looks_empty(tmp_path / "disk") == (length == 0)


def test_what_cannot_be_read_is_not_empty(tmp_path: Path) -> None:
    assert not looks_empty(tmp_path / "missing")


def test_time_servers_are_those_of_the_last_lease_and_of_timesyncd(tmp_path: Path) -> None:
    files = {
        "etc/systemd/timesyncd.conf": "[Time]\n#NTP=\nNTP=ntp.example.com\n#FallbackNTP=0.debian.pool.ntp.org\n",
        "var/lib/dhcp/dhclient.eno1.leases": "option ntp-servers 192.0.2.9;\noption ntp-servers 192.0.2.1,192.0.2.2;\n",
    }
    for name, text in files.items():
        write(tmp_path / name, text)
    assert time_servers("nothing0", tmp_path) == ["ntp.example.com", "192.0.2.1", "192.0.2.2"]


@pytest.mark.parametrize(("in_memory", "unused"), [(True, ["eno2"]), (False, [])])
def test_a_second_lease_of_the_installer_leaves_its_port_free(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, in_memory: bool, unused: list[str]
) -> None:
    card = {"link_type": "ether", "flags": ["UP"], "mtu": 1500}
    lease = {"scope": "global", "prefixlen": 24, "dynamic": True}
    links = [card | {"ifname": f"eno{n}", "addr_info": [lease | {"local": f"192.0.2.1{n}"}]} for n in (1, 2)]
    monkeypatch.setattr(ports, "output", lambda *_command: json.dumps(links))
    monkeypatch.setattr(ports, "ROOT", tmp_path)
    if in_memory:
        (tmp_path / INSTALLER).mkdir(parents=True)
    assert [link["name"] for link in ports.read("192.0.2.11") if link["unused"]] == unused
