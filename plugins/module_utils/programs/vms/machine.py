# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""All that the service does to its node, beside using the store. A simulated cluster has another class for it."""

from __future__ import annotations

import os
import socket
import time
from collections.abc import Callable, Iterable
from contextlib import suppress
from functools import partial
from pathlib import Path
from threading import Thread

from ...base.basics import libvirt, running_domain, say
from ...base.command import wait
from ...base.config_file import write_atomically
from ...cluster.ha import bell, ownership, unrecorded
from ...cluster.ha.members import Members, read_members
from ...cluster.pacemaker import cli
from ...cluster.pacemaker.cib import STANDBY, VMS
from ...engines.pools.names import PROOF
from ...verbs.migrate import journal
from ...verbs.migrate.settings import configured, settings_for
from ...verbs.migrate.transfer import Transfer, discard_own_copy
from ..agent import power, processes, roster, tpm, vm
from ..agent.roster import Entry, Guest

# The agent of the releases 1.x, and what takes its place until their resources are gone; see cluster/ha/changeover.py.
FORMER_AGENT = Path("/usr/lib/ocf/resource.d/cairn/vm")
IDLE_AGENT = b'#!/bin/sh\n[ "$1" = stop ] || exit 7\n'
# It exists while cairn-power.service runs.
POWER = Path("/sys/fs/cgroup/system.slice/cairn-power.service")
# How long libvirt may take to notice that a process has ended.
CLEANUP_SECONDS = 5.0
SHUT_DOWN = "it was shut down from inside"


