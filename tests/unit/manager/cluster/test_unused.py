"""Which images count as detached, and what needs a base image."""

from __future__ import annotations

from dataclasses import replace
from types import SimpleNamespace

from cairn.models import Snapshot, Vm, VmState
from cairn.server.cluster.news.known import Known
from cairn.server.cluster.news.saved import Archive
from cairn.server.cluster.picture.occupants import occupants
from cairn.server.cluster.picture.unused import stored_images

BASE, CD = "base.debian-13.1.5f3a9c01", "base.tools.0badcafe"
NEEDED = [
    *("web1.disk0", "web1.seed", "web1.tpm", "borrowed", "web1.unplugged", "new1.disk0", "new1.data", "new1.nvram"),
    *("db1.disk0.cairn-rollback", "x.disk0.cairn-import", "cairn-proof-db1.disk0", "far1.disk0", "silent1.disk0"),
]
VMS = [Vm(name=name, state=VmState.STOPPED) for name in ("web1", "new1", "silent1")]


def definition(*disks, cdroms=()):
    drives = {"disks": disks, "cdroms": cdroms}
    return SimpleNamespace(options={key: [{"pool": "vms", "image": one} for one in own] for key, own in drives.items()})


def known():
    names = [*NEEDED, "web1.disk1", "old1.disk0", "kept1.disk0", BASE, CD]
    trashed = {"pool": "vms", "name": "ci9.disk0", "size": 5, "kept_until": "", "parent": f"vms/{BASE}"}
    news = {
        "disks": [f"vms/{name}" for name in names],
        "copies": {"vms/far1.disk0": "{}"},
        "details": {
            "vms/web1.disk0": {"id": "a", "size": 1, "parent": f"vms/{BASE}"},
            "vms/web1.disk1": {"id": "b", "size": 2, "parent": ""},
        },
        "trash": [trashed | {"id": number, "at": f"2026-03-0{number}T00:00:00+00:00"} for number in "12"],
    }
    running = SimpleNamespace(definition=definition("web1.disk0", "web1.unplugged"), stored=None)
    return Known(
        saved=Archive().learn(news),
        registry={"web1": definition("web1.disk0", "borrowed", cdroms=[CD])},
        machines={"node1": SimpleNamespace(domains={"web1": running})},
        vms={"new1": {"vm_disks": [{}, {"name": "data"}]}, "kept1": {"vm_state": "absent", "vm_image": "debian"}},
    )


def test_only_what_no_vm_has_or_will_get_is_detached():
    found = [(one.name, one.owner, one.id, bool(one.trashed), one.needed_by) for one in stored_images(known(), VMS)]
    assert found == [
        (BASE, "debian-13.1", "", False, [*["ci9.disk0 (in the trash)"] * 2, "web1.disk0"]),
        (CD, "tools", "", False, ["web1"]),
        ("kept1.disk0", "kept1", "", False, []),
        ("old1.disk0", "old1", "", False, []),
        ("web1.disk1", "web1", "b", False, []),
        ("ci9.disk0", "ci9", "2", True, []),
        ("ci9.disk0", "ci9", "1", True, []),
    ]


def test_a_detached_disk_does_not_count_under_its_vm():
    there = known()
    there.images.update(dict.fromkeys(there.saved.disks, (10, 1)))
    found = {one.name: (one.kind, one.detached_from, one.size) for one in occupants(there, VMS)}
    assert (found["web1"], found["web1.disk1"]) == (("vm", "", 50), ("left", "web1", 10))


def test_an_image_that_has_left_its_pool_is_no_clone_there():
    assert known().saved.learn({"disks": ["vms/web1.disk1"]}).details.keys() == {"vms/web1.disk1"}


def test_the_memory_of_snapshots_is_detached_when_these_are_gone():
    awake = [("web1", Snapshot(name="awake", at="2026-03-01T00:00:00+00:00", memory=True))]
    there = known()
    saved = there.saved.learn({"disks": ["vms/web1.cairn-memory", "vms/db1.cairn-memory"]})
    there = replace(there, saved=replace(saved, other_snapshots=awake))
    assert [one.name for one in stored_images(there, VMS) if not one.trashed] == ["db1.cairn-memory"]
