"""The variables of the role backup."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.filter.vms import restored_variables, with_user_data
from ansible_collections.cairn.hci.plugins.plugin_utils.cluster.inventory import Inventory, Machine
from ansible_collections.cairn.hci.plugins.plugin_utils.common.schema import Problems
from ansible_collections.cairn.hci.plugins.plugin_utils.vm import backup

GOOD = {"backup_repository": "sftp:me@nas:/srv", "backup_password": "secret", "backup_window": "22:00-24:00"}
KEEP = {"vm_state": "present", "vm_backup": "daily", "vm_backup_keep": {"daily": 7, "weekly": None}}


def inventory(**changes: Any) -> Inventory:
    """Return an inventory with a node and a VM."""
    vm = Machine("web1", KEEP | {"vm_memory": "1GiB", "vm_vcpus": 1}, "10.0.0.9", None, given=frozenset({"vm_memory"}))
    return Inventory({"node1": Machine("node1", GOOD | changes, "node1", None)}, {"web1": vm})


@pytest.mark.parametrize(
    ("changes", "sentence"),
    [
        ({}, None),
        ({"backup_repository": "nfs:nas:/backup"}, None),
        ({"backup_repository": "s3:https://s3.example.org/bucket/cairn"}, None),
        ({"backup_repository": "rest:https://nas:8000/"}, None),
        ({"backup_repository": "/mnt/backup"}, None),
        ({"backup_repository": "nas:/backup"}, "'nas:/backup' is not a repository"),
        ({"backup_password": None}, "needs backup_password"),
        ({"backup_repository": None}, "backup_password is set, but backup_repository is not"),
        ({"backup_window": "at night"}, "backup_window is not a time span"),
        ({"backup_window": "Sat 22:00-06:00"}, "backup_window is not a time span"),
        ({"backup_cache": "cache"}, "backup_cache: 'cache' is not a folder"),
    ],
)
def test_mistakes_are_explained(changes: dict[str, Any], sentence: str | None) -> None:
    problems = Problems()
    backup.check(inventory(**changes), problems)
    found = problems.sentences()
    assert len(found) == (0 if sentence is None else 1)
    assert sentence is None or sentence in found[0]
    assert "secret" not in "".join(found)


def test_without_nodes_there_is_nothing_to_check() -> None:
    problems = Problems()
    backup.check(Inventory({}, {}), problems)
    assert not problems.sentences()


def test_a_vms_settings_have_its_part_of_the_inventory() -> None:
    found = backup.plan(inventory())
    assert found is not None
    web1 = found["vms"]["web1"]
    assert web1["keep"] == {"daily": 7}
    assert web1["inventory"] == {"ansible_host": "10.0.0.9", "vm_memory": "1GiB"}


def test_they_are_the_same_on_each_controller() -> None:
    vm = inventory().vms["web1"]
    vm.vars["vm_images"], vm.given = {"debian": {"path": "/home/alice/debian.qcow2"}}, vm.given | {"vm_images"}
    assert "alice" not in str(backup.vm_settings(vm))


def test_a_restored_vm_has_its_user() -> None:
    world = inventory()
    world.vms["web1"].user = "admin"
    saved = backup.vm_settings(world.vms["web1"])["inventory"]
    assert restored_variables(saved, "web1", "web1-restored") == {"ansible_user": "admin", "vm_memory": "1GiB"}


@pytest.mark.parametrize(
    ("changes", "web1", "mib"),
    [
        ({}, {"vm_disks": [{"size": "900GiB"}, {"size": None}]}, 0),
        ({}, {"vm_disks": [{"size": "16TiB"}, {"size": "4.5TiB"}]}, 5120),
        ({}, {"vm_disks": [{"size": "16TiB"}], "vm_backup": "never"}, 0),
        ({"backup_memory": "1GiB"}, {"vm_disks": [{"size": "16TiB"}]}, 1024),
        ({"backup_repository": None}, {"vm_disks": [{"size": "16TiB"}]}, 0),
    ],
)
def test_restics_memory_follows_the_disks(changes: dict[str, Any], web1: dict[str, Any], mib: int) -> None:
    world = inventory(**changes)
    world.vms["web1"].vars |= web1
    assert backup.restic_memory(world) == mib << 20


def test_passwords_are_added_after_the_plan() -> None:
    secret = {"vm_user_data": {"password": "geheim"}, "vm_answer_files": {"a.xml": "geheim"}}
    world = inventory()
    world.vms["web1"] = Machine("web1", KEEP | secret, "web1", None, given=frozenset(secret))
    found = backup.plan(world)
    assert found is not None
    assert "geheim" not in str(found)
    there = with_user_data(found["vms"], {"web1": secret})["web1"]
    assert there["inventory"] == {"ansible_host": "web1"} | secret
    # The second cluster's have no other settings, and there are none for the VMs that it has sent.
    assert with_user_data({"web1": {"vm_vcpus": 1}, "db1": None}, {"web1": secret, "db1": secret}) == {
        "web1": {"vm_vcpus": 1} | secret,
        "db1": None,
    }


def test_nothing_is_installed_without_a_repository() -> None:
    assert backup.plan(inventory(backup_repository=None)) is None
