"""Images go to the trash, come back and are deleted there, and nothing else is touched."""

from __future__ import annotations

from contextlib import nullcontext
from datetime import UTC, datetime, timedelta
from types import SimpleNamespace

import pytest
from ansible_collections.cairn.hci.plugins.filter.status import trash_table
from ansible_collections.cairn.hci.plugins.module_utils.base import calls
from ansible_collections.cairn.hci.plugins.module_utils.engines.ceph.connection import CONNECTION
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools import storage
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.ceph import trash
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.names import HELD
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.trash import CAME_BACK
from ansible_collections.cairn.hci.plugins.module_utils.verbs.trash import resource, users

from .....ceph import Opened, rbd
from .....store import Cluster
from ...engines.pools.fake import Pools

THEN = datetime(2026, 3, 1, tzinfo=UTC)


class Image(Opened):
    def __init__(self, header):
        self.header, self.snapshots, self.protected = header, [], set()
        self.watchers, self.children, self.mask = [], [], 0
        self.watchers_list, self.list_children2 = lambda: self.watchers, lambda: self.children
        self.metadata_list, self.features = list, lambda: self.mask
        self.is_protected_snap, self.unprotect_snap = self.protected.__contains__, self.protected.remove

    def list_snaps(self):
        return [{"name": name} for name in self.snapshots]

    def remove_snap(self, name):
        assert name not in self.protected
        self.snapshots.remove(name)

    def metadata_set(self, key, value):
        self.header[f"metadata_{key}"] = value.encode()


class Ceph:
    """One pool, and the binding for it."""

    Error, ImageNotFound = rbd.Error, rbd.ImageNotFound

    def __init__(self, monkeypatch):
        self.pools = Pools(self, vms={})
        self.names, self.objects = self.pools.there["vms"], self.pools["vms"].objects
        self.images, self.trash, self.users = {}, self.objects.setdefault("rbd_trash", {}), users.Users()
        self.RBD, self.Image = lambda: self, self.open
        self.claims, self.claimed, self.now = Cluster(monkeypatch), [], THEN
        for module in (storage, resource):
            monkeypatch.setattr(module, "Storage", lambda _options=None, pools=self.pools.storage: pools)
        monkeypatch.setattr(trash, "librbd", lambda: self)
        monkeypatch.setattr(resource, "find_users", lambda *_given: self.users)

    def add(self, name, number, *, trashed=False, delay=0):
        self.names[name] = number
        self.objects[f"rbd_header.{number}"] = {"size": (1024).to_bytes(8, "little")}
        self.images[number] = Image(self.objects[f"rbd_header.{number}"])
        if trashed:
            self.trash_move(None, name, delay)
        return self.images[number]

    def open(self, _ioctx, name=None, image_id=None, read_only=False):
        return self.images[image_id or self.names[name]]

    def trash_move(self, _ioctx, name, delay):
        self.claimed, self.now = self.claims.claimed(), self.now + timedelta(seconds=1)
        times = {"deletion_time": self.now, "deferment_end_time": self.now + timedelta(seconds=delay)}
        self.trash[f"id_{self.names.pop(name)}"] = {"name": name, "source": "USER", **times}

    def trash_get(self, _ioctx, number):
        return self.trash[f"id_{number}"]

    def trash_restore(self, _ioctx, number, name):
        self.claimed = self.claims.claimed()
        assert self.names.setdefault(name, number) == number
        del self.trash[f"id_{number}"]

    def trash_remove(self, _ioctx, number):
        assert not self.images.pop(number).snapshots
        del self.trash[f"id_{number}"]

    def run(self, *items, check=False):
        images = [{"pool": "vms", "name": "web1.disk0", "id": None, "state": "restored"} | item for item in items]
        params = {name: spec.get("default") for name, spec in CONNECTION.items()} | {"nodes": [], "images": images}
        return calls.manage(resource.Trash, params, check, [])

    def change(self, item):
        """Predict, do and repeat something."""
        before = dict(self.names), dict(self.trash)
        predicted = self.run(item, check=True)
        assert (self.names, self.trash) == before
        done = self.run(item)
        assert done["changed"]
        assert (done["images"], done["diff"]) == (predicted["images"], predicted["diff"])
        assert self.run(item)["changed"] is False

    def refusal(self, *items):
        before = dict(self.names), dict(self.trash)
        said = {self.run(*items, check=check)["msg"] for check in (True, False)}
        assert (self.names, self.trash, len(said)) == (*before, 1)
        return said.pop()


