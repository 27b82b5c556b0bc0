# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Connects the manager with the serial console of a VM, over standard input and output."""

from __future__ import annotations

import os
import re
import sys
from contextlib import suppress
from typing import Any

from ...base.basics import libvirt

# Bytes of what the console has said before.
TAIL = 16384
# A string for the terminal, any other escape sequence, and single controls that begin one or ask something (ECMA-48).
SEQUENCE = re.compile(
    rb"\x1b[]PX^_][^\x07\x1b\n]*(\x07|\x1b\\)?|\x1b\[[0-?]*[ -/]*[@-~]?|\x1b[ -/]*[0-~]?|\xc2[\x80-\x9f]|\x05"
)
# Those that only draw: cursor, erasing, colours, character sets, and the modes of programs that fill the screen.
DRAWS = re.compile(rb"\x1b(\[[0-9;:]*[@A-HJ-MPSTXdfhlmrsu]|\[\?(1|6|7|25|47|1047|1049|2004)[hl]|[()][0AB]|[78=>DEMc])")


def replayed(said: bytes) -> bytes:
    """Return earlier output without its questions to the terminal, whose answers would be typed into the guest."""
    return SEQUENCE.sub(lambda found: found[0] if DRAWS.fullmatch(found[0]) else b"", said)


def log(definition: str) -> bytes:
    """Return the end of what the console has said until now, if the VM has a log of it."""
    found = re.search(r"<serial .*?<log file='([^']+)'", definition, re.DOTALL)
    with suppress(OSError), open(found[1] if found else "", "rb") as file:
        file.seek(max(file.seek(0, os.SEEK_END) - TAIL, 0))
        return replayed(file.read())
    return b""


class Console:
    """A console. libvirt gives it to one program at a time, so this one takes it from others."""

    def __init__(self, name: str) -> None:
        libvirt.registerErrorHandler(lambda *_other: None, None)
        libvirt.virEventRegisterDefaultImpl()
        self.connection = libvirt.open("qemu:///system")
        domain = self.connection.lookupByName(name)
        os.write(1, log(domain.XMLDesc()))
        self.typed = b""
        self.stream = self.connection.newStream(libvirt.VIR_STREAM_NONBLOCK)
        domain.openConsole(None, self.stream, libvirt.VIR_DOMAIN_CONSOLE_FORCE)
        self.stream.eventAddCallback(libvirt.VIR_STREAM_EVENT_READABLE, self.ready, None)
        libvirt.virEventAddHandle(0, libvirt.VIR_EVENT_HANDLE_READABLE, self.hear, None)

    def run(self) -> None:
        """Pass everything on, until either side ends."""
        while True:
            libvirt.virEventRunDefaultImpl()

    def hear(self, *_other: object) -> None:
        """Take what somebody types."""
        data = os.read(0, 4096)
        if not data:
            os._exit(0)
        self.typed += data
        self.stream.eventUpdateCallback(libvirt.VIR_STREAM_EVENT_READABLE | libvirt.VIR_STREAM_EVENT_WRITABLE)

    def ready(self, stream: Any, events: int, _other: object) -> None:
        """Pass on what the guest says, and what was typed."""
        try:
            if events & libvirt.VIR_STREAM_EVENT_READABLE:
                data = stream.recv(65536)
                # -2 means that there is nothing yet.
                if not data:
                    os._exit(0)
                if data != -2:
                    os.write(1, data)
            if events & libvirt.VIR_STREAM_EVENT_WRITABLE:
                self.typed = self.typed[max(stream.send(self.typed), 0) :]
                if not self.typed:
                    stream.eventUpdateCallback(libvirt.VIR_STREAM_EVENT_READABLE)
        except (OSError, libvirt.libvirtError):
            os._exit(0)
        if events & (libvirt.VIR_STREAM_EVENT_ERROR | libvirt.VIR_STREAM_EVENT_HANGUP):
            os._exit(0)


if __name__ == "__main__":
    Console(sys.argv[-1]).run()
