"""A real shell, with this machine as the node."""

from __future__ import annotations

import asyncio
import re
from pathlib import Path

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.command import wait
from cairn.errors import Unavailable
from cairn.models import Window
from cairn.server.cluster.ssh import Ssh
from cairn.server.cluster.terminal import open_terminal


@pytest.fixture
def use(fake_ssh, tmp_path):
    """Return a function that lets a coroutine use a terminal, and closes that."""
    (tmp_path / ".bash_profile").write_text("PS1='ready> '\n")
    fake_ssh(
        f'#!/bin/sh\necho "$@" > {tmp_path}/words\necho a greeting\nfor command; do :; done\n'
        f'cd {tmp_path}\nHOME=$PWD SHELL=/bin/bash exec sh -c "exec $command"\n'
    )
    ssh = Ssh()

    async def session(work):
        terminal = await open_terminal(ssh, "node1", "127.0.0.1")
        try:
            async with asyncio.timeout(60):
                await see(terminal, "ready> ")
                return await work(terminal)
        finally:
            await terminal.close()

    yield lambda work: asyncio.run(session(work))
    ssh.close()


async def see(terminal, pattern, typed=""):
    await terminal.write(typed.encode())
    seen = b""
    while not (found := re.search(pattern.encode(), seen)):
        shown = await terminal.read()
        assert shown, seen
        seen += shown
    return found


def is_gone(process):
    try:
        return ") Z " in Path(f"/proc/{int(process)}/stat").read_text()
    except OSError:
        return True


def test_a_login_shell_with_the_size_of_the_window(use, tmp_path):
    async def work(terminal):
        await see(terminal, "-bash xterm-256color 24 80", "echo $0 $TERM $(stty size)\r")
        await terminal.write(Window(columns=132, rows=43))
        await see(terminal, "43 132", "stty size\r")
        await see(terminal, "asleep", "sh -c 'echo a\"\"sleep; exec sleep 600'\r")
        await see(terminal, "ready> ", "\x03")
        await see(terminal, "status 141", "yes | true; echo status $PIPESTATUS\r")

    use(work)
    assert " root@127.0.0.1 " in (tmp_path / "words").read_text()


def test_a_long_paste_arrives_whole(use, tmp_path):
    text = "größer, and all the rest of a line\n" * 10000

    async def work(terminal):
        await see(terminal, "go\r\n", "stty -echo; echo g''o; cat > pasted\r")
        await see(terminal, "ready> ", text + "\x04")

    use(work)
    assert (tmp_path / "pasted").read_text() == text


@pytest.mark.parametrize("program", ["sleep 600", "yes"])
def test_closing_ends_the_shell_and_its_program(use, program):
    async def work(terminal):
        found = await see(terminal, r"are (\d+) (\d+)\r", f"sh -c 'echo are $PPID $$; exec {program}'\r")
        while program == "yes" and not terminal.output._paused:  # Nobody reads, so it must wait.
            await asyncio.sleep(0.01)
        assert len(terminal.output._buffer) < 1 << 20
        return found.groups()

    processes = use(work)
    assert wait(lambda: all(map(is_gone, processes)), 30, pause=0.05)


def test_exit_ends_it_although_a_job_keeps_the_terminal(use, tmp_path):
    async def work(terminal):
        await terminal.write(b"touch on; while [ -e on ]; do sleep 0.2; done & exit 3\r")
        return b"".join([shown async for shown in output(terminal)])

    try:
        assert b"logout" in use(work)
    finally:
        (tmp_path / "on").unlink()


async def output(terminal):
    while shown := await terminal.read():
        yield shown


def test_a_lost_connection_is_not_an_exit(use):
    async def work(terminal):
        terminal.process.kill()
        return [shown async for shown in output(terminal)]

    with pytest.raises(Unavailable, match="connection to the node was lost"):
        use(work)


@pytest.mark.parametrize("script", ["exit 255", "exec cat > /dev/null"])
def test_a_node_that_does_not_answer(fake_ssh, monkeypatch, script):
    monkeypatch.setattr("cairn.server.cluster.terminal.PATIENCE", 0.5)
    fake_ssh(f"#!/bin/sh\nexec 3>&1\n{script}\n")
    ssh = Ssh()
    with pytest.raises(Unavailable, match="node1 does not answer over SSH"):
        asyncio.run(open_terminal(ssh, "node1", "127.0.0.1"))
    ssh.close()
