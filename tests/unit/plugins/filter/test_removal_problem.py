"""One sentence for a VM whose disks can't go to the trash."""

from __future__ import annotations

from ansible_collections.cairn.hci.plugins.filter.vms import removal_problem


def test_clones_are_no_obstacle() -> None:
    assert removal_problem([{"name": "web1.disk0", "children": {"clone-web5": ["vms/web5.disk0"]}}]) == ""


def test_a_disk_that_is_still_being_restored():
    disks = [{"name": "web1.disk0"}, {"name": "old.app3.disk0", "fetching": True}]
    assert removal_problem(disks).startswith("old.app3 can't be removed with its disks while they are still being")
