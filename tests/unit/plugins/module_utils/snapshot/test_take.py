"""Taking a snapshot while the storage hangs."""

from __future__ import annotations

import time
from contextlib import nullcontext
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.command import wait
from ansible_collections.cairn.hci.plugins.module_utils.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.snapshot import take as taking
from ansible_collections.cairn.hci.plugins.module_utils.snapshot.find import FoundVm

from ..pools import Pools


def test_a_snapshot_that_comes_too_late_does_not_stay_behind(monkeypatch: pytest.MonkeyPatch) -> None:
    did: list[str] = []

    class Still:
        """A VM that stands still."""

        def __init__(self, *_vm: Any) -> None:
            self.clean = True

        def __enter__(self) -> Any:
            return self

        def __exit__(self, *_error: object) -> None:
            did.append("go on")

    def create(_name: str) -> None:
        wait(lambda: "go on" in did, 10, pause=0.01)
        time.sleep(0.2)
        did.append("late")

    image = SimpleNamespace(create_snap=create, list_snaps=list, metadata_set=lambda _key, _value: None)
    monkeypatch.setattr(taking, "SECONDS", 0.01)
    monkeypatch.setattr(taking, "Stillness", Still)
    monkeypatch.setattr(taking, "exclusive", lambda *_lock: nullcontext())
    monkeypatch.setattr(taking, "open_image", lambda _pools, _path: nullcontext(image))
    monkeypatch.setattr(taking, "remove_parts", lambda *_parts: did.append("remove"))
    finder: Any = SimpleNamespace(pools=Pools(vms={}))
    with pytest.raises(ResourceError, match="no snapshot within"):
        taking.take(finder, FoundVm("web1", "", ("vms/web1.disk0",)), "x")
    assert did == ["go on", "late", "remove"]
