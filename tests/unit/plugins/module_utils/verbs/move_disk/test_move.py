"""Which disks of a VM move."""

from __future__ import annotations

from contextlib import nullcontext
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.names import DEFINITION, RECORD
from ansible_collections.cairn.hci.plugins.module_utils.verbs.move_disk import definition
from ansible_collections.cairn.hci.plugins.module_utils.verbs.move_disk.move import DiskPlaces

WANTED: dict[str, Any] = {"name": "web1", "disks": [{"name": "disk0", "pool": "fast", "image": "web1.disk0"}]}


def disk(name: str = "disk0", **place: str) -> dict[str, Any]:
    return {"name": name, "target": "vda", **place}


def vm(*disks: dict[str, Any], **changes: Any) -> dict[str, Any]:
    return {"name": "web1", "running": True, "disks": list(disks), "snapshots": [], "moving": False} | changes


def plan(current: dict[str, Any] | None) -> list[tuple[str, Any, Any, str]]:
    """The changes of the VM."""
    resource = DiskPlaces({"conf": "", "client": "", "timeout": 1, "pool": "vms", "nodes": []})
    return [(one.field, one.before, one.after, one.action) for one in resource.plan(current, WANTED)]


@pytest.mark.parametrize(
    ("current", "changes"),
    [
        (None, []),
        (vm(), []),
        (vm(disk(pool="fast", image="web1.disk0")), []),
        (vm(disk(pool="vms", image="web1.disk0")), [("disks.disk0", "vms/web1.disk0", "fast/web1.disk0", "move")]),
        # Others have created it, without our names.
        (vm(disk("vda", file="/srv/a.qcow2")), [("disks.disk0", "/srv/a.qcow2", "fast/web1.disk0", "move")]),
    ],
)
def test_the_plan(current: dict[str, Any] | None, changes: list[tuple[str, Any, Any, str]]) -> None:
    assert plan(current) == changes


def test_a_snapshot_that_somebody_took_is_not_lost() -> None:
    old = disk(pool="vms", image="web1.disk0")
    with pytest.raises(ResourceError, match="its snapshot before-upgrade would be lost: stop the VM"):
        plan(vm(old, snapshots=["before-upgrade"]))
    assert len(plan(vm(old, snapshots=["before-upgrade"], running=False))) == 1


def test_snapshots_only_follow_the_disk_that_has_moved() -> None:
    notes = {RECORD: '["vms/a.data", "vms/a.data2"]', DEFINITION: "<source name='vms/a.data'/>"}
    image = SimpleNamespace(notes=notes.copy, set_note=notes.__setitem__)
    storage: Any = SimpleNamespace(volume=lambda _path: nullcontext(image), exists=bool)
    definition.correct_records(storage, "fast/a.data", "vms/a.data", "fast/a.data")
    assert list(notes.values()) == ['["fast/a.data", "vms/a.data2"]', "<source name='fast/a.data'/>"]
