"""What a node reports of its Open vSwitch."""

from __future__ import annotations

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.engines.ovn import switch

# As ovs-vsctl 3.1 prints them. The port ovn-dmz was deleted.
SET_UP = """\
{"data":[[["map",[["ovn-bridge-mappings","lan:br-lan,dmz:br-dmz"],["ovn-remote","ssl:[fd00::1]:6642"]]]]]}
{"data":[["br-lan"],["ovn-lan"],["br-dmz"]]}
"""
EMPTY = '{"data":[[["map",[]]]]}\n{"data":[]}\n'


@pytest.mark.parametrize(
    ("ours", "answer", "expected"),
    [
        (True, SET_UP, {"southbound": "ssl:[fd00::1]:6642", "uplinks": ["lan"]}),
        (True, EMPTY, {"southbound": "", "uplinks": []}),
        (True, "", None),
        (False, SET_UP, None),
    ],
)
def test_the_report(tmp_path, monkeypatch, ours, answer, expected):
    monkeypatch.setattr(switch, "UNIT", tmp_path if ours else tmp_path / "none")
    monkeypatch.setattr(switch, "output", lambda *_command: answer)
    assert switch.report() == expected
