# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The commands that drain a node and return it to service, with the steps of drain.yml and undrain.yml.

Private to the collection. It runs on the nodes without Ansible.
"""

from __future__ import annotations

import os
from argparse import Namespace
from collections.abc import Iterator
from contextlib import contextmanager

from ansible_collections.cairn.hci.plugins.module_utils.command import run
from ansible_collections.cairn.hci.plugins.module_utils.command_line.ceph import await_osds, set_noout
from ansible_collections.cairn.hci.plugins.module_utils.command_line.common import (
    REFUSED,
    TIMEOUT_SECONDS,
    Answer,
    apply,
    options,
    user_name,
)
from ansible_collections.cairn.hci.plugins.module_utils.command_line.show import domains_of
from ansible_collections.cairn.hci.plugins.module_utils.ha.migration import Waiter
from ansible_collections.cairn.hci.plugins.module_utils.node import lock
from ansible_collections.cairn.hci.plugins.module_utils.node.members import members
from ansible_collections.cairn.hci.plugins.module_utils.operations.claims import claim
from ansible_collections.cairn.hci.plugins.module_utils.operations.pairs import Operation
from ansible_collections.cairn.hci.plugins.module_utils.pacemaker import cli
from ansible_collections.cairn.hci.plugins.module_utils.pacemaker.node import ClusterNodes
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object, ResourceError, tell, warn
from ansible_collections.cairn.hci.plugins.module_utils.store.opener import has_ceph, is_admin

STORAGE_UNIT = "cairn-storage-vm.service"
# For the start or the stop of a storage VM.
STORAGE_VM_SECONDS = 1800
# No VM can have this name.
CLUSTER = "the cluster"


def storage_vm_of(node: str) -> str:
    """Return the VM that has the OSDs of a node, if any."""
    return next((vm for vm, home in members().storage_vms.items() if home == node), "")


@contextmanager
def locked(verb: str, node: str) -> Iterator[None]:
    """Keep playbooks away with this node's lock, and this command on other nodes with a claim."""
    here, playbook = os.uname().nodename, f"playbooks/{verb}.yml -e node={node}"
    if not os.path.exists(cli.SETTINGS):
        text = "Nothing was changed, because this needs Pacemaker. Without it, shut the node's VMs down yourself."
        raise ResourceError(text, code=REFUSED)
    if not (is_admin() and lock.is_lockable()):
        others = ", ".join(name for name in members().monitors if name != here) or "a full member"
        text = f"Nothing was changed: {here} can't lock the cluster or set Ceph's flags. Run this on {others}"
        raise ResourceError(f"{text}, or run {playbook}.", code=REFUSED)
    if storage_vm_of(node) and node != here:
        text = f"Nothing was changed: only {node} can stop and start its storage VM. Run this there, or run {playbook}."
        raise ResourceError(text, code=REFUSED)
    with lock.held_here(f"cairn node {verb} {node}", user_name()) as other:
        if other:
            who = f"{other['playbook']}, started by {other['user']} on {other['host']} (process {other['process']})"
            raise ResourceError(f"Another run is changing this cluster: {who}. Wait until it has ended.", code="locked")
        cli.wait_ready(TIMEOUT_SECONDS)
        with claim({CLUSTER: Operation.CHANGE}, by=user_name(), seconds=0):
            yield


def make(node: str, availability: str, *, leave_vms: bool = False) -> Object:
    """Change the availability of a node. The release of the lock cancels the migrations."""
    item = {"name": node, "availability": availability, "attributes": None, "state": "present"}
    return apply(ClusterNodes, [item], cancel_on_exit=True, leave_domains=leave_vms)[0]


def stop_storage_vm(node: str, vm: str) -> None:
    """Stop this node's storage VM. Draining takes long, so Ceph is asked once more."""
    if not any(one["name"] == vm and one["state"] != "stopped" for one in domains_of(node)):
        return
    if blockers := list(ClusterNodes(options()).storage_blockers({node})):
        raise ResourceError(f"{node} is drained, but {vm} was not stopped. {' '.join(blockers)}")
    tell(f"Stopping {vm}.")
    run("systemctl", "stop", STORAGE_UNIT, seconds=STORAGE_VM_SECONDS)
    # systemd considers a failed unit stopped, although the storage VM may still run.
    if any(one["name"] == vm and one["state"] != "stopped" for one in domains_of(node)):
        raise ResourceError(f"{node} is drained, but {vm} still runs; see 'journalctl -u {STORAGE_UNIT}'.")


def drain(given: Namespace) -> Answer:
    """Move all VMs away from a node, for maintenance. Ctrl-C cancels that."""
    node = given.node
    with locked("drain", node):
        waiter = Waiter(nodes=[node], empty=[node])
        make(node, "drained", leave_vms=given.leave_vms)
        if problems := waiter.wait(given.timeout):
            return Answer({"name": node, "moved": waiter.lines}, [], problems)
        if has_ceph():
            set_noout(node, "present")
        if vm := storage_vm_of(node):
            stop_storage_vm(node, vm)
    return Answer({"name": node, "state": "drained", "moved": waiter.lines}, [f"{node}: drained"])


def undrain(given: Namespace) -> Answer:
    """Return a node to service, and its VMs to the node. Ctrl-C cancels that."""
    node = given.node
    with locked("undrain", node):
        if vm := storage_vm_of(node):
            tell(f"Starting {vm}.")
            run("systemctl", "start", STORAGE_UNIT, seconds=STORAGE_VM_SECONDS)
        waiter = Waiter(nodes=[node])
        own = make(node, "returning")["returning_vms"]
        if problems := waiter.wait(given.timeout):
            return Answer({"name": node, "moved": waiter.lines}, [], problems)
        if has_ceph():
            await_osds(node)
            set_noout(node, "absent")
        if away := sorted(set(own) - set(make(node, "active")["vms"])):
            warn(f"Not moved back, because they are off, or of free capacity or rules: {', '.join(away)}.")
    return Answer({"name": node, "state": "online", "moved": waiter.lines}, [f"{node}: in service"])
