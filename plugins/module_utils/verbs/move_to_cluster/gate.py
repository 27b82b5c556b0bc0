# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""cairn-receive-VM.service: lets one node of another cluster migrate one guest into the volumes that were made for it.

The other node chooses nothing: this cluster's record has the guest's XML, and that node's certificate.

Private to the collection. It runs on the nodes without Ansible.
"""

from __future__ import annotations

import base64
import re
import socket
import sys
from contextlib import ExitStack, closing, suppress
from queue import Empty, SimpleQueue
from threading import Thread
from typing import Any

from ...base.command import say
from ...base.resource import Object, ResourceError
from ...cluster.operations import custody
from ...cluster.operations.custody import IN, Move, Stage
from ...engines.libvirt.arrival import marked
from ...engines.libvirt.connection import binding, connect
from ...engines.libvirt.from_xml import disks_of
from ...engines.pools.names import ADDRESSES, split
from ...engines.pools.storage import Storage
from ...engines.store.interface import Store
from ...engines.store.opener import TIMEOUT_SECONDS, home_pool, options_here
from ..migrate.transfer import HOOK_FAILED, LOCAL
from . import copy, machine, tunnel
from .rpc import Daemon

# After libvirt's own. One for each VM that arrives on a node at the same time.
PORTS = range(49216, 49232)
# For the source to connect: somebody may be carrying the ticket.
WAIT_SECONDS = 3600
# For libvirt to start a QEMU with much memory. The source gives up sooner.
CALL_SECONDS = 3600


def listener() -> socket.socket:
    """Listen on the first free port."""
    both = socket.has_dualstack_ipv6()
    for port in PORTS:
        with suppress(OSError):
            return socket.create_server(
                ("", port), family=socket.AF_INET6 if both else socket.AF_INET, dualstack_ipv6=both
            )
    raise ResourceError(f"The TCP ports {PORTS[0]} to {PORTS[-1]} are all in use; wait for other moves to end.")


class Gate:
    """The target's end of one attempt. It takes one copy, and then ends."""

    def __init__(self, storage: Storage, store: Store, move: Move) -> None:
        """Connect to libvirt now, so that it doesn't add to the pause."""
        self.storage, self.store, self.move, self.root = storage, store, move, machine.parsed(move.details["guest"])
        self.connection, self.daemon = connect(LOCAL), Daemon(CALL_SECONDS)
        self.tls = tunnel.context(move.details["peer"], server=True)
        self.controls: SimpleQueue[socket.socket] = SimpleQueue()
        # Those of the copy's QEMU, by the kind of connection.
        self.ports: dict[str, int] = {}
        self.is_begun = self.is_complete = self.is_taken = False
        libvirt = binding()
        self.flags = libvirt.VIR_MIGRATE_LIVE | libvirt.VIR_MIGRATE_PEER2PEER | libvirt.VIR_MIGRATE_TLS
        self.flags |= libvirt.VIR_MIGRATE_PAUSED | libvirt.VIR_MIGRATE_NON_SHARED_DISK * bool(disks_of(self.root))

    def close(self) -> None:
        """Disconnect."""
        self.daemon.close()
        self.connection.close()

    def accept(self, port: socket.socket) -> None:
        """Attend to each connection in a thread, so that a stranger holds nothing up."""

        def attend(plain: socket.socket) -> None:
            with plain, suppress(OSError), ExitStack() as stack:
                link = stack.enter_context(self.tls.wrap_socket(tunnel.tuned(plain), server_side=True))
                wish = tunnel.receive(link)
                kind = str(wish.get("kind")) if wish.get("copy") == self.move.copy else ""
                if kind == tunnel.CONTROL:
                    stack.pop_all()
                    self.controls.put(link)
                elif kind in self.ports:
                    tunnel.pump(link, stack.enter_context(tunnel.to_qemu(self.ports[kind], kind)))

        with suppress(OSError):
            while True:
                Thread(target=attend, args=(port.accept()[0],), daemon=True).start()

    def serve(self) -> None:
        """Answer the source's calls, until it has given the VM or the connection ends."""
        calls = {"hello": dict, "fill": self.fill, "prepare": self.prepare, "finish": self.finish, "take": self.take}
        with suppress(Empty, OSError), self.controls.get(timeout=WAIT_SECONDS) as link:
            link.settimeout(None)
            while not self.is_taken:
                message = tunnel.receive(link)
                try:
                    call: Any = calls[message.pop("call")]
                    answer = call(**message)
                except (ResourceError, LookupError, TypeError, ValueError, AttributeError) as error:
                    answer = {"error": HOOK_FAILED.sub("", str(error)).strip()}
                    say(answer["error"], problem=True)
                tunnel.send(link, answer)

    def _refuse_late(self) -> None:
        if self.is_begun or (custody.read(self.store, IN + self.move.vm) or self.move) != self.move:
            raise ResourceError("this ticket is used up")

    def fill(self, name: str, data: str, notes: dict[str, str]) -> Object:
        """Write the seed or the variables of UEFI. Addresses from pools are each cluster's own business."""
        self._refuse_late()
        content, pool = base64.b64decode(data), machine.volumes(self.root)[name]
        with self.storage[pool].open(name) as volume:
            if len(content) != volume.size():
                raise ResourceError(f"{name} has changed its size")
            volume.write(0, content)
            volume.flush()
            for key in notes.keys() - {ADDRESSES}:
                volume.set_note(key, notes[key])
        return {}

    def prepare(self, cookie: str, running: bool) -> Object:
        """Start the copy's QEMU, which only listens on loopback."""
        self._refuse_late()
        self.is_begun = True
        # libvirt looks for the disks that it should fill before it calls its hook.
        for pool, name in map(split, self.move.details["volumes"]):
            self.storage[pool].acquire(name)
        parameters = [("destination_xml", marked(self.move.details["guest"], running=running, foreign=True))]
        parameters += [("migrate_uri", f"tcp://{tunnel.LOOPBACK}"), ("listen_address", tunnel.LOOPBACK)]
        parameters += [("migrate_disks", disk["target"]) for disk, _element in disks_of(self.root)]
        answer, uri = self.daemon.prepare(parameters, cookie, self.flags)
        self.ports[tunnel.MEMORY] = int(uri.rpartition(":")[2])
        if disks := re.search(r"<nbd port='(\d+)'", answer):
            self.ports[tunnel.DISK] = int(disks[1])
        return {"cookie": answer}

    def finish(self, cookie: str, cancelled: bool) -> Object:
        """Complete the copy, which stays paused, or end it."""
        answer = self.daemon.finish(self.move.vm, cookie, self.flags, cancelled=cancelled)
        self.is_complete = True
        return {"cookie": answer}

    def take(self) -> Object:
        """The source has given the VM. Only the process that writes that down here starts the copy at once."""
        if not self.is_complete:
            raise ResourceError("the copy is not complete")
        move, is_first = custody.take(self.store, self.move)
        if move.stage == Stage.DROPPED:
            raise ResourceError("the move was cancelled here")
        self.is_taken = True
        if is_first:
            copy.resume(self.connection, move.vm)
        return {}


def receive(storage: Storage, vm: str, identity: str) -> None:
    """Put the port into the record of a copy, wait for the source, and make the VM highly available."""
    store = storage.store(home_pool())
    with listener() as port:
        move = custody.announce(store, vm, identity, port.getsockname()[1])
        with closing(Gate(storage, store, move)) as gate:
            Thread(target=gate.accept, args=(port,), daemon=True).start()
            gate.serve()
        tunnel.cut(port)
    if gate.is_taken:
        copy.install(store, move)
        say(f"{vm} has arrived from {move.origin}.")


def main() -> int:
    """Entry point."""
    try:
        with Storage(options_here(3 * TIMEOUT_SECONDS)) as storage:
            receive(storage, *sys.argv[1:])
    except (ResourceError, OSError) as error:
        say(error, problem=True)
        return 1
    return 0
