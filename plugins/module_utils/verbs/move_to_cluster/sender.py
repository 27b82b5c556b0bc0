# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The live migration of a guest with all its disks to a node of another cluster.

It is the migration within a cluster (verbs/migrate/transfer.py), but for the way to the target, and the record that
decides.

Private to the collection.
"""

from __future__ import annotations

import base64
import os
import re
import socket
import ssl
import tempfile
import time
from collections.abc import Callable
from contextlib import ExitStack, suppress
from dataclasses import dataclass
from threading import Thread
from typing import Any
from xml.etree import ElementTree as ET

from ...base.command import excerpt, say
from ...base.resource import Object, ResourceError
from ...cluster.operations import custody
from ...cluster.operations.custody import Move
from ...engines.libvirt.connection import binding
from ...engines.libvirt.from_xml import disks_of
from ...engines.libvirt.pull import end_backup
from ...engines.store.interface import Store
from ..migrate import pace
from ..migrate.journal import SWITCHED, Record
from ..migrate.transfer import ADMIT, KIB_PER_GIB, Transfer
from . import tunnel
from .rpc import StandIn

# Milliseconds for the last of the memory. The switch of the disks and both clusters' records add to the pause.
FIRST_PAUSE = 10


@dataclass(frozen=True)
class Small:
    """A volume that QEMU doesn't copy: the seed, or the variables of UEFI."""

    name: str
    data: bytes
    notes: dict[str, str]


class Unwritten(Record):
    """A migration without a file, from which cairn-migrate would take it over."""

    def save(self) -> None:
        """Write nothing."""

    def exists(self) -> bool:
        """Never."""
        return False

    def remove(self) -> None:
        """Leave the file of another migration alone."""


class Line:
    """The connections to the target's gate, and what stands for the target on this node."""

    def __init__(self, ticket: Move) -> None:
        """Nothing is connected yet."""
        self.ticket, self.gate = ticket, ticket.details
        self.links: list[socket.socket] = []
        self.control: ssl.SSLSocket | None = None
        self.is_cut = False
        # When bytes have last passed.
        self.active = 0.0

    def _keep(self, link: Any) -> Any:
        self.links.append(link)
        if self.is_cut:
            tunnel.cut(link)
        return link

    def cut(self) -> None:
        """End all connections, so that libvirt and QEMU wait no longer."""
        self.is_cut = True
        for link in self.links:
            tunnel.cut(link)

    def close(self) -> None:
        """End them for good."""
        self.cut()
        for link in self.links:
            link.close()

    def _connect(self, kind: str) -> ssl.SSLSocket:
        plain = tunnel.tuned(
            socket.create_connection((self.gate["address"], self.gate["port"]), tunnel.CONNECT_SECONDS)
        )
        link: ssl.SSLSocket = self._keep(tunnel.context(self.gate["certificate"], server=False).wrap_socket(plain))
        tunnel.send(link, {"kind": kind, "copy": self.ticket.copy})
        return link

    def ask(self, call: str, seconds: float | None = None, **arguments: object) -> Object:
        """Return the gate's answer. Raise ResourceError."""
        try:
            self.control = self.control or self._connect(tunnel.CONTROL)
            self.control.settimeout(seconds)
            tunnel.send(self.control, {"call": call, **arguments})
            answer = tunnel.receive(self.control)
        except OSError as error:
            self.cut()
            where = f"{self.ticket.target} ({self.gate['address']}, TCP port {self.gate['port']})"
            raise ResourceError(f"the connection to {where} has failed: {error}") from error
        if "error" in answer:
            raise ResourceError(f"{self.ticket.target}: {excerpt(answer['error'])}")
        return answer

    def listen(self, listener: socket.socket, serve: Callable[[socket.socket], None]) -> None:
        """Serve each connection in a thread."""

        def attend(link: socket.socket) -> None:
            with link, suppress(OSError):
                serve(link)

        def accept() -> None:
            with suppress(OSError):
                while True:
                    Thread(target=attend, args=(listener.accept()[0],), daemon=True).start()

        self._keep(listener)
        Thread(target=accept, daemon=True).start()

    def port(self, kind: str) -> int:
        """Return a port on which this node's QEMU reaches the target's."""

        def relay(link: socket.socket) -> None:
            with self._keep(tunnel.from_qemu(tunnel.tuned(link, local=True), kind)) as near, self._connect(kind) as far:
                tunnel.pump(near, far, lambda: setattr(self, "active", time.monotonic()))

        listener = socket.create_server((tunnel.LOOPBACK, 0))
        self.listen(listener, relay)
        return int(listener.getsockname()[1])

    def prepare(self, cookie: str, *, running: bool) -> tuple[str, str]:
        """Have the target start its QEMU. Return its cookie and URI, both with ports of this node."""
        answer = str(self.ask("prepare", cookie=cookie, running=running).get("cookie"))
        answer = re.sub(r"<nbd port='\d+'", f"<nbd port='{self.port(tunnel.DISK)}'", answer)
        return answer, f"tcp://{tunnel.LOOPBACK}:{self.port(tunnel.MEMORY)}"

    def finish(self, cookie: str, cancelled: bool) -> str:
        """Return the target's cookie if its copy is complete."""
        return str(self.ask("finish", cookie=cookie, cancelled=cancelled).get("cookie"))


