"""The life of a VM's disks outside Ceph. Directories stand in for a share, a node's own pool and a SAN."""

from __future__ import annotations

import json
import subprocess
from contextlib import closing
from dataclasses import replace
from threading import Event
from types import SimpleNamespace
from unittest.mock import patch
from xml.etree import ElementTree as ET

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError, converge
from ansible_collections.cairn.hci.plugins.module_utils.cluster.vms import domain
from ansible_collections.cairn.hci.plugins.module_utils.cluster.volumes import base_images, images
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.connection import binding
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.from_xml import disks_of
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.options import Normaliser
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.to_xml import put_disk
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools import places, storage
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.capabilities import CAPABILITIES
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.ceph import read
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.directory import files
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.directory.pool import DirectoryPool
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.pool import Elsewhere
from ansible_collections.cairn.hci.plugins.module_utils.verbs.export import export_named
from ansible_collections.cairn.hci.plugins.module_utils.verbs.move_disk.move import DiskPlaces
from ansible_collections.cairn.hci.plugins.module_utils.verbs.restore import vms
from ansible_collections.cairn.hci.plugins.module_utils.verbs.snapshot import find, image, rename, rollback
from ansible_collections.cairn.hci.plugins.module_utils.verbs.snapshot.clone import VmClones
from ansible_collections.cairn.hci.plugins.module_utils.verbs.snapshot.records import list_snapshots
from ansible_collections.cairn.hci.plugins.module_utils.verbs.snapshot.resource import VmSnapshots
from ansible_collections.cairn.hci.plugins.module_utils.verbs.trash import resource as trash

from .contract import MIB, NEW, OLD, write
from .fake import Pools

OPTIONS = {"conf": "", "client": "", "timeout": 1, "pool": "vms", "nodes": [], "storage_vms": [], "by": ""}
OPTIONS |= {"ceph_user": "libvirt", "ceph_secret_uuid": "0", "tmp_dir": "/tmp", "import_timeout": 9}
KINDS = {"nas": "nfs", "fast": "local", "lun": "san"}
SNAPSHOT = {"vm": "web1", "name": "good", "reason": "", "state": "present"}


class QuickPool(DirectoryPool):
    """Starts no Python for each look at a file. The tests of the pools themselves do."""

    def run(self, *command, given="", **options):
        if not given:
            return super().run(*command, **options)
        with patch.object(files.os, "umask", int):  # It would stay for all later tests.
            return json.dumps(files.answer(*json.loads(given)))


class Node:
    """Has web1, with OLD on its disk. `homes` says where it runs."""

    def __init__(self, monkeypatch, folder):
        listed = {name: {"kind": kind, "folder": str(folder / name)} for name, kind in KINDS.items()}
        (folder / "pools.json").write_text(json.dumps(listed | {"far": {"kind": "local", "elsewhere": True}}))
        monkeypatch.setattr(storage, "SETTINGS", folder / "pools.json")
        for name, kind in KINDS.items():
            (folder / name).mkdir()
            monkeypatch.setitem(storage.KINDS, kind, QuickPool)
        ceph, self.homes = Pools(vms={}), {}
        ceph.parent_of = None
        nothing = dict.fromkeys(("close", "conf_set"), lambda *_given: None)
        ceph.cluster = SimpleNamespace(pool_names=list, rados=SimpleNamespace(**nothing), **nothing)
        monkeypatch.setattr(storage, "Cluster", lambda _options: SimpleNamespace(open=lambda: ceph.cluster))
        monkeypatch.setattr(storage, "Pools", lambda _cluster: ceph)
        monkeypatch.setattr(read, "Pools", lambda _cluster: ceph)
        monkeypatch.setattr(find.VmFinder, "_homes", lambda _finder: (self.homes, set()))
        monkeypatch.setattr(find.VmFinder, "_domains", lambda *_nodes: {})
        monkeypatch.setattr(rollback, "turn", lambda *_powers: None)
        self.storage = ceph.storage

    def define(self, pool):
        self.storage[pool].create("web1.disk0", 2 * MIB)
        write(self.storage[pool], "web1.disk0", 0, OLD)
        self.storage.store("vms").put("cairn.vms", {"web1": definition(self.storage.can(pool), f"{pool}/web1.disk0")})

    def content(self, path):
        with self.storage.volume(path, read_only=True) as volume:
            return volume.read(0, MIB)

    def run(self, kind, item, *, check=False):
        with closing(kind(dict(OPTIONS))) as made:
            return converge(made, [dict(item)], check)["changed"]

    def change(self, kind, item):
        """Predict, do and repeat something."""
        assert [self.run(kind, item, check=check) for check in (True, False, False)] == [True, True, False]

    def refusal(self, kind, item):
        with pytest.raises(ResourceError) as refused:
            self.run(kind, item, check=True)
        return str(refused.value)


