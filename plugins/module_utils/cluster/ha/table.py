# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The table that says which node has each highly available VM, and whether that should run. Pure.

    cluster          the nodes that are up, and what concerns all VMs
    on/NODE/VM       a VM's record, so that a node reads only its own. NODE is empty while no node has it

All keys share one revision, and each write is conditional; see docs/design.md.

Private to the collection.
"""

from __future__ import annotations

import json
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from typing import Any, NamedTuple, TypeVar

from ...base import formats
from ...base.resource import Object
from ...engines.libvirt.spec import SHUTDOWN_TIMEOUT
from ..capacity.model import NOWHERE

CLUSTER = "cluster"
RECORDS = "on/"
# Why a node lets go of its VMs.
STANDBY = "standby"
SHUTDOWN = "shutdown"
# Why a VM that should run is shut down. The first is decided anew each time, and the second lasts.
NO_PLACE = "no place"
NOT_MIGRATED = "not migrated"
# So many nodes look after the VMs that wait. Any number would be safe.
KEEPERS = 2

Fields = TypeVar("Fields", "Terms", "Record", "NodeRecord")


class Terms(NamedTuple):
    """What the inventory says about a VM. `memory` is what it takes from its node, in bytes."""

    memory: int = 0
    vcpus: int = 0
    priority: int = 0
    nodes: tuple[str, ...] | None = None
    prefer: tuple[str, ...] = ()
    apart: tuple[str, ...] = ()
    together: tuple[str, ...] = ()
    start_after: tuple[str, ...] = ()
    apart_by: str = "node"
    affinity_strict: bool = False
    balance: bool = True
    guest_shutdown: str = "stop"
    shutdown_timeout: int = SHUTDOWN_TIMEOUT
    tpm: str = ""  # the UUID of a VM that has one


class Failure(NamedTuple):
    """A start that has failed, or a guest that has crashed."""

    node: str
    time: float


class Stay(NamedTuple):
    """A migration that has failed, and for how many seconds the cluster doesn't try it again by itself."""

    time: float
    node: str
    to: str
    why: str
    owner: str
    restart: bool
    rest: float


class Record(NamedTuple):
    """One VM. Only its `node` may run it, and only that node's own write or its fencing takes it away."""

    terms: Terms = Terms()
    wanted: bool = False
    node: str = NOWHERE
    # It rises with each order to start, so that nobody takes an earlier result for that of this one.
    turn: int = 0
    evicted: str = ""
    failures: tuple[Failure, ...] = ()
    why: str = ""  # the latest of them
    # -- where it can run
    pin: str = ""  # the node that has its local disks
    pair: tuple[str, ...] = ()  # those that have its mirrored disks; it should start on the first
    stale: str = ""  # the one of them whose copy is not current
    closed: tuple[str, ...] = ()  # the nodes that lack features of the CPU with which it runs
    hint: str = ""  # where its next start should be
    home: str = ""  # the drained node that takes it back
    # -- its migration
    to: str = ""  # where the `owner` has `asked` it to go. Without an owner, the cluster itself has
    owner: str = ""
    asked: float = 0
    copy: str = ""  # the node that may have a copy of the guest. Only the source writes that
    handed: bool = False  # the source has given the guest up, so that a complete copy on `node` is the guest
    stayed: Stay | None = None
    left: str = ""  # the node from which a person or a balance has last `moved` it
    moved: float = 0

    @property
    def allowed(self) -> frozenset[str] | None:
        """The nodes that vm_nodes, its networks, its pools and their copies leave; None if all."""
        if not self.pair:
            return None if self.terms.nodes is None else frozenset(self.terms.nodes)
        return frozenset(self.pair).intersection(self.terms.nodes or self.pair) - {self.stale}


class NodeRecord(NamedTuple):
    """One node. It is `up` from the start of its resource at home until the start elsewhere."""

    up: bool = False
    # It rises with both. The node starts VMs only during the term that its own resource has begun.
    term: int = 0
    leaving: str = ""
    drain: str = ""  # the owner of a drain, until the node is empty and in standby
    # The self-test has drained it, and keeps it for some guests until a time.
    tested: bool = False
    only: tuple[str, ...] = ()
    until: float = 0


