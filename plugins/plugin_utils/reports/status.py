# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The status of the cluster as tables for the administrator. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Container, Iterable, Mapping
from datetime import datetime

from ...module_utils.base.resource import Object
from ...module_utils.base.units import aligned, human
from ...module_utils.cluster.health.ceph import SILENT, remedies
from ...module_utils.cluster.health.etcd import etcd_problems
from ...module_utils.cluster.health.nodes import own_problems
from ...module_utils.cluster.health.pacemaker import fails, level_problems, maintenance_problems, migration_problems
from ...module_utils.cluster.health.pools import SeenPool, pool_cells, pool_problems, seen_pools
from ...module_utils.cluster.health.vms import domain_problems
from ...module_utils.cluster.health.work import work_problems
from ...module_utils.cluster.pacemaker.cib import SERVICE, resource_id
from ...module_utils.cluster.pacemaker.sleep import OUT
from ...module_utils.engines.libvirt.migration_progress import progress_line
from ...module_utils.engines.node.causes import merged


def table(header: tuple[str, ...], rows: Iterable[tuple[object, ...]]) -> list[str]:
    """Align the columns, and add a blank line after the last row."""
    return [*aligned([header, *rows]), ""]


def sleep_state(name: str, ha: Object | None) -> str | None:
    """The stage of a node that is out of service to save power."""
    stage = (ha or {}).get("sleepers", {}).get(name, {}).get("stage")
    return str(stage) if stage in OUT else None


def sleep_table(ha: Object | None) -> list[str]:
    """The nodes with ha_sleep, and what last happened to each."""
    rows = []
    for name, one in (ha or {}).get("sleepers", {}).items():
        since = f"{datetime.fromtimestamp(one['since']).astimezone():%a %H:%M}" if one["since"] else "-"
        rows.append((name, ", ".join(one["hours"]), one["stage"], since, one["why"]))
    return table(("NODE", "MAY SLEEP", "IS", "SINCE", "WHY"), rows) if rows else []


def node_state(name: str, ha: Object | None) -> str:
    """The state of a node in Pacemaker; `up` without Pacemaker."""
    if ha is None:
        return "up"
    state = ha["nodes"].get(name, {})
    for key, text in (("unclean", "TO BE FENCED"), ("maintenance", "in maintenance mode"), ("standby", "drained")):
        if state.get(key):
            return text
    return "online" if state.get("online") else "OFFLINE"


def vote(name: str, voters: Container[str], quorum: Container[str]) -> str:
    """The state of a node's monitor, or of its member of etcd."""
    return "-" if name not in voters else "in quorum" if name in quorum else "OUT OF QUORUM"


def ceph_cells(name: str, ceph: Object) -> tuple[str, ...]:
    """The monitor, the manager and the OSDs of a node."""
    own = [osd for osd in ceph.get("osds", []) if osd["host"] == name]
    managers = ceph.get("managers", [])
    manager = "-" if name not in managers else "active" if managers[0] == name else "standby"
    osds = f"{sum(osd['up'] for osd in own)}/{len(own)} up"
    return vote(name, ceph.get("monitors", ()), ceph.get("quorum", ())), manager, osds


def node_row(name: str, facts: Object | None, store: tuple[str, ...], ha: Object | None) -> tuple[object, ...]:
    """One line of the table of nodes, with its cells about the `store`. `facts` is None if it does not answer."""
    state = sleep_state(name, ha) or ("DOES NOT ANSWER" if facts is None else node_state(name, ha))
    if facts is None:
        return name, state, "-", "-", *store, "-"
    vms = f"{sum(domain['active'] for domain in facts['domains'])}/{len(facts['domains'])} running"
    return name, state, facts["cpus"], human(facts["memory"]), *store, vms


def osd_row(osd: Object) -> tuple[object, ...]:
    """One line of the table of OSDs."""
    state = "up" if osd["up"] else "DOWN"
    return osd["id"], osd["host"], osd["class"], state, human(osd["size"]), human(osd["used"])


