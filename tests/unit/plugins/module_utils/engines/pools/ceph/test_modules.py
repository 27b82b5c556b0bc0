"""The modules for images, seeds and UEFI variables in Ceph; with a cluster see tests/integration/targets/rbd_image."""

from __future__ import annotations

import hashlib
import itertools

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations.claiming import on_behalf_of
from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations.stamps import Wish
from ansible_collections.cairn.hci.plugins.module_utils.cluster.volumes import secure_boot
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.ceph.pool import CephPool

from .librbd import Killed, Librbd

MIB = 1 << 20
DATA = b"first".ljust(2 * MIB, b"\0") + b"last".ljust(MIB, b"!")
BASE = {"name": "base", "size": "1MiB", "protected": ["s"]}


@pytest.fixture
def ceph(monkeypatch):
    return Librbd(monkeypatch)


@pytest.fixture
def run(ceph, run_module, tmp_path):
    (conf := tmp_path / "ceph.conf").touch()

    def call(module="rbd_image", **options):
        ceph.calls.clear()
        return run_module(module, conf=str(conf), **options)

    return call


@pytest.fixture
def change(run):
    """Predict a change, make it, and find nothing to do afterwards."""

    def call(module="rbd_image", **options):
        predicted, made = run(module, check_mode=True, **options), run(module, **options)
        assert made.get("changed"), made
        assert predicted["diff"] == made["diff"]
        assert run(module, **options).get("changed") is False
        return made

    return call


@pytest.fixture
def source(tmp_path):
    (file := tmp_path / "disk.raw").write_bytes(DATA)
    checksum = f"sha256:{hashlib.sha256(DATA).hexdigest()}"
    return {"name": "a", "source": str(file), "format": "raw", "checksum": checksum}


def test_the_life_of_an_image(ceph, change):
    change(name="a", size="1MiB", metadata={"x": "1", "y": "2"}, snapshots=["s"], features=["layering"])
    image = ceph.images["a"]
    assert (image.size, image.features, image.snapshots) == (MIB, 1, {"s": False})
    change(name="a", size="2MiB", metadata={"x": None}, protected=["s"], features=["layering", "exclusive-lock"])
    assert (image.size, image.features, image.snapshots, image.metadata) == (2 * MIB, 5, {"s": True}, {"y": "2"})
    change(name="a", snapshots=["t"], snapshots_absent=["s"])
    assert image.snapshots == {"t": False}
    change(name="a", state="absent", trash_delay=60)
    assert (ceph.images, ceph.trash) == ({}, {"a": (image, 60)})


def test_clones_come_after_their_parent(ceph, run, change):
    clones = [{"name": "a", "clone_of": "base@s", "size": "2MiB"}, {"name": "b", "clone_of": "base@s", "flatten": True}]
    change(images=[*clones, BASE])
    assert [(ceph.images[name].parent, ceph.images[name].size) for name in "ab"] == [
        (("base", "s"), 2 * MIB),
        (None, MIB),
    ]
    assert ceph.images["b"].metadata == {"cairn.clone_of": "vms/base@s"}
    assert "has the clones vms/a" in run(name="base", state="absent")["msg"]
    change(name="a", flatten=True)
    change(name="base", state="absent", trash=False)
    assert [image["name"] for image in run("rbd_image_info")["images"]] == ["a", "b"]
    assert not ceph.trash


def test_a_run_that_removes_an_original_frees_its_clones_if_they_fit(ceph, run, change, monkeypatch):
    def refuse_overfill(_pool, need, what):
        if need > room:
            raise ResourceError(f"{what} takes too much.")

    monkeypatch.setattr(CephPool, "refuse_overfill", refuse_overfill)
    ceph.add("web1.disk0", MIB, snapshots={"a": True, "b": True})
    clones = [ceph.add(f"{name}.disk0", MIB, parent=("web1.disk0", name)) for name in "ab"]
    with on_behalf_of(Wish()):
        room = MIB
        assert "vms/a.disk0, vms/b.disk0 independent takes too" in run(name="web1.disk0", state="absent")["msg"]
        assert (ceph.trash, all(one.parent for one in clones)) == ({}, True)
        room = 2 * MIB
        change(name="web1.disk0", state="absent")
    assert (list(ceph.trash), [one.parent for one in clones]) == (["web1.disk0"], [None, None])


