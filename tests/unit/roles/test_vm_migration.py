"""A node starts no VM of which a migration has left a guest or a copy on another node."""

from __future__ import annotations

import itertools
from types import SimpleNamespace

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.arrival import marked

from tests.unit.programs import AGENTS, load_program

from ..ceph import Ceph, Image, rbd

libvirt = pytest.importorskip("libvirt")

PROGRAM = AGENTS / "vm.py"
XML = """<domain type='test'><name>web1</name><uuid>0e6b1a50-0c5c-4f5e-9d53-6f1c1b1d0001</uuid><memory>1024</memory>
<os><type>hvm</type></os></domain>"""
WATCHER = "10.0.1.2:0/4711"


@pytest.fixture
def site(monkeypatch, tmp_path):
    """node2 has the VM's disk open, but not its lock."""
    ceph, agent, blocklist = Ceph(monkeypatch), load_program(PROGRAM), []
    ceph.looks = itertools.repeat([WATCHER])
    (tmp_path / "node.xml").write_text("<node/>")
    node2 = libvirt.open(f"test://{tmp_path}/node.xml")
    monkeypatch.setattr(agent, "peers", lambda: {"10.0.1.2": "node2"})
    monkeypatch.setattr(node2, "close", lambda: None)
    monkeypatch.setattr(libvirt, "open", lambda _uri: node2)
    monkeypatch.setattr(agent, "connect", lambda _until: node2)
    client = SimpleNamespace(open_ioctx=ceph.pools.get, get_instance_id=lambda: 1)
    client.blocklist_add = lambda address, _seconds: blocklist.append(address)
    return SimpleNamespace(
        agent=agent, node2=node2, blocklist=blocklist, take=lambda: agent.take_disks(client, "web1", [("vms", "disk")])
    )


def test_a_guest_that_has_arrived_but_not_written_yet_is_not_started_again(site):
    site.node2.createXML(XML)
    with pytest.raises(site.agent.Failure, match="web1 runs on node2"):
        site.take()


def test_a_copy_is_ended_first(site):
    site.node2.createXML(marked(XML, running=True)).suspend()
    site.take()
    assert (site.node2.listAllDomains(), site.blocklist) == ([], [])


def test_a_client_whose_node_does_not_answer_is_cut_off(site, monkeypatch):
    monkeypatch.setattr(site.agent, "runs_at", lambda _node, _name: None)
    site.take()
    assert site.blocklist == [WATCHER]


def test_the_target_starts_a_copy_that_the_source_could_not(site, monkeypatch):
    copy = site.node2.createXML(marked(XML, running=True))
    copy.suspend()
    monkeypatch.setattr("sys.argv", ["vm.py", "arrived", "web1"])
    assert site.agent.main() == 0
    assert (copy.state()[0], site.agent.ARRIVING in copy.XMLDesc()) == (libvirt.VIR_DOMAIN_RUNNING, False)


def test_a_guest_that_has_lost_its_mark_outlives_a_pause(site, monkeypatch):
    guest = site.node2.createXML(marked(XML, running=True))
    monkeypatch.setattr("sys.argv", ["vm.py", "unmark", "web1"])
    assert site.agent.main() == 0
    guest.suspend()
    assert site.agent.guest(site.node2, "web1") is not None


def test_a_disk_without_exclusive_lock_is_taken_like_any_other(site, monkeypatch):
    def refuse(_image):
        raise rbd.InvalidArgument("the image has no exclusive-lock")

    monkeypatch.setattr(Image, "lock_get_owners", refuse)
    site.take()
    site.node2.createXML(XML)
    with pytest.raises(site.agent.Failure, match="web1 runs on node2"):
        site.take()


def test_a_guest_that_sleeps_is_woken_before_it_is_asked_to_shut_down(site, monkeypatch):
    calls = []
    guest = SimpleNamespace(jobInfo=lambda: [libvirt.VIR_DOMAIN_JOB_NONE], shutdown=lambda: calls.append("shutdown"))
    guest.state, guest.pMWakeup = lambda: [libvirt.VIR_DOMAIN_PMSUSPENDED, 0], lambda: calls.append("wake")
    monkeypatch.setattr(site.agent, "running_domain", lambda _connection, _name: guest)
    site.agent.ask_to_stop("web1")
    assert calls == ["wake", "shutdown"]


START = "2027-01-01 06:00:00.000+0000: starting up libvirt version: 11.3.0\n"
FAILED = "qemu-system-x86_64: rbd request failed: cmd 1 offset 0 bytes 4096 flags 8 task.ret -{} (text)\n"


@pytest.mark.parametrize(
    ("log", "ended"),
    [(START + FAILED.format(108), True), (START + FAILED.format(122), False), (FAILED.format(108) + START, False)],
)
def test_only_a_guest_that_ceph_has_blocklisted_is_ended_after_an_io_error(site, tmp_path, monkeypatch, log, ended):
    (tmp_path / "web1.log").write_text(log)
    calls = []
    monkeypatch.setattr(site.agent.ceph_disks, "LOGS", tmp_path)
    site.agent.end = lambda *guest: calls.append(guest)
    assert (bool(site.agent.resume("web1", 7)), calls) == (ended, [("web1", 7)] * ended)
