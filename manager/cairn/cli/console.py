"""A VM's serial console, or a node's shell, in the terminal."""

from __future__ import annotations

import os
import sys
import termios
import tty
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from select import select
from threading import Thread

from websockets.exceptions import ConnectionClosed, ConnectionClosedOK
from websockets.sync.connection import Connection

from cairn.cli.show import say
from cairn.client import ERRORS, Cairn
from cairn.errors import CLOSED_BY_REFUSAL, Refused, Unavailable
from cairn.models import Window

END = b"\x1d"  # Ctrl+]


def run(cairn: Cairn, vm: str) -> None:
    """Connect the terminal with a VM until one side ends."""
    with cairn.serial(vm) as socket:
        say(f"Connected with {vm}. Ctrl+] ends it.")
        _relay(socket, sized=False)
    say("\nDisconnected.")


def shell(cairn: Cairn, node: str) -> None:
    """Connect the terminal with a root shell on a node until one side ends."""
    if not sys.stdin.isatty():
        raise Refused("A shell needs a terminal. In scripts, use ssh or Ansible.")
    with cairn.shell(node) as socket:
        say(f"Connected with {node} as root. site.yml overwrites changes by hand. Ctrl+] ends it.")
        closed = _relay(socket, sized=True)
    say("\nDisconnected.")
    if closed and not isinstance(closed, ConnectionClosedOK):
        code, reason = (closed.rcvd.code, closed.rcvd.reason) if closed.rcvd else (0, "")
        raise ERRORS.get(code - CLOSED_BY_REFUSAL, Unavailable)(reason or "The connection to the manager was lost.")


def _relay(socket: Connection, *, sized: bool) -> ConnectionClosed | None:
    """Pass keys and output on, and the window's size if that is wanted. Return how the other side has ended it."""
    closed: list[ConnectionClosed] = []
    output, size = Thread(target=_show, args=[socket, closed], daemon=True), os.terminal_size((0, 0))
    # What somebody types as soon as the other side says something must reach it, not this machine's terminal.
    with _raw(sys.stdin.fileno()) as keyboard:
        output.start()
        with suppress(ConnectionClosed):
            while output.is_alive():
                waits = select([keyboard], [], [], 0.2)[0]
                if sized and (new := os.get_terminal_size(keyboard)) != size and all(size := new):
                    socket.send(Window(columns=size.columns, rows=size.lines).model_dump_json())
                if waits:
                    typed = os.read(keyboard, 1024)
                    if not typed or END in typed:
                        return None
                    socket.send(typed)
        output.join()
    return closed[0] if closed else None


def _show(socket: Connection, closed: list[ConnectionClosed]) -> None:
    try:
        while True:
            shown = socket.recv()
            sys.stdout.buffer.write(shown if isinstance(shown, bytes) else shown.encode())
            sys.stdout.buffer.flush()
    except ConnectionClosed as end:
        closed.append(end)


@contextmanager
def _raw(terminal: int) -> Iterator[int]:
    """Pass all keys on, also Ctrl+C."""
    if not os.isatty(terminal):
        yield terminal
        return
    before = termios.tcgetattr(terminal)
    tty.setraw(terminal)
    try:
        yield terminal
    finally:
        termios.tcsetattr(terminal, termios.TCSADRAIN, before)
