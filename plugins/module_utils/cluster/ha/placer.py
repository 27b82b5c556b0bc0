# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Chooses the nodes of VMs: for starts, failovers, migrations, drains, and each prediction of them. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence

from ..capacity.model import Affinity, Size, fits, in_words, total
from .members import Members
from .table import Record, Table, Terms

# A node is avoided for a VM that has failed there so often within so many seconds.
FAILURES = 2
FAILURE_SECONDS = 600.0


def affinities(vms: Mapping[str, Record]) -> list[Affinity]:
    """Return the labels that VMs share. One is strict, or about failure domains, if any of its VMs says so."""
    sharing = defaultdict[tuple[str, str], dict[str, Terms]](dict)
    for name, vm in vms.items():
        for kind, labels in (("apart", vm.terms.apart), ("together", vm.terms.together)):
            for label in labels:
                sharing[kind, label][name] = vm.terms
    return [
        Affinity(
            label,
            frozenset(own),
            apart=kind == "apart",
            by_domain=kind == "apart" and any(one.apart_by == "domain" for one in own.values()),
            strict=any(one.affinity_strict for one in own.values()),
        )
        for (kind, label), own in sorted(sharing.items())
        if len(own) > 1
    ]


def avoided(vm: Record, now: float) -> set[str]:
    """Return the nodes on which a VM has failed too often."""
    recent = Counter(one.node for one in vm.failures if abs(now - one.time) < FAILURE_SECONDS)
    return {node for node, count in recent.items() if count >= FAILURES}


def obstacle(table: Table, members: Members, node: str) -> str:
    """Return why a node takes no VMs; empty if it does."""
    own = table.node(node)
    if why := members.obstacle(node):
        return why
    return "drained" if own.drain or own.leaving else "" if own.up else "not ready for VMs yet"


def lacks_features(nodes: Iterable[str]) -> str:
    """Explain why a running VM can't move to these nodes. Only site.yml finds that out."""
    return (
        f"when site.yml last ran, it used CPU features that {' and '.join(nodes)} can't provide; if it has restarted "
        "since, run site.yml again, or else shut it down first"
    )


def why_not_allowed(vm: Record, nodes: Collection[str]) -> str:
    """Explain why none of these nodes may run a VM."""
    if vm.stale in nodes:
        return f"its copy on {vm.stale} is not current; wait until that has caught up, see playbooks/status.yml"
    if vm.pair and set(vm.pair).isdisjoint(nodes):
        return f"only {' and '.join(sorted(vm.pair))} have copies of its disks; see playbooks/vm/pair.yml"
    return f"only {', '.join(sorted(vm.allowed or ()))} may run it (because of vm_nodes, its networks or its pools)"


