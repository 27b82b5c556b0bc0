"""What the timer does while VMs change under it: they start, move, or get a disk. And which nodes remember contact."""

from __future__ import annotations

import json
from contextlib import nullcontext
from types import SimpleNamespace

import libvirt
import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations import identities
from ansible_collections.cairn.hci.plugins.module_utils.cluster.sites import record
from ansible_collections.cairn.hci.plugins.module_utils.cluster.sites.record import RECORD, Held
from ansible_collections.cairn.hci.plugins.module_utils.engines.store.ceph import CephStore
from ansible_collections.cairn.hci.plugins.module_utils.engines.store.interface import Taken
from ansible_collections.cairn.hci.plugins.module_utils.verbs.second_cluster import guard, job, point, promote, sender
from ansible_collections.cairn.hci.plugins.module_utils.verbs.second_cluster import vm as mirrored
from ansible_collections.cairn.hci.plugins.module_utils.verbs.snapshot.find import FoundVm
from ansible_collections.cairn.hci.plugins.module_utils.verbs.snapshot.passports import Passports

from tests.unit.ceph import Ioctx
from tests.unit.store import Cluster

rbd = pytest.importorskip("rbd")

SETTINGS = {"pool": "vms", "site": "east", "peer": "west", "vms": {}, "not_mirrored": [], "interval": 300}
OLD, NEW = "mirror-2026-12-22T18:00:00+00:00", "mirror-2026-12-22T18:05:00+00:00"
FIRST, ADDED = "web1.disk0", "web1.disk1"
BOTH = (FIRST, ADDED)


class Disk:
    """An image with points, each with the disks of its record, and then a transfer that is complete or not."""

    def __init__(self, points, *, complete=True):
        self.metadata = {
            f"cairn.snapshot.{name}": json.dumps({"disks": [f"vms/{disk}" for disk in disks]})
            for name, disks in points.items()
        }
        self.metadata_set, self.metadata_list = self.metadata.__setitem__, self.metadata.items
        self.snapshots = [{"id": n, "name": name, "namespace": 0} for n, name in enumerate(points)]
        mirror = {"state": rbd.RBD_SNAP_MIRROR_STATE_NON_PRIMARY, "complete": complete, "primary_mirror_uuid": "a"}
        self.snapshots.append({"id": 9, "name": "", "namespace": 3, "mirror": mirror})
        self.list_snaps = self.snapshots.copy
        self.info = {"primary": False, "state": rbd.RBD_MIRROR_IMAGE_ENABLED, "global_id": "1"}
        self.mirror_image_get_info = self.info.copy
        self.mirror_image_promote = lambda _forced: self.info.update(primary=True)
        self.remove_snap = lambda name: self.snapshots.remove(next(s for s in self.snapshots if s["name"] == name))


class Pools(dict):
    """The images of a cluster, by name."""

    rbd = rbd

    def __missing__(self, _pool):
        return self


def held(*names, site="east", term=1, copy=False, listed=BOTH):
    return [Held(name, "web1", copy, site, term, listed) for name in names]


@pytest.fixture
def done(monkeypatch):
    """What is done to snapshots and disks."""
    found = SimpleNamespace(taken=[], removed=[], discarded=[], back=[], store=CephStore(Ioctx()))

    def opened(pools, path, **_options):
        if (name := path.removeprefix("vms/")) not in pools:
            raise rbd.ImageNotFound(name)
        return nullcontext(pools[name])

    for module in (job, promote, sender, mirrored):
        monkeypatch.setattr(module, "open_image", opened)
    monkeypatch.setattr(sender, "read_only_image", lambda _binding, pools, name: opened(pools, name))
    monkeypatch.setattr(sender, "Pools", Pools)
    monkeypatch.setattr(sender, "refuse_unfinished", lambda *_disks: None)
    monkeypatch.setattr(sender.Mirror, "push", lambda *_point: None)
    monkeypatch.setattr(sender, "take", lambda _finder, vm, *_name, **_notes: found.taken.append(vm))
    monkeypatch.setattr(sender, "remove_snapshots", lambda *given: found.removed.extend(given[-1]))
    monkeypatch.setattr(promote, "CephStore", lambda _pool: found.store)
    monkeypatch.setattr(promote, "read_omap", lambda *_object: {})
    monkeypatch.setattr(promote, "put_json", lambda *_change: None)
    monkeypatch.setattr(promote, "go_back", lambda _rbd, _image, name: found.back.append(name))
    monkeypatch.setattr(promote, "discard_disk", lambda *given: found.discarded.append(given[-1]))
    return found


def web1(*names, node=None):
    return FoundVm("web1", "", tuple(f"vms/{name}" for name in names), node=node)


def send(here, there, now, store=None):
    """Send web1, which was off with the disks `here` when the round began."""
    finder = SimpleNamespace(
        storage=SimpleNamespace(ceph=Pools(here)), find=lambda _names: {"web1": now} if now else {}
    )
    finder.store = store or CephStore(Ioctx())
    return sender.Mirror(finder, SETTINGS, there).send(web1(*here), held(*here, listed=tuple(here)))


def test_the_identity_goes_to_the_other_cluster_on_the_first_disk(done, monkeypatch):
    Cluster(monkeypatch).other("a", {"web1": "migration"})
    disk, store, own = Disk({OLD: [FIRST]}), CephStore(Ioctx()), identities.new()
    identities.renew(store, {"web1": own})
    opened = SimpleNamespace(set_note=disk.metadata_set)
    monkeypatch.setattr(Passports, "notes", lambda *_note: {})
    storage = type("Storage", (dict,), {"volume": lambda *_path: nullcontext(opened)})
    storage = storage(vms=SimpleNamespace(is_filling=lambda _name: False))
    monkeypatch.setattr(sender, "Passports", lambda _storage, home: Passports(storage, home))
    send({FIRST: disk}, {FIRST: Disk({OLD: [FIRST]})}, web1(FIRST), store)
    copies = held(FIRST, site="west", copy=True, listed=(FIRST,))
    promote.Promotion(Pools({FIRST: disk}), SETTINGS, copies).run(forced=True, seconds=0)
    assert identities.of(done.store, "web1")["identity"] == own["identity"]


