"""cairn-lookout on simulated nodes, which exchange real packets over loopback, round by round."""

from __future__ import annotations

import importlib
import json
import os
import socket
import sys
import threading
from functools import partial
from itertools import permutations
from types import SimpleNamespace

import pytest

PACKAGE = "ansible_collections.cairn.hci.plugins.module_utils.programs.agent"
PROGRAMS = (
    "lookout",
    "steering",
    "links",
    "daemons",
    "causes",
    "partition",
    "osds",
    "elections",
    "unfence",
    "membership",
    "unpowered",
)
# Tests that run side by side need addresses of their own.
NET = f"127.{1 + os.getpid() // 100 % 250}.{os.getpid() % 100 * 2}"
BOTH = ("storage", "management")


@pytest.fixture
def code(tmp_path, monkeypatch):
    """The programs, with their files in a temporary folder."""
    monkeypatch.setitem(sys.modules, "rados", SimpleNamespace(Error=type("Error", (Exception,), {})))
    found = SimpleNamespace(**{name: importlib.import_module(f"{PACKAGE}.{name}") for name in PROGRAMS})
    monkeypatch.setattr(found.causes, "FILE", tmp_path / "causes.json")
    monkeypatch.setattr(found.membership, "RECORD", tmp_path / "membership")
    monkeypatch.setattr(found.steering, "MEMORY", tmp_path / "memory.json")
    monkeypatch.setattr(found.steering, "filter_packets", lambda _rules: True)
    monkeypatch.setattr(found.lookout, "interface", lambda _address: "eth")
    found.patch = partial(monkeypatch.setattr, found.unpowered)
    found.patch("Power", lambda _name: SimpleNamespace(off=lambda again: False, asked=bool))
    found.patch("ASKING", 0)
    found.patch("elect_away_from", list)
    # The question to a BMC is answered within the round.
    at_once = SimpleNamespace(
        Thread=lambda target, args, **_options: SimpleNamespace(start=partial(target, *args), is_alive=bool)
    )
    found.patch("threading", at_once)
    found.watch = found.daemons.Daemon.watch
    monkeypatch.setattr(found.lookout.Daemon, "watch", lambda _daemon: None)
    return found


def osd(number, address, **more):
    listens = {"addrvec": [{"addr": f"{address}:6800"}]}
    state = {"up": 1, "in": 1, "state": [], "primary_affinity": 1}
    return {"osd": number, "uuid": f"u{number}", "public_addrs": listens} | state | more


class Nodes:
    """Nodes a, b, c and so on, each with an OSD; the first three have a monitor."""

    def __init__(self, code, names, *, size=3, networks=2):
        self.code = code
        self.settings = {"patience": 1, "nodes": {}}
        for number, name in enumerate(names):
            storage, other = f"{NET}.{number + 1}", f"{NET}.{number + 1 + 100 * (networks - 1)}"
            self.settings["nodes"][name] = {"osds": [storage], "address": other, "monitor": number < 3, "member": True}
        self.map = {
            "epoch": 1,
            "osds": [osd(number, f"{NET}.{number + 1}") for number in range(len(names))],
            "pools": [{"pool": 1, "size": size, "min_size": size - 1}],
            "pg_temp": [],
            "flags_set": [],
        }
        self.drops = lambda _sender, _receiver, _network, _size: False
        self.resets, self.nodes = [], {}
        code.steering.reconnect = self.resets.append
        for name in names:
            self.start(name)

    def start(self, name, key=b"key"):
        addresses = {peer: self.code.lookout.networks(node) for peer, node in self.settings["nodes"].items()}
        links = self.code.links.Links(name, addresses, key)
        send = links._send
        links._send = lambda net, peer, packet: self.drops(name, peer, net, len(packet)) or send(net, peer, packet)
        self.nodes[name] = node = self.code.lookout.Lookout(name, self.settings, links)
        node.storage._ask, node.storage._current, node.storage.map = self.ask, lambda: self.map, self.map

    def stop(self, name):
        for one in self.nodes.pop(name).links._sockets.values():
            one.close()

    def ask(self, prefix, **options):
        for one in self.map["osds"]:
            if prefix == "osd down" and str(one["osd"]) in options["ids"]:
                one["up"] = 0
            if prefix == "osd primary-affinity" and one["osd"] == options["id"]:
                one["primary_affinity"] = options["weight"]
        return self.map

    def run(self, rounds=25, held=""):
        """Let all nodes work, except those that are held up; return all verdicts that there were."""
        verdicts = set()
        for _round in range(rounds):
            for node in (node for name, node in self.nodes.items() if name not in held):
                node.look()
                node.steer_osds()
                verdicts.add(node.verdict)
        return verdicts

    def cut(self, *ways, networks=("storage",), above=0):
        self.drops = lambda one, other, network, size: one + other in ways and network in networks and size > above

    def verdict(self):
        (verdict,) = {node.verdict for node in self.nodes.values()}
        shown = {key: "".join(sorted(value)) for key, value in vars(verdict).items()}
        return {key: value for key, value in shown.items() if value}

    def down(self):
        return [one["osd"] for one in self.map["osds"] if not one["up"]]

    def said(self):
        """What the node says that has written last."""
        return " ".join(one["text"] for one in json.loads(self.code.causes.FILE.read_text()))


