"""With only_unused, a link goes only if we created it and nothing needs it."""

from __future__ import annotations

from dataclasses import replace

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base import calls
from ansible_collections.cairn.hci.plugins.module_utils.engines.network import bridge, guard, links, networkd

from .test_bridge import FRESH, NONE, READY, converged, link, static, wanted

DMZ = converged(FRESH, bridge.complete(FRESH, wanted("dmz", ports=["eno2"], addresses=[]), NONE))


def with_link(node, one):
    return replace(node, links=node.links | {one["ifname"]: one})


def remove(monkeypatch, node, name="dmz", *, only_unused=True):
    monkeypatch.setattr(guard, "read_node", lambda **_options: node)
    item = wanted(name, state="absent", only_unused=only_unused)
    params = {"bridges": [item], "rollback_timeout": 60, "token": None, "phase": "apply"}
    return calls.manage(links.Bridge, params, True, [])


def test_an_unused_bridge_goes_and_a_missing_one_is_no_news(monkeypatch):
    assert remove(monkeypatch, DMZ)["diff"]["after"] == {"dmz": {"state": "absent"}}
    assert [remove(monkeypatch, FRESH)[key] for key in ("changed", "warnings")] == [False, []]


@pytest.mark.parametrize(
    ("node", "name", "said"),
    [
        (READY, "lan", "has the address 192.0.2.11/24"),
        (with_link(READY, link("lan", kind="bridge")), "lan", "has the address 192.0.2.11/24"),
        (with_link(DMZ, link("dmz", kind="bridge", addr_info=[static("10.1.0.1/24")])), "dmz", "address 10.1.0.1/24"),
        (replace(DMZ, routes=[{"dst": "10.2.0.0/16", "dev": "dmz", "scope": "link"}]), "dmz", "has routes through it"),
        (with_link(DMZ, link("vnet0", kind="tun", master="dmz")), "dmz", "is used by vnet0"),
    ],
)
def test_a_bridge_in_use_is_refused(monkeypatch, node, name, said):
    assert said in remove(monkeypatch, node, name)["msg"]


def test_without_the_option_the_addresses_return_to_the_port(monkeypatch):
    assert remove(monkeypatch, READY, "lan", only_unused=False)["changed"]


@pytest.mark.parametrize(
    ("node", "name"),
    [
        (replace(DMZ, files={}), "dmz"),
        (replace(DMZ, ifupdown={"/etc/network/interfaces": "#cairn.hci# iface dmz inet manual\n"}), "dmz"),
        (replace(DMZ, files=DMZ.files | {networkd.kept_path("dmz", "netdev"): "[Bridge]\nSTP=yes\n"}), "dmz"),
        (converged(FRESH, bridge.complete(FRESH, wanted("eno2", type="interface"), NONE)), "eno2"),
    ],
)
def test_what_others_created_stays(monkeypatch, node, name):
    result = remove(monkeypatch, node, name)
    assert (result["changed"], result["warnings"]) == (
        False,
        [f"node1: {name} is kept, because cairn.hci did not create it."],
    )
