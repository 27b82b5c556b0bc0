"""The copies of the inventory on the nodes. A folder stands for each node, and real git and sh work in it."""

from __future__ import annotations

import shutil
from pathlib import Path

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.plugin_utils.bootstrap import copies as laptop
from ansible_collections.cairn.hci.plugins.plugin_utils.bootstrap.login import Login
from cairn.server.inventory import copies
from cairn.server.inventory.copies import Copies
from cairn.server.inventory.first import adopt
from cairn.server.settings import Settings

from .conftest import FakeSsh

SSH = """#!/bin/sh
while [ "$1" != -- ]; do shift; done
cd "{room}/${{2#root@}}" 2>/dev/null || exit 255
exec sh -c "$3"
"""


class Manager:
    """A manager with the nodes a and b."""

    def __init__(self, room: Path, name: str) -> None:
        """It has no inventory yet."""
        self.settings = Settings(home=room / name, nodes=room / "nodes", copies=Path("copies"))
        self.copies, self.source = Copies(self.settings), room / "laptop"

    def commit(self, text: str) -> str:
        """Change the inventory, and copy it to the nodes."""
        (self.source / "hosts").write_text(text)
        adopt(self.settings, self.source)
        self.copies.spread()
        return self.copies.git.head()


@pytest.fixture
def room(tmp_path: Path, fake_ssh: FakeSsh, monkeypatch: pytest.MonkeyPatch) -> Path:
    """The folder with the nodes."""
    for name in ("a", "b", "laptop"):
        (tmp_path / name).mkdir()
    (tmp_path / "nodes").write_text("a\nb\n")
    fake_ssh(SSH.format(room=tmp_path))
    monkeypatch.setattr(laptop, "FOLDER", "copies")
    return tmp_path


def restore(node: str, folder: Path) -> str:
    """Return the inventory that a laptop gets from a node."""
    laptop.check_out(Login(node), laptop.newest_copy(Login(node)), folder)
    return (folder / "hosts").read_text()


def test_both_sides_agree_on_the_place() -> None:
    assert str(Settings().copies) == laptop.FOLDER


def test_each_node_keeps_the_newest_copies_for_root_only(room: Path) -> None:
    manager = Manager(room, "manager")
    for number in range(12):
        manager.commit(f"version {number}")
    assert [restore(node, room / f"from-{node}") for node in "ab"] == ["version 11"] * 2
    assert [path.stat().st_mode & 0o777 for path in (room / "a/copies").iterdir()] == [0o600] * copies.KEPT


def test_a_node_that_was_away_catches_up(room: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(copies, "RETRY", 0)
    manager = Manager(room, "manager")
    manager.commit("old")
    (room / "b").rename(room / "off")
    manager.commit("new")
    (room / "off").rename(room / "b")
    assert laptop.newest_copy(Login("a")) > laptop.newest_copy(Login("b"))
    manager.copies.spread()
    assert restore("b", room / "restored") == "new"


def test_a_manager_from_an_old_backup_pushes_out_nothing_newer(room: Path) -> None:
    manager = Manager(room, "manager")
    manager.commit("old")
    shutil.copytree(room / "manager", room / "backup")
    manager.commit("new")
    Manager(room, "backup").copies.spread()
    assert restore("a", room / "restored") == "new"


def test_a_new_manager_continues_the_history_past_a_damaged_copy(room: Path) -> None:
    last = Manager(room, "lost").commit("old")
    next((room / "b/copies").iterdir()).write_text("damaged")
    manager = Manager(room, "manager")
    assert manager.copies.git.contains(manager.commit("new"), last)


def test_a_restore_overwrites_nothing(room: Path) -> None:
    Manager(room, "manager").commit("theirs")
    (room / "laptop/hosts").write_text("mine")
    with pytest.raises(ResourceError, match="has another inventory"):
        restore("a", room / "laptop")
    assert (room / "laptop/hosts").read_text() == "mine"
