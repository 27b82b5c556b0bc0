"""The snapshots that backups need, and leave."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup import job
from ansible_collections.cairn.hci.plugins.module_utils.verbs.snapshot.find import FoundVm

from ...engines.pools.fake import Pools
from .pool import finder_of


def test_a_clone_of_an_old_backups_snapshot_does_not_end_the_backups(monkeypatch: pytest.MonkeyPatch) -> None:
    kinds = {"backup-1": "backup", "backup-2": "backup", "mine": "manual", "backup-3": "backup"}

    def remove(_pools: None, _vm: str, names: list[str]) -> None:
        if "backup-1" in names:
            raise ResourceError("backup-1 has clones")
        for name in names:
            del kinds[name]

    def snapshots(_pools: None, _vms: list[str]) -> dict[str, list[dict[str, str]]]:
        return {"web1": [{"name": name, "kind": kind} for name, kind in kinds.items()]}

    monkeypatch.setattr(job, "remove_snapshots", remove)
    monkeypatch.setattr(job, "list_snapshots", snapshots)
    finder: Any = SimpleNamespace(storage=None)
    nothing: Any = None
    job.VmBackup(finder, nothing, nothing, nothing).tidy("web1", keep="backup-3")
    assert list(kinds) == ["backup-1", "mine", "backup-3"]


def test_a_disk_that_is_half_restored_has_no_backup() -> None:
    """Its missing parts would be zeros in a snapshot."""
    pools = Pools(vms={"web1.disk0": "a"})
    pools["vms"].objects["rbd_header.a"] = {"migration": b"..."}
    vm = FoundVm("web1", "", ("vms/web1.disk0",))
    finder = finder_of(pools, get=lambda _name: vm)
    nothing: Any = None
    restic: Any = SimpleNamespace(refuse_foreign=lambda *_given: None)
    with pytest.raises(ResourceError, match="still being copied"):
        job.VmBackup(finder, restic, SimpleNamespace(pool="vms", vms={}), nothing).run("web1", points=[])
