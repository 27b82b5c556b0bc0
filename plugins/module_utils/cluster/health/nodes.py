# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What is wrong with nodes. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Container, Iterable, Iterator, Mapping
from datetime import datetime, timedelta

from ...base.problem import ERROR, NOTICE, WARNING, Problem
from ...base.resource import Object
from ...engines.network.protection import LOADED, UNIT
from ...engines.node.causes import merged
from .codes import problem

# With no more of its file system left, in per cent, a monitor doesn't start (mon_data_avail_crit).
LEAST_FREE = 5
MAKE_ROOM = "free some space, see docs/handbook/recovery/full.md."
# Days before its end from which a certificate is worth a notice.
NOTICE_DAYS = 60
PURPOSES = {"firewall": "its firewall", "protection": "security groups"}


def check_space(facts: Object) -> Iterator[str]:
    """Check that the system disk has room for a monitor, and for the files of a run."""
    if (free := facts.get("free_percent", 100)) <= LEAST_FREE and not facts.get("in_memory"):
        yield f"its system disk has {free} % left; {MAKE_ROOM}"


def silent(name: str, members: Mapping[str, Object], why: str = "") -> Problem:
    """A node that does not answer over SSH. While Pacemaker has it among its `members`, its VMs are watched."""
    seen = members.get(name, {}).get("online")
    text = why or f"{name} does not answer{', but the other nodes still see it' if seen else ''}."
    short = f"{name} doesn't answer the manager{', but the other nodes' if seen else ''}."
    return problem("silent", text, name, short=short, level=WARNING if seen else ERROR)


def own_problems(name: str, facts: Object) -> Iterator[Problem]:
    """A full system disk, a libvirt that does not answer, rules that are not in effect, and sessions that are down."""
    for text in check_space(facts):
        yield problem("system_disk", f"{name}: {text}", name)
    if error := facts.get("libvirt_error"):
        short = f"libvirt on {name} does not answer. Its VMs run, but can't be changed."
        yield problem("libvirt", f"{name}: {error}", name, short=short)
    yield from rule_problems(name, facts.get("rules", {}))
    yield from evpn_problems(name, facts.get("evpn_down", []))


def evpn_problems(name: str, down: Iterable[str] | None, away: Container[str] = ()) -> Iterator[Problem]:
    """A node's EVPN sessions that are `down`, except to nodes that are `away`. None means that FRR doesn't answer."""
    if down is None:
        short = f"{name}: FRR does not answer, so its VMs are cut off from EVPN"
        yield problem("evpn", f"{short}; run site.yml, and see 'journalctl -u frr' there.", name, short=f"{short}.")
    elif ends := [one for one in down if one not in away]:
        short = f"{name}: EVPN has no session with {', '.join(ends)}"
        yield problem("evpn", f"{short}; see \"vtysh -c 'show bgp neighbors'\" there.", name, short=f"{short}.")


def rule_problems(name: str, states: Mapping[str, str]) -> Iterator[Problem]:
    """The rules that should protect a node and its VMs, but are missing or altered."""
    for rules, state in states.items():
        if state != LOADED:
            short = f"{name}: the nftables rules for {PURPOSES[rules]} are {state}"
            text = f"{short}; run site.yml, and see 'journalctl -u {UNIT}' there."
            yield problem("rules", text, name, short=f"{short}.")


def cause_problems(causes: Iterable[Object]) -> Iterator[Problem]:
    """The links and disks that the nodes find at fault. The kind of a cause is its code."""
    texts: dict[tuple[str, str], list[str]] = {}
    for cause in merged(causes):
        texts.setdefault((cause["kind"], cause["node"]), []).append(cause["text"])
    for (kind, node), own in texts.items():
        level = NOTICE if kind in ("loss", "detour") else ERROR
        yield Problem(kind, level, node, text=" ".join(sorted(own)), page="recovery/partial")


def certificate_problems(certificates: Iterable[Object], days: int, now: datetime) -> Iterator[Problem]:
    """The certificates that have expired, and as notices those that will within some days."""
    for one in certificates:
        name, end = one["name"], datetime.fromisoformat(one["expires"])
        if end < now + timedelta(days=days):
            verb, level = ("expired", ERROR) if end < now else ("expires", NOTICE)
            text = f"The certificate of {name} {verb} on {end.date()}; run site.yml to renew it."
            yield problem("certificate", text, name, level=level)


def database_problems(names: Iterable[str]) -> Iterator[Problem]:
    """The nodes whose copies of OVN's databases are lost."""
    text = "OVN's databases don't respond or are cut off from the others; run 'systemctl restart ovn-central' there."
    return (problem("ovn", f"{name}: {text}", name) for name in names)
