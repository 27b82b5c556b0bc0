# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Each way in which the table changes when something happens to a node, a VM or a migration. Pure.

`settling.py` then finds nodes for the VMs that these leave without one.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterable

from ..capacity.model import NOWHERE
from .ownership import is_by_name
from .placer import FAILURE_SECONDS, avoided
from .table import NOT_MIGRATED, SHUTDOWN, Failure, Stay, Table

CANCELLED = "the migration was cancelled"
# Seconds before the cluster tries a migration of its own again. They double with each failure.
FIRST_REST = 60.0
LONGEST_REST = 3600.0
# The characters of a reason that are kept.
REASON = 400

# -- nodes


def came_up(table: Table, node: str) -> int:
    """A node's resource runs at home. Return the new term.

    This always writes, so that a late write of whoever has placed the node's VMs fails.
    """
    table.set_node(node, up=True, term=table.revision + 1, leaving="")
    return table.node(node).term


def went_down(table: Table, node: str) -> None:
    """A node's resource starts elsewhere, so the node is fenced, or has stopped without a guest."""
    table.set_node(node, up=False, term=table.revision + 1, leaving="", drain="")
    for name in table.on(node):
        table.set(name, failures=())
        lost_source(table, name)


def set_leaving(table: Table, node: str, why: str) -> None:
    """Pacemaker wants a node empty, or no longer."""
    table.set_node(node, leaving=why)
    for name in () if why else table.on(node):
        if not table.vms[name].owner:
            table.set(name, to="", evicted="")


# -- the life of a VM


def want(table: Table, name: str, *, running: bool) -> None:
    """Somebody starts or stops a VM. Earlier failures don't count, because their cause may be gone."""
    vm = table.vms[name]
    if not running:
        table.set(name, wanted=False, to="", evicted="", failures=(), why="")
    elif not (vm.wanted and vm.node):
        table.set(name, wanted=True, turn=table.revision + 1, failures=(), why="")


def forgive(table: Table, names: Iterable[str], node: str = NOWHERE) -> None:
    """The cause of the failures of VMs may be gone, on one node or on all."""
    for name in table.vms.keys() & names:
        table.set(name, failures=tuple(one for one in table.vms[name].failures if node and one.node != node))


def let_go(table: Table, name: str) -> None:
    """A node has no guest of a VM, and will not start one."""
    vm = table.vms[name]
    table.assign(name, NOWHERE, hint=vm.node if table.stopped else "")


def shut_down(table: Table, name: str) -> None:
    """A guest was shut down from inside, and stays off."""
    want(table, name, running=False)
    let_go(table, name)


def failed(table: Table, name: str, why: str, now: float) -> None:
    """A start has failed, or a guest has crashed. Its node tries again, unless that has happened too often."""
    vm = table.vms[name]
    recent = (one for one in vm.failures if abs(now - one.time) < FAILURE_SECONDS)
    table.set(name, failures=(*recent, Failure(vm.node, now)), why=why[:REASON], turn=table.revision + 1, handed=False)
    if vm.node in avoided(table.vms[name], now) or vm.pin not in ("", vm.node):
        let_go(table, name)


# -- migrations


def ask(table: Table, name: str, to: str, owner: str, now: float) -> None:
    """Somebody wants a VM on another node. A request for the same node keeps its owner."""
    if table.vms[name].to != to:
        table.set(name, to=to, owner=owner, asked=now)


def withdraw(table: Table, names: Iterable[str], now: float) -> None:
    """Somebody cancels migrations, and with them the drains that they belong to. A source ends its copy by itself."""
    for name in [name for name in names if table.vms[name].to]:
        vm = table.vms[name]
        if vm.owner and vm.owner == table.node(vm.node).drain:
            table.set_node(vm.node, drain="")
        if vm.copy:
            table.set(name, to="")
        else:
            stays(table, name, CANCELLED, now)


def abandon(table: Table, owner: str, now: float) -> None:
    """A run has ended, and with it all that it has asked for."""
    withdraw(table, [name for name, vm in table.vms.items() if vm.owner == owner], now)
    end_drains(table, owner)


def end_drains(table: Table, owner: str) -> None:
    """Give up the drains of an owner."""
    for node in [name for name, own in table.nodes.items() if own.drain == owner]:
        table.set_node(node, drain="")


def stays(table: Table, name: str, why: str, now: float, *, restarts: bool = False) -> None:
    """A migration has failed, and the guest is still on its node. Without a reason, nothing has gone wrong.

    It restarts elsewhere if its node shuts down, or if a drain `restarts` VMs. Otherwise, the owner's requests end,
    unless their copy has begun.
    """
    vm = table.vms[name]
    own, to = table.node(vm.node), vm.copy or vm.to
    if vm.to not in ("", to):
        # It has another target by now.
        table.set(name, copy="")
        return
    table.set(name, to="", owner="", asked=0, copy="")
    if not (why and table.runs(vm)) or vm.evicted:
        return
    drained = bool(own.drain or own.leaving) and not is_by_name(vm.owner)
    restart = own.leaving == SHUTDOWN or (restarts and drained and why != CANCELLED)
    again = vm.stayed is not None and now < vm.stayed.time + vm.stayed.rest + LONGEST_REST
    rest = min(2 * vm.stayed.rest, LONGEST_REST) if vm.stayed and again else FIRST_REST
    table.set(name, stayed=Stay(now, vm.node, to, why[:REASON], vm.owner, restart, rest))
    if restart:
        table.set(name, evicted=NOT_MIGRATED)
    elif vm.owner and why != CANCELLED:
        end_drains(table, vm.owner)
        for other in [other for other, one in table.vms.items() if one.owner == vm.owner and not one.copy]:
            table.set(other, to="", owner="", asked=0)


def hand_over(table: Table, name: str, to: str) -> None:
    """The source has given a guest up. A request that has come meanwhile goes along."""
    vm = table.vms[name]
    further = {} if vm.to in ("", to) else {"to": vm.to, "owner": vm.owner, "asked": vm.asked}
    table.set(name, pin=vm.pin and to, stayed=None)
    if is_by_name(vm.owner):
        table.set(name, left=vm.node, moved=vm.asked)
    if table.node(to).up:
        table.assign(name, to, handed=True, **further)
    else:
        table.assign(name, NOWHERE)


def lost_source(table: Table, name: str) -> None:
    """A node has lost a guest. If another one may have its copy, only that one can tell whether it runs."""
    copy = table.vms[name].copy
    table.assign(name, copy if table.node(copy).up else NOWHERE, hint=table.vms[name].to)
