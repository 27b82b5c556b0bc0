# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which disks of the nodes are or will be OSDs. Pure.

Private to the collection.
"""

from __future__ import annotations

from ...module_utils.base.problem import mistake
from ...module_utils.base.resource import Object, ResourceError
from ...module_utils.base.units import parse_size
from ...module_utils.engines.disk.erasing import NotEmpty
from ...module_utils.engines.osd import db, selection
from ..cluster.inventory import Inventory, Machine
from ..common.schema import Problems
from ..vm import storage_vms
from . import disks
from .pools import PoolPlan


def plan_osds(inventory: Inventory, fsid: str | None, problems: Problems) -> dict[str, list[Object]]:
    """The disks of each node that are or will be OSDs."""
    if "osd" not in inventory.store.daemons:
        return {name: [] for name in inventory.nodes}
    wrong = Problems()
    devices = {name: _osds(node, fsid, wrong) for name, node in inventory.nodes.items()}
    disks.check_shared(inventory, devices, wrong)
    if not wrong and (len(inventory.everyone()) > 2 or inventory.cluster("preflight_allow_few_nodes")):
        PoolPlan(inventory, devices).check(wrong)
    problems.take(wrong)
    return devices


def _osds(node: Machine, fsid: str | None, problems: Problems) -> list[Object]:
    """The disks of a node that are or will be OSDs, each with what happens to it."""
    facts, wipe = node.facts or {}, node.get("ceph_osd_wipe") or []
    found = storage_vms.osd_devices(node)
    if facts.get("in_memory") and node.get("ceph_osd_filter"):  # The filter will skip the disks that get the system.
        found = [device for device in found if set(device["aliases"]).isdisjoint(node.get("installer_disks"))]
    if facts["osd_error"]:
        problems.add(node.name, facts["osd_error"])
    elif node.get("ceph_osd_devices") and not any(selection.allowed(device, fsid) for device in found):
        problems.add(node.name, disks.no_match(node, "ceph_osd_devices", fsid))
    chosen, words = [], []
    layout = _layout(node)
    try:
        away = storage_vms.given_away(node)
        for device in (
            storage_vms.selected(node) if away else selection.select(found, node.get("ceph_osd_filter"), fsid, wipe)
        ):
            try:
                verdict = selection.verdict(device, fsid, None, wipe, layout)
                if verdict == selection.KEEP and not away and selection.may_erase(device, wipe):
                    raise ResourceError(
                        mistake(
                            "ceph_osd_wipe",
                            f"ceph_osd_wipe names {device['path']}, an OSD of this cluster; remove that entry.",
                        )
                    )
                entry = {"path": device["path"], "size": device["size"], "plan": verdict}
                chosen.append(entry | _osd_count(device, fsid, layout["per_device"]))
            except ResourceError as error:
                problems.add(node.name, error.sentence)
                words += [error.word] if isinstance(error, NotEmpty) else []
        _check_wipe(node, words, problems)
        _check_layout(node, chosen, fsid, problems)
    except ResourceError as error:
        problems.add(node.name, error.sentence)
    return chosen


def _check_wipe(node: Machine, words: list[str], problems: Problems) -> None:
    """Refuse consent to erase any content where a disk has some, and show the line that covers all of `words`."""
    wipe = node.get("ceph_osd_wipe") or []
    names = [name for name in wipe if "@" not in name]
    if names and words:
        problems.add(
            node.name,
            mistake(
                "ceph_osd_wipe",
                f"ceph_osd_wipe: {', '.join(names)} names a disk, not its content, and could erase later data; replace "
                "it with what the message about each non-empty disk says.",
            ),
        )
    if len(words) > 1:
        line = ", ".join([*(word for word in wipe if word not in names), *words])
        problems.add(node.name, f"to erase all of these disks, set ceph_osd_wipe: [{line}].")


def _osd_count(device: Object, fsid: str | None, per_device: int) -> Object:
    """How many OSDs a disk will have, and how many of them are new. A storage VM has checked its own disks."""
    kept = per_device if device.get("kept") else len(selection.finished(device, fsid, None))
    return {"osds": max(kept, per_device), "new": max(0, per_device - kept)}


def _layout(node: Machine) -> Object:
    """How the OSDs of a node are set up."""
    return {
        "encrypted": bool(node.get("ceph_osd_encrypted")),
        "db": bool(node.get("ceph_osd_db_devices")),
        "per_device": node.get("ceph_osds_per_device") or 1,
    }


def _check_layout(node: Machine, chosen: list[Object], fsid: str | None, problems: Problems) -> None:
    """Check that the node supports such OSDs. Raise ResourceError if there is no room for the databases."""
    facts, layout, patterns = node.facts or {}, _layout(node), node.get("ceph_osd_db_devices") or []
    asked = {
        "ceph_osd_encrypted": layout["encrypted"],
        "ceph_osd_db_devices": layout["db"],
        "ceph_osds_per_device": layout["per_device"] > 1,
    }
    for variable, wanted in asked.items():
        if wanted and chosen and not storage_vms.given_away(node) and not facts["ceph"]["device_mapper"]:
            problems.add(
                node.name,
                mistake(
                    variable,
                    f"{variable} needs device-mapper, which this node's kernel does not support; use another kernel, "
                    "or unset it.",
                ),
            )
    if facts["osd_error"] or not patterns:
        return
    fast = db.select(facts["osd_db_devices"], fsid)
    if not fast:
        raise ResourceError(disks.no_match(node, "ceph_osd_db_devices", fsid))
    paths = {device["path"] for device in chosen}
    selection.check_paths([device for device in facts["osd_devices"] if device["path"] in paths], fast)
    for device in fast:
        db.db_verdict(device, fsid, node.get("ceph_osd_wipe") or [])
    size = parse_size(node.get("ceph_osd_db_size")) if node.get("ceph_osd_db_size") else None
    new = sum(device["new"] for device in chosen)
    capacities = {device["path"]: db.db_capacity(device, None) for device in fast}
    db.allocate(capacities, sum(device["osds"] for device in chosen), new, size)
