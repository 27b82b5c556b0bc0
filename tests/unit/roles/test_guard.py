"""cairn-guard on a node that has lost the others or its storage: when it ends guests, and when it isolates them."""

from __future__ import annotations

import errno
import json
import os
import re
import shutil
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path
from types import ModuleType, SimpleNamespace
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base import basics
from ansible_collections.cairn.hci.plugins.module_utils.base.command import wait

from tests.unit.programs import AGENTS, load_program

SERVICE, REMOTE = "pacemaker.service", "pacemaker_remote.service"
OWN = "10.10.0.1"


class Monitors:
    """Ceph's monitors as the bindings show them. A client keeps the key with which it was created."""

    def __init__(self) -> None:
        self.away = False
        # Seconds that they need to accept a client.
        self.slowness = 0
        self.key = "old"
        self.file = "old"
        self.blocklist: dict[str, str] = {}
        # Clients that are connected to a monitor whose disk hangs.
        self.hung: list[Any] = []
        # Those that nobody has shut down. Each has a dozen threads.
        self.clients: list[Any] = []

    def client(self, conf: dict[str, str], **_options: Any) -> Any:
        """Replace `rados.Rados`."""
        key = self.file

        def connect() -> None:
            if self.away or self.slowness > int(conf["client_mount_timeout"]):
                raise sys.modules["rados"].Error(errno.ETIMEDOUT, "error connecting to the cluster")
            if key != self.key:
                raise sys.modules["rados"].Error(errno.EACCES, "error connecting to the cluster")

        def mon_command(text: str, _data: bytes) -> tuple[int, bytes, str]:
            if self.away or key != self.key or found in self.hung:
                return -110, b"", ""
            if "blocklist ls" in text:
                return 0, "".join(f"{entry} {until}\n" for entry, until in self.blocklist.items()).encode(), ""
            return 0, json.dumps({"blocklist": self.blocklist}).encode(), ""

        hosts = "10.10.0.1 10.10.0.2 10.10.0.3"
        found = SimpleNamespace(connect=connect, mon_command=mon_command, conf_get={"mon_host": hosts}.get)
        found.shutdown = lambda: self.clients.remove(found)
        self.clients.append(found)
        return found


class Node:
    """A node with its guard; `ended` has the reasons for which its guests were ended."""

    def __init__(self, guard: ModuleType, monitors: Monitors, tools: Path) -> None:
        self.guard, self.monitors, self.tools = guard, monitors, tools
        self.now = 1000.0
        self.ended: list[str] = []
        self.own = guard.Guard(SERVICE, guard.Storage(OWN), guard.Silence(8, 7.8))
        self.quorum, self.peers, self.network = self.own.quorum, self.own.peers, self.own.network
        self.others("1", "1")

    def others(self, *values: str) -> None:
        """Set what the other nodes report about their storage."""
        found = "".join(f"<attribute name='cairn-storage' host='n' value='{value}'/>" for value in values)
        (self.tools / "said").write_text(f"<pacemaker-result>{found}</pacemaker-result>")

    def watch(self, seconds: float) -> None:
        """Run the guard for some seconds."""
        end = self.now + seconds
        while self.now < end and not self.ended:
            self.own.look()
            self.now += 1.5 if self.monitors.away else 0.5

    def rules(self) -> str:
        """Return the last rules that were passed to the firewall."""
        return (self.tools / "rules").read_text()


@pytest.fixture
def node(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Node]:
    """A node with a guest and a running Pacemaker."""
    monitors = Monitors()
    monkeypatch.setitem(
        sys.modules, "rados", SimpleNamespace(Rados=monitors.client, Error=OSError, TimedOut=TimeoutError)
    )
    guard = load_program(AGENTS / "guard.py")
    monkeypatch.setattr(guard.membership, "RECORD", tmp_path / "membership")
    monkeypatch.setattr(guard.roster, "PERMIT", tmp_path / "permit")
    tools = {"attrd_updater": f"cat {tmp_path}/said", "nft": f"cat > {tmp_path}/rules", "crm_mon": "echo '<none/>'"}
    for tool, does in tools.items():
        (tmp_path / tool).write_text(f"#!/bin/sh\n{does}\n")
        (tmp_path / tool).chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    shutil.copy("/bin/sleep", tmp_path / "pacemakerd")
    with subprocess.Popen((str(tmp_path / "pacemakerd"), "600")) as pacemaker:
        (tmp_path / SERVICE).mkdir()
        (tmp_path / SERVICE / "cgroup.procs").write_text(f"{pacemaker.pid}\n")
        monkeypatch.setattr(guard, "CGROUPS", tmp_path)
        found = Node(guard, monitors, tmp_path)
        monkeypatch.setattr(guard, "time", SimpleNamespace(monotonic=lambda: found.now, sleep=time.sleep))
        found.own.storage = guard.Storage(OWN)
        # Never end guests of the machine that runs this test.
        monkeypatch.setattr(guard, "guests", lambda: [1])
        monkeypatch.setattr(guard, "leave", lambda _service, why: found.ended.append(why))
        yield found
        pacemaker.kill()