@pytest.fixture
def cluster(code):
    made = []

    def make(names="abc", *, warm=True, **options):
        made.append(Nodes(code, names, **options))
        assert made[-1].run(25 * warm) <= {code.partition.Verdict()}
        return made[-1]

    yield make
    for nodes in made:
        for name in list(nodes.nodes):
            nodes.stop(name)


def around(name, names="abc"):
    return ["".join(way) for way in permutations(names, 2) if name in way]


@pytest.mark.parametrize(
    ("ways", "options", "verdict", "text"),
    [
        (["ab", "ba"], {}, {"detour": "ab", "abstains": "b"}, "loses all packets between a (eth) and b (eth)."),
        (["ca"], {}, {"detour": "ac", "abstains": "c"}, "storage network loses all packets from c (eth) to a (eth)."),
        (["bc", "cb"], {"above": 1200}, {"detour": "bc", "abstains": "c"}, "as large as the MTU of 65535 bytes"),
        (["bc", "cb"], {"networks": BOTH}, {"aside": "b", "outside": "b"}, "b stays away from the storage"),
        (["cb"], {"networks": BOTH}, {"aside": "b", "outside": "b"}, "management network loses all packets from c"),
        (["ab", "ba"], {"networks": ["management"]}, {}, "management network loses all packets between a"),
        (around("c"), {}, {"aside": "c"}, "The storage link of c (eth) loses all packets. Check cables"),
        (["ab", "cb"], {}, {"aside": "b"}, "link of b (eth) loses all packets, in what it receives."),
        (["ba", "bc"], {}, {"aside": "b"}, "link of b (eth) loses all packets, in what it sends."),
        (around("a"), {"above": 1200}, {"aside": "a", "narrow": "a"}, "a (eth) loses packets as large as the MTU"),
        (["ba", "bc"], {"networks": BOTH}, {}, "management link of b (eth) loses all packets, in what it sends."),
        (around("a") + around("b"), {}, {}, "The storage network loses all packets between all nodes."),
    ],
)
def test_all_nodes_draw_one_verdict_and_take_it_back(cluster, ways, options, verdict, text):
    nodes = cluster()
    nodes.cut(*ways, **options)
    nodes.run(22 if "above" in options else 12)
    assert nodes.verdict() == verdict
    assert nodes.down() == ["abc".index(name) for name in verdict.get("aside", "")]
    assert len(nodes.run()) == 1
    assert text in nodes.said()
    nodes.cut()
    nodes.run(6)
    assert nodes.verdict() == {}
    assert bool(nodes.resets) == bool(verdict)


@pytest.mark.parametrize("how", ["dead", "silent", "held up", "another key", "other addresses"])
def test_a_node_that_nobody_hears_is_left_to_corosync(cluster, code, how):
    nodes = cluster()
    if how == "silent":
        nodes.cut(*around("b"), networks=BOTH)
    elif how != "held up":
        nodes.stop("b")
    if how == "other addresses":
        nodes.settings["nodes"]["b"] = nodes.settings["nodes"]["b"] | {"osds": [f"{NET}.77"]}
    if how.endswith(("key", "addresses")):
        nodes.start("b", b"new" if how == "another key" else b"key")
    verdicts = nodes.run(held="b" * (how == "held up"))
    nodes.cut()
    assert verdicts | nodes.run() == {code.partition.Verdict()}
    assert (nodes.down(), nodes.said()) == ([], "")