def definition(can, path):
    key = {"file": "file", "block": "dev"}[can.disk_type]
    source = f"<source {key}='{places.place_of(can, path)}'/><target dev='vda'/><alias name='ua-disk-disk0'/>"
    return f"<domain><name>web1</name><devices><disk type='{can.disk_type}'>{source}</disk></devices></domain>"


def moved(pool):
    return {"name": "web1", "disks": [{"name": "disk0", "pool": pool, "image": "web1.disk0"}]}


def clone(pool):
    return {"name": "web2", "vm": "web1", "snapshot": None, "disks": [{"name": "disk0", "pool": pool, "size": "4M"}]}


@pytest.fixture
def node(monkeypatch, tmp_path):
    return Node(monkeypatch, tmp_path)


@pytest.mark.parametrize("kind", KINDS.values())
def test_a_definition_names_its_volumes_also_after_a_rename(kind):
    text = rename.renamed_definition(definition(CAPABILITIES[kind], "a/web1.disk0"), "web1", "snapshots")
    assert (find.disks_in(text), places.attached(text)) == (
        (("a/snapshots.disk0",), ()),
        [("vda", "a/snapshots.disk0")],
    )


@pytest.mark.parametrize("host", ["cairn", "cairn-1"])
def test_the_volume_group_of_the_system_is_no_pool(host):
    """Debian's installer names it after the host."""
    item = {"device": f"/dev/{host}-vg/firewall"}
    assert Normaliser({"name": "web1"}, None, None, {}).source(item, {}, "d") == item


@pytest.mark.parametrize(("kind", "form", "key"), [("nfs", "qcow2", "file"), ("san", "raw", "dev")])
def test_a_disk_that_leaves_ceph_has_no_key_and_no_cache(kind, form, key):
    text = "<disk type='network'><auth username='a'/><source protocol='rbd' name='vms/b'/><target dev='vda'/></disk>"
    ((now, disk),) = disks_of(ET.fromstring(f"<domain><devices>{text}</devices></domain>"))
    common = {"pools": {"p": CAPABILITIES[kind]}, "ceph_user": "a", "ceph_secret_uuid": "0"}
    item = Normaliser({"name": "web1"}, None, None, common).placed({"name": "d", "pool": "p", "image": "b"}, now, "d")
    put_disk(ET.Element("devices"), disk, item)
    assert (item["format"], item["cache"], disk.find("auth")) == (form, "none", None)
    assert disk.find("source").attrib == {key: places.place_of(CAPABILITIES[kind], "p/b")}
    assert disk.find("driver").get("io") == "native"
    put_disk(ET.Element("devices"), disk, {"name": "d", "pool": "vms", "image": "b", "cache": "writeback"})
    assert disk.find("driver").get("io") is None


@pytest.mark.parametrize("kind", KINDS.values())
@pytest.mark.parametrize("now", [{}, {"pool": "p", "image": "b"}])
def test_the_cache_of_the_node_is_refused(kind, now):
    options = Normaliser({"name": "web1"}, None, None, {"pools": {"p": CAPABILITIES[kind]}})
    item = {"name": "d", "pool": "p", "image": "b"}
    for cache in ("default", "writeback", "writethrough", "unsafe"):
        with pytest.raises(ResourceError, match=f"where {cache} .* use none or directsync"):
            options.placed(item | {"cache": cache}, now, "d")
    assert options.placed(item | {"cache": "directsync"}, now, "d")["cache"] == "directsync"
    assert options.placed(item | {"pool": "vms", "cache": "writeback"}, now, "d")["cache"] == "writeback"


