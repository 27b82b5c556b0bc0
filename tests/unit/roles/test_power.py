"""A node whose UPS runs low: which VMs shut down when, and what happens to the node."""

from __future__ import annotations

import sys
from collections.abc import Callable
from pathlib import Path
from types import ModuleType, SimpleNamespace
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base import basics
from ansible_collections.cairn.hci.plugins.module_utils.programs.agent.roster import Entry

from tests.unit.programs import AGENTS, load_program

OWN = "node1"
UPS = ["ups@localhost"]


class Node:
    """A node without mains, with VMs that need some seconds to shut down, and the tools that power.py calls."""

    def __init__(self, power: ModuleType) -> None:
        self.power, self.now = power, 1000.0
        # Priority, and seconds until the VM is off; None if it ignores its shutdown.
        self.vms: dict[str, tuple[int, float | None]] = {}
        self.asked: dict[str, float] = {}
        self.off: dict[str, float] = {}
        self.status = "OB LB"
        self.runtime = "240"
        self.others = {"node2": 100_000, "node3": 100_000}
        self.members = self.online = {"node1", "node2", "node3"}
        self.commands: list[str] = []
        # What changes before each call of a tool.
        self.meanwhile: Callable[[], None] = lambda: None

    def sleep(self, seconds: float) -> None:
        """Let time pass."""
        self.now += seconds

    def stop(self, name: str, _process: int, until: float) -> None:
        """Replace the agent's function."""
        self.asked[name] = self.now
        seconds = self.vms[name][1]
        self.off[name] = until if seconds is None else min(self.now + seconds, until)

    def processes(self) -> dict[int, str]:
        """Return the running VMs."""
        return {n: name for n, name in enumerate(self.vms) if self.off.get(name, self.now + 1) > self.now}

    def entries(self) -> dict[str, Entry]:
        """Return what the node's service has noted about its VMs."""
        return {name: Entry("running", 1, 0, priority, 120, "") for name, (priority, _seconds) in self.vms.items()}

    def answer(self, *command: str, seconds: float = 0) -> str:
        """Replace the tools of NUT, Pacemaker and systemd."""
        self.meanwhile()
        line = " ".join(command)
        if command[0] == "upsc":
            return self.status if "status" in line else self.runtime
        if "--query --all" in line:
            found = "".join(f"<attribute host='{name}' value='{value}'/>" for name, value in self.others.items())
            return f"<r>{found}</r>"
        if command[0] == "crm_mon":
            running = len(self.processes()) if "standby on" not in " ".join(self.commands) else 0
            found = "".join(
                f"<node name='{name}' type='member' online='{str(name in self.online).lower()}' shutdown='false'"
                f" resources_running='{running}'/>"
                for name in self.members
            )
            return f"<r><nodes>{found}</nodes></r>"
        self.commands.append(line.replace("--update ", "").replace("attrd_updater --name ", ""))
        return ""

    def run(self, *options: str) -> float:
        """Run the program to its end; return how long it took."""
        begin = self.now
        sys.argv = ["power.py", *options]
        assert self.power.main() == 0
        return self.now - begin

    def did(self, text: str) -> bool:
        """Whether a command contains a text."""
        return any(text in command for command in self.commands)