@pytest.fixture
def ceph(monkeypatch):
    return Ceph(monkeypatch)


@pytest.mark.parametrize(("number", "back"), [(None, "new"), ("", "new"), ("old", "old")])
def test_the_newest_or_the_named_image_comes_back_under_the_claim_of_its_vm(ceph, number, back):
    ceph.add("web1.disk0", "old", trashed=True)
    ceph.add("web1.disk0" + HELD, "new", trashed=True)
    ceph.change({"id": number})
    assert (ceph.names, len(ceph.trash), ceph.claimed) == ({"web1.disk0": back}, 1, [{"web1": "change"}])
    assert ceph.claims.claimed() == []


def test_an_image_that_never_left_needs_no_restore(ceph):
    ceph.add("web1.disk0", "a")
    assert ceph.run({})["changed"] is False


def test_an_interrupted_restore_is_finished(ceph):
    ceph.add("web1.disk0", "a", trashed=True)
    ceph.names["web1.disk0"] = "a"
    assert ceph.run({})["changed"]
    assert ceph.trash == {}


@pytest.mark.parametrize("number", [None, "old"])
def test_an_empty_disk_with_the_name_is_not_taken_for_the_old_one(ceph, number):
    ceph.add("web1.disk0", "old", trashed=True)
    ceph.add("web1.disk0", "empty").metadata_set(CAME_BACK, "its-parent")
    assert "another image has its name" in ceph.refusal({"id": number})


@pytest.mark.parametrize(
    ("item", "said"),
    [
        ({"name": "web1.disk9"}, "neither in its pool nor in the trash"),
        ({"name": "web1.disk9", "state": "trashed"}, "neither in its pool nor in the trash"),
        ({"name": "db1.disk0", "id": "b"}, "with the ID b is neither"),
        ({"name": "db1.disk0", "id": "b", "state": "trashed"}, "with the ID b is neither"),
        ({"name": "db1.disk0", "id": "live", "state": "absent"}, "is not in the trash"),
        ({"name": "web1.disk1", "state": "absent"}, "The trash has b (since 2026-03-01T00:00:02+00:00)"),
        ({"name": "web1.disk1", "state": "absent", "id": "b"}, "must stay in the trash until 2342"),
        ({"name": "held.disk0"}, "rolled back or renamed"),
        ({"name": "held.disk0" + HELD, "state": "trashed"}, "rolled back or renamed"),
        ({"pool": "nowhere"}, "there is no pool nowhere"),
        ({"pool": "served.k8s"}, "belongs to a storage client"),
        ({"id": "a"}, "more than once"),
    ],
)
def test_one_refusal_leaves_all_images_alone(ceph, item, said):
    ceph.add("web1.disk0", "a", trashed=True)
    ceph.add("web1.disk1", "b", trashed=True, delay=10**10 - 10**7)
    ceph.add("db1.disk0", "live")
    ceph.add("held.disk0" + HELD, "held")
    assert said in ceph.refusal({}, item)


def test_only_the_named_image_is_deleted_with_its_snapshots(ceph):
    image = ceph.add("web1.disk0", "old", trashed=True)
    image.snapshots += ["monday", "base"]
    image.protected.add("base")
    ceph.add("web1.disk0", "new", trashed=True)
    ceph.add("web1.disk0", "live")
    assert ceph.run({"name": "db1.disk0", "id": "old", "state": "absent"})["changed"] is False
    ceph.change({"id": "old", "state": "absent"})
    assert sorted(ceph.images) == ["live", "new"]


