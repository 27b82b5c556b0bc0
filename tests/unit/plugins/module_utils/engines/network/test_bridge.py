"""Plans of bridges and plain links: current, wanted, changes."""

from __future__ import annotations

import re
from dataclasses import replace
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.engines.network import bridge, networkd, rollback
from ansible_collections.cairn.hci.plugins.module_utils.engines.network import change as network_change
from ansible_collections.cairn.hci.plugins.module_utils.engines.network import checks as network_checks
from ansible_collections.cairn.hci.plugins.module_utils.engines.network.state import NodeNetwork, Task

Object = dict[str, Any]
NONE, GONE = Task(), Task(leaving=frozenset({"lan"}))
MAC = "52:54:00:00:00:01"
INTERFACES = "auto eno1\niface eno1 inet static\n  address 192.0.2.11/24\n  gateway 192.0.2.1\n"


def link(name: str, *, kind: str | None = None, master: str | None = None, **more: Any) -> Object:
    data: Object = {
        "ifname": name,
        "mtu": 1500,
        "min_mtu": 68,
        "max_mtu": 9216,
        "address": MAC,
        "flags": ["UP"],
        "addr_info": [],
    }
    data |= {"linkinfo": {"info_kind": kind, "info_data": {}}} if kind else {}
    return data | ({"master": master} if master else {}) | more


def static(address: str) -> Object:
    ip, _slash, prefix = address.partition("/")
    return {"family": "inet6" if ":" in ip else "inet", "local": ip, "prefixlen": int(prefix), "scope": "global"}


def wanted(name: str = "lan", **options: Any) -> Object:
    keys = ("ports", "bond", "vlan", "vlan_aware", "mtu", "addresses", "gateway", "dns", "routes", "vxlan")
    return {"name": name, "type": "bridge", "state": "present"} | dict.fromkeys(keys) | options


ADDRESSES = [static("192.0.2.11/24"), static("2001:db8::11/64")]
DEFAULT = {"dst": "default", "gateway": "192.0.2.1"}
FRESH = NodeNetwork(
    host="node1",
    links={"lo": link("lo"), "eno1": link("eno1", addr_info=ADDRESSES), "eno2": link("eno2")},
    routes=[DEFAULT | {"dev": "eno1"}, {"dst": "10.0.0.0/8", "gateway": "192.0.2.9", "dev": "eno1"}],
    ifupdown={"/etc/network/interfaces": INTERFACES},
)


def converged(node: NodeNetwork, options: Object) -> NodeNetwork:
    """The node after `options` (complete) were applied."""
    name = options["name"]
    links = dict(node.links)
    if options["type"] != "interface":
        links[name] = link(name, kind=options["type"])
    for port in options["ports"]:
        links[port] = links[port] | {"master": name, "addr_info": []}
    mtu = options["mtu"] or 1500
    static_entries = [static(entry) for entry in options["addresses"] if entry not in networkd.WORDS]
    links[name] = links[name] | {"addr_info": static_entries, "mtu": mtu}
    routes = [{"dst": "default", "gateway": ip, "dev": name, "protocol": "static"} for ip in options["gateway"]]
    routes += [{"dst": r["to"], "gateway": r["via"], "dev": name, "protocol": "static"} for r in options["routes"]]
    return replace(node, links=links, routes=routes, files=networkd.network_files(options))


def plan(node: NodeNetwork, item: Object) -> dict[str, tuple[Any, Any]]:
    full = item if item["state"] == "absent" else bridge.complete(node, item, NONE)
    changes = bridge.plan(node, bridge.to_dict(node, item["name"]), full)
    return {change.field: (change.before, change.after) for change in changes}


LAN = bridge.complete(FRESH, wanted(ports=["eno1"]), NONE)
READY = converged(FRESH, LAN)


def test_a_new_bridge_takes_everything_from_its_port() -> None:
    assert LAN["addresses"] == ["192.0.2.11/24", "2001:db8::11/64"]
    assert LAN["gateway"] == ["192.0.2.1"]
    assert LAN["routes"] == [{"to": "10.0.0.0/8", "via": "192.0.2.9"}]
    assert LAN["mac"] == MAC
    assert plan(FRESH, wanted(ports=["eno1"])).keys() == {"type", "ports", "addresses", "gateway", "routes"}


