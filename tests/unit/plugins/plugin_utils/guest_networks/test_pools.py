"""VMs get addresses from the pool of their bridge, and keep them."""

from __future__ import annotations

import random
from ipaddress import ip_address
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.options import derive_mac
from ansible_collections.cairn.hci.plugins.plugin_utils.common.schema import Problems
from ansible_collections.cairn.hci.plugins.plugin_utils.guest_networks.leases import complete_addresses

from ..conftest import domain

FSID = "6b4e1c1e-3b0c-4d3e-8a43-111111111111"
POOL = "192.0.2.150-192.0.2.159"


def pool(world: Any, addresses: Any = POOL, **more: Any) -> None:
    world.nodes["network_bridges"] = {"lan": {"ports": ["eno1"], "pool": addresses, **more}}


def tell(world: Any, **facts: Any) -> None:
    for own in world.facts.values():
        own.update(facts)


def run(world: Any, *names: str) -> dict[str, str]:
    """Plan these VMs, and leave behind what the run would. Return the first address that cloud-init sets in each."""
    world.groups["vms"] = list(names)
    plan, facts = world.plan(), world.facts["node1"]
    images, seeds, macs = (dict(facts.get(key) or {}) for key in ("images", "seed_addresses", "vm_macs"))
    found = {}
    for seed in plan["seeds"]:
        vm, path, nics = seed["name"].removesuffix(".seed"), f"vms/{seed['name']}", seed["network_config"]["ethernets"]
        images[path], macs[vm] = 1, [nic["match"]["macaddress"] for nic in nics.values()]
        seeds[path] = seed.get("addresses", seeds.get(path, {}))
        found[vm] = nics["nic0"].get("addresses", ["dhcp"])[0].partition("/")[0]
    for seed in plan["seeds_absent"]:
        del images[f"vms/{seed['name']}"], seeds[f"vms/{seed['name']}"], macs[seed["name"].removesuffix(".seed")]
    tell(world, images=images, seed_addresses=seeds, vm_macs=macs, pool_addresses=(plan["leases"] or {}).get("vms"))
    return found


def warnings(world: Any) -> list[str]:
    problems = Problems()
    complete_addresses(world.inventory(), problems)
    return problems.warnings()


@pytest.mark.parametrize(
    ("seed", "first", "last", "more"),
    [(1, "192.0.2.20", "192.0.2.229", {}), (2, "2001:db8::100", "2001:db8::1d1", {"cidr": "2001:db8::/64"})],
)
def test_200_vms_keep_their_addresses(world: Any, seed: int, first: str, last: str, more: dict[str, str]) -> None:
    """Only 10 addresses are left over, so most VMs don't get the one at which their search begins."""
    chance, names = random.Random(seed), [f"vm{number}" for number in range(200)]
    pool(world, f"{first}-{last}", **more)
    world.vms["vm_memory"] = "128MiB"
    world.nodes["libvirt_cpu_overcommit"] = 100
    known = run(world, *names)
    assert len(set(known.values())) == 200
    assert all(ip_address(first) <= ip_address(one) <= ip_address(last) for one in known.values())
    for turn in range(2):
        gone = chance.sample(sorted(known), 10)
        world.hosts |= {name: {"vm_state": "absent"} for name in gone[:9]}
        # The last one only leaves the inventory, and keeps running.
        forgotten = known[gone[9]]
        stay = {name: address for name, address in known.items() if name not in gone}
        assert run(world, *chance.sample([*stay, *gone[:9]], len(stay) + 9)) == stay
        new = [f"new{turn}-{number}" for number in range(10)]
        known = run(world, *chance.sample([*stay, *new], 200))
        assert {name: known[name] for name in stay} == stay
        assert len({*known.values(), forgotten}) == 201


def test_the_order_of_new_vms_does_not_matter(world: Any) -> None:
    pool(world)
    first = run(world, *"abcdefghij")
    tell(world, images=None, seed_addresses=None, vm_macs=None, pool_addresses=None)
    assert run(world, *"jihgfedcba") == first


def test_everything_knows_the_address(world: Any) -> None:
    pool(world, "192.0.2.150")
    world.groups["vms"] = ["new"]
    world.nodes |= {"network_dns": {"zone": "vms.example.com"}, "network_security_groups": {"web": {}}}
    world.hosts["new"] = {"vm_nics": [{"network": "lan", "groups": ["web"]}], "vm_snapshots": {"daily": 1}}
    plan = world.plan()
    nic = plan["seeds"][0]["network_config"]["ethernets"]["nic0"]
    assert (nic["addresses"], nic["routes"][0]["via"]) == (["192.0.2.150/24"], "192.0.2.1")
    assert plan["vms"]["new"]["address"] == plan["backup"]["vms"]["new"]["inventory"]["ansible_host"] == "192.0.2.150"
    assert plan["dns"]["records"]["new"] == plan["protection"]["interfaces"][0]["addresses"] == ["192.0.2.150"]
    assert "pool" not in plan["nodes"]["node1"]["bridges"][0]


