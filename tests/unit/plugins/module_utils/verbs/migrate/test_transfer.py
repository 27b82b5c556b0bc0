"""The end of a copy between two of libvirt's test drivers. They can't migrate, so the test writes the status."""

from __future__ import annotations

from threading import Event
from types import SimpleNamespace
from xml.etree.ElementTree import canonicalize

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.command import wait
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt import arrival, release
from ansible_collections.cairn.hci.plugins.module_utils.programs.vms import chores
from ansible_collections.cairn.hci.plugins.module_utils.verbs.migrate import journal, transfer

from tests.unit.store import Cluster

libvirt = pytest.importorskip("libvirt")

XML = """<domain type='test'><name>web1</name><uuid>0e6b1a50-0c5c-4f5e-9d53-6f1c1b1d0001</uuid><memory>1024</memory>
<os><type>hvm</type></os></domain>"""
STATUS = "<domstatus state='running' pid='70'>\n<job type='none' async='migration out' phase='{}'>\n<domain type='kvm'>"
SETTINGS = {"address": "192.0.2.2", "uri": "target", "pause_ms": 2000, "streams": 1}


@pytest.fixture
def nodes(monkeypatch, tmp_path):
    """The guest on the source, and its complete copy on the target."""
    (tmp_path / "node.xml").write_text("<node/>")
    both = {uri: libvirt.open(f"test://{tmp_path}/node.xml") for uri in (transfer.LOCAL, "target")}
    monkeypatch.setattr(transfer, "connect", lambda uri, *_seconds: both[uri])
    for name in ("STATUS", "LOGS"):
        monkeypatch.setattr(journal, name, tmp_path)
    monkeypatch.setattr(journal, "RECORDS", tmp_path / "records")
    copy = both["target"].createXML(arrival.marked(XML, running=True))
    copy.suspend()
    guest = both[transfer.LOCAL].createXML(XML)
    return SimpleNamespace(guest=guest, copy=copy, target=both["target"], status=tmp_path / "web1.xml")


def follow(*, running=True):
    """Follow the migration as after a restart of the service."""
    journal.Record("web1", "node2", running=running).save()
    one = transfer.Transfer(journal.records()[0], SETTINGS)
    transfer.in_background(lambda: one.run(begun=True))
    return one


def report(nodes, phase):
    new = nodes.status.with_suffix(".new")
    new.write_text(STATUS.format(phase))
    new.replace(nodes.status)


@pytest.mark.parametrize(("running", "state"), [(True, libvirt.VIR_DOMAIN_RUNNING), (False, libvirt.VIR_DOMAIN_PAUSED)])
def test_the_copy_becomes_the_guest_when_the_source_has_committed_itself(nodes, running, state):
    report(nodes, "perform3_done")
    one = follow(running=running)
    assert wait(lambda: one.status.migrating, 60)
    assert arrival.is_arriving(nodes.copy)
    report(nodes, "confirm3")
    assert wait(lambda: arrival.NAMESPACE not in nodes.copy.XMLDesc(), 60)
    nodes.status.unlink()
    assert one.done.wait(60)
    assert (nodes.copy.state()[0], one.why, journal.records()[0].stage) == (state, "", "switched")


def test_a_complete_copy_is_ended_if_the_source_keeps_the_guest(nodes):
    report(nodes, "confirm3_cancelled")
    one = follow()
    assert wait(lambda: one.status.migrating, 60)
    nodes.status.write_text("<domstatus state='running' pid='70'>")
    assert one.done.wait(60)
    assert (nodes.target.listAllDomains(), nodes.guest.isActive(), journal.records()) == ([], 1, [])
    assert one.why


