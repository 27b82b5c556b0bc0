"""What the plan says when a VM is removed or gets another address."""

from __future__ import annotations

from typing import Any

import pytest

from ..conftest import domain


@pytest.mark.parametrize(("active", "in_use"), [(True, ["db1.disk0", "db1.disk1"]), (False, [])])
def test_the_disks_of_a_removed_vm_are_in_use_while_it_runs(world: Any, active: bool, in_use: list[str]) -> None:
    world.facts["node3"]["domains"] = [domain("db1", active=active), domain("web1")]
    world.hosts["db1"] |= {"vm_state": "absent", "vm_delete_disks": True}
    made = world.plan()
    assert [disk["name"] for disk in made["disks_in_use"]] == in_use
    assert (len(made["disks_absent"]), made["vms"]["db1"]["runs"]) == (2, active)


@pytest.mark.parametrize("answered", [True, False])
@pytest.mark.parametrize(
    ("settings", "sentence"),
    [
        ({"ansible_host": "192.0.2.10"}, "console and web1 have the same address 192.0.2.10"),
        ({"vm_nics": [{"network": "lan", "address": "192.0.2.10"}]}, "console and web1 have the same address"),
        ({"vm_nics": [{"network": "lan", "address": "192.0.2.102/24"}]}, "have the same address 192.0.2.102"),
        ({"vm_nics": [{"network": "lan", "address": "192.0.2.300"}]}, "'192.0.2.300' is not an address"),
    ],
)
def test_a_wrong_address_is_found_also_without_the_nodes(
    world: Any, settings: dict[str, Any], sentence: str, answered: bool
) -> None:
    world.groups["manager"], world.others["console"] = ["console"], {"ansible_host": "192.0.2.10"}
    world.hosts["web1"] |= settings
    if not answered:
        world.answers = {name: {"node": {}} for name in world.groups["nodes"]}
    assert [text for text in world.errors() if sentence in text]


def test_the_manager_may_be_a_vm(world: Any) -> None:
    world.groups["manager"] = ["web1"]
    assert world.plan()["vms"]["web1"]["address"] == "192.0.2.101"
