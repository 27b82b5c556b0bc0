"""Our nftables rules outlast a firewall and changes by hand. Each test has a network namespace of its own."""

from __future__ import annotations

import ctypes
import json
import math
import os
import socket
import subprocess
import sys
import threading
import time
from contextlib import suppress
from pathlib import Path
from types import SimpleNamespace

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.engines.network import firewall_rules, protection, reserved
from ansible_collections.cairn.hci.plugins.module_utils.programs.agent import guard, lookout, ruleset, steering
from ansible_collections.cairn.hci.plugins.module_utils.programs.agent import protection as program

from tests.unit.roles.test_firewall import service
from tests.unit.roles.test_protection import ruleset as security_groups

LIBC, CLONE_NEWNET = ctypes.CDLL(None), 0x40000000
TABLE, FILE = "bridge cairn_protection", security_groups()
GROUPS, FIREWALL = protection.RULES["protection"], protection.RULES["firewall"]
CHANGES = {
    "flush ruleset": "missing",
    f"delete table {TABLE}": "missing",
    f"flush table {TABLE}": "altered",
    f"insert rule {TABLE} to_vms accept": "altered",
    f"flush set {TABLE} members": "altered",
    f"add element {TABLE} own {{ 52:54:00:00:00:04 . 10.0.0.1 }}": "altered",
    f"add table {TABLE} {{ flags dormant; }}": "altered",
    f"add chain {TABLE} from_vms {{ policy drop; }}": "altered",
}


class Ended(Exception):
    pass


def nft(*words, rules=None):
    return subprocess.run(("nft", *words), input=rules, text=True, stdout=subprocess.PIPE, check=True).stdout


def eventually(condition):
    deadline = time.monotonic() + 10
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.01)


@pytest.fixture(autouse=True)
def node(tmp_path, monkeypatch):
    """A node with both files of rules. This thread is in its namespace, and so is whatever it starts."""
    for name in ("FILES", "RECORDS"):
        monkeypatch.setattr(protection, name, tmp_path)
    GROUPS.file.write_text(FILE)
    monkeypatch.setattr(reserved, "SETTINGS", tmp_path / "reserved.json")
    FIREWALL.file.write_text(firewall_rules.text([service("geneve", "udp", "6081", "10.0.0.1")], ["10.0.0.0/24"]))
    with Path("/proc/thread-self/ns/net").open() as before:
        assert LIBC.unshare(CLONE_NEWNET) == 0
        yield
        assert LIBC.setns(before.fileno(), 0) == 0


@pytest.fixture
def daemon(node, monkeypatch):
    """`daemon(work)` runs what watches a table in a thread, and returns the list of its finished looks."""
    watch, threads, tables, looks, ending = ruleset.watch, [], [], [], []

    def counted(table, look):
        def once():
            if ending:
                raise Ended
            look()
            looks.append(table)

        tables.append(table)
        with suppress(Ended):
            watch(table, once)

    def start(work):
        threads.append(threading.Thread(target=work, daemon=True))
        threads[-1].start()
        eventually(lambda: looks)
        return looks

    monkeypatch.setattr(ruleset, "watch", counted)
    yield start
    ending.append(True)
    for table, thread in zip(tables, threads, strict=True):
        nft(f"table ip {table}")
        thread.join()


def keep(rules):
    """Do what the unit does until it is ready."""
    nft("-f", str(rules.file))
    keeper = program.Keeper(rules)
    keeper.load()
    return keeper


@pytest.mark.parametrize("change", CHANGES)
def test_a_change_is_reported_and_undone(change):
    keeper, before = keep(GROUPS), nft("list", "ruleset")
    nft(change)
    assert GROUPS.state() == CHANGES[change]
    keeper.look()
    assert (nft("list", "ruleset"), GROUPS.state()) == (before, "loaded")


@pytest.mark.parametrize("rules", [GROUPS, FIREWALL], ids=lambda rules: rules.name)
def test_flushed_rules_come_back(rules, daemon):
    keeper = keep(rules)
    keeper.add(firewall_rules.elements(["10.0.0.7"], ["02:00:00:00:00:07"]) if rules == FIREWALL else "")
    daemon(lambda: ruleset.watch(rules.table, keeper.look))
    before = nft("list", "ruleset")
    assert "drop" in before
    for _turn in range(2):
        nft("flush ruleset; table inet filter")
        eventually(lambda: before in nft("list", "ruleset"))
    eventually(lambda: rules.state() == "loaded")


def test_the_program_keeps_all_rules_and_follows_the_taps(tmp_path):
    reserved.SETTINGS.write_text(json.dumps({"hosts": ["localhost"], "own_macs": ["52:54:00:00:00:01"]}))
    start = f"""
from pathlib import Path
from {program.__name__} import main, reserved
import {protection.__name__} as rules
rules.FILES = rules.RECORDS = Path("{tmp_path}")
reserved.SETTINGS = Path("{reserved.SETTINGS}")
main()
"""
    environment = os.environ | {"NOTIFY_SOCKET": "@systemd", "PYTHONPATH": ":".join(sys.path)}
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as systemd:
        systemd.bind("\0systemd")
        systemd.settimeout(60)
        with subprocess.Popen([sys.executable, "-c", start], env=environment) as process:
            try:
                assert systemd.recv(99) == b"READY=1"
                subprocess.run(
                    ["ip", "link", "add", "vnet0", "address", "fe:54:00:00:00:01", "type", "veth"], check=True
                )
                eventually(lambda: "vnet0" in subprocess.getoutput(f"ip link show group {firewall_rules.OWN_TAPS}"))
                nft("flush ruleset")
                eventually(lambda: "0x7f000001" in nft("list", "ruleset"))
                eventually(lambda: protection.states() == {"firewall": "loaded", "protection": "loaded"})
            finally:
                process.kill()


