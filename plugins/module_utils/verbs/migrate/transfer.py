# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One live migration, from libvirt to libvirt and encrypted. Whatever fails, the guest runs on at most one node.

The target keeps its copy paused. Left to itself, libvirt would start the copy, and also resume the original if the
answer got lost. Here, the copy is started only when the source has committed itself to ending the original; until then,
every failure leaves the guest where it was. There is no post-copy, which would lose the guest with either node.

Private to the collection.
"""

from __future__ import annotations

import os
import re
import time
from collections.abc import Callable, Sequence
from contextlib import closing, suppress
from threading import Event, Thread
from typing import Any

from ...base.basics import running_domain
from ...base.command import say, wait
from ...base.resource import Object, ResourceError
from ...cluster.operations.claims import claim, confirm
from ...cluster.operations.conflicts import Operation
from ...engines.libvirt.arrival import admit, fitted, is_arriving, marked, uncached
from ...engines.libvirt.connection import binding, connect, explained, unless_gone
from ...engines.libvirt.migration_progress import HANGING
from ...engines.libvirt.pull import end_backup
from ...engines.libvirt.release import RESUME, is_overdue, read_note, release_overdue
from ...engines.network import evpn
from ...engines.store.interface import StoreSilent
from . import disks, link, pace
from .journal import SWITCHED, Record, Status
from .ports import ports_of, share_ports

LOCAL = "qemu:///system"
# Seconds between two looks at the status file, which add to the guest's pause, and at the statistics.
GLANCE, LOOK = 0.005, 0.25
# Seconds that libvirt has to cancel a copy, and that the target has to answer afterwards.
CANCEL, ANSWER = 5.0, 10.0
# Seconds for which the start of the copy is tried. After that, the service on the target does it.
ADMIT = 20.0
# Seconds after a copy should have been given up in which libvirt must have ended it.
OVERDUE = 90.0
# Seconds for which a guest that has moved stays claimed, unless the table says where it runs.
HAND_OVER = 30.0
WAITING = "waiting"
KIB_PER_GIB = 2**20
# What libvirt puts before the words of a hook, with its whole environment.
HOOK_FAILED = re.compile(r"^Hook script execution failed: .*? unexpected exit status \d+: ", re.DOTALL)


def in_background(work: Callable[[], object]) -> Thread:
    """Start a thread that may hang for ever, and whose errors from libvirt don't matter."""

    def attempt() -> None:
        with suppress(ResourceError, binding().libvirtError):
            work()

    thread = Thread(target=attempt, daemon=True)
    thread.start()
    return thread


def discard_copy(connection: Any, name: str) -> None:
    """End what a failed migration has left on its target."""
    with unless_gone():
        if (domain := running_domain(connection, name)) and is_arriving(domain):
            domain.destroy()


def discard_own_copy(name: str) -> None:
    """End a copy on this node, without waiting for libvirt."""

    def discard() -> None:
        with closing(connect(LOCAL)) as connection:
            discard_copy(connection, name)

    in_background(discard)