class Machine:
    """This node."""

    now = staticmethod(time.time)
    clock = staticmethod(time.monotonic)
    permit = staticmethod(roster.permit)
    entries = staticmethod(roster.entries)
    save = staticmethod(roster.save)
    ended_owners = staticmethod(ownership.ended)
    waiting_copies = staticmethod(journal.waiting_copies)
    discard_copy = staticmethod(discard_own_copy)

    def __init__(self) -> None:
        """Nothing is asked yet."""
        self.node = os.uname().nodename
        # As many as Pacemaker would start at a time.
        self.starts_at_once = 2 * max(os.cpu_count() or 1, 2)
        self.killed: set[int] = set()
        self.ignored: list[int] | None = None
        libvirt.registerErrorHandler(lambda _context, _error: None, None)

    def say(self, text: object) -> None:
        """Write to the journal."""
        say(text)

    def beside(self, work: Callable[[], None]) -> Callable[[], bool]:
        """Do something in a thread that may hang, and wake the service afterwards. Return whether it is done."""
        done = []

        def run() -> None:
            try:
                work()
            finally:
                done.append(True)
                self.wake()

        Thread(target=run, daemon=True).start()
        return lambda: bool(done)

    def wake(self) -> None:
        """End the service's pause."""
        with suppress(OSError), socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as sender:
            sender.sendto(b"", socket.MSG_DONTWAIT, bell.INSIDE)

    # -- Pacemaker

    def members(self) -> Members:
        """Ask Pacemaker."""
        return read_members()

    def set_standby(self, *, standby: bool) -> None:
        """Begin or end the standby of this node."""
        cli.set_attribute(self.node, STANDBY, "on" if standby else None)

    def failed_resources(self) -> set[str]:
        """Return the nodes whose resources have failed on this one."""
        own, prefix = f"/cib/status/node_state[@uname='{self.node}']", f"fail-count-{VMS}"
        found = cli.find(f"{own}/transient_attributes//nvpair[starts-with(@name, '{prefix}')]")
        return {one.get("name", "").removeprefix(prefix).partition("#")[0] for one in found}

    def clear_failures(self, node: str) -> None:
        """Have Pacemaker forget that the resource of a node has failed here."""
        cli.ask_pacemaker("crm_resource", "--cleanup", "--resource", VMS + node, "--node", self.node)

    def retire_former_agent(self) -> None:
        """Keep Pacemaker from stopping a guest whose former resource is deleted."""
        if processes.content(FORMER_AGENT) not in (b"", IDLE_AGENT):
            write_atomically(FORMER_AGENT, IDLE_AGENT, 0o755)

    # -- guests

    def guests(self) -> dict[str, Guest]:
        """Return the guests, without those that were killed and only wait for a pool."""
        found = roster.guests()
        self.killed &= {one.pid for one in found.values()}
        return {name: one for name, one in found.items() if one.pid not in self.killed}

    def is_foreign(self, name: str, guest: Guest) -> bool:
        """Whether a guest can't be one of the cluster's VMs."""
        return guest.is_defined or name.startswith(PROOF)

    def ignore(self, pids: Iterable[int]) -> None:
        """Tell the agent which guests need not leave."""
        if (ignored := sorted({*pids, *self.killed})) != self.ignored:
            roster.write(roster.IGNORED, " ".join(map(str, ignored)))
            self.ignored = ignored

    def is_occupied(self) -> bool:
        """Whether the agent would refuse to stop."""
        return bool(roster.occupants())

    def power_fails(self) -> bool:
        """Whether power.py is shutting all guests down."""
        return power.EVERYTHING.exists() and POWER.exists()

    def start_seconds(self) -> float:
        """Return ha_start_timeout."""
        return float(configured()["start_timeout"])

    def drain_restarts(self) -> bool:
        """Return ha_drain_restarts."""
        return bool(configured()["restart"])

    def start(self, name: str, entry: Entry) -> str:
        """Start a guest. Return why that has failed, if it has."""
        until = time.monotonic() + self.start_seconds()
        (power.SHUT / name).unlink(missing_ok=True)
        try:
            if entry.tpm:
                # Without it, the guest could not open its disks.
                tpm.fetch(name, tpm.FOLDERS / entry.tpm)
            vm.start(name, until, latest=until)
        except (vm.Failure, tpm.Failure, libvirt.libvirtError, OSError) as error:
            say(f"{name}: {error}", problem=True)
            return vm.exit_reason(str(error))
        return ""

    def admit(self, name: str) -> None:
        """Make a complete copy the guest, because its source has given it up, but could not start it."""
        vm.try_with(name, vm.admit)

    def end(self, name: str, guest: Guest) -> None:
        """Cut the power of a guest, or end a copy."""
        vm.end(name, guest.pid)
        self._gone(name, guest.pid)

    def stop(self, name: str, guest: Guest, entry: Entry) -> None:
        """Shut a guest down, and cut its power when its time is up."""
        left = entry.shutdown_timeout - max(time.time() - entry.since, 0)
        vm.stop(name, guest.pid, time.monotonic() + left)
        self._gone(name, guest.pid)
        self.save_tpm(name, entry)

    def _gone(self, name: str, pid: int = 0) -> None:
        if pid and processes.is_qemu(pid):
            self.killed.add(pid)
        wait(lambda: not (processes.STATUS / f"{name}.xml").exists(), CLEANUP_SECONDS, pause=vm.LOOK / 5)

    def save_tpm(self, name: str, entry: Entry) -> None:
        """Copy the state of a TPM to the cluster, if it has changed. After a fence, it may be outdated."""
        if entry.tpm and self.permit() and tpm.is_unsaved(folder := tpm.FOLDERS / entry.tpm):
            try:
                tpm.save(name, folder)
            except (tpm.Failure, OSError) as error:
                say(f"{name}: the state of its TPM is not saved: {error}", problem=True)

    def needs_tending(self, guest: Guest, entry: Entry) -> bool:
        """Whether there is something to do for a guest that runs. This asks no daemon."""
        troubled = guest.state != "running" and (guest.state != "paused" or guest.reason in ("ioerror", "unknown"))
        return troubled or guest.is_marked or bool(entry.tpm and tpm.is_unsaved(tpm.FOLDERS / entry.tpm))

    def tend(self, name: str, guest: Guest, entry: Entry) -> str:
        """Do that. If only a restart helps, end the guest, and return why."""
        self.save_tpm(name, entry)
        why = ""
        if guest.is_marked and not guest.is_copy:
            # Its source was lost just after starting it. At its next pause, it would be ended as a mere copy.
            vm.try_with(name, vm.unmark)
        elif guest.state == "pmsuspended":
            vm.try_with(name, vm.wake)
        elif guest.state == "crashed":
            why = "its guest has crashed"
            vm.end(name, guest.pid)
        elif guest.state == "paused" and guest.reason in ("ioerror", "unknown"):
            why = (vm.resume if guest.reason == "ioerror" else vm.revive)(name, guest.pid)
        if why:
            self._gone(name, guest.pid)
        return why

    def inquest(self, name: str, entry: Entry) -> tuple[bool, str]:
        """Return whether somebody has switched a guest off while the store was silent, or else why it has ended.

        That is SHUT_DOWN if it has done so itself, and empty if power.py has.
        """
        self._gone(name)
        self.save_tpm(name, entry)
        if (power.SHUT / name).exists():
            return False, ""
        if unrecorded.noted_off(name, int(entry.since)):
            return True, ""
        if b"shutting down, reason=shutdown" in journal.Status(name).last_words():
            return False, SHUT_DOWN
        return False, f"its process has ended; see /var/log/libvirt/qemu/{name}.log"

    # -- migrations

    def transfer(self, name: str, to: str) -> Transfer:
        """Claim a VM in the background. Its copy begins when the transfer gets its turn."""
        one = Transfer(journal.Record(name, to), settings_for(to), self.wake)
        self.beside(one.run)
        return one

    def unfinished_transfers(self) -> list[Transfer]:
        """Follow the migrations that an earlier process has begun."""
        found = [Transfer(record, settings_for(record.to)) for record in journal.records()]
        for one in found:
            self.beside(partial(one.run, begun=True))
        return found

    def end_elsewhere(self, name: str, node: str) -> None:
        """End a guest that has migrated to a node just after that had stopped its resource."""

        def end() -> None:
            with libvirt.open(f"qemu+tls://{node}/system") as connection:
                if domain := running_domain(connection, name):
                    domain.destroy()

        vm.within(vm.PATIENCE, end)