class Departure(Transfer):
    """The migration of one guest to the node that a ticket names."""

    def __init__(self, store: Store, ticket: Move, settings: Object, check: Callable[[Any], tuple[str, list[Small]]]):
        """`check` gets the claimed guest. It returns the XML that the target expects, and the small volumes."""
        super().__init__(Unwritten(ticket.vm, ticket.target), settings)
        self.store, self.ticket, self.check, self.line = store, ticket, check, Line(ticket)

    def run(self, *, begun: bool = False) -> None:
        """Migrate the guest. The record in the store says what has become of it."""
        with ExitStack() as stack:
            path = f"{stack.enter_context(tempfile.TemporaryDirectory(prefix='cairn-send-'))}/socket"
            self.settings = self.settings | {"address": tunnel.LOOPBACK, "uri": f"qemu+unix:///system?socket={path}"}
            stack.callback(self.line.close)
            target = StandIn(
                self.record.name,
                lambda cookie: self.line.prepare(cookie, running=self.record.running),
                self.line.finish,
            )
            self.line.listen(socket.create_server(path, family=socket.AF_UNIX), target.serve)
            super().run()

    def _pace(self, gibibytes: float, *, plain: bool = False) -> pace.Pace:
        found = super()._pace(gibibytes, plain=plain)
        found.pause = min(found.pause, FIRST_PAUSE)
        return found

    def _plan(self, domain: Any) -> tuple[int, Object]:
        libvirt, (xml, small) = binding(), self.check(domain)
        self.line.ask("hello", tunnel.CONNECT_SECONDS)
        end_backup(domain)
        for one in small:
            self.line.ask("fill", pace.START, name=one.name, data=base64.b64encode(one.data).decode(), notes=one.notes)
        # libvirt refuses an XML that the running guest no longer fits.
        flags, parameters = self._options(xml, 0, [disk["target"] for disk, _one in disks_of(ET.fromstring(xml))])
        parameters[libvirt.VIR_MIGRATE_PARAM_TLS_DESTINATION] = os.uname().nodename
        self.pace = self._pace(domain.maxMemory() / KIB_PER_GIB)
        return flags, parameters

    def _steer(self) -> None:
        """QEMU counts nothing as progress while it writes zeros to the new disks, which it does first."""
        if not self.pace.progress:
            self.pace.deadline = max(self.pace.deadline, self.line.active + pace.STALL)
        super()._steer()

    def _sever(self, *, urgent: bool) -> None:
        self.line.cut()

    def _give_disks(self) -> bool:
        """Write the decision. A store that doesn't answer may have taken it, so it is asked until it does."""
        while True:
            try:
                if custody.give(self.store, self.ticket):
                    return True
            except ResourceError as error:
                say(error, problem=True)
                time.sleep(1)
            else:
                self.why = "its move was ended at the moment of the switch, and it restarts here"
                self._await_end()
                return False

    def _switch(self) -> None:
        """Tell the target. If that fails, the next ticket does."""
        self.why, self.record.stage = "", SWITCHED
        try:
            self.line.ask("take", ADMIT)
        except ResourceError as error:
            self.why = str(error)
        self._await_end()

    def _discard(self) -> None:
        """The target ends an incomplete copy with the connection, and a complete one with the next ticket."""
