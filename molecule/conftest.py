"""Shared fixtures of the scenarios."""

from __future__ import annotations

import subprocess
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
from host import read_inventory, ssh_command

from tests.lab.harness.cluster import Cluster

# On emulated nodes, Ceph's tools alone take about 20 s.
EMULATED = 4
COMMAND_SECONDS = 900


@pytest.fixture(scope="session")
def inventory(request: pytest.FixtureRequest) -> Path:
    """The scenario's inventory."""
    return Path(request.config.option.ansible_inventory).resolve()


@pytest.fixture(scope="session")
def on(inventory: Path) -> Callable[..., str]:
    """`on(node, command)` returns the output of a command that must succeed. It is much faster than a module."""
    hosts = read_inventory(inventory)["_meta"]["hostvars"]

    def run(node: str, command: str, stdin: str = "") -> str:
        ssh, *words = ssh_command(hosts[node]["ansible_host"])
        line = [ssh, "-o", f"ConnectTimeout={COMMAND_SECONDS}", *words, command]
        return subprocess.check_output(line, input=stdin, text=True, timeout=COMMAND_SECONDS)

    return run


@pytest.fixture(scope="module")
def cluster(inventory: Path) -> Iterator[Cluster]:
    """The lab, whose guests write records to their disks and acknowledge them."""
    with Cluster(inventory, "guests", EMULATED) as found:
        found.install_witness()
        yield found
