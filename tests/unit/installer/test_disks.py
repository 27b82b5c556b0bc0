"""Which disks the installer takes, and what it writes to them."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.verbs.installer import layout
from ansible_collections.cairn.hci.plugins.module_utils.verbs.installer.installation import Installations

PATH = "/dev/disk/by-id/ata-A_1"
WORD = "ata-A_1@0123"
EMPTY: dict[str, Any] = {"path": PATH, "kernel": "sda", "aliases": [PATH, "/dev/sda"], "size": 16 << 30}
EMPTY |= {"partitions": [], "names": [], "holders": [], "mounts": [], "busy": False, "label": None, "lvm": None}
EMPTY |= {"signatures": [], "content": "0123", "whole": True, "blank": True, "ours": False, "claimed": None}
INSTALLED = {"partitions": ["sda1", "sda2", "sda3"], "names": list(layout.PARTITIONS), "blank": False}


@pytest.mark.parametrize(
    ("change", "said"),
    [
        ({"partitions": ["sda1"]}, "has partitions (sda1)"),
        ({"signatures": ["xfs"]}, "is not empty (xfs)"),
        ({"label": {"id": 3}}, "holds an OSD"),
        ({"lvm": {"volumes": []}}, "is an LVM physical volume"),
        ({"blank": False}, "has no signature, but holds data"),
        (INSTALLED, "holds an installed system, but the server has booted the installer again"),
    ],
)
def test_content_is_erased_only_with_consent_to_it(change: dict[str, Any], said: str) -> None:
    for wipe in ([], ["ata-A_1@ffff"], ["ata-A_2@0123"]):
        sentence = layout.disk_refusal(EMPTY | change, wipe) or ""
        assert sentence.startswith(f"{PATH} {said};")
        assert sentence.endswith(f"add {WORD} to installer_wipe.")
    assert layout.disk_refusal(EMPTY | change, [WORD]) is None


@pytest.mark.parametrize(
    ("change", "said"),
    [
        ({"claimed": "ceph_osd_devices"}, f"also matches ceph_osd_devices; exclude it there with '!{PATH}'"),
        ({"whole": False}, "is a partition"),
        ({"size": 4 << 30}, "is smaller than 8 GiB"),
        ({"content": None}, "can't be read"),
        ({"mounts": ["/mnt"]}, "is in use"),
        ({"busy": True}, "is in use"),
    ],
)
def test_consent_does_not_help_an_unfit_disk(change: dict[str, Any], said: str) -> None:
    assert said in (layout.disk_refusal(EMPTY | change, [WORD]) or "")


def test_an_interrupted_installation_is_taken_even_if_it_is_still_mounted() -> None:
    assert layout.disk_refusal(EMPTY | INSTALLED | {"ours": True, "mounts": ["/mnt/cairn"], "busy": True}, []) is None


@pytest.mark.parametrize(
    ("head", "partitions", "ours"),
    [
        (layout.UNFINISHED + bytes(4096), [], True),
        (layout.UNFINISHED + b"table", list(layout.PARTITIONS), True),
        (layout.UNFINISHED + b"table", ["EFI", "data"], False),
        (layout.UNFINISHED + bytes(4096) + b"superblock", [], False),
        (b"GRUB", list(layout.PARTITIONS), False),
        (bytes(4096), [], False),
    ],
)
def test_the_mark_counts_only_until_somebody_else_uses_the_disk(head: bytes, partitions: list[str], ours: bool) -> None:
    assert layout.is_unfinished(head, partitions) is ours


@pytest.mark.parametrize("kernels", [[], ["sda", "sda"], ["sda", "sdb", "sdc"]])
def test_it_takes_one_disk_or_two(kernels: list[str]) -> None:
    found = layout.installation_refusals("node1", [EMPTY | {"kernel": kernel} for kernel in kernels], [])
    assert found == ["installer_disks must name one disk, or two different ones for a mirror; correct it."]


def test_the_plan_copies_once_and_reports_all_mistakes() -> None:
    resource, wanted = Installations({"wipe": []}), {"name": "node1", "disks": [PATH]}
    resource.disks = [EMPTY]
    assert [one.after for one in resource.plan({"runs_from": "memory", "disks": None}, wanted)] == [[PATH]]
    resource.disks = [EMPTY | INSTALLED]
    assert resource.plan({"runs_from": "memory", "disks": [PATH]}, wanted) == []
    assert resource.plan({"runs_from": "disk"}, wanted) == []
    with pytest.raises(ResourceError, match=r"holds an installed system.*\nnode_1 becomes the hostname"):
        resource.plan({"runs_from": "memory", "disks": None}, wanted | {"name": "node_1"})


def test_the_halves_of_a_mirror_fit_the_smaller_disk() -> None:
    assert layout.partition_table([16 << 30, 9 << 30]).endswith(
        "start=514MiB, size=8701MiB, type=raid, name=cairn-root\n"
    )


@pytest.mark.parametrize(
    ("reached", "routed", "kept"),
    [
        ("192.0.2.2", ["eno1", "eno2"], ["eno2"]),
        ("192.0.2.2", ["eno1"], ["eno2", "eno1"]),
        ("192.0.2.1", [], ["eno1"]),
        (None, ["eno1"], ["eno1", "eno2"]),
    ],
)
def test_only_the_ports_that_are_needed_keep_dhcp(reached: str | None, routed: list[str], kept: list[str]) -> None:
    links: list[dict[str, Any]] = [{"ifname": "lo", "addr_info": [{"local": "127.0.0.1"}]}]
    links += [{"ifname": f"eno{n}", "addr_info": [{"local": f"192.0.2.{n}", "dynamic": True}]} for n in (1, 2)]
    assert layout.ports_to_keep(links, [{"dst": "default", "dev": port} for port in routed], reached) == kept


def test_only_the_last_kernel_options_stay() -> None:
    uuids = {layout.ROOT: "r", layout.EFI: "e"}
    files = layout.system_files("node1.example.org", uuids, ["eno1"], "vmlinuz cairn.key=AA== --- console=ttyS1 a=b\n")
    assert files["etc/default/grub.d/10-installer.cfg"] == "GRUB_CMDLINE_LINUX='console=ttyS1 a=b'\n"
    assert "127.0.1.1\tnode1.example.org node1\n" in files["etc/hosts"]
