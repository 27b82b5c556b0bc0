"""The line to a node, with this machine as the node."""

from __future__ import annotations

import asyncio
import os
from collections.abc import Awaitable, Callable
from contextlib import closing
from pathlib import Path
from types import SimpleNamespace
from typing import Any
from unittest.mock import AsyncMock, Mock

import pytest
from cairn.server.cluster import ssh as connections
from cairn.server.cluster.news.line import Line, News
from cairn.server.cluster.news.machine import Machine
from cairn.server.cluster.ssh import Ssh, end

from ..conftest import FakeSsh

Heard = asyncio.Queue[News | None]
Test = Callable[[Line, Heard], Awaitable[None]]


@pytest.fixture
def run(fake_ssh: FakeSsh) -> Callable[[Test], None]:
    """Return a function that runs a test with a line to this machine, and with what is heard on it."""
    fake_ssh('#!/bin/sh\nfor command; do :; done\nexec sh -c "$command"\n')

    async def listen(test: Test) -> None:
        ssh, heard = Ssh(), Heard()
        line = Line(ssh, "node1", "127.0.0.1", lambda _other, news: heard.put_nowait(news))
        await test(line, heard)
        await line.close()
        ssh.close()

    return lambda test: asyncio.run(asyncio.wait_for(listen(test), 60))


def test_a_node_needs_nothing_but_python(run: Callable[[Test], None]) -> None:
    async def test(line: Line, heard: Heard) -> None:
        machine = Machine("node1")
        line.order({"every": 0.2, "cluster": False})
        while machine.cpu is None:
            machine.hear(await heard.get())
        assert machine.answers
        assert machine.cpus == os.cpu_count()
        assert 0 < (machine.memory_used or 0) < machine.memory

    run(test)


def test_a_lost_line_is_news_and_comes_back(run: Callable[[Test], None]) -> None:
    async def test(line: Line, heard: Heard) -> None:
        assert await heard.get()
        assert line.input
        line.input.close()
        while await heard.get():
            pass
        assert await heard.get()

    run(test)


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


def test_a_connection_may_end_just_when_its_time_is_up(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(connections, "LAST", 0)
    exited = asyncio.Event()

    def kill() -> None:
        exited.set()
        raise ProcessLookupError

    process: Any = SimpleNamespace(stdin=None, wait=exited.wait, kill=kill)
    asyncio.run(end(process))
    assert exited.is_set()


def test_a_node_that_is_cut_off_within_a_line_is_only_lost(
    run: Callable[[Test], None], tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    (tmp_path / "bin/ssh").write_text("#!/bin/sh\nprintf '{\"cpu'\nexec cat >/dev/null\n")

    async def test(_line: Line, heard: Heard) -> None:
        assert await heard.get() is None

    run(test)
    assert not caplog.records


def test_a_connection_may_end_before_it_has_got_its_program(monkeypatch: pytest.MonkeyPatch) -> None:
    """As to a node that reboots. The server's uvloop, unlike asyncio, raises an error for a write to a closed pipe."""
    pipe = SimpleNamespace(is_closing=lambda: True, write=Mock(side_effect=RuntimeError))
    monkeypatch.setattr(asyncio, "create_subprocess_exec", AsyncMock(return_value=SimpleNamespace(stdin=pipe)))
    with closing(Ssh()) as ssh:
        assert asyncio.run(ssh.start("127.0.0.1", "watch")).stdin is pipe
