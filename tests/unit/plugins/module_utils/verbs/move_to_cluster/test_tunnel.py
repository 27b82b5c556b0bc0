"""The way from the source's libvirt and QEMU to the target's gate, on loopback, with libvirt's own client."""

from __future__ import annotations

import os
import socket
from contextlib import closing
from threading import Thread
from types import SimpleNamespace

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base import certificates
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations.custody import Move
from ansible_collections.cairn.hci.plugins.module_utils.verbs.move_to_cluster import gate, rpc, sender, tunnel

libvirt = pytest.importorskip("libvirt")

XML = "<domain><name>db1</name><uuid>1</uuid></domain>"


@pytest.fixture
def nodes(tmp_path, monkeypatch):
    """Nodes of three clusters, all named node1. `use` gives this process the files of one."""
    found = SimpleNamespace(use=lambda name: monkeypatch.setattr(tunnel, "PKI", tmp_path / name))
    for name in ("east", "west", "north"):
        authority = certificates.make_authority(certificates.common_name("cairn"), certificates.new_key())
        own = certificates.make_certificate(
            authority, {"name": "node1", "dns": ["node1"], "addresses": []}, certificates.new_key()
        )
        (tmp_path / name).mkdir()
        files = {"ca-cert": authority["certificate"], "server-cert": own["certificate"], "server-key": own["key"]}
        for file, text in files.items():
            (tmp_path / name / f"{file}.pem").write_text(text)
        setattr(found, name, own["certificate"])
    return found


@pytest.fixture
def door(nodes, monkeypatch):
    """The gate of west, which expects east. `line()` leads to it."""
    monkeypatch.setattr(gate, "connect", lambda _uri: None)
    monkeypatch.setattr(gate, "Daemon", lambda _seconds: None)
    monkeypatch.setattr(gate, "say", lambda *_words, **_where: None)
    nodes.use("west")
    move = Move("db1", "arriving", "east", 1, "node1", "node1", "c0ffee", {"guest": XML, "peer": nodes.east})
    found = gate.Gate(None, None, move)
    with socket.create_server((tunnel.LOOPBACK, 0)) as port:
        Thread(target=found.accept, args=(port,), daemon=True).start()
        Thread(target=found.serve, daemon=True).start()
        details = {"address": tunnel.LOOPBACK, "port": port.getsockname()[1]}
        found.line = lambda copy="c0ffee", certificate=nodes.west: closing(
            sender.Line(Move("db1", "arriving", "east", 1, "", "node1", copy, details | {"certificate": certificate}))
        )
        yield found
        tunnel.cut(port)


def test_only_the_two_nodes_of_the_tickets_talk_to_each_other(nodes, door):
    for own, ticket in (("north", {}), ("east", {"certificate": nodes.north}), ("east", {"copy": "older"})):
        nodes.use(own)
        with door.line(**ticket) as line, pytest.raises(ResourceError, match="the connection to node1"):
            line.ask("hello", 60)
    with door.line() as line:
        assert line.ask("hello", 60) == {}
        with pytest.raises(ResourceError, match="the copy is not complete"):
            line.ask("take", 60)
        with pytest.raises(ResourceError, match="node1: 'start'"):
            line.ask("start", 60)


@pytest.mark.parametrize("kind", [tunnel.MEMORY, tunnel.DISK])
def test_bytes_pass_both_ways_at_once(nodes, door, kind):
    def echo(port):
        with tunnel.from_qemu(port.accept()[0], kind) as link:
            while data := link.recv(1 << 16):
                link.sendall(data)

    nodes.use("east")
    with socket.create_server((tunnel.LOOPBACK, 0)) as port, door.line() as line:
        Thread(target=echo, args=(port,), daemon=True).start()
        door.ports[kind] = port.getsockname()[1]
        with tunnel.to_qemu(line.port(kind), kind) as link:
            for size in (1, 100_000, 3, 200_000) * 5:
                link.sendall(data := os.urandom(size))
                assert tunnel.exactly(link, size) == data
            line.cut()
            with pytest.raises(OSError, match=r"."):
                tunnel.exactly(link, 1)


def test_tiny_records_are_passed_on_together_even_before_an_error():
    arrived = [b"x" * 18] * 1000

    def recv(most):
        if not arrived:
            raise ConnectionResetError
        arrived[0:1], part = filter(None, [arrived[0][most:]]), arrived[0][:most]
        return part

    link = SimpleNamespace(recv=recv)
    assert [len(tunnel.gathered(link)) for _call in range(2)] == [tunnel.RECORD_BYTES, 18_000 - tunnel.RECORD_BYTES]
    with pytest.raises(ConnectionResetError):
        tunnel.gathered(link)


@pytest.fixture
def stand_in(tmp_path, monkeypatch):
    """The path of a stand-in that answers each cookie with the same in capitals."""

    def finish(cookie, cancelled):
        if cancelled:
            raise ResourceError("it was cancelled")
        return cookie.upper()

    path, line = str(tmp_path / "socket"), sender.Line(Move("db1", "arriving", "east", 1, ""))
    target = rpc.StandIn("db1", lambda cookie: (cookie.upper(), "tcp://127.0.0.1:7"), finish)
    line.listen(socket.create_server(path, family=socket.AF_UNIX), target.serve)
    monkeypatch.setattr(rpc, "SOCKET", path)
    yield path
    line.close()


def test_libvirt_connects_to_the_stand_in_and_can_do_nothing_else_there(stand_in):
    with closing(libvirt.open(f"qemu+unix:///system?socket={stand_in}")) as connection:
        assert connection.isAlive()
        with pytest.raises(libvirt.libvirtError, match="doesn't reach another cluster"):
            connection.createXML(XML)


def test_both_ends_agree_on_the_calls_of_a_migration(stand_in):
    with closing(rpc.Daemon(60)) as daemon:
        assert daemon.prepare([("a", "b"), ("disks", "vda")], "<in/>", 1) == ("<IN/>", "tcp://127.0.0.1:7")
        assert daemon.finish("db1", "<done/>", 1, cancelled=False) == "<DONE/>"
        with pytest.raises(ResourceError, match="it was cancelled"):
            daemon.finish("db1", "", 1, cancelled=True)
