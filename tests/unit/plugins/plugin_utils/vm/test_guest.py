"""VMs that are installed from a CD, and what their systems need."""

from __future__ import annotations

from typing import Any

import pytest

UUID = "11111111-1111-4111-8111-111111111111"


@pytest.fixture
def windows(world: Any) -> dict[str, Any]:
    """A VM with Windows in place of web1."""
    images = world.vms["vm_images"]
    images["windows"] = images["drivers"] = images["debian-13"]
    vm: dict[str, Any] = world.hosts["web1"]
    vm |= {"vm_image": "", "vm_os": "windows", "vm_cdroms": ["windows", "drivers"], "vm_memory": "4GiB"}
    world.available()
    return vm


def domain(plan: dict[str, Any]) -> dict[str, Any]:
    """The options of web1's domain."""
    domains = [*plan["ha_vms"], *(one for node in plan["domains"].values() for one in node)]
    found: dict[str, Any] = next(one for one in domains if one["name"] == "web1")
    return found


def test_one_variable_chooses_all_that_windows_needs(windows: dict[str, Any], world: Any) -> None:
    made = world.plan()
    wanted = {"firmware": "uefi", "secure_boot": True, "tpm": True, "hyperv": True, "clock": "localtime"}
    assert wanted.items() <= domain(made).items()
    assert domain(made)["nvram"] == {"pool": "vms", "image": "web1.nvram"}
    assert [medium["image"].split(".")[1] for medium in domain(made)["cdroms"]] == ["windows", "drivers"]
    images = {disk["name"]: disk for disk in made["disks"]}
    assert images["web1.nvram"]["source"].endswith("OVMF_VARS_4M.ms.fd")
    # rbd_image creates nothing without a size or a checksum.
    assert images["web1.nvram"]["size"] == "528KiB"
    assert images["web1.tpm"]["size"] == "1MiB"
    assert not [seed for seed in made["seeds"] if seed["name"] == "web1.seed"]


def test_each_part_can_be_chosen_alone(windows: dict[str, Any], world: Any) -> None:
    windows |= {"vm_firmware": "bios", "vm_tpm": False}
    found = domain(world.plan())
    assert (found["firmware"], found["secure_boot"], found["tpm"], found["hyperv"]) == ("bios", False, False, True)
    assert "nvram" not in found


def test_answers_for_the_installer_are_on_a_cd(windows: dict[str, Any], world: Any) -> None:
    windows["vm_answer_files"] = {"autounattend.xml": "<secret/>"}
    made = world.plan()
    assert domain(made)["cdroms"][2] == {"pool": "vms", "image": "web1.seed"}
    assert {"name": "web1.seed", "pool": "vms"} in made["seeds"]
    assert "<secret/>" not in str(made)


def test_existing_vms_keep_the_variables_on_their_node(world: Any) -> None:
    world.hosts["web1"]["vm_firmware"] = "uefi"
    world.facts["node1"]["images"] = {"vms/web1.disk0": 20 * 1024**3}
    assert "nvram" not in domain(world.plan())
    world.facts["node1"]["images"]["vms/web1.nvram"] = 540672
    assert domain(world.plan())["nvram"] == {"pool": "vms", "image": "web1.nvram"}


def test_the_tpm_of_a_removed_vm_is_only_moved_with_its_disks(windows: dict[str, Any], world: Any) -> None:
    windows["vm_state"] = "absent"
    world.facts["node1"]["images"] = {"vms/web1.disk0": 20 * 1024**3, "vms/web1.tpm": 1024**2}
    assert world.plan()["disks_absent"] == []
    windows["vm_delete_disks"] = True
    assert {"name": "web1.tpm", "pool": "vms", "state": "absent", "trash": True} in world.plan()["disks_absent"]


@pytest.mark.parametrize(
    ("options", "sentence"),
    [
        ({"vm_firmware": "bios", "vm_secure_boot": True}, "vm_secure_boot needs UEFI"),
        ({"vm_cdroms": ["windwos"]}, "vm_cdroms[0]: windwos is not in vm_images; did you mean windows?"),
        ({"vm_disks": [{"size": "9GiB", "bus": "ide"}]}, "vm_disks[0].bus: only vm_machine: pc has IDE"),
        ({"vm_image": "debian-13", "vm_answer_files": {"x": "y"}}, "vm_answer_files are for an installer"),
        ({"vm_usb_devices": ["0951:1666"]}, "vm_usb_devices binds the VM to one node; set vm_node."),
        ({"vm_pinned_cpus": "6-9"}, "vm_pinned_cpus: node1 has no number 8, 9; it has 0 to 7."),
        ({"vm_pinned_cpus": "all"}, "vm_pinned_cpus: 'all' is not a list of numbers"),
        ({"vm_numa_nodes": "1"}, "vm_numa_nodes: node1 has no number 1"),
        ({"vm_hugepages": "1GiB"}, "vm_hugepages: it needs 4 pages of 1GiB, but node1 has reserved 0"),
    ],
)
def test_what_does_not_fit_is_refused(
    windows: dict[str, Any], world: Any, options: dict[str, Any], sentence: str
) -> None:
    windows |= options
    assert any(sentence in found for found in world.judge()[0]), world.judge()[0]


def test_a_vm_does_not_leave_its_tpm_behind(windows: dict[str, Any], world: Any) -> None:
    windows["vm_node"] = "node2"
    off = {"name": "web1", "uuid": UUID, "memory": 4 * 1024**3, "vcpus": 2, "active": False}
    world.facts["node1"]["domains"] = [off]
    assert any("its TPM is only on node1, and may hold the keys of its disks" in found for found in world.judge()[0])
    for facts in world.facts.values():
        facts["images"] = {"vms/web1.tpm": 1024**2}
    assert world.judge()[0] == []


@pytest.mark.parametrize(
    ("own", "cluster"), [({}, {}), ({"vm_node": "node2"}, {}), ({"vm_ha": False}, {}), ({}, {"ha_enabled": False})]
)
@pytest.mark.parametrize("images", [{}, {"vms/web1.disk0": 20 * 1024**3}], ids=["new", "existing"])
def test_every_tpm_has_an_image(windows, world, own, cluster, images):
    windows |= own
    world.nodes |= cluster
    for facts in world.facts.values():
        facts["images"] = images
    assert {"name": "web1.tpm", "pool": "vms", "size": "1MiB"} in world.plan()["disks"]


def test_a_running_vm_whose_tpm_was_only_on_its_node_gets_the_image(windows, world):
    windows["vm_node"] = "node1"
    images = {"vms/web1.disk0": 20 * 1024**3, "vms/web1.nvram": 540672}
    for facts in world.facts.values():
        facts["images"] = images
    running = {"name": "web1", "uuid": UUID, "memory": 4 * 1024**3, "vcpus": 2, "active": True}
    world.facts["node1"]["domains"] = [running | {"volumes": list(images)}]
    assert "web1.tpm" in [one["name"] for one in world.plan()["disks"]]
