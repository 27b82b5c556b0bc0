"""Which key programs use."""

from __future__ import annotations

from pathlib import Path

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.engines.ceph import connection


def test_nodes_without_a_monitor_use_the_guests_key(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setattr(connection, "ADMIN_KEYRING", tmp_path / "admin")
    assert connection.client_here() == "client.libvirt"
    (tmp_path / "admin").touch()
    assert connection.client_here() == "client.admin"
