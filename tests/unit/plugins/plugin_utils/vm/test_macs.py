"""Derived MAC addresses are unique, and stay."""

from __future__ import annotations

from typing import Any

from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.options import derive_mac, spare_mac
from ansible_collections.cairn.hci.plugins.plugin_utils.vm.macs import spare_macs

NICS = [(f"vm{number}", "lan") for number in range(10_000)]
SPARE = spare_macs(NICS, {})
SECOND = next(iter(SPARE))[0]
USUAL = derive_mac(SECOND, "lan")
FIRST = next(vm for vm, nic in NICS if vm != SECOND and derive_mac(vm, nic) == USUAL)


def planned(world: Any, *names: str) -> dict[str, str]:
    """The address that cloud-init looks for in each VM. The domain must get the same."""
    world.groups["vms"] = list(names)
    plan = world.plan()
    seeds = {seed["name"].partition(".")[0]: seed["network_config"]["ethernets"]["nic0"] for seed in plan["seeds"]}
    found = {name: nic["match"]["macaddress"] for name, nic in seeds.items()}
    for domain in (one for domains in plan["domains"].values() for one in domains):
        assert domain["nics"][0].get("mac", derive_mac(domain["name"], "lan")) == found[domain["name"]]
    return found


def test_ten_thousand_vms_have_ten_thousand_addresses() -> None:
    assert len({derive_mac(*nic) for nic in NICS}) == len(NICS) - len(SPARE) < len(NICS)
    assert len({SPARE.get(nic) or derive_mac(*nic) for nic in NICS}) == len(NICS)


def test_one_of_a_pair_gets_its_spare_address(world: Any) -> None:
    assert planned(world, SECOND, FIRST) == {FIRST: USUAL, SECOND: spare_mac(SECOND, "lan")}


def test_a_vm_keeps_its_address_when_the_other_comes_or_goes(world: Any) -> None:
    world.facts["node2"]["vm_macs"] = {SECOND: [USUAL]}
    assert planned(world, FIRST, SECOND) == {FIRST: spare_mac(FIRST, "lan"), SECOND: USUAL}
    world.facts["node2"]["vm_macs"] = {FIRST: [spare_mac(FIRST, "lan")]}
    assert planned(world, FIRST) == {FIRST: spare_mac(FIRST, "lan")}
