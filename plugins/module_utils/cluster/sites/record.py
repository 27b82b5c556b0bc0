# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which cluster a mirrored VM belongs to.

Each mirrored disk has a record in its metadata, which is copied with it: its VM, the cluster that runs this VM, and how
often that has changed. The higher number wins. So a cluster that was lost knows, as soon as it sees the other one, that
its VMs were taken over, whatever its own Ceph and the clocks say.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import json
from collections.abc import Iterable, Mapping
from contextlib import suppress
from dataclasses import dataclass
from typing import Any

from ...base.formats import understood, versioned
from ...base.resource import Object, ResourceError
from ...engines.ceph.connection import librados, write_omap
from ...engines.pools.ceph.header import METADATA, number_in
from ...engines.pools.ceph.report import directory
from ...engines.pools.names import HELD

RECORD = "cairn.mirror"
# The feature of an image that only the other cluster may write to (Ceph's src/include/rbd/features.h).
NON_PRIMARY = 1 << 10
# These belong to a VM, but each cluster makes its own.
SEED = ".seed"


@dataclass(frozen=True)
class Held:
    """One disk as one of the clusters has it. Without a record, `site` is empty and `term` 0."""

    image: str
    vm: str
    copy: bool
    site: str = ""
    term: int = 0
    images: tuple[str, ...] = ()


Side = Mapping[str, list[Held]]


def held(image: str, features: bytes, record: bytes) -> Held:
    """Describe a disk by its header."""
    copy = bool(number_in(features) & NON_PRIMARY)
    found = understood("mirror", json.loads(record or "{}"), f"The mirror record of {image}")
    # A clone of the disk has inherited its metadata.
    if image not in found.get("images", ()):
        return Held(image, image.rpartition(".")[0], copy)
    return Held(image, found["vm"], copy, found["site"], found["term"], tuple(found["images"]))


def record_text(vm: str, site: str, term: int, images: Iterable[str]) -> str:
    """Return the record for each of the disks of a VM."""
    return json.dumps(versioned("mirror", {"vm": vm, "site": site, "term": term, "images": list(images)}))


def read_side(pool: Any, vm: str | None = None) -> dict[str, list[Held]]:
    """Return the disks in a pool by VM, or only those of one. Raise ResourceError if the storage doesn't answer."""
    try:
        return read_headers(pool, vm)
    except librados().Error as error:
        # Monitors can outlive the disks.
        raise ResourceError(f"The disks of the VMs can't be read: {error}") from error


def read_headers(pool: Any, vm: str | None) -> dict[str, list[Held]]:
    """Read two keys of the header of each disk, which takes 0.1 ms."""
    rados = librados()
    found: dict[str, list[Held]] = {}
    keys = ("features", METADATA + RECORD)
    for name, number in sorted(directory(pool).items()):
        if "." not in name or name.endswith(SEED) or (vm and not name.startswith(f"{vm}.")):
            continue
        with rados.ReadOpCtx() as operation:
            pairs, _status = pool.get_omap_vals_by_keys(operation, keys)
            try:
                pool.operate_read_op(operation, f"rbd_header.{number}")
                header = dict(pairs)
            except rados.ObjectNotFound:
                continue
        one = held(name.removesuffix(HELD), header.get(keys[0], b""), header.get(keys[1], b""))
        found.setdefault(one.vm, []).append(one)
    return {name: without_strays(disks) for name, disks in found.items()}


def without_strays(disks: list[Held]) -> list[Held]:
    """Leave out the copies of disks that a VM was taken over without. They arrive when the lost cluster is back."""
    own = [disk for disk in disks if disk.images and not disk.copy]
    listed, term = {name for disk in own for name in disk.images}, term_of(own)
    return [disk for disk in disks if not disk.copy or disk.image in listed or disk.term >= term]


def term_of(disks: Iterable[Held]) -> int:
    """Return the highest term of the disks that can be written to; -1 if there are none."""
    return max((disk.term for disk in disks if not disk.copy), default=-1)


def reason_to_stay_off(vm: str, site: str, peer: str, here: list[Held], there: list[Held]) -> str | None:
    """Return why a VM must not run in the cluster `site`; None if it may. An empty `there` has nothing against it."""
    theirs, ours = term_of(there), term_of(here)
    # Equal numbers mean that both took it over at the same time, so one of them must give way. New VMs have 1.
    if theirs > ours or (theirs == ours > 1 and peer > site):
        return f"{vm} belongs to {peer} now"
    if any(disk.copy for disk in here):
        return f"the disks of {vm} are copies for {peer}; playbooks/vm/promote.yml starts it here"
    if any(disk.site not in ("", site) for disk in here):
        return f"{vm} was not taken over completely; run playbooks/vm/promote.yml again"
    return None


def as_facts(side: Side) -> Object:
    """Return a side in a form that Ansible can carry."""
    return {vm: [vars(disk) | {"images": list(disk.images)} for disk in disks] for vm, disks in side.items()}


def from_facts(facts: Object) -> dict[str, list[Held]]:
    """Return a side from :func:`as_facts`."""
    return {vm: [Held(**disk | {"images": tuple(disk["images"])}) for disk in disks] for vm, disks in facts.items()}


def put_json(pool: Any, name: str, values: dict[str, Object], gone: set[str]) -> None:
    """Write and remove keys of an object in one operation."""
    if values or gone:
        # There is nothing to remove from an object that does not exist.
        with suppress(librados().ObjectNotFound):
            write_omap(pool, name, {key: json.dumps(value) for key, value in values.items()}, gone)
