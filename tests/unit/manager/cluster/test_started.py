"""A VM that gets another address waits for a restart."""

from __future__ import annotations

from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

from cairn.models import VmState
from cairn.server.cluster.picture.started import Started

from .conftest import Recording


def declare(cluster: Recording, **settings: Any) -> None:
    cluster.know(vms={**cluster.known.vms, "db1": {**cluster.known.vms["db1"], **settings}})


def waits(cluster: Recording, file: Path, **now: Any) -> list[str]:
    """Each time with another manager, and with these values of the VM."""
    state = cluster.state
    state.vms = [vm.model_copy(update=now) for vm in state.vms if vm.name == "db1"]
    return Started(file).mark(state, cluster.known).vms[0].waits


def start(cluster: Recording, node: str, day: int) -> None:
    domain = cluster.known.machines["node2"].domains["db1"]
    vm = domain.vm.model_copy(update={"since": datetime(2026, 1, day, tzinfo=UTC)})
    cluster.known.machines[node].domains = {"db1": replace(domain, vm=vm)}


def test_another_address_waits_until_the_vm_starts_again(healthy: Recording, tmp_path: Path) -> None:
    file = tmp_path / "started.json"
    declare(healthy, vm_image="debian-13")
    start(healthy, "node2", 1)
    assert waits(healthy, file) == []
    declare(healthy, ansible_host="10.77.0.122")
    assert waits(healthy, file) == ["vm_nics"]
    start(healthy, "node3", 2)
    assert waits(healthy, file, node="node3") == ["vm_nics"], "a migration is no start"
    start(healthy, "node3", 3)
    assert waits(healthy, file, node="node3") == []
    declare(healthy, vm_nics=[{"network": "lan", "address": "10.77.0.122"}])
    assert waits(healthy, file, node="node3") == []
    declare(healthy, vm_nics=[{"network": "lan", "address": "dhcp"}])
    assert waits(healthy, file, node="node3") == ["vm_nics"]
    assert waits(healthy, file, state=VmState.STOPPED) == []
    assert waits(healthy, file) == []


def test_the_list_has_the_address_of_the_interface(healthy: Recording) -> None:
    declare(healthy, vm_nics=[{"network": "lan", "address": "10.77.0.122/24"}])
    assert [vm.address for vm in healthy.state.vms] == ["10.77.0.122", "10.77.0.101", "10.77.0.102"]
