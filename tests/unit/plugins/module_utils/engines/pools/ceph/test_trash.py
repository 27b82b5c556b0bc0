"""An image goes to the trash without the snapshots of backups, and with all others."""

from __future__ import annotations

import json
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.ceph.trash import move_to_trash
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.names import DEFINITION, HELD, RECORD

from ......ceph import Opened, rbd
from ..fake import Pools

NIGHTLY = "backup-20260301T220500"


class Image(Opened):
    def __init__(self, *snapshots: str, kind: str | None = None) -> None:
        self.snapshots, self.protected = list(snapshots), False
        self.children: list[dict[str, Any]] = []
        record = json.dumps({"kind": kind, "disks": ["vms/web1.disk0", "vms/web1.disk1", "vms/gone", "gone/gone"]})
        self.notes = {RECORD + NIGHTLY: record, DEFINITION + NIGHTLY: "<domain/>"} if kind else {}
        self.metadata_list, self.metadata_remove = self.notes.items, self.notes.pop
        self.remove_snap = self.snapshots.remove

    def list_snaps(self) -> list[dict[str, str]]:
        return [{"name": name} for name in self.snapshots]

    def is_protected_snap(self, name: str) -> bool:
        if name not in self.snapshots:
            raise rbd.ImageNotFound(name)
        return self.protected

    def set_snap(self, _name: str | None) -> None:
        """All snapshots have the same clones."""

    def list_children2(self) -> list[dict[str, Any]]:
        return self.children


def trash(name: str, images: dict[str, Image]) -> Image:
    """Move one of the images to the trash, and return it."""
    moved: list[Image] = []

    def image(_ioctx: Any, wanted: str) -> Image:
        if wanted not in images:
            raise rbd.ImageNotFound(wanted)
        return images[wanted]

    api = SimpleNamespace(trash_move=lambda _ioctx, one, _delay: moved.append(images.pop(one)))
    binding = SimpleNamespace(Image=image, RBD=lambda: api, Error=rbd.Error, ImageNotFound=rbd.ImageNotFound)
    pools: Any = Pools(binding, vms={})
    move_to_trash(pools, "vms", name)
    return moved[0]


@pytest.mark.parametrize("name", ["web1.disk0", "web1.disk0" + HELD])
def test_the_first_disk_takes_the_backups_snapshot_from_the_disks_that_stay(name: str) -> None:
    images = {name: Image(NIGHTLY, "mine", kind="backup"), "web1.disk1": Image(NIGHTLY, "mine")}
    first = trash(name, images)
    assert (first.snapshots, first.notes, images["web1.disk1"].snapshots) == (["mine"], {}, ["mine"])


def test_another_disk_needs_no_record() -> None:
    others = ["backup-before-upgrade", "backup-2026031T220500", NIGHTLY + "-mine"]
    assert trash("web1.disk1", {"web1.disk1": Image(NIGHTLY, *others)}).snapshots == others


def test_a_copy_leaves_the_snapshots_of_its_original() -> None:
    images = {"copy.disk0": Image(NIGHTLY, kind="backup"), "web1.disk1": Image(NIGHTLY)}
    assert trash("copy.disk0", images).snapshots == []
    assert images["web1.disk1"].snapshots == [NIGHTLY]


@pytest.mark.parametrize("why", ["manual", "protected", "cloned"])
def test_a_snapshot_that_somebody_wants_stays(why: str) -> None:
    image = Image(NIGHTLY, kind="manual" if why == "manual" else "backup")
    image.protected = why == "protected"
    image.children = [{"pool": "vms", "image": "clone", "trash": False}] * (why == "cloned")
    assert trash("web1.disk0", {"web1.disk0": image}).snapshots == [NIGHTLY]
    assert len(image.notes) == 2