@pytest.mark.parametrize(
    ("options", "changes"),
    [
        ({"ports": ["eno1"]}, {}),
        ({}, {}),
        ({"ports": ["eno1"], "addresses": ["keep"]}, {}),
        ({"mtu": 9000}, {"mtu": (1500, 9000)}),
        ({"addresses": []}, {"addresses", "gateway", "routes"}),
        ({"ports": ["eno1", "eno2"]}, {"ports": (["eno1"], ["eno1", "eno2"])}),
        ({"ports": []}, {"ports": (["eno1"], [])}),
        ({"vlan_aware": True}, {"vlan_aware": (False, True)}),
        ({"dns": ["192.0.2.53"]}, {"dns": ([], ["192.0.2.53"])}),
        ({"gateway": ["192.0.2.2"]}, {"gateway": (["192.0.2.1"], ["192.0.2.2"])}),
        ({"state": "absent"}, {"state": ("present", "absent")}),
    ],
)
def test_plans_of_a_bridge_that_is_there(options: Object, changes: Any) -> None:
    found = plan(READY, wanted(**options))
    assert (found if isinstance(changes, dict) else found.keys()) == changes


@pytest.mark.parametrize(
    ("node", "item", "used"),
    [
        (READY, wanted(mtu=9000), True),
        (READY, wanted("dmz", ports=["eno2"], addresses=[]), False),
        (READY, wanted("aux", ports=[], addresses=[]), False),
        (READY, wanted("blue", addresses=[], vxlan={"id": 7, "local": "10.0.0.1", "remotes": [], "port": 4789}), False),
        (FRESH, wanted(ports=["eno1"]), True),
        (FRESH, wanted("eno2", type="interface", addresses=["10.0.0.1/24"]), False),
    ],
)
def test_whether_a_change_interrupts_anything(node: NodeNetwork, item: Object, used: bool) -> None:
    full = bridge.complete(node, item, NONE)
    changes = bridge.plan(node, bridge.to_dict(node, item["name"]), full)
    assert changes
    assert bridge.interrupts(node, full, changes) is used


@pytest.mark.parametrize("name", ["lan", "eno9"])
def test_what_is_not_there_need_not_be_removed(name: str) -> None:
    assert plan(FRESH, wanted(name, state="absent")) == {}


def test_a_bridge_without_its_files_is_persisted() -> None:
    assert plan(replace(READY, files={}), wanted(ports=["eno1"])) == {"persisted": (False, True)}


def test_a_file_that_was_edited_is_written_again() -> None:
    path = networkd.path("lan", "netdev")
    edited = replace(READY, files=READY.files | {path: READY.files[path].replace("STP=no", "STP=yes")})
    assert plan(edited, wanted(ports=["eno1"])) == {"persisted": (False, True)}


def test_a_port_that_fell_off_is_put_back() -> None:
    loose = replace(READY, links=READY.links | {"eno1": link("eno1")})
    assert plan(loose, wanted(ports=["eno1"])) == {"ports": ([], ["eno1"])}


def test_taps_and_virtual_addresses_of_others_are_ignored() -> None:
    links = READY.links | {"vnet0": link("vnet0", kind="tun", master="lan")}
    links["lan"] = links["lan"] | {"addr_info": [*links["lan"]["addr_info"], static("192.0.2.100/32")]}
    node = replace(READY, links=links)
    assert plan(node, wanted(ports=["eno1"])) == {}
    assert (bridge.to_dict(node, "lan") or {})["guests"] == ["vnet0"]


def test_a_change_without_confirmation_is_made_again() -> None:
    assert plan(replace(READY, pending=True), wanted(ports=["eno1"])) == {"unconfirmed": (True, False)}


@pytest.mark.parametrize(
    ("given", "kept", "expected"),
    [
        (None, ["dhcp"], ["dhcp"]),
        ([], ["192.0.2.1/24"], []),
        (["keep", "10.0.0.1/24"], ["192.0.2.1/24"], ["192.0.2.1/24", "10.0.0.1/24"]),
        (["keep", "10.0.0.1/24"], ["10.0.0.9/24"], ["10.0.0.1/24"]),
        (["keep", "10.0.0.1/24"], ["10.0.0.1/24"], ["10.0.0.1/24"]),
        (["10.0.0.1/24", "auto", "dhcp"], [], ["dhcp", "auto", "10.0.0.1/24"]),
    ],
)
def test_addresses_given_and_kept(given: list[str] | None, kept: list[str], expected: list[str]) -> None:
    assert bridge.merged(given, kept) == expected


