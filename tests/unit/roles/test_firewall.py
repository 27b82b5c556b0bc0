"""The firewall of a node, and what it keeps guests from claiming, tried with packets in network namespaces."""

from __future__ import annotations

import ipaddress
import os
import socket
import struct
import subprocess
from pathlib import Path

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.command import wait
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.engines.network import firewall, firewall_rules, reserved

from tests.unit.roles.test_protection import LIBC, PATIENCE, hexadecimal, opened, run

# The link on the node, and the last number of the addresses.
MACHINES = {"guest": ("vnet0", 101), "manager": ("vnet1", 10), "peer": ("eno1", 12), "nas": ("eno2", 20)}
MACHINES |= {"outside": ("eno3", 200), "osds": ("vnet2", 21)}
NODE, PEER, NAS = "10.0.0.11", "10.0.0.12", "10.0.0.20"
NODE6, PEER6 = "fd00::11", "fd00::12"
MEMBERS = (NODE, NODE6, PEER, PEER6, "10.9.0.0/24")
ETH_P_ALL = 3


def mac(name):
    return f"52:54:00:00:00:{MACHINES[name][1]:02x}"


def service(name, protocol, numbers, *sources, **options):
    usual = {"key": "", "declared": sources, "vnis": [], "guests": [], "routed": False, "tunnel": False}
    return usual | {"name": name, "protocols": [protocol], "numbers": numbers.split(), "sources": sources} | options


SERVICES = [
    service("ceph", "tcp", "3300 6800-7568", *MEMBERS, guests=["10.0.0.21"]),
    service("migration", "tcp", "49152-49215", *MEMBERS),
    service("corosync", "udp", "5405", *MEMBERS),
    service("overlays", "udp", "4789", *MEMBERS, tunnel=True, vnis=[7, 70000]),
    service("served", "tcp", "6789", *MEMBERS, routed=True),
]


@pytest.fixture(scope="module")
def node():
    """A node with one network for all, and an empty one for storage. This thread is in its namespace."""
    node = f"firewall-{os.getpid()}"
    own = f"node-{node}"
    with Path("/proc/thread-self/ns/net").open() as before:
        try:
            run("ip", "netns", "add", own)
            with Path(f"/run/netns/{own}").open() as space:
                assert LIBC.setns(space.fileno(), 0) == 0
            build(node)
            yield node
        finally:
            assert LIBC.setns(before.fileno(), 0) == 0
            for name in ("node", *MACHINES):
                subprocess.run(("ip", "netns", "delete", f"{name}-{node}"), check=False)


def build(node):
    commands = [
        "link set lo up",
        "link add lan address 02:00:00:00:00:11 up type bridge",
        "link add storage up type bridge",
    ]
    commands += [
        f"address add {NODE}/24 dev lan",
        f"address add {NODE6}/64 dev lan nodad",
        "address add 10.9.0.11/24 dev storage",
    ]
    for name, (link, _number) in MACHINES.items():
        commands.append(f"netns add {name}-{node}")
        peer = f"peer name eth0 netns {name}-{node} address {mac(name)}"
        commands.append(f"link add {link} address fe{mac(name)[2:]} master lan up type veth {peer}")
    run("ip", "-batch", "-", stdin="\n".join(commands))
    for name, (_link, number) in MACHINES.items():
        own = f"address add 10.0.0.{number}/24 dev eth0\naddress add fd00::{number}/64 dev eth0 nodad"
        run("ip", "-n", f"{name}-{node}", "-batch", "-", stdin=f"link set eth0 up\n{own}\nroute add default via {NODE}")
    settings = ("net.ipv4.conf.all.rp_filter=0", "net.ipv4.conf.lan.rp_filter=0")
    run(
        "sysctl",
        "--ignore",
        "--quiet",
        "--write",
        *settings,
        *(f"net.bridge.bridge-nf-call-{one}tables=0" for one in ("ip", "ip6")),
    )
    reserved.prepare_taps([mac("manager"), mac("osds")])
    neighbors = reserved.Neighbors([NODE, NODE6, PEER, PEER6, NAS, "10.0.0.10", "198.51.100.7"])
    neighbors.ask()
    wait(lambda: all(mac(name) in neighbors.elements() for name in ("nas", "peer")), PATIENCE, "no MAC address")
    found = neighbors.elements() + firewall_rules.elements([], [mac("manager")])
    run("nft", "-f", "-", stdin=firewall_rules.text(SERVICES, ["10.0.0.0/24", "fd00::/64"]) + found)


