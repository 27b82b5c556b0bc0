"""From any VLANs of a NIC to any others."""

from __future__ import annotations

import xml.etree.ElementTree as ET
from itertools import product

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt import vlans
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.to_xml import put_nic

BY_HAND = "<vlan trunk='yes'><tag id='5'/><tag id='6'/></vlan>"
WISHES = [
    {"vlan": vlan, "vlans": tagged}
    for vlan, tagged in product((0, 1, 20, 30), ([], [1], [20], [30, 20], [40]))
    if (vlan or 1) not in tagged
]


def change(nic, item):
    now = vlans.to_dict(nic)
    wanted = vlans.normalised(item, now)
    put_nic(nic, now, wanted)
    return wanted


def tags(nic):
    return [(tag.get("id"), tag.get("nativeMode")) for tag in nic.iter("tag")]


def test_every_change_arrives_and_the_next_run_finds_nothing_to_do():
    for first, second in product(WISHES, repeat=2):
        nic = ET.Element("interface")
        change(nic, first)
        assert change(nic, second) == vlans.to_dict(nic) == vlans.normalised(second, vlans.to_dict(nic))


@pytest.mark.parametrize(
    ("before", "item", "after"),
    [
        ("", {"vlans": [20]}, [("1", "untagged"), ("20", None)]),
        ("<vlan><tag id='7'/></vlan>", {"vlans": [20]}, [("7", "untagged"), ("20", None)]),
        (BY_HAND, {}, [("5", None), ("6", None)]),
        (BY_HAND, {"vlans": [5, 7]}, [("5", None), ("7", None)]),
        (BY_HAND, {"vlan": 9}, [("9", None)]),
        (BY_HAND, {"vlan": 0}, []),
        (BY_HAND, {"vlans": []}, []),
    ],
)
def test_the_xml(before, item, after):
    nic = ET.fromstring(f"<interface>{before}</interface>")
    change(nic, item)
    assert tags(nic) == after


@pytest.mark.parametrize("item", [{"vlans": [0]}, {"vlans": [4095]}, {"vlans": [1]}, {"vlan": 5, "vlans": [5]}])
def test_invalid_vlans(item):
    with pytest.raises(ResourceError, match=r"VLAN \d+ is"):
        vlans.normalised(item, {})