def test_an_address_belongs_to_one_link() -> None:
    """The storage network moves from the bridge to a card of its own."""
    before = bridge.complete(FRESH, wanted(ports=["eno1"], addresses=["keep", "10.10.0.1/24"]), NONE)
    items = [wanted(ports=["eno1"]), wanted("eno2", type="interface", addresses=["keep", "10.10.0.1/24"])]
    lan, card = (bridge.complete(converged(FRESH, before), item, Task.of(items)) for item in items)
    assert (lan["addresses"], card["addresses"]) == (LAN["addresses"], ["10.10.0.1/24"])


def test_a_lease_is_taken_over_as_dhcp_with_its_gateway() -> None:
    lease = static("192.0.2.11/24") | {"dynamic": True}
    node = replace(FRESH, links=FRESH.links | {"eno1": link("eno1", addr_info=[lease])}, ifupdown={})
    full = bridge.complete(node, wanted(ports=["eno1"]), NONE)
    assert (full["addresses"], full["gateway"]) == (["dhcp"], [])


def test_a_renamed_bridge_has_what_the_old_one_had() -> None:
    full = bridge.complete(READY, wanted("net0", ports=["eno1"]), GONE)
    assert full["addresses"] == LAN["addresses"]
    assert full["gateway"] == ["192.0.2.1"]


BAD: dict[str, tuple[Object, str]] = {
    "missing port": ({"ports": ["eno7"]}, "port eno7 does not exist; the node has eno1, eno2"),
    "port elsewhere": ({"name": "net0", "ports": ["eno1"]}, "port eno1 already belongs to lan"),
    "bridge as port": ({"name": "net0", "ports": ["lan"]}, "port lan is itself a bridge"),
    "name of a link": ({"name": "eno2"}, "eno2 is already an interface"),
    "long name": ({"name": "a" * 16}, "1 to 15 characters"),
    "mtu": ({"ports": ["eno1"], "mtu": 65000}, "MTU 65000 is out of range for lan (68 to 9216 bytes)"),
    "address": ({"addresses": ["192.0.2.1"]}, "address '192.0.2.1' is invalid; use dhcp"),
    "gateway": ({"gateway": ["gw"]}, "gateway 'gw' is not an IP address"),
    "vlan": ({"vlan_aware": True}, "CONFIG_BRIDGE_VLAN_FILTERING"),
    "interface": ({"name": "eno7", "type": "interface"}, "there is no interface eno7; the node has eno1, eno2, lan"),
    "enslaved": ({"name": "eno1", "type": "interface"}, "it is a port of lan"),
    "vni": ({"vxlan": {"id": 2**24, "local": "10.0.0.1", "remotes": [], "port": 4789}}, "use 1 to 16777215"),
    "route": ({"routes": [{"to": "10.0.0.0", "via": None}]}, "needs a network"),
}


@pytest.mark.parametrize("case", BAD)
def test_bad_options_are_one_sentence_each(case: str) -> None:
    options, message = BAD[case]
    item = wanted(**options)
    with pytest.raises(ResourceError) as caught:
        network_checks.check(replace(READY, vlan_filtering=False), item, NONE, set())
    assert message in str(caught.value)
    assert str(caught.value).startswith(f"node1: {item['type']} {item['name']}: ")


JOINED = wanted("bond0", type="bond", ports=["eno1", "eno2"])
TASK = [JOINED, wanted(ports=["bond0"])]


def bonded() -> tuple[NodeNetwork, list[Object]]:
    """A node whose bridge is on a bond, and the complete options of both."""
    task = Task.of(TASK)
    bond, lan = (bridge.complete(FRESH, item, task) for item in TASK)
    node = converged(converged(FRESH, bond), lan)
    data = {"mode": "active-backup", "miimon": 100, "xmit_hash_policy": "layer2", "ad_lacp_rate": "slow"}
    itself = link("bond0", kind="bond", master="lan") | {"linkinfo": {"info_kind": "bond", "info_data": data}}
    files = networkd.network_files(bond) | networkd.network_files(lan)
    return replace(node, links=node.links | {"bond0": itself}, files=files), [bond, lan]