def test_what_is_refused_changes_nothing(ceph, run):
    ceph.add("used", MIB, watchers=1)
    ceph.add("held.cairn-rollback", MIB)
    assert "in use by client.7 at 192.0.2.1" in run(name="used", state="absent")["msg"]
    assert "is being rolled back" in run(name="held", size="1MiB")["msg"]
    assert "Ceph has no pool 'other'" in run(name="a", pool="other", size="1MiB")["msg"]
    assert "vms/used@s does not exist" in run(name="a", clone_of="used@s")["msg"]
    assert sorted(ceph.images) == ["held.cairn-rollback", "used"]


def test_an_interrupted_import_never_looks_finished(ceph, run, source):
    options = source | {"size": "4MiB", "metadata": {"x": "1"}, "protected": ["s"]}
    for writes in itertools.count():
        ceph.images.clear()
        ceph.writes_left = writes
        try:
            assert run(**options)["changed"]
            break
        except Killed:
            ceph.writes_left = None
        assert "a" not in ceph.images or ceph.images["a"].data == DATA
        assert run(**options)["changed"]
        image, notes = ceph.images.pop("a"), {"x": "1", "cairn.source_checksum": source["checksum"]}
        assert (image.data, image.size, image.metadata, image.snapshots) == (DATA, 4 * MIB, notes, {"s": True})
        assert not ceph.images
    assert writes > 6


def test_an_import_of_another_run_is_awaited(ceph, run, source, monkeypatch):
    other = ceph.add("a.cairn-import", 3 * MIB, watchers=1, metadata={"cairn.source_checksum": source["checksum"]})
    monkeypatch.setattr("time.sleep", lambda _seconds: ceph.rename(None, "a.cairn-import", "a"))
    assert run(**source, protected=["s"])["changed"]
    assert (ceph.images, other.snapshots) == ({"a": other}, {"s": True})


@pytest.mark.parametrize(("left", "has_header"), [("a", False), ("a", True), ("a.cairn-import", True)])
@pytest.mark.parametrize("state", ["present", "absent"])
def test_what_an_interruption_has_left_goes(ceph, change, left, has_header, state):
    change(**BASE)
    half = ceph.add(left, MIB, has_header=has_header)
    change(name="a", clone_of="base@s", state=state)
    assert half not in ceph.images.values()
    assert (sorted(ceph.images), ceph.trash) == (["a", "base"] if state == "present" else ["base"], {})


def test_many_images_take_one_listing_and_their_headers(ceph, run, change):
    change(**BASE)
    images = [{"name": f"vm{number}.disk0", "clone_of": "base@s"} for number in range(50)]
    assert run(images=images)["changed"]
    assert (ceph.calls["list2"], ceph.calls["open"]) == (2, 50 + 2)
    assert not run(images=images)["changed"]
    assert ceph.calls == {"list2": 1, "header": 50, "open": 1}


def test_the_life_of_a_seed(ceph, run, change):
    seed = {"name": "web1.seed", "pool": "vms", "addresses": {"eth0": "192.0.2.9/24"}}
    change("cloud_init_seed", **seed, user_data={"hostname": "one"})
    assert ceph.calls == {"list2": 1, "header": 1}
    image = ceph.images["web1.seed"]
    change("cloud_init_seed", **seed, user_data={"hostname": "other"})
    assert (b'"other"' in image.data, image.size) == (True, MIB)
    assert sorted(image.metadata) == ["cairn.addresses", "cairn.sha256"]
    ceph.writes_left = 2
    with pytest.raises(Killed):
        run("cloud_init_seed", **seed, user_data={"hostname": "third"})
    assert "cairn.sha256" not in image.metadata
    ceph.writes_left = None
    change("cloud_init_seed", name="web1.seed", pool="vms", state="absent")
    assert ceph.trash == {"web1.seed": (image, 0)}


def test_certificates_are_not_written_under_a_vm(ceph, run, change, monkeypatch):
    monkeypatch.setattr(secure_boot, "with_certificates", lambda _data, _where: b"2023")
    image = ceph.add("dc1.nvram", 4, data=b"2011", watchers=1)
    assert not run("secure_boot_certificates", name="dc1.nvram")["changed"]
    image.watchers = 0
    change("secure_boot_certificates", name="dc1.nvram")
    assert image.data == b"2023"
