"""The examples of the handbook's page on guest networks are valid as they are written."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any

import pytest
import yaml

PAGE = Path(__file__).parents[5] / "docs/handbook/setup/guest-networks.md"
# Indented blocks that begin with a variable or a VM.
BLOCKS = re.findall(r"(?:^    .*\n|^\n(?=    ))+", PAGE.read_text(encoding="utf-8"), re.MULTILINE)
EXAMPLES = [found for block in BLOCKS if isinstance(found := yaml.safe_load(block) if ": {" in block else None, dict)]
NETWORKS, VMS = EXAMPLES[:2]


def test_networks_with_vms(world: Any) -> None:
    world.nodes |= NETWORKS
    world.groups["vms"] = list(VMS)
    world.hosts |= VMS
    assert world.judge()[0] == []


@pytest.mark.parametrize("example", EXAMPLES[2:], ids=lambda one: next(iter(one)))
def test_what_can_be_added(world: Any, example: dict[str, Any]) -> None:
    vms = {name: options for name, options in example.items() if "vm_nics" in options}
    added = {name: options for name, options in example.items() if name not in vms}
    world.nodes |= NETWORKS | added
    world.groups["vms"] = list(VMS)
    world.hosts |= VMS | vms
    if set(added) & {"network_isolated", "network_security_groups"}:
        # An example of its own, without the VMs of the first one.
        world.groups["vms"] = list(vms)
    assert world.judge()[0] == []
