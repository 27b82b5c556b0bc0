"""Names and sizes that a new VM can't have."""

from __future__ import annotations

import pytest

from .conftest import World


@pytest.mark.parametrize(
    ("name", "memory", "refusal"),
    [
        ("NODE1", "1GiB", "the same hostname as node1"),
        ("a" * 64, "1GiB", "at most 63"),
        ("small", "1MiB", "too little"),
    ],
)
def test_only_a_new_vm_is_refused(world: World, name: str, memory: str, refusal: str) -> None:
    world.groups["vms"].append(name)
    world.hosts[name] = {"ansible_host": "192.0.2.177", "vm_memory": memory}
    assert refusal in " ".join(world.errors())
    world.facts["node1"]["images"] = {f"vms/{name}.disk0": 1 << 30}
    assert refusal not in " ".join(world.judge()[0])