def pool_row(pool: Object) -> tuple[object, ...]:
    """One line of the table of pools."""
    copies = f"{pool['size']} (at least {pool['min_size']})"
    return pool["name"], copies, human(pool["stored"]), human(pool["available"])


def other_pools(nodes: Mapping[str, Object | None]) -> list[SeenPool]:
    """The pools outside Ceph."""
    return seen_pools({name: facts.get("pools") or {} for name, facts in nodes.items() if facts})


def vm_rows(nodes: Mapping[str, Object | None], wanted: Mapping[str, str]) -> list[tuple[object, ...]]:
    """Every VM of the inventory (name -> how to log in) and every domain of the nodes, sorted by name."""
    rows: list[tuple[object, ...]] = []
    found = set()
    for node, facts in nodes.items():
        for domain in (facts or {}).get("domains", []):
            found.add(domain["name"])
            state = "paused" if domain.get("paused") else "running" if domain["active"] else "stopped"
            state = "STANDS STILL" if domain.get("stands_still") else state
            login = wanted.get(domain["name"], "-")
            rows.append((domain["name"], node, state, domain["vcpus"], human(domain["memory"]), login))
    missing = "not running" if all(nodes.values()) else "UNKNOWN"
    rows += [(name, "-", missing, "-", "-", "-") for name in wanted if name not in found]
    return sorted(rows, key=lambda row: str(row[0]))


def headline(ceph: Object | None) -> list[str]:
    """Ceph's health, its usage, its failed checks and what it copies; `ceph` is None if no monitor answers."""
    if ceph is None:
        return ["Ceph DOES NOT ANSWER", SILENT.text, ""]
    if ceph.get("external"):
        return [f"Ceph (external) {ceph['health']}", *ceph["checks"], *ceph["notes"], ""]
    used, size = (sum(osd[field] for osd in ceph["osds"]) for field in ("used", "size"))
    checks = [*ceph["checks"], *remedies(ceph["checks"])]
    return [f"Ceph {ceph['health']}, {human(used)} of {human(size)} used", *checks, *ceph["notes"], ""]


def etcd_headline(etcd: Object) -> list[str]:
    """Whether etcd has a majority, what is wrong with it, and with the backups."""
    votes = f"has {len(etcd['quorum'])} of {len(etcd['members'])} members in quorum"
    problems = (one.text for one in etcd_problems(etcd))
    return [f"etcd {votes if etcd['quorum'] else 'DOES NOT ANSWER'}", *problems, *etcd["notes"], ""]


def ceph_tables(ceph: Object) -> list[str]:
    """Ceph's OSDs and pools."""
    osds = table(("OSD", "NODE", "CLASS", "STATE", "SIZE", "USED"), map(osd_row, ceph.get("osds", [])))
    pools = table(("POOL", "COPIES", "STORED", "AVAILABLE"), map(pool_row, ceph.get("pools", [])))
    return pools if ceph.get("external") else osds + pools


def ha_headline(ha: Object | None) -> list[str]:
    """Whether Pacemaker has a quorum, and what failed."""
    if ha is None:
        return []
    work = "busy" if ha["busy"] else "idle"
    failed = [
        f"{name} failed: {failure}{'' if fails(ha['resources'].get(name)) else ' (works again)'}"
        for name, failure in sorted(ha["failures"].items())
    ]
    failed += [one.text for one in (*maintenance_problems(ha), *migration_problems(ha), *level_problems(ha))]
    failed += ha.get("stuck", [])
    failed += [progress_line(vm, one) for vm, one in sorted(ha.get("migrations", {}).items())]
    failed += [f"{node} was last fenced at {when}." for node, when in ha.get("last_fenced", {}).items()]
    served = [f"{name}: {seen(one)}" for name, one in ha["resources"].items() if name.startswith(SERVICE)]
    return [f"Pacemaker {f'has a quorum and is {work}' if ha['quorum'] else 'has NO QUORUM'}", *served, *failed, ""]