def test_addresses_in_use_are_skipped(cluster: Any) -> None:
    taken = ["192.0.2.0/31", "192.0.2.11-192.0.2.13", "192.0.2.53", "192.0.2.101", "192.0.2.201", "192.0.2.255"]
    pool(cluster, [*taken, "192.0.2.77"])
    assert run(cluster, "web1", "new")["new"] == "192.0.2.77"
    cluster.groups["vms"].append("more")
    assert cluster.errors()[0].startswith("more: network_bridges.lan.pool has no free address left; enlarge it")


def test_each_interface_gets_one_of_a_huge_pool(world: Any) -> None:
    pool(world, "2001:db8::/64", cidr="2001:db8::/64", gateway="2001:db8::1")
    world.groups["vms"], world.vms["vm_nics"] = ["new"], [{"network": "lan"}, {"network": "lan"}]
    first, second = world.plan()["seeds"][0]["network_config"]["ethernets"].values()
    assert first["addresses"] != second["addresses"]
    assert first["addresses"][0].endswith("/64")
    assert (first["gateway6"], second.get("gateway6")) == ("2001:db8::1", None)


def test_a_renamed_vm_keeps_its_address_and_a_clone_gets_another(world: Any) -> None:
    pool(world)
    address = run(world, "old")["old"]
    images = {"vms/new.seed": 1, "vms/new.disk0": 1}
    tell(world, images=images, seed_addresses={"vms/new.seed": {"lan": address}})
    tell(world, vm_macs={"new": [derive_mac("new", "lan")]})
    world.hosts["old"] = {"vm_from": "new"}
    found = run(world, "new", "old")
    assert found["new"] == address
    assert found["old"] not in (address, "dhcp")


def test_a_vm_that_uses_dhcp_is_not_moved_into_a_new_pool(world: Any) -> None:
    assert run(world, "old") == {"old": "dhcp"}
    pool(world, "192.0.2.150")
    assert run(world, "old") == {"old": "dhcp"}
    assert "is older than the pool of lan" in warnings(world)[0]
    world.vms["vm_nics"] = [{"network": "lan", "address": "pool"}]
    assert run(world, "old") == {"old": "192.0.2.150"}
    world.vms["vm_nics"] = [{"network": "lan", "address": "dhcp"}]
    assert run(world, "old") == {"old": "dhcp"}
    assert world.facts["node1"]["seed_addresses"] == {"vms/old.seed": {}}


@pytest.mark.parametrize("later", ["192.0.2.160", None])
def test_an_address_outlives_its_pool(world: Any, later: str | None) -> None:
    pool(world, "192.0.2.150")
    run(world, "a")
    pool(world, later)
    assert run(world, "a") == {"a": "192.0.2.150"}
    assert warnings(world)[0].startswith("a: vm_nics[0] keeps 192.0.2.150, which is in no pool of lan")
    pool(world, "192.0.2.160")
    world.vms["vm_nics"] = [{"network": "lan", "address": "pool"}]
    assert run(world, "a") == {"a": "192.0.2.160"}


def test_a_network_is_renumbered(world: Any) -> None:
    pool(world)
    run(world, "a")
    pool(world, "198.51.100.7", cidr="198.51.100.0/24")
    assert "which is not in the network lan" in warnings(world)[0]
    assert run(world, "a") == {"a": "198.51.100.7"}


def test_an_address_can_be_written_down_and_removed_again(world: Any) -> None:
    pool(world)
    before = run(world, "a")
    world.hosts["a"] = {"ansible_host": before["a"]}
    assert run(world, "a") == before
    world.hosts = world.hosts | {"a": {}, "b": {"ansible_host": before["a"]}}
    assert run(world, "a") == before
    world.groups["vms"] = ["a", "b"]
    assert world.errors() == [f"b: a has {before['a']} from the pool of lan; choose one outside the pool."]


def test_the_address_of_a_vm_outside_the_inventory_is_refused(world: Any) -> None:
    pool(world)
    address = run(world, "clone")["clone"]
    world.groups["vms"], world.hosts["b"] = ["b"], {"ansible_host": address}
    (error,) = world.errors()
    assert error.startswith(f"b: {address} also belongs to clone, which is not in the inventory; ")
    problems = Problems()
    complete_addresses(world.inventory(), problems, check_mode=True)
    assert (problems.sentences(), problems.warnings()) == ([], [error])


