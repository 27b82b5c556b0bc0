"""The command line and the API, for a VM that the cluster has and the inventory lacks."""

from __future__ import annotations

import pytest
from cairn.cli import vm
from cairn.client import Cairn
from cairn.errors import Conflict

from ..changes.test_protection import NOTES
from .conftest import IMPORTED, Desk


@pytest.fixture
def cairn(desk: Desk, monkeypatch: pytest.MonkeyPatch) -> Cairn:
    desk.imported("new9")
    client = Cairn("https://cairn")
    desk.client.base_url = client.http.base_url
    client.http = desk.client
    monkeypatch.setattr(vm, "connect", lambda: client)
    return client


def test_stop_and_declare(cairn: Cairn, desk: Desk, capsys: pytest.CaptureFixture[str]) -> None:
    assert vm.stop(["new9"], wait=False).answers == {"vms": ["new9"], "power": "stopped"}
    assert "cairn vm declare new9" in " ".join(capsys.readouterr().err.split())
    assert "new9" not in desk.parts.inventory.declared().vms
    vm.declare("new9", yes=True, wait=False)
    assert "new9" in desk.parts.inventory.declared().vms
    with pytest.raises(Conflict):
        cairn.declaration("new9")


def test_remove(cairn: Cairn, desk: Desk) -> None:
    vm.remove(["new9"], delete_disks=True, yes=True, wait=False)
    removed, added = cairn.changes()[:2]
    assert (added.edits[0].new, removed.edits[0].remove) == (True, True)
    assert removed.edits[0].settings == {"vm_delete_disks": True}
    assert "new9" not in desk.parts.inventory.declared().vms


@pytest.mark.usefixtures("cairn")
def test_an_imported_vm_is_declared_with_its_tags_and_notes(desk: Desk) -> None:
    labels = {"vm_tags": ["prod"], "vm_notes": NOTES}
    desk.imported("new8", IMPORTED | labels)
    vm.declare("new8", yes=True, wait=False)
    assert labels.items() <= desk.parts.inventory.declared().vms["new8"].items()
