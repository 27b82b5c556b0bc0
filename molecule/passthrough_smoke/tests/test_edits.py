"""Check that an edit doesn't disturb a running storage VM, because site.yml works on all of them at once."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path

from tests.lab.harness.basics import extra_inventory, succeed


def test_less_memory_waits_for_the_next_start(on: Callable[..., str], inventory: Path) -> None:
    look = "virsh dominfo store | grep -e ^Id -e memory"
    before = on("solo", look)
    with extra_inventory({"all": {"hosts": {"store": {"vm_memory": "1536MiB"}}}}, inventory.parent) as less:
        assert "will change at the next start" in succeed(inventory, "site", "-i", less).text
    assert on("solo", look) == before
    assert f">{1536 * 1024}</currentMemory>" in on("solo", "virsh dumpxml --inactive store")