def test_a_bridge_on_a_new_bond_has_what_the_interface_below_had() -> None:
    node, (bond, lan) = bonded()
    assert (bond["addresses"], bond["gateway"], bond["master"]) == ([], [], "lan")
    assert lan["addresses"] == LAN["addresses"]
    assert (lan["gateway"], lan["mac"], bond["mac"]) == (["192.0.2.1"], MAC, MAC)
    assert "Bridge=lan" in node.files[networkd.path("bond0", "network")]
    assert "Bond=bond0" in node.files[networkd.path("eno2", "network")]


@pytest.mark.parametrize(
    ("options", "changes"),
    [
        ({}, set()),
        ({"ports": ["eno2"]}, {"ports"}),
        ({"bond": {"mode": "802.3ad", "miimon": 100}}, {"bond"}),
        ({"bond": {"mode": "active-backup", "miimon": 50}}, {"bond"}),
        ({"mtu": 9000}, {"mtu"}),
        ({"state": "absent"}, {"state"}),
    ],
)
def test_plans_of_a_bond_that_is_there(options: Object, changes: set[str]) -> None:
    node, _items = bonded()
    assert plan(node, wanted("bond0", type="bond", **options)).keys() == changes
    assert plan(node, wanted(ports=["bond0"])) == {}


def test_an_interface_goes_from_a_bridge_into_its_bond() -> None:
    task = Task.of(TASK)
    items = [bridge.complete(READY, item, task) for item in TASK]
    assert items[1]["addresses"] == LAN["addresses"]
    change = network_change.make_change(READY, items, task)
    assert change.created == {"bond0"}
    assert "Bond=bond0" in (change.files[networkd.path("eno1", "network")] or "")
    assert "link set dev eno1 master lan" in rollback.live_batch(READY, change)
    for item in TASK:
        network_checks.check(READY, item, task, network_checks.released(READY, TASK))


def test_another_mode_recreates_a_bond_and_the_rollback_restores_it() -> None:
    node, _items = bonded()
    item = wanted("bond0", type="bond", bond={"mode": "balance-xor", "miimon": 100})
    change = network_change.make_change(node, [bridge.complete(node, item, NONE)], NONE)
    assert "ip link delete dev bond0" in change.before
    script = network_change.apply_script(change, [], 1)
    assert "networkctl reconfigure eno1" in script
    assert "networkctl reconfigure bond0" not in script
    lines = rollback.live_batch(node, change)
    made = lines.index(
        f"link add name bond0 address {MAC} type bond mode active-backup miimon 100 xmit_hash_policy layer2"
    )
    assert lines.index("link delete dev bond0") < made < lines.index("link set dev eno1 down")


def test_a_bridge_and_its_bond_that_go_together_give_the_addresses_to_the_interface() -> None:
    node, _items = bonded()
    items = [wanted(state="absent"), wanted("bond0", type="bond", state="absent")]
    change = network_change.make_change(node, items, Task.of(items))
    assert "Address=192.0.2.11/24" in (change.files[networkd.path("eno1", "network")] or "")
    assert change.deleted == {"lan", "bond0"}


def test_a_bond_that_leaves_its_bridge_takes_the_address_of_storage() -> None:
    node, _items = bonded()
    items = [wanted("bond0", type="bond", addresses=["10.10.0.1/24"]), wanted(ports=[])]
    task = Task.of(items)
    change = network_change.make_change(node, [bridge.complete(node, item, task) for item in items], task)
    assert "Address=10.10.0.1/24" in (change.files[networkd.path("bond0", "network")] or "")


MADE_BY_IFUPDOWN = {
    "vlan as port": (wanted(ports=["eno1.10"]), "eno1.10 is a vlan created by /etc/network/interfaces; declare it in"),
    "vlan with addresses": (wanted("eno1.10", type="interface"), "declare it in network_vlans, and remove its stanza"),
    "bond as port": (wanted(ports=["bond0"]), "bond0 is a bond created by /etc/network/interfaces; declare it in"),
}


