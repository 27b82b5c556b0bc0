"""One sentence for a VM that has clones."""

from __future__ import annotations

from ansible_collections.cairn.hci.plugins.filter.vms import clone_problem


def test_one_sentence_for_all_disks() -> None:
    disks = [
        {"name": "web1.disk0", "children": {"daily": [], "clone-web5": ["vms/web5.disk0"]}},
        {"name": "web1.disk1", "children": {"clone-web5": ["vms/web5.disk1"]}},
    ]
    assert clone_problem(disks) == (
        "web1 can't be removed while these clones need its data: vms/web5.disk0, vms/web5.disk1; remove them first, or "
        "run 'rbd flatten' for each of them on a monitor."
    )


def test_no_clones() -> None:
    assert clone_problem([{"name": "web1.disk0"}, {"name": "web1.disk1", "children": {"daily": []}}]) == ""