def test_a_volume_is_made_from_a_file_grows_and_goes_to_the_trash(node, tmp_path):
    (tmp_path / "image").write_bytes(OLD)
    item = {"pool": "nas", "name": "web1.disk0", "state": "present", "trash": True, "metadata": {"a": "b"}}
    node.storage["nas"].create("web1.disk0.cairn-import", MIB)
    node.change(images.Images, item | {"source": str(tmp_path / "image"), "format": "raw", "size": "2M"})
    node.change(images.Images, item | {"size": "3M"})
    assert (node.content("nas/web1.disk0"), node.storage["nas"].sizes()) == (OLD, {"web1.disk0": 3 * MIB})
    assert "can't be shrunk" in node.refusal(images.Images, item | {"size": "1M"})
    assert "nas is a pool on NFS, which can't" in node.refusal(images.Images, item | {"data_pool": "vms"})
    assert "doesn't have the pool far" in node.refusal(images.Images, item | {"pool": "far"})
    left = item | {"pool": "fast", "size": "3M", "requires": "fast/web1.disk0"}
    assert "if its VM has just migrated" in node.refusal(images.Images, left)
    node.change(images.Images, left | {"requires": "nas/web1.disk0"})
    node.change(images.Images, left | {"size": "4M"})
    assert node.storage["fast"].sizes() == {"web1.disk0": 4 * MIB}
    node.change(images.Images, item | {"state": "absent"})
    assert [one["name"] for one in node.storage["nas"].bin.entries()] == ["web1.disk0"]


def test_a_volume_that_exists_is_acquired_on_the_node_that_runs_its_vm(node, monkeypatch):
    item, acquired = {"pool": "lun", "name": "web1.disk1", "state": "present", "size": "1M"}, set()
    node.storage["lun"].create("web1.disk1", MIB)
    monkeypatch.setattr(DirectoryPool, "acquire", lambda _pool, name: acquired.add(name))
    monkeypatch.setattr(DirectoryPool, "is_acquired", lambda _pool, name: name in acquired)
    assert not node.run(images.Images, item)
    monkeypatch.setattr(images, "runs_here", "web1".__eq__)
    node.change(images.Images, item)
    assert acquired == {"web1.disk1"}


def test_a_vm_is_rolled_back_and_keeps_its_snapshot_from_a_move(node):
    node.define("fast")
    node.change(VmSnapshots, SNAPSHOT)
    write(node.storage["fast"], "web1.disk0", 0, NEW)
    node.run(VmSnapshots, SNAPSHOT | {"state": "rolled_back"})
    assert node.content("fast/web1.disk0") == OLD
    assert "remove its snapshot good first" in node.refusal(DiskPlaces, moved("nas"))


def test_a_disk_moves_and_its_old_volume_is_in_the_trash(node):
    node.define("lun")
    node.change(DiskPlaces, moved("nas"))
    ((disk, element),) = disks_of(ET.fromstring(node.storage.store("vms").entries("cairn.vms")["web1"]))
    assert (disk["pool"], disk["format"], disk["cache"]) == ("nas", "qcow2", "none")
    assert element.find("driver").get("io") == "native"
    assert (node.content("nas/web1.disk0"), len(node.storage["lun"].bin.entries())) == (OLD, 1)


@pytest.mark.parametrize(
    ("cache", "pool", "refused"), [("writeback", "nas", True), ("none", "nas", False), ("writeback", "vms", False)]
)
def test_a_disk_does_not_move_live_with_a_cache_that_would_lose_writes(node, monkeypatch, cache, pool, refused):
    disk = f"<disk type='network'><driver cache='{cache}'/><source protocol='rbd' name='old/web1.disk0'/>"
    text = f"<domain><name>web1</name><devices>{disk}<target dev='vda'/></disk></devices></domain>"
    vm = find.FoundVm("web1", text, ("old/web1.disk0",), node="node2", domain=SimpleNamespace(XMLDesc=lambda: text))
    monkeypatch.setattr(find.VmFinder, "find", lambda *_names: {"web1": vm})
    if refused:
        assert "it would keep the cache mode writeback" in node.refusal(DiskPlaces, moved(pool))
    else:
        assert node.run(DiskPlaces, moved(pool), check=True)


@pytest.mark.parametrize(("pools", "cache"), [({}, "writeback"), ({"nas": CAPABILITIES["nfs"]}, "none")])
def test_a_new_disk_in_ceph_can_move_live_to_the_other_pools(pools, cache):
    item = {"name": "d", "pool": "vms", "image": "b"}
    assert Normaliser({"name": "web1"}, None, None, {"pools": pools}).placed(item, {}, "d")["cache"] == cache


