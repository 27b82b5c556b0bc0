"""From which snapshot a VM is cloned."""

from __future__ import annotations

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.snapshot import clone
from ansible_collections.cairn.hci.plugins.module_utils.snapshot.find import FoundVm

WANTED = {"name": "web5", "vm": "web1", "snapshot": None, "disks": [{"name": "disk0", "pool": "vms"}]}


class Clones(clone.VmClones):
    """Clones in a cluster whose only disk of web5, if there is any, has this parent."""

    parent = "vms/web1.disk0@clone-web5"

    def origin_of(self, _path: str) -> str:
        """Return that parent."""
        return self.parent


@pytest.mark.parametrize(
    ("snapshots", "begun", "name"),
    [
        ([], False, "clone-web5"),
        (["clone-web5"], False, "clone-web5-2"),
        (["clone-web5", "clone-web5-2"], False, "clone-web5-3"),
        (["clone-web5"], True, "clone-web5"),
    ],
)
def test_a_clone_does_not_get_the_data_of_an_earlier_one(
    monkeypatch: pytest.MonkeyPatch, snapshots: list[str], begun: bool, name: str
) -> None:
    monkeypatch.setattr(clone, "find_image", lambda _pools, path: path if begun else None)
    clones = Clones({"conf": "", "client": "", "timeout": 1, "pool": "vms", "nodes": []})
    clones.records = {"web1": [{"name": one} for one in snapshots]}
    clones.vms = {"web1": FoundVm("web1", "", ("vms/web1.disk0",))}
    assert clones.own_snapshot(WANTED) == name
