"""The fence agent for BMCs, especially with slow ones."""

from __future__ import annotations

import os
import shlex
import signal
import time
from pathlib import Path
from types import ModuleType, SimpleNamespace

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.command import wait

from tests.unit.programs import AGENTS, load_program

AGENT = AGENTS / "fence_cairn_bmc.py"
SECONDS = 10.0


@pytest.fixture
def agent(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> ModuleType:
    """Import the agent as a module."""
    found = load_program(AGENT)
    monkeypatch.setattr(found, "SEEN_OFF", f"{tmp_path}/off-{{node}}")
    monkeypatch.setattr(found, "SEEN_REJECTED", f"{tmp_path}/rejected-{{node}}")
    return found


class Bmc:
    """A BMC that switches at once but answers late. It logs requests to a file, because child processes send them."""

    def __init__(self, log: Path, deaf: int = 0, state: str = "on") -> None:
        self.log, self.deaf, self.state = log, deaf, state
        # It answers as soon as this file exists.
        self.ready = log.with_name("ready")
        log.touch()

    def asked(self) -> list[str]:
        """Return the requests so far."""
        return self.log.read_text().split()

    def __call__(self, _given: dict[str, str], action: str, _seconds: float) -> str:
        """Replace the agent's `ask`."""
        before = [line for line in self.asked() if line != "status"][self.deaf :]
        with self.log.open("a") as log:
            log.write(f"{action}\n")
        if action == "status":
            return before[-1] if before else self.state
        wait(self.ready.exists, SECONDS, pause=0.01)
        return "accepted" if len([line for line in self.asked() if line != "status"]) > self.deaf else ""


def begin(agent: ModuleType, action: str, **given: str) -> int:
    """Run the agent in its own process group, as Pacemaker does; return its process ID."""
    if child := os.fork():
        return child
    os.setpgid(0, 0)
    os._exit(agent.act({"plug": "node1", **given}, action))


def test_off_is_followed_by_on(agent: ModuleType, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    bmc = Bmc(tmp_path / "log")
    bmc.ready.touch()
    monkeypatch.setattr(agent, "ask", bmc)
    assert os.waitpid(begin(agent, "off"), 0)[1] == 0
    assert wait(lambda: bmc.asked() == ["off", "status", "on", "status"], SECONDS, pause=0.01)


@pytest.mark.parametrize(
    ("other", "skipped"),
    [
        ({}, True),
        ({"seconds": 0}, False),
        ({"states": ["off", "on"]}, False),
        ({"node": "node2"}, False),
        ({"optional": "0"}, False),
    ],
)
def test_only_a_harmless_node_that_has_just_been_off_is_not_switched_off(agent, tmp_path, monkeypatch, other, skipped):
    case = SimpleNamespace(**{"node": "node1", "states": ["off"], "seconds": 60, "optional": "1"} | other)
    bmc = Bmc(tmp_path / "log")
    bmc.ready.touch()
    monkeypatch.setattr(agent, "ask", bmc)
    monkeypatch.setattr(agent, "OFF_SECONDS", case.seconds)
    for bmc.state in case.states:
        agent.act({"plug": case.node}, "status")
    assert os.waitpid(begin(agent, "off", optional=case.optional), 0)[1] == 0
    assert wait(lambda: bmc.asked()[-2:] == ["on", "status"], SECONDS, pause=0.01)
    assert ("off" not in bmc.asked()) == skipped


def test_a_node_that_was_switched_off_late_is_switched_on_again(
    agent: ModuleType, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    bmc = Bmc(tmp_path / "log")
    monkeypatch.setattr(agent, "ask", bmc)
    begun = begin(agent, "off")
    assert wait(lambda: bmc.asked() == ["off"], SECONDS, pause=0.01)
    os.killpg(begun, signal.SIGKILL)
    os.waitpid(begun, 0)
    bmc.ready.touch()
    assert wait(lambda: bmc.asked() == ["off", "status", "on", "status"], SECONDS, pause=0.01)


def test_nobody_waits_for_a_node_to_be_on(agent: ModuleType, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    bmc = Bmc(tmp_path / "log", deaf=2, state="off")
    monkeypatch.setattr(agent, "ask", bmc)
    monkeypatch.setitem(agent.PAUSE, "on", 0)
    assert os.waitpid(begin(agent, "on"), 0)[1] == 0
    assert len(bmc.asked()) <= 1
    bmc.ready.touch()
    assert wait(lambda: bmc.asked().count("on") == 3, SECONDS, pause=0.01), "unanswered requests are repeated"


def test_a_node_may_stay_off_for_a_while(agent: ModuleType, monkeypatch: pytest.MonkeyPatch) -> None:
    """The selftest cuts the power like that."""
    steps: list[object] = []
    monkeypatch.setattr(agent, "time", SimpleNamespace(sleep=steps.append))
    monkeypatch.setattr(agent, "switch", lambda _given, wanted, _seconds: (True, not steps.append(wanted)))
    agent.on({"off_seconds": "60"})
    assert steps == [60, "on"]


def test_a_bmc_that_is_silent_has_not_switched_off(agent: ModuleType, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(agent, "ask", lambda *_question: "")
    assert agent.act({"patience": "0.1"}, "off") == agent.FAILED
    assert agent.act({"ip": "192.0.2.1", "ipport": "623"}, "monitor") == agent.FAILED


@pytest.mark.parametrize(
    ("fallback", "age", "advice"), [("1", 0, "booting"), ("0", 0, ""), ("1", 3600, ""), ("1", -3600, "")]
)
def test_advice_only_counts_if_it_is_fresh_and_another_level_follows(
    agent: ModuleType, monkeypatch: pytest.MonkeyPatch, fallback: str, age: int, advice: str
) -> None:
    shown = f'<attribute name="cairn-fence-node1" value="booting:{time.time() - age:.0f}" host="node2"/>'
    monkeypatch.setattr(agent.subprocess, "run", lambda *_command, **_options: SimpleNamespace(stdout=shown))
    assert agent.advice({"plug": "node1", "fallback": fallback}) == advice


def test_the_password_is_not_an_argument(agent: ModuleType, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    password, log = "it's \\5 $tars", tmp_path / "arguments"
    programs = {
        "password": f"printf '%s\\n' {shlex.quote(password)}",
        "ipmitool": f'echo "$@" >> {log}; [ "$IPMI_PASSWORD" = {shlex.quote(password)} ] && echo Chassis Power is on',
    }
    for name, text in programs.items():
        (tmp_path / name).write_text(f"#!/bin/sh\n{text}\n")
        (tmp_path / name).chmod(0o700)
    monkeypatch.setattr(agent, "IPMITOOL", str(tmp_path / "ipmitool"))
    given = {"ip": "192.0.2.1", "ipport": "623", "username": "cairn", "password_script": str(tmp_path / "password")}
    assert agent.ask(given, "status", SECONDS) == "on"
    assert "-U cairn" in log.read_text()
    assert " -E " in log.read_text()
    assert password not in log.read_text()
    agent.ask(given | {"privlvl": "administrator"}, "status", SECONDS)
    assert [line.split()[2:4] for line in log.read_text().splitlines()] == [["-L", "OPERATOR"], ["-L", "ADMINISTRATOR"]]


@pytest.mark.parametrize(("level", "asked"), [({}, "OPERATOR ADMINISTRATOR"), ({"privlvl": "operator"}, "OPERATOR")])
def test_a_bmc_that_only_obeys_administrators(agent: ModuleType, tmp_path: Path, level: dict, asked: str) -> None:
    refusal = "echo Set Chassis Power Control to Down/Off failed: Insufficient privilege level >&2; exit 1"
    agent.IPMITOOL = tmp_path / "ipmitool"
    agent.IPMITOOL.write_text(f"#!/bin/sh\necho $4 >> {tmp_path}/log; [ $4 = ADMINISTRATOR ] || {{ {refusal}; }}\n")
    agent.IPMITOOL.chmod(0o700)
    given = {"ip": "127.0.0.1", "ipport": "623", "username": "cairn", "password_script": "true"}
    agent.ask(given | level, "off", SECONDS)
    assert (tmp_path / "log").read_text().split() == asked.split()


def test_nobody_waits_for_a_bmc_if_the_node_is_harmless(agent, tmp_path, monkeypatch):
    bmc = Bmc(tmp_path / "log")
    monkeypatch.setattr(agent, "ask", bmc)
    assert os.waitpid(begin(agent, "off", optional="1"), 0)[1] == 0
    assert bmc.asked() in ([], ["off"])
    bmc.ready.touch()
    assert wait(lambda: bmc.asked() == ["off", "status", "on", "status"], SECONDS, pause=0.01)


# What ipmitool 1.8.19 prints with -v in each session of an operator, and then for each outcome.
NOISE = "Invalid completion code received: Insufficient privilege level"
NO_SESSION = "Error: Unable to establish IPMI v2 / RMCP+ session"
FAILS = "Set Chassis Power Control to Down/Off failed: "


def ipmitool(agent, folder, error, state="off"):
    """Install an ipmitool that fails to switch with `error`; return the options of the agent, and its log."""
    agent.IPMITOOL, log, script = folder / "ipmitool", folder / "log", folder / "password"
    agent.IPMITOOL.write_text(
        f'#!/bin/sh\nfor last; do :; done; echo $last >> {log}; echo "{NOISE}" >&2\n'
        f'[ $last = status ] && echo Chassis Power is {state} && exit\necho "{error}" >&2; exit 1\n'
    )
    script.write_text("#!/bin/sh\necho secret\n")
    for one in (agent.IPMITOOL, script):
        one.chmod(0o700)
    return {"plug": "node1", "ip": "127.0.0.1", "ipport": "623", "username": "cairn", "password_script": script}, log


@pytest.mark.parametrize(
    ("error", "state", "done"),
    [
        (f"{FAILS}Command not supported in present state", "off", True),
        (f"{FAILS}Command not supported in present state", "on", False),
        (f"{FAILS}Node busy", "off", False),
        (NO_SESSION, "off", False),
    ],
)
def test_off_only_counts_if_the_command_has_arrived(agent, tmp_path, error, state, done):
    given, log = ipmitool(agent, tmp_path, error, state)
    agent.PAUSE["off"] = 0.5
    assert agent.switch(given, "off", SECONDS if done else 0.5) == (False, done)
    assert log.read_text().split().count("off") == 1


@pytest.mark.parametrize("why", ["> RAKP 2 HMAC is invalid", "RAKP 2 message indicates an error : unauthorized name"])
def test_a_rejected_login_is_not_tried_again_until_it_changes(agent, tmp_path, why):
    given, log = ipmitool(agent, tmp_path, f"{why}\n{NO_SESSION}", "on")
    assert agent.switch(given, "off", SECONDS) == (False, False)
    assert [agent.act(given, action) for action in ("status", "monitor", "off")] == [agent.FAILED] * 3
    assert log.read_text().split() == ["off"]
    os.utime(given["password_script"], (1, 1))
    assert agent.act(given, "status") == 0


@pytest.mark.parametrize("given", [{}, {"optional": "1"}])
def test_a_power_off_that_outlasts_the_time_is_followed_by_on(agent, tmp_path, monkeypatch, given):
    bmc, over = Bmc(tmp_path / "log"), tmp_path / "over"
    bmc.ready.touch()

    def powering_off(options, action, seconds):
        answer = bmc(options, action, seconds)
        return "on" if action == "status" and not over.exists() else answer

    monkeypatch.setattr(agent, "ask", powering_off)
    monkeypatch.setattr(agent, "PAUSE", {"off": 0.2, "on": 0.01})
    assert (os.waitpid(begin(agent, "off", patience="0.1", **given), 0)[1] == 0) == ("optional" in given)
    assert wait(lambda: bmc.asked().count("status") > 3, SECONDS, pause=0.01)
    assert "on" not in bmc.asked()
    over.touch()
    assert wait(lambda: bmc.asked()[-2:] == ["on", "status"], SECONDS, pause=0.01)
