"""The screens and serial consoles of VMs, through SSH to the nodes that run them."""

from __future__ import annotations

import asyncio
import socket
from collections.abc import Coroutine
from contextlib import suppress

from ansible_collections.cairn.hci.plugins.module_utils.programs.watch.serial import replayed

from cairn.server.cluster.ssh import Ssh, end, send

Stream = tuple[asyncio.StreamReader, asyncio.StreamWriter]
# Bytes of a console that somebody who joins later sees, and that may wait for a slow viewer.
KEPT, MOST = 1 << 16, 1 << 20


class Screens:
    """VNC serves many viewers at once. libvirt gives a serial console to one, so its viewers share it here."""

    def __init__(self, ssh: Ssh) -> None:
        self.ssh = ssh
        self.joining = asyncio.Lock()
        self.consoles: dict[tuple[str, str], Console] = {}
        self.processes: dict[asyncio.subprocess.Process, asyncio.Task[int]] = {}

    async def start(self, address: str, program: str, vm: str) -> Stream:
        """Start a program on a node that connects with a VM."""
        process = await self.ssh.start(address, program, vm)
        assert process.stdout
        assert process.stdin
        task = self.processes[process] = asyncio.create_task(process.wait())
        task.add_done_callback(lambda _other: self.processes.pop(process, None))
        return process.stdout, process.stdin

    async def close(self) -> None:
        """End all connections."""
        await asyncio.gather(*(end(process) for process in self.processes))

    async def screen(self, address: str, vm: str) -> Stream:
        """Connect with a VM's VNC."""
        return await self.start(address, "screen", vm)

    async def serial(self, address: str, vm: str) -> Stream:
        """Join a VM's serial console."""
        async with self.joining:
            console = self.consoles.get((address, vm))
            if not console or console.over:
                console = self.consoles[address, vm] = Console(*await self.start(address, "serial", vm))
            return await console.join()


class Console:
    """A serial console with its viewers. It ends with the last one."""

    def __init__(self, output: asyncio.StreamReader, typed: asyncio.StreamWriter) -> None:
        self.output, self.input = output, typed
        self.said = b""
        self.viewers: set[asyncio.StreamWriter] = set()
        self.tasks: set[asyncio.Task[None]] = set()
        self.start(self.show())

    def start(self, work: Coroutine[None, None, None]) -> None:
        """Do something in the background."""
        task = asyncio.create_task(work)
        self.tasks.add(task)
        task.add_done_callback(self.tasks.discard)

    @property
    def over(self) -> bool:
        """Whether nobody can join any more."""
        return self.output.at_eof() or self.input.is_closing()

    async def join(self) -> Stream:
        """Return a stream like that of a console with only one viewer."""
        ours, theirs = socket.socketpair()
        reader, writer = await asyncio.open_connection(sock=ours)
        writer.write(replayed(self.said))
        self.viewers.add(writer)
        self.start(self.listen(reader, writer))
        return await asyncio.open_connection(sock=theirs)

    async def show(self) -> None:
        """Show all viewers what the guest says."""
        while data := await self.output.read(65536):
            self.said = (self.said + data)[-KEPT:]
            for viewer in list(self.viewers):
                if viewer.transport.get_write_buffer_size() > MOST:
                    self.leave(viewer)
                else:
                    viewer.write(data)
        for viewer in list(self.viewers):
            self.leave(viewer)

    async def listen(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        """Pass on what a viewer types."""
        with suppress(OSError):
            while data := await reader.read(4096):
                send(self.input, data)
                await self.input.drain()
        self.leave(writer)

    def leave(self, viewer: asyncio.StreamWriter) -> None:
        """Forget a viewer."""
        self.viewers.discard(viewer)
        viewer.close()
        if not self.viewers:
            self.input.close()
