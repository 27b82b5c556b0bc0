# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds out whose Ceph the nodes have, so that a run neither creates a second one nor takes over another's. Pure.

Private to the collection.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from typing import TypeAlias

from ...module_utils.base.problem import mistake, record_of
from ...module_utils.base.resource import Object, Refusal, ResourceError
from ...module_utils.engines.ceph.keyring import keyring_secrets
from ...module_utils.engines.ceph.report import parse_conf
from ...module_utils.engines.disk import content as disk_content
from ..common import ip
from ..common.schema import Problems
from .inventory import Inventory, Machine, attempt, cluster_exists, pools
from .monitors import monitors as chosen_monitors
from .plan_types import CephCluster

Reports: TypeAlias = "Mapping[str, Object | None]"
# The variables of the role ceph that go with an external cluster.
FOR_CLIENTS = {
    "ceph_external",
    "ceph_overcommit",
    "ceph_pools",
    "ceph_repository",
    "ceph_timeout",
    "ceph_traffic_encrypted",
}
# The variables that need a cluster of our own begin like this, and ask for nothing with these values.
FOR_OWNERS = ("ceph_", "services_", "mirror_sites", "ha_witness", "ha_survive")
OFF: tuple[object, ...] = (None, False, "", [], {}, "host", "node")
NOT_OURS = (
    "site.yml doesn't take over a Ceph that it didn't create. If ceph-ansible has installed it from packages, run "
    "playbooks/adopt.yml. Otherwise, use other servers as nodes, where ceph_external can keep the VMs in that "
    "cluster, or remove it with the tool that made it; see docs/handbook/setup/storage.md."
)
FSID = re.compile(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")


def identities(node: str, report: Object) -> list[tuple[str, str]]:
    """Each cluster that the node knows: its fsid, and where it was found."""
    found = []
    if report["mon_fsid"]:
        found.append((report["mon_fsid"], f"monitor of {node}"))
    elif report["fsid"] and (report["ours"] or report["mon_store"] or report.get("adopting")):
        found.append((report["fsid"], f"ceph.conf of {node}"))
    if report["mon_fsid"] and report["fsid"] not in (None, report["mon_fsid"]):
        found.append((report["fsid"], f"ceph.conf of {node}"))
    return found


def clusters(seen: list[tuple[str, str]]) -> str:
    """A list of the clusters, each with the places where it was found."""
    places: dict[str, list[str]] = {}
    for fsid, place in seen:
        places.setdefault(fsid, []).append(place)
    return "; ".join(f"{fsid} ({', '.join(where)})" for fsid, where in places.items())


def foreign(node: str, report: Object, fsids: set[str]) -> str | None:
    """The error about a ceph.conf that is not ours and belongs to another cluster."""
    if not report["fsid"] or report["ours"] or report["mon_store"] or report["fsid"] in fsids:
        return None
    return mistake(
        "",
        f"{node}: /etc/ceph/ceph.conf belongs to the cluster {report['fsid']} (monitors "
        f"{', '.join(report['monitors'])}); move the file away if the node should leave that cluster, or remove the "
        "node from the inventory.",
        about=node,
    )


def is_ours(report: Object) -> bool:
    """Whether the role ceph has set up the node, or has the consent to adopt it."""
    return bool(report["ours"] or report.get("marked") or report.get("adopting"))


def stranger(report: Object, own: list[Object]) -> str | None:
    """What a node has of a Ceph that we didn't create. `own` has the reports of the nodes that we have set up."""
    if is_ours(report):
        return None
    if tool := report.get("other_tool"):
        return f"it has files of a Ceph with {tool['name']} ({tool['path']})"
    fsid = report["mon_fsid"] or report["fsid"]
    if not report["mon_store"]:
        # `foreign` has the others.
        client = report["monitors"] and not fsid and not any(one["monitors"] == report["monitors"] for one in own)
        return f"its /etc/ceph/ceph.conf names the monitors {', '.join(report['monitors'])}" if client else None
    if any(fsid in (one["fsid"], one["mon_fsid"]) if fsid else report["mon_store"] in one["mon_names"] for one in own):
        return None
    return f"it has a monitor of {f'the Ceph cluster {fsid}' if fsid else 'a Ceph cluster'} in /var/lib/ceph/mon"


def check_owner(known: Mapping[str, Object]) -> None:
    """Raise ResourceError if nodes have a Ceph that somebody else has set up."""
    own = [report for report in known.values() if is_ours(report)]
    found = Problems()
    for node, report in known.items():
        if sign := stranger(report, own):
            found.add(node, f"{sign}, and {NOT_OURS}")
    if found:
        raise Refusal(found.told())


def check_strangers(inventory: Inventory, problems: Problems) -> bool:
    """Whether nodes have somebody else's Ceph. Other checks would take it for a broken one of ours."""
    found = Problems()
    if not inventory.cluster("ceph_external"):
        attempt(found, "", check_owner, {name: one.facts["ceph"] for name, one in inventory.nodes.items() if one.facts})
    problems.take(found)
    return bool(found)


def remembered(known: Mapping[str, Object]) -> str:
    """The fsid of a cluster whose monitors are all stopped and whose ceph.conf is gone everywhere: its OSDs' one."""
    fsids = {osd["ceph_fsid"] for report in known.values() for osd in report["osds"]}
    if len(fsids) != 1:
        raise ResourceError(
            "The nodes have monitors, but none runs, and no /etc/ceph/ceph.conf has their cluster's fsid; restore that "
            "file on one node."
        )
    return str(fsids.pop())


def orphans(node: str, osds: list[Object], wipe: list[str]) -> str | None:
    """The error about a node's OSDs if no monitor has a store: their cluster must be repaired, not replaced."""
    names = {osd["device"]: (*osd["links"], osd["device"]) for osd in osds}
    words = {osd["device"]: disk_content.word(names[osd["device"]], osd["content"]) for osd in osds}
    if all(disk_content.consented(names[osd["device"]], osd["content"], wipe) for osd in osds):
        return None
    found = ", ".join(f"osd.{osd['id']} of the cluster {osd['ceph_fsid']} on {osd['device']}" for osd in osds)
    return mistake(
        "",
        f"{node}: no node has a monitor store for {found}; restore a monitor or, if all that data may be lost, set "
        f"ceph_osd_wipe: [{', '.join(words.values())}].",
        about=node,
    )


def unasked(reports: Reports) -> list[str]:
    """The errors about nodes that don't answer while a cluster would be created."""
    return [
        f"{node} can't be asked whether it belongs to a Ceph cluster; a new one is only created when all nodes answer."
        for node, report in reports.items()
        if report is None
    ]


def preference(report: Object) -> int:
    """Rank a node's monitor as a source: in quorum, running, stopped."""
    if report["mon_state"] in ("leader", "peon"):
        return 0
    return 1 if report["mon_running"] else 2


def decide(reports: Reports, monitors: list[str], wipe: Mapping[str, list[str]], new_fsid: str) -> CephCluster:
    """Return the cluster that the nodes belong to or will form.

    `reports` has `ceph.report.report` of every node of the inventory, None for a node that did not answer. `wipe` has
    ceph_osd_wipe by node.

    Raise ResourceError if the nodes belong to somebody else's cluster or to different ones, or if a cluster would be
    created beside a lost one.
    """
    known = {node: report for node, report in reports.items() if report}
    check_owner(known)
    stores = {node: report for node, report in known.items() if report["mon_store"]}
    seen = [identity for node, report in known.items() for identity in identities(node, report)]
    fsids = {fsid for fsid, _place in seen}
    problems = [problem for node, report in known.items() if (problem := foreign(node, report, fsids))]
    if len(fsids) > 1:
        problems.append(
            f"The nodes belong to different Ceph clusters: {clusters(seen)}. Move the wrong ceph.conf away, or remove "
            "the other cluster's nodes from the inventory."
        )
    if not stores:
        lost = [orphans(node, report["osds"], wipe.get(node, [])) for node, report in known.items()]
        problems += unasked(reports) + [sentence for sentence in lost if sentence]
    if problems:
        raise Refusal([record_of(one) for one in problems])
    ranked = sorted(stores, key=lambda node: (preference(stores[node]), node not in monitors, node))
    return {
        "fsid": next(iter(fsids), None) or (remembered(known) if stores else new_fsid),
        "exists": bool(stores),
        "seed": ranked[0] if ranked else monitors[0],
        "new_monitors": [node for node in monitors if node not in stores],
        "old_monitors": [node for node in stores if node not in monitors],
    }


def external_plan(inventory: Inventory) -> Object:
    """How the nodes use the cluster of ceph_external, without its keys. They keep this in a file."""
    given = inventory.cluster("ceph_external")
    conf = parse_conf(given["conf"] or "")
    hosts = given["mon_host"] if isinstance(given["mon_host"], list) else str(given["mon_host"] or "").split()
    found = parse_conf(f"mon_host = {' '.join(map(str, hosts))}")["monitors"] or conf["monitors"]
    client = f"client.{given['user'].removeprefix('client.')}"
    return {
        "fsid": (given["fsid"] or conf["fsid"] or "").lower(),
        "monitors": [f"[{host}]" if host.count(":") > 1 and ip.address(host) else host for host in found],
        "nodes": client,
        "guests": f"{client}-guests",
        "pools": pools(inventory),
        # They do what the nodes with a monitor otherwise do for all, such as running OVN's databases.
        "speakers": chosen_monitors(inventory) + [name for name, one in inventory.absent.items() if one["monitor"]],
    }


def decide_external(inventory: Inventory) -> CephCluster:
    """Like :func:`decide`. A node that can't read the pools counts as a new monitor, so another one acts for all."""
    external, speakers = external_plan(inventory), chosen_monitors(inventory)
    new = [name for name in speakers if (inventory.nodes[name].facts or {})["images"] is None]
    return {
        "fsid": external["fsid"],
        "exists": cluster_exists(inventory),
        "seed": min(speakers, key=lambda name: name in new),
        "new_monitors": new,
        "old_monitors": [],
        "external": external,
    }


def check_external(inventory: Inventory, problems: Problems) -> None:
    """Check ceph_external, and that no node would change between two clusters."""
    external = external_plan(inventory) if inventory.cluster("ceph_external") else None
    if external:
        problems.extend("", _external_problems(inventory, external))
    for node in inventory.nodes.values():
        if external:
            problems.extend(node.name, _client_problems(node))
        if node.facts and (change := _storage_change(node.facts["ceph"], external)):
            problems.add(node.name, change)


def _external_problems(inventory: Inventory, external: Object) -> Iterator[str]:
    """What is wrong with ceph_external and its pools."""
    if not FSID.fullmatch(external["fsid"]) or not external["monitors"]:
        yield mistake(
            "ceph_external",
            "ceph_external needs an fsid and a mon_host; set conf to the text of 'ceph config generate-minimal-conf'.",
        )
    keys = keyring_secrets(inventory.cluster("ceph_external")["keyring"] or "")
    if not re.fullmatch(r"[\w.-]+", external["nodes"]) or external["nodes"] in ("client.admin", "client.libvirt"):
        yield mistake(
            "ceph_external",
            f"ceph_external.user: {external['nodes']} can't be used; ask for a client of its own, such as cairn.",
        )
    elif missing := [external[who] for who in ("nodes", "guests") if external[who] not in keys]:
        yield mistake(
            "ceph_external",
            f"ceph_external.keyring has no key of {' and '.join(missing)}; set it to the text of 'ceph auth get'.",
        )
    for name, pool in (inventory.cluster("ceph_pools") or {}).items():
        if any(value is not None for value in pool.values()):
            yield mistake(
                "ceph_pools",
                f"ceph_pools.{name}: with ceph_external, Ceph's administrator manages the pool; write {name}: {{}}.",
            )


def _client_problems(node: Machine) -> Iterator[str]:
    """The variables of a node that don't go with an external cluster."""
    for name in sorted(node.given - FOR_CLIENTS):
        if name.startswith(FOR_OWNERS) and node.get(name) not in OFF:
            yield mistake(name, f"{name} needs a Ceph cluster of our own; remove it, or ceph_external.")
    if node.get("network_storage") and not node.get("network_storage_address"):
        yield "with ceph_external, others use the storage network, too; set network_storage_address to a free address."


def _storage_change(report: Object, external: Object | None) -> str | None:
    """The error about a node whose storage is not that of the inventory."""
    before = report.get("external")
    if not external:
        return before and "it uses an external Ceph cluster; restore ceph_external, or run playbooks/destroy.yml."
    serves = report["mon_store"] or any(osd["ceph_fsid"] == external["fsid"] for osd in report["osds"])
    if serves or (not before and (report["fsid"] or report.get("other_tool"))):
        return "it has Ceph daemons or a ceph.conf of its own, which ceph_external would disturb; use another server."
    if before and any(before[key] != external[key] for key in ("fsid", "nodes")):
        return f"it uses the cluster {before['fsid']} as {before['nodes']}, which can't change; restore ceph_external."
    if before and before["pools"][:1] != external["pools"][:1]:
        return f"the pool {before['pools'][0]} has the definitions of the VMs; keep it the first one in ceph_pools."
    return None