@pytest.mark.parametrize(
    ("log", "arrives"),
    [
        ("starting up\nshutting down, reason=migrated", True),
        ("starting up\nshutting down, reason=crashed", False),
        ("shutting down, reason=migrated\nstarting up", False),
    ],
)
def test_a_guest_that_is_gone_has_only_moved_if_libvirt_says_so(nodes, log, arrives):
    nodes.status.with_suffix(".log").write_text(log)
    assert follow().done.wait(60)
    assert [one.state()[0] for one in nodes.target.listAllDomains()] == [libvirt.VIR_DOMAIN_RUNNING] * arrives


def test_a_copy_that_libvirt_never_ends_counts_as_hanging():
    one = transfer.Transfer(journal.Record("web1", "node2"), SETTINGS)
    assert one.state() == "copying"
    one.pace.deadline = float("-inf")
    assert one.state() == "hanging"
    one.record.stage = journal.SWITCHED
    assert one.state() == "switched"


def test_a_migration_that_libvirt_refuses_leaves_the_guest_running(nodes):
    one = transfer.Transfer(journal.Record("web1", "node2"), SETTINGS)
    one.run()
    assert one.why
    assert (nodes.guest.state()[0], journal.records()) == (libvirt.VIR_DOMAIN_RUNNING, [])


def test_a_migration_waits_for_a_snapshot_until_it_is_cancelled(nodes, monkeypatch):
    cluster = Cluster(monkeypatch)
    cluster.other("a", {"web1": "snapshot"})
    one, seen = transfer.Transfer(journal.Record("web1", "node2"), SETTINGS), []
    cluster.meanwhile = lambda: (seen.append((one.state(), one.waits)), one.cancel("enough"))
    one.run()
    assert seen == [("waiting", "the snapshot of web1 (on node9)")]
    assert (one.why, cluster.claimed(), nodes.copy.isActive()) == ("enough", [{"web1": "snapshot"}], 1)


def test_a_migration_does_not_begin_while_its_guest_is_kept_still(nodes):
    release.write_note(nodes.guest, release.RESUME, "a unit")
    one = transfer.Transfer(journal.Record("web1", "node2"), SETTINGS)
    transfer.in_background(one.run)
    assert wait(lambda: one.state() == "waiting", 60, pause=0.01)
    one.cancel("enough")
    assert one.done.wait(60)
    assert (one.why, nodes.copy.isActive()) == ("enough", 1)


def test_a_migration_that_is_rejoined_has_its_vm_until_pacemaker_knows_where_it_runs(nodes, monkeypatch):
    cluster = Cluster(monkeypatch)
    report(nodes, "confirm3")
    one = follow()
    assert wait(lambda: cluster.claimed() and one.record.stage == journal.SWITCHED, 60, pause=0.01)
    nodes.status.unlink()
    assert one.done.wait(60)
    assert cluster.claimed() == [{"web1": "migration"}]
    one.record.remove()
    assert wait(lambda: not cluster.claimed(), 60, pause=0.01)


@pytest.mark.parametrize("metadata", ["", "<metadata/>", '<metadata><a:b xmlns:a="urn:a"/></metadata>'])
def test_a_copy_has_one_mark_and_keeps_other_metadata(metadata):
    xml = arrival.marked(arrival.marked(XML.replace("</uuid>", f"</uuid>{metadata}"), running=False), running=True)
    assert (xml.count("<metadata"), xml.count(arrival.NAMESPACE), "urn:a" in xml) == (1, 1, "urn:a" in metadata)


@pytest.mark.parametrize(("age", "state"), [(0, libvirt.VIR_DOMAIN_PAUSED), (100, libvirt.VIR_DOMAIN_RUNNING)])
def test_the_service_releases_a_guest_whose_snapshot_died_with_its_node(nodes, monkeypatch, age, state):
    monkeypatch.setattr(
        chores, "connect", lambda _uri: SimpleNamespace(lookupByName=lambda _name: nodes.guest, close=int)
    )
    release.write_note(nodes.guest, release.RESUME, "a unit of another node")
    nodes.guest.suspend()
    nodes.status.write_text(nodes.guest.XMLDesc())
    monkeypatch.setattr(release, "LIMIT", 60 - age)
    chores.release_guests()
    assert nodes.guest.state()[0] == state


