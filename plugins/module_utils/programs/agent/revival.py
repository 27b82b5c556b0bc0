# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Resume or restart the VMs of this node that an error of QEMU or of a disk has paused."""

from __future__ import annotations

from collections.abc import Iterable
from contextlib import suppress

from ...base.basics import libvirt, say
from ...cluster.operations.claims import TIMER_SECONDS, Busy, claim
from ...cluster.operations.conflicts import Operation
from ...engines.libvirt.power import Guest
from ...engines.node.members import members
from . import processes, vm


def revive(name: str, by: str) -> None:
    """Resume a VM, or else restart it. Raise Busy if another operation has it, or interrupted work."""
    with claim({name: Operation.START}, by=by, seconds=TIMER_SECONDS, waiting=lambda _reason: None):
        status = processes.STATUS / f"{name}.xml"
        pid, action = processes.halted(status), vm.revive
        if not pid:
            pid, action = processes.halted(status, "ioerror"), vm.resume
        if pid and (why := action(name, pid)):
            with libvirt.open("qemu:///system") as connection:
                guest = Guest(connection.lookupByName(name))
                # libvirt may not have noticed yet that the process is gone.
                guest.cut_power()
                guest.start()
            say(f"{name} was restarted: {why}.")


def revive_all(names: Iterable[str], by: str) -> None:
    """Revive these VMs, but for a storage VM, which has its own service. A busy one is left for the next run."""
    libvirt.registerErrorHandler(lambda _context, _error: None, None)
    for name in sorted(set(names).difference(members().storage_vms)):
        try:
            with suppress(Busy):
                revive(name, by)
        except (libvirt.libvirtError, OSError) as error:
            say(f"{name} can't be restarted: {error}", problem=True)