def test_a_removed_vm_frees_its_address_whatever_is_left_of_its_variables(world: Any) -> None:
    pool(world, "192.0.2.150")
    run(world, "a")
    world.hosts["a"] = {"vm_state": "absent", "vm_image": ""}
    run(world, "a")
    assert run(world, "b") == {"b": "192.0.2.150"}


def test_an_address_stays_taken_while_a_vm_may_still_run_with_it(world: Any) -> None:
    pool(world, "192.0.2.150")
    run(world, "a")
    world.facts["node1"]["domains"], world.hosts["a"] = [domain("a")], {"ansible_host": "192.0.2.7"}
    for _turn in range(2):
        assert run(world, "a") == {"a": "192.0.2.7"}
        assert world.facts["node1"]["pool_addresses"] == {}
        world.groups["vms"] = ["a", "b"]
        assert "has no free address left" in world.errors()[0]
    world.facts["node1"]["domains"] = [domain("a", active=False)]
    run(world, "a")
    assert run(world, "a", "b")["b"] == "192.0.2.150"


def test_without_ceph_nobody_gets_another_address(world: Any) -> None:
    pool(world)
    before = run(world, *"abcdefghi")
    for name, facts in world.facts.items():
        facts["ceph"] |= {"fsid": FSID, "ours": True, "mon_store": name, "mon_fsid": FSID}
    tell(world, images=None, seed_addresses=None, vm_macs=None)
    world.groups["vms"] = ["h", "i", "new"]
    plan = world.plan()
    assert {vm: record["lan"] for vm, record in plan["leases"]["vms"].items()} == before
    assert (plan["leases"]["waiting"], plan["vms"]["new"]["address"]) == (["new"], None)


def test_a_new_cluster_takes_the_addresses_from_the_backup(world: Any) -> None:
    pool(world)
    saved = {vm: f"192.0.2.{150 + number}" for number, vm in enumerate("bcdefghij")}
    world.facts["node2"]["pool_addresses"] = {vm: {"lan": address} for vm, address in saved.items()}
    assert run(world, "a", *saved) == saved | {"a": "192.0.2.159"}


@pytest.mark.parametrize(
    ("written", "sentence"),
    [
        ("192.0.2.100-199", "'192.0.2.100-199' is not a range; write both ends in full"),
        ("192.0.2.199-192.0.2.100", "did you mean 192.0.2.100-192.0.2.199?"),
        ("192.0.2.200-192.0.3.9", "is not inside 192.0.2.0/24, the network of lan"),
        ("2001:db8::/64", "is not inside 192.0.2.0/24"),
        ("192.0.2.130/25", "has host bits set"),
        (True, "'True' is not a network"),
        (100, "'100' is not a network"),
        ({"from": "192.0.2.100"}, "is not a network"),
    ],
)
def test_an_invalid_pool_is_refused(world: Any, written: Any, sentence: str) -> None:
    pool(world, written)
    world.groups["vms"].append("new")
    (error,) = world.errors()
    assert error.startswith("network_bridges.lan.pool: ")
    assert sentence in error


def test_a_pool_needs_one_known_network(world: Any) -> None:
    pool(world, addresses=POOL)
    world.hosts["node2"]["network_bridges"] = {"lan": {"ports": ["eno1"], "pool": "192.0.2.9"}}
    assert "pool differs between node1 and node2" in world.errors()[0]
    del world.hosts["node2"]["network_bridges"]
    world.nodes["network_bridges"] = {"lan": {"ports": ["eno1"]}, "dmz": {"addresses": [], "pool": POOL}}
    assert "the network of dmz is unknown; set network_bridges.dmz.cidr" in world.errors()[0]


@pytest.mark.parametrize(
    ("nic", "more", "reason"),
    [
        ({"network": "blue"}, {}, "blue has none"),
        ({"network": "lan", "vlan": 7}, {}, "the pool of lan is not for its VLANs"),
        ({"network": "lan"}, {"vm_image": "", "vm_disks": [{"size": "1GiB"}]}, "only cloud-init"),
    ],
)
def test_where_a_pool_can_not_be_used(world: Any, nic: dict[str, Any], more: dict[str, Any], reason: str) -> None:
    pool(world, vlan_aware=True)
    world.nodes["network_overlays"] = {"blue": {"vni": 1}}
    world.groups["vms"], world.hosts["new"] = ["new"], {"vm_nics": [nic], **more}
    assert world.plan()["leases"] is None
    nic["address"] = "pool"
    (error,) = world.errors()
    assert error.startswith(f"new: vm_nics[0].address can't be pool: {reason}")
