"""The data of former OSDs is overwritten, on files that stand for disks."""

from __future__ import annotations

from pathlib import Path

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.engines.osd.daemon import CephOsdDaemon
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.ceph.report import CONNECTION
from ansible_collections.cairn.hci.plugins.plugin_utils.verbs.osds import erasure

DISK = b"label".ljust(4096) + b"secret" * 100_000
WANTED = {"id": 3, "running": None, "wipe": "nothing", "overwrite": True, "state": "present"}
RUNNING = {"id": 3, "running": True}


@pytest.fixture
def node(tmp_path):
    """osd.3 has moved from the disk `old` to `new`. osd.4 was removed with wipe=false."""
    found = CephOsdDaemon(CONNECTION)
    found.known = {"new": {"id": 3, "up": True}}
    for name, ident in (("old", 3), ("new", 3), ("other", 4)):
        (tmp_path / name).write_bytes(DISK)
        found.parts.append(
            {"id": ident, "uuid": name, "disk": str(tmp_path / name), "volume": None, "encrypted": False}
        )
    return found


def test_only_the_former_disk_is_overwritten_and_only_once(node, tmp_path):
    changes = node.plan(RUNNING, WANTED)
    assert [change.before for change in changes] == [[str(tmp_path / "old")]]
    node.apply_all([(RUNNING, WANTED, changes)])
    old, new, other = (Path(part["disk"]).read_bytes() for part in node.parts)
    assert (old[:4096], b"secret" in old, len(old)) == (DISK[:4096], False, len(DISK))
    assert new == other == DISK
    assert (node.plan(RUNNING, WANTED), node.warnings) == ([], [])


def test_a_disk_that_fails_is_named(node, tmp_path):
    (tmp_path / "old").unlink()
    node.apply_all([(RUNNING, WANTED, node.plan(RUNNING, WANTED))])
    assert [warning.split(" (")[0] for warning in node.warnings] == [f"{tmp_path}/old can't be erased"]


def test_a_dead_disk_is_named():
    said = erasure([3, 4, 5], {"node1": [{"id": 3, "data": ["/dev/sda"]}, {"id": 4, "data": []}]})
    assert "on /dev/sda of node1." in said
    assert "dead or gone: the disk of osd.4, osd.5." in said