def reaches(node, sender, target, port, receiver="node"):
    """Whether a connection starts. One to a port that isn't ours, right after it, shows that it has had its time."""
    version = ipaddress.ip_address(target).version
    with (
        opened(receiver, node, socket.SOCK_STREAM, version) as server,
        opened(receiver, node, socket.SOCK_STREAM, version) as other,
        opened(sender, node, socket.SOCK_STREAM, version) as client,
        opened(sender, node, socket.SOCK_STREAM, version) as witness,
    ):
        for listener, number in ((server, port), (other, 8080)):
            listener.bind((target, number))
            listener.listen()
        client.setblocking(False)
        client.connect_ex((target, port))
        witness.connect((target, 8080))
        other.accept()[0].close()
        server.settimeout(0.05)
        try:
            server.accept()[0].close()
        except TimeoutError:
            return False
        return True


@pytest.mark.parametrize("target", [NODE, NODE6])
@pytest.mark.parametrize("port", [3300, 7000, 49152])
@pytest.mark.parametrize("sender", ["guest", "outside", "peer", "node"])
def test_our_ports_only_answer_the_nodes(node, sender, port, target):
    assert reaches(node, sender, target, port) == (sender in ("peer", "node"))


@pytest.mark.parametrize("sender", ["guest", "outside", "peer", "node"])
def test_those_of_a_storage_vm_too(node, sender):
    assert reaches(node, sender, "10.0.0.21", 6800, "osds") == (sender in ("peer", "node"))


def test_routed_clients_only_get_in_by_the_link_of_the_service(node):
    assert reaches(node, "outside", NODE, 6789)
    assert not reaches(node, "outside", "10.9.0.11", 6789)


def test_an_outgoing_connection_may_have_the_port_of_a_service(node):
    with opened("outside", node, socket.SOCK_STREAM) as server, opened("node", node, socket.SOCK_STREAM) as client:
        server.bind(("10.0.0.200", 80))
        server.listen()
        client.bind((NODE, 49160))
        client.connect(("10.0.0.200", 80))
        assert server.accept()[1] == (NODE, 49160)


def packed(address):
    return ipaddress.ip_address(address).packed


def udp(source, target, port=7, payload=b"ping"):
    """The type of a frame, and its packet."""
    datagram = struct.pack("!HHHH", 7, port, 8 + len(payload), 0) + payload
    if ":" in source:
        return ipv6(source, target, 17, 64, datagram)
    header = struct.pack("!BBHHHBBH", 0x45, 0, 20 + len(datagram), 1, 0, 64, 17, 0) + packed(source) + packed(target)
    total = sum(struct.unpack("!10H", header))
    return b"\x08\0" + header[:10] + struct.pack("!H", ~(total + (total >> 16)) & 0xFFFF) + header[12:] + datagram


def ipv6(source, target, protocol, hops, payload):
    return (
        b"\x86\xdd"
        + struct.pack("!IHBB", 6 << 28, len(payload), protocol, hops)
        + packed(source)
        + packed(target)
        + payload
    )


def arp(sender, target="10.0.0.250"):
    return (
        b"\x08\x06"
        + struct.pack("!HHBBH", 1, 0x800, 6, 4, 1)
        + hexadecimal(mac("guest"))
        + packed(sender)
        + bytes(6)
        + packed(target)
    )


def discovery(kind, target, source="fe80::5054:ff:fe00:65", *, before=b""):
    message = before + struct.pack("!BBHI", kind, 0, 0, 0) + packed(target)
    return ipv6(source, "ff02::1", 60 if before else 58, 255, message)


def send(node, sender, *frames):
    with opened(sender, node, socket.SOCK_RAW, 2) as wire:
        wire.bind(("eth0", 0))
        for frame in frames:
            wire.send(frame)


