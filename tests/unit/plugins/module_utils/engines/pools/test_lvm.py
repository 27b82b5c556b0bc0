"""What the pools on LVM share: names, notes in tags, and commands that hang. A lab runs the contract on real LVM."""

from __future__ import annotations

import os
import re

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base import command
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.lvm import group, names
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.lvm.pool import writers
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.pool import PoolSilent
from hypothesis import given
from hypothesis import strategies as st


@pytest.mark.parametrize(
    ("name", "device"),
    [
        ("db_1.disk0", "/dev/cairn-a-b/db_1.disk0"),
        ("snapshots.disk0", "/dev/cairn-a-b/s+napshots.disk0"),
        ("pvmove_tmeta.x_rimage", "/dev/cairn-a-b/p+vmove_+tmeta.x_+rimage"),
    ],
)
def test_a_device_tells_its_volume_and_has_no_word_that_lvm_reserves(name: str, device: str) -> None:
    assert (names.device_of("a-b", name), names.volume_at(device)) == (device, f"a-b/{name}")


@pytest.mark.parametrize("device", ["/dev/vg/root", "/dev/cairn-a/+pool", "/dev/cairn-a/b/c", "/dev/sda"])
def test_other_devices_are_no_volumes(device: str) -> None:
    assert names.volume_at(device) is None


@pytest.mark.parametrize("name", ["", "-a", "a+", "a/b", "ü", "a-" * 40])
def test_a_name_that_lvm_can_not_have_is_refused(name: str) -> None:
    with pytest.raises(ResourceError, match=r"use only letters|shorten it by 13 characters"):
        names.check_name("fast", name)


@given(st.dictionaries(st.text(), st.text() | st.binary(min_size=2000, max_size=3000).map(bytes.hex), max_size=3))
def test_any_notes_fit_into_tags_in_any_order(notes: dict[str, str]) -> None:
    tags = names.note_tags(notes)
    assert all(re.fullmatch(r"[A-Za-z0-9_+.\-/=!:&#]{1,1024}", tag) for tag in tags)
    assert names.notes_in(["backup", *reversed(tags)], "a/b") == notes


def test_damaged_notes_are_not_taken_for_none() -> None:
    tags = names.note_tags({"a": os.urandom(2000).hex()})
    with pytest.raises(ResourceError, match=r"a/b: its tags .* are damaged"):
        names.notes_in(tags[:-1], "a/b")


def test_a_change_that_hangs_goes_on_and_keeps_its_lock(tmp_path, monkeypatch) -> None:
    monkeypatch.setattr(group, "LOCKS", tmp_path)
    os.mkfifo(device := tmp_path / "device")
    with group.locked("a") as lock, pytest.raises(PoolSilent, match="cat has not ended"):
        group.run("cat", str(device), seconds=0.05, lock=lock)
    with pytest.raises(PoolSilent, match="another process"), group.locked("a", 0):
        pass
    device.write_text("the device answers")
    with group.locked("a", 60) as lock:
        assert group.run("echo", "next", lock=lock) == "next\n"


def test_an_error_leaves_out_the_options() -> None:
    with pytest.raises(command.CommandFailed, match=r"^'sh a/b' failed: no room$"):
        group.run("sh", "-c", "echo '  no room' >&2; exit 5", "a/b")


def test_only_writers_use_a_device(tmp_path) -> None:
    (device := tmp_path / "dm-1").touch()
    (link := tmp_path / "link").symlink_to(device)
    with device.open("rb"):
        assert writers(link) == {}
    with device.open("r+b"):
        assert list(writers(link)) == [os.getpid()]


# Since 2.03.26, unless it is told otherwise.
LVS = """#!/bin/sh
case "$*" in
  *"log{report_command_log=0}"*) echo '  Volume group "cairn-x" not found' >&2 ;;
  *) echo '{"report": [], "log": [{"log_message": "Volume group not found"}]}' ;;
esac
exit 5
"""


def test_a_report_that_fails_says_why(tmp_path, monkeypatch) -> None:
    (tmp_path / "lvs").write_text(LVS)
    (tmp_path / "lvs").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path), prepend=":")
    with pytest.raises(PoolSilent, match='failed: Volume group "cairn-x" not found'):
        group.Group("cairn-x").logicals()
