# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One look at a running cluster: all that its rules and its status need to know from a node.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import closing, suppress

from ...base.resource import Object, Resource, read_current
from ...base.units import format_size
from ...engines.libvirt import report as libvirt_report
from ...engines.libvirt.certificate import TlsCertificate
from ...engines.libvirt.connection import connect, explained, unless_gone
from ...engines.libvirt.monitors import standing_still
from ...engines.libvirt.state import state_of
from ...engines.network import evpn, protection
from ...engines.node import causes, system
from ...engines.store.interface import StoreSilent
from ...engines.store.opener import open_store
from ..ha.state import is_installed
from ..operations import claims, stamps
from ..pacemaker.report import ROOT, alive
from . import pools
from .ovn import query_ovn
from .pacemaker import describe_cluster, is_at_rest
from .store import reader


def glance() -> Object:
    """Return the few facts of node_info that the status shows."""
    found = libvirt_report.libvirt(None)
    return {
        "cpus": system.processor()["cpus"],
        "memory": system.memory(),
        "free_percent": system.free_percent(),
        "in_memory": system.system()["in_memory"],
        "domains": found["domains"],
        "libvirt_error": found["libvirt_error"],
        "rules": protection.states(),
        "evpn_down": evpn.sessions_down(),
        "pools": pools.names(),
        "ha": {"causes": causes.found_here(ROOT)},
    }


def listed(resource: Resource, names: list[str] | None) -> list[Object]:
    """Return the objects with these names, or all."""
    with closing(resource):
        found = read_current(resource, None if names is None else [{"name": name} for name in names], False)
    return [found[name] for name in sorted(found)]


def domains(params: Object) -> list[Object]:
    """Return what the rules need to know of each domain."""
    found = []
    with closing(connect(params["uri"])) as connection, explained("list of domains"):
        still = standing_still(connection)
        for domain in connection.listAllDomains():
            with unless_gone():
                one = state_of(domain)
                found.append(
                    {"name": one.name, "uuid": one.uuid, "power": one.power, "memory": format_size(one.current_memory)}
                    | {"vcpus": one.vcpus, "disk_fails": one.disk_fails, "stands_still": one.name in still}
                )
    return sorted(found, key=lambda one: one["name"])


def certificates(asked: Object) -> list[Object]:
    """Return when the certificates of the nodes expire."""
    found = listed(TlsCertificate(asked | {"prefix": "cairn/tls"}), asked["certificates"])
    return [{"name": one["name"], "expires": one["expires"]} for one in found]


def volumes(_asked: Object) -> Object | None:
    """Return the volumes that are `stored` in Ceph or the store, and those `needed` by each highly available VM."""
    found = reader().contents(False)
    return None if found["images"] is None else {"stored": list(found["images"]), "needed": found["vm_volumes"]}


def store_query() -> tuple[str, Callable[[Object], Object]]:
    """Return the name of this cluster's store in a result, and how to ask for its state."""
    store = reader()
    return store.name.lower(), lambda asked: store.query(asked) | {"interrupted": interrupted_work()}


def interrupted_work() -> list[Object]:
    """Return the notes of interrupted work; none while the store is silent, which is a problem of its own."""
    with suppress(StoreSilent), open_store(stamps.HURRY_SECONDS) as store:
        return [note.shown() for note in claims.interrupted(store)] if store else []
    return []


def awaited(asked: Object) -> Object:
    """Return the state of the cluster once it is healthy, or the time is up. Raise ResourceError if a part fails."""
    at_once = asked | {"wait": 0}
    store, query = store_query()
    found: Object = {store: query(at_once), "waited": False}
    if asked["wait"] and not found[store]["healthy"]:
        found |= {store: query(asked), "waited": True}
    if asked["pacemaker"]:
        found["ha"] = describe_cluster(at_once)
        if asked["wait"] and not is_at_rest(found["ha"]):
            found |= {"ha": describe_cluster(asked), "waited": True}
    if asked["ovn"]:
        found["ovn"] = query_ovn({"wait": asked["wait"], "ignore": asked["ovn_ignore"]})
    return found | {"certificates": certificates(asked)}


def worked_on(since: float | None) -> list[str]:
    """Return the VMs that others have now, or have changed since a time."""
    with open_store() as store:
        if store is None or since is None:
            return []
        wish = stamps.Wish(as_of=since)
        changed = (vm for part in (stamps.SETTINGS, stamps.POWER) for vm in stamps.newer(store, wish, part, None))
        return sorted({*changed, *(vm for one in claims.under_way(store) for vm in one.vms)})


def known(asked: Object) -> Object:
    """Return what this node can tell of a cluster in any state, and whether other nodes could tell more."""
    found: Object = {"errors": {}}
    store, ask_store = store_query()

    def parts() -> Iterator[tuple[str, Callable[[Object], object]]]:
        if asked["pacemaker"] and alive("run/corosync.pid", ROOT):
            yield "ha", describe_cluster
        if reader().can_ask(asked["conf"]):
            yield store, ask_store
        if store in found:
            yield "certificates", certificates
            yield "volumes", volumes
        if asked["ovn"]:
            yield "ovn", lambda _asked: query_ovn({"wait": None, "ignore": []})

    for part, query in parts():
        try:
            found[part] = query(asked)
        except Exception as error:  # Whatever a broken part answers, the others are still worth showing.
            found["errors"][part] = str(error)
    # A node without a quorum doesn't know the state of the cluster.
    if "ha" not in found and asked["pacemaker"] and is_installed():
        found["errors"].setdefault("ha", "Pacemaker does not run.")
    knows = found["ha"]["quorum"] if "ha" in found else True
    return found | {"complete": knows and store in found and not found["errors"]}


def look_at_health(params: Object, _check_mode: bool) -> Object:
    """Return the result of health_info."""
    found: Object = {"changed": False}
    if params["node"]:
        found["node"] = glance()
    if asked := params["cluster"]:
        found |= (known if asked["tolerant"] else awaited)(params | asked)
    if params["rules"]:
        found["rules"] = protection.states()
    if params["domains"]:
        found |= {"pools": pools.rooms(), "domains": domains(params)}
    if asked and not asked["tolerant"]:
        found["others"] = worked_on(asked["since"])
    return found
