"""What a node tells the manager of a real pool in a directory."""

from __future__ import annotations

import os
from pathlib import Path

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.units import MIB
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.directory import pool as directory
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.names import DEFINITION, RECORD
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.storage import Storage
from ansible_collections.cairn.hci.plugins.module_utils.programs.watch.pools import listing

from ...engines.pools.near import declare_near


def test_sizes_use_and_snapshots_but_no_definitions(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    declare_near(tmp_path, monkeypatch)
    Storage()["near"].create("web1.disk0", 8 * MIB)
    with Storage().volume("near/web1.disk0") as volume:
        volume.write(0, os.urandom(MIB))
        volume.set_note(RECORD + "before", "{}")
        volume.set_note(DEFINITION + "before", "<domain/>")
    news = listing()
    size, used = news["images"]["near/web1.disk0"]
    assert MIB <= used < size == 8 * MIB
    assert news["descriptions"] == {"near/web1.disk0": {"before": "{}"}}
    assert news["pools"]["near"]["error"] is None


def test_a_pool_that_hangs_is_reported_as_silent(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    declare_near(tmp_path, monkeypatch)
    monkeypatch.setattr(directory, "program", lambda: "import signal; signal.pause()")
    monkeypatch.setattr(directory, "STATUS_SECONDS", 0.1)
    news = listing()
    assert "did not answer" in news["pools"]["near"]["error"]
    assert news["images"] == {}
