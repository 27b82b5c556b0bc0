"""Where Ceph's traffic is encrypted by default."""

from __future__ import annotations

import pytest
from ansible_collections.cairn.hci.plugins.plugin_utils.storage import settings

ON_VLAN = {"network_storage": {"interface": "ceph", "cidr": "10.10.0.0/24"}}
LAYOUTS = {
    "a port of its own": ({}, False),
    "a VLAN on a port of its own": (ON_VLAN | {"network_vlans": {"ceph": {"interface": "eno2", "vlan": 7}}}, False),
    "one network": ({"network_storage": None}, True),
    "a VLAN on the guests' bridge": (ON_VLAN | {"network_vlans": {"ceph": {"interface": "lan", "vlan": 7}}}, True),
    "a bridge": (ON_VLAN | {"network_bridges": {"lan": {"ports": ["eno1"]}, "ceph": {"ports": ["eno2"]}}}, True),
    "the cluster network on a bridge": ({"network_cluster": {"interface": "lan", "cidr": "10.11.0.0/24"}}, True),
    "turned off, as with -e": ({"network_storage": None, "ceph_traffic_encrypted": "false"}, False),
    "turned on": ({"ceph_traffic_encrypted": True}, True),
}


@pytest.mark.parametrize(("variables", "encrypted"), LAYOUTS.values(), ids=LAYOUTS)
def test_it_is_encrypted_where_guests_share_the_network(world, monkeypatch, variables, encrypted):
    monkeypatch.setattr(settings, "ENCRYPT_EVERYWHERE", False)
    world.nodes |= variables
    world.nodes = {name: value for name, value in world.nodes.items() if value is not None}
    assert world.plan()["ceph"]["encrypted"] is encrypted
