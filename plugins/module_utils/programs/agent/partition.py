# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide what to do when some nodes can't reach each other in the storage network. Pure.

Ceph only handles a node that all others have lost. If two nodes lose each other, the monitors elect for ever, and no
OSD is reported by enough others. So every node draws the same verdict from the reports of all:

* **Detour.** Clients talk only to the primary OSD of their data, and so do the other copies. If the two nodes have no
  primary OSDs, nobody needs the link between them. All copies stay, and all VMs keep running.
* **Step aside.** Otherwise, the fewest nodes cut themselves off from Ceph, which the cluster knows how to handle.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping
from dataclasses import dataclass, field

from ...base.basics import majority

# The probes: a small packet in each network, and one as large as the MTU in the storage network.
STORAGE, MANAGEMENT, LARGE = "storage", "management", "large"
Pair = frozenset[str]


@dataclass(frozen=True)
class Report:
    """What a node tells the others."""

    name: str
    time: float = 0.0
    # Its interface in each network, and the MTU of the storage network.
    interfaces: dict[str, str] = field(default_factory=dict)
    mtu: int = 0
    # By probe, the nodes from which it doesn't arrive, and those of them from which it never has.
    missing: dict[str, list[str]] = field(default_factory=dict)
    never: dict[str, list[str]] = field(default_factory=dict)
    # Whether it hears nobody, or didn't a moment ago. Its links may not all come back at once.
    alone: bool = False
    # The nodes of whose packets many are lost in the storage network.
    lossy: list[str] = field(default_factory=list)
    guests: int = 0
    osds: int = 0
    # Whether it has a monitor that works, and whether all its OSDs do.
    monitor: bool = False
    sound: bool = True
    # Whether it is a member of Corosync, and whether Corosync has left it without a quorum.
    member: bool = True
    dropped: bool = False
    # The nodes with OSDs that the pools need, and whether a third node has a copy of everything.
    needed: int = 2
    detour: bool = False
    aside: bool = False
    # The silent nodes whose BMCs have told it that they are off.
    off: list[str] = field(default_factory=list)


@dataclass(frozen=True)
class Verdict:
    """The two nodes of a detour, the nodes that step aside, and those of them that also leave Corosync."""

    detour: frozenset[str] = frozenset()
    aside: frozenset[str] = frozenset()
    outside: frozenset[str] = frozenset()
    # Those that keep Corosync off their storage link. Its pings cross, so it would resend large messages for ever.
    narrow: frozenset[str] = frozenset()
    # The node of a detour whose monitor leaves the quorum, because it would call one election after another.
    abstains: str = ""


def broken(reports: Mapping[str, Report], probe: str) -> set[Pair]:
    """The pairs between which a probe has stopped to arrive. A node that nobody hears is left to Corosync.

    A probe that has never arrived proves nothing, because a firewall may block it.
    """
    return {
        Pair((name, other))
        for name, report in reports.items()
        for other in report.missing.get(probe, ())
        if other in reports and other not in report.never.get(probe, ())
    }


def cover(pairs: set[Pair], reports: Mapping[str, Report], monitors: int) -> frozenset[str]:
    """The nodes without which all others reach each other: those with the most broken links, and the least to lose."""
    if not pairs:
        return frozenset()
    links = Counter(name for pair in pairs for name in pair)

    def worth(name: str) -> tuple[int | str, ...]:
        one, needed = reports[name], not has_quorum(reports, frozenset({name}), monitors)
        # Its copies may be the last good ones if an OSD of another node has failed.
        copies = one.osds > 0 and not all(other.sound for other in reports.values() if other is not one)
        state = not one.aside, needed, copies, not one.dropped
        return -links[name], *state, one.guests > 0, one.osds > 0, one.guests, name

    first = min(links, key=worth)
    return cover({pair for pair in pairs if first not in pair}, reports, monitors) | {first}


def has_quorum(reports: Mapping[str, Report], without: frozenset[str], monitors: int) -> bool:
    """Whether most monitors run on the other nodes."""
    return sum(report.monitor for name, report in reports.items() if name not in without) >= majority(monitors)


def dispensable(reports: Mapping[str, Report], nodes: frozenset[str], monitors: int) -> bool:
    """Whether the storage works without these nodes."""
    rest = [report for name, report in reports.items() if name not in nodes]
    stores = sum(report.osds > 0 and report.sound for report in rest)
    return has_quorum(reports, nodes, monitors) and stores >= max(report.needed for report in rest)


def detour(pair: Pair, reports: Mapping[str, Report], monitors: int) -> Verdict | None:
    """The detour around a broken link, if there is one. A node that has stepped aside has no current copies."""
    abstains = max(pair) if all(reports[name].monitor for name in pair) else ""
    ready = all(reports[name].detour and not reports[name].aside for name in pair)
    sound = all(report.sound for report in reports.values())
    if ready and sound and has_quorum(reports, frozenset({abstains}), monitors):
        return Verdict(detour=pair, abstains=abstains)
    return None


def severed(reports: Mapping[str, Report]) -> set[Pair]:
    """The pairs of Corosync's members that have no link left. Corosync would form one ring after another."""
    second = broken(reports, MANAGEMENT)
    return {
        pair
        for pair in broken(reports, STORAGE)
        if all(reports[name].member for name in pair)
        and (pair in second or any(MANAGEMENT not in reports[name].interfaces for name in pair))
    }


def decide(reports: Mapping[str, Report], monitors: int) -> Verdict:
    """The verdict. `reports` are those of all nodes that are heard, if only through a third one."""
    reports = {name: report for name, report in reports.items() if not report.alone}
    pairs, cut = broken(reports, STORAGE) | broken(reports, LARGE), severed(reports)
    members = [name for name, report in reports.items() if report.member]
    if cut and any(sum(name in pair for pair in cut) == len(members) - 1 for name in members):
        # Corosync itself drops a node that has lost all others, and takes it back sooner.
        return Verdict()
    if len(pairs) == 1 and not cut and (way := detour(next(iter(pairs)), reports, monitors)):
        return way
    aside = cover(pairs, reports, monitors)
    if not aside or not dispensable(reports, aside, monitors):
        return Verdict()
    narrow = frozenset().union(*broken(reports, LARGE) - broken(reports, STORAGE))
    return Verdict(aside=aside, outside=aside & frozenset().union(*cut), narrow=aside & narrow)
