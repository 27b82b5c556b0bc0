"""The nftables rules for VMs on plain bridges, tried with packets in network namespaces."""

from __future__ import annotations

import ctypes
import os
import socket
import struct
import subprocess
import threading
from collections.abc import Iterator
from pathlib import Path

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import Object
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.options import own_tap
from ansible_collections.cairn.hci.plugins.plugin_utils.common.ip import address
from ansible_collections.cairn.hci.plugins.plugin_utils.guest_networks import protection
from jinja2 import Environment

TEMPLATE = Path(__file__).parents[3] / "roles/libvirt/templates/protection.nft.j2"
LIBC = ctypes.CDLL(None, use_errno=True)
FAMILIES = {4: socket.AF_INET, 6: socket.AF_INET6, 2: socket.AF_PACKET}
# Seconds: what should arrive may take long on a busy machine. What should not is given up soon.
PATIENCE, SOON = 30.0, 0.5
NAMES = ("web1", "db1", "other", "bound", "quiet")
ANY: Object = {"group": None, "cidrs": []}
GROUPS: dict[str, list[Object]] = {
    "web": [{"protocol": "tcp", "ports": [80, 80], **ANY}, {"protocol": "icmp", "ports": None, **ANY}],
    "db": [{"protocol": "tcp", "ports": [5432, 5440], "group": "web", "cidrs": []}],
    "tenant": [{"protocol": None, "ports": None, **ANY}],
    "ssh": [{"protocol": "tcp", "ports": [22, 22], **ANY}, {"protocol": "udp", "ports": [161, 161], **ANY}],
    "few": [],
}
SENDS: dict[str, list[Object]] = {
    "few": [
        {"protocol": "udp", "ports": [53, 53], "group": None, "cidrs": ["10.0.0.3/32", "fd00::3/128"]},
        {"protocol": "tcp", "ports": [80, 80], "group": "web", "cidrs": []},
    ]
}


def mac(name: str) -> str:
    return f"52:54:00:00:00:0{NAMES.index(name) + 1}"


def own(name: str, version: int) -> str:
    return f"10.0.0.{NAMES.index(name) + 1}" if version == 4 else f"fd00::{NAMES.index(name) + 1}"


def run(*command: str, stdin: str | None = None) -> None:
    subprocess.run(command, check=True, input=stdin, text=True)


def ruleset() -> str:
    """The rules of a cluster with four protected VMs."""
    groups = {"web1": ["web"], "db1": ["db"], "bound": ["tenant"], "quiet": ["ssh", "few"]}
    nics = [
        {
            "vm": vm,
            "mac": mac(vm),
            "groups": names,
            "isolated": False,
            "tap": own_tap(mac(vm)) if vm in ("bound", "quiet") else None,
            # Only DHCP knows those of web1.
            "addresses": [address(own(vm, version)) for version in (4, 6) if vm != "web1"],
        }
        for vm, names in groups.items()
    ]
    plan = {"protection": protection.protection_of(nics, GROUPS, SENDS)}
    return Environment(trim_blocks=True).from_string(TEMPLATE.read_text()).render(cairn_plan=plan)


@pytest.fixture(scope="module")
def node() -> Iterator[str]:
    """A node with a bridge, three VMs, the rules, and a machine outside."""
    node = f"node-{os.getpid()}"
    run("ip", "netns", "add", node)
    try:
        run("ip", "-n", node, "link", "add", "lan", "up", "type", "bridge")
        # As on a node without br_netfilter, which would put fragments together before the rules see them.
        for family in ("ip", "ip6"):
            setting = f"net.bridge.bridge-nf-call-{family}tables=0"
            run("ip", "netns", "exec", node, "sysctl", "--ignore", "--quiet", "--write", setting)
        for name in NAMES:
            vm, tap = f"{name}-{node}", "eno1" if name == "other" else own_tap(mac(name))
            run("ip", "netns", "add", vm)
            peer = ("peer", "name", "eth0", "netns", vm, "address", mac(name))
            run("ip", "-n", node, "link", "add", tap, "master", "lan", "up", "type", "veth", *peer)
            run("ip", "-n", vm, "link", "set", "eth0", "up")
            for version, prefix in ((4, 24), (6, 64)):
                flags = ["nodad"] * (version == 6)
                run("ip", "-n", vm, "address", "add", f"{own(name, version)}/{prefix}", "dev", "eth0", *flags)
        run("ip", "netns", "exec", node, "nft", "-f", "-", stdin=ruleset())
        for name in NAMES:
            inject(name, node, hexadecimal("ff:ff:ff:ff:ff:ff") + hexadecimal(mac(name)) + b"\x88\xb5" + bytes(46))
        yield node
    finally:
        for name in (node, *(f"{name}-{node}" for name in NAMES)):
            subprocess.run(("ip", "netns", "delete", name), check=False)