@pytest.mark.parametrize("case", MADE_BY_IFUPDOWN)
def test_a_link_that_would_not_be_there_after_the_next_start_is_refused(case: str) -> None:
    item, message = MADE_BY_IFUPDOWN[case]
    links = FRESH.links | {"eno1.10": link("eno1.10", kind="vlan"), "bond0": link("bond0", kind="bond")}
    text = "iface eno1.10 inet static\n  address 192.0.2.7/24\niface bond0 inet manual\n  bond-slaves eno1 eno2\n"
    node = replace(FRESH, links=links, ifupdown={"/etc/network/interfaces": text})
    with pytest.raises(ResourceError, match=re.escape(message)):
        network_checks.check(node, item, Task.of([item]), set())
    network_checks.check(replace(node, ifupdown={}), item, Task.of([item]), set())


BAD_BONDS: dict[str, tuple[Object, str]] = {
    "missing port": ({"ports": ["eno7"]}, "port eno7 does not exist; the node has bond0, eno1, eno2"),
    "no port": ({"ports": []}, "a bond needs at least one port"),
    "bridge as port": ({"name": "b1", "ports": ["lan"]}, "port lan is not a physical interface"),
    "bond as port": ({"name": "b1", "ports": ["bond0"]}, "port bond0 is not a physical interface"),
    "port elsewhere": ({"name": "b1", "ports": ["eno1"]}, "port eno1 already belongs to bond0"),
    "name of a bridge": ({"name": "lan"}, "lan is already a bridge; give the bond another name"),
    "address": ({"addresses": ["10.0.0.1/8"]}, "it is a port of lan; set its addresses there"),
    "primary": ({"ports": ["eno1"], "bond": {"primary": "eno2"}}, "primary eno2 is not one of its ports"),
    "lacp_rate": ({"bond": {"lacp_rate": "fast"}}, "lacp_rate has no effect in mode active-backup"),
    "vlan_aware": ({"vlan_aware": True}, "vlan_aware and vxlan are only for bridges"),
    "removal": ({"state": "absent"}, "can't be removed, because it is a port of lan; give lan other ports first"),
}


@pytest.mark.parametrize("case", BAD_BONDS)
def test_bad_bonds_are_one_sentence_each(case: str) -> None:
    options, message = BAD_BONDS[case]
    node, _items = bonded()
    item = wanted(**{"name": "bond0", "type": "bond"} | options)
    with pytest.raises(ResourceError) as caught:
        network_checks.check(node, item, Task.of([item]), set())
    assert message in str(caught.value)
    assert str(caught.value).startswith(f"node1: bond {item['name']}: ")


SAN = wanted("san", type="vlan", vlan={"id": 20, "interface": "lan"}, addresses=["10.10.0.1/24"])


def tagged() -> NodeNetwork:
    """A node whose bridge lan has a VLAN."""
    full = bridge.complete(READY, SAN, NONE)
    node = converged(READY, full)
    itself = {"link": "lan", "linkinfo": {"info_kind": "vlan", "info_data": {"id": 20}}}
    links = node.links | {"san": node.links["san"] | itself}
    return replace(node, links=links, routes=READY.routes, files=READY.files | node.files)


@pytest.mark.parametrize(
    ("options", "changes"),
    [
        ({}, set()),
        ({"vlan": None, "addresses": None}, set()),
        ({"mtu": 1400}, {"mtu"}),
        ({"vlan": {"id": 21, "interface": "lan"}}, {"vlan"}),
        ({"state": "absent"}, {"state"}),
    ],
)
def test_plans_of_a_vlan(options: Object, changes: set[str]) -> None:
    assert plan(READY, SAN).keys() == {"type", "addresses", "vlan"}
    assert plan(tagged(), SAN | options).keys() == changes
    assert plan(tagged(), wanted(ports=["eno1"])) == {}


def test_a_new_vlan_takes_nothing_from_the_link_below_but_may_interrupt_it() -> None:
    item = SAN | {"addresses": None}
    full = bridge.complete(READY, item, NONE)
    assert (full["addresses"], full["gateway"], full["mac"]) == ([], [], None)
    assert bridge.interrupts(READY, full, bridge.plan(READY, None, full))


