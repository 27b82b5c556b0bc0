"""EVPN: the plan, and one sentence for each mistake."""

from __future__ import annotations

import random
import struct
from contextlib import suppress

import pytest
from ansible_collections.cairn.hci.plugins.plugin_utils.guest_networks.bgp import is_route_target

SWITCH = {"address": "192.0.2.1", "asn": 65000}


@pytest.fixture
def evpn(world):
    world.nodes["network_overlays"] = {"blue": {"vni": 100, "evpn": True}, "red": {"vni": 200}}
    world.nodes["network_evpn"] = {"asn": 65010, "neighbors": [SWITCH], "endpoints": ["192.0.2.0/28", "10.7.0.1"]}
    return world


def test_the_plan(evpn):
    plan = evpn.plan()
    assert plan["evpn"]["reflectors"] == ["node1", "node2", "node3"]
    assert (plan["evpn"]["shared"], plan["evpn"]["private"]) == ([{"vni": 100, "target": "65010:100"}], [200])
    assert [one["vxlan"].get("evpn") for one in plan["nodes"]["node1"]["overlays"]] == [True, None]
    closed = {one["name"]: one for one in plan["firewall"]["nodes"]}
    assert (closed["evpn"]["vnis"], closed["overlays"]["vnis"]) == ([100], [200])
    assert set(closed["evpn"]["sources"]) - set(closed["overlays"]["sources"]) == {"10.7.0.1/32", "192.0.2.0/28"}


def test_settings_without_an_overlay_do_nothing(evpn):
    del evpn.nodes["network_overlays"]["blue"]
    evpn.facts["node1"]["files"] = {"/etc/frr/frr.conf": {}}
    plan = evpn.plan()
    assert plan["evpn"] is None
    assert "evpn" not in [one["name"] for one in plan["firewall"]["nodes"]]


@pytest.mark.parametrize(
    ("settings", "sentence"),
    [
        ({"reflectors": ["node9"]}, "network_evpn.reflectors: node9 is not a node"),
        ({"endpoints": ["10.0.0.1/8"]}, "'10.0.0.1/8' is not an IPv4 address or range"),
        ({"neighbors": [SWITCH | {"address": "2001:db8::1"}]}, "2001:db8::1 has IPv6"),
        ({"neighbors": [SWITCH | {"address": "0.0.0.0"}]}, "0.0.0.0 can't be another machine"),
        ({"neighbors": [SWITCH | {"address": "127.0.0.1"}]}, "127.0.0.1 can't be another machine"),
        ({"neighbors": [SWITCH | {"address": "224.0.0.5"}]}, "224.0.0.5 can't be another machine"),
        ({"neighbors": [SWITCH | {"address": "255.255.255.255"}]}, "255.255.255.255 can't be another machine"),
        ({"neighbors": [SWITCH | {"address": "switch"}]}, "network_evpn.neighbors"),
        ({"neighbors": [SWITCH | {"password": "a\nb"}]}, "the password of 192.0.2.1 can't have spaces"),
        ({"neighbors": [SWITCH | {"password": "ä" * 41}]}, "the password of 192.0.2.1 is longer than 80 bytes"),
        ({"neighbors": [SWITCH, SWITCH]}, "192.0.2.1"),
    ],
)
def test_wrong_settings(evpn, settings, sentence):
    evpn.nodes["network_evpn"] |= settings
    (found,) = evpn.errors()
    assert sentence in found


def test_a_node_is_no_neighbor(evpn):
    address = evpn.plan()["addresses"]["node2"]["storage_ip"]
    evpn.nodes["network_evpn"]["neighbors"] = [SWITCH | {"address": address}]
    assert evpn.errors() == [f"network_evpn.neighbors: {address} is node2; list only machines outside."]


@pytest.mark.parametrize(
    "target",
    ["100", "65535:0", "70000:70000", "1:4294967296", "1:2\n exit", "65010:100", "192.0.2.1:65536", "192.0.02.1:1"],
)
def test_wrong_route_targets(evpn, target):
    evpn.nodes["network_overlays"]["red"] |= {"evpn": True, "route_target": target}
    (found,) = evpn.errors()
    assert "network_overlays.red.route_target" in found


@pytest.mark.parametrize(
    ("change", "sentence"),
    [
        (lambda world: world.nodes.pop("network_evpn"), "network_overlays.blue.evpn needs network_evpn"),
        (lambda world: world.facts["node2"].update(version="12"), "node2 has Debian 12"),
        (lambda world: world.facts["node2"].update(files={"/etc/frr/frr.conf": {}}), "would replace its own"),
    ],
)
def test_what_it_needs(evpn, change, sentence):
    change(evpn)
    assert any(sentence in one for one in evpn.errors())


def test_one_frr_has_one_number_and_one_session_with_an_address(evpn):
    evpn.nodes |= {"network_isolated": {"x": {"cidr": "10.1.0.0/24"}}, "network_bgp": {"asn": 1, "neighbors": [SWITCH]}}
    assert evpn.errors() == [
        "network_evpn.asn is 65010, but network_bgp.asn is 1; make them equal.",
        "network_evpn.neighbors: 192.0.2.1 is in network_bgp, too; use another of its addresses for one of them.",
    ]


def test_a_route_target_may_have_an_address(evpn):
    evpn.nodes["network_overlays"]["red"] |= {"evpn": True, "route_target": "192.0.2.250:100"}
    assert "192.0.2.250:100" in str(evpn.plan())


def fits_in_six_bytes(text):
    """Whether one of BGP's three layouts holds exactly this text."""
    try:
        numbers = [int(one) for one in text.replace(".", ":").split(":")]
    except ValueError:
        return False
    for layout, form in (("!HI", "{}:{}"), ("!IH", "{}:{}"), ("!4BH", "{}.{}.{}.{}:{}")):
        with suppress(struct.error):
            if form.format(*struct.unpack(layout, struct.pack(layout, *numbers))) == text:
                return numbers[-1] > 0
    return False


def test_generated_and_damaged_route_targets(evpn):
    dice, valid = random.Random(103), 0
    edges = (0, 1, 100, 255, 256, 65535, 65536, 2**32 - 1, 2**32)
    for number in range(3000):
        first = dice.choice((dice.choice(edges), ".".join(str(dice.choice(edges[:5])) for _part in range(4))))
        text = f"{first}:{dice.choice(edges)}"
        at = dice.randrange(len(text))
        text = dice.choice((text, text[:at] + dice.choice(("", *"0.:-x \n\u0663")) + text[at + dice.randrange(2) :]))
        assert is_route_target(text) == fits_in_six_bytes(text), text
        valid += is_route_target(text)
        if number < 10:
            evpn.nodes["network_overlays"]["blue"]["route_target"] = text
            assert len(evpn.judge()[0]) == (not fits_in_six_bytes(text)), text
    assert 300 < valid < 2700