def opened(name: str, node: str, kind: int, version: int = 4) -> socket.socket:
    """A socket in a VM. Only the calling thread changes its namespace."""
    found: list[socket.socket] = []

    def enter() -> None:
        with Path(f"/run/netns/{name}-{node}").open() as space:
            assert LIBC.setns(space.fileno(), 0) == 0
        found.append(socket.socket(FAMILIES[version], kind))

    thread = threading.Thread(target=enter)
    thread.start()
    thread.join()
    found[0].settimeout(PATIENCE)
    found[0].setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    return found[0]


def connects(node: str, ends: str, port: int, version: int = 4, *, soon: bool = False) -> bool:
    """Whether a TCP connection works, or does so soon."""
    source, target = ends.split(" -> ")
    with (
        opened(target, node, socket.SOCK_STREAM, version) as server,
        opened(source, node, socket.SOCK_STREAM, version) as client,
    ):
        server.bind((own(target, version), port))
        server.listen()
        client.settimeout(SOON if soon else PATIENCE)
        try:
            client.connect((own(target, version), port))
        except TimeoutError:
            return False
        accepted = server.accept()[0]
        accepted.send(b"hello")
        accepted.close()
        return client.recv(9) == b"hello"


@pytest.mark.parametrize("version", [4, 6])
def test_groups(node: str, version: int) -> None:
    """What a group allows arrives, from those that it names, and nothing else does."""
    assert connects(node, "other -> web1", 80, version)
    assert not connects(node, "other -> web1", 22, version, soon=True)
    assert connects(node, "web1 -> db1", 5435, version)
    assert not connects(node, "other -> db1", 5435, version, soon=True)
    # VMs without a group, and what protected VMs send.
    assert connects(node, "web1 -> other", 22, version)


@pytest.mark.parametrize("version", [4, 6])
def test_udp_answers(node: str, version: int) -> None:
    """A VM gets the answer to its question, but nothing else from the same machine."""
    with (
        opened("web1", node, socket.SOCK_DGRAM, version) as asking,
        opened("other", node, socket.SOCK_DGRAM, version) as answering,
    ):
        asking.bind((own("web1", version), 40000))
        answering.bind((own("other", version), 53))
        answering.sendto(b"early", (own("web1", version), 40000))
        asking.sendto(b"question", (own("other", version), 53))
        assert answering.recv(99) == b"question"
        answering.sendto(b"answer" * 1000, (own("web1", version), 40000))
        assert asking.recv(9999) == b"answer" * 1000


@pytest.mark.parametrize("version", [4, 6])
def test_a_limited_vm_connects_only_where_it_may(node: str, version: int) -> None:
    assert connects(node, "quiet -> web1", 80, version)
    assert connects(node, "other -> quiet", 22, version)
    assert not connects(node, "quiet -> other", 80, version, soon=True)
    with (
        opened("quiet", node, socket.SOCK_STREAM, version) as client,
        opened("other", node, socket.SOCK_STREAM, version) as server,
    ):
        server.bind((own("other", version), 443))
        server.listen()
        client.bind((own("quiet", version), 22))
        client.settimeout(SOON)
        with pytest.raises(TimeoutError):
            client.connect((own("other", version), 443))


@pytest.mark.parametrize("version", [4, 6])
@pytest.mark.parametrize(("ports", "arrives"), [((40001, 53), True), ((161, 40002), True), ((40003, 54), False)])
def test_a_limited_vm_asks_and_answers(node: str, version: int, ports: tuple[int, int], arrives: bool) -> None:
    with (
        opened("quiet", node, socket.SOCK_DGRAM, version) as client,
        opened("other", node, socket.SOCK_DGRAM, version) as server,
    ):
        client.bind((own("quiet", version), ports[0]))
        server.bind((own("other", version), ports[1]))
        client.sendto(b"large" * 1000, (own("other", version), ports[1]))
        assert server.recv(9999) == b"large" * 1000 if arrives else not receives(server)
        server.sendto(b"back", (own("quiet", version), ports[0]))
        assert client.recv(9) == b"back" if arrives else not receives(client)


def test_own_addresses_only(node: str) -> None:
    """A VM that is bound to its addresses can't use others."""
    assert connects(node, "bound -> other", 22)
    assert connects(node, "bound -> other", 22, 6)
    vm = f"bound-{node}"
    run("ip", "-n", vm, "address", "add", "10.0.0.99/24", "dev", "eth0")
    with opened("bound", node, socket.SOCK_DGRAM) as client, opened("other", node, socket.SOCK_DGRAM) as server:
        server.bind(("10.0.0.3", 9))
        client.bind(("10.0.0.99", 0))
        client.sendto(b"false", ("10.0.0.3", 9))
        assert not receives(server)


def hexadecimal(text: str) -> bytes:
    return bytes.fromhex(text.replace(":", ""))


