"""The variable vm_from."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.plugin_utils.cluster.inventory import Machine
from ansible_collections.cairn.hci.plugins.plugin_utils.vm.origin import Origin, origin


def machine(text: str) -> Machine:
    return Machine("web1", {"vm_from": text}, "", None)


@pytest.mark.parametrize(
    ("text", "found"),
    [
        ("", None),
        ("backup", Origin("backup", "web1")),
        ("backup:db1", Origin("backup", "db1")),
        ("backup:db1@2026-12-24T18:00", Origin("backup", "db1", "2026-12-24T18:00")),
        ("backup@621d7c33", Origin("backup", "web1", "621d7c33")),
        ("backup2", Origin("vm", "backup2")),
        ("db1@before-upgrade", Origin("vm", "db1", "before-upgrade")),
    ],
)
def test_forms(text: str, found: Origin | None) -> None:
    assert origin(machine(text)) == found


@pytest.mark.parametrize("text", ["@x", "a b", "other:db1", "db1@"])
def test_anything_else_is_refused(text: str) -> None:
    with pytest.raises(ResourceError, match="vm_from"):
        origin(machine(text))


def test_a_lost_vm_needs_its_backup_and_no_image(world: Any, image: Path) -> None:
    """A backup of the inventory has no images."""
    world.vms["vm_from"] = "backup"
    image.unlink()
    plan = world.plan()
    assert (plan["images"], plan["uploads"]) == ([], [])
    assert [(one["name"], one["vm"], [disk["name"] for disk in one["disks"]]) for one in plan["restores"]] == [
        ("web1", "web1", ["disk0"]),
        ("db1", "db1", ["disk0", "disk1"]),
    ]


def test_a_vm_with_disks_is_left_alone(world: Any) -> None:
    world.vms["vm_from"] = "backup"
    for node in world.facts.values():
        node["images"] = {f"vms/{name}": 20 << 30 for name in ("web1.disk0", "db1.disk0")}
    assert world.plan()["restores"] == []


def test_vms_that_were_restored_need_no_image_later(world: Any, image: Path) -> None:
    image.unlink()
    for node in world.facts.values():
        node["images"] = {f"vms/{name}": 20 << 30 for name in ("web1.disk0", "db1.disk0", "db1.disk1")}
    assert world.plan()["images"] == []


@pytest.mark.parametrize("there", [True, False])
def test_a_clone_needs_its_origin(world: Any, there: bool) -> None:
    """Otherwise, the run would fail after the cluster was built, and each later one, too."""
    world.hosts["db1"]["vm_from"] = "web1"
    for node in world.facts.values():
        node["images"] = {"vms/web1.disk0": 20 << 30} if there else {}
    sentences, _plan = world.judge()
    assert len(sentences) == (not there)
    assert (
        there or "web1 has no disks in the cluster; correct the name, or add db1 after a run that has" in sentences[0]
    )


def test_only_a_copy_of_another_vm_gets_a_new_machine_id(world: Any) -> None:
    """Otherwise, DHCP would give it the address of that VM."""
    world.vms["vm_from"] = "backup:web1"
    seeds = {seed["name"]: "machine-id" in str(seed["user_data"]) for seed in world.plan()["seeds"]}
    assert seeds == {"web1.seed": False, "db1.seed": True}


def test_an_image_that_was_made_of_a_vm_needs_no_entry_and_gives_a_new_identity(world: Any) -> None:
    for node in world.facts.values():
        node["images"] = {"vms/base.gold.ffffffff": 1 << 30}
    world.hosts["web1"]["vm_image"] = "gold"
    plan = world.plan()
    assert (
        next(one for one in plan["disks"] if one["name"] == "web1.disk0")["clone_of"] == "vms/base.gold.ffffffff@base"
    )
    assert [one["name"] for one in plan["seeds"] if "cairn-identity" in str(one["user_data"])] == ["web1.seed"]
    assert "source" not in next(one for one in plan["images"] if "gold" in one["name"])


def test_the_memory_of_snapshots_is_no_disk_and_goes_with_its_vm(world: Any) -> None:
    for node in world.facts.values():
        node["images"] = {f"vms/web1.{name}": 20 << 30 for name in ("disk0", "cairn-memory")}
    world.hosts["web1"]["vm_reuse_disks"] = True
    assert "cairn-memory" not in str(world.plan()["records"])
    world.hosts["web1"] |= {"vm_state": "absent", "vm_delete_disks": True}
    assert [disk["name"] for disk in world.plan()["disks_absent"]] == ["web1.disk0", "web1.cairn-memory"]