@pytest.mark.parametrize(
    ("sender", "source", "to", "arrives"),
    [
        ("peer", PEER, (5405, 0), True),
        ("outside", "10.0.0.200", (5405, 0), False),
        ("peer", PEER, (4789, 7), True),
        ("guest", "10.0.0.101", (4789, 7), False),
        ("guest", "10.0.0.101", (4789, 8), True),  # It is not one of our overlays.
        ("guest", PEER, (4789, 7), False),
        ("outside", "10.9.0.12", (4789, 70000), False),  # It doesn't come from the storage network.
    ],
)
def test_datagrams(node, sender, source, to, arrives):
    port, vni = to
    head, payload = hexadecimal("02:00:00:00:00:11") + hexadecimal(mac(sender)), struct.pack(">II", 1 << 27, vni << 8)
    with opened("node", node, socket.SOCK_DGRAM) as server, opened("node", node, socket.SOCK_DGRAM) as witness:
        server.bind((NODE, port))
        witness.bind((NODE, 7))
        send(node, sender, head + udp(source, NODE, port, payload), head + udp("10.0.0.250", NODE))
        assert witness.recv(99)
        server.sendto(b"last", (NODE, port))
        assert (server.recv(99) == payload) == arrives


def passes(node, sender, source, frame):
    """Whether a frame gets to a machine outside. An ordinary one follows it."""
    to, last = hexadecimal("ff:ff:ff:ff:ff:ff"), b"\x88\xb5" + os.urandom(46)
    with opened("outside", node, socket.SOCK_RAW, 2) as seen:
        seen.bind(("eth0", ETH_P_ALL))
        seen.settimeout(PATIENCE)
        send(node, sender, to + hexadecimal(source) + frame, to + hexadecimal(mac(sender)) + last)
        return any(
            one.endswith(frame[-20:]) for one in iter(lambda: seen.recv(999), to + hexadecimal(mac(sender)) + last)
        )


TAGS = {"untagged": b"", "VLAN": b"\x81\0\0\x14", "priority": b"\x81\0\0\0", "two tags": b"\x88\xa8\0\x01\x81\0\0\x14"}
CLAIMS = {
    "ARP for this node": arp(NODE),
    "ARP for another node": arp(PEER, PEER),
    "ARP for a BMC in another network": arp("198.51.100.7"),
    "ARP for the manager": arp("10.0.0.10"),
    "a node to the NAS": udp(PEER, NAS),
    "the NAS to all": udp(NAS, "255.255.255.255"),
    "a node to a node, with IPv6": udp(PEER6, NODE6),
    "an advertisement": discovery(136, PEER6),
    "an advertisement behind options": discovery(136, PEER6, before=struct.pack("!BB6x", 58, 0)),
    "a solicitation from a node": discovery(135, "fd00::200", PEER6),
    "a duplicate address": discovery(135, PEER6, "::"),
}
ORDINARY = {
    "ARP for its own address": arp("10.0.0.101", NODE),
    "ARP for a floating address": arp("10.0.0.1"),
    "an advertisement of its own": discovery(136, "fd00::1"),
    "a solicitation for a node": discovery(135, NODE6),
    "a router forwards to a node": udp("203.0.113.5", NODE),
    "a router forwards from a node": udp(PEER, "203.0.113.5"),
    "a router forwards from a node, with IPv6": udp(PEER6, "2001:db8::5"),
    "a router forwards from a BMC": udp("198.51.100.7", NODE),
}


@pytest.mark.parametrize("tags", TAGS)
def test_a_guest_claims_no_address_of_the_cluster_and_sends_all_else(node, tags):
    passed = [
        name for name, frame in (CLAIMS | ORDINARY).items() if passes(node, "guest", mac("guest"), TAGS[tags] + frame)
    ]
    assert passed == list(ORDINARY)


def test_a_third_tag_hides_nothing(node):
    assert not passes(node, "guest", mac("guest"), TAGS["priority"] * 3 + arp(NODE))


@pytest.mark.parametrize("tags", TAGS)
def test_a_guest_has_any_mac_address_but_those_of_the_cluster(node, tags):
    sources = ("02:00:00:00:00:11", mac("peer"), mac("nas"), mac("manager"), "00:00:5e:00:01:01")
    assert [one for one in sources if passes(node, "guest", one, TAGS[tags] + arp("10.0.0.101"))] == [
        "00:00:5e:00:01:01"
    ]


def test_the_owners_use_their_addresses(node):
    assert passes(node, "manager", mac("manager"), arp("10.0.0.10"))
    assert passes(node, "peer", mac("peer"), arp(PEER))


