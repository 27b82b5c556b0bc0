"""What the forms write for a VM whose settings are inherited or implied, and what preflight plans for that."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.options import derive_mac
from cairn.models import Change, ChangeState, Problem, RunState

from .conftest import GIB, Desk
from .forms import Page


def vm_in(plan: dict[str, Any], name: str) -> dict[str, Any]:
    return next(vm for vm in plan["ha_vms"] if vm["name"] == name)


def sizes(plan: dict[str, Any], vm: str) -> dict[str, Any]:
    return {disk["name"]: disk.get("size") for disk in plan["disks"] if disk["name"].startswith(f"{vm}.disk")}


def addresses(plan: dict[str, Any], vm: str) -> list[str]:
    seed = next(seed for seed in plan["seeds"] if seed["name"] == f"{vm}.seed")
    return [nic.get("addresses", ["dhcp"])[0] for nic in seed["network_config"]["ethernets"].values()]


def test_a_disk_is_added_after_the_one_of_the_image(desk: Desk) -> None:
    change = desk.change("/vms/plain/items/vm_disks/new", {"size": "1"})
    plan = desk.plan(change)
    assert change.title == "plain: disk1 1 GiB, new"
    assert [disk["name"] for disk in vm_in(plan, "plain")["disks"]] == ["disk0", "disk1"]
    assert sizes(plan, "plain") == {"plain.disk1": "1GiB"}
    desk.post(f"/changes/{change.id}/apply", {})
    back = desk.post(f"/changes/{change.id}/revert", {})
    assert isinstance(back, Change)
    assert back.title == "plain: disk1 detached"
    assert desk.send("/vms/own/items/vm_disks/new", {"size": ""}) == "A new disk needs a size."


def test_the_disk_of_the_image_grows_for_good(desk: Desk) -> None:
    path = "/vms/plain/items/vm_disks/0"
    assert path in Page(desk.text("/vms/plain")).links
    assert desk.form(path).values["size"] == "3"
    assert "only disk" in str(desk.send(f"{path}/detach"))
    assert desk.send(path, {"size": "2G"}) == "disk0 has 3 GiB already, and a disk never shrinks."
    change = desk.change(path, {"size": "5"})
    assert sizes(desk.plan(change), "plain") == {"plain.disk0": "5GiB"}
    assert "A disk never shrinks" in desk.text(f"/changes/{change.id}")
    # What the check refuses shows at the field that was edited.
    check = desk.runs.get(change.run)
    check.state, check.direct, check.problems = RunState.REFUSED, True, [Problem(text="The pool is full.")]
    assert "The pool is full." in desk.text(f"/parts/mistakes/{change.id}?names=size,vm_disks&first=yes")
    # Without the image, it still has its disk.
    assert sizes(desk.plan(desk.change("/vms/plain/settings/vm_image", {"vm_image": ""})), "plain") == {
        "plain.disk0": "3GiB"
    }


def test_the_other_disks_keep_their_data_and_their_size(desk: Desk) -> None:
    change = desk.change("/vms/own/items/vm_disks/0", {"iops": "100"})
    assert sizes(desk.plan(change), "own")["own.disk0"] == "10737418752B"
    change = desk.change("/vms/own/items/vm_disks/1/detach")
    assert change.title == "own: disk1 detached"
    desk.post(f"/changes/{change.id}/apply", {})
    plan = desk.plan(desk.change("/vms/own/items/vm_disks/new"))
    assert sizes(plan, "own") == {"own.disk0": "10737418752B", "own.disk2": "30GiB", "own.disk3": "10GiB"}


@pytest.mark.parametrize(
    ("path", "typed", "host", "after"),
    [
        ("plain/items/vm_nics/0", {"address": "192.0.2.122"}, "192.0.2.122", ["192.0.2.122/24"]),
        ("plain/items/vm_nics/0", {"address": ""}, None, ["dhcp"]),
        (
            "plain/items/vm_nics/0",
            {"network": "dmz", "address": "198.51.100.7/24"},
            "198.51.100.7",
            ["198.51.100.7/24"],
        ),
        ("own/items/vm_nics/0", {"address": "192.0.2.122"}, "192.0.2.122", ["192.0.2.122/24", "198.51.100.2/24"]),
        ("own/items/vm_nics/1", {"address": "198.51.100.7"}, "192.0.2.102", ["192.0.2.102/24", "198.51.100.7/24"]),
        ("own/items/vm_nics/0/detach", {}, "198.51.100.2", ["198.51.100.2/24"]),
    ],
)
def test_ansible_host_follows_its_address(
    desk: Desk, path: str, typed: dict[str, str], host: str | None, after: list[str]
) -> None:
    change, vm = desk.change(f"/vms/{path}", typed), path.partition("/")[0]
    assert desk.settings(change, vm).get("ansible_host") == host
    assert addresses(desk.plan(change), vm) == after


@pytest.mark.parametrize("shared", [{"vm_nics": [{"network": "lan"}, {"network": "lan"}]}])
def test_the_other_interfaces_keep_their_addresses(desk: Desk) -> None:
    plan = desk.plan(desk.change("/vms/plain/items/vm_nics/0/detach"))
    assert addresses(plan, "plain") == ["dhcp"]
    assert derive_mac("plain", "lan-2") in str(plan["seeds"])


def test_a_wrong_address_is_refused_without_a_run(desk: Desk) -> None:
    path = "/vms/plain/items/vm_nics/0"
    assert desk.form(path).values["address"] == "192.0.2.101"
    assert "is not an address" in str(desk.send(path, {"address": "192.0.2.300"}))
    for address, owner in (("192.0.2.103", "console"), ("192.0.2.102", "own"), ("192.0.2.11", "node1")):
        change = desk.change(path, {"address": address})
        assert (change.state, change.run) == (ChangeState.REFUSED, "")
        assert owner in change.problems[0].text
        assert path in Page(desk.text(f"/changes/{change.id}")).links


def test_an_empty_disk_and_a_cd_for_windows(desk: Desk) -> None:
    choices = desk.form("/new").choices
    assert (choices["vm_image"], choices["vm_cdroms"]) == (["debian-13", "cd:installer", ""], ["", "installer"])
    assert desk.form("/new?system=installer").values["vm_image"] == "cd:installer"
    change = desk.change("/new", {"name": "win1", "vm_image": "cd:installer", "vm_os": "windows"})
    plan = desk.plan(change)
    vm = vm_in(plan, "win1")
    (disk,) = (one for one in plan["disks"] if one["name"] == "win1.disk0")
    assert (disk["pool"], disk["size"], disk.get("parent"), disk.get("source")) == ("vms", "20GiB", None, None)
    assert (vm["firmware"], len(vm["cdroms"]), vm.get("cloud_init")) == ("uefi", 1, None)
    assert "ansible_host" not in desk.settings(change, "win1")


@pytest.mark.parametrize("shared", [{"vm_os": "windows"}])
def test_what_the_operating_system_chooses_can_be_overridden(desk: Desk) -> None:
    assert desk.form("/vms/plain/settings/vm_firmware").values["vm_firmware"] == "uefi"
    for vm, path, more in (("plain", "/vms/plain/settings/vm_firmware", {}), ("web7", "/new", {"name": "web7"})):
        assert vm_in(desk.plan(desk.change(path, {"vm_firmware": "bios"} | more)), vm)["firmware"] == "bios"


@pytest.mark.parametrize(
    "shared",
    [
        {
            "vm_disks": [{"size": "3GiB", "bus": "scsi"}, {"size": "5GiB"}],
            "vm_nics": [{"network": "lan", "queues": 2}, {"network": "dmz"}],
            "vm_memory": "1536MiB",
            "vm_apart": ["web"],
            "vm_user_data": {"password": "hunter2"},
        }
    ],
)
def test_a_new_vm_keeps_what_its_form_does_not_show(desk: Desk) -> None:
    assert "As its group says: 5 GiB" in desk.text("/new")
    assert len(desk.settings(desk.change("/new", {"name": "web8", "further_disks": "none"}), "web8")["vm_disks"]) == 1
    assert "Its group adds 1 more interface." in desk.text("/new")
    assert desk.change("/new", {"name": "web7"}).edits[0].settings == {"vm_vnc": True}
    change = desk.change("/new", {"name": "web7", "disk": "8", "network": "dmz", "vm_apart": ""})
    desk.plan(change)
    assert change.edits[0].settings == {
        "vm_disks": [{"size": "8GiB", "bus": "scsi"}, {"size": "5GiB"}],
        "vm_nics": [{"network": "dmz", "queues": 2}, {"network": "dmz"}],
        "vm_apart": [],
        "vm_vnc": True,
    }
    assert "has a secret" in str(desk.send("/new", {"name": "web7", "vm_user_data": "{password: secret, a: b}"}))


@pytest.mark.parametrize("shared", [{"vm_delete_disks": True, "vm_memory_max": "16GiB"}])
def test_disks_are_kept_although_the_group_deletes_them(desk: Desk) -> None:
    assert desk.plan(desk.change("/vms/plain/remove", {"disks": "keep"}))["disks_absent"] == []
    assert desk.plan(desk.change("/vms/plain/remove", {"disks": "delete"}))["disks_in_use"] != []
    assert "the group vms sets it" in str(desk.send("/vms/plain/settings/vm_memory_max", {"vm_memory_max": ""}))


@pytest.mark.parametrize(
    ("shared", "free", "offered"),
    [({}, 50, "20"), ({}, 7.2, "7"), ({}, 0.5, ""), ({"vm_disks": [{"size": "40GiB"}]}, 30, "30")],
)
def test_a_new_vm_is_offered_a_disk_that_fits(desk: Desk, free: float, offered: str) -> None:
    (pool,) = pools = desk.cluster.now.storage.pools
    pools.append(pool.model_copy(update={"name": "archive"}))
    pool.available = int(free * GIB)
    assert desk.form("/new").values["disk"] == offered
