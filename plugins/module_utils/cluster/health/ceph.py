# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What is wrong with the storage and with backups. `ceph` is what the module ceph_info returns. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Container, Iterable, Iterator, Mapping, Sequence

from ...base.problem import ERROR, NOTICE, PAST, WARNING, Problem
from ...base.resource import Object
from ...engines.ceph import health
from .codes import CHECK, problem
from .nodes import MAKE_ROOM

# What Ceph's health checks mean here.
REMEDIES = {
    ("OSD_FULL", "POOL_FULL"): f"The storage is full, so VMs can't write; {MAKE_ROOM}",
    ("OSD_NEARFULL", "OSD_BACKFILLFULL"): f"An OSD is nearly full; {MAKE_ROOM}",
    ("MON_DISK_LOW", "MON_DISK_CRIT"): f"A monitor's system disk is filling up; {MAKE_ROOM}",
    ("OSD_FLAGS",): "Ceph doesn't replace a node that is drained or shut down; see docs/handbook/setup/storage.md.",
    ("OSDMAP_FLAGS",): "Ceph's flags stay until somebody clears them; see docs/handbook/recovery/by-hand.md.",
}
# Instead of Ceph's own summary, where that explains nothing.
PLAIN = {"OSD_FLAGS": "Some nodes or OSDs have a flag such as noout, as in maintenance, so Ceph doesn't replace them."}
# The checks that only repeat a problem with the code osd or monitor.
OF_DAEMONS = frozenset({"OSD_DOWN", "OSD_HOST_DOWN", "OSD_ZONE_DOWN", "OSD_ROOT_DOWN", "MON_DOWN"})
SILENT = problem(
    "ceph",
    "VMs can't write while most of Ceph's monitors are away.",
    short="Ceph does not answer. VMs can't write while most of its monitors are away.",
)


def name_of(check: str) -> str:
    """The name of one of the `checks`, which are "NAME: Ceph's summary"."""
    return check.partition(":")[0]


def level_of(name: str, *, severe: bool = False) -> str:
    """The level of a health check; it is `severe` if Ceph calls it an error."""
    if name in health.HARMLESS:
        return PAST if name in health.PAST else NOTICE
    return ERROR if severe else WARNING


def check_problems(checks: Iterable[str], errors: Container[str] = ()) -> Iterator[Problem]:
    """Ceph's health checks. `errors` has the names of those that it calls errors."""
    for check in checks:
        name, _colon, summary = check.partition(": ")
        short = PLAIN.get(name) or f"Ceph: {summary[:1].lower()}{summary[1:]}."
        yield problem(f"{CHECK}{name}", check, short=short, level=level_of(name, severe=name in errors))


def remedies(checks: Iterable[str]) -> list[str]:
    """What to do about health checks."""
    raised = set(map(name_of, checks))
    return [text for names, text in REMEDIES.items() if not raised.isdisjoint(names)]


def health_problems(ceph: Object) -> Iterator[Problem]:
    """Why Ceph is unhealthy, with what to do about it. With muted or harmless checks, it is healthy."""
    failing = [one for one in check_problems(ceph["checks"], ceph.get("errors", ())) if one.fails]
    if failing and ceph["health"] != "HEALTH_OK":
        yield problem("storage", f"Ceph reports {ceph['health']}.")
        yield from failing
        yield from (problem("storage", text) for text in (*remedies(one.text for one in failing), *ceph["notes"]))


def daemon_problems(ceph: Object, away: Container[str] = ()) -> Iterator[Problem]:
    """The monitors and OSDs that don't work, but for those of the nodes that are known to be `away`."""
    for name in ceph["monitors"]:
        if name not in ceph["quorum"] and name not in away:
            short = f"Ceph's monitor on {name} is out of quorum."
            yield problem("monitor", f"The monitor of {name} is out of quorum.", name, short=short)
    down: dict[str, list[int]] = {}
    for osd in ceph["osds"]:
        if not osd["up"] and osd["host"] not in away:
            down.setdefault(osd["host"], []).append(osd["id"])
    for host, numbers in down.items():
        for number in numbers:
            text = (
                f"osd.{number} on {host} is down; see 'journalctl -u ceph-osd@{number}' on that node or, if its disk "
                f"is dead, replace it with playbooks/replace_disk.yml -e osd={number}. If a new OSD has already taken "
                f"its place, run playbooks/remove_osd.yml -e osd={number}."
            )
            yield problem("osd", text, host or "", short=_all_down(host, numbers))


def _all_down(host: str, numbers: Sequence[int]) -> str:
    """One sentence for all OSDs of a node."""
    *first, last = (f"osd.{number}" for number in numbers)
    if len(numbers) > 3:
        first, last = first[:2], f"{len(numbers) - 2} others"
    return f"{', '.join(first)} and {last} on {host} are down." if first else f"{last} on {host} is down."


def ceph_problems(ceph: Object, addresses: Mapping[str, str], away: Container[str] = ()) -> Iterator[Problem]:
    """What is wrong with the storage; `addresses` are the nodes' addresses in the storage network."""
    yield from health_problems(ceph)
    yield from daemon_problems(ceph, away)
    for name, address in addresses.items():
        if address in ceph["fenced"]:
            remedy = "run 'systemctl restart pacemaker' on it to lift the fence."
            yield problem("fenced", f"{name} is fenced at the storage, so its guests can't write; {remedy}", name)


def pool_problems(pools: Iterable[Object]) -> Iterator[Problem]:
    """The pools that accept writes with one copy. The module ceph_pool raises min_size once the data is copied."""
    text = "writes need only one copy (min_size 1); run site.yml again if the inventory says otherwise"
    for pool in pools:
        if pool["size"] > 2 and pool["min_size"] == 1:
            yield problem("min_size", f"{pool['name']}: {text}", pool["name"])


def backup_problems(faults: Iterable[Sequence[str]]) -> Iterator[Problem]:
    """What is wrong with backups and with the second cluster, from the kind, the VM and the text of each fault."""
    return (problem(kind, text, vm) for kind, vm, text in faults)
