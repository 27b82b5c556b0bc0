"""What the node's part of a network change does with files."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.engines.network import guard, links


def test_networkd_can_read_what_a_strict_umask_would_hide(tmp_path: Path) -> None:
    path = tmp_path / "05-cairn-lan.network.d/05-cairn-san.conf"
    before = os.umask(0o077)
    try:
        guard.replace_file(str(path), "[Network]\nVLAN=san\n")
    finally:
        os.umask(before)
    assert [one.stat().st_mode & 0o777 for one in (path.parent, path)] == [0o755, 0o644]


def test_a_timeout_is_not_blamed_on_the_restored_links(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    @contextmanager
    def after_the_rollback() -> Iterator[None]:
        (tmp_path / "token").unlink()
        yield

    (tmp_path / "token").write_text("ours")
    monkeypatch.setattr(guard, "PENDING", tmp_path)
    monkeypatch.setattr(guard, "roll_back", lambda: pytest.fail("it may be another run's change by now"))
    monkeypatch.setattr(links.Bridge, "missing", lambda _self: "lan: persisted is False instead of True")
    monkeypatch.setattr(guard, "lock", after_the_rollback)
    with pytest.raises(ResourceError, match="longer than the rollback timeout of 1 s"):
        links.Bridge({"token": "ours", "rollback_timeout": 1}).settle()
