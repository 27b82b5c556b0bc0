"""Highly available domains are transient: one that shuts down or migrates may be gone between any two calls."""

from __future__ import annotations

import itertools
from types import SimpleNamespace

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha import cluster_nodes
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt import report

libvirt = pytest.importorskip("libvirt")

URI = "test:///default"
XML = "<domain type='test'><name>web3</name><memory>65536</memory><os><type>hvm</type></os></domain>"
CALLS = {
    libvirt.virConnect: ("listAllDomains", "lookupByName"),
    libvirt.virDomain: ("isActive", "isPersistent", "state", "info", "XMLDesc", "shutdown", "destroy"),
}


class Moments:
    """Starts web3 again and again, and ends it one call of libvirt later each time."""

    def __init__(self):
        self.connection, self.calls = libvirt.open(URI), -1
        self.listing, self.destroy = self.connection.listAllDomains, libvirt.virDomain.destroy

    def __iter__(self):
        for number in itertools.count(1):
            self.connection.createXML(XML)
            self.calls = number
            yield
            if self.calls > 0:
                assert number > 2
                return

    def end(self):
        for one in self.listing():
            if one.name() == "web3":
                self.destroy(one)

    def counted(self, call):
        def method(*arguments):
            self.calls -= 1
            if self.calls == 0:
                self.end()
            return call(*arguments)

        return method


@pytest.fixture
def moments(monkeypatch):
    libvirt.registerErrorHandler(lambda _context, _error: None, None)
    found = Moments()
    # The guest ignores a shutdown.
    monkeypatch.setattr(libvirt.virDomain, "shutdown", libvirt.virDomain.state)
    for kind, calls in CALLS.items():
        for name in calls:
            monkeypatch.setattr(kind, name, found.counted(getattr(kind, name)))
    yield found
    found.end()
    found.connection.close()


def test_it_is_removed_whenever_it_ends(moments, run_module):
    for _moment in moments:
        result = run_module("domain", uri=URI, name="web3", state="absent", shutdown_timeout=0, force_after=True)
        assert not result.get("failed"), result
        assert [one.name() for one in moments.listing()] == ["test"]


def test_the_facts_of_its_node_have_the_other_domains(moments, monkeypatch):
    monkeypatch.setattr(report.libvirt_connection, "connect", lambda *_where: libvirt.open(URI))
    monkeypatch.setattr(report, "secret_digests", lambda _connection: ())
    for _moment in moments:
        assert "test" in [one["name"] for one in report.ask_libvirt(None)["domains"]]


def test_a_drain_sees_the_other_domains(moments, monkeypatch):
    monkeypatch.setattr(cluster_nodes, "connect_to", lambda _node: libvirt.open(URI))
    nodes = SimpleNamespace(view=SimpleNamespace(vms={}), params={"storage_vms": []})
    for _moment in moments:
        assert "test" in cluster_nodes.ClusterNodes.domains(nodes, "node1")
