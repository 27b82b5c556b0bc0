"""Reaches the nodes with OpenSSH. The system's configuration has the manager's key and the nodes' host keys."""

from __future__ import annotations

import asyncio
import io
import shlex
import shutil
import tempfile
import zipfile
from asyncio.subprocess import DEVNULL, PIPE, Process
from contextlib import suppress
from functools import cache
from pathlib import Path

from ansible_collections.cairn.hci.plugins.module_utils.base import library
from ansible_collections.cairn.hci.plugins.plugin_utils.runs.programs import PACKAGE, needed

# A node is silent after 4 s. The programs' answers can be as long as a large CIB.
OPTIONS = {"BatchMode": "yes", "ConnectTimeout": 5, "ServerAliveInterval": 1, "ServerAliveCountMax": 3}
LONGEST_LINE = 1 << 28
# Seconds that a program has to end.
LAST = 3
# Reads a program from its input into memory, and not a byte more, and runs it.
START = """
import os, runpy, sys
source, file = open(0, "rb", 0, closefd=False), os.memfd_create("cairn")
left = int(source.readline())
while left:
    left -= os.write(file, source.read(left))
sys.path.insert(0, f"/proc/self/fd/{file}")
runpy.run_module(sys.argv[1], run_name="__main__")
"""


@cache
def packed(program: str) -> bytes:
    """Return a program for nodes, as a ZIP archive after a line with its size.

    It doesn't run from the node's library, because that may be of another release, or missing.
    """
    archive = io.BytesIO()
    with zipfile.ZipFile(archive, "w", zipfile.ZIP_DEFLATED) as file:
        files = needed(f"programs.watch.{program}")
        for name, content in files.items():
            file.writestr(f"{library.INSIDE}/{name}", content)
        for package in sorted({one for name in files for one in Path(library.INSIDE, name).parents[:-1]}):
            file.writestr(f"{package}/__init__.py", "")
    return b"%d\n%s" % (archive.tell(), archive.getvalue())


class Ssh:
    """Runs programs on nodes. All connections to a node go through the one that watches it."""

    def __init__(self, configuration: Path | None = None) -> None:
        """Take a file with other settings for ssh, for tests."""
        self.configuration = configuration
        self.folder = Path(tempfile.mkdtemp(prefix="cairn-"))

    def close(self) -> None:
        """Forget the connections."""
        shutil.rmtree(self.folder, ignore_errors=True)

    def command(self, address: str, *, master: bool = False) -> list[str]:
        """Return the beginning of a command line that reaches a node."""
        options = {**OPTIONS, "ControlPath": self.folder / "%C", "ControlMaster": "yes" if master else "no"}
        chosen = ["-F", str(self.configuration)] if self.configuration else []
        return ["ssh", "-T", *chosen, *(f"-o{name}={value}" for name, value in options.items()), f"root@{address}"]

    async def start(
        self, address: str, program: str, *arguments: str, master: bool = False, limit: int = LONGEST_LINE
    ) -> Process:
        """Start one of the programs in module_utils/programs/watch on a node, with pipes to and from it."""
        words = shlex.join(["python3", "-uc", START, f"{PACKAGE}.programs.watch.{program}", *arguments])
        command = [*self.command(address, master=master), words]
        process = await asyncio.create_subprocess_exec(*command, stdin=PIPE, stdout=PIPE, stderr=DEVNULL, limit=limit)
        assert process.stdin
        send(process.stdin, packed(program))
        return process


def send(pipe: asyncio.StreamWriter, data: bytes) -> None:
    """Write to a program, unless its connection has ended: uvloop raises then, and the reader notices it anyway."""
    if not pipe.is_closing():
        pipe.write(data)


async def end(process: Process) -> None:
    """End a connection: its program ends without input, unless the node is silent."""
    if process.stdin:
        process.stdin.close()
    try:
        async with asyncio.timeout(LAST):
            await process.wait()
    except TimeoutError:
        # It may have ended just now: ssh gives up on a silent node after about as long.
        with suppress(ProcessLookupError):
            process.kill()
        await process.wait()