@pytest.mark.parametrize(("name", "claimed"), [("web1.disk1", [{"web1": "disk move"}]), ("base.a.1.5f3a9c01", [])])
def test_an_unused_image_goes_to_the_trash(ceph, name, claimed):
    ceph.add(name, "a")
    ceph.change({"name": name, "state": "trashed"})
    assert (ceph.names, list(ceph.trash), ceph.claimed) == ({}, ["id_a"], claimed)


@pytest.mark.parametrize("state", ["trashed", "absent"])
def test_clones_and_clients_keep_an_image(ceph, state):
    image = ceph.add("web1.disk0", "a", trashed=state == "absent")
    image.children = [{"pool": "vms", "image": "web2.disk0", "trash": True}]
    assert "its clones need it: vms/web2.disk0 (in the trash)" in ceph.refusal({"id": "a", "state": state})
    image.watchers = [{"id": 7, "addr": "192.0.2.1:0/1"}]
    assert "in use by client.7 at 192.0.2.1" in ceph.refusal({"id": "a", "state": state})


def test_the_copy_of_a_second_cluster_stays(ceph):
    ceph.add("web1.disk0", "a").mask = trash.NON_PRIMARY
    assert "second cluster" in ceph.refusal({"state": "trashed"})


@pytest.mark.parametrize(
    "text",
    [
        "<devices><disk><source protocol='rbd' name='vms/web1.tpm'/></disk></devices>",
        "<devices><disk device='cdrom'><source protocol='rbd' name='vms/web1.tpm@base'/><readonly/></disk></devices>",
        "<os><nvram><source protocol='rbd' name='vms/web1.tpm'/></nvram></os>",
        "<devices><tpm/></devices>",
    ],
)
def test_a_definition_keeps_an_image(ceph, text):
    ceph.add("web1.tpm", "a")
    ceph.users.add("web1", f"<domain>{text}</domain>", "vms")
    assert "is a disk or CD of web1" in ceph.refusal({"name": "web1.tpm", "state": "trashed"})


def test_a_silent_node_keeps_the_disks_of_vms_that_no_other_knows(ceph):
    ceph.add("web1.disk0", "a")
    ceph.users.silent = ["node3"]
    assert "may belong to a VM of node3" in ceph.refusal({"state": "trashed"})
    ceph.users.add("web1", "<domain/>", "vms")
    ceph.change({"state": "trashed"})


def test_the_domains_of_all_nodes_and_the_registry_are_read(ceph, monkeypatch):
    libvirt = pytest.importorskip("libvirt")

    def connection(node):
        if node == "node3":
            raise users.ResourceError("no answer")
        return libvirt.open("test:///default")

    disk = b"<domain><devices><disk><source protocol='rbd' name='vms/web1.disk0'/></disk></devices></domain>"
    ceph.objects["cairn.vms"] = {"web1": disk}
    finder = SimpleNamespace(nodes={"node1", "node3"}, connection=connection)
    monkeypatch.setattr(users, "VmFinder", lambda *_given: nullcontext(finder))
    ceph.pools.cluster = SimpleNamespace(pool_names=list)
    monkeypatch.setattr(users, "cluster_settings", lambda _pools: ("vms", []))
    found = users.find_users(ceph.pools.storage, [])
    assert (found.of, found.silent) == ({"vms/web1.disk0": {"web1"}}, ["node3"])
    assert found.vms >= {"web1", "test"}


def test_the_list_has_the_trash_and_what_no_definition_has(ceph):
    for name, number in (("web1.disk0", "a"), ("web1.disk1", "b"), ("db1.disk0" + HELD, "c")):
        ceph.add(name, number)
    ceph.add("old1.disk0", "d", trashed=True)
    ceph.add("moving.disk0", "e", trashed=True)
    ceph.trash["id_e"]["source"] = "MIGRATION"
    ceph.users.of["vms/web1.disk0"], ceph.users.silent = {"web1"}, ["node3"]
    _titles, *rows, silent = filter(None, trash_table(resource.unused({"nodes": []})))
    assert [row.split()[1:3] for row in rows] == [["old1.disk0", "d"], ["web1.disk1", "b"]]
    assert ("2026-03-01 00:00" in rows[0], silent.split()[0]) == (True, "node3")
