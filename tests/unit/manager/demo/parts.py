"""Small real classes in place of those that need nodes."""

from __future__ import annotations

import asyncio
import sys
from collections.abc import AsyncIterator
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any, Self

from cairn.errors import Missing, Unavailable
from cairn.models import (
    Capacity,
    Load,
    Loss,
    NodeState,
    Place,
    Saved,
    State,
    StoredImage,
    Window,
)
from cairn.server.cluster.screens import Console
from cairn.server.newcomers import Newcomers

from . import story
from .receivers import DemoReceivers
from .screen import draw
from .servers import DemoServers, unused
from .state import GIB, NOW, SAVED, saved, state


class DemoCluster(DemoServers):
    """The cluster of the design. Runs change it, and so do tests."""

    def __init__(self) -> None:
        self.now = state()
        self.receivers = DemoReceivers()
        self.definitions: dict[str, Any] = {}
        self.images = frozenset({"vms/base.debian-13.0badcafe"})
        self.claimed: list[Any] = []
        self.unused = unused()
        self.deleted_backups: list[str] = []
        self.boot = b""  # what the serial consoles have said before somebody joins
        self._saved: dict[str, Saved] = {}
        self._consoles: list[Console] = []  # The event loop doesn't keep their tasks alive.
        self._loop: asyncio.AbstractEventLoop | None = None
        self._news = asyncio.Event()

    async def __aenter__(self) -> Self:
        self._loop = asyncio.get_running_loop()
        return self

    async def __aexit__(self, *_other: object) -> None:
        self._loop = None

    def login(self, _address: str) -> list[str]:
        return [str(Path(__file__).with_name("ssh")), sys.executable, " ".join(self.deleted_backups)]

    def claims(self) -> list[Any]:
        return self.claimed

    def state(self, *, watching: bool = True) -> State:
        return self.now

    def publish(self, news: State) -> None:
        """Let something happen in the cluster; from any thread."""
        self.now, news_event, self._news = news, self._news, asyncio.Event()
        if self._loop:
            self._loop.call_soon_threadsafe(news_event.set)

    def change(self, **fields: Any) -> None:
        """Publish the state with some other values."""
        self.publish(self.now.model_copy(update={"at": datetime.now(UTC), **fields}))

    async def updates(self, *, watching: bool = True) -> AsyncIterator[State]:
        while True:
            news = self._news
            yield self.now
            await news.wait()

    def without(self, node: str) -> Loss:
        nodes = {"node1": "node3", "node3": "node1", "node2": ""}
        if node not in nodes:
            raise Missing(f"There is no node {node}.")
        off = [] if node == "node2" else ["ci1", "stage1"]
        moved = {vm.name: nodes[node] for vm in self.now.vms if vm.node == node and vm.name not in off}
        there = 228 if node == "node2" else 114
        return Loss(node=node, restarts=moved, off=off, wanted=124 * GIB, there=there * GIB)

    def places(self, vm: str) -> list[Place]:
        here = next((each.node for each in self.now.vms if each.name == vm), None)
        if here is None:
            raise Missing(f"There is no VM {vm}.")
        texts = {"node1": "54 GiB free", "node2": f"Drained. {vm} returns afterwards", "node3": "50 GiB free"}
        return [
            Place(node=node, possible=node not in {here, "node2"}, text="Runs here" if node == here else text)
            for node, text in texts.items()
        ]

    def capacity(self, memory: int, vcpus: int) -> Capacity:
        return Capacity(vms=0, without_reserve=104 * GIB // max(memory, 1), storage_full=NOW + timedelta(days=200))

    def saved(self, vm: str) -> Saved:
        return self._saved.setdefault(vm, saved() if vm in SAVED else Saved())

    def size(self, image: str) -> int:
        return 30 * GIB if image in self.images else 0

    def definition(self, vm: str) -> Any:
        return self.definitions.get(vm)

    def stored(self) -> frozenset[str]:
        return self.images

    def stored_images(self) -> list[StoredImage]:
        return self.unused

    def has_remains(self, vm: str) -> bool:
        return vm == "old1"

    def acknowledge(self, key: str, user: str) -> None:
        problems = [each.model_copy(update={"acknowledged": user}) for each in self.now.problems if each.key == key]
        if not problems:
            raise Missing("This problem is over.")
        self.publish(self.now.model_copy(update={"problems": problems}))

    def load(self, name: str, hours: int) -> Load:
        return story.load(name, hours)

    def tail(self, vm: str) -> str:
        return f"[  OK  ] Reached target Multi-User.\n\nDebian GNU/Linux 13 {vm} ttyS0\n\n{vm} login:"

    async def serial(self, vm: str) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
        """Connect with a guest that says its name and repeats what it hears."""

        async def guest(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            writer.write(f"{vm} login: ".encode())
            while heard := await reader.read(1024):
                writer.write(heard)
            writer.close()

        server = await asyncio.start_server(guest, "127.0.0.1", 0)
        stream = await asyncio.open_connection(*server.sockets[0].getsockname())
        if not self.boot:
            return stream
        console = Console(*stream)
        console.said = self.boot
        self._consoles.append(console)
        return await console.join()

    async def screen(self, vm: str) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
        server = await asyncio.start_server(draw, "127.0.0.1", 0)
        return await asyncio.open_connection(*server.sockets[0].getsockname())

    async def shell(self, name: str) -> DemoTerminal:
        if self._server(name).state in (NodeState.LOST, NodeState.SILENT):
            raise Unavailable(f"{name} does not answer over SSH. Check that it is on, or use its BMC.")
        return DemoTerminal(f"root@{name}:~# ".encode())


class DemoTerminal:
    """A shell that runs nothing. It repeats what it hears, and knows `stty size` and `exit`."""

    def __init__(self, prompt: bytes) -> None:
        self.prompt, self.line, self.size = prompt, b"", Window(columns=80, rows=24)
        self.shown: asyncio.Queue[bytes] = asyncio.Queue()
        self.shown.put_nowait(prompt)

    async def read(self) -> bytes:
        return await self.shown.get()

    async def write(self, said: bytes | Window) -> None:
        if isinstance(said, Window):
            self.size = said
        elif said:
            self.shown.put_nowait(said)
            *lines, self.line = (self.line + said).split(b"\r")
            for line in lines:
                answer = b"%d %d\r\n" % (self.size.rows, self.size.columns) if line == b"stty size" else b""
                self.shown.put_nowait(b"" if line == b"exit" else b"\n" + answer + self.prompt)

    async def close(self) -> None:
        self.shown.put_nowait(b"")


class DemoNewcomers(Newcomers):
    """Servers that are not there to be looked at."""

    def examine(self, address: str) -> dict[str, Any]:
        return story.server(ata_A=240, ata_B=240, nvme_C=960)
