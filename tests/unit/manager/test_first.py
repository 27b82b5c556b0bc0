"""The inventories with which people run site.yml on their laptops."""

from __future__ import annotations

from pathlib import Path

import pytest
from ansible_collections.cairn.hci.plugins.plugin_utils.common.archive import pack
from cairn.errors import Conflict
from cairn.models import ChangeState, Edit, Role, User
from cairn.server.changes.progress import describe
from cairn.server.inventory import Inventory, first
from cairn.server.inventory.first import adopt


def test_the_manager_follows_a_laptop_until_somebody_changes_the_inventory_here(
    inventory: Inventory, tmp_path: Path
) -> None:
    hosts = tmp_path / "laptop/hosts"
    hosts.write_text(hosts.read_text().replace("vm_memory: 4GiB", "vm_memory: 8GiB"))
    adopt(inventory.settings, hosts.parent, "alice")
    assert inventory.declared().vms["db1"]["vm_memory"] == "8GiB"
    assert [(change.author, change.edits[0].settings) for change in inventory.log("db1")] == [
        ("alice", {"vm_memory": "8GiB"})
    ]
    user, base = User(name="bob", role=Role.CHANGE), inventory.head()
    commit = inventory.commit([Edit(host="db1", settings={"vm_memory": "16GiB"})], "", user, base)
    inventory.advance(commit, base, "change 1", user)
    with pytest.raises(Conflict):
        adopt(inventory.settings, hosts.parent, "alice")
    assert inventory.declared().vms["db1"]["vm_memory"] == "16GiB"
    adopt(inventory.settings, hosts.parent, "alice", "digest", "undo")
    assert inventory.declared().vms["db1"]["vm_memory"] == "8GiB"
    adopt(inventory.settings, hosts.parent, "alice")


@pytest.mark.parametrize(("flags", "state"), [(["applied"], ChangeState.APPLIED), ([], ChangeState.READY)])
def test_what_a_whole_run_brings_is_applied(
    inventory: Inventory, tmp_path: Path, flags: list[str], state: ChangeState
) -> None:
    hosts = tmp_path / "laptop/hosts"
    hosts.write_text(hosts.read_text().replace("vm_memory: 4GiB", "vm_memory: 8GiB"))
    adopt(inventory.settings, hosts.parent, "alice", "digest", *flags)
    inventory.notice_pushes()
    assert [describe(one, None, None, reverted=False).state for one in inventory.history.list()] == [state]


@pytest.mark.parametrize(
    ("more", "refusal"),
    [({"notes/\u00e4.txt": b"\xe4"}, ""), ({"../beside": b""}, "outside the inventory's folder")],
)
def test_an_archive_is_committed_or_refused_and_leaves_nothing(inventory, tmp_path, monkeypatch, more, refusal):
    hosts = (tmp_path / "laptop/hosts").read_bytes().replace(b"vm_memory: 4GiB", b"vm_memory: 8GiB")
    archive = tmp_path / "incoming/inventory.tar"
    archive.parent.mkdir()
    archive.write_bytes(pack({"hosts": hosts} | more))
    monkeypatch.setattr(first, "load", lambda: inventory.settings)
    monkeypatch.setattr("sys.argv", ["first", str(archive), "alice", "digest"])
    said = first.main()
    assert refusal in said if refusal else said is None
    assert inventory.declared().vms["db1"]["vm_memory"] == ("4GiB" if refusal else "8GiB")
    assert list(archive.parent.iterdir()) == []
