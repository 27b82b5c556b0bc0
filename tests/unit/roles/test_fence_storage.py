"""The fence agent for the storage."""

from __future__ import annotations

import json
import os
import sys
import time
from collections.abc import Callable
from pathlib import Path
from types import ModuleType
from typing import Any

import pytest

from tests.unit.programs import load_program

AGENT = Path(__file__).parents[3] / "roles/ha/files/fence_cairn_storage.py"
OSDS = {0: "10.10.0.1", 1: "10.10.0.11", 2: "10.10.0.101", 3: "10.10.0.2", 4: "[fd00:10::3]"}


class Monitors:
    """Ceph's monitors; `commands` has the requests that change something."""

    def __init__(self) -> None:
        self.commands: list[dict[str, Any]] = []

    def mon_command(self, text: str, _data: bytes) -> tuple[int, bytes, str]:
        command = json.loads(text)
        if command["prefix"] == "osd dump":
            osds = [{"osd": number, "up": 1, "public_addr": f"{ip}:6801/1"} for number, ip in OSDS.items()]
            return 0, json.dumps({"osds": osds, "blocklist": {}}).encode(), ""
        self.commands.append(command)
        return 0, b"", ""


@pytest.fixture
def agent(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> ModuleType:
    """Import the agent without Ceph's bindings and without a monitor."""
    monkeypatch.setitem(sys.modules, "rados", ModuleType("rados"))
    module = load_program(AGENT)
    monkeypatch.setattr(module, "QUORUM", tmp_path / "quorum")
    return module


@pytest.mark.parametrize(
    ("addresses", "dead"),
    [(["10.10.0.1"], ["0"]), (["10.10.0.1", "10.10.0.101"], ["0", "2"]), (["10.10.0.9"], [])],
)
def test_the_osds_of_a_node_and_of_its_storage_vm(agent: ModuleType, addresses: list[str], dead: list[str]) -> None:
    monitors = Monitors()
    agent.cut(monitors, "10.10.0.1", addresses)
    found = {command["prefix"]: command for command in monitors.commands}
    assert found["osd blocklist"]["addr"] == "10.10.0.1:0/0", "only the clients are blocklisted"
    assert found.get("osd down", {"ids": []})["ids"] == dead


def test_addresses_of_ipv6_have_brackets(agent: ModuleType) -> None:
    """Without brackets, Ceph reads `fd00:10::3:0/0` as another address, and the node isn't fenced."""
    monitors = Monitors()
    agent.cut(monitors, "fd00:10::3", ["fd00:10::3"])
    found = {command["prefix"]: command for command in monitors.commands}
    assert found["osd blocklist"]["addr"] == "[fd00:10::3]:0/0"
    assert found["osd down"]["ids"] == ["4"]
    assert agent.blocked({"blocklist": {"[fd00:10::3]:0/0": "for ever"}}, "fd00:10::3")


CRM_MON = """#!/bin/sh
echo '<pacemaker-result><nodes><node name="node3" online="{online}" unclean="{unclean}"/></nodes></pacemaker-result>'
"""


@pytest.fixture
def shown(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Callable[[str, str], None]:
    """Set whether Pacemaker shows node3 as online and as unclean."""
    tool = tmp_path / "crm_mon"
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")

    def show(online: str, unclean: str) -> None:
        tool.write_text(CRM_MON.format(online=online, unclean=unclean))
        tool.chmod(0o755)

    return show


@pytest.mark.parametrize(
    ("quorum_for", "node", "spared"),
    [
        # After an outage in which all nodes lost each other, this one returns last.
        (5.0, ("true", "false"), True),
        # It is online but must be fenced, because it failed to stop a VM.
        (5.0, ("true", "true"), False),
        # There is no grace period at other times, or for nodes that are still lost.
        (3600.0, ("true", "false"), False),
        (19.9, ("false", "true"), False),
        # The clock was set back.
        (-3600.0, ("true", "false"), False),
    ],
)
def test_a_node_that_returns_late_is_not_fenced(
    agent: ModuleType, shown: Callable[[str, str], None], quorum_for: float, node: tuple[str, str], spared: bool
) -> None:
    shown(*node)
    agent.QUORUM.touch()
    os.utime(agent.QUORUM, (time.time() - quorum_for,) * 2)
    assert agent.returns("node3") == spared
