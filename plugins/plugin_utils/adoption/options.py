# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The options and keys of somebody else's Ceph, as variables that keep them. Pure.

Private to the collection.
"""

from __future__ import annotations

import re
from collections.abc import Iterator

from ...module_utils.base.resource import Object
from ...module_utils.base.units import format_size, parse_size
from ..common.schema import some
from ..storage.settings import DERIVED
from .found import Server
from .variables import grouped, matches

MEMORY, DISABLED, INSECURE = "osd_memory_target", "mgr_disabled_modules", "auth_allow_insecure_global_id_reclaim"
EXPORTER = "mgr/prometheus/server_addr"
MIB = 1 << 20
# What the role ceph sets, by section.
OURS = {
    "global": (
        *("mon_client_ping_interval", "mon_client_ping_timeout", "mon_client_hunt_interval"),
        *("ms_cluster_mode", "ms_service_mode", "ms_client_mode", "ms_bind_msgr1", "rbd_default_map_options"),
    ),
    "mon": (
        *("mon_lease", "mon_election_timeout", "mon_tick_interval", "paxos_propose_interval", INSECURE),
        "ms_max_backoff",
        *("mon_osd_down_out_interval", "mon_osd_down_out_subtree_limit", "mon_osd_min_in_ratio"),
    ),
    "mgr": (DISABLED, EXPORTER),
    "osd": ("osd_pool_default_read_lease_ratio", "osd_max_markdown_count"),
}
# With these, the clients that the cluster already has can still connect without encryption.
OLD_CLIENTS = {"ms_service_mode": None, "ms_bind_msgr1": None, "rbd_default_map_options": None}
# The modules that it keeps the managers from loading.
UNLOADED = (
    *("influx", "localpool", "mirroring", "nfs", "osd_perf_query", "restful", "selftest", "snap_schedule", "stats"),
    *("telegraf", "test_orchestrator", "zabbix"),
)
# Ceph enables them by itself.
USUAL_MODULES = ("iostat", "nfs", "restful")
# Ceph's defaults on which failover and backups depend.
NEEDED = {
    "rbd_default_features": "layering,exclusive-lock,object-map,fast-diff,deep-flatten",
    "rbd_blocklist_on_break_lock": "true",
}
# The sections that outrank `client` for the programs that create and run the VMs' disks.
OUR_CLIENTS = ("client.admin", "client.libvirt")
# Options that concern nothing that we create, or that Ceph has stored by itself.
UNRELATED = ("rgw_*", "mds_*", "mgr/dashboard/*", "osd_mclock_max_capacity_iops_*")
# What all other options do to what we create; the first match counts.
EFFECTS = {
    "decide about the place, weight and class of a new OSD, which may get no data (see 'ceph osd tree')": (
        *("osd_crush_update_*", "osd_crush_initial_weight", "osd_class_update_on_start", "*crush_location*"),
    ),
    "also apply to the VMs' disks": ("rbd_*",),
    "also apply to new pools, unless ceph_pools has a value": ("osd_pool_default_*", "osd_crush_chooseleaf_type"),
    "also apply to the daemons and clients that cairn.hci adds": ("*",),
}


def local_options(server: Server) -> dict[str, Object]:
    """What a server's ceph.conf has that ours would not. A secret is None.

    These stay in the file. Stored in the cluster, they would begin to apply to its clients on other machines.
    """
    found = {
        section: {
            name: value
            for name, value in options.items()
            if name not in DERIVED and not (name == MEMORY and section in ("global", "osd"))
        }
        for section, options in server.survey["conf"].items()
    }
    return {section: options for section, options in found.items() if options}


def _names_in_effect(servers: list[Server], cluster: Object) -> set[str]:
    """The options, stored or in a ceph.conf, that stay and that our daemons or clients read."""
    read_by_us = ("global*", "mon*", "mgr*", "osd*", "client", "client/*", *OUR_CLIENTS)
    # ceph_osd_memory stands for these.
    with_memory = ("global", "osd", *(f"osd/host:{server.name}" for server in servers))
    return {
        name
        for place in (cluster["config"], *map(local_options, servers))
        for section, options in place.items()
        for name in (options if matches(section, read_by_us) else ())
        if name not in DERIVED and not matches(name, UNRELATED) and not (name == MEMORY and section in with_memory)
    }


def with_needed(local: dict[str, Object], servers: list[Server], cluster: Object) -> dict[str, Object]:
    """A node's ceph_local_config, in which Ceph's defaults outrank other values of the options in NEEDED."""
    changed = _names_in_effect(servers, cluster)
    needed = {name: value for name, value in NEEDED.items() if name in changed}
    sections = ["client", *(one for one in OUR_CLIENTS if one in local)] if needed else []
    return local | {section: local.get(section, {}) | needed for section in sections}


def _module_notes(servers: list[Server], cluster: Object) -> Iterator[str]:
    """Name the modules that the managers stop loading. Nothing tells whether one that Ceph has enabled is in use."""
    unloaded = _unloaded(cluster)
    lost = [name for name in unloaded if name in cluster["modules"]]
    if DISABLED not in _names_in_effect(servers, cluster):
        yield (
            f"The managers no longer load the modules {' '.join(unloaded)}"
            + (f", of which {', '.join(lost)} {'are' if lost[1:] else 'is'} enabled now" if lost else "")
            + f". If you use one, set {DISABLED} in the section mgr of ceph_config to the others. On Debian 13, "
            "restful doesn't load at all."
        )


def _unloaded(cluster: Object) -> list[str]:
    """Those of UNLOADED that nobody has enabled."""
    return [name for name in UNLOADED if name in USUAL_MODULES or name not in cluster["modules"]]


def osd_memory(server: Server, cluster: Object) -> str:
    """The memory target that a server's OSDs have now."""
    conf, stored = server.survey["conf"], cluster["config"]
    places = [(conf, "osd"), (conf, "global"), *((stored, one) for one in (f"osd/host:{server.name}", "osd", "global"))]
    text = next((found[section][MEMORY] for found, section in places if MEMORY in found.get(section, {})), "4G")
    number, unit = re.findall(r"([\d.]+)\s*([KMGT]?)", str(text).upper() + " 4G")[0]
    return format_size((parse_size(f"{number}{unit}iB") if unit else int(float(number))) // MIB * MIB)


def kept_options(servers: list[Server], cluster: Object) -> dict[str, Object]:
    """The value of ceph_config that keeps the role from replacing stored options, or from locking anybody out."""
    stored, found = cluster["config"], dict[str, Object]()
    for section, names in OURS.items():
        theirs = stored.get("global", {}) | stored.get(section, {})
        found[section] = {name: theirs[name] for name in names if name in theirs}
    found["global"] = OLD_CLIENTS | found["global"]
    if (unloaded := _unloaded(cluster)) != list(UNLOADED):
        found["mgr"].setdefault(DISABLED, " ".join(unloaded))
    if "prometheus" in cluster["modules"]:
        found["mgr"].setdefault(EXPORTER, "::")
    everywhere = [
        options for one in (stored, *(server.survey["conf"] for server in servers)) for options in one.values()
    ]
    # Ceph would warn of old clients that this locks out, unless somebody has silenced that.
    silenced = any("mon_warn_on_insecure_global_id_reclaim" in options for options in everywhere)
    if silenced or "AUTH_INSECURE_GLOBAL_ID_RECLAIM" in cluster["checks"]:
        found["mon"].setdefault(INSECURE, "true")
    return {section: options for section, options in found.items() if options}


def kept_keys(cluster: Object, pool: str) -> dict[str, Object]:
    """The value of ceph_keys with which the users of client.libvirt keep their rights."""
    if not (theirs := cluster["clients"].get("client.libvirt")):
        return {}
    ours = {"mon": "profile rbd", "osd": f"profile rbd pool={pool}", "mgr": f"profile rbd pool={pool}"}
    both = {daemon: dict.fromkeys(filter(None, (theirs.get(daemon), ours.get(daemon)))) for daemon in theirs | ours}
    return {"client.libvirt": {"caps": {daemon: ", ".join(caps) for daemon, caps in both.items()}}}


def option_notes(servers: list[Server], cluster: Object) -> Iterator[str]:
    """What the administrator should know about options and keys."""
    kept = {name for options in kept_options(servers, cluster).values() for name in options}
    local = {name for server in servers for options in local_options(server).values() for name in options}
    ours = [name for names in OURS.values() for name in names if not name.startswith(("ms_", "rbd_"))]
    if both := [name for name in ours if name in kept | local]:
        yield f"Your values of {', '.join(both)} stay, and outrank ours, which are chosen for fast failovers."
    yield f"Ceph gets these options, unless ceph_config has them: {', '.join(one for one in ours if one not in kept)}."
    yield (
        "Where guests share Ceph's network, the OSDs and the VMs encrypt their traffic. Clients on other machines "
        f"don't have to, until you remove {', '.join(OLD_CLIENTS)} from ceph_config."
    )
    yield from _module_notes(servers, cluster)
    theirs = _names_in_effect(servers, cluster)
    if needed := [name for name in NEEDED if name in theirs]:
        yield (
            f"Failover and backups need Ceph's default for {' and '.join(needed)}, so ceph_local_config sets it for "
            "all clients on the nodes; give it to new nodes, too. Clients on other machines keep your value."
        )
    for names, effect in grouped(theirs.difference(NEEDED, both), EFFECTS):
        yield f"These options stay, and {effect}: {names}."
    yield "The new ceph.conf has its own fsid, mon_host, networks and ms_bind_ipv4/6, and no mon_initial_members."
    pools = [name for name in cluster["pools"] if not name.startswith(".")]
    yield f"The pools ({some(pools) or 'none'}), keys, CRUSH rules and other stored options stay as they are."
    if "client.libvirt" in cluster["clients"]:
        yield (
            "The VMs share the key client.libvirt with its present users, who can then read their disks. Add further "
            "pools to its caps in ceph_keys yourself."
        )
