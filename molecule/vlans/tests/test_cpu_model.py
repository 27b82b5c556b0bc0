"""Check that a CPU model is refused if a node lacks it. Only nodes with KVM can: an emulator provides every model."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path

from tests.lab.harness.basics import play

USABLE = "virsh domcapabilities --virttype kvm --xpath \"//model[@usable='yes']/text()\""


def test_a_model_that_one_node_lacks_is_refused(inventory: Path, on: Callable[..., str]) -> None:
    model = min(set(on("eta", USABLE).split()) - set(on("iota", USABLE).split()))
    done = play(inventory, "site", "-e", f"vm_cpu_model={model}")
    assert f"web2: vm_cpu_model: iota can't provide {model}" in done.text
    assert "web1:" not in done.stdout
    assert not done.changed
