"""Whether the OSDs of a node are left alone: only if all run, now and after the next boot."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base import command
from ansible_collections.cairn.hci.plugins.module_utils.engines.osd.create import all_run

RAW, LVM = {"id": 0, "osd_uuid": "a"}, {"id": 1, "osd_uuid": "b"}
STATES = {
    "ceph-osd@0": {"running": True, "enabled": True},
    "ceph-volume@lvm-0-a": {"running": False, "enabled": False},
    "ceph-osd@1": {"running": True, "enabled": False},
    "ceph-volume@lvm-1-b": {"running": False, "enabled": True},
}


@pytest.mark.parametrize(
    ("changes", "run"),
    [
        ({}, True),
        ({"ceph-osd@0": {"running": False, "enabled": True}}, False),
        ({"ceph-osd@0": {"running": True, "enabled": False}}, False),
        ({"ceph-volume@lvm-1-b": {"running": False, "enabled": False}}, False),
    ],
    ids=["all run", "one is stopped", "one will not start at boot", "one on LVM will not start at boot"],
)
def test_osds_that_run(monkeypatch: pytest.MonkeyPatch, changes: dict[str, Any], run: bool) -> None:
    monkeypatch.setattr(command, "unit_states", lambda *names, **_: {name: (STATES | changes)[name] for name in names})
    assert all_run([RAW, LVM]) is run
