"""Replacing the disks of a VM, and what is left if that fails or is interrupted."""

from __future__ import annotations

from contextlib import nullcontext
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations import identities
from ansible_collections.cairn.hci.plugins.module_utils.cluster.sites.record import read_side, record_text
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.names import HELD
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.storage import Storage
from ansible_collections.cairn.hci.plugins.module_utils.verbs.restore import fetch, vms
from ansible_collections.cairn.hci.plugins.module_utils.verbs.second_cluster.restored import keep_owner

from .....ceph import Ioctx

# In the order in which they are made.
DISKS = ("disk1", "disk0")
WANTED = {"name": "web1", "vm": "web1", "backup": "new", "over": True}
# An image without snapshots.
PLAIN = SimpleNamespace(metadata_list=list, list_snaps=list)


class Pools(dict[str, Ioctx]):
    """A pool with images; each has the backup that it comes from. It is its own binding."""

    def __init__(self) -> None:
        super().__init__(vms=Ioctx())
        self.there = {"web1.disk0": "old", "web1.disk1": "old"}
        self.trash: list[str] = []
        self.cluster = None
        self.names = {"vms"}
        self.rbd = SimpleNamespace(RBD=lambda: self, Image=lambda _ioctx, _name: nullcontext(PLAIN))

    def images(self, _pool: str) -> dict[str, str]:
        return dict(self.there)

    def explained(self, _where: str) -> Any:
        return nullcontext()

    def rename(self, _ioctx: None, src: str, dest: str) -> None:
        assert dest not in self.there
        self.there[dest] = self.there.pop(src)

    def trash_move(self, _ioctx: None, name: str, _delay: int) -> None:
        self.trash.append(self.there.pop(name))

    def remove(self, _ioctx: None, name: str) -> None:
        del self.there[name]


class Restore(vms.RestoredVms):
    """The resource, with `fault` when the first disk is made."""

    def __init__(self, pools: Any, monkeypatch: pytest.MonkeyPatch) -> None:
        super().__init__({"conf": "ceph.conf", "client": "client.admin", "timeout": 5})
        self.storage, self.home, self.fault = Storage.over(pools), "vms", None
        self.disks = {"web1": [{"image": f"vms/web1.{disk}", "folder": disk, "bytes": 1} for disk in DISKS]}
        self.records = {"web1": identities.new()}
        for name, fake in {
            "prepare_image": self.prepare,
            "made_from": lambda _storage, path: pools.there[path.partition("/")[2]],
            "check_unused": lambda _pools, _path: None,
            "write_record": lambda _ioctx, _path, _record: None,
        }.items():
            monkeypatch.setattr(fetch, name, fake)
        monkeypatch.setattr(vms, "run", lambda *_words: "")

    fault: BaseException | None

    def prepare(self, storage: Any, _home: str, path: str, record: dict[str, Any], _notes: Any) -> None:
        if path == "vms/web1.disk0" and self.fault:
            raise self.fault
        storage.ceph.there[path.partition("/")[2]] = record["backup"]


def test_a_vm_keeps_its_disks_if_the_backup_cannot_be_read(monkeypatch: pytest.MonkeyPatch) -> None:
    pools = Pools()
    restore = Restore(pools, monkeypatch)
    restore.fault = ResourceError("the repository does not answer")
    with pytest.raises(ResourceError, match="does not answer"):
        restore.apply(None, WANTED, [])
    assert (pools.there, pools.trash) == ({"web1.disk0": "old", "web1.disk1": "old"}, [])


def test_nothing_takes_the_place_of_disks_that_are_half_replaced(monkeypatch: pytest.MonkeyPatch) -> None:
    pools = Pools()
    restore = Restore(pools, monkeypatch)
    restore.fault = KeyboardInterrupt()
    with pytest.raises(KeyboardInterrupt):
        restore.apply(None, WANTED, [])
    # rbd_image refuses to create an image while there is one of this name.
    assert pools.there[f"web1.disk0{HELD}"] == "old"
    with pytest.raises(ResourceError, match="run that playbook again"):
        restore.apply(None, WANTED | {"over": False}, [])
    restore.fault = None
    restore.apply(None, WANTED, [])
    assert (pools.there, pools.trash) == ({"web1.disk0": "new", "web1.disk1": "new"}, ["old", "old"])


@pytest.mark.parametrize("name", ["web1.disk1", f"web1.disk1{HELD}"])
def test_a_disk_is_replaced_in_the_pool_that_has_it(name: str) -> None:
    disks = [{"name": disk, "folder": disk, "size": 1, "chunks": []} for disk in reversed(DISKS)]
    given = ({"disks": disks, "chunk": 1}, WANTED | {"disks": None}, "vms")
    found = vms.disks_to_make(*given, ["vms/web1.disk0", f"bulk/{name}", "fast/web10.disk0"])
    assert [disk["image"] for disk in found] == ["bulk/web1.disk1", "vms/web1.disk0"]
    with pytest.raises(ResourceError, match="in the pools bulk and vms"):
        vms.disks_to_make(*given, ["vms/web1.disk1", f"bulk/{name}"])


def encoded(text: str) -> bytes:
    """Encode a string as Ceph does."""
    return len(text).to_bytes(4, "little") + text.encode()


def test_a_mirrored_vm_still_belongs_to_this_cluster(monkeypatch: pytest.MonkeyPatch) -> None:
    pools = Pools()
    restore = Restore(pools, monkeypatch)
    names, pool = ["web1.disk0", "web1.disk1"], pools["vms"]
    old = {"features": bytes(8), "metadata_cairn.mirror": record_text("web1", "east", 3, names).encode()}
    pool.objects = {f"rbd_header.{name}": dict(old) for name in names}
    pool.objects["rbd_directory"] = {f"name_{name}{HELD}": encoded(name) for name in names}
    for name in names:
        pool.objects["rbd_directory"][f"name_{name}"] = encoded(f"new-{name}")
        pool.objects[f"rbd_header.new-{name}"] = {"features": bytes(8)}

    def opened(path: str) -> Any:
        header = pool.objects[f"rbd_header.new-{path.partition('/')[2]}"]

        def put(key: str, text: str) -> None:
            header[f"metadata_{key}"] = text.encode()

        return nullcontext(SimpleNamespace(set_note=put))

    monkeypatch.setattr(restore.storage, "volume", opened)
    keep_owner(restore.storage, "vms", "web1", restore.images(WANTED))
    # The old disks have gone to the trash.
    pool.objects["rbd_directory"] = {f"name_{name}": encoded(f"new-{name}") for name in names}
    assert {(disk.site, disk.term) for disk in read_side(pool)["web1"]} == {("east", 3)}
