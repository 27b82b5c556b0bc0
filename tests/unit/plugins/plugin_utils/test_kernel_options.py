"""Kernel options of the nodes: the plan, and the errors about nodes that can't have them or must be rebooted."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.engines.node import system as node_system

from .conftest import Change, both, domain, pci_device, put, write_files

WORDS = ["intel_iommu=on", "iommu=pt"]
RUNNING = domain("web2", vcpus=1)
wish = put("nodes", "base_kernel_options", WORDS)
allow = both(wish, put("nodes", "base_reboot", "allowed"))


@pytest.fixture
def intel(world: Any) -> Any:
    """The world with Intel CPUs. Its db1 is on node1 and has the built-in graphics, which are in no IOMMU group."""
    for one in world.facts.values():
        one["boot"]["vendor"] = "GenuineIntel"
    world.facts["node1"]["pci_devices"] = [pci_device("0000:03:00.0", iommu_group=None), pci_device("0000:04:00.0")]
    world.hosts["db1"] |= {"vm_node": "node1", "vm_pci_devices": ["0000:03:00.0"]}
    return world


OFF = "db1: vm_pci_devices: 0000:03:00.0 of node1: the node has no IOMMU, or it is disabled; enable "
MUST = "db1: vm_pci_devices: 0000:03:00.0 of node1: node1 must be rebooted for intel_iommu=on; "
CASES: dict[str, tuple[Change, str]] = {
    "not set": (
        both(),
        "db1: vm_pci_devices: 0000:03:00.0 of node1: the kernel leaves it out of the IOMMU; set base_kernel_options: "
        "[intel_iommu=on] and base_reboot: allowed.",
    ),
    "no device has a group, so a reboot would not help": (
        both(allow, put("facts", "node1", "pci_devices", [pci_device("0000:03:00.0", iommu_group=None)])),
        f"{OFF}VT-d in the firmware.",
    ),
    "AMD": (put("facts", "node1", "boot", "vendor", "AuthenticAMD"), f"{OFF}AMD-Vi in the firmware."),
    "set, but still no IOMMU": (
        both(allow, put("facts", "node1", "boot", "options", WORDS)),
        f"{OFF}VT-d in the firmware.",
    ),
    "no consent": (wish, f"{MUST}set base_reboot: allowed."),
    "runs a VM": (
        both(allow, put("facts", "node1", "domains", [RUNNING])),
        f"{MUST}it runs web2, so remove the device from the inventory, run site.yml, then "
        "playbooks/rolling_reboot.yml.",
    ),
}


@pytest.mark.parametrize("case", CASES)
def test_one_sentence_about_a_node_without_iommu(intel: Any, case: str) -> None:
    change, sentence = CASES[case]
    change(intel)
    assert intel.errors() == [sentence]


def test_a_node_that_is_rebooted_has_an_iommu_by_then(intel: Any) -> None:
    allow(intel)
    kernel = intel.plan()["nodes"]["node1"]["kernel"]
    assert kernel == {"options": WORDS, "missing": WORDS, "stale": True, "reboot": True, "sentence": None}


@pytest.mark.parametrize(
    ("changes", "reboot", "sentence"),
    [
        (
            {},
            False,
            "node2 must be rebooted for intel_iommu=on iommu=pt; set base_reboot: allowed, or reboot it yourself.",
        ),
        ({"base_reboot": "allowed"}, True, None),
    ],
)
def test_consent(world: Any, changes: dict[str, Any], reboot: bool, sentence: str | None) -> None:
    wish(world)
    world.nodes |= changes
    kernel = world.plan()["nodes"]["node2"]["kernel"]
    assert (kernel["reboot"], kernel["sentence"]) == (reboot, sentence)


@pytest.mark.parametrize(
    ("facts", "reason"),
    [
        ({"domains": [RUNNING]}, "it runs web2"),
        ({"ha": {"nodes": {}, "watchdogs": [], "bmc": None, "running": True}}, "it is part of a running cluster"),
    ],
)
def test_a_node_in_use_is_not_rebooted(world: Any, facts: dict[str, Any], reason: str) -> None:
    allow(world)
    world.facts["node3"] |= facts
    nodes = world.plan()["nodes"]
    assert (nodes["node1"]["kernel"]["reboot"], nodes["node3"]["kernel"]["reboot"]) == (True, False)
    assert nodes["node3"]["kernel"]["sentence"] == (
        f"node3 must be rebooted for intel_iommu=on iommu=pt; {reason}, so use playbooks/rolling_reboot.yml."
    )


def test_what_is_there_needs_no_reboot(world: Any) -> None:
    allow(world)
    world.facts["node1"]["boot"]["options"] = ["quiet", *WORDS]
    world.facts["node2"]["boot"]["next_options"] = ["quiet", *WORDS]
    nodes = world.plan()["nodes"]
    assert (nodes["node1"]["kernel"]["missing"], nodes["node1"]["kernel"]["reboot"]) == ([], False)
    assert (nodes["node2"]["kernel"]["stale"], nodes["node3"]["kernel"]["stale"]) == (False, True)


def test_a_container_has_its_hosts_kernel(world: Any) -> None:
    allow(world)
    world.facts["node1"] |= {"container": True}
    assert world.plan()["nodes"]["node1"]["kernel"]["options"] == []


@pytest.mark.parametrize("word", ["iommu=pt quiet", "a'b", "$(reboot)", '"', ""])
def test_an_option_is_one_word(world: Any, word: str) -> None:
    world.nodes["base_kernel_options"] = [word]
    sentence = (
        f"node1, node2, node3: base_kernel_options[0] is {word!r}, which is not a single kernel option; write each "
        "option as a separate list entry."
    )
    assert world.errors() == [sentence]


def test_a_node_without_grub(world: Any) -> None:
    wish(world)
    world.facts["node2"]["boot"]["grub"] = False
    sentence = (
        "node2: base_kernel_options: the node has no GRUB, so intel_iommu=on iommu=pt can't be set; install grub-pc "
        "or grub-efi-amd64, or configure its own boot loader."
    )
    assert world.errors() == [sentence]


def test_the_boot_options_of_a_node(tmp_path: Path) -> None:
    files = {
        "proc/cpuinfo": "processor\t: 0\nvendor_id\t: GenuineIntel\n",
        "proc/cmdline": "BOOT_IMAGE=/vmlinuz ro quiet\n",
        "boot/grub/grub.cfg": "set x=1\nmenuentry 'Debian' {\n\tlinux\t/vmlinuz root=LABEL=x ro iommu=pt\n}\n",
        "usr/sbin/update-grub": "",
    }
    write_files(tmp_path, files)
    found = node_system.boot(tmp_path)
    assert (found["vendor"], found["grub"]) == ("GenuineIntel", True)
    assert found["options"] == ["BOOT_IMAGE=/vmlinuz", "ro", "quiet"]
    assert found["next_options"] == ["root=LABEL=x", "ro", "iommu=pt"]
    assert node_system.boot(tmp_path / "none") == {"vendor": "", "options": [], "next_options": [], "grub": False}
