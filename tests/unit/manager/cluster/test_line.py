"""The line to a node, with this machine as the node."""

from __future__ import annotations

import asyncio
import os
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from cairn.server.cluster.news.line import Line, News
from cairn.server.cluster.news.machine import Machine
from cairn.server.cluster.ssh import Ssh, end


@pytest.fixture
def here(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Let ssh run commands on this machine."""
    program = tmp_path / "ssh"
    program.write_text('#!/bin/sh\nfor command; do :; done\nexec sh -c "$command"\n')
    program.chmod(0o700)
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")


@pytest.mark.usefixtures("here")
def test_a_node_needs_nothing_but_python() -> None:
    machine, heard = Machine("node1"), asyncio.Queue[News | None]()

    async def listen() -> None:
        ssh = Ssh()
        line = Line(ssh, "node1", "127.0.0.1", lambda _other, news: heard.put_nowait(news))
        line.order({"every": 0.2, "cluster": False})
        while machine.cpu is None:
            machine.hear(await heard.get())
        assert machine.answers
        assert machine.cpus == os.cpu_count()
        assert 0 < (machine.memory_used or 0) < machine.memory
        await line.close()
        ssh.close()

    asyncio.run(asyncio.wait_for(listen(), 60))


@pytest.mark.usefixtures("here")
def test_a_lost_line_is_news_and_comes_back() -> None:
    heard = asyncio.Queue[News | None]()

    async def listen() -> None:
        ssh = Ssh()
        line = Line(ssh, "node1", "127.0.0.1", lambda _other, news: heard.put_nowait(news))
        assert await heard.get()
        assert line.input
        line.input.close()
        while await heard.get():
            pass
        assert await heard.get()
        await line.close()
        ssh.close()

    asyncio.run(asyncio.wait_for(listen(), 60))


def test_a_shutdown_is_not_lost_when_a_connection_ends_at_the_same_moment() -> None:
    async def cancelled() -> bool:
        exited = asyncio.Event()
        process: Any = SimpleNamespace(stdin=None, wait=exited.wait)
        ending = asyncio.create_task(end(process))
        await asyncio.sleep(0)
        exited.set()
        ending.cancel()
        await asyncio.wait([ending])
        return ending.cancelled()

    assert asyncio.run(cancelled())
