"""From what gets through to the link that is at fault."""

from __future__ import annotations

import socket
from itertools import permutations
from uuid import uuid4

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.programs.selftest import paths, probe
from ansible_collections.cairn.hci.plugins.module_utils.programs.selftest.networks import link_local

PATHS = list(permutations(("a", "b", "c"), 2))
OF_B = [path for path in PATHS if "b" in path]
TO_B = [("a", "b"), ("c", "b")]


def network(**ports):
    """A network whose bridge has one port on each node; a node's argument changes that port, or removes it."""
    links = {}
    for node in "abc":
        port = {"name": "eno3", "kind": "ether", "mtu": 9000, "carrier": True} | (ports.get(node) or {})
        links[node] = [{"name": "dmz", "kind": "bridge", "mtu": 9000, "carrier": True}, port]
        links[node] = links[node][: 1 if ports.get(node, {}) is None else 2]
    return {"name": "dmz", "size": 9000, "links": links, "tunnel": 0, "vlan": 0}


@pytest.mark.parametrize(
    ("tried", "bad", "places"),
    [
        (PATHS, [], []),
        (PATHS, OF_B, ["to or from b"]),
        (PATHS, TO_B, ["to b"]),
        (PATHS, [("b", "a"), ("b", "c")], ["from b"]),
        (PATHS, [("a", "c"), ("c", "a")], ["from a to c", "from c to a"]),
        (PATHS, [*TO_B, ("c", "a")], ["to b", "from c"]),
        (PATHS, PATHS, ["between any of the nodes"]),
        ([("a", "b"), ("b", "a")], [("a", "b"), ("b", "a")], ["between a and b"]),
        ([("a", "b"), ("b", "a")], [("a", "b")], ["from a to b"]),
    ],
)
def test_a_fault_is_placed(tried, bad, places):
    found = list(paths.breaks(tried, bad))
    assert [one.where for one in found] == places
    assert sorted(path for one in found for path in one.paths) == sorted(bad)


@pytest.mark.parametrize(
    ("ports", "largest", "code", "words"),
    [
        ({}, 9000, "ok", "9000 bytes on 6 paths"),
        ({"b": {"mtu": 1500}}, 1500, "mtu_small", "only those of up to 1500: eno3 of b has an MTU of 1500."),
        ({}, 1500, "mtu_switch", "Raise the MTU of the switch port behind eno3 of b to 9000"),
        ({}, 0, "no_ping", "No ping gets to or from b"),
    ],
)
def test_a_narrow_link_is_named(ports, largest, code, words):
    found = paths.packet_results(network(**ports), dict.fromkeys(PATHS, 9000) | dict.fromkeys(OF_B, largest))[0]
    assert found["code"] == code
    assert words in f"{found['text']} {found['remedy']}"


@pytest.mark.parametrize(
    ("ports", "cause", "remedy"),
    [
        ([49152], "TCP port 49152 is blocked to b", "TCP 49152 to 49215 from all nodes to 10.0.0.2;"),
        ([16514], "TCP port 16514 is blocked to b", "Allow TCP 16514 to b, where libvirtd must run"),
        ([49154, 16514, 49153], "TCP port 16514, 49153 to 49154 is", "10.0.0.2 and TCP 16514"),
    ],
)
def test_a_blocked_port_is_named(ports, cause, remedy):
    closed = {path: ports if path in TO_B else [] for path in PATHS}
    (found,) = paths.port_results(closed, {"b": "10.0.0.2"})
    assert (found["code"], found["paths"]) == ("port_blocked", TO_B)
    assert cause in found["text"]
    assert remedy in found["remedy"]


@pytest.mark.parametrize(
    ("given", "words"),
    [
        (network(b={"carrier": False}), "eno3 of b has no link"),
        (network(b=None), "its bridge on b has no port"),
        (network() | {"vlan": 30}, "behind eno3 of b carries VLAN 30"),
        (network() | {"tunnel": 6081}, "Allow UDP 6081"),
    ],
)
def test_a_network_that_carries_nothing_is_one_failure(given, words):
    answered = {path: path not in OF_B for path in PATHS}
    (found,) = paths.network_results(given, answered, answered)
    assert found["code"] == "network_cut"
    assert words in f"{found['text']} {found['remedy']}"


@pytest.mark.parametrize(
    ("carriers", "dark"),
    [((True, True, False), []), ((False, True, False), ["bond0"]), ((False,) * 3, ["bond0", "eno1", "eno2"])],
)
def test_the_spare_port_of_a_bond_is_no_cause(carriers, dark):
    links = zip(("bond0", "eno1", "eno2"), ("bond", "ether", "ether"), carriers, strict=True)
    assert paths.dark_links([{"name": name, "kind": kind, "carrier": up} for name, kind, up in links]) == dark


@pytest.mark.parametrize("limit", [0, 100, 1400, 8999, 9000])
def test_the_largest_packet_is_found(limit):
    assert probe.largest_packet(lambda size: size <= limit, 9000) == limit


@pytest.mark.parametrize("payload", [b"", b"odd", b"\xff" * 1472])
def test_a_ping_has_a_valid_checksum(payload):
    message = probe.echo_request(8, payload) + b"\0"
    assert sum(int.from_bytes(message[at : at + 2], "big") for at in range(0, len(message) - 1, 2)) % 0xFFFF == 0


def test_a_port_without_a_listener_counts_as_closed(monkeypatch):
    with socket.create_server(("127.0.0.1", 0)) as listening, socket.socket() as deaf:
        deaf.bind(("127.0.0.1", 0))
        ports = [one.getsockname()[1] for one in (listening, deaf)]
        monkeypatch.setattr(probe, "LIBVIRT_PORT", ports[0])
        assert probe.closed_ports("127.0.0.1", "127.0.0.1", ports) == ports[1:]


@pytest.fixture
def taken(monkeypatch):
    """The only port for migration, on which the test listens."""
    monkeypatch.setattr(probe, "SWITCH", f"\0test-{uuid4()}")
    with socket.create_server(("127.0.0.1", 0)) as other:
        monkeypatch.setattr(probe, "PORTS", [other.getsockname()[1]])
        yield other
    probe.release_ports()


def listen():
    return probe.run_probe({"step": "listen", "address": "127.0.0.1"}, False)["ports"]


def test_a_listener_without_a_port_says_why(taken):
    with pytest.raises(ResourceError, match="Address already in use"):
        listen()
    taken.close()
    assert listen() == probe.PORTS
    socket.create_connection(("127.0.0.1", *probe.PORTS)).close()


def test_a_listener_whose_process_fails_says_why(taken, monkeypatch):
    def refuse():
        raise PermissionError(1, "Operation not permitted")

    taken.close()
    monkeypatch.setattr(probe.os, "setsid", refuse)
    with pytest.raises(ResourceError, match="Operation not permitted"):
        listen()


def test_a_link_local_address():
    assert link_local("52:54:00:12:34:56") == "fe80::5054:ff:fe12:3456"