def test_a_node_that_alone_has_lost_its_storage_leaves(node: Node) -> None:
    node.watch(5)
    node.monitors.away = True
    node.watch(14)
    assert not node.ended
    node.watch(5)
    assert node.ended


@pytest.mark.parametrize(("timeout", "joins"), [(1, False), (10, True)])
def test_a_slow_node_joins_if_it_has_time_for_the_monitors(node: Node, timeout: int, *, joins: bool) -> None:
    node.own.storage, node.monitors.slowness, node.quorum.held = node.guard.Storage(OWN, timeout), 3, False
    node.watch(3)
    assert ("5405" not in node.rules()) == joins


def test_a_slow_node_has_more_time_to_get_its_storage_back(node: Node) -> None:
    node.own.storage = node.guard.Storage(OWN, 3)
    node.watch(5)
    node.monitors.away = True
    node.watch(44)
    assert not node.ended
    node.watch(5)
    assert node.ended


def test_an_external_cluster_may_have_more_monitors_than_we_have_nodes(
    node: Node, monkeypatch: pytest.MonkeyPatch
) -> None:
    (node.tools / "external").write_text('{"nodes": "client.blue"}')
    monkeypatch.setattr(basics, "EXTERNAL", node.tools / "external")
    node.monitors.blocklist = {f"{OWN}:0/77": "2036"}
    node.watch(5)
    assert not node.ended
    node.monitors.blocklist = {f"{OWN}:0/0": "2036"}
    assert node.own.storage.fenced()
    node.own.storage.monitors, node.monitors.away = 5, True
    node.watch(20)
    assert node.ended


def test_a_node_in_maintenance_keeps_its_guests(node: Node) -> None:
    """An administrator has set maintenance mode to work on the storage switch."""
    shown = '<r><summary><cluster_options maintenance-mode="true"/></summary></r>'
    (node.tools / "crm_mon").write_text(f"#!/bin/sh\necho '{shown}'\n")
    node.monitors.away = True
    node.watch(600)
    assert not node.ended


def test_guests_outlive_an_outage_of_the_storage_that_ends_elsewhere_first(node: Node) -> None:
    """The monitors have a quorum again, but this node takes a little longer to reach them."""
    node.watch(5)
    node.monitors.away = True
    node.watch(5)
    node.others("0", "0")
    node.watch(60)
    node.others("1", "1")
    node.watch(15)
    assert not node.ended
    node.watch(10)
    assert node.ended, "after this time, its own link must be broken"


def test_an_overloaded_pacemaker_is_spared_all_but_the_loss_of_the_storage(node: Node) -> None:
    """Others that believe an outdated report of storage would end their guests."""
    calls = node.tools / "calls"
    (node.tools / "attrd_updater").write_text(f'#!/bin/sh\necho "$@" >> {calls}\nexit 1\n')
    node.watch(60)
    assert 6 <= calls.read_text().count("--update 1") <= 10
    for _look in range(3):
        node.peers.say(lost=True)
    assert calls.read_text().count("--update 0") == 3
    node.peers.say(lost=False)
    assert calls.read_text().endswith("--update 1\n")


def test_a_node_that_hangs_speaks_for_no_quorum(node: Node) -> None:
    """The hanging node still reports that it has storage. With three monitors, at least two nodes must report that."""
    node.watch(5)
    node.monitors.away = True
    node.others("1", "0")
    node.watch(600)
    assert not node.ended


@pytest.mark.parametrize("file", ["new", "old"], ids=["the new key is there", "it is not"])
def test_a_key_that_was_replaced_ends_no_guest(node: Node, file: str) -> None:
    node.watch(5)
    node.monitors.key, node.monitors.file = "new", file
    node.watch(600)
    assert not node.ended
    assert node.own.storage.fenced() is (False if file == "new" else None)


