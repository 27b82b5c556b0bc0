"""What the plan says when a VM is removed or gets another address."""

from __future__ import annotations

from typing import Any

import pytest

from ..conftest import Problems, domain, preflight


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


@pytest.mark.parametrize("by_nic", [False, True])
@pytest.mark.parametrize(
    ("address", "owner"), [("192.0.2.202", "the BMC of node2"), ("192.0.2.31", "node1"), ("192.0.2.33", "node3")]
)
def test_a_vm_gets_no_address_of_a_server(world: Any, address: str, owner: str, by_nic: bool) -> None:
    world.available()
    world.facts["node1"]["interfaces"][0]["addresses"].append("192.0.2.31/24")
    bridge = {"ports": ["eno1"], "addresses": ["192.0.2.13/24", "192.0.2.33/24"]}
    world.hosts["node3"]["network_bridges"] = {"lan": bridge}
    world.hosts["web1"] |= (
        {"vm_nics": [{"network": "lan", "address": address}]} if by_nic else {"ansible_host": address}
    )
    assert world.errors() == [f"{owner} and web1 have the same address {address}; change one of them."]


def doubts_about_name_servers(world: Any) -> list[str]:
    problems = Problems()
    inventory, options, fetch = world.read(problems)
    assert preflight.check(inventory, options, problems, fetch), problems.sentences()
    return [text for text in problems.warnings() if "name server" in text]


def test_a_new_vm_gets_the_address_of_a_name_server_only_on_purpose(world: Any) -> None:
    world.hosts["web1"]["ansible_host"] = "192.0.2.53"
    (error,) = world.errors()
    assert error.startswith("web1: 192.0.2.53 is the address of a name server of the nodes")
    world.hosts["web1"]["vm_nics"] = [{"network": "lan", "dns": ["192.0.2.53"]}]
    assert doubts_about_name_servers(world) == []


def test_a_vm_that_exists_may_be_the_name_server(world: Any) -> None:
    world.hosts["web1"]["ansible_host"] = "192.0.2.53"
    world.facts["node1"]["domains"] = [domain("web1")]
    (warning,) = doubts_about_name_servers(world)
    assert warning.startswith("web1: 192.0.2.53 is the address of a name server")
