# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Mirrored VMs as a resource: which of the two clusters they belong to.

Private to the collection.
"""

from __future__ import annotations

import json
from contextlib import suppress
from typing import Any

from ...base.basics import lock_holders, read_only_image
from ...base.command import wait
from ...base.formats import UnknownFormat
from ...base.resource import Change, Object, ResourceError
from ...cluster.operations.claiming import ClaimsFirst
from ...cluster.operations.conflicts import Operation
from ...cluster.sites.record import RECORD, Held, put_json, read_side, reason_to_stay_off, term_of
from ...cluster.sites.site import SECONDS, OtherSite, load_settings, other_site
from ...cluster.vms import registry
from ...engines.ceph.connection import read_omap
from ...engines.ovn.network import withdraw_floating
from ...engines.pools.ceph.read import Pools, RbdResource, open_image
from ...engines.store.ceph import CephStore
from .guard import ANSWERS, contact, remember_contact
from .point import has_demotion, taken_at
from .promote import NOTES, Promotion, discard_disk
from .sender import INVENTORY

# The VMs whose disks here are being given up, from before the first one until all are marked.
RESYNCS = "cairn.resyncs"
# Longer than Ceph takes to notice that a killed QEMU is gone.
RELEASE_SECONDS = 60
OPTIONS: Object = {
    "name": {"type": "str", "required": True},
    "role": {"type": "str", "choices": ["primary", "secondary"], "default": "primary"},
}
COMMON: Object = {
    "lost": {"type": "str"},
    "discard": {"type": "bool", "default": False},
    "wait": {"type": "int", "default": 600},
}


def plan_primary(current: Object, peer: str, lost: str | None) -> list[Change]:
    """Plan to take a VM over. Raise ResourceError if the other cluster may still run it."""
    name, role, there = current["name"], current["role"], current["there"]
    if role == "primary":
        held_back = there == "silent" and lost == peer and not current["contact"]
        return [Change("contact", False, True)] if held_back else []
    if there == "primary" and role == "half":
        raise ResourceError(
            f"{name} was not taken over completely, and {peer} answers again; run playbooks/vm/resync.yml here."
        )
    if there == "primary":
        raise ResourceError(f"{name} belongs to {peer}, which answers; run playbooks/vm/demote.yml there first.")
    if there == "silent" and lost != peer:
        raise ResourceError(
            f"{name}: {peer} does not answer, and may still run it. If {peer} is off, add lost={peer}; what {name} "
            f"wrote there since {current['at'] or 'its last copy'} is then lost."
        )
    return [Change("role", role, "primary", "promote")]


def plan_secondary(current: Object, peer: str, discard: bool) -> list[Change]:
    """Plan to give a VM away. Raise ResourceError if that would lose data unasked."""
    name, role = current["name"], current["role"]
    if role in {"stale", "half"}:
        if not discard:
            raise ResourceError(
                f"{name} belongs to {peer}, and what only the disks here have would be lost; run "
                "playbooks/vm/resync.yml to accept that."
            )
        return [Change("role", role, "secondary", "resync")]
    if role == "primary" and current["there"] == "silent":
        raise ResourceError(f"{name}: {peer} does not answer, so it can't take the VM over; try again when it does.")
    if role == "primary":
        return [Change("role", role, "secondary", "demote")]
    return [] if current["arrived"] else [Change("arrived", False, True)]


class MirroredVms(ClaimsFirst, RbdResource):
    """VMs with disks in both clusters."""

    plural = "vms"

    def operations(self) -> dict[str, Operation]:
        """Each changes sides."""
        return {item["name"]: Operation.MIRROR for item in self.wanted}

    def open(self) -> None:
        """Connect to this cluster, and to the other one if it answers."""
        super().open()
        self.settings = load_settings()
        self.pool = self.settings["pool"]
        self.other: OtherSite | None = other_site(self.settings, SECONDS)
        try:
            self.other.open()
            self.far: Any = Pools(self.other)
        except ResourceError:
            self.other = None

    def close(self) -> None:
        """Disconnect."""
        other: OtherSite | None = getattr(self, "other", None)
        if other is not None:
            self.far.close()
            other.close()
        super().close()

    # -- reading

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the mirrored VMs that have disks here."""
        here = read_side(self.pools[self.pool])
        self.there = there = self.read_other()
        names = [item["name"] for item in wanted or []]
        return {
            vm: self.describe(vm, here[vm], None if there is None else there.get(vm, []))
            for vm in names
            if any(disk.site for disk in here.get(vm, []))
        }

    def read_other(self) -> dict[str, list[Held]] | None:
        """Return the disks that the other cluster has; None if it is silent, or only its monitors are left."""
        if self.other is None:
            return None
        try:
            return read_side(self.far[self.pool])
        except UnknownFormat:
            raise
        except ResourceError:
            self.far.close()
            self.other.close()
            self.other = None
            return None

    def describe(self, vm: str, disks: list[Held], there: list[Held] | None) -> Object:
        """Describe a VM: its role here and there."""
        site, peer = self.settings["site"], self.settings["peer"]
        reason = reason_to_stay_off(vm, site, peer, disks, there or [])
        role = "stale"
        if vm in read_omap(self.pools[self.pool], RESYNCS):
            role = "half"
        elif reason is None or any(disk.copy or disk.site != site for disk in disks):
            role = "primary" if reason is None else "secondary" if all(disk.copy for disk in disks) else "half"
        far = "silent" if there is None else "primary" if term_of(there) >= max(term_of(disks), 0) else "secondary"
        first = next((disk.image for disk in disks if disk.images and disk.image == disk.images[0]), disks[0].image)
        with open_image(self.pools, f"{self.pool}/{first}", read_only=True) as image:
            inventory = json.loads(dict(image.metadata_list()).get(INVENTORY, "{}"))
        return {
            "name": vm,
            "role": role,
            "there": far,
            "at": taken_at(Promotion(self.pools, self.settings, disks).look()["point"]),
            "inventory": inventory,
            "defined": vm in registry.read(CephStore(self.pools[self.pool]))[0],
            "contact": contact() is not None,
            "arrived": far == "primary" or all(self.given(disk) for disk in disks),
        }

    def in_use(self, name: str) -> bool:
        """Whether somebody has locked a disk to write to it."""
        with open_image(self.pools, f"{self.pool}/{name}") as image:
            # A lock outlives a power cut, a watch does not.
            alive = {watcher["addr"] for watcher in image.watchers_list()}
            return any(lock["owner"] in alive for lock in lock_holders(image))

    def await_unused(self, disks: list[Held], seconds: float) -> None:
        """Raise ResourceError if a VM runs. What copies its disks locks them too, but only for moments."""
        if not wait(lambda: not any(self.in_use(disk.image) for disk in disks if not disk.copy), seconds):
            raise ResourceError(f"{disks[0].vm} is running; shut it down with playbooks/vm/power.yml first.")

    def given(self, disk: Held) -> bool:
        """Whether the other cluster has all that was written to a disk before it was given away."""
        if self.other is None:
            return False
        rbd = self.far.rbd
        with suppress(rbd.ImageNotFound), read_only_image(rbd, self.far[self.pool], disk.image) as one:
            # With an older record, the demotion is that of a move that was called off.
            record = json.loads(dict(one.metadata_list()).get(RECORD, "{}"))
            return has_demotion(one) and record.get("term", 0) >= disk.term
        return False

    # -- planning

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """Plan to take a VM over, or to give it away."""
        peer = self.settings["peer"]
        if current is None and wanted["role"] == "secondary" and wanted["name"] in (self.there or ()):
            # Its copy has just begun.
            return []
        if current is None:
            raise ResourceError(f"{wanted['name']} has no mirrored disks here; see playbooks/status.yml.")
        if wanted["role"] == "primary":
            return plan_primary(current, peer, self.params["lost"])
        return plan_secondary(current, peer, self.params["discard"])

    # -- acting

    def apply_all(self, work: list[tuple[Object | None, Object, list[Change]]]) -> None:
        """Carry out all plans, then wait until the other cluster has what was given away."""
        here = read_side(self.pools[self.pool])
        for _current, wanted, _changes in work:
            # Not in the plan, because check mode comes before the VM is shut down.
            if wanted["role"] == "secondary":
                self.await_unused(here.get(wanted["name"], []), RELEASE_SECONDS)
        if given := [wanted["name"] for _current, wanted, _changes in work if wanted["role"] == "secondary"]:
            withdraw_floating(given)
        super().apply_all(work)
        if self.params["lost"] or any(change.action == "promote" for _c, _w, changes in work for change in changes):
            remember_contact(ANSWERS)
        leaving = [w["name"] for _c, w, changes in work if any(c.action in {"demote", "update"} for c in changes)]
        self.wait_for([name for name in leaving if self.wanted_role(name) == "secondary"])

    def wanted_role(self, name: str) -> str:
        """Return the role that the task gives to a VM."""
        return next(str(item["role"]) for item in self.wanted if item["name"] == name)

    def wait_for(self, names: list[str]) -> None:
        """Wait until the other cluster has everything of these VMs."""
        here = read_side(self.pools[self.pool])
        disks = [disk for name in names for disk in here[name]]
        if not wait(lambda: all(map(self.given, disks)), self.params["wait"]):
            raise ResourceError(
                f"{self.settings['peer']} has not copied the last changes of {', '.join(names)} within "
                f"{self.params['wait']} s; run this again to go on waiting."
            )

    def apply(self, current: Object | None, wanted: Object, changes: list[Change]) -> None:
        """Promote, demote or resync the disks of a VM. Whatever was done before an interruption is left out."""
        disks = read_side(self.pools[self.pool], wanted["name"])[wanted["name"]]
        action = changes[0].action
        if action == "promote":
            self.promote(wanted["name"])
            # An interrupted resync is no longer wanted.
            put_json(self.pools[self.pool], RESYNCS, {}, {wanted["name"]})
        if action == "resync":
            self.resync(wanted["name"], disks)
        for disk in disks if action == "demote" else ():
            with open_image(self.pools, f"{self.pool}/{disk.image}") as image:
                if not disk.copy:
                    image.mirror_image_demote()

    def promote(self, vm: str) -> None:
        """Take a VM over. Its disks are read again and again, because their records arrive with the data."""

        def now() -> Promotion:
            return Promotion(self.pools, self.settings, read_side(self.pools[self.pool], vm)[vm])

        there, seconds = self.there, self.params["wait"]
        if there is not None and not wait(lambda: now().has_arrived(there.get(vm, [])), seconds):
            raise ResourceError(
                f"The last changes of {vm} have not arrived from {self.settings['peer']} within {seconds} s; see "
                f"'rbd mirror pool status {self.pool}', and run this again."
            )
        now().run(forced=there is None, seconds=seconds)

    def is_left_behind(self, disk: Held) -> bool:
        """Whether the other cluster has taken a VM over without this disk. It may have a new one of that name."""
        there = (self.there or {}).get(disk.vm, [])
        if term_of(there) <= disk.term or not disk.site:
            return False
        if disk.image not in {one.image for one in there}:
            return True
        path = f"{self.pool}/{disk.image}"
        with open_image(self.pools, path, read_only=True) as own, open_image(self.far, path, read_only=True) as far:
            return bool(own.mirror_image_get_info()["global_id"] != far.mirror_image_get_info()["global_id"])

    def resync(self, vm: str, disks: list[Held]) -> None:
        """Replace the disks of a VM by copies.

        A disk that was only demoted looks like a copy, but would never get anything. So a note says what is under way.
        """
        pool = self.pools[self.pool]
        begun = vm in read_omap(pool, RESYNCS)
        put_json(pool, RESYNCS, {vm: {}}, set())
        for disk in disks:
            if self.is_left_behind(disk):
                discard_disk(self.pools, self.pool, disk.image)
                continue
            with open_image(self.pools, f"{self.pool}/{disk.image}") as image:
                if not disk.copy:
                    image.mirror_image_demote()
                if begun or not disk.copy:
                    image.mirror_image_resync()
        put_json(pool, NOTES, {}, {vm})
        put_json(pool, RESYNCS, {}, {vm})
