# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Give a guest its volumes outside Ceph, and take them back when it has ended.

As a program, it is libvirt's hook, so it sees every start, end and migration (https://libvirt.org/hooks.html). libvirt
has the domain locked meanwhile, so a hook must not call libvirt, and whatever takes long is waited for before.
"""

from __future__ import annotations

import sys
import time
from collections.abc import Iterable
from contextlib import suppress
from xml.etree import ElementTree as ET

from ...base.basics import say
from ...base.command import retry
from ...base.resource import ResourceError
from ...engines.libvirt.arrival import FOREIGN, NAMESPACE
from ...engines.pools.names import split
from ...engines.pools.places import needed
from ...engines.pools.pool import Pool, PoolSilent, VolumeBusy
from ...engines.pools.storage import Storage
from ...verbs.migrate import disks

# For which the node on which a VM has just ended may still have its volumes.
RELEASE_SECONDS = 20


def volumes_of(xml: str) -> list[tuple[Pool, str]]:
    """Return the pool and the name of each volume of a domain. Raise ResourceError if this node lacks a pool."""
    storage, found = Storage(), []
    for pool, name in map(split, needed(xml)):
        if pool not in storage.names:
            raise ResourceError(f"This node has no pool {pool}; add it to its storage_pools, and run site.yml.")
        found.append((storage[pool], name))
    return found


def release(volumes: Iterable[tuple[Pool, str]]) -> None:
    """Give up as many volumes as possible."""
    for pool, name in volumes:
        try:
            pool.release(name)
        except ResourceError as error:
            say(error, problem=True)


def acquire(volumes: list[tuple[Pool, str]], *, incoming: bool = False) -> None:
    """Make all volumes ready for their VM, or none."""
    for number, (pool, name) in enumerate(volumes):
        try:
            pool.acquire(name, incoming=incoming)
        except ResourceError:
            release(volumes[:number])
            raise


def silence(xml: str) -> str:
    """Return why a domain must wait for one of its pools; empty if they all answer."""
    try:
        for pool in {pool for pool, _name in volumes_of(xml)}:
            pool.status()
    except PoolSilent as error:
        return str(error)
    except ResourceError:
        pass  # That won't pass, and the start reports it.
    return ""


def cutting_off(process: int) -> str:
    """Return the pool whose volume a guest only gets back by a restart; empty if there is none, or it can't tell."""
    with suppress(ResourceError):
        storage = Storage()
        return next((name for name in storage.declared if storage[name].has_cut_off(process)), "")
    return ""


def refusal(vm: str, xml: str) -> str:
    """Acquire the volumes of a highly available VM. Return why it can't start here; empty if it can."""
    deadline = time.monotonic() + RELEASE_SECONDS
    try:
        volumes = volumes_of(xml)
        if local := [f"{pool.name}/{name}" for pool, name in volumes if pool.can.local]:
            disks.claim_own(vm, local)
        retry(lambda: acquire(volumes), VolumeBusy, seconds=deadline - time.monotonic(), pause=1)
    except ResourceError as error:
        return str(error)
    return ""


def hook(vm: str, operation: str, xml: str) -> None:
    """Do what is due when a migration arrives, before a domain's process starts, and after it has ended."""
    mark = ET.fromstring(xml).find(f"metadata/{{{NAMESPACE}}}arriving")
    arriving = [] if mark is None else disks.from_text(mark.get("disks", ""))
    volumes = volumes_of(xml)
    if operation == "migrate" and arriving:
        # libvirt looks for the disks that it should fill before `prepare`.
        disks.receive(vm, arriving)
        acquire([(pool, name) for pool, name in volumes if pool.can.local], incoming=True)
    elif operation == "prepare":
        acquire(volumes, incoming=mark is not None and FOREIGN not in xml)
    elif operation == "release":
        release(volumes)
        if arriving:
            disks.reject(vm)


def main() -> int:
    """Entry point. libvirt refuses the start after a failure, with what was written to standard error."""
    try:
        hook(sys.argv[1], sys.argv[2], sys.stdin.read())
    except ResourceError as error:
        say(error, problem=True)
        return 1
    return 0