class Placer:
    """Keeps count while VMs get nodes. It changes no record."""

    def __init__(self, table: Table, members: Members, now: float, takers: Iterable[str] | None = None) -> None:
        """Unless the `takers` are given, those nodes get VMs that can take some."""
        self.table, self.members, self.now = table, members, now
        able = (name for name in members.nodes if not obstacle(table, members, name))
        self.takers = sorted(able if takers is None else takers)
        # What each node has left: now, and after all stops and migrations that are under way.
        self.free = defaultdict(Size, {name: Size(one.memory, one.vcpus) for name, one in members.sizes.items()})
        self.later = self.free.copy()
        # Where the VMs run then.
        self.at: dict[str, str] = {}
        for name, vm in table.vms.items():
            if vm.node:
                self.take(self.free, vm.node, vm.terms)
                self.move(name, (vm.to or vm.node) if table.runs(vm) else "")
        self.labels = defaultdict[str, list[Affinity]](list)
        for rule in affinities(table.vms):
            for name in rule.vms:
                self.labels[name].append(rule)

    @staticmethod
    def take(rooms: dict[str, Size], node: str, needed: Terms | Size, times: int = 1) -> None:
        """Take room of a node, or give it back."""
        memory, vcpus = rooms[node]
        rooms[node] = Size(memory - times * needed.memory, vcpus - times * needed.vcpus)

    def move(self, name: str, node: str) -> None:
        """Count a VM on another node, or on none, for the time after all that is under way."""
        terms = self.table.vms[name].terms
        if before := self.at.pop(name, ""):
            self.take(self.later, before, terms, -1)
        if node:
            self.at[name] = node
            self.take(self.later, node, terms)

    def is_overfull(self, node: str) -> bool:
        """Whether the VMs of a node will need more than it has."""
        return not fits(Size(), self.later[node])

    def admits(self, name: str, node: str, *, live: bool) -> bool:
        """Whether a VM may migrate to a node, or else start there, if there is room and its labels agree."""
        vm, own = self.table.vms[name], self.table.node(node)
        if (own.until > self.now and name not in own.only) or (
            (allowed := vm.allowed) is not None and node not in allowed
        ):
            return False
        if live:
            return node != vm.node and node not in vm.closed
        return vm.pin in ("", node) and not (vm.failures and node in avoided(vm, self.now))

    def conflicts(self, names: Collection[str], nodes: Iterable[str]) -> dict[str, tuple[int, int]]:
        """Return for each node with how many others these VMs would break labels there: strict ones, and wishes."""
        found = dict.fromkeys(nodes, (0, 0))
        for rule in (rule for name in names for rule in self.labels.get(name, ())):
            others = (self.at[one] for one in rule.vms if one in self.at and one not in names)
            places = Counter(self.members.size(node).domain if rule.by_domain else node for node in others)
            for node, (strict, wishes) in found.items():
                here = places[self.members.size(node).domain if rule.by_domain else node]
                count = here if rule.apart else places.total() - here
                found[node] = (strict + count, wishes) if rule.strict else (strict, wishes + count)
        return found

    def best(self, names: Sequence[str], *, live: bool) -> str:
        """Return the node to which VMs should migrate together, or on which they should start; empty if there is none.

        Labels count first, then vm_prefer, and last the most free memory. A start may take the room that a migration
        is about to fill; that is then given up.
        """
        vms = [self.table.vms[name] for name in names]
        needed, rooms = total([vm.terms for vm in vms]), self.later if live else self.free
        able = [node for node in self.takers if fits(needed, rooms[node])]
        conflicts = self.conflicts(names, (one for one in able if all(self.admits(vm, one, live=live) for vm in names)))
        wishes = Counter[str]()
        hints = {node for vm in vms for node in (vm.hint, vm.home, *vm.pair[:1])}
        for vm in vms:
            wishes.update({node: max(10 - rank, 1) for rank, node in enumerate(vm.terms.prefer)})
        closed = {node for vm in vms for node in vm.closed}

        def rank(node: str) -> tuple[object, ...]:
            left = self.later[node]
            order = conflicts[node][1], not fits(needed, left), node in closed, -wishes[node], node not in hints
            return *order, -left.memory, -left.vcpus

        return min((node for node, (strict, _wishes) in conflicts.items() if not strict), key=rank, default="")

    def groups(self, names: Iterable[str]) -> list[list[str]]:
        """Return VMs in the lists that vm_together joins: by priority, and then those first that are hard to place."""
        left, found = set(names), []
        for first in sorted(left):
            group = [first] if first in left else []
            left.discard(first)
            for name in group:
                joined = left.intersection(
                    one for rule in self.labels.get(name, ()) if not rule.apart for one in rule.vms
                )
                left -= joined
                group += sorted(joined)
            found += [group] if group else []

        def urgency(group: list[str]) -> tuple[object, ...]:
            vms = [self.table.vms[name] for name in group]
            choices = len(set(self.takers).intersection(*(vm.allowed for vm in vms if vm.allowed is not None)))
            size = total([vm.terms for vm in vms])
            return -max(vm.terms.priority for vm in vms), choices, -size.memory, -size.vcpus

        return sorted(found, key=urgency)

    def place(self, names: Iterable[str], *, live: bool) -> Iterator[tuple[str, str]]:
        """Yield each VM with its new node, where it then counts; with an empty one if there is none."""
        for group in self.groups(names):
            common = self.best(group, live=live)
            for name in sorted(group, key=lambda name: -self.table.vms[name].terms.priority):
                if node := common or (self.best([name], live=live) if len(group) > 1 else ""):
                    self.move(name, node)
                    if not live:
                        self.take(self.free, node, self.table.vms[name].terms)
                yield name, node

    def try_moves(self, targets: Mapping[str, str]) -> dict[str, str]:
        """Count running VMs on these nodes, or on the best other ones. Return why some can't go, which then stay.

        The moves are judged together, so VMs may swap their nodes. None may break a label that holds now.
        """
        before = {name: self.at[name] for name in targets}
        broken = {name: self.conflicts([name], [node])[node] for name, node in before.items()}
        for name in filter(targets.get, targets):
            self.move(name, targets[name])
        failed = {
            name for name, node in self.place((one for one in targets if not targets[one]), live=True) if not node
        }

        def is_wrong(name: str) -> bool:
            node = self.at[name]
            if node not in self.takers or not self.admits(name, node, live=True) or self.is_overfull(node):
                return True
            strict, wishes = self.conflicts([name], [node])[node]
            return strict > 0 or wishes > broken[name][1]

        while wrong := next((name for name in reversed(before) if name not in failed and is_wrong(name)), None):
            failed.add(wrong)
            self.move(wrong, before[wrong])
        return {name: self.why_not(name, [targets[name]] if targets[name] else self.takers) for name in sorted(failed)}

    def why_not(self, name: str, nodes: Iterable[str]) -> str:
        """Explain why a VM can't go to any of these nodes, which can take VMs."""
        vm = self.table.vms[name]
        there = [node for node in nodes if node != vm.node]
        if not there:
            return "no other node can take VMs" if vm.node else "no node can take VMs"
        if not vm.node and vm.pin and vm.pin not in there:
            return f"its local disks are on {vm.pin}, which is {obstacle(self.table, self.members, vm.pin)}"
        possible = [node for node in there if vm.allowed is None or node in vm.allowed]
        if not possible:
            return why_not_allowed(vm, there)
        left = {
            node: self.later[node] for node in possible if (node not in vm.closed if vm.node else vm.pin in ("", node))
        }
        if not left:
            return lacks_features(possible)
        if not any(fits(vm.terms, free) for free in left.values()):
            rooms = ", ".join(f"{node} has {in_words(free)}" for node, free in left.items())
            return f"it needs {in_words(vm.terms)}, but {rooms} left"
        return (
            f"there is no place for it next to the other VMs on {' or '.join(left)}, because of free memory, vm_apart "
            "or vm_together"
        )
