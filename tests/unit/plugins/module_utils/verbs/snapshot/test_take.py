"""Taking a snapshot while the storage hangs, or is slow."""

from __future__ import annotations

import time
from contextlib import nullcontext
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.command import wait
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.verbs.snapshot import take as taking
from ansible_collections.cairn.hci.plugins.module_utils.verbs.snapshot.find import FoundVm
from ansible_collections.cairn.hci.plugins.module_utils.verbs.snapshot.still import NotStill

from .....store import MemoryStore


def test_a_snapshot_that_comes_too_late_does_not_stay_behind(monkeypatch: pytest.MonkeyPatch) -> None:
    did: list[str] = []

    class Still:
        """A VM that stands still."""

        def __init__(self, _finder: Any, vm: FoundVm) -> None:
            self.clean, self.vm = True, vm

        def __enter__(self) -> Any:
            return self

        def __exit__(self, *_error: object) -> None:
            did.append("go on")

    def create(_name: str) -> None:
        wait(lambda: "go on" in did, 10, pause=0.01)
        time.sleep(0.2)
        did.append("late")

    image = SimpleNamespace(take_snapshot=create, snapshots=dict, set_note=lambda _key, _value: None)
    monkeypatch.setattr(taking, "SECONDS", 0.01)
    monkeypatch.setattr(taking, "Stillness", Still)
    monkeypatch.setattr(taking, "check_pools_of", lambda *_vm: None)
    monkeypatch.setattr(taking, "remove_parts", lambda *_parts: did.append("remove"))
    finder: Any = SimpleNamespace(
        storage=SimpleNamespace(volume=lambda _path, domain: nullcontext(image)), store=MemoryStore()
    )
    with pytest.raises(ResourceError, match="no snapshot within"):
        taking.take(finder, FoundVm("web1", "", ("vms/web1.disk0",)), "x")
    assert did == ["go on", "late", "remove"]


@pytest.mark.parametrize("failures", [1, 2])
def test_snapshots_of_different_moments_are_removed_and_taken_once_more(monkeypatch, failures):
    snapshots, notes, attempts = {}, {}, []

    class Still:
        """A VM that goes on too early."""

        clean, why = False, "too early"

        def __init__(self, _finder, vm):
            self.vm = vm

        def __enter__(self):
            attempts.append(self)
            return self

        def __exit__(self, *_error):
            if len(attempts) <= failures:
                raise NotStill("too early")

    image = SimpleNamespace(snapshots=lambda: snapshots, set_note=notes.__setitem__, await_owner=lambda: None)
    image.take_snapshot = lambda name: snapshots.update({name: len(attempts)})
    monkeypatch.setattr(taking, "Stillness", Still)
    monkeypatch.setattr(taking, "check_pools_of", lambda *_vm: None)
    monkeypatch.setattr(taking, "remove_parts", lambda *_parts: (snapshots.clear(), notes.clear()))
    finder = SimpleNamespace(
        storage=SimpleNamespace(volume=lambda _path, domain: nullcontext(image)), store=MemoryStore()
    )
    vm = FoundVm("web1", "", ("vms/web1.disk0",))
    if failures == 1:
        assert taking.take(finder, vm, "x").items() >= {"id": 2, "taken": True, "why": "too early"}.items()
    else:
        with pytest.raises(ResourceError, match="too early"):
            taking.take(finder, vm, "x")
    assert (len(snapshots), len(notes)) == ((1, 2) if failures == 1 else (0, 0))
    # The same one, which remembers not to freeze again.
    assert attempts == [attempts[0]] * 2