def test_nodes_that_are_held_up_one_after_another_blame_no_link(cluster, code):
    """The last report of c says that b is missing, and stays while b is back."""
    nodes = cluster()
    assert nodes.run(10, held="b") | nodes.run(10, held="c") | nodes.run() == {code.partition.Verdict()}
    assert nodes.down() == []


def test_links_may_come_back_one_by_one(cluster, code):
    nodes = cluster()
    nodes.cut(*around("b"), networks=BOTH)
    nodes.run()
    nodes.cut("bc", "cb", networks=BOTH)
    verdicts = nodes.run(6)
    nodes.cut()
    assert verdicts | nodes.run() == {code.partition.Verdict()}


def test_a_port_that_a_firewall_has_always_blocked_is_only_named(cluster):
    nodes = cluster(warm=False)
    nodes.cut(*around("a"))
    nodes.run(40)
    assert nodes.verdict() == {}
    assert "that no firewall blocks UDP port 5413" in nodes.said()


def test_lost_packets_are_only_named(cluster):
    nodes = cluster()
    nodes.drops = lambda one, other, net, _size: (
        "c" in one + other and net == "storage" and not nodes.nodes["a"].links.round % 3
    )
    assert len(nodes.run(130)) == 1
    assert "The storage link of c (eth) loses many packets." in nodes.said()


def test_packets_without_the_key_are_ignored(cluster):
    nodes = cluster()
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as stranger:
        for packet in (b"", b"x", b"\xff" * 2000):
            stranger.sendto(packet, (f"{NET}.1", 5413))
    assert len(nodes.run()) == 1


def test_a_flood_is_no_broken_link(cluster, code):
    nodes = cluster()
    nodes.nodes["a"].links._sockets["storage"].setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as stranger:
        for _round in range(25):
            nodes.run(1, held="bc")
            for _packet in range(20):
                stranger.sendto(b"x", (f"{NET}.1", 5413))
            assert nodes.run(1, held="a") == {code.partition.Verdict()}


@pytest.mark.skipif(os.geteuid() != 0, reason="only root may have such buffers")
def test_a_round_of_100_nodes_with_jumbo_frames_fits_into_the_socket(code):
    with code.links.bound(f"{NET}.1", 0) as receiver, code.links.bound(f"{NET}.2", 0) as sender:
        for _node in range(100):
            sender.sendto(bytes(8972), receiver.getsockname())
        assert len(list(code.links.waiting(receiver))) == 100


def test_a_node_that_cannot_step_aside_is_not_marked_down(cluster, code, monkeypatch):
    nodes = cluster(size=2)
    monkeypatch.setattr(code.steering, "filter_packets", lambda _rules: False)
    nodes.cut("ab", "ba")
    nodes.run()
    assert nodes.down() == []


def test_a_node_that_is_aside_renews_its_rules(cluster, code, monkeypatch):
    nodes, installed = cluster(), []
    nodes.cut(*around("a"))
    nodes.run()
    monkeypatch.setattr(code.steering, "filter_packets", installed.append)
    nodes.run(8)
    assert len(installed) == 1


def test_the_witness_steps_aside_rather_than_a_server_with_a_failed_disk(code):
    report = code.partition.Report
    reports = {
        "a": report("a", missing={"storage": ["w"]}, osds=8, sound=False, guests=9, monitor=True, needed=1),
        "b": report("b", osds=8, monitor=True, needed=1),
        "w": report("w", monitor=True, needed=1),
    }
    assert code.partition.decide(reports, 3).aside == {"w"}


@pytest.mark.parametrize(("off", "lost", "askers"), [(True, "a", "bc"), (True, "e", "ab"), (False, "e", "ab")])
def test_two_nodes_ask_the_bmc_of_a_silent_one_and_all_let_go_of_it_if_it_is_off(cluster, code, off, lost, askers):
    nodes, started = cluster("abcde"), []
    code.patch("Power", lambda _name: SimpleNamespace(off=lambda again: off, asked=bool))
    code.patch("bypass", started.extend)
    nodes.stop(lost)
    nodes.run(1)
    assert (started, nodes.resets) == ([], [])
    nodes.run(10)
    assert "".join(name for name, node in nodes.nodes.items() if node.unpowered.off) == askers * off
    assert started == [lost] * 2 * off
    assert nodes.resets == [nodes.settings["nodes"][lost]["osds"]] * 4 * off
    nodes.start(lost)
    nodes.run(2)
    assert not any(node.unpowered.off for node in nodes.nodes.values())