@pytest.fixture
def node(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Node:
    """Import the program with a clock of its own."""
    monkeypatch.setattr(sys, "argv", [])
    power = load_program(AGENTS / "power.py")
    found = Node(power)

    def thread(target: Callable[..., None], args: tuple[Any, ...], daemon: bool) -> Any:
        assert daemon
        return SimpleNamespace(start=lambda: target(*args))

    clock = {"time": lambda: found.now, "monotonic": lambda: found.now, "sleep": found.sleep}
    monkeypatch.setattr(power, "time", SimpleNamespace(**clock, gmtime=power.time.gmtime, strftime=power.time.strftime))
    monkeypatch.setattr(power, "threading", SimpleNamespace(Thread=thread))
    monkeypatch.setattr(power, "socket", SimpleNamespace(gethostname=lambda: OWN))
    monkeypatch.setattr(power, "KILLPOWER", tmp_path / "killpower")
    monkeypatch.setattr(power, "SHUT", tmp_path / "shut")
    monkeypatch.setattr(power, "EVERYTHING", tmp_path / "everything")
    monkeypatch.setattr(power.roster, "entries", found.entries)
    for name in ("stop", "processes"):
        monkeypatch.setattr(power, name, getattr(found, name))
    monkeypatch.setattr(basics, "attempt", lambda *command, **options: (True, found.answer(*command, **options)))
    return found


@pytest.mark.parametrize(
    ("levels", "lowest", "elapsed", "now"),
    [
        ([0], 0, 0, 0),
        ([0, 10], 0, 0, 0),
        # The lower ones are off, here and on the other nodes.
        ([0, 10], 10, 5, 10),
        # They take too long.
        ([0, 10], 0, 59, 0),
        ([0, 10], 0, 60, 10),
        ([-5, 0, 5, 10], -5, 89, 5),
        ([-5, 0, 5, 10], -5, 90, 10),
        ([0, 10], 0, 500, 10),
        # Another node has not begun yet.
        ([0, 10], -100_000, 5, 0),
    ],
)
def test_whose_turn_it_is(node: Node, levels: list[int], lowest: int, elapsed: float, now: int) -> None:
    assert node.power.turn(levels, lowest, elapsed, 240) == now


def test_vms_shut_down_by_priority_and_then_the_node(node: Node) -> None:
    node.vms = {"db1": (10, 5), "web1": (0, 8), "web2": (0, 4)}
    seconds = node.run()
    assert node.asked["web1"] == node.asked["web2"] == 1000
    assert node.off["web1"] <= node.asked["db1"] <= node.off["web1"] + node.power.LOOK
    assert node.commands[-1] == "systemctl --no-block poweroff"
    assert not node.power.KILLPOWER.exists(), "without a UPS, none cuts its output"
    assert {path.name for path in node.power.SHUT.iterdir()} == node.vms.keys()
    assert seconds < 40
    # In this order: Pacemaker learns that they stay with this node, and stops.
    held, stopped = (next(n for n, one in enumerate(node.commands) if text in one) for text in ("cibadmin", "stop"))
    assert held < stopped
    assert "^vms-node1$" in node.commands[held]
    assert node.power.EVERYTHING.exists(), "the service must not start them again"


def test_a_vm_that_ignores_its_shutdown_holds_up_nobody(node: Node) -> None:
    node.vms = {"deaf": (0, None), "db1": (10, 20)}
    node.vms.update({f"vm{n}": (0, 20) for n in range(60)})
    seconds = node.run("--seconds", "300")
    assert node.asked["db1"] <= 1000 + 60 + node.power.LOOK
    assert node.off["db1"] == node.asked["db1"] + 20
    assert node.off["deaf"] == 1000 + 300 - node.power.RESERVE
    assert seconds < 300


def test_vms_wait_for_those_with_a_lower_priority_on_other_nodes(node: Node) -> None:
    node.vms = {"db1": (10, 5), "web1": (0, 1)}
    node.others = {"node2": 0}
    node.run("--seconds", "300")
    assert node.asked["db1"] == pytest.approx(1060, abs=node.power.LOOK)


def test_an_important_vm_waits_for_nodes_that_have_not_begun(node: Node) -> None:
    node.vms, node.others = {"db1": (10, 5)}, {}
    node.run()
    assert node.asked["db1"] >= 1000 + node.power.TOGETHER


def test_a_node_that_is_done_stays_when_the_mains_return(node: Node) -> None:
    """The VMs that still run on the others need its vote and its disks."""
    node.vms = {"web1": (0, 5)}

    def meanwhile() -> None:
        node.status, node.others = ("OB LB", {"node2": 0}) if node.now < 1030 else ("OL", {})

    node.meanwhile = meanwhile
    node.run("--ups", *UPS)
    assert node.did("restart nut-monitor.service")
    assert not node.did("stop pacemaker")


def test_only_this_node_leaves_while_the_others_have_power(node: Node) -> None:
    node.vms, node.others = {"web1": (0, 5)}, {}
    node.run("--ups", *UPS)
    assert not node.asked
    assert node.did("standby on")
    assert node.commands[-1] == "systemctl --no-block poweroff"
    assert node.power.KILLPOWER.read_text() == "upsmon-shutdown-file"


def test_the_first_node_that_is_empty_does_not_cut_the_power_of_the_others(node: Node) -> None:
    node.members = node.online = {f"node{number}" for number in range(1, 6)}

    def meanwhile() -> None:
        node.others = {"node2": -100_000 if node.now < 1100 else 100_000}

    node.meanwhile = meanwhile
    assert 100 <= node.run("--ups", *UPS) < 110
    assert not node.asked
    assert node.commands[-1] == "systemctl --no-block poweroff"


@pytest.mark.parametrize(
    ("others", "online"),
    [({"node2": 0}, {"node1", "node2", "node3"}), ({}, {"node1", "node2"}), ({}, set())],
    ids=["the UPS of another one is low, too", "another one is off already", "Pacemaker does not answer"],
)
def test_everything_stops_if_too_few_nodes_are_left(node: Node, others: dict[str, int], online: set[str]) -> None:
    node.vms, node.others, node.online = {"web1": (0, 5)}, others, online
    node.run("--ups", *UPS)
    assert node.asked == {"web1": 1000}
    assert not node.did("standby on")


def test_the_estimate_of_the_ups_is_the_limit(node: Node) -> None:
    node.vms, node.runtime = {"deaf": (0, None)}, "150"
    node.run("--ups", *UPS, "--seconds", "300")
    assert node.off["deaf"] == 1000 + 150 - node.power.RESERVE


@pytest.mark.parametrize("runtime", ["", "0", "Error: Data stale"])
def test_vms_get_some_time_whatever_the_ups_says(node: Node, runtime: str) -> None:
    node.vms, node.runtime = {"deaf": (0, None)}, runtime
    node.run("--ups", *UPS)
    assert node.off["deaf"] >= 1000 + node.power.LEAST


@pytest.mark.parametrize("status", ["OL CHRG LB", "OB DISCHRG", "OB LB CAL"], ids=["back", "not low", "a test"])
@pytest.mark.parametrize("silent", [0, 25])
def test_nothing_happens_unless_the_ups_confirms_that_it_is_low(node: Node, status: str, silent: int) -> None:
    """upsmon also starts this when the USB connection was lost for a moment."""
    node.vms, node.others = {"web1": (0, 5)}, {"node2": 0}

    def meanwhile() -> None:
        node.status = status if node.now >= 1000 + silent else ""

    node.meanwhile = meanwhile
    node.run("--ups", *UPS)
    assert not node.asked
    assert not node.did("poweroff")
    assert node.did("restart nut-monitor.service")


def test_a_silent_ups_is_low(node: Node) -> None:
    node.vms, node.status, node.runtime = {"web1": (0, 5)}, "", ""
    node.run("--ups", *UPS)
    assert node.asked == {"web1": pytest.approx(1000 + node.power.SILENCE, abs=node.power.LOOK)}


def test_vms_that_were_not_asked_keep_running_when_the_mains_return(node: Node) -> None:
    node.vms = {"db1": (10, 5), "web1": (0, 20)}

    def meanwhile() -> None:
        node.status = "OL" if node.now > 1010 else "OB LB"

    node.meanwhile = meanwhile
    node.run("--ups", *UPS)
    assert node.asked.keys() == {"web1"}
    assert not node.power.EVERYTHING.exists(), "the service starts web1 again"
    assert not node.did("poweroff")
    assert not node.did("stop pacemaker")


def test_a_node_restarts_if_the_mains_return_at_the_end(node: Node) -> None:

    def meanwhile() -> None:
        node.status = "OL" if node.did("stop pacemaker") else "OB LB"

    node.meanwhile = meanwhile
    node.run("--ups", *UPS)
    assert node.commands[-1] == "systemctl --no-block reboot"
    assert not node.power.KILLPOWER.exists(), "the UPS must not cut its output"


def test_a_foreign_server_that_forces_the_shutdown_is_obeyed(node: Node) -> None:
    node.vms, node.status, node.others = {"web1": (0, 5)}, "FSD OL", {"node2": 0}
    node.run("--ups", *UPS)
    assert node.commands[-1] == "systemctl --no-block poweroff"
