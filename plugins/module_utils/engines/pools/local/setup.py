# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Create and grow the local pools of a node. Nothing here removes a pool, or a device from one.

Private to the collection.
"""

from __future__ import annotations

from contextlib import AbstractContextManager
from dataclasses import dataclass, field
from itertools import combinations

from ....base.resource import Change, Object, Refusal, Resource, ResourceError, warn
from ...disk import attachment, block_device, eligibility, erasing
from ..lvm import members
from ..lvm.group import Group
from ..lvm.names import KIND_TAG
from . import thin
from .pool import KIND, LocalPool

OPTIONS: Object = {
    "name": {"type": "str", "required": True},
    "devices": {"type": "list", "elements": "str", "required": True},
    "wipe": {"type": "list", "elements": "str", "default": []},
}


@dataclass
class Survey:
    """What a pool's declared devices are."""

    kept: dict[str, members.Member] = field(default_factory=dict)
    new: list[Object] = field(default_factory=list)
    unfinished: set[str] = field(default_factory=set)
    sector: int = 0  # of the devices that are kept


def survey(group: Group, item: Object, tag: str) -> Survey:
    """Inspect the devices that match a pool's patterns."""
    found = Survey()
    for device in attachment.candidates(item["devices"], f"storage_pools.{item['name']}.devices"):
        member = members.inspect(group, device["path"]) if device["lvm"] else None
        if member and member.group == group.name and tag in member.tags:
            found.kept[device["path"]], found.sector = member, device["sector"]
        elif doubt := eligibility.passed_over(device):
            warn(f"{device['path']} {doubt}, so it is left alone; only its full name selects it.")
        else:
            found.new.append(device)
            found.unfinished |= {device["path"]} if member and member.unfinished else set()
    return found


def doomed(found: Survey, item: Object) -> list[str]:
    """Return the new devices that must be erased. Raise ResourceError for all that can't be used. Pure."""
    variable, erased, problems = f"storage_pools.{item['name']}", [], []
    for device in found.new:
        lost = None if device["path"] in found.unfinished else erasing.contents(device)
        try:
            if erasing.claim(device, lost, item["wipe"], f"{variable}.devices", f"{variable}.wipe"):
                erased.append(device["path"])
        except ResourceError as error:
            problems += error.problems(item["name"])
    if problems:
        raise Refusal(problems)
    members.check_sectors(found.new, found.sector, f"{variable}.devices")
    return erased


def erase(device: Object) -> None:
    """Erase a device. What its volumes had stays unreadable, because the thin pool zeroes what it hands out."""
    if name := (device["lvm"] or {}).get("group"):
        Group(name, (device["path"],)).run("vgchange", "--activate", "n", name)
    block_device.erase(device)


def is_complete(group: Group) -> bool:
    """Whether the last step of creating the thin pool is done."""
    rows = group.report("lvs", ("lv_name", "lv_when_full"), group.name)
    return {"lv_name": thin.THIN, "lv_when_full": "error"} in rows


def fill(group: Group) -> None:
    """Give the room of a group to its thin pool, but for that into which the metadata can grow."""
    path = group.path(thin.THIN)
    if thin.THIN in group.logicals():
        thin.grow_metadata(group)
        if more := thin.wanted_growth(group)[1]:
            group.run("lvextend", "--size", f"+{more}b", path)
    else:
        (row,) = group.report("vgs", ("vg_size", "vg_free"), group.name)
        chunk = thin.chunk_for(size := int(row["vg_size"]))
        metadata, data = thin.growth(size, int(row["vg_free"]), chunk, 0, 0)
        if not data:
            raise ResourceError(f"The volume group {group.name} is too small for a pool; add a device.")
        shape = ("--size", f"{data}b", "--chunksize", f"{chunk}b", "--poolmetadatasize", f"{metadata}b")
        group.run("lvcreate", "--type", "thin-pool", *shape, "--zero", "y", "--discards", "passdown", "--name", path)
    if not is_complete(group):
        # A full pool answers ENOSPC at once, and QEMU pauses the VM. lvcreate does not take this option.
        group.run("lvchange", "--errorwhenfull", "y", path)


class LocalPools(Resource):
    """The thin pools of a node."""

    plural = "pools"
    tag = KIND_TAG + KIND

    def __init__(self, params: Object) -> None:
        """Keep the parameters."""
        super().__init__(params)
        self.surveys: dict[str, Survey] = {}

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the pools whose groups exist: their declared `devices`, `size`, and the room that is `unused`."""
        found = {}
        for item in wanted or []:
            name, group = item["name"], LocalPool(item["name"], item).group
            self.surveys[name] = own = survey(group, item, self.tag)
            rows = group.report("vgs", ("vg_tags", "pv_count"), "--select", f"vg_name={group.name}")
            if len(rows) > 1 or (rows and self.tag not in rows[0]["vg_tags"].split(",")):
                raise ResourceError(
                    f"storage_pools.{name}: this node has another volume group {group.name}; rename it or the pool."
                )
            if own.kept and not rows:
                raise ResourceError(f"storage_pools.{name}: LVM's filter hides {', '.join(own.kept)}; correct it.")
            for row in rows:
                if int(row["pv_count"]) > len(own.kept):
                    warn(f"The pool {name} has devices that are missing or not declared; see 'pvs'.")
                size = group.logicals()[thin.THIN].size if is_complete(group) else None
                unused = not size or any(thin.wanted_growth(group)) or any(one.grown for one in own.kept.values())
                found[name] = {"name": name, "devices": list(own.kept), "size": size, "unused": unused}
        return found

    def check_paths(self) -> None:
        """Raise ResourceError if a disk would be taken twice."""
        for one, other in combinations([device for own in self.surveys.values() for device in own.new], 2):
            if one["kernel"] == other["kernel"] or eligibility.two_paths(one, other):
                raise ResourceError(
                    f"storage_pools: {one['path']} and {other['path']} are the same disk; declare it only once."
                )
            if other["kernel"] in one["partitions"] or one["kernel"] in other["partitions"]:
                raise ResourceError(f"storage_pools: {one['path']} and {other['path']} overlap; declare only one.")

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """Erase what may be erased, add the new devices, and use all room."""
        name, own = wanted["name"], self.surveys.get(wanted["name"])
        if own is None:  # check mode, before LVM is installed
            return [Change("devices", None, wanted["devices"], "create")]
        if not (current or own.new):
            raise ResourceError(
                f"No disk of this node matches {', '.join(wanted['devices'])}: correct storage_pools.{name}.devices."
            )
        self.check_paths()
        changes = [Change("erased", None, erased, "erase")] if (erased := doomed(own, wanted)) else []
        if own.new:
            after = [*own.kept, *(device["path"] for device in own.new)]
            changes.append(Change("devices", list(own.kept) or None, after, "grow" if current else "create"))
        elif current and current["unused"]:
            changes.append(Change("unused", True, False, "grow"))
        return changes

    def changing(self, current: Object | None, wanted: Object) -> AbstractContextManager[Group]:
        """Yield the group of a pool, for changes of its metadata."""
        return LocalPool(wanted["name"], wanted).changing()

    def apply(self, current: Object | None, wanted: Object, changes: list[Change]) -> None:
        """Create or grow one pool."""
        own = self.surveys[wanted["name"]]
        erased = doomed(own, wanted)
        with self.changing(current, wanted) as group:
            for device in own.new:
                if device["path"] in erased:
                    erase(device)
            members.add(group, own.new, current is not None, [self.tag])
            for path in (path for path, member in own.kept.items() if member.grown):
                group.run("pvresize", path)
            fill(group)
