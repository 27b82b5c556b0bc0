"""The images that an XVA becomes are complete, or they don't exist."""

from __future__ import annotations

from contextlib import contextmanager, nullcontext
from types import SimpleNamespace

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.engines.image.appliance import read_machine
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.ceph import pool as ceph_pool
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.storage import Storage
from ansible_collections.cairn.hci.plugins.module_utils.verbs.imports import arrival
from ansible_collections.cairn.hci.plugins.module_utils.verbs.imports import xva as copying

from tests.unit.plugins.module_utils.engines.image.xvas import MIB, patchy, xva

DISKS = [patchy(0, 3, size=5 * MIB), patchy(2, size=3 * MIB)]


class Image(bytearray):
    def __init__(self, size):
        super().__init__(size)
        self.metadata = {}

    def write(self, data, offset):
        self[offset : offset + len(data)] = data

    def metadata_set(self, key, value):
        self.metadata[key] = value

    def list_snaps(self):
        return []

    def flush(self):
        """There is no cache."""


class Pools(dict):
    """One pool, with its images by name; also the binding."""

    cluster = None
    names = frozenset(["vms"])

    def __init__(self):
        super().__init__(vms={})
        errors = {"Error": LookupError, "ImageNotFound": KeyError}
        self.rbd = SimpleNamespace(
            RBD=lambda: self, Image=lambda pool, name, **_options: nullcontext(pool[name]), **errors
        )

    @contextmanager
    def explained(self, where):
        try:
            yield
        except KeyError as error:
            raise ResourceError(where) from error

    def await_owner(self, _pool, _image):
        """No image has one."""

    def images(self, pool):
        return self[pool]

    def config_list(self, _pool):
        return []

    def create(self, pool, name, size, **_options):
        assert name not in pool
        pool[name] = Image(size)

    def remove(self, pool, name):
        del pool[name]

    def rename(self, pool, old, new):
        pool[new] = pool.pop(old)


@pytest.fixture
def images(tmp_path, monkeypatch):
    monkeypatch.setattr(ceph_pool, "refuse_overfill", lambda *_what: None)
    (tmp_path / "a.xva").write_bytes(xva(DISKS, pauses=(1,)))
    found = arrival.ArrivingImages({"conf": "", "client": "", "timeout": 1, "machine": "web9", "xapi": None})
    disks = read_machine(str(tmp_path / "a.xva"))["disks"]
    found.wanted = [disk | {"name": f"web9.disk{n}", "pool": "vms", "offset": 0} for n, disk in enumerate(disks)]
    found.storage = Storage.over(Pools())
    return found


def copy(images, first=0):
    images.apply_all([(None, item, []) for item in images.wanted[first:]])
    return images.storage.ceph["vms"]


def test_what_a_killed_run_has_left_is_replaced(images, tmp_path):
    images.storage.ceph["vms"]["web9.disk0.cairn-import"] = b"x" * 5 * MIB
    found = copy(images)
    assert found == {"web9.disk0": DISKS[0], "web9.disk1": DISKS[1]}
    assert found["web9.disk1"].metadata == {arrival.SOURCE: f"{tmp_path}/a.xva@0/disk-1:{3 * MIB}"}


def test_a_disk_that_is_complete_is_not_copied_again(images):
    assert copy(images, first=1) == {"web9.disk1": DISKS[1]}


def test_a_fault_in_the_last_disk_leaves_no_image(images, tmp_path):
    (tmp_path / "a.xva").write_bytes(xva(DISKS)[:-3000])
    with pytest.raises(ResourceError, match="is truncated"):
        copy(images)
    assert not images.storage.ceph["vms"]


def test_the_copy_stops_before_ceph_is_full(images, monkeypatch):
    def refuse(_cluster, pool, need, what):
        if what.startswith("The next part"):
            raise ResourceError(f"{need} bytes in {pool}")

    monkeypatch.setattr(copying, "STRETCH", MIB)
    monkeypatch.setattr(ceph_pool, "refuse_overfill", refuse)
    with pytest.raises(ResourceError, match=f"{MIB} bytes in vms"):
        copy(images)
    assert not images.storage.ceph["vms"]
