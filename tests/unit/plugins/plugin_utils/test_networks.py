"""Bonds, VLANs and packet sizes: the plan, and one sentence for each mistake."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.plugin_utils.cluster import networks
from ansible_collections.cairn.hci.plugins.plugin_utils.common.schema import Problems

from .conftest import domain

NODES = "node1, node2, node3: "
BOND: dict[str, Any] = {"ports": ["eno1", "eno3"]}
TRUNK = {"eno1.10": 10, "san": 20}
GUESTS = {"interface": "eno4", "vlan": 30}
MODES = "active-backup, 802.3ad, balance-xor, balance-rr, balance-tlb, balance-alb, broadcast"


@pytest.fixture
def bonded(world: Any) -> Any:
    """The world with the bridge lan on a bond of two interfaces, and a fourth interface."""
    for place, one in enumerate(world.facts.values(), 1):
        for number in (3, 4):
            spare = {"name": f"eno{number}", "mac": f"52:54:00:00:0{number}:0{place}", "addresses": []}
            one["interfaces"].append(one["interfaces"][1] | spare)
    world.nodes["network_bonds"] = {"bond0": dict(BOND)}
    world.nodes["network_bridges"] = {"lan": {"ports": ["bond0"]}}
    return world


def test_a_bond_below_a_bridge(bonded: Any) -> None:
    node = bonded.plan()["nodes"]["node2"]
    given = {"mode": "active-backup", "miimon": 100}
    assert node["bonds"] == [{"name": "bond0", "type": "bond", "ports": ["eno1", "eno3"], "bond": given}]
    assert node["bridges"] == [{"name": "lan", "ports": ["bond0"], "vlan_aware": False}]


def test_a_bond_for_storage(bonded: Any) -> None:
    bonded.nodes["network_bridges"] = {"lan": {"ports": ["eno1"]}}
    bonded.nodes["network_bonds"] = {"fast": {"ports": ["eno2", "eno3"], "mode": "802.3ad", "lacp_rate": "fast"}}
    bonded.nodes["network_storage"] |= {"interface": "fast", "mtu": 9000}
    node = bonded.plan()["nodes"]["node1"]
    (bond,) = node["bonds"]
    assert (bond["addresses"], bond["mtu"]) == (["keep", "10.10.0.1/24"], 9000)
    assert bond["bond"] == {"mode": "802.3ad", "miimon": 100, "lacp_rate": "fast"}
    assert node["interfaces"] == []


@pytest.mark.parametrize("place", ["network_bonds.bond0", "network_bridges.lan"])
def test_a_bond_and_its_bridge_have_one_mtu(bonded: Any, place: str) -> None:
    variable, name = place.split(".")
    bonded.nodes[variable][name]["mtu"] = 9000
    node = bonded.plan()["nodes"]["node1"]
    assert (node["bonds"][0]["mtu"], node["bridges"][0]["mtu"]) == (9000, 9000)


def test_the_guests_of_a_bridge_on_a_bond_have_the_addresses_of_its_interface(bonded: Any) -> None:
    bonded.nodes["network_bonds"]["bond0"]["ports"] = ["eno3", "eno1"]
    assert bonded.plan()["vms"]["web1"]["address"] == "192.0.2.101"


def test_storage_in_a_vlan_of_the_only_interface(world: Any) -> None:
    world.nodes["network_bridges"] = {"lan": {"ports": ["eno1"], "vlan_aware": True}}
    world.nodes["network_vlans"] = {"san": {"interface": "lan", "vlan": 20}}
    world.nodes["network_storage"]["interface"] = "san"
    node = world.plan()["nodes"]["node2"]
    vlan = {"id": 20, "interface": "lan"}
    assert node["vlans"] == [{"name": "san", "type": "vlan", "vlan": vlan, "addresses": ["keep", "10.10.0.2/24"]}]
    assert node["interfaces"] == []


def test_the_old_interface_of_storage_is_in_the_plan(world: Any) -> None:
    world.facts["node2"]["interfaces"].append(
        {**world.facts["node2"]["interfaces"][1], "name": "eno3", "mac": "52:54:00:00:03:02"}
    )
    world.facts["node2"]["interfaces"][2]["addresses"] = ["10.10.0.2/24"]
    world.hosts["node2"]["network_storage_address"] = "10.10.0.2"
    assert [link["name"] for link in world.plan()["nodes"]["node2"]["interfaces"]] == ["eno2", "eno3"]


def test_a_port_gives_its_storage_address_to_its_bridge(world: Any) -> None:
    world.nodes["network_storage"] = {"interface": "lan", "cidr": "192.0.2.0/24"}
    world.nodes["network_bridges"] = {"lan": {"ports": ["eno1"], "cidr": "192.0.2.0/24"}}
    node = world.plan()["nodes"]["node2"]
    assert node["storage_ip"] == "192.0.2.12"
    assert ([link["name"] for link in node["bridges"]], node["interfaces"]) == (["lan"], [])


def test_an_interface_has_room_for_its_vlans(world: Any) -> None:
    for one in world.facts.values():
        management = one["interfaces"][0]
        one["interfaces"] += [management | {"name": "eno1.10", "kind": "vlan"}]
        one["interfaces"][0] = management | {"addresses": []}
        one["routes"][0]["interface"] = "eno1.10"
    world.nodes["network_bridges"] = {"lan": {"ports": ["eno1.10"]}}
    world.nodes["network_vlans"] = {name: {"interface": "eno1", "vlan": tag} for name, tag in TRUNK.items()}
    world.nodes["network_storage"] |= {"interface": "san", "mtu": 9000}
    node = world.plan()["nodes"]["node1"]
    assert node["interfaces"] == [{"name": "eno1", "type": "interface", "mtu": 9000}]
    assert {one["name"]: one.get("mtu") for one in node["vlans"]} == {"eno1.10": None, "san": 9000}


CASES: dict[str, tuple[dict[str, Any], str]] = {
    "missing port": (
        {"network_bonds": {"bond0": {"ports": ["eno1", "eno9"]}}},
        "network_bonds.bond0.ports: there is no interface eno9; the node has eno1, eno2, eno3, eno4.",
    ),
    "port of two bonds": (
        {"network_bonds": {"bond0": BOND, "bond1": {"ports": ["eno3", "eno4"]}}},
        "network_bonds: eno3 is a port of bond0 and of bond1; remove it from one.",
    ),
    "port of a bridge, too": (
        {"network_bridges": {"lan": {"ports": ["bond0"]}, "dmz": {"ports": ["eno3"]}}},
        "network_bonds: eno3 is a port of dmz and of bond0; remove it from one.",
    ),
    "port twice": (
        {"network_bonds": {"bond0": {"ports": ["eno1", "eno1"]}}},
        "network_bonds.bond0: port eno1 is listed twice; list it once.",
    ),
    "no port": (
        {"network_bonds": {"bond0": {"ports": []}}},
        "network_bonds.bond0: a bond needs at least one port; add it to ports.",
    ),
    "ports forgotten": ({"network_bonds": {"bond0": {"mode": "802.3ad"}}}, "network_bonds.bond0.ports is missing."),
    "mode": (
        {"network_bonds": {"bond0": BOND | {"mode": "lacp"}}},
        f"network_bonds.bond0.mode is 'lacp'; choose one of {MODES}.",
    ),
    "miimon": (
        {"network_bonds": {"bond0": BOND | {"miimon": 0}}},
        "network_bonds.bond0.miimon is 0; it must be from 10 to 10000.",
    ),
    "primary elsewhere": (
        {"network_bonds": {"bond0": BOND | {"primary": "eno4"}}},
        "network_bonds.bond0: primary eno4 is not one of its ports; choose from eno1, eno3.",
    ),
    "option of another mode": (
        {"network_bonds": {"bond0": BOND | {"lacp_rate": "fast"}}},
        "network_bonds.bond0: lacp_rate has no effect in mode active-backup; remove it, or use mode 802.3ad.",
    ),
    "bond of a bond": (
        {"network_bonds": {"bond0": BOND, "bond1": {"ports": ["bond0"]}}, "network_bridges": {"lan": {}}},
        "network_bonds.bond1.ports: bond0 is a bond or bridge, but a bond can only join interfaces; remove it.",
    ),
    "name of a bridge": (
        {"network_bonds": {"lan": BOND}, "network_bridges": {"lan": {"ports": ["eno4"]}}},
        "lan is in network_bridges and in network_bonds; rename one of them.",
    ),
    "long name": (
        {"network_bonds": {"b" * 16: BOND}, "network_bridges": {"lan": {"ports": ["eno4"]}}},
        f"'{'b' * 16}' is not a valid name for a bond; use at most 15 letters and digits.",
    ),
    "storage on its port": (
        {"network_storage": {"interface": "eno3", "cidr": "10.10.0.0/24"}},
        "network_storage.interface eno3 is a port of the bond bond0; use the bond instead.",
    ),
    "two MTUs": (
        {
            "network_bonds": {"bond0": BOND | {"mtu": 1500}},
            "network_bridges": {"lan": {"ports": ["bond0"], "mtu": 9000}},
        },
        "network_bonds.bond0.mtu is 1500, but network_bridges.lan.mtu is 9000; remove the bond's.",
    ),
    "MTU of the bond": (
        {"network_bonds": {"bond0": {"ports": ["eno1"], "mtu": 9500}}},
        "network_bonds.bond0.ports: eno1 does not support an MTU of 9500; set mtu to at most 9216.",
    ),
    "MTU of the bridge on the bond": (
        {
            "network_bonds": {"bond0": {"ports": ["eno3"]}},
            "network_bridges": {"lan": {"ports": ["bond0"], "mtu": 9500}},
        },
        "network_bonds.bond0.ports: eno3 does not support an MTU of 9500; set mtu to at most 9216.",
    ),
    "VLAN of a port": (
        {"network_vlans": {"san": {"interface": "eno3", "vlan": 20}}},
        "network_vlans.san.interface eno3 is a port of the bond bond0; use the bond instead.",
    ),
    "VLAN twice": (
        {"network_vlans": {"blue": GUESTS, "red": GUESTS}},
        "network_vlans.red: blue is VLAN 30 of eno4, too; remove one of them.",
    ),
    "VLAN of a VLAN": (
        {"network_vlans": {"blue": GUESTS, "red": {"interface": "blue", "vlan": 7}}},
        "network_vlans.red.interface: blue is a VLAN, too; use its interface, eno4.",
    ),
    "VLAN of an overlay": (
        {"network_overlays": {"blue": {"vni": 7}}, "network_vlans": {"red": {"interface": "blue", "vlan": 7}}},
        "network_vlans.red.interface: blue is an overlay; use an interface, bond or bridge.",
    ),
    "VLAN of a missing interface": (
        {"network_vlans": {"blue": GUESTS | {"interface": "eno9"}}},
        "network_vlans.blue.interface: there is no interface eno9; the node has eno1, eno2, eno3, eno4.",
    ),
    "VLAN ID": (
        {"network_vlans": {"blue": GUESTS | {"vlan": 4095}}},
        "network_vlans.blue.vlan is 4095; it must be from 1 to 4094.",
    ),
    "VLAN in a bond": (
        {"network_vlans": {"blue": GUESTS}, "network_bonds": {"bond0": BOND, "bond1": {"ports": ["blue"]}}},
        "network_bonds.bond1.ports: blue is a VLAN, but a bond can only join interfaces; put the VLAN on the bond.",
    ),
    "MTU of a VLAN": (
        {
            "network_vlans": {"san": {"interface": "lan", "vlan": 20}},
            "network_storage": {"interface": "san", "cidr": "10.10.0.0/24", "mtu": 9000},
        },
        "network_vlans.san: its MTU of 9000 is too large for lan, which has 1500; set the mtu of lan, too.",
    ),
    "MTU of the storage network": (
        {"network_storage": {"interface": "eno2", "cidr": "10.10.0.0/24", "mtu": 9500}},
        "network_storage.interface: eno2 does not support an MTU of 9500; set mtu to at most 9216.",
    ),
}


@pytest.mark.parametrize("case", CASES)
def test_one_sentence(bonded: Any, case: str) -> None:
    changes, sentence = CASES[case]
    bonded.nodes |= changes
    assert bonded.errors() == [NODES + sentence]


def test_a_vlan_out_of_range(world: Any) -> None:
    world.hosts["web1"]["vm_nics"] = [{"network": "lan", "vlan": 4095}]
    assert world.errors() == ["web1: vm_nics[0].vlan is 4095; it must be from 1 to 4094."]


def test_the_narrowest_node_counts(world: Any) -> None:
    world.nodes["network_bridges"] = {"lan": {"ports": ["eno1"], "mtu": 9000}}
    world.hosts["node2"]["network_bridges"] = {"lan": {"ports": ["eno1"], "mtu": 4000}}
    world.hosts["web1"]["vm_nics"] = [{"network": "lan", "mtu": 9000}]
    sentence = (
        "web1: vm_nics[0].mtu 9000 is too large: lan supports at most 4000 (lan of node2); lower it, or raise the "
        "mtu of the network."
    )
    assert world.errors() == [sentence]


def test_vms_are_warned_of_a_port_with_a_small_mtu(world):
    def warnings():
        problems = Problems()
        networks.check(world.inventory(), problems)
        return problems.warnings()

    assert warnings() == []
    next(one for one in world.facts["node2"]["interfaces"] if one["name"] == "eno1")["mtu"] = 1400
    (warning,) = warnings()
    assert "eno1 of node2 has the MTU 1400, so larger packets of VMs on lan are lost there; set mtu: 1400" in warning
    world.nodes["network_bridges"]["lan"]["mtu"] = 1400
    assert warnings() == []


def test_only_a_link_that_is_declared_absent_is_removed(world):
    world.facts["node1"]["bridges"] = ["dmz", "old"]
    assert world.plan()["nodes"]["node1"]["absent"] == []
    world.nodes["network_absent"] = ["dmz"]
    gone = {"name": "dmz", "type": "bridge", "state": "absent", "only_unused": True}
    assert world.plan()["nodes"]["node1"]["absent"] == [gone]


@pytest.mark.parametrize(
    ("name", "user"), [("lan", "network_bridges;"), ("eno1", "network_bridges.lan"), ("eno2", "network_storage")]
)
def test_a_link_is_not_both_absent_and_needed(world, name, user):
    world.nodes["network_absent"] = [name]
    assert f"network_absent has {name}, and so has {user}" in world.errors()[0]


@pytest.mark.parametrize(
    "facts", [{"bridge_vms": {"dmz": ["stray", "web1"]}}, {"domains": [domain("stray", active=False, bridges=["dmz"])]}]
)
def test_a_bridge_stays_for_a_stopped_vm_outside_the_inventory(world, facts):
    world.nodes["network_absent"] = ["dmz"]
    world.facts["node1"] |= facts | {"bridges": ["dmz"]}
    assert "dmz is used by stray, outside the inventory" in world.errors()[0]