def test_a_disk_does_not_take_the_place_of_another_volume(node):
    node.define("lun")
    node.storage["nas"].create("web1.disk0", MIB)
    assert "there is another image of this name" in node.refusal(DiskPlaces, moved("nas"))


def test_a_vm_that_has_kept_that_cache_waits_for_a_restart():
    text = definition(CAPABILITIES["nfs"], "nas/web1.disk0").replace("<source", "<driver cache='{}'/><source")
    entry = domain.Domains({"uri": "test:///default"}).entry(text.format("none"), text.format("writeback"))
    assert entry["restart_fields"] == ["disks.disk0.cache"]


@pytest.mark.parametrize("pool", ["nas", "lun"])
def test_a_clone_and_an_export_are_copies_that_leave_no_snapshot(node, pool, tmp_path):
    node.define(pool)
    node.change(VmClones, clone("fast"))
    (file,) = export_named(find.VmFinder(node.storage, "vms"), "web1", tmp_path, "raw")
    assert node.content("fast/web2.disk0") == (tmp_path / file).read_bytes()[:MIB] == OLD
    assert (list_snapshots(node.storage), node.storage["fast"].sizes()) == ({}, {"web2.disk0": 4 * MIB})


def test_the_copy_of_a_vm_that_has_started_meanwhile_is_dropped(node, monkeypatch):
    node.define("lun")
    monkeypatch.setattr(images.copying, "convert", lambda *_images: node.homes.update(web1="node2"))
    with pytest.raises(ResourceError, match="can't be cloned while it runs"):
        node.run(VmClones, clone("nas"))
    assert node.storage["nas"].volumes() == {}


def test_what_a_san_can_not_do_is_refused_by_name(node):
    node.define("lun")
    node.homes["web1"] = "node2"
    assert "lun is a pool on a SAN, which can't take a snapshot" in node.refusal(VmSnapshots, SNAPSHOT)
    assert "lun is a pool on a SAN, which has no snapshots; stop the VM" in node.refusal(VmClones, clone("nas"))
    assert "only node2 can move its disks" in node.refusal(DiskPlaces, moved("nas"))


def test_an_old_copy_of_a_local_disk_is_not_taken_for_it(node, monkeypatch):
    node.define("fast")
    finder = find.VmFinder(node.storage, "vms")
    vm = finder.get("web1")
    assert finder.is_here(vm)
    with pytest.raises(Elsewhere, match="run this on node2"):
        finder.require_here(replace(vm, node="node2"))
    monkeypatch.setattr(find, "stale_volumes", lambda: set(node.storage["fast"].volumes().values()))
    for kind, item in ((VmSnapshots, SNAPSHOT), (VmClones, clone("nas")), (DiskPlaces, moved("nas"))):
        assert "has a local disk that is not on" in node.refusal(kind, item)


def test_only_the_node_that_has_a_local_volume_says_that_it_is_deleted(node):
    pool, item = node.storage["fast"], VOLUME | {"state": "absent", "id": "0123"}
    assert "neither in this node's pool nor in its trash" in node.refusal(trash.Trash, item)
    pool.create("web2.disk0", MIB)
    pool.trash("web2.disk0")
    assert "neither in this node's pool nor in its trash" in node.refusal(trash.Trash, item)
    assert node.run(trash.Trash, item | {"id": pool.bin.entries()[0]["id"]}, check=False)
    assert pool.volumes() == {}


RESTORE = {"name": "web2", "over": False, "disks": [{"name": "disk0", "pool": "fast"}]}
VOLUME = {"pool": "fast", "name": "web2.disk0", "id": None, "trash": True}


@pytest.mark.parametrize(
    ("kind", "item"),
    [
        (trash.Trash, VOLUME | {"state": "trashed"}),
        (trash.Trash, VOLUME | {"state": "restored"}),
        (images.Images, VOLUME | {"state": "absent"}),
        (images.Images, VOLUME | {"state": "present", "size": "2M"}),
        (VmClones, clone("fast")),
        (rename.VmRenames, {"name": "web2", "to": "web3"}),
        (vms.RestoredVms, RESTORE),
    ],
)
def test_an_old_copy_is_not_taken_for_a_disk_that_no_definition_has(node, monkeypatch, kind, item):
    node.define("nas")
    node.storage["fast"].create("web2.disk0", MIB)
    monkeypatch.setattr(vms.RestoredVms, "open", lambda restored: restored.storage.open())
    monkeypatch.setattr(trash, "find_users", lambda *_nodes: trash.Users())
    monkeypatch.setattr(storage, "stale_volumes", lambda: set(node.storage["fast"].volumes().values()))
    assert "fast/web2.disk0 is only a copy from a migration" in node.refusal(kind, item)
    assert "web2.disk0" not in [one["name"] for one in trash.unused(OPTIONS)["detached"]]


