"""The fence agent for the storage. fencing/ runs it together with the other programs."""

from __future__ import annotations

import json
import os
from collections.abc import Callable
from pathlib import Path
from types import ModuleType, SimpleNamespace
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base import basics
from ansible_collections.cairn.hci.plugins.module_utils.base.command import wait
from ansible_collections.cairn.hci.plugins.module_utils.programs.agent import ceph_mark, mark, membership, silence

from tests.unit.programs import AGENTS, load_program

AGENT = AGENTS / "fence_cairn_storage.py"
OSDS = {0: "10.10.0.1", 1: "10.10.0.11", 2: "10.10.0.101", 3: "10.10.0.2", 4: "[fd00:10::3]"}


class Monitors:
    """Ceph's monitors; `commands` has the requests that change something."""

    def __init__(self) -> None:
        self.commands: list[dict[str, Any]] = []
        self.error: Any = None

    def connect(self) -> None:
        if self.error:
            raise self.error

    def conf_get(self, _name: str) -> str:
        return ""

    def shutdown(self) -> None:
        """Do nothing."""

    def mon_command(self, text: str, _data: bytes) -> tuple[int, bytes, str]:
        command = json.loads(text)
        if command["prefix"] == "osd dump":
            osds = [{"osd": number, "up": 1, "public_addr": f"{ip}:6801/1"} for number, ip in OSDS.items()]
            return (
                0,
                json.dumps(
                    {"osds": osds, "blocklist": {one.get("addr"): "for ever" for one in self.commands}}
                ).encode(),
                "",
            )
        self.commands.append(command)
        return 0, b"", ""


@pytest.fixture
def monitors(monkeypatch: pytest.MonkeyPatch) -> Monitors:
    """The monitors to which each client connects."""
    pytest.importorskip("rados")
    found = Monitors()
    monkeypatch.setattr(ceph_mark, "ceph_client", lambda *_client: found)
    return found