@pytest.mark.parametrize("aware", [False, True])
def test_a_vlan_aware_bridge_is_a_member_of_its_own_vlans(aware: bool) -> None:
    task = Task.of([wanted(ports=["eno1"], vlan_aware=aware), SAN])
    assert bridge.complete(READY, SAN, task)["filtered"] is aware


def test_another_id_recreates_a_vlan_and_the_rollback_restores_it() -> None:
    node, item = tagged(), SAN | {"vlan": {"id": 21, "interface": "lan"}}
    change = network_change.make_change(node, [bridge.complete(node, item, NONE)], NONE)
    assert change.before == ["ip link delete dev san", "ip link add link lan name san type vlan id 21"]
    lines = rollback.live_batch(node, change)
    assert lines.index("link delete dev san") < lines.index("link add link lan name san type vlan id 20")


def test_a_removed_vlan_leaves_no_file() -> None:
    node = tagged()
    change = network_change.make_change(node, [SAN | {"state": "absent"}], NONE)
    assert change.deleted == {"san"}
    assert {path for path, text in change.files.items() if text is None} == {
        *(networkd.path("san", kind) for kind in ("netdev", "network")),
        networkd.vlan_path("lan", "san"),
    }


BAD_VLANS: dict[str, tuple[Object, str]] = {
    "no options": ({"vlan": None}, "set its ID and the link below it, such as vlan: {id: 20, interface: eno1}"),
    "id": ({"vlan": {"id": 4095, "interface": "lan"}}, "ID 4095 is out of range; use 1 to 4094"),
    "missing link": ({"vlan": {"id": 7, "interface": "eno7"}}, "there is no interface eno7; the node has eno1"),
    "port": ({"vlan": {"id": 7, "interface": "eno1"}}, "eno1 is a port of lan; use lan instead"),
    "unknown link": ({"vlan": {"id": 7, "interface": "eno2"}}, "eno2 is not configured by this module yet; add it"),
    "vlan of a vlan": ({"vlan": {"id": 7, "interface": "san"}}, "san is a VLAN, too; use the link below it"),
    "there already": ({}, "VLAN 20 of lan is there already, as san; use that name"),
    "mtu": ({"mtu": 9000}, "its MTU of 9000 is larger than that of lan, 1500; raise that one, too"),
    "name of a bridge": ({"name": "lan"}, "lan is already a bridge; give the vlan another name"),
    "ports": ({"ports": ["eno2"]}, "ports, vlan_aware and vxlan are only for bridges"),
}


@pytest.mark.parametrize("case", BAD_VLANS)
def test_bad_vlans_are_one_sentence_each(case: str) -> None:
    options, message = BAD_VLANS[case]
    item = SAN | {"name": "new"} | options
    with pytest.raises(ResourceError) as caught:
        network_checks.check(tagged(), item, Task.of([item]), set())
    assert message in str(caught.value)
    assert all(line.startswith(f"node1: vlan {item['name']}: ") for line in str(caught.value).splitlines())


def test_a_link_with_a_vlan_is_not_removed() -> None:
    with pytest.raises(ResourceError, match="can't be removed, because it carries san; remove that first"):
        network_checks.check(tagged(), wanted(state="absent"), GONE, set())
    both = [wanted(state="absent"), SAN | {"state": "absent"}]
    network_checks.check(tagged(), both[0], Task.of(both), set())


def test_a_vlan_is_not_removed_while_it_is_an_uplink() -> None:
    node = tagged()
    node = replace(node, links=node.links | {"san": node.links["san"] | {"master": "dmz"}})
    with pytest.raises(ResourceError, match="can't be removed, because it is a port of dmz"):
        network_checks.check(node, SAN | {"state": "absent"}, NONE, set())


def test_a_kernel_without_vlans_is_refused() -> None:
    with pytest.raises(ResourceError, match="CONFIG_VLAN_8021Q"):
        network_checks.check(replace(READY, vlans=False), SAN, Task.of([SAN]), set())


def test_what_we_created_must_stay_declared() -> None:
    node = tagged()
    with pytest.raises(ResourceError, match="it is a vlan; declare it in network_vlans, or set type: vlan"):
        network_checks.check(node, wanted("san", type="interface"), NONE, set())