def test_a_monitor_that_hangs_ends_no_guest(node: Node) -> None:
    """The monitor's disk hangs, but the monitor still answers its clients' pings."""
    node.watch(5)
    node.monitors.hung = list(node.monitors.clients)
    node.watch(600)
    assert not node.ended
    assert node.own.storage.fenced() is False


def test_an_outage_leaves_no_connections_behind(node: Node) -> None:
    """Otherwise the guard runs out of files."""
    node.quorum.held = False
    for node.monitors.away in (True, False, True, False):
        node.watch(60)
    assert wait(lambda: len(node.monitors.clients) == 1, 10)


@pytest.mark.parametrize("pacemaker", ["runs, or stops", "has ended"])
def test_a_fenced_node_ends_its_guests_whatever_pacemaker_does(node: Node, pacemaker: str) -> None:
    if pacemaker == "has ended":
        (node.tools / SERVICE / "cgroup.procs").write_text("")
    node.monitors.blocklist = {f"{OWN}:0/0": "for ever"}
    node.watch(1)
    assert node.ended


def test_a_node_that_was_fenced_stays_closed_until_its_guests_are_gone(
    node: Node, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The links flap, so later questions to the storage get no answer."""
    answers: list[bool | None] = [None, True, None, None]
    monkeypatch.setattr(node.own.storage, "fenced", lambda: answers.pop(0))
    node.quorum.held = False
    for _look in range(3):
        node.own.look()
        assert node.network.closed
    assert not node.ended


def test_the_guests_stay_out_of_reach_when_the_firewall_is_reloaded(node: Node) -> None:
    node.monitors.away, node.quorum.held = True, False
    node.watch(3)
    assert "drop" in node.rules()
    (node.tools / "rules").write_text("")
    node.watch(1)
    assert "drop" in node.rules()


def test_a_guard_that_starts_again_opens_nothing_before_it_has_looked(node: Node) -> None:
    node.guard.Network()
    assert not (node.tools / "rules").exists()
    node.watch(0.5)
    assert "drop" not in node.rules()


def test_corosync_starts_when_the_guard_has_cut_it_off_and_not_just_before(node, monkeypatch):
    node.monitors.blocklist, node.quorum.held = {f"{OWN}:0/0": "later"}, False
    monkeypatch.setattr(node.guard, "guests", list)
    monkeypatch.setattr(node.guard, "STATE", node.tools)
    monkeypatch.setattr(node.guard, "settings", lambda: {"nodes": {os.uname().nodename: {"storage": OWN}}})
    monkeypatch.setattr(node.guard, "Guard", lambda *_arguments: node.own)
    for owner, name in ((node.quorum, "listen"), (node.guard.elections, "watch"), (node.network, "watch")):
        monkeypatch.setattr(owner, name, str)
    monkeypatch.setattr(node.guard, "notify", sys.exit)
    with pytest.raises(SystemExit, match="READY=1"):
        node.guard.serve(SERVICE, 1, node.own.silence)
    assert "udp dport 5405-5412 drop" in node.rules()
    assert "timeout" not in node.rules().partition("flags timeout")[2]
    unit = (Path(__file__).parents[3] / "roles/ha/templates/cairn-guard.service.j2").read_text().splitlines()
    assert {"Type=notify", "Before=corosync.service"} <= set(unit)


def test_the_guard_goes_on_if_an_interrupted_upgrade_has_left_its_former_unit(node, monkeypatch):
    monkeypatch.delenv("NOTIFY_SOCKET", raising=False)
    monkeypatch.setattr(node.guard, "STATE", node.tools)
    monkeypatch.setattr(node.guard, "settings", lambda: {"nodes": {os.uname().nodename: {"storage": OWN}}})
    monkeypatch.setattr(node.guard, "Guard", lambda *_arguments: node.own)
    for owner, name in ((node.quorum, "listen"), (node.guard.elections, "watch"), (node.network, "watch")):
        monkeypatch.setattr(owner, name, str)
    monkeypatch.setattr(node.guard.time, "sleep", lambda _seconds: sys.exit("the next look"))
    with pytest.raises(SystemExit, match="the next look"):
        node.guard.serve(SERVICE, 1, node.own.silence)


def test_guests_without_pacemaker_and_storage_are_out_of_reach(node: Node) -> None:
    """Pacemaker is still waiting for the storage, and the others may have fenced this node."""
    (node.tools / SERVICE / "cgroup.procs").write_text("")
    node.monitors.away = True
    node.watch(10)
    assert node.network.closed


def test_guests_of_a_remote_node_are_served_while_the_monitors_have_no_quorum(node: Node) -> None:
    """Their disks still work, and none of them starts elsewhere before the node is off."""
    node.own.service, node.monitors.away, node.quorum.held = REMOTE, True, False
    node.others("0", "0")
    node.watch(60)
    assert not node.network.closed
    assert not node.ended


def test_a_guest_that_can_run_nowhere_else_stays_on_the_network(node: Node, monkeypatch: pytest.MonkeyPatch) -> None:
    """For example, a firewall whose disk is on this node. Process 1 has its disks in Ceph."""
    for process, tap in (("1", "vnet1"), ("2", "wall0")):
        (node.tools / process / "fdinfo").mkdir(parents=True)
        (node.tools / process / "comm").write_text("qemu-system-x86\n")
        (node.tools / process / "fdinfo/30").write_text(f"pos:\t0\nflags:\t0104002\niff:\t{tap}\n")
    monkeypatch.setattr(node.guard, "PROC", node.tools)
    node.monitors.away, node.quorum.held = True, False
    node.watch(3)
    assert 'iifname { "wall0" } accept; meta iifkind "tun" drop' in node.rules()
    assert "vnet1" not in node.rules()


def test_the_members_decide_whether_a_node_was_lost(node: Node, monkeypatch: pytest.MonkeyPatch) -> None:
    """Only who has quorum elects: after a restart of the switch, the nodes return one by one."""
    lost: list[Any] = []
    threads = SimpleNamespace(Thread=lambda args=(), **_more: SimpleNamespace(start=lambda: lost.extend(args)))
    monkeypatch.setattr(node.guard, "threading", threads)
    for ring, members in enumerate(({1, 2, 3}, {1}, {1, 2}, {1, 2, 3}, {1, 3})):
        node.quorum.changed(ring, members, held=len(members) > 1)
    assert lost == [{2}]


def test_a_guard_that_starts_again_knows_when_a_node_was_lost(node: Node, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(node.guard, "go_on_without", lambda _lost: None)
    node.quorum.changed(4, {1, 2, 3}, held=True)
    node.now = 1005
    node.quorum.changed(8, {1, 2}, held=True)
    node.now = 1009
    node.guard.Quorum().changed(8, {1, 2}, held=True)
    seen = node.guard.membership.load()
    assert (seen.since, seen.changed, seen.moved(2), seen.moved(3)) == (1000, 1005, 1000, 1005)


def test_the_osds_of_a_node_that_has_shut_down_are_left_alone(node: Node, monkeypatch: pytest.MonkeyPatch) -> None:
    """Its Corosync restarts for an update, for example."""
    states = {2: ("true", "false"), 3: ("false", "false"), 4: ("true", "true"), 5: ("true", "false")}
    shown = "".join(
        f'<node name="n{n}" id="{n}" expected_up="{up}" shutdown="{go}"/>' for n, (up, go) in states.items()
    )
    (node.tools / "crm_mon").write_text(f"#!/bin/sh\necho '<r><nodes>{shown}</nodes></r>'\n")
    bypassed: list[str] = []
    monkeypatch.setattr(node.guard.elections, "elect_without", lambda _lost: None)
    monkeypatch.setattr(node.guard, "bypass", bypassed.extend)
    node.guard.go_on_without({2, 3, 4})
    assert bypassed == ["n2"]


@pytest.mark.parametrize(("frozen", "grace"), [(0, ["7800"]), (6, ["4500"]), (60, [])])
def test_corosync_may_rejoin_only_while_the_others_wait(node: Node, frozen: int, grace: list[str]) -> None:
    """A node that was frozen notices the loss late. nft takes the rules."""
    node.watch(0.5)
    node.now += frozen
    node.monitors.away = True
    node.quorum.seen, node.quorum.held = node.quorum.seen._replace(since=node.now), False
    node.own.look()
    assert re.findall(r"udp timeout (\d+)ms", node.rules()) == grace
    nft = ("unshare", "--net", "/usr/sbin/nft", "--check", "-f", node.tools / "rules")
    assert subprocess.run(nft, check=False).returncode == 0


def test_a_longer_silence_also_holds_for_the_storage(node: Node) -> None:
    node.own.silence = node.guard.Silence(40, 39.8)
    node.watch(5)
    node.monitors.away = True
    node.watch(45)
    assert not node.ended
    node.watch(5)
    assert node.ended
