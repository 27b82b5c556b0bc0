"""The last lines of a VM's serial console, from the log that libvirt keeps on its node."""

from __future__ import annotations

import asyncio
import re
import shlex
from asyncio.subprocess import DEVNULL, PIPE

from cairn.errors import Unavailable
from cairn.server.cluster.ssh import Ssh

LOG = "/var/log/libvirt/qemu/{}-console.log"  # as roles/vm sets it with vm_console_log
LINES = 8
PATIENCE = 5  # seconds
# What moves the cursor or sets colours (ECMA-48), and other characters that nobody can read.
CONTROL = re.compile(r"\x1b(\[[0-?]*[ -/]*[@-~]|\][^\x07\x1b]*(\x07|\x1b\\)|[ -/]*[0-~])|[^\n\x20-\x7e\xa0-\U0010ffff]")


def readable(said: str) -> str:
    """Return the last lines of what a guest has written on its terminal."""
    lines = [CONTROL.sub("", line.replace("\t", " ").rstrip("\r").rpartition("\r")[2]) for line in said.split("\n")]
    return "\n".join("\n".join(lines).rstrip().split("\n")[-LINES:])


async def tail(ssh: Ssh, address: str, vm: str) -> str:
    """Return the last lines; nothing if the VM has no log."""
    command = shlex.join(["tail", "-c", "4096", LOG.format(vm)])
    process = await asyncio.create_subprocess_exec(
        *ssh.command(address), command, stdin=DEVNULL, stdout=PIPE, stderr=DEVNULL
    )
    try:
        async with asyncio.timeout(PATIENCE):
            said, _other = await process.communicate()
    except TimeoutError:
        process.kill()
        raise Unavailable("Its node does not answer.") from None
    return readable(said.decode(errors="replace"))