class Transfer:
    """The migration of one guest from this node. `run` carries it out; other threads may watch and cancel it."""

    def __init__(self, record: Record, settings: Object, on_ready: Callable[[], None] | None = None) -> None:
        """`settings` has the target's `address` and `uri`, `pause_ms`, `streams` and `start_timeout`.

        With `on_ready`, it calls that when it has the VM, and then waits until its `turn` is set.
        """
        self.on_ready, self.is_ready, self.turn = on_ready, False, Event()
        if on_ready is None:
            self.turn.set()
        self.record, self.settings, self.status = record, settings, Status(record.name)
        self.pace = self._pace(0)
        # Why the guest has stayed; the first reason counts.
        self.why = ""
        # What it waits for before the copy, such as "the snapshot of web1 (on node2)".
        self.waits = ""
        self.done = Event()
        self._claimed, self._ended = Event(), Event()
        self._domain: Any = None
        self._target: Any = None
        self._call: Thread | None = None

    def cancel(self, why: str) -> None:
        """Have the wait or the copy end, unless it is too late."""
        self.why = self.why or why

    def state(self) -> str:
        """Return the stage, that it waits, or that libvirt hangs. libvirt may still complete the copy then."""
        if (self.waits or not self.turn.is_set()) and not self._ended.is_set():
            return WAITING
        hangs = self.record.stage != SWITCHED and time.monotonic() > self.pace.deadline + OVERDUE
        return HANGING if hangs else self.record.stage

    def run(self, *, begun: bool = False) -> None:
        """Migrate the guest. If an earlier process has `begun`, libvirt has gone on without it."""
        keeper = in_background(lambda: self._keep_claim(begun=begun))
        try:
            try:
                (self._rejoin if begun else self._begin)()
            except (ResourceError, binding().libvirtError) as error:
                self.cancel(str(error))
            if not (begun or self._call):
                # Nothing was copied. What libvirt's files say is about another migration.
                self.record.remove()
            elif self.record.stage == SWITCHED or (self._follow() and self._give_disks()):
                self._switch()
            else:
                self._stay()
            share_ports(self.record.ports)
        finally:
            self._domain = self._target = None
            self._ended.set()
            if self.record.stage != SWITCHED:
                # The next migration of this VM must not take the claim for its own.
                keeper.join()
            self.done.set()

    def _keep_claim(self, *, begun: bool) -> None:
        """Have the VM until the table says where it runs. A copy that has `begun` is followed even without that."""

        def waiting(reason: str) -> None:
            if self._ended.is_set() or (self.why and not begun):
                raise ResourceError(self.why)
            self.waits = "" if begun else reason

        deadline = self.pace.deadline
        try:
            while True:
                try:
                    with claim({self.record.name: Operation.MIGRATE}, waiting=waiting):
                        self._claimed.set()
                        self._ended.wait()
                        wait(lambda: self.record.stage != SWITCHED or not self.record.exists(), HAND_OVER)
                        return
                except StoreSilent:
                    if time.monotonic() > deadline and not begun:
                        raise
                    waiting("an answer from Ceph")
                    time.sleep(1)
        except ResourceError as error:
            if not begun:
                self.cancel(str(error))
        finally:
            if not (begun or self._claimed.is_set()):
                self.cancel("it could not be claimed; see 'journalctl -u cairn-migrate'")

    def _await_turn(self) -> Any:
        """Return the guest when it is claimed, and no snapshot keeps it still. Raise ResourceError if cancelled."""
        while not (self._claimed.wait(LOOK) or self.why):
            pass
        connection = None
        while not self.why:
            connection = connection or connect(LOCAL)
            domain = running_domain(connection, self.record.name)
            if domain is None or is_arriving(domain):
                raise ResourceError("it is not running")
            # A snapshot may have lost its claim. A guest whose agent never confirms a thaw can move all the same.
            if not read_note(domain) or is_overdue(domain):
                release_overdue(domain, (RESUME,))
                self._wait_in_line()
                return domain
            self.waits = f"the end of a snapshot of {self.record.name}"
            time.sleep(LOOK)
        raise ResourceError(self.why)

    def _wait_in_line(self) -> None:
        """Wait until the copy may begin. Raise ResourceError if cancelled."""
        self.waits, self.is_ready = "", True
        if self.on_ready:
            self.on_ready()
        while not (self.why or self.turn.wait(10 * GLANCE)):
            pass
        if self.why:
            raise ResourceError(self.why)

    def _pace(self, gibibytes: float, *, plain: bool = False) -> pace.Pace:
        start = self.settings.get("start_timeout", pace.START)
        return pace.Pace(self.settings["pause_ms"], gibibytes, time.monotonic(), plain=plain, start=start)

    def _rejoin(self) -> None:
        self._domain = running_domain(connect(LOCAL), self.record.name)
        # Now, so that it doesn't add to the pause.
        in_background(self._reach_target)

    def _reach_target(self) -> Any:
        if self._target is None or not self._target.isAlive():
            self._target = connect(self.settings["uri"], ANSWER)
        return self._target

    def _begin(self) -> None:
        libvirt, record = binding(), self.record
        try:
            self._domain = domain = self._await_turn()
        finally:
            self.pace, self.waits = self._pace(0), ""
        record.running = domain.state() != [libvirt.VIR_DOMAIN_PAUSED, libvirt.VIR_DOMAIN_PAUSED_USER]
        flags, parameters = self._plan(domain)
        domain.migrateSetMaxDowntime(self.pace.pause)
        confirm(record.name)
        record.save()
        share_ports(record.ports, os.uname().nodename, record.to)
        evpn.prepare_departure()

        def migrate() -> None:
            try:
                domain.migrateToURI3(self.settings["uri"], parameters, flags)
            except libvirt.libvirtError as error:
                self.cancel(HOOK_FAILED.sub("", str(error)).strip())

        if not self.why:
            self._call = in_background(migrate)

    def _plan(self, domain: Any) -> tuple[int, Object]:
        """Make the guest and the target ready. Return libvirt's flags and parameters."""
        libvirt, record = binding(), self.record
        discard_copy(self._reach_target(), record.name)
        end_backup(domain)
        xml = domain.XMLDesc(libvirt.VIR_DOMAIN_XML_SECURE | libvirt.VIR_DOMAIN_XML_MIGRATABLE)
        record.ports = ports_of(xml)
        size, speed = domain.maxMemory() / KIB_PER_GIB, link.speed_to(self.settings["address"])
        qemu = min(domain.connect().getVersion(), self._target.getVersion())
        streams = pace.streams(self.settings["streams"], speed, os.cpu_count() or 1, qemu, size)
        local = disks.local_disks(xml, domain)
        record.volumes, record.paired = [one.identity for one in local], disks.paired_disks(xml)
        self.pace = self._pace(size, plain=not streams)
        copy = marked(xml, running=record.running, disks=disks.to_text(local))
        return self._options(copy, streams, [one.target for one in local])

    def _options(self, xml: str, streams: int, targets: Sequence[str] = ()) -> tuple[int, Object]:
        """Return libvirt's flags and parameters. A guest that writes faster than it is copied is slowed down."""
        libvirt, address = binding(), self.settings["address"]
        flags = libvirt.VIR_MIGRATE_LIVE | libvirt.VIR_MIGRATE_PEER2PEER | libvirt.VIR_MIGRATE_TLS
        flags |= libvirt.VIR_MIGRATE_AUTO_CONVERGE | libvirt.VIR_MIGRATE_PAUSED
        if self._domain.isPersistent():
            flags |= libvirt.VIR_MIGRATE_UNDEFINE_SOURCE
        parameters: Object = {libvirt.VIR_MIGRATE_PARAM_URI: f"tcp://{address}"}
        parameters[libvirt.VIR_MIGRATE_PARAM_DEST_XML] = fitted(uncached(xml))
        if streams:
            flags |= libvirt.VIR_MIGRATE_PARALLEL
            parameters[libvirt.VIR_MIGRATE_PARAM_PARALLEL_CONNECTIONS] = streams
        if targets:
            # Synchronous, or the copy might never catch up with a guest that writes a lot.
            flags |= libvirt.VIR_MIGRATE_NON_SHARED_DISK | libvirt.VIR_MIGRATE_NON_SHARED_SYNCHRONOUS_WRITES
            parameters[libvirt.VIR_MIGRATE_PARAM_MIGRATE_DISKS] = list(targets)
        return flags, parameters

    def _follow(self) -> bool:
        """Wait until the source has committed itself (True) or has no copy under way (False).

        This thread never waits for libvirt, which doesn't answer in the last phase.
        """
        steering, cancelled = in_background(self._steer), None
        while True:
            calling = self._call is not None and self._call.is_alive()
            self.status.refresh()
            if self.status.committed:
                return True
            if not (calling or self.status.migrating):
                return not self.status.pid and self.status.ended_by_migration()
            now = time.monotonic()
            self.cancel(self.pace.hopeless(now))
            if not steering.is_alive():
                steering = in_background(self._steer)
            if self.why and now - (cancelled := cancelled or now) > CANCEL:
                self._sever(urgent=self.status.paused or now > self.pace.deadline + OVERDUE / 2)
                cancelled = now
            time.sleep(GLANCE)

    def _sever(self, *, urgent: bool) -> None:
        """End QEMU's connections. If `urgent`, also libvirtd's, which ends its other migrations to that node."""
        link.sever(self.status.pid, self.settings["address"], self.record.to if urgent else None)

    def _steer(self) -> None:
        """Look at the copy once, after a while. A libvirtd that was killed starts again, and cancels the copy."""
        time.sleep(LOOK)
        domain = self._domain
        if domain is None or not domain.connect().isAlive():
            self._domain = running_domain(connect(LOCAL), self.record.name)
        elif self.why:
            domain.abortJob()
        else:
            before = self.pace.pause
            self.pace.see(domain.jobStats(), time.monotonic())
            if self.pace.pause != before:
                domain.migrateSetMaxDowntime(self.pace.pause)

    def _give_disks(self) -> bool:
        """Make the copies of local disks the VM's own, and the target the owner of paired ones.

        Return False if the target has lost one of them.
        """
        record = self.record
        while record.volumes or record.paired:
            try:
                owns = disks.change_owner(record.paired, record.to)
                if owns and (not record.volumes or disks.hand_over(record.volumes, record.to)):
                    break
            except ResourceError as error:
                say(error, problem=True)
                time.sleep(1)
            else:
                self.why = f"it was lost on {self.record.to} at the moment of the switch, and restarts"
                self._await_end()
                return False
        return True

    def _await_end(self) -> None:
        """Wait until libvirt has ended the guest here."""

        def gone() -> bool:
            self.status.refresh()
            return not self.status.pid

        while not wait(gone, ANSWER, pause=10 * GLANCE):
            in_background(lambda: connect(LOCAL).close())

    def _switch(self) -> None:
        """Start the guest on the target, and wait until it is gone here."""

        def admitted() -> bool:
            try:
                with explained(self.record.to):
                    domain = running_domain(self._reach_target(), self.record.name)
                    if domain is None:
                        self.why = f"it was lost on {self.record.to} at the moment of the switch, and restarts"
                    else:
                        admit(domain, running=self.record.running)
            except ResourceError as error:
                say(error, problem=True)
                return False
            return True

        self.why, self.record.stage = "", SWITCHED
        self.record.save()
        wait(admitted, ADMIT)
        self._await_end()
        if self.record.volumes:
            in_background(disks.sweep)

    def _stay(self) -> None:
        """Make sure that the guest runs here, and that nothing of it is left on the target."""
        libvirt = binding()

        def runs() -> bool:
            with suppress(ResourceError, libvirt.libvirtError), closing(connect(LOCAL)) as connection:
                domain = running_domain(connection, self.record.name)
                # After a restart of its own, libvirtd can't know whether the target has started the copy.
                if domain and domain.state()[0] == libvirt.VIR_DOMAIN_PAUSED and domain.state()[1] in waiting:
                    domain.resume()
                return True
            return False

        self.cancel("libvirt has ended the copy; see 'journalctl -u libvirtd' on both nodes")
        waiting = (libvirt.VIR_DOMAIN_PAUSED_MIGRATION, libvirt.VIR_DOMAIN_PAUSED_UNKNOWN)
        self.status.refresh()
        while self.record.running and self.status.paused and not runs():
            time.sleep(1)
            self.status.refresh()
        self.record.remove()
        self._discard()

    def _discard(self) -> None:
        """End the copy, and give its volumes up."""
        in_background(lambda: discard_copy(self._reach_target(), self.record.name)).join(ANSWER)
        if self.record.volumes:
            with suppress(StoreSilent):
                disks.withdraw(self.record.volumes)