def test_the_memory_of_snapshots_is_only_unused_when_its_vm_is_gone(node, monkeypatch):
    for vm in ("web1", "gone"):
        node.storage["fast"].create(f"{vm}.cairn-memory", MIB)
    monkeypatch.setattr(trash, "find_users", lambda *_nodes: trash.Users(vms={"web1"}))
    assert [one["name"] for one in trash.unused(OPTIONS)["detached"] if "memory" in one["name"]] == [
        "gone.cairn-memory"
    ]


def test_a_silent_pool_concerns_only_its_own_vms(node, tmp_path):
    node.define("fast")
    (tmp_path / "nas").rmdir()
    node.change(VmSnapshots, SNAPSHOT)
    node.storage.store("vms").put("cairn.vms", {"db1": definition(CAPABILITIES["nfs"], "nas/db1.disk0")})
    assert "nas is not available" in node.refusal(VmSnapshots, SNAPSHOT | {"vm": "db1", "state": "absent"})


def test_a_domain_on_a_silent_share_does_not_hang_the_others(monkeypatch):
    def stats(asked, _groups):
        if asked[0].name() == "far":
            back.wait()
        return [(one, {"block.count": 1, "block.0.name": "vda", "block.0.capacity": 7}) for one in asked]

    back, warnings, domains = Event(), [], domain.Domains({"uri": "test:///default"})
    monkeypatch.setattr(domain, "SIZES_SECONDS", 0.01)
    monkeypatch.setattr(domain, "warn", warnings.append)
    far, near = {"target": "vda", "place": places.place_of(CAPABILITIES["nfs"], "nas/a")}, {"target": "vda"}
    domains.live, domains.libvirt = {"far": {"disks": [far]}, "near": {"disks": [near]}}, binding()
    running = [SimpleNamespace(name=lambda name=name: name) for name in domains.live]
    wanted = [{"name": name, "disks": [{"size": "1G"}]} for name in domains.live]
    domains.add_sizes(SimpleNamespace(domainListGetStats=stats), running, wanted)
    back.set()
    assert (far.get("size"), near["size"], len(warnings)) == (None, 7, 1)


def test_a_volume_that_is_being_rolled_back_is_not_reported_as_missing(node):
    node.storage["nas"].create("web1.disk0.cairn-rollback", MIB)
    with closing(images.Images(dict(OPTIONS))) as listing, pytest.raises(ResourceError, match="is being rolled back"):
        listing.read([{"pool": "nas", "name": "web1.disk0"}])


@pytest.mark.parametrize("pool", ["nas", "lun"])
def test_without_ceph_an_image_of_a_vm_is_a_file(node, monkeypatch, tmp_path, pool):
    monkeypatch.setattr(base_images, "IMAGE_FILES", str(tmp_path / "images"))
    monkeypatch.setattr(image, "pool_of_images", lambda _finder: None)
    monkeypatch.setattr(image, "exists", lambda _finder, name: name in base_images.names_here())
    node.define(pool)
    wanted = {"name": "gold", "vm": "web1", "snapshot": "", "disk": ""}
    for mistake, said in (("name", "give a name"), ("snapshot", "no complete snapshot"), ("disk", "one of disk0")):
        assert said in node.refusal(image.MadeImages, wanted | {mistake: "../x"})
    if pool == "lun":
        node.homes["web1"] = "node2"
        assert "lun is a pool on a SAN, which has no snapshots" in node.refusal(image.MadeImages, wanted)
        node.homes.clear()
    node.change(image.MadeImages, wanted)
    subprocess.run(["qemu-img", "convert", tmp_path / "images/base.gold.ffffffff", tmp_path / "raw"], check=True)
    assert ((tmp_path / "raw").read_bytes()[:MIB], list_snapshots(node.storage)) == (OLD, {})