@dataclass
class Table:
    """All records at one revision, or those of one node."""

    vms: dict[str, Record] = field(default_factory=dict)
    nodes: dict[str, NodeRecord] = field(default_factory=dict)
    # False until site.yml has taken the VMs from Pacemaker; see changeover.py.
    active: bool = False
    # By cluster_stop.yml.
    stopped: bool = False
    revision: int = 0

    def node(self, name: str) -> NodeRecord:
        """Return a node, whether or not it has ever been up."""
        return self.nodes.get(name, NodeRecord())

    def runs(self, vm: Record) -> bool:
        """Whether a VM should run now."""
        return vm.wanted and not self.stopped

    def on(self, node: str) -> list[str]:
        """Return the VMs of a node, by name."""
        return sorted(name for name, vm in self.vms.items() if vm.node == node)

    def waiting(self) -> list[str]:
        """Return the VMs that should run, and have no node."""
        return [name for name, vm in self.vms.items() if not vm.node and self.runs(vm)]

    def places(self) -> dict[str, str]:
        """Return the node of each VM that has one."""
        return {name: vm.node for name, vm in self.vms.items() if vm.node}

    def keepers(self) -> list[str]:
        """Return the nodes that look after the VMs that wait, and after the rules."""
        return sorted(name for name, node in self.nodes.items() if node.up)[:KEEPERS]

    def set(self, name: str, **changes: Any) -> None:
        """Change the record of a VM."""
        self.vms[name] = self.vms[name]._replace(**changes)

    def set_node(self, name: str, **changes: Any) -> None:
        """Change the record of a node."""
        self.nodes[name] = self.node(name)._replace(**changes)

    def assign(self, name: str, node: str, **changes: Any) -> None:
        """Give a VM to a node, or to none. All ends that concerned its former place."""
        plain = {"evicted": "", "hint": "", "to": "", "owner": "", "asked": 0, "copy": "", "handed": False}
        self.set(name, **plain | changes, node=node, turn=self.revision + 1)

    def copy(self) -> Table:
        """Return a table that can be changed."""
        return replace(self, vms=dict(self.vms), nodes=dict(self.nodes))


def key_of(node: str, vm: str = "") -> str:
    """Return the key of a VM, or how those of a node begin."""
    return f"{RECORDS}{node}/{vm}"


def differing(fields: Terms | Record | NodeRecord) -> Object:
    """Return the fields that don't have their defaults."""
    return {name: value for name, value in fields._asdict().items() if value != fields._field_defaults[name]}


def _restored(kind: type[Fields], stored: Object) -> Fields:
    """Undo that, after JSON has made lists of the tuples."""
    known: Object = {name: stored[name] for name in stored.keys() & kind._fields}
    known |= {name: tuple(value) for name, value in known.items() if isinstance(value, list)}
    return kind(**known)


def _text_of(vm: Record) -> str:
    return json.dumps(differing(vm._replace(node=NOWHERE)) | {"terms": differing(vm.terms)})


def _record_of(node: str, text: str) -> Record:
    stored = json.loads(text)
    return _restored(Record, stored)._replace(
        node=node,
        terms=_restored(Terms, stored["terms"]),
        failures=tuple(Failure(*one) for one in stored.get("failures", ())),
        stayed=Stay(*stored["stayed"]) if "stayed" in stored else None,
    )


def parse(entries: Mapping[str, str], revision: int = 0) -> Table:
    """Return the table with these keys. Raise UnknownFormat if a newer release has written it."""
    cluster = formats.understood("ha", json.loads(entries.get(CLUSTER, "{}")), "The table of the VMs")
    nodes = {name: _restored(NodeRecord, one) for name, one in cluster.get("nodes", {}).items()}
    found = Table({}, nodes, cluster.get("active", False), cluster.get("stopped", False), revision)
    for key in sorted(entries.keys() - {CLUSTER}):
        node, _slash, name = key.removeprefix(RECORDS).partition("/")
        found.vms[name] = _record_of(node, entries[key])
    return found


def difference(before: Table, after: Table) -> tuple[dict[str, str], list[str]]:
    """Return the keys to write, and those to remove."""
    put = {key_of(vm.node, name): _text_of(vm) for name, vm in after.vms.items() if vm != before.vms.get(name)}
    left = (
        (name, vm.node) for name, vm in before.vms.items() if name not in after.vms or after.vms[name].node != vm.node
    )
    if (before.nodes, before.active, before.stopped) != (after.nodes, after.active, after.stopped):
        nodes = {name: differing(node) for name, node in after.nodes.items()}
        cluster = {"nodes": nodes, "active": after.active, "stopped": after.stopped}
        put[CLUSTER] = json.dumps(formats.versioned("ha", cluster))
    return put, [key_of(node, name) for name, node in left]


def concerned(before: Table, after: Table) -> set[str]:
    """Return the nodes that should notice a change at once."""
    if (before.active, before.stopped) != (after.active, after.stopped):
        return set(after.nodes)
    found = {vm.node for name, vm in after.vms.items() if vm != before.vms.get(name)}
    found |= {name for name, node in after.nodes.items() if node != before.node(name)}
    return found.union(after.keepers() if after.waiting() else ()) - {NOWHERE}