@pytest.mark.parametrize("target", ["other", "web1"])
@pytest.mark.parametrize("broadcast", [False, True])
@pytest.mark.parametrize("tag", [b"", b"\x81\0\0\0"])
def test_disguised_packets(node: str, target: str, broadcast: bool, tag: bytes) -> None:
    """A packet can't get past the rules in a frame for everybody, or with a priority tag. Others get theirs."""
    to, arrives = "ff:ff:ff:ff:ff:ff" if broadcast else mac(target), target == "other"
    with opened(target, node, socket.SOCK_DGRAM) as server:
        server.bind((own(target, 4), 7))
        frame = hexadecimal(to) + hexadecimal(mac("db1")) + tag + b"\x08\0"
        inject("db1", node, frame + udp_packet(f"db1 -> {target}", (7, 7), 4))
        assert server.recv(9) == b"ping" if arrives else not receives(server)


def udp_packet(ends: str, ports: tuple[int, int], version: int) -> bytes:
    """An IP packet between two VMs, as a program that forges one makes it. Over IPv4, UDP needs no checksum."""
    source, target = (socket.inet_pton(FAMILIES[version], own(name, version)) for name in ends.split(" -> "))
    if version == 6:
        total = 17 + 2 * 12 + sum(ports) + sum(struct.unpack("!18H", source + target + b"ping"))
        total = (total & 0xFFFF) + (total >> 16)
        packet = struct.pack("!HHHH4s", *ports, 12, ~((total & 0xFFFF) + (total >> 16)) & 0xFFFF, b"ping")
        return struct.pack("!IHBB", 6 << 28, 12, 17, 64) + source + target + packet
    header = struct.pack("!BBHHHBBH", 0x45, 0, 32, 1, 0, 64, socket.IPPROTO_UDP, 0) + source + target
    total = sum(struct.unpack("!10H", header))
    header = header[:10] + struct.pack("!H", ~((total & 0xFFFF) + (total >> 16)) & 0xFFFF) + header[12:]
    return header + struct.pack("!HHHH4s", *ports, 12, 0, b"ping")


def inject(name: str, node: str, frame: bytes) -> None:
    """Send a frame as it is."""
    with opened(name, node, socket.SOCK_RAW, 2) as sender:
        sender.bind(("eth0", 0))
        sender.send(frame)


def receives(server: socket.socket) -> bool:
    """Whether something arrives soon."""
    server.settimeout(SOON)
    try:
        return bool(server.recv(99))
    except TimeoutError:
        return False


@pytest.mark.parametrize("forger", ["other", "db1"])
def test_nobody_forges_a_question(node: str, forger: str) -> None:
    """A packet with the addresses of a VM doesn't open its ports, from outside or from a VM on the same node."""
    forged = hexadecimal("ff:ff:ff:ff:ff:ff") + hexadecimal(mac("web1")) + b"\x08\0"
    inject(forger, node, forged + udp_packet(f"web1 -> {forger}", (161, 4000), 4))
    with opened("web1", node, socket.SOCK_DGRAM) as server, opened(forger, node, socket.SOCK_DGRAM) as client:
        server.bind((own("web1", 4), 161))
        # The bridge learns again where the VM is.
        server.sendto(b"here", (own("other", 4), 9))
        client.bind((own(forger, 4), 4000))
        client.sendto(b"answer", (own("web1", 4), 161))
        assert not receives(server)


@pytest.mark.parametrize(("version", "kind"), [(4, b"\x08\0"), (6, b"\x86\xdd")])
@pytest.mark.parametrize("tags", [b"", b"\x81\0\0\0" * 2])
def test_packet_for_one_vm_in_a_multicast(node: str, version: int, kind: bytes, tags: bytes) -> None:
    """It reaches no VM, even if only DHCP knows its address."""
    with opened("web1", node, socket.SOCK_DGRAM, version) as server:
        server.bind((own("web1", version), 7))
        frame = hexadecimal("33:33:00:00:00:01") + hexadecimal(mac("db1")) + tags + kind
        inject("db1", node, frame + udp_packet("db1 -> web1", (7, 7), version))
        assert not receives(server)


def fragment(version: int, protocol: int, place: int) -> bytes:
    """One of two fragments of a packet from other to web1. Its padding looks like an answer over TCP."""
    source, target = (socket.inet_pton(FAMILIES[version], own(name, version)) for name in ("other", "web1"))
    more = 1 - place
    if version == 4:
        head = (
            b"\x08\0" + struct.pack("!BBHHHBBH", 0x45, 0, 28, 9, more << 13 | place, 64, protocol, 0) + source + target
        )
    else:
        head = b"\x86\xdd" + struct.pack("!IHBB", 6 << 28, 16, 44, 64) + source + target
        head += struct.pack("!BBHI", protocol, 0, place << 3 | more, 9)
    # The ports 1536 and 260 of TCP, or options before a header of TCP.
    return hexadecimal(mac("web1")) + hexadecimal(mac("other")) + head + b"\6\0\1\4\0\0\0\0" + b"\x10" * 20