def test_the_bridge_learns_nothing_from_a_frame_that_no_rule_sees(node):
    lldp = hexadecimal("01:80:c2:00:00:0e") + hexadecimal(mac("nas")) + b"\x88\xcc" + bytes(46)
    send(node, "guest", lldp)
    assert passes(node, "guest", mac("guest"), arp("10.0.0.101"))
    assert mac("nas") not in subprocess.getoutput("bridge fdb show brport vnet0")


def test_a_guest_gets_no_other_guest_blocked(node):
    """It can write into the neighbors of its tap, and a router in a VM may have answered for a BMC."""
    run("ip", "neighbor", "replace", "198.51.100.7", "dev", "vnet0", "lladdr", "02:00:00:00:00:99")
    run("ip", "neighbor", "replace", "198.51.100.8", "dev", "lan", "lladdr", mac("guest"))
    assert "macs" not in reserved.Neighbors(["198.51.100.7", "198.51.100.8"]).elements()


@pytest.mark.parametrize(
    ("key", "sources", "said"),
    [
        ("admin", ["10.0.0.0/24"], []),
        ("admin", ["10.0.0.200"], ["10.0.0.101 could no longer connect to console; if that is not intended, add it"]),
        ("ceph", [PEER], ["10.0.0.101, 10.0.0.200 could no longer connect to console; if that is not intended, add"]),
        ("admin", [PEER], None),
    ],
)
def test_those_who_are_connected_are_named_and_the_last_administrator_stays(node, key, sources, said):
    port = service("console", "tcp", "8443", *sources, key=key)
    with (
        socket.create_server(("::", 8443), family=socket.AF_INET6, dualstack_ipv6=True),
        opened("guest", node, socket.SOCK_STREAM) as one,
        opened("outside", node, socket.SOCK_STREAM) as other,
    ):
        for client in (one, other):
            client.connect((NODE, 8443))
        if said is None:
            with pytest.raises(ResourceError, match="nobody else is logged in; add your network"):
                list(firewall.remarks([port], [port]))
        else:
            assert [text[: len("".join(said))] for text in firewall.remarks([port], [port])] == said


def test_the_manager_is_not_somebody_who_could_still_log_in(node):
    port = service("ssh", "tcp", "2222", "10.0.0.10", "203.0.113.0/24", key="admin", declared=["203.0.113.0/24"])
    with (
        socket.create_server((NODE, 2222)),
        opened("manager", node, socket.SOCK_STREAM) as manager,
        opened("outside", node, socket.SOCK_STREAM) as administrator,
    ):
        for client in (manager, administrator):
            client.connect((NODE, 2222))
        with pytest.raises(ResourceError, match="nobody else is logged in"):
            list(firewall.remarks([port], [port]))


def test_a_stranger_at_the_console_does_not_keep_it_open(node):
    ports = [
        service(name, "tcp", port, "10.0.0.200", key="admin") for name, port in (("ssh", "22"), ("console", "443"))
    ]
    with (
        socket.create_server((NODE, 22)),
        socket.create_server((NODE, 443)),
        opened("outside", node, socket.SOCK_STREAM) as administrator,
        opened("guest", node, socket.SOCK_STREAM) as stranger,
    ):
        administrator.connect((NODE, 22))
        stranger.connect((NODE, 443))
        (said,) = firewall.remarks(ports, ports)
    assert said.startswith("10.0.0.101 could no longer connect to console; if that")


def test_a_real_network_card_leads_to_no_guest(node):
    """Unlike a veth, it has no kind, and then no comparison of its kind holds. Here, only `lo` is like that."""
    rules = firewall_rules.text([], []).partition("hook prerouting priority -2;")[2].partition("}")[0]
    hooked = f"chain input {{ type filter hook input priority 0;\n{rules}\n}}"
    run("nft", "-f", "-", stdin=f"table inet card {{\nchain from_guests {{ drop; }}\n{hooked}\n}}")
    try:
        with opened("node", node, socket.SOCK_DGRAM) as both:
            both.bind(("127.0.0.1", 7))
            both.sendto(b"passed", ("127.0.0.1", 7))
            assert both.recv(99) == b"passed"
    finally:
        run("nft", "delete table inet card")
