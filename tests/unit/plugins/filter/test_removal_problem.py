"""One sentence for a VM whose disks can't go to the trash."""

from __future__ import annotations

from ansible_collections.cairn.hci.plugins.filter.vms import removal_problem


def test_one_sentence_for_all_disks() -> None:
    disks = [
        {"name": "web1.disk0", "children": {"daily": [], "clone-web5": ["vms/web5.disk0"]}},
        {"name": "web1.disk1", "children": {"clone-web5": ["vms/web5.disk1"]}},
    ]
    assert removal_problem(disks) == (
        "web1 can't be removed while these clones need its data: vms/web5.disk0, vms/web5.disk1; remove them first, or "
        "run 'rbd flatten' for each of them on a monitor."
    )


def test_no_clones() -> None:
    assert removal_problem([{"name": "web1.disk0"}, {"name": "web1.disk1", "children": {"daily": []}}]) == ""


def test_a_disk_that_is_still_being_restored():
    disks = [{"name": "web1.disk0"}, {"name": "old.app3.disk0", "fetching": True}]
    assert removal_problem(disks).startswith("old.app3 can't be removed with its disks while they are still being")