def test_a_point_is_postponed_while_the_vm_migrates(done, monkeypatch, capsys):
    Cluster(monkeypatch).other("a", {"web1": "migration"})
    assert send({FIRST: Disk({OLD: [FIRST]})}, {FIRST: Disk({OLD: [FIRST]})}, web1(FIRST)) == OLD
    assert done.taken == []
    assert "web1: its copy waits for the migration of web1" in capsys.readouterr().out


def test_the_last_copy_stays_until_one_with_a_new_disk_has_arrived(done):
    here = {FIRST: Disk({OLD: [FIRST], NEW: [FIRST]}), ADDED: Disk({})}
    assert send(here, {FIRST: Disk({OLD: [FIRST]})}, web1(*BOTH)) == OLD
    assert (done.taken, done.removed) == ([web1(*BOTH)], [NEW])


@pytest.mark.parametrize(("added", "discarded"), [({}, []), ({ADDED: Disk({NEW: []}, complete=False)}, [ADDED])])
def test_a_vm_is_taken_over_without_a_disk_that_has_not_arrived(done, added, discarded):
    pools = Pools({FIRST: Disk({OLD: [FIRST], NEW: BOTH})} | added)
    disks = held(*pools, site="west", copy=True)
    assert job.received(pools, "vms", disks) == OLD
    promote.Promotion(pools, SETTINGS, disks).run(forced=True, seconds=0)
    assert (done.back, done.discarded, list(point.points(pools[FIRST]))) == ([OLD], discarded, [OLD])
    assert json.loads(pools[FIRST].metadata[RECORD])["images"] == [FIRST]


def test_a_vm_is_not_taken_over_without_a_disk_that_it_had(done):
    disks = held(FIRST, site="west", copy=True)
    with pytest.raises(ResourceError, match=f"no complete copy here .{ADDED} is missing"):
        promote.Promotion(Pools({FIRST: Disk({OLD: BOTH})}), SETTINGS, disks).run(forced=True, seconds=0)


def test_a_disk_that_arrives_after_the_takeover_does_not_stop_the_vm():
    own, late = held(FIRST, term=3, listed=(FIRST,)), held(ADDED, site="west", copy=True)
    assert record.without_strays(own + late) == own
    # In the middle of a takeover, and in the cluster that only has copies, it counts.
    for disks in (held(FIRST, site="west") + late, held(FIRST, site="west", copy=True) + late):
        assert record.without_strays(disks) == disks


@pytest.mark.parametrize(
    ("names", "identity", "left"),
    [((FIRST,), "1", True), (BOTH, "another", True), (BOTH, "1", False), ((), "1", False)],
)
def test_a_resync_knows_the_disks_that_were_not_taken_over(done, names, identity, left):
    vms = object.__new__(mirrored.MirroredVms)
    vms.pool, vms.pools, vms.far = "vms", Pools({ADDED: Disk({})}), Pools({ADDED: Disk({})})
    vms.there = {"web1": held(*names, site="west", term=3)}
    vms.far[ADDED].info["global_id"] = identity
    assert vms.is_left_behind(held(ADDED)[0]) is left


@pytest.mark.parametrize(("now", "taken"), [(web1(FIRST, node="node2"), True), (web1(*BOTH), False), (None, False)])
def test_a_point_is_taken_of_the_vm_as_it_is_by_then(done, now, taken):
    send({FIRST: Disk({})}, {}, now)
    assert done.taken == [now] * taken


def test_a_vm_that_libvirt_has_lost_does_not_end_the_round():
    def fail_for_the_first(vm, _disks):
        if vm == "db1":
            raise libvirt.libvirtError("Domain not found")
        return OLD

    finder = SimpleNamespace(find=lambda names: {name: name for name in names})
    settings = SETTINGS | {"vms": {"db1": {}, "web1": {}}}
    states = job.send_all(SimpleNamespace(settings=settings, finder=finder, rbd=rbd, send=fail_for_the_first), {}, {})
    assert {vm: one["problem"] for vm, one in states.items()} == {"db1": "Domain not found", "web1": ""}


@pytest.mark.parametrize(
    ("known", "answer", "noted"),
    [("answers", [], ["answers"]), ("answers", None, ["quiet"]), ("quiet", None, ["quiet"]), ("", [], [])],
)
def test_a_node_that_never_gets_the_lock_remembers_the_contact_too(monkeypatch, known, answer, noted):
    updates = []

    def attrd_updater(*words, **_options):
        updates.extend(words[-1:] if "--update" in words else ())
        return f'name="cairn-contact" host="node1" value="{known}"'

    def taken(*_lock):
        raise Taken("mirror")

    monkeypatch.setattr(job, "require_storage", lambda _settings: None)
    monkeypatch.setattr(job, "Storage", nullcontext)
    monkeypatch.setattr(
        job, "VmFinder", lambda *_cluster: nullcontext(SimpleNamespace(storage=SimpleNamespace(ceph=Pools())))
    )
    monkeypatch.setattr(job, "exclusive", taken)
    monkeypatch.setattr(guard, "ask_other_site", lambda *_question: answer)
    monkeypatch.setattr(guard, "run", attrd_updater)
    job.run_job(SETTINGS)
    assert updates == noted
