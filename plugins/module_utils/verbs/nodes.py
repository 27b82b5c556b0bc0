# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Drain a node, and return it to service.

drain.yml and undrain.yml take the same steps as tasks, because they work on several nodes, and show the progress.

Private to the collection. It runs on the nodes without Ansible.
"""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import closing, contextmanager

from ..base.command import run
from ..base.resource import ResourceError, tell, warn
from ..cluster.ha.migration import Waiter
from ..cluster.ha.nodes import await_quorum, set_availability
from ..cluster.ha.state import is_installed
from ..cluster.operations.claims import claim
from ..cluster.operations.conflicts import Operation
from ..engines.libvirt.connection import binding, connect, explained
from ..engines.node import lock
from ..engines.node.members import members
from ..engines.store.opener import connection, is_admin
from .migrations import WAIT_SECONDS
from .verb import REFUSED, Answer, Context, verb

STORAGE_UNIT = "cairn-storage-vm.service"
# For the start or the stop of a storage VM.
STORAGE_VM_SECONDS = 1800
# No VM can have this name.
CLUSTER = "the cluster"


def storage_vm_of(node: str) -> str:
    """Return the VM that has the OSDs of a node, if any."""
    return next((vm for vm, home in members().storage_vms.items() if home == node), "")


@contextmanager
def locked(context: Context, name: str, node: str) -> Iterator[None]:
    """Keep playbooks away with this node's lock, and this command on other nodes with a claim."""
    here, playbook = os.uname().nodename, f"playbooks/{name}.yml -e node={node}"
    if not is_installed():
        text = "Nothing was changed, because this needs Pacemaker. Without it, shut the node's VMs down yourself."
        raise ResourceError(text, code=REFUSED)
    if not (is_admin() and lock.is_lockable()):
        others = ", ".join(one for one in members().monitors if one != here) or "a full member"
        text = f"Nothing was changed: {here} can't lock the cluster or set Ceph's flags. Run this on {others}"
        raise ResourceError(f"{text}, or run {playbook}.", code=REFUSED)
    if storage_vm_of(node) and node != here:
        text = f"Nothing was changed: only {node} can stop and start its storage VM. Run this there, or run {playbook}."
        raise ResourceError(text, code=REFUSED)
    with lock.held_here(f"cairn node {name} {node}", context.by) as other:
        if other:
            who = f"{other['playbook']}, started by {other['user']} on {other['host']} (process {other['process']})"
            raise ResourceError(f"Another run is changing this cluster: {who}. Wait until it has ended.", code="locked")
        await_quorum(context.timeout)
        with claim({CLUSTER: Operation.CHANGE}, by=context.by, seconds=0):
            yield


def runs_here(vm: str) -> bool:
    """Whether this node's libvirt runs a VM."""
    with closing(connect("qemu:///system")) as libvirt, explained(f"domain {vm}"):
        return vm in {one.name() for one in libvirt.listAllDomains(binding().VIR_CONNECT_LIST_DOMAINS_ACTIVE)}


def stop_storage_vm(context: Context, node: str, vm: str) -> None:
    """Stop this node's storage VM. Draining takes long, so Ceph is asked once more."""
    if not runs_here(vm):
        return
    if blockers := list(connection(context.options()).blockers({node})):
        raise ResourceError(f"{node} is drained, but {vm} was not stopped. {' '.join(blockers)}")
    tell(f"Stopping {vm}.")
    run("systemctl", "stop", STORAGE_UNIT, seconds=STORAGE_VM_SECONDS)
    # systemd considers a failed unit stopped, although the storage VM may still run.
    if runs_here(vm):
        raise ResourceError(f"{node} is drained, but {vm} still runs; see 'journalctl -u {STORAGE_UNIT}'.")


@verb("Drain the node")
def drain(context: Context, node: str, leave_vms: bool = False, drain_timeout: int = WAIT_SECONDS) -> Answer:
    """Move all VMs away from a node, for maintenance. Ctrl-C cancels that."""
    with locked(context, "drain", node):
        waiter = Waiter(nodes=[node], empty=[node])
        # The release of the lock cancels the migrations.
        set_availability(context.options(cancel_on_exit=True), node, "drained", leave_vms=leave_vms)
        if problems := waiter.wait(drain_timeout):
            return Answer({"name": node, "moved": waiter.lines}, [], problems)
        connection(context.options()).set_away(node, away=True)
        if vm := storage_vm_of(node):
            stop_storage_vm(context, node, vm)
    return Answer({"name": node, "state": "drained", "moved": waiter.lines}, [f"{node}: drained"])


@verb("Return the node to service")
def undrain(context: Context, node: str, undrain_timeout: int = WAIT_SECONDS) -> Answer:
    """Return a node to service, and its VMs to the node. Ctrl-C cancels that."""
    options = context.options(cancel_on_exit=True)
    with locked(context, "undrain", node):
        if vm := storage_vm_of(node):
            tell(f"Starting {vm}.")
            run("systemctl", "start", STORAGE_UNIT, seconds=STORAGE_VM_SECONDS)
        waiter = Waiter(nodes=[node])
        own = set_availability(options, node, "returning").returning
        if problems := waiter.wait(undrain_timeout):
            return Answer({"name": node, "moved": waiter.lines}, [], problems)
        connection(context.options()).await_daemons(node)
        connection(context.options()).set_away(node, away=False)
        if away := sorted(set(own) - set(set_availability(options, node, "active").running)):
            warn(f"Not moved back, because they are off, or of free capacity or rules: {', '.join(away)}.")
    return Answer({"name": node, "state": "online", "moved": waiter.lines}, [f"{node}: in service"])