def test_a_slow_bmc_gets_one_question_and_its_answer_only_counts_for_a_silent_node(code):
    asked, answer = [], threading.Event()
    power = SimpleNamespace(off=lambda again: answer.is_set(), asked=lambda: True)
    code.patch("Power", lambda name: asked.append(name) or power)
    code.patch("threading", threading)
    code.patch("bypass", asked.append)
    unpowered = code.unpowered.Unpowered("a", {name: {"monitor": True} for name in "abc"})
    for silent in ([], ["b"], [], ["b"], []):
        unpowered.notice(silent)
    answer.set()
    unpowered._threads["b"].join()
    assert (asked, unpowered.off) == (["b"], set())


@pytest.mark.parametrize("rounds", [[[], ["b", "c"]], [["b"], ["b"]]], ids=["most monitors", "never heard"])
def test_when_no_bmc_is_asked(code, rounds):
    code.patch("Power", pytest.fail)
    unpowered = code.unpowered.Unpowered("a", {name: {"monitor": True} for name in "abc"})
    for silent in rounds:
        unpowered.notice(silent)
    assert not unpowered.off


@pytest.mark.parametrize("rounds", [0, 1])
def test_an_affinity_that_is_set_during_a_detour_stays(cluster, rounds):
    nodes = cluster()
    nodes.cut("ab", "ba")
    nodes.run()
    nodes.map["osds"][0]["primary_affinity"] = 0.25
    nodes.run(rounds)
    nodes.nodes["a"].storage.restore_primaries()
    assert nodes.map["osds"][0]["primary_affinity"] == 0.25


def test_a_detour_gives_the_osds_their_affinity_back(cluster):
    nodes = cluster()
    nodes.map["osds"][0]["primary_affinity"] = 0.5
    nodes.cut("ab", "ba")
    nodes.run()
    assert [one["primary_affinity"] for one in nodes.map["osds"]] == [0, 0, 1]
    nodes.cut()
    nodes.run()
    assert [one["primary_affinity"] for one in nodes.map["osds"]] == [0.5, 1, 1]


@pytest.mark.parametrize(
    ("options", "guests", "stopped", "verdict"),
    [
        ({"size": 2}, "a", None, {"aside": "b"}),
        ({"size": 2}, "b", None, {"aside": "a"}),
        ({"networks": 1}, "a", None, {"aside": "b", "outside": "b"}),
        # The node that has lost its OSD or monitor anyway goes. If the third one has, nothing would help.
        ({}, "a", ("a", 0), {"aside": "a"}),
        ({"size": 2}, "a", ("a", None), {"aside": "a"}),
        ({}, "a", ("a", None), {"detour": "ab"}),
        ({}, "a", ("c", 2), {}),
        ({}, "a", ("c", None), {}),
    ],
)
def test_without_a_detour_the_node_with_less_to_lose_steps_aside(cluster, options, guests, stopped, verdict):
    nodes = cluster(**options)
    nodes.nodes[guests].guests = 2
    if stopped:
        nodes.nodes[stopped[0]].own.daemons[stopped[1]].runs = False
    nodes.cut("ab", "ba")
    nodes.run()
    assert nodes.verdict() == verdict


@pytest.mark.parametrize("dropped", "ab")
def test_the_node_steps_aside_that_corosync_has_dropped(code, dropped):
    missing = {"a": ["b"], "b": ["a"], "c": []}
    reports = {
        name: code.partition.Report(name, missing={"storage": peers}, osds=1, monitor=True, dropped=name == dropped)
        for name, peers in missing.items()
    }
    assert code.partition.decide(reports, 3).outside == {dropped}


def test_of_two_rooms_that_only_reach_the_witness_one_steps_aside(cluster):
    nodes = cluster("awxby")
    nodes.cut(*(way for one in "ab" for other in "xy" for way in (one + other, other + one)), networks=BOTH)
    nodes.run()
    assert nodes.verdict() == {"aside": "ab", "outside": "ab"}


