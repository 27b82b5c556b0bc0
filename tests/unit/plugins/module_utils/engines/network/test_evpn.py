"""What FRR and the kernel say about EVPN."""

from __future__ import annotations

import json

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.engines.network import evpn


@pytest.mark.parametrize(
    ("summary", "down"),
    [
        ("", None),
        ("{}", None),
        ('{"peers": {"10.0.0.2": {"state": "Established", "desc": "node2"}}}', []),
        ('{"peers": {"10.0.0.2": {"state": "Idle", "desc": "node2"}, "::9": {"state": "Active"}}}', ["::9", "node2"]),
    ],
)
def test_sessions_that_are_down(summary, down):
    assert evpn.down_in(summary) == down


def test_only_what_a_tunnel_knows_of_its_own_bridge_s_guests_is_outdated():
    ports = [("came", "vnet0", "blue"), ("away", "vxlan1", "blue"), ("new", "vnet1", "blue"), ("away", "vnet2", "red")]
    table = [{"mac": mac, "ifname": port, "master": bridge} for mac, port, bridge in ports]
    table += [{"mac": mac, "ifname": "vxlan1", "dst": "10.0.0.2"} for mac in ("came", "away", "00:00:00:00:00:00")]
    assert evpn.outdated(json.dumps(table)) == [("came", "vxlan1")]
    assert evpn.outdated("") == []
