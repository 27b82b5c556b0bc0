"""Which disks can be rolled back, renamed and backed up."""

from __future__ import annotations

from contextlib import nullcontext
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.verbs.snapshot import rollback
from ansible_collections.cairn.hci.plugins.module_utils.verbs.snapshot.find import FoundVm

from .....ceph import rbd
from ...engines.pools.fake import Pools


def test_a_disk_that_still_needs_its_backup_keeps_its_name() -> None:
    pools: Any = Pools(vms={"web1.disk0": "a", "web1.disk1": "b"})
    pools["vms"].objects = {"rbd_header.a": {"size": b""}, "rbd_header.b": {"migration": b"..."}}
    with pytest.raises(ResourceError, match="disk1 is still being copied"):
        rollback.refuse_used(pools.storage, ["vms/web1.disk0", "vms/web1.disk1"])


@pytest.mark.parametrize(("state", "features", "rebuilt"), [(1, 61, True), (0, 61, False), (1, 5, False)])
def test_a_second_cluster_gets_all_that_a_rollback_has_changed(
    monkeypatch: pytest.MonkeyPatch, state: int, features: int, rebuilt: bool
) -> None:
    did: list[str] = []
    image = SimpleNamespace(
        metadata_set=lambda key, _value: did.append(key),
        rollback_to_snap=did.append,
        mirror_image_get_info=lambda: {"state": state},
        features=lambda: features,
        rebuild_object_map=lambda: did.append("map"),
    )
    monkeypatch.setattr(rbd, "Image", lambda *_image, **_options: nullcontext(image), raising=False)
    rollback.return_image(Pools(rbd, vms={}).storage, "vms/web1.disk0", "good")
    assert did == [rollback.ROLLED_BACK, "good", *(["map"] if rebuilt else [])]


def test_a_detached_disk_is_saved_before_it_is_rolled_back(monkeypatch: pytest.MonkeyPatch) -> None:
    disks = ["vms/web1.disk0", "vms/web1.disk1"]
    saved: list[str] = []
    pools = Pools(vms={"web1.disk0": "a", "web1.disk1": "b"})
    finder: Any = SimpleNamespace(storage=pools.storage, store=pools.storage.store("vms"), find=lambda _names: {})
    finder.get = lambda name: FoundVm(name, "", (disks[0],))
    monkeypatch.setattr(rollback, "take", lambda _finder, vm, _name, **_notes: saved.extend(vm.images))
    for step in ("refuse_used", "rename_image", "turn", "return_image", "let_start"):
        monkeypatch.setattr(rollback, step, lambda *_given: None)
    snapshot = {"vm": "web1", "name": "good", "disks": disks}
    rollback.Rollback(finder, {"by": ""}, [snapshot]).run()
    assert saved == disks
