"""Files that are copied out of a guest's file system."""

from __future__ import annotations

from pathlib import Path

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.verbs.restore.files import Mounted, hand_over, look


def test_root_in_the_guest_does_not_become_root_here(tmp_path: Path) -> None:
    guest, target = tmp_path / "guest", tmp_path / "target"
    (guest / "home/sub").mkdir(parents=True)
    target.mkdir()
    shell = guest / "home/sub/sh"
    shell.write_text("#!/bin/sh")
    shell.chmod(0o6755)
    (guest / "home/link").symlink_to("/etc/shadow")
    Mounted(guest).copy("/home", target)
    Mounted(guest).copy("/home/sub/sh", target)
    assert [(target / name).stat().st_mode & 0o7777 for name in ("home/sub/sh", "sh")] == [0o755, 0o755]
    assert (target / "home/link").readlink() == Path("/etc/shadow")
    assert sorted(path.name for path in target.iterdir()) == ["home", "sh"]


def test_only_what_was_asked_for_reaches_the_folder(tmp_path: Path) -> None:
    """debugfs follows a name such as ../.bashrc in a folder of the guest."""
    staging, target = tmp_path / "staging", tmp_path / "target"
    (staging / "nginx").mkdir(parents=True)
    target.mkdir()
    (staging / ".bashrc").touch()
    hand_over(staging, "/etc/nginx", target)
    assert [path.name for path in target.iterdir()] == ["nginx"]
    hand_over(staging, "/", target)
    assert sorted(path.name for path in target.iterdir()) == ["disk", "nginx"]


def test_a_file_name_does_not_control_the_terminal(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    for name in ("\x1b[2J", "büro", "latin\udcfc"):
        (tmp_path / name).touch()
    look([Mounted(tmp_path)], "/", None)
    assert capsys.readouterr().out.splitlines() == [r"\x1b[2J", "büro", r"latin\udcfc"]
