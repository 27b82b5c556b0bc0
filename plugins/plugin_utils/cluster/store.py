# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Where a cluster keeps its records, what follows from that, and what a node has of its store. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import Any, Literal, NamedTuple

from ...module_utils.base.resource import Object
from ...module_utils.engines.pools.capabilities import CAPABILITIES, CEPH, STORED, Capabilities
from ..common.schema import DEFAULT_POOL, POOLS

# Each of these variables of a node asks for Ceph. A storage VM gets the disks that the first two choose.
ASK_FOR_CEPH = ("ceph_osd_devices", "ceph_osd_filter", "ceph_external", "ceph_ansible")
# The variables that only work with Ceph begin like this. Two of them are also about etcd.
NEED_CEPH = ("ceph_", "services_", "mirror_sites", "network_cluster")
ALSO_FOR_ETCD = {"ceph_monitors", "ceph_timeout"}


class StoreKind(NamedTuple):
    """What a kind of store is to a plan. Code asks for what it needs of this, and not which kind it is."""

    name: Literal["Ceph", "etcd"]  # for messages
    home: Capabilities  # of the pool that has the records, the base images and the mark of a fence
    daemons: tuple[str, ...]  # that the nodes run for it
    refused: tuple[str, ...]  # how the variables begin that make no sense with it

    def takes(self, variable: str) -> bool:
        """Whether an inventory may set a variable."""
        return variable in ALSO_FOR_ETCD or not variable.startswith(self.refused)


OWN_CEPH = StoreKind("Ceph", CAPABILITIES[CEPH], ("mon", "mgr", "osd"), (DEFAULT_POOL,))
EXTERNAL_CEPH = OWN_CEPH._replace(daemons=())
ETCD = StoreKind("etcd", STORED, ("etcd",), NEED_CEPH)


class StoreFacts(NamedTuple):
    """What a node reports of the store. Its voters are Ceph's monitors, or the members of etcd."""

    fsid: str | None  # the cluster that its files name
    ours: bool  # our roles have written those files
    voter: str | None  # its name as a voter, if it has the data of one
    running: bool  # that voter runs
    voters: list[str]  # all that it knows; with an external Ceph, the nodes that stand in for them
    quorum: list[str]  # those that make a majority now


def in_etcd(facts: Mapping[str, Any]) -> bool:
    """Whether a node was set up for a cluster without Ceph."""
    report = facts.get("etcd") or {}
    return bool(report.get("fsid") or report.get("member"))


def in_ceph(facts: Object) -> bool:
    """Whether a node serves or uses the Ceph of its cluster."""
    return any(facts["ceph"].get(sign) for sign in ("ours", "marked", "adopting", "mon_store", "external"))


def has_vote(facts: Mapping[str, Any]) -> bool:
    """Whether a node has the data of a monitor, or of a member of etcd."""
    return bool(facts["etcd"]["member"] if in_etcd(facts) else facts["ceph"]["mon_store"])


def store_of(facts: Object) -> StoreFacts:
    """What a node has of its cluster's store."""
    if in_etcd(facts):
        etcd = facts["etcd"]
        return StoreFacts(etcd["fsid"], True, etcd["member"], etcd["running"], etcd["members"], etcd["quorum"])
    ceph = facts["ceph"]
    voters = ceph["external"]["speakers"] if ceph.get("external") else ceph.get("mon_names", [])
    ours, running = bool(ceph.get("ours")), bool(ceph.get("mon_running"))
    return StoreFacts(ceph.get("fsid"), ours, ceph.get("mon_store"), running, list(voters), ceph.get("mon_quorum", []))


def declares_ceph(nodes: Sequence[Callable[[str], Any]]) -> bool:
    """Whether an inventory asks for Ceph, or has no other pools. Each of `nodes` returns a variable of one node."""
    return any(is_set(read(name)) for read in nodes for name in ASK_FOR_CEPH) or not any(read(POOLS) for read in nodes)


def store_kind(nodes: Sequence[Callable[[str], Any]], facts: Sequence[Object] = ()) -> StoreKind:
    """The store that the nodes have according to their `facts`, or else the one that the inventory asks for."""
    if not (any(map(in_ceph, facts)) or (declares_ceph(nodes) and not any(map(in_etcd, facts)))):
        return ETCD
    return EXTERNAL_CEPH if any(read("ceph_external") for read in nodes[:1]) else OWN_CEPH


def is_set(value: Any) -> bool:
    """Whether a variable has a value. A checked dictionary has all its options, also the unset ones."""
    return any(one is not None for one in value.values()) if isinstance(value, dict) else bool(value)
