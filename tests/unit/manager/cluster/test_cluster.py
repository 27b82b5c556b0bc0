"""The cluster from the outside, with recorded nodes behind a program in place of ssh."""

from __future__ import annotations

import asyncio
import sys
from collections.abc import Callable, Coroutine
from pathlib import Path
from typing import Any

import pytest
from cairn.errors import Conflict, Missing
from cairn.models import NodeState
from cairn.server.cluster import Cluster
from cairn.server.inventory import Inventory
from cairn.server.settings import Settings

from ..conftest import FakeSsh
from .conftest import RECORDING

# Says what the node has said in the recording, and what the cluster has said if it is ordered to. A serial console
# repeats what it hears.
SSH = """#!{python}
import json, os, sys
source, (address, command) = open(0, "rb", 0, closefd=False), sys.argv[-2:]
left = int(source.readline())
while left:
    left -= len(source.read(left))
if "programs.watch.serial" in command:
    os.write(1, b"login: ")
    while heard := os.read(0, 100):
        os.write(1, heard)
    sys.exit()
node = "node" + address[-1]
news = [json.loads(line) for line in open("{recording}")]
for name, one in news:
    if name == node and not one.keys() & {{"cib", "ha", "reports", "ceph", "registry", "images"}}:
        print(json.dumps(one), flush=True)
for order in source:
    for _, one in news if json.loads(order)["cluster"] else ():
        if one.keys() & {{"cib", "ha", "reports", "ceph", "registry", "images"}}:
            print(json.dumps(one), flush=True)
"""
Test = Callable[[Cluster], Coroutine[Any, Any, None]]


@pytest.fixture
def run(tmp_path: Path, fake_ssh: FakeSsh, inventory: Inventory) -> Callable[[Test], None]:
    """Return a function that runs a test with a cluster."""
    fake_ssh(SSH.format(python=sys.executable, recording=RECORDING))
    settings = Settings(home=tmp_path / "home", prometheus="http://127.0.0.1:1", alertmanager="http://127.0.0.1:1")

    def start(test: Test) -> None:
        async def work() -> None:
            async with Cluster(settings, inventory) as cluster:
                await asyncio.wait_for(test(cluster), 60)

        asyncio.run(work())

    return start


def test_the_first_state_is_complete(run: Callable[[Test], None]) -> None:
    async def test(cluster: Cluster) -> None:
        state = await anext(cluster.updates())
        assert cluster.state() == state
        assert state.quorum
        assert state.storage.answers
        assert [node.state for node in state.nodes] == [NodeState.ONLINE] * 3
        assert {vm.name: vm.node for vm in state.vms} == {"db1": "node2", "web1": "node3", "web2": "node3"}
        assert set((await asyncio.to_thread(cluster.without, "node3")).restarts) == {"web1", "web2"}
        with pytest.raises(Missing, match="no node node9"):
            cluster.without("node9")

    run(test)


def test_somebody_takes_care_of_a_problem(run: Callable[[Test], None]) -> None:
    async def acknowledge(cluster: Cluster) -> None:
        async for state in cluster.updates():
            [problem] = state.problems
            assert problem.text == "web2 runs, but the inventory doesn't have it."
            assert problem.since
            if problem.acknowledged:
                assert state.health == 90
                return
            cluster.acknowledge(problem.key, "ops1")

    async def look(cluster: Cluster) -> None:
        state = await anext(cluster.updates())
        assert [problem.acknowledged for problem in state.problems] == ["ops1"]
        with pytest.raises(Missing, match="is over"):
            cluster.acknowledge("lost:node9", "ops1")

    run(acknowledge)
    run(look)


def test_viewers_share_a_serial_console(run: Callable[[Test], None]) -> None:
    async def test(cluster: Cluster) -> None:
        await anext(cluster.updates())
        (reader, writer), (other, second) = await cluster.serial("web1"), await cluster.serial("web1")
        writer.write(b"root")
        assert await reader.readexactly(11) == b"login: root"
        assert await other.readexactly(11) == b"login: root"
        writer.close()
        second.write(b"!")
        assert await other.readexactly(1) == b"!"
        late, third = await cluster.serial("web1")
        assert await late.readexactly(12) == b"login: root!"
        second.close()
        third.close()
        with pytest.raises(Conflict, match="web1 has no screen; set vm_vnc: true, and restart it"):
            await cluster.screen("web1")

    run(test)
