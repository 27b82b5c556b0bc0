"""The ports of a migrating guest in OVN."""

from __future__ import annotations

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.verbs.migrate import ports

XML = """<domain><devices><interface type='bridge'><source bridge='lan'/></interface>
<interface type='bridge'><source bridge='br-int'/>
<virtualport type='openvswitch'><parameters interfaceid='7d6b'/></virtualport></interface></devices></domain>"""
# It fails at first, as without a leader.
FAKE = """#!/bin/sh
[ -e "$0.tried" ] || { touch "$0.tried"; exit 1; }
echo "$OVN_NB_DB $*" > "$0.said"
"""


@pytest.fixture
def said(monkeypatch, tmp_path):
    """The file in which ovn-nbctl writes down what it is asked."""
    (tmp_path / "ovn-nbctl").write_text(FAKE)
    (tmp_path / "ovn-nbctl").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path), prepend=":")
    monkeypatch.setattr(ports, "OVN", tmp_path / "settings")
    return tmp_path / "ovn-nbctl.said"


def test_a_port_belongs_to_both_nodes_during_a_migration(said):
    ports.OVN.write_text("# Ours\nOVN_NB_DB=ssl:10.10.0.1:6641\n")
    ports.share_ports(ports.ports_of(XML), "node1", "node2")
    assert said.read_text() == (
        "ssl:10.10.0.1:6641 --no-leader-only --timeout=5 --wait=sb -- --if-exists set Logical_Switch_Port 7d6b "
        'options:requested-chassis="node1,node2" options:activation-strategy=rarp\n'
    )
    ports.share_ports(ports.ports_of(XML))
    assert said.read_text().endswith("remove Logical_Switch_Port 7d6b options requested-chassis activation-strategy\n")


def test_other_clusters_ask_nobody(said):
    ports.share_ports(ports.ports_of(XML), "node1", "node2")
    ports.OVN.write_text("OVN_NB_DB=ssl:10.10.0.1:6641\n")
    ports.share_ports(ports.ports_of("<domain><devices><interface type='bridge'/></devices></domain>"))
    assert not said.exists()
