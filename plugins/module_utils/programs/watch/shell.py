# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Gives the manager a login shell on a terminal. Its input are the lines of `keys` and `window`."""

from __future__ import annotations

import os
import pty
import select
import signal
import struct
from contextlib import suppress
from fcntl import ioctl
from termios import TIOCSWINSZ

# What the terminal shows comes after this.
READY = b"cairn: shell\n"
BLOCK = 65536


def keys(typed: bytes) -> bytes:
    """Return the line that types something."""
    return b"keys %s\n" % typed.hex().encode()


def window(columns: int, rows: int) -> bytes:
    """Return the line that sets the terminal's size."""
    return b"size %s\n" % struct.pack("!HH", rows, columns).hex().encode()


def log_in() -> tuple[int, int]:
    """Start the user's shell as sshd does. Return its process and its terminal."""
    process, terminal = pty.fork()
    if not process:
        shell = os.environ.get("SHELL", "/bin/sh")
        for number in signal.valid_signals() - {signal.SIGKILL, signal.SIGSTOP}:  # What is ignored here is inherited.
            signal.signal(number, signal.SIG_DFL)
        os.execve(shell, [f"-{os.path.basename(shell)}"], {**os.environ, "TERM": "xterm-256color"})
    os.set_blocking(terminal, False)
    return process, terminal


def obey(line: bytes, terminal: int) -> bytes:
    """Return what a line types, or else set the size."""
    kind, _blank, text = line.decode().partition(" ")
    if kind == "keys":
        return bytes.fromhex(text)
    ioctl(terminal, TIOCSWINSZ, struct.pack("HHHH", *struct.unpack("!HH", bytes.fromhex(text)), 0, 0))
    return b""


def show(terminal: int) -> None:
    """Pass on what the terminal shows. Raise OSError if nothing has it open any more."""
    with suppress(BlockingIOError):
        shown = os.read(terminal, BLOCK)
        while shown:
            shown = shown[os.write(1, shown) :]


def relay(process: int, terminal: int) -> None:
    """Pass everything on until the shell or the input ends, even if a job in the background keeps the terminal."""
    heard = typed = b""
    while True:
        readable, writable, _other = select.select([0, terminal], [terminal] if typed else [], [], 1)
        if terminal in readable:
            show(terminal)
        elif os.waitpid(process, os.WNOHANG)[0]:
            return
        if writable:
            with suppress(BlockingIOError):
                typed = typed[os.write(terminal, typed[:BLOCK]) :]
        if 0 in readable:
            if not (more := os.read(0, BLOCK)):
                return
            *lines, heard = (heard + more).split(b"\n")
            typed += b"".join(obey(line, terminal) for line in lines)


def main() -> None:
    """Run a shell. The end of this program hangs up its terminal, as that of an SSH session does."""
    process, terminal = log_in()
    obey(window(80, 24).strip(), terminal)
    os.write(1, READY)
    with suppress(OSError):
        relay(process, terminal)


if __name__ == "__main__":
    main()