@pytest.mark.parametrize(("version", "protocol"), [(4, 6), (6, 6), (6, 60)])
def test_no_connection_in_small_fragments(node: str, version: int, protocol: int) -> None:
    """The second one could have what the rules look for in the first."""
    sent = {fragment(version, protocol, place) for place in (0, 1)}
    with opened("web1", node, socket.SOCK_RAW, 2) as seen:
        seen.bind(("eth0", 3))  # ETH_P_ALL
        seen.settimeout(SOON)
        for frame in sorted(sent):
            inject("other", node, frame)
        try:
            while sent:
                sent -= {seen.recv(999)}
        except TimeoutError:
            pass
    assert sent


# What follows the MAC addresses in a frame from a VM that is bound to its addresses.
TAKEOVERS = {
    "VLAN": b"\x81\0\0\x14\x08\0" + udp_packet("bound -> other", (5, 5), 4),
    "DHCP server": b"\x08\0" + udp_packet("bound -> other", (67, 68), 4),
    "router": b"\x86\xdd"
    + struct.pack("!IHBB", 6 << 28, 16, 58, 255)
    + socket.inet_pton(socket.AF_INET6, "fe80::5054:ff:fe00:4")
    + socket.inet_pton(socket.AF_INET6, "ff02::1")
    + struct.pack("!BBHBBHII", 134, 0, 0, 64, 0, 1800, 0, 0),
    "the gateway's address": b"\x86\xdd"
    + struct.pack("!IHBB", 6 << 28, 24, 58, 255)
    + socket.inet_pton(socket.AF_INET6, "fe80::5054:ff:fe00:4")
    + socket.inet_pton(socket.AF_INET6, "ff02::1")
    + struct.pack("!BBHI", 136, 0, 0, 0x20000000)
    + socket.inet_pton(socket.AF_INET6, "fe80::1"),
}


@pytest.mark.parametrize("takeover", TAKEOVERS)
@pytest.mark.parametrize("sender", ["bound", "db1"])
def test_takeovers(node: str, takeover: str, sender: str) -> None:
    """A VM that is bound to its addresses can't act as a router or DHCP server, or leave its VLAN. Others can."""
    with opened("other", node, socket.SOCK_RAW, 2) as seen:
        seen.bind(("eth0", 3))  # ETH_P_ALL
        inject(sender, node, hexadecimal(mac("other")) + hexadecimal(mac(sender)) + TAKEOVERS[takeover])
        seen.settimeout(SOON if sender == "bound" else PATIENCE)
        payload = TAKEOVERS[takeover][-24:]
        try:
            while payload not in seen.recv(999):
                pass
            arrived = True
        except TimeoutError:
            arrived = False
    assert arrived == (sender != "bound")


def test_a_flood_harms_only_its_vm(node: str) -> None:
    """Each VM has a part of the memory for questions."""
    # The rate shrinks with the memory, or a flood on a busy machine would be slow enough to fill it.
    rules = ruleset().replace("size 524288", "size 9000").replace("1000/second", "17/second")
    run("ip", "netns", "exec", f"node-{os.getpid()}", "nft", "-f", "-", stdin=rules)
    with opened("bound", node, socket.SOCK_RAW, 2) as flood:
        flood.bind(("eth0", 0))
        head = hexadecimal(mac("other")) + hexadecimal(mac("bound")) + b"\x08\0"
        for port in range(1, 12000):
            flood.send(head + udp_packet("bound -> other", (port, 7), 4))
    test_udp_answers(node, 4)


def test_own_ipv6_addresses(node: str) -> None:
    """A bound VM can use the address that its kernel derives for a network, but not that of another VM."""
    vm = f"bound-{node}"
    run("ip", "-n", vm, "address", "add", "fd00::5054:ff:fe00:4/64", "dev", "eth0", "nodad")
    run("ip", "-n", vm, "address", "add", "fd00::77/64", "dev", "eth0", "nodad")
    with opened("bound", node, socket.SOCK_DGRAM, 6) as client, opened("other", node, socket.SOCK_DGRAM, 6) as server:
        server.bind((own("other", 6), 9))
        client.bind(("fd00::5054:ff:fe00:4", 0))
        client.sendto(b"derived", (own("other", 6), 9))
        assert server.recv(9) == b"derived"
    with opened("bound", node, socket.SOCK_DGRAM, 6) as server, opened("other", node, socket.SOCK_DGRAM, 6) as client:
        server.bind(("fd00::77", 9))
        client.sendto(b"stolen", ("fd00::77", 9))
        assert not receives(server)