@pytest.mark.parametrize("given", [True, False])
@pytest.mark.parametrize(("kind", "step"), [("volumes", "hand_over"), ("paired", "change_owner")])
def test_a_copy_only_starts_when_the_store_says_that_the_disks_are_its_own(nodes, monkeypatch, kind, step, given):
    def hand_over(*asked):
        calls.append((*asked, arrival.is_arriving(nodes.copy)))
        if len(calls) == 1:
            raise transfer.StoreSilent("silent")
        return given

    calls = []
    monkeypatch.setattr(transfer.disks, step, hand_over)
    for name in ("sweep", "withdraw"):
        monkeypatch.setattr(transfer.disks, name, lambda *_volumes: None)
    nodes.status.with_suffix(".log").write_text("starting up\nshutting down, reason=migrated")
    journal.Record("web1", "node2", **{kind: ["id1"]}).save()
    transfer.Transfer(journal.records()[0], SETTINGS).run(begun=True)
    assert calls == [(["id1"], "node2", True)] * 2
    assert [one.state()[0] for one in nodes.target.listAllDomains()] == [libvirt.VIR_DOMAIN_RUNNING] * given
    assert [one.stage for one in journal.records()] == ["switched"] * given


@pytest.mark.parametrize(
    ("source", "before", "after"),
    [
        ("file='/var/lib/cairn/pools/nas/web1.disk0/disk.qcow2'", "cache='writeback' ", "cache='none' "),
        ("dev='/dev/cairn-san/web1.disk0'", "", "cache='none' "),
        # The guest sees whether its disk has a write cache.
        ("dev='/dev/cairn-san/web1.disk0'", "cache='writethrough' ", "cache='directsync' "),
        ("dev='/dev/cairn-san/web1.disk0'", "cache='directsync' ", "cache='directsync' "),
        ("protocol='rbd' name='vms/web1.disk0'", "cache='writeback' ", "cache='writeback' "),
        ("file='/srv/web1.img'", "cache='writeback' ", "cache='writeback' "),
    ],
)
def test_a_disk_that_has_left_ceph_leaves_the_cache_of_its_node_behind(nodes, source, before, after):
    other = "<disk type='network'><driver cache='writeback'/><source protocol='rbd' name='vms/a'/></disk>"
    text = f"<domain>{other}<disk type='a'>\n<driver {{}}name='qemu'/>\n<source {source}/></disk>{other}</domain>"
    one = transfer.Transfer(journal.Record("web1", "node2"), SETTINGS)
    one._domain = nodes.guest
    found = one._options(text.format(before), 0)[1][libvirt.VIR_MIGRATE_PARAM_DEST_XML]
    assert canonicalize(found) == canonicalize(text.format(after))
    found = one._options(text.format(before).replace("type='a'", "type='block' device='disk'"), 0)[1]
    assert ("detect_zeroes" in found[libvirt.VIR_MIGRATE_PARAM_DEST_XML]) == source.startswith("dev=")


@pytest.mark.usefixtures("nodes")
@pytest.mark.parametrize("has_turn", [False, True])
def test_a_claimed_guest_is_only_copied_when_it_has_its_turn(monkeypatch, has_turn):
    def plan(_self, _domain):
        raise ResourceError("the copy begins")

    Cluster(monkeypatch)
    monkeypatch.setattr(transfer.Transfer, "_plan", plan)
    one = transfer.Transfer(journal.Record("web1", "node2"), SETTINGS, (ready := Event()).set)
    transfer.in_background(one.run)
    assert (ready.wait(60), one.state()) == (True, "waiting")
    one.turn.set() if has_turn else one.cancel("cancelled")
    assert one.done.wait(60)
    assert (one.why, journal.records()) == ("the copy begins" if has_turn else "cancelled", [])
