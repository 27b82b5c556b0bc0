# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which nodes this run adopts, and whether ceph-ansible installs their Ceph first.

Private to the collection.
"""

from __future__ import annotations

from pathlib import Path

from ...module_utils.base.problem import mistake
from ...module_utils.base.resource import Object
from ...module_utils.engines.osd import db, selection
from ..cluster.inventory import Inventory, Machine, answers, cluster_exists
from ..cluster.plan_types import AdoptionPlan
from ..common.schema import Problems

# The stages in the nodes' marks. A cluster that ceph-ansible installs for us ends as `own`: it has no other clients.
NEW, DONE = ("installing", "installed"), ("adopted", "own")
PLAYBOOKS = ("site.yml", "site.yml.sample")


def _fsid(report: Object) -> str | None:
    """The cluster that a node belongs to."""
    return report["mon_fsid"] or report["fsid"] or None


def _marks(inventory: Inventory) -> dict[str, Object]:
    """How far the adoption of each node has come. The mark of an earlier cluster doesn't count."""
    fsids = {_fsid(facts["ceph"]) for facts in answers(inventory)} - {None}
    found = {name: node.facts["ceph"].get("adoption") for name, node in inventory.nodes.items() if node.facts}
    return {name: mark for name, mark in found.items() if mark and fsids <= {mark["fsid"]}}


def complete_adoption(inventory: Inventory, *, consented: bool) -> None:
    """Note in the facts which nodes are still to be adopted, if that is wanted now, or an earlier run has begun it."""
    marks = _marks(inventory)
    if not consented and all(mark["stage"] in DONE for mark in marks.values()):
        return
    for name, node in inventory.nodes.items():
        if node.facts and not (report := node.facts["ceph"]).get("other_tool") and _fsid(report):
            pending = marks[name]["stage"] not in DONE if name in marks else not (report["ours"] or report["marked"])
            node.facts = node.facts | {"ceph": report | {"adopting": pending}}


def adoptees(inventory: Inventory) -> list[str]:
    """The nodes that are still to be adopted."""
    return [name for name, node in inventory.nodes.items() if node.facts and node.facts["ceph"].get("adopting")]


def had_clients(inventory: Inventory) -> bool:
    """Whether the Ceph was there before us, so that it may have clients which the inventory doesn't know."""
    marks = _marks(inventory)
    return any(mark["stage"] not in (*NEW, "own") for mark in marks.values()) if marks else bool(adoptees(inventory))


def _has_osds(facts: Object) -> bool:
    """Whether a node has an OSD of its cluster, or the beginning of one."""
    fsid = _fsid(facts["ceph"])
    return any(selection.finished(one, fsid, None) or selection.unfinished(one, None) for one in facts["osd_devices"])


def checkout(inventory: Inventory) -> Path | None:
    """The checkout of ceph-ansible, if it has to run: for a new cluster, or to finish what it has begun."""
    given = inventory.cluster("ceph_ansible")
    if not given or any(facts["ceph"]["ours"] for facts in answers(inventory)):
        return None
    unfinished = any(mark["stage"] == "installing" for mark in _marks(inventory).values())
    # It can't finish a half-made OSD, but the role ceph can, and has nothing else left to do then.
    if cluster_exists(inventory) and any(map(_has_osds, answers(inventory))):
        return None
    return Path(given).expanduser().absolute() if unfinished or not cluster_exists(inventory) else None


def begun_fsid(inventory: Inventory) -> str | None:
    """The fsid that an interrupted run has given to ceph-ansible."""
    return next((mark["fsid"] for mark in _marks(inventory).values()), None) if checkout(inventory) else None


def playbook_in(folder: Path) -> Path | None:
    """The main playbook of a checkout; None if the folder is none."""
    found = (folder / name for name in PLAYBOOKS if (folder / "roles/ceph-defaults").is_dir())
    return next((path for path in found if path.is_file()), None)


def check(inventory: Inventory, problems: Problems) -> None:
    """Check that the run has all that an adoption needs."""
    folder = checkout(inventory)
    # A node that dies meanwhile must be removable.
    early = folder or not set(adoptees(inventory)) <= _marks(inventory).keys()
    if (inventory.limited and (folder or adoptees(inventory))) or (inventory.leaving and early):
        problems.add("", "Ceph is not adopted yet, which needs all nodes; run site.yml without --limit first.")
    if folder and not playbook_in(folder):
        problems.add(
            "",
            mistake(
                "ceph_ansible", f"ceph_ansible: {folder} is not a checkout of ceph-ansible on this machine; correct it."
            ),
        )
    for name, node in inventory.nodes.items():
        if "." in name and (folder or name in adoptees(inventory)):
            problems.add(name, f"ceph-ansible knows a server by its short hostname; call it {name.partition('.')[0]}.")
        if folder and node.get("ceph_osd_placement") == "vm":
            problems.add(name, "ceph-ansible can't set up storage VMs; remove ceph_ansible, or ceph_osd_placement.")


def _disks(node: Machine, osds: list[Object], fsid: str) -> Object:
    """The disks that ceph-ansible gets. It needs LVM, and can't finish a half-made OSD; the role ceph does the rest."""
    facts = node.facts or {}
    data = [one["path"] for one in osds if one["plan"] != selection.FINISH and facts["ceph"]["device_mapper"]]
    return {"data": data, "db": [one["path"] for one in db.select(facts["osd_db_devices"], fsid) if data]}


def plan(inventory: Inventory, fsid: str, devices: dict[str, list[Object]]) -> AdoptionPlan:
    """The `nodes` to adopt, which are `new` or `in_use`, and the `checkout` that runs first, with its `disks`."""
    folder, marks = checkout(inventory), _marks(inventory)
    nodes = [] if folder else adoptees(inventory)
    new = [name for name in nodes if marks.get(name, {}).get("stage") in NEW]
    return {
        "checkout": str(folder or ""),
        "disks": {name: _disks(node, devices[name], fsid) for name, node in inventory.nodes.items() if folder},
        "nodes": nodes,
        "new": new,
        "in_use": [name for name in nodes if name not in new],
        "consented": all(name in marks for name in nodes),
    }
