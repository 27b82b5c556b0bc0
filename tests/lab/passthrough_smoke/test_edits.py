"""Check that an edit doesn't disturb a running storage VM, because site.yml works on all of them at once."""

from __future__ import annotations

import pytest

from tests.lab.harness.basics import extra_inventory

pytestmark = [pytest.mark.lab("passthrough_smoke"), pytest.mark.timeout(4 * 3600)]


def test_less_memory_waits_for_the_next_start(lab, host, play):
    on = host("solo").check_output
    look = "virsh dominfo store | grep -e ^Id -e memory"
    before = on(look)
    with extra_inventory({"all": {"hosts": {"store": {"vm_memory": "1536MiB"}}}}, lab.inventory.parent) as less:
        assert "will change at the next start" in play("site", "-i", less)
    assert on(look) == before
    assert f">{1536 * 1024}</currentMemory>" in on("virsh dumpxml --inactive store")
