"""A QEMU that stands still is named, and nobody waits for it."""

from __future__ import annotations

import threading
import time
from contextlib import closing

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.cluster.state import health
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt import monitors, report, stats

libvirt = pytest.importorskip("libvirt")

XML = "<domain type='test'><name>{}</name><memory>1024</memory><os><type>hvm</type></os></domain>"


class Node:
    """Adds to the test driver how libvirtd treats a QEMU that doesn't answer: the first who asks waits for it."""

    def __init__(self, monkeypatch, tmp_path):
        (tmp_path / "node.xml").write_text("<node/>")
        self.connection = libvirt.open(f"test://{tmp_path}/node.xml")
        self.domains = [self.connection.createXML(XML.format(f"vm{number}")) for number in range(7)]
        self.frozen, self.asked_at, self.thaw = set(), {}, threading.Event()
        self.control = libvirt.VIR_DOMAIN_CONTROL_OCCUPIED
        self.connection.domainListGetStats = self.stats
        self.connection.close = lambda: None
        describe = libvirt.virDomain.XMLDesc

        def xml(domain, flags=0):
            assert domain.name() not in self.asked_at, "this would wait for 30 s"
            return describe(domain, flags)

        monkeypatch.setattr(libvirt.virDomain, "XMLDesc", xml)
        monkeypatch.setattr(libvirt.virDomain, "controlInfo", lambda domain: self.control_info(domain.name()))
        monkeypatch.setattr(libvirt, "open", lambda _uri: self.connection)

    def control_info(self, name):
        if since := self.asked_at.get(name):
            return [self.control, 0, 1000 * (time.monotonic() - since)]
        return [libvirt.VIR_DOMAIN_CONTROL_OK, 0, 0]

    def stats(self, domains, groups, _flags=0):
        needs_qemu = groups & ~libvirt.VIR_DOMAIN_STATS_STATE
        for name in (one.name() for one in domains if needs_qemu):
            if name in self.frozen and name not in self.asked_at:
                self.asked_at[name] = time.monotonic()
                self.thaw.wait()
                del self.asked_at[name]
        return [(one, {"whole": bool(needs_qemu)}) for one in domains]


@pytest.fixture
def node(monkeypatch, tmp_path):
    for name, seconds in {"POLL_SECONDS": 0.01, "SLOW_SECONDS": 0.05, "STANDS_STILL_SECONDS": 0.2}.items():
        monkeypatch.setattr(monitors, name, seconds)
    made = Node(monkeypatch, tmp_path)
    yield made
    made.frozen.clear()
    made.thaw.set()


def whole(node):
    """Return whether each domain has all its figures."""
    groups = libvirt.VIR_DOMAIN_STATS_STATE | libvirt.VIR_DOMAIN_STATS_CPU_TOTAL
    with closing(monitors.Monitors()) as asker:
        return {
            one.name(): found["whole"]
            for one, found in stats.domain_stats(node.connection, node.domains, groups, asker)
        }


@pytest.mark.parametrize("control", [libvirt.VIR_DOMAIN_CONTROL_OCCUPIED, libvirt.VIR_DOMAIN_CONTROL_JOB])
@pytest.mark.parametrize("frozen", [set(), {"vm0"}, {"vm2", "vm6"}])
def test_the_others_keep_their_figures(node, frozen, control):
    node.frozen, node.control = set(frozen), control
    assert whole(node) == {one.name(): one.name() not in frozen for one in node.domains}
    assert monitors.standing_still(node.connection) == frozen


def test_libvirt_is_not_flooded_if_all_stand_still(node):
    node.frozen = {one.name() for one in node.domains}
    assert whole(node) == whole(node) == dict.fromkeys(node.frozen, False)
    assert len(node.asked_at) == monitors.MOST_HANGING


def test_a_pause_that_passes_is_not_named(node, monkeypatch):
    monkeypatch.setattr(monitors, "STANDS_STILL_SECONDS", 60)
    node.frozen = {"vm1"}
    threading.Timer(0.2, node.thaw.set).start()
    assert monitors.standing_still(node.connection) == set()


def test_the_verification_and_the_facts_name_it(node, monkeypatch):
    node.frozen = {"vm3"}
    monkeypatch.setattr(report, "domains_in_files", lambda: [{"name": "vm3"}, {"name": "vm4"}])
    monkeypatch.setattr(report, "secret_digests", lambda _connection: ())
    for found in (health.domains({"uri": "qemu:///system"}), report.ask_libvirt(None)["domains"]):
        assert len(found) == len(node.domains)
        assert [one["name"] for one in found if one.get("stands_still")] == ["vm3"]
