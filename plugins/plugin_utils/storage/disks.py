# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What `disk.eligibility` means for the disks of all nodes together. Pure.

Private to the collection.
"""

from __future__ import annotations

from ...module_utils.base.problem import mistake
from ...module_utils.base.resource import Object
from ...module_utils.engines.disk import eligibility
from ...module_utils.engines.disk.block_device import matches_filter
from ...module_utils.engines.osd import db, selection
from ..cluster.inventory import Inventory, Machine
from ..common.schema import Problems


def left_alone(node: Machine, fsid: str | None) -> list[str]:
    """A sentence for each disk that a node's patterns or filter match, but may not take."""
    facts, wanted = node.facts or {}, node.get("ceph_osd_filter") or {}
    devices = [one for one in facts["osd_devices"] if matches_filter(one, wanted) and not selection.allowed(one, fsid)]
    devices += [one for one in facts["osd_db_devices"] if not db.allowed(one, fsid)]
    return [f"{one['path']} {eligibility.passed_over(one)}, so it is left alone" for one in devices if one["size"]]


def no_match(node: Machine, variable: str, fsid: str | None) -> str:
    """The error about a variable that selects no disk."""
    reasons = "".join(f" {text}, unless it is named in full." for text in left_alone(node, fsid))
    return mistake(variable, f"{variable}: no disk matches {', '.join(node.get(variable))}; correct it.{reasons}")


def disk_notes(inventory: Inventory, fsid: str) -> list[str]:
    """The same for all nodes, for the text of the plan."""
    found = Problems()
    for node in inventory.nodes.values():
        found.extend(node.name, (f"{text}; see docs/handbook/setup/storage.md." for text in left_alone(node, fsid)))
    return found.sentences()


def check_shared(inventory: Inventory, planned: dict[str, list[Object]], problems: Problems) -> None:
    """Check that no node would make an OSD of a disk that another node uses, too, as in a shared enclosure."""
    seen: dict[str, list[tuple[str, Object]]] = {}
    for name, node in inventory.nodes.items():
        plans = {one["path"]: one["plan"] for one in planned[name]}
        for device in (one for one in (node.facts or {})["osd_devices"] if one["path"] in plans):
            disk, wwn = device | {"plan": plans[device["path"]]}, eligibility.identifier(device, "wwn")
            for other, theirs in seen.get(wwn, []) if wwn else []:
                if eligibility.shared(disk, theirs) and {disk["plan"], theirs["plan"]} != {selection.KEEP}:
                    problems.add(
                        name,
                        f"{disk['path']} is the same disk as {theirs['path']} of {other}; leave it out of "
                        "ceph_osd_devices on one of them.",
                    )
            seen.setdefault(wwn, []).append((name, disk))
