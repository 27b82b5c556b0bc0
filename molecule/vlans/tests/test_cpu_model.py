"""Check that a CPU model is refused if a node lacks it. Only nodes with KVM can: an emulator provides every model."""

from __future__ import annotations

import re
import subprocess
from collections.abc import Callable
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
USABLE = "virsh domcapabilities --virttype kvm --xpath \"//model[@usable='yes']/text()\""


def test_a_model_that_one_node_lacks_is_refused(inventory: Path, on: Callable[..., str]) -> None:
    model = min(set(on("eta", USABLE).split()) - set(on("iota", USABLE).split()))
    command = ["ansible-playbook", "-i", str(inventory), "playbooks/site.yml", "-e", f"vm_cpu_model={model}"]
    output = subprocess.run(command, cwd=ROOT, capture_output=True, check=False, text=True).stdout
    assert f"web2: vm_cpu_model: iota can't provide {model}" in " ".join(output.replace("''", "'").split()), output
    assert "web1:" not in output
    assert not re.search("changed=[1-9]", output)