def test_a_node_is_still_aside_after_its_reboot(cluster):
    nodes = cluster()
    nodes.cut("ab", "ba", networks=BOTH)
    nodes.run()
    nodes.nodes["a"].remember()
    nodes.stop("a")
    nodes.run()
    nodes.start("a")
    for _round in range(40):
        nodes.run(1)
        assert nodes.nodes["a"].verdict.outside == {"a"}
    assert nodes.verdict() == {"aside": "a", "outside": "a"}


def freeze(nodes, name):
    node = nodes.nodes[name]
    node.own.daemons["abc".index(name)]._asked = node.links.round * node.period


def test_a_frozen_osd_is_marked_down_after_four_seconds(cluster):
    nodes = cluster()
    nodes.nodes["a"].own.daemons[None].runs = False
    freeze(nodes, "c")
    nodes.run(15)
    assert nodes.down() == []
    nodes.run(1)
    assert nodes.down() == [2]
    assert "osd.2 on c is frozen" in nodes.said()


@pytest.mark.parametrize(
    "why",
    [
        lambda nodes: nodes.map["osds"][0].update(up=0),
        lambda nodes: freeze(nodes, "a"),
        lambda nodes: nodes.map["pools"].append({"pool": 2, "size": 2, "min_size": 2}),
        lambda nodes: nodes.map["pg_temp"].append({"pgid": "1.f", "osds": [2, 1]}),
        lambda nodes: nodes.map["flags_set"].append("nodown"),
        lambda nodes: nodes.map["osds"][2].update(state=["nodown"]),
    ],
    ids=["another is down", "another is frozen", "no spare copy", "backfill", "nodown", "its own nodown"],
)
def test_the_last_copies_stay_up(cluster, why):
    nodes = cluster()
    why(nodes)
    before = nodes.down()
    freeze(nodes, "c")
    nodes.run()
    assert nodes.down() == before


def test_a_daemon_that_does_not_greet_is_silent_and_one_that_is_gone_is_not(code, monkeypatch):
    monkeypatch.setattr(code.daemons, "CONNECTION", 0.05)
    clock = iter(range(100))
    with socket.create_server(("127.0.0.1", 0)) as server:
        daemon = code.daemons.Daemon(server.getsockname(), None, lambda: next(clock))
        daemon.greet()
        daemon.greet()
        assert (daemon.runs, daemon.silent()) == (True, 1)
    daemon.greet()
    assert (daemon.runs, daemon.silent()) == (False, 0)


def test_an_osd_that_freezes_during_a_look_at_its_disks_is_still_greeted(code, monkeypatch):
    monkeypatch.setattr(code.daemons, "LOOK", 0.001)
    daemon, greeted = code.daemons.Daemon(("", 0), 3, lambda: 0), threading.Semaphore(0)
    daemon.greet, daemon.look_at_disks = greeted.release, lambda _osd: daemon.ended.wait()
    code.watch(daemon)
    try:
        assert all(greeted.acquire(timeout=5) for _look in range(3))
    finally:
        daemon.ended.set()


@pytest.mark.parametrize(
    "case",
    [(0, 0, 0, False), (1, 1, 1, False), (0, 1, 0, True), (0, 0, 1, True)],
    ids=["idle", "slow", "read", "write"],
)
def test_a_disk_hangs_only_if_it_finishes_nothing(code, monkeypatch, tmp_path, case):
    speed, in_flight, writes, hangs = case
    (tmp_path / "dm-0/slaves/sdb").mkdir(parents=True)
    counters = {"state_prepare_lat": {"avgcount": 7 + writes}, "state_kv_done_lat": {"avgcount": 7}}
    monkeypatch.setattr(code.daemons, "devices", lambda _osd: [tmp_path / "dm-0"])
    monkeypatch.setattr(code.daemons, "ask_own", lambda *_words, **_options: json.dumps({"bluestore": counters}))
    now = [0]
    daemon = code.daemons.Daemon(("", 0), 3, lambda: now[0])
    for second in range(10):
        now[0] = second
        (tmp_path / "dm-0/stat").write_text(f"5 0 0 0 {second // 3 * speed} 0 0 0 {in_flight} {second} 0 0 0 0 0 0 0")
        daemon.look_at_disks(3)
        assert daemon.stuck < 4 or hangs
    assert (daemon.stuck >= 4 and daemon.disks == ["/dev/sdb"]) == hangs