def test_an_upgrade_notes_the_addresses_of_the_cards_without_touching_the_network() -> None:
    node = replace(READY, cards={"eno1": MAC, "eno2": "52:54:00:00:00:02"})
    full = bridge.complete(node, wanted(ports=["eno1"]), NONE)
    changes = bridge.plan(node, bridge.to_dict(node, "lan"), full)
    assert [change.field for change in changes] == ["persisted"]
    assert bridge.harmless(node, full)
    assert not bridge.interrupts(node, full, changes)
    change = network_change.make_change(node, [full], NONE)
    assert (change.links, change.before, change.reconfigured) == (set(), [], set())
    assert all(networkd.waits(path) for path in change.files)
    noted = replace(node, files=READY.files | {path: text or "" for path, text in change.files.items()})
    assert plan(noted, wanted(ports=["eno1"])) == {}
    replaced = replace(noted, cards={"eno1": "52:54:00:00:00:09"})
    assert plan(replaced, wanted(ports=["eno1"])) == {"persisted": (False, True)}


def test_a_card_has_only_its_present_name_at_the_next_boot() -> None:
    node = replace(READY, cards={"eno1": MAC}, files=READY.files | networkd.card_files({"enp3s0": MAC}))
    change = network_change.make_change(node, [bridge.complete(node, wanted(ports=["eno1"]), NONE)], NONE)
    assert change.files == {networkd.card_path("enp3s0"): None} | networkd.card_files({"eno1": MAC})


def test_a_name_is_given_up_when_a_second_card_has_the_same_address() -> None:
    cards = {"eno1": MAC, "eno9": MAC}
    node = replace(READY, cards=cards, files=READY.files | networkd.card_files({"eno1": MAC}))
    change = network_change.make_change(node, [bridge.complete(node, wanted(ports=["eno1"]), NONE)], NONE)
    assert change.files == {networkd.card_path("eno1"): None}


@pytest.mark.parametrize("cards", [{"eno1": MAC, "eno2": MAC}, {"eth0": MAC}])
def test_which_names_are_not_kept(cards: dict[str, str]) -> None:
    node = replace(READY, cards=cards)
    assert bridge.cards(node, list(cards)) == {}


def test_routes_that_were_added_to_another_table_after_the_takeover_are_refused() -> None:
    node = replace(READY, routes=[DEFAULT | {"dev": "lan", "table": "100"}])
    with pytest.raises(ResourceError, match=r"lan has routes in table 100, .*05-cairn-lan.network.d/policy.conf"):
        network_checks.policy(node, wanted(ports=["eno1"]))
    network_checks.policy(replace(FRESH, routes=[DEFAULT | {"dev": "eno1", "table": "100"}]), wanted(ports=["eno1"]))


def test_networkmanager_is_refused() -> None:
    with pytest.raises(ResourceError, match="NetworkManager is running"):
        network_checks.check(replace(FRESH, network_manager=True), wanted(ports=["eno1"]), NONE, set())


def test_a_gateway_out_of_reach_is_a_typing_error() -> None:
    full = bridge.complete(FRESH, wanted(ports=["eno1"], addresses=["192.0.2.11/24"], gateway=["192.0.3.1"]), NONE)
    with pytest.raises(ResourceError, match=r"gateway 192\.0\.3\.1 is outside"):
        network_checks.check_complete(FRESH, full)


def test_a_bridge_with_a_guest_is_not_removed() -> None:
    node = replace(READY, links=READY.links | {"vnet0": link("vnet0", kind="tun", master="lan")})
    with pytest.raises(ResourceError, match="can't be removed, because it is used by vnet0"):
        network_checks.check(node, wanted(state="absent"), NONE, set())


def test_a_port_has_one_bridge() -> None:
    with pytest.raises(ResourceError, match="port eno1 also belongs to lan"):
        network_checks.check_ports([wanted(ports=["eno1"]), wanted("net0", ports=["eno1"])])


def test_taking_over_silences_ifupdown_and_empties_the_port() -> None:
    change = network_change.make_change(FRESH, [LAN], NONE)
    assert "#cairn.hci# iface eno1 inet static" in (change.files["/etc/network/interfaces"] or "")
    assert "ip address flush dev eno1 scope global" in change.before
    assert change.created == {"lan"}