@pytest.fixture
def agent(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> ModuleType:
    """Import the agent, without a monitor."""
    module = load_program(AGENT)
    (tmp_path / "corosync.conf").write_text("node {\n name: node3\n nodeid: 3\n}")
    monkeypatch.setattr(membership, "COROSYNC", tmp_path / "corosync.conf")
    monkeypatch.setattr(membership, "RECORD", tmp_path / "membership")
    return module


@pytest.mark.parametrize(
    ("addresses", "dead"),
    [(["10.10.0.1"], ["0"]), (["10.10.0.1", "10.10.0.101"], ["0", "2"]), (["10.10.0.9"], [])],
)
def test_the_osds_of_a_node_and_of_its_storage_vm(monitors: Monitors, addresses: list[str], dead: list[str]) -> None:
    mark.marks(1).mark("10.10.0.1", addresses)
    found = {command["prefix"]: command for command in monitors.commands}
    assert found["osd blocklist"]["addr"] == "10.10.0.1:0/0", "only the clients are blocklisted"
    assert found.get("osd down", {"ids": []})["ids"] == dead


def test_addresses_of_ipv6_have_brackets(monitors: Monitors) -> None:
    """Without brackets, Ceph reads `fd00:10::3:0/0` as another address, and the node isn't fenced."""
    mark.marks(1).mark("fd00:10::3", ["fd00:10::3"])
    found = {command["prefix"]: command for command in monitors.commands}
    assert found["osd blocklist"]["addr"] == "[fd00:10::3]:0/0"
    assert found["osd down"]["ids"] == ["4"]
    assert [mark.marks(1).marked(address) for address in ("fd00:10::3", "fd00:10::4", "")] == [True, False, False]


@pytest.mark.parametrize(
    ("action", "error", "code"),
    [
        ("status", None, 2),
        ("monitor", None, 0),
        ("monitor", "TimedOut", 0),
        ("monitor", "PermissionDeniedError", 1),
        ("off", "TimedOut", 1),
    ],
)
def test_only_the_monitor_puts_up_with_silent_monitors(
    agent: Any, monitors: Monitors, action: str, error: str | None, code: int
) -> None:
    mark.marks(1).mark("10.10.0.3", [])
    monitors.error = error and getattr(basics.rados, error)("error connecting to the cluster")
    agent.options = lambda: {"action": action, "plug": "node3"}
    agent.settings = lambda: {"nodes": {"node3": {"storage": "10.10.0.3", "osds": []}}}
    agent.Suspect = lambda *_node: None
    assert agent.main() == code


NOW = 5000.0
STATES = {"fine": 'online="true" unclean="false"', "failed": 'online="true" unclean="true"', "lost": 'online="false"'}


@pytest.fixture
def fenced_after(agent: ModuleType, monkeypatch: pytest.MonkeyPatch) -> Callable[..., int | None]:
    """Return after how many seconds a node without a BMC is fenced; None if it is spared."""
    clock = [NOW]
    time = SimpleNamespace(monotonic=lambda: clock[-1], sleep=lambda seconds: clock.append(clock[-1] + seconds))
    monkeypatch.setattr(silence, "time", time)

    def run(node: str, state: str | None, slowness: float = 0, history: str = "") -> int | None:
        def output(*command: str) -> str:
            time.sleep(slowness * (command[0] == "crm_mon"))
            if not state:
                return ""
            return (
                f'<r><nodes><node name="{node}" {STATES[state]}/></nodes><fence_history>{history}</fence_history></r>'
            )

        monkeypatch.setattr(
            basics, "execute", lambda *command, **_options: SimpleNamespace(returncode=0, stdout=output(*command))
        )
        try:
            agent.Suspect(node, 8).wait()
        except BlockingIOError:
            return None
        return round(clock[-1] - NOW)

    return run


@pytest.mark.parametrize(
    ("notices", "node", "state", "seconds"),
    [
        # Corosync's notices, by their age. The time counts from the loss, however late Pacemaker asks.
        ({900: "123", 1: "12"}, "node3", "lost", 7),
        ({900: "123", 100: "12"}, "node3", "lost", 0),
        ({900: "123", 9: "12", 2: "123"}, "node3", "fine", None),
        # After an outage in which all nodes lost each other, this one is late.
        ({900: "123", 300: "1", 5: "12"}, "node3", "lost", 15),
        # An administrator wants it fenced, or it has failed to stop a VM.
        ({900: "123"}, "node3", "fine", 0),
        ({900: "123"}, "node3", "failed", 0),
        # It has failed to stop a VM just after another node has returned.
        ({900: "123", 9: "13", 1: "123"}, "node3", "failed", 4),
        # It is a member again, but its Pacemaker stays away.
        ({900: "123", 9: "12", 2: "123"}, "node3", "failed", 18),
        # Pacemaker is too busy to answer.
        ({900: "123", 9: "12", 2: "123"}, "node3", None, None),
        ({900: "123", 1: "12"}, "node3", None, 7),
        # The node that is asked has lost the quorum itself.
        ({900: "123", 9: "12", 1: "1"}, "node3", "lost", None),
        # The guard does not run.
        ({}, "node3", "lost", 8),
        ({900: "123"}, "node3", "lost", 8),
        ({900: "123"}, "remote1", "lost", 0),
    ],
)
def test_when_a_node_is_fenced(fenced_after: Any, notices: dict, node: str, state: str, seconds: int | None) -> None:
    for age, members in notices.items():
        membership.save(membership.load().then(age, set(map(int, members)), NOW - age, quorate=len(members) > 1))
    assert fenced_after(node, state) == seconds


@pytest.mark.parametrize(
    ("requests", "seconds"),
    [
        (["node3 pending stonith_admin.7"], 0),
        (["node3 failed pacemaker-controld.5", "node3 pending stonith_admin.7"], 0),
        (["node3 pending pacemaker-controld.5"], None),
        (["node3 success stonith_admin.7"], None),
        (["node2 pending stonith_admin.7"], None),
        # A request stays pending in the history if the node that has made it dies.
        (["node3 pending stonith_admin.7", "node3 pending pacemaker-controld.5"], None),
    ],
)
def test_an_administrator_can_fence_a_node_that_has_just_returned(
    fenced_after: Any, requests: list[str], seconds: int | None
) -> None:
    for age, members in {900: {1, 2, 3}, 9: {1, 2}, 2: {1, 2, 3}}.items():
        membership.save(membership.load().then(age, members, NOW - age, quorate=True))
    history = "".join('<fence_event target="{}" status="{}" client="{}"/>'.format(*one.split()) for one in requests)
    assert fenced_after("node3", "fine", history=history) == seconds


def test_a_slow_pacemaker_does_not_multiply_the_wait(fenced_after: Any) -> None:
    assert 8 <= fenced_after("node3", "lost", slowness=2) <= 16


def test_the_bmc_is_asked_with_the_settings_of_its_device(
    agent: ModuleType, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    device = '<primitive><instance_attributes><nvpair name="ip" value="192.0.2.3"/></instance_attributes></primitive>'
    for name, text in {"cibadmin": f"echo '{device}'", "bmc": f"cat > {tmp_path}/asked; exit 2"}.items():
        (tmp_path / name).write_text(f"#!/bin/sh\n{text}\n")
        (tmp_path / name).chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    monkeypatch.setattr(silence, "BMC_AGENT", str(tmp_path / "bmc"))
    assert wait(agent.Suspect("node3", 8).power.off, 60, pause=0.01)
    assert (tmp_path / "asked").read_text() == "ip=192.0.2.3\nplug=node3\naction=status\n"