def test_what_the_tables_have_learned_is_no_change_and_stays():
    keeper = keep(GROUPS)
    nft(f"add element {TABLE} protected {{ 77 }}")
    keeper.look()
    assert GROUPS.state() == "loaded"
    assert "77" in nft(f"list set {TABLE} protected")


def test_a_change_right_after_a_load_is_not_taken_for_the_rules(monkeypatch):
    keeper, before = keep(FIREWALL), nft("list", "ruleset")
    changes = ["flush table inet cairn_firewall", "flush ruleset", "add chain inet cairn_firewall more"]

    def disturbed(*command, **options):
        done = subprocess.run(command, text=True, check=True, **options)
        if changes:
            nft(changes.pop())
        return done

    monkeypatch.setattr(program, "execute", disturbed)
    keeper.load()
    assert (nft("list", "ruleset"), FIREWALL.state()) == (before, "loaded")


def test_rules_that_cannot_be_loaded_end_the_program():
    FIREWALL.file.write_text("nonsense")
    with pytest.raises(SystemExit, match="can't be loaded"):
        program.Keeper(FIREWALL).load()


def test_a_file_that_is_not_the_loaded_one_counts_as_altered():
    keep(FIREWALL)
    FIREWALL.file.write_text(FIREWALL.file.read_text().replace("6081", "6082"))
    assert FIREWALL.state() == "altered"


def test_only_installed_rules_are_reported():
    GROUPS.file.unlink()
    assert protection.states() == {"firewall": "missing"}
    keep(FIREWALL)
    assert protection.states() == {"firewall": "loaded"}


def test_other_tables_cost_no_look(daemon):
    looks = daemon(lambda: ruleset.watch("cairn", lambda: None))
    nft("table inet filter; table inet cairn_firewall")
    time.sleep(0.1)
    assert len(looks) == 1
    nft("table inet cairn")
    eventually(lambda: len(looks) > 1)


def test_a_change_is_noticed_among_more_than_the_socket_holds(daemon):
    looking, go_on, seen = threading.Event(), threading.Event(), []

    def look():
        if seen:
            looking.set()
            go_on.wait()
        seen.append(nft("list", "tables"))

    daemon(lambda: ruleset.watch("cairn", look))
    nft("table inet cairn")
    assert looking.wait(10)
    rules = "add rule inet filter in counter\n" * int(Path("/proc/sys/net/core/rmem_default").read_text()[:-3])
    nft("-f", "-", rules=f"table inet filter {{ chain in {{}}; }}\n{rules}delete table inet cairn\n")
    go_on.set()
    eventually(lambda: len(seen) > 2)


@pytest.mark.parametrize("change", ["flush ruleset", "flush table bridge cairn", "delete table inet cairn"])
def test_the_guard_closes_the_network_again_while_it_waits_for_the_monitors(daemon, change):
    network = guard.Network()
    network.close(closed=True, corosync_at=-math.inf)
    before = sorted(nft("list", "ruleset").splitlines())
    looks = daemon(network.watch)
    nft(change)
    eventually(lambda: sorted(nft("list", "ruleset").splitlines()) == before)
    time.sleep(0.2)
    assert len(looks) < 6, "its own change must not keep it busy"


def test_the_guard_removes_a_saved_copy_of_its_rules(daemon):
    network = guard.Network()
    network.close(closed=True, corosync_at=-math.inf)
    saved = nft("list", "ruleset")
    network.close(closed=False, corosync_at=None)
    daemon(network.watch)
    nft("-f", "-", rules=saved)
    eventually(lambda: not nft("list", "ruleset"))


def test_a_guard_that_has_not_looked_yet_leaves_the_network_closed():
    guard.Network().close(closed=True, corosync_at=None)
    guard.Network().mend()
    assert "drop" in nft("list", "ruleset")


@pytest.mark.parametrize("aside", [True, False])
def test_the_lookout_undoes_what_a_firewall_has_done_in_its_next_round(aside, tmp_path, monkeypatch):
    monkeypatch.setattr(steering, "MEMORY", tmp_path / "memory")
    nodes = {"a": {"osds": ["10.0.0.1", "10.0.0.3"]}, "b": {"osds": ["10.0.0.2"]}}
    links = SimpleNamespace(own={}, worked=set(), peers=["b"], round=1)
    own = lookout.Lookout("a", {"nodes": nodes, "patience": 1}, links)
    own.verdict = lookout.Verdict(aside=frozenset("a" if aside else ""))
    own.filter_packets()
    before = nft("list", "ruleset")
    saved = steering.aside_rules(["10.0.0.1"], ["10.0.0.2"], corosync=True)
    nft("-f", "-", rules="flush ruleset" if aside else saved)
    assert nft("list", "ruleset") != before
    own.check_rules()
    own.filter_packets()
    assert nft("list", "ruleset") == before
    assert ruleset.in_effect("cairn_lookout", own._rules)
