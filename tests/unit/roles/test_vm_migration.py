"""The resource agent's live migrations: a second try, and the ports of the VM in OVN."""

from __future__ import annotations

import time
from pathlib import Path
from typing import Any

import pytest

from tests.unit.programs import load_program

from ..ceph import Ceph

pytest.importorskip("libvirt")

PROGRAM = Path(__file__).parents[3] / "roles/ha/files/vm.py"
XML = """<domain><devices><interface type='bridge'><source bridge='lan'/></interface>
<interface type='bridge'><source bridge='br-int'/>
<virtualport type='openvswitch'><parameters interfaceid='7d6b'/></virtualport></interface></devices></domain>"""
# It fails at first, as without a leader.
FAKE = """#!/bin/sh
[ -e "$0.tried" ] || { touch "$0.tried"; exit 1; }
echo "$OVN_NB_DB $*" > "$0.said"
"""


@pytest.fixture
def agent(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Any:
    """Import the program, with an ovn-nbctl that writes down what it is asked."""
    Ceph(monkeypatch)
    module = load_program(PROGRAM)
    (tmp_path / "ovn-nbctl").write_text(FAKE)
    (tmp_path / "ovn-nbctl").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path), prepend=":")
    monkeypatch.setattr(module, "OVN", tmp_path / "settings")
    return module


def test_a_port_belongs_to_both_nodes_during_a_migration(agent: Any) -> None:
    agent.OVN.write_text("# Ours\nOVN_NB_DB=ssl:10.10.0.1:6641\n")
    agent.share_ports(XML, "node1", "node2")
    said = (agent.OVN.parent / "ovn-nbctl.said").read_text()
    assert said == (
        "ssl:10.10.0.1:6641 --no-leader-only --timeout=5 --wait=sb -- --if-exists set Logical_Switch_Port 7d6b "
        'options:requested-chassis="node1,node2" options:activation-strategy=rarp\n'
    )
    agent.share_ports(XML)
    said = (agent.OVN.parent / "ovn-nbctl.said").read_text()
    assert said.endswith("remove Logical_Switch_Port 7d6b options requested-chassis activation-strategy\n")


def test_other_clusters_ask_nobody(agent: Any) -> None:
    agent.share_ports(XML, "node1", "node2")
    agent.OVN.write_text("OVN_NB_DB=ssl:10.10.0.1:6641\n")
    agent.share_ports("<domain><devices><interface type='bridge'/></devices></domain>")
    assert not (agent.OVN.parent / "ovn-nbctl.said").exists()


@pytest.mark.parametrize(("paused", "seconds", "tries"), [(False, 60, 2), (False, -1, 1), (True, 60, 1)])
def test_a_second_try_if_the_guest_surely_runs_here(agent: Any, paused: bool, seconds: int, tries: int) -> None:
    """libvirt's test driver can't migrate."""
    xml = "<domain type='test'><name>moving</name><memory>1024</memory><os><type>hvm</type></os></domain>"
    domain = agent.libvirt.open("test:///default").createXML(xml)
    if paused:
        domain.suspend()
    with pytest.raises(agent.libvirt.libvirtError) as raised:
        agent.send(domain, time.monotonic() + seconds, "test:///default", {}, agent.libvirt.VIR_MIGRATE_PEER2PEER)
    domain.destroy()
    assert (2 if raised.value.__context__ else 1) == tries
