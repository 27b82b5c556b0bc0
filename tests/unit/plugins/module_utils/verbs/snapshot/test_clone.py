"""From which snapshot a VM is cloned."""

from __future__ import annotations

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.verbs.snapshot import clone

WANTED = {"name": "web5", "vm": "web1", "snapshot": None, "disks": [{"name": "disk0", "pool": "vms"}]}


@pytest.mark.parametrize(
    ("snapshots", "name"),
    [([], "clone-web5"), (["clone-web5"], "clone-web5-2"), (["clone-web5", "clone-web5-2"], "clone-web5-3")],
)
def test_a_clone_does_not_get_the_data_of_an_earlier_one(snapshots: list[str], name: str) -> None:
    clones = clone.VmClones({"conf": "", "client": "", "timeout": 1, "pool": "vms", "nodes": []})
    clones.records = {"web1": [{"name": one} for one in snapshots]}
    assert clones.own_snapshot(WANTED) == name