def test_a_removed_bridge_gives_its_addresses_back() -> None:
    change = network_change.make_change(READY, [wanted(state="absent")], GONE)
    assert change.files[networkd.path("lan", "network")] is None
    assert "Address=192.0.2.11/24" in (change.files[networkd.path("eno1", "network")] or "")
    assert change.deleted == {"lan"}
    both = network_change.make_change(READY, [wanted(state="absent")], Task(leaving=frozenset({"lan", "eno1"})))
    assert both.files[networkd.path("eno1", "network")] is None


def test_the_rollback_restores_addresses_before_the_routes_that_need_them() -> None:
    change = network_change.make_change(FRESH, [LAN], NONE)
    lines = rollback.live_batch(FRESH, change)
    assert lines[0] == "link set dev eno1 nomaster"
    address, default = "address replace 192.0.2.11/24 dev eno1", "route replace default via 192.0.2.1 dev eno1"
    assert lines.index(address) < lines.index(default)


def test_the_rollback_of_a_boot_touches_files_only() -> None:
    change = network_change.make_change(FRESH, [LAN], NONE)
    copies = {"/etc/network/interfaces": "/state/pending/file.0", "/new": None}
    commands = rollback.restore_live(FRESH, change, rollback.Saved("/state", {}, False))
    script = rollback.restore_script("/state", copies, commands)
    files, live = script.split("!= boot ]; then", 1)
    assert "cp -a /state/pending/file.0 /etc/network/interfaces" in files
    assert "rm -f /new" in files
    assert "ip " not in files.replace("ip netns", "")
    assert "ip link delete lan" in live


def test_a_renamed_overlay_does_not_take_the_tunnel_from_its_vms() -> None:
    node = replace(FRESH, links=FRESH.links | {"vxlan100": {"master": "blue"}})
    item = wanted("green", vxlan={"id": 100, "local": "10.10.0.1", "remotes": ["10.10.0.2"], "port": 4789})
    with pytest.raises(ResourceError, match="VNI 100 already belongs to blue"):
        network_checks.check(node, item, Task.of([item]), set())


@pytest.mark.parametrize(
    ("evpn", "flood", "changes"),
    [(True, [2, 250], False), (False, [2, 250], True), (True, [250], True), (False, [2], False)],
)
def test_only_an_overlay_with_evpn_keeps_other_entries_of_its_flood_list(evpn, flood, changes) -> None:
    tunnel = {"id": 100, "local": "10.10.0.1", "port": 4789}
    item = wanted("blue", ports=[], addresses=[], vxlan=tunnel | {"remotes": ["10.10.0.2"], "evpn": evpn})
    node = converged(FRESH, bridge.complete(FRESH, item, NONE))
    device = link("vxlan100", master="blue", linkinfo={"info_kind": "vxlan", "info_data": tunnel})
    entries = [{"ifname": "vxlan100", "dst": f"10.10.0.{number}"} for number in flood]
    node = replace(node, links=node.links | {"vxlan100": device}, flood=entries)
    assert bool(plan(node, item)) is changes
    assert bool(plan(node, wanted("blue"))) is changes


@pytest.mark.parametrize(
    ("before", "after", "deleted"), [(True, False, [3, 250]), (False, True, [3]), (True, True, [3])]
)
def test_the_entries_of_frr_only_go_with_evpn(before, after, deleted) -> None:
    def overlay(evpn, *numbers):
        tunnel = {"id": 100, "local": "10.10.0.1", "port": 4789, "remotes": [f"10.10.0.{one}" for one in numbers]}
        return wanted("blue", ports=[], addresses=[], vxlan=tunnel | {"evpn": evpn})

    node = converged(FRESH, bridge.complete(FRESH, overlay(before, 2, 3), NONE))
    data = {"id": 100, "local": "10.10.0.1", "port": 4789}
    device = link("vxlan100", master="blue", linkinfo={"info_kind": "vxlan", "info_data": data})
    entries = [{"ifname": "vxlan100", "dst": f"10.10.0.{number}"} for number in (2, 3, 250)]
    node, change = replace(node, links=node.links | {"vxlan100": device}, flood=entries), network_change.NetworkChange()
    network_change.rebuilt_vxlan(node, change, bridge.complete(node, overlay(after, 2), NONE))
    assert sorted(int(command.split()[-2].rpartition(".")[2]) for command in change.after) == deleted
