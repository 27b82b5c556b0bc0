"""A root shell on a node. The manager logs in as root, whatever `ansible_user` and `ansible_become` are."""

from __future__ import annotations

import asyncio
from asyncio.subprocess import Process

from ansible_collections.cairn.hci.plugins.module_utils.programs.watch.shell import BLOCK, READY, keys, window

from cairn.errors import Unavailable
from cairn.models import Window
from cairn.server.cluster.ssh import Ssh, end, send

PATIENCE = 20  # seconds until the shell must have started


class Terminal:
    """The manager's end of a shell's terminal."""

    def __init__(self, process: Process) -> None:
        assert process.stdout
        assert process.stdin
        self.process, self.output, self.input = process, process.stdout, process.stdin

    async def read(self) -> bytes:
        """Return what the terminal shows next; nothing after the shell has ended."""
        shown = await self.output.read(BLOCK)
        if not shown and await self.process.wait():
            raise Unavailable("The connection to the node was lost.")
        return shown

    async def write(self, said: bytes | Window) -> None:
        """Type something, or set the size."""
        send(self.input, keys(said) if isinstance(said, bytes) else window(said.columns, said.rows))
        await self.input.drain()

    async def close(self) -> None:
        """Hang up. The node only notices that if its output doesn't wait for a reader."""

        async def discard() -> None:
            while await self.output.read(BLOCK):
                pass

        await asyncio.gather(end(self.process), discard())


async def open_terminal(ssh: Ssh, node: str, address: str) -> Terminal:
    """Start a shell. A slow viewer slows it down, so that its output doesn't pile up here."""
    terminal = Terminal(await ssh.start(address, "shell", limit=BLOCK))
    try:
        async with asyncio.timeout(PATIENCE):
            await terminal.output.readuntil(READY)
    except (TimeoutError, asyncio.IncompleteReadError, asyncio.LimitOverrunError):
        await terminal.close()
        raise Unavailable(f"{node} does not answer over SSH. Check that it is on, or use its BMC.") from None
    return terminal
