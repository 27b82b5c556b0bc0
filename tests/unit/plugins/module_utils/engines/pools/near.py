"""The pool `near`, a real one in a directory."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools import storage


def declare_near(folder: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Let this node have it, and return its directory."""
    (folder / "near").mkdir()
    monkeypatch.setattr(storage, "SETTINGS", folder / "pools.json")
    storage.SETTINGS.write_text(json.dumps({"near": {"kind": "directory", "folder": str(folder / "near")}}))
    return folder / "near"