def node_headline(nodes: Mapping[str, Object | None]) -> list[str]:
    """What is wrong with the nodes themselves and their pools, and what their domains show."""
    found = [one.text for name, facts in nodes.items() if facts for one in own_problems(name, facts)]
    found += [one.text for one in pool_problems(other_pools(nodes))]
    domains = (domain for facts in nodes.values() for domain in (facts or {}).get("domains", []))
    found += sorted({one.text for domain in domains for one in domain_problems(domain)})
    return [*found, ""] if found else []


def cause_headline(nodes: Mapping[str, Object | None]) -> list[str]:
    """The links and disks that are at fault, or were in the last hour."""
    lines = []
    for cause in merged(one for facts in nodes.values() for one in (facts or {}).get("ha", {}).get("causes", [])):
        since, until = (f"{datetime.fromtimestamp(cause[key] or 0).astimezone():%T}" for key in ("since", "until"))
        when = f"From {since} to {until} (over)" if cause["until"] else f"Since {since}"
        lines.append(f"{when}: {cause['text']}")
    return [*lines, ""] if lines else []


def seen(resource: Object | None) -> str:
    """Where Pacemaker runs a resource, and what it is doing with it."""
    if resource is None:
        return "-"
    where = ", ".join(resource["nodes"]) if resource["role"] == "Started" else str(resource["role"]).lower()
    notes = [text for text in (resource["pending"], "BLOCKED" if resource["blocked"] else None) if text]
    return f"{where} ({', '.join(notes)})" if notes else where


def fence_rows(ha: Object | None) -> list[tuple[object, ...]]:
    """The fence devices, and the node that monitors each."""
    return [
        (
            name,
            one["agent"].removeprefix("stonith:"),
            "works" if one["role"] == "Started" else "DOES NOT WORK",
            seen(one),
        )
        for name, one in sorted((ha or {"resources": {}})["resources"].items())
        if str(one.get("agent")).startswith("stonith:")
    ]


def vm_table(nodes: Mapping[str, Object | None], wanted: Mapping[str, str], ha: Object | None) -> list[str]:
    """The VMs; with high availability, with the cluster's view of them before the last column."""
    header: tuple[str, ...] = ("VM", "NODE", "STATE", "VCPUS", "MEMORY", "LOG IN WITH")
    rows = vm_rows({name: facts for name, facts in nodes.items() if facts or not sleep_state(name, ha)}, wanted)
    if ha is not None:
        header = (*header[:-1], "CLUSTER", header[-1])
        rows = [(*row[:-1], seen(ha["resources"].get(resource_id(str(row[0])))), row[-1]) for row in rows]
    return table(header, rows)


def status(
    nodes: Mapping[str, Object | None],
    ceph: Object | None,
    wanted: Mapping[str, str],
    ha: Object | None = None,
    etcd: Object | None = None,
) -> list[str]:
    """The whole cluster as lines of text. `ceph` is None if no monitor answers, `ha` if no Pacemaker does.

    A cluster without Ceph has `etcd` instead.
    """
    known, fencing, others = ceph or {}, fence_rows(ha), other_pools(nodes)
    titles = ("ETCD",) if etcd else ("MONITOR", "MGR", "OSDS")
    cells = {
        name: (vote(name, etcd["members"], etcd["quorum"]),) if etcd else ceph_cells(name, known) for name in nodes
    }
    node_rows = (node_row(name, facts, cells[name], ha) for name, facts in nodes.items())
    return [
        *cause_headline(nodes),
        *(etcd_headline(etcd) if etcd else headline(ceph)),
        *ha_headline(ha),
        *(one.text for one in work_problems((etcd or known).get("interrupted", ()))),
        *node_headline(nodes),
        *table(("NODE", "STATE", "CPUS", "MEMORY", *titles, "VMS"), node_rows),
        *sleep_table(ha),
        *([] if etcd else ceph_tables(known)),
        *(table(("POOL", "KIND", "NODE", "SIZE", "FREE"), map(pool_cells, others)) if others else []),
        *(table(("FENCE DEVICE", "AGENT", "STATE", "WATCHED FROM"), fencing) if fencing else []),
        *vm_table(nodes, wanted, ha),
    ]
