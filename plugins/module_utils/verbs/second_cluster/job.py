# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The work of the second cluster's timer, every minute on each node with a monitor; a lock lets one of them do it.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import json
from contextlib import ExitStack, suppress
from datetime import datetime, timedelta
from typing import Any

from ...base.command import say
from ...base.resource import Object, ResourceError
from ...cluster.ha.orders import want
from ...cluster.operations.claims import Busy, in_the_way
from ...cluster.operations.conflicts import Operation
from ...cluster.sites.record import Held, put_json, read_side, reason_to_stay_off, term_of
from ...cluster.sites.site import load_settings, other_site
from ...engines.ceph.connection import Cluster, librados, read_omap
from ...engines.libvirt.connection import binding
from ...engines.libvirt.power import Guest
from ...engines.pools.ceph.read import Pools, open_image
from ...engines.pools.storage import Storage
from ...engines.store.ceph_lock import exclusive
from ...engines.store.interface import Taken
from ..snapshot.find import FoundVm, VmFinder
from ..snapshot.take import utc_time
from .guard import ANSWERS, QUIET, forget_contact, remember_contact, share_contact
from .point import newest_copy, taken_at
from .sender import Mirror

ADMIN: Object = {"conf": "/etc/ceph/ceph.conf", "client": "client.admin", "timeout": 30}
# What is known of each mirrored VM, by name: `site` runs it, `at` is the time of its newest copy (null if there is none
# yet), `due` is when a newer one must have arrived, and `problem` is a sentence without the VM's name, or empty.
STATE = "cairn.mirror"
# The worst of them, where the console, the alerts and the role verify look for it.
SUMMARY, SUMMARY_KEY = "cairn.backups", "/mirror"
# A copy is late after this many intervals, and some minutes.
INTERVALS, MINUTES = 3, 5
FIRST = timedelta(days=1)


def main() -> int:
    """Entry point of the timer's program."""
    try:
        run_job(load_settings())
    except ResourceError as error:
        say(error, problem=True)
        return 1
    return 0


def require_storage(settings: Object) -> None:
    """Raise ResourceError if Ceph doesn't answer. The other cluster may then take this one for lost."""
    try:
        with Cluster(ADMIN) as cluster, cluster.ioctx(settings["pool"]) as pool:
            read_side(pool)
    except ResourceError:
        forget_contact()
        raise


def run_job(settings: Object) -> None:
    """Do what is due."""
    require_storage(settings)
    try:
        run_round(settings)
    except Taken:
        share_contact(settings)


def run_round(settings: Object) -> None:
    """Copy the VMs, and report on them. Raise Taken if another node does that."""
    with Storage(ADMIN) as storage, VmFinder(storage, settings["pool"]) as finder:
        pool = finder.storage.ceph[settings["pool"]]
        with exclusive(pool, "mirror"):
            here = read_side(pool)
            old = {name: json.loads(value) for name, value in read_omap(pool, STATE).items()}
            other = other_site(settings)
            try:
                other.open()
                there = read_side(other.ioctx(settings["pool"]))
            except ResourceError as error:
                remember_contact(QUIET)
                # The copies of before are still there, and grow older. A short outage is no problem.
                own = {"site": settings["site"]}
                states = {vm: one | own | {"problem": str(error) if late(one) else ""} for vm, one in old.items()}
            else:
                # First, because VMs that were held back start with the contact.
                give_way(finder, settings, here, there)
                remember_contact(ANSWERS)
                states = send_all(Mirror(finder, settings, other), here, there)
            finally:
                other.close()
            states |= receive_all(finder.storage.ceph, settings, here)
            write_states(pool, {vm: state for vm, state in states.items() if vm in here}, old)


def give_way(finder: VmFinder, settings: Object, here: dict[str, list[Held]], there: dict[str, list[Held]]) -> None:
    """Stop the VMs that do not belong to this cluster any more."""
    foreign = {
        vm
        for vm, disks in here.items()
        if (any(disk.site for disk in disks) or vm in settings["vms"])
        and reason_to_stay_off(vm, settings["site"], settings["peer"], disks, there.get(vm, []))
    }
    for vm, found in finder.find(foreign).items() if foreign else ():
        # Also one that is only held back: Pacemaker would try again, maybe when the other cluster does not answer.
        if found.node or term_of(there.get(vm, [])) >= term_of(here[vm]) >= 0:
            stop_at_once(found)


def send_all(mirror: Mirror, here: dict[str, list[Held]], there: dict[str, list[Held]]) -> dict[str, Object]:
    """Copy the VMs that belong to this cluster."""
    settings, states = mirror.settings, {}
    known = {vm for vm, disks in here.items() if any(disk.site for disk in disks)}
    for vm, found in sorted(mirror.finder.find(known | settings["vms"].keys()).items()):
        disks = here.get(vm, [])
        if reason_to_stay_off(vm, settings["site"], settings["peer"], disks, there.get(vm, [])):
            continue
        # Not while the other cluster has disks that it could start: only the records say whose the VM is.
        if vm in settings["not_mirrored"] and all(disk.copy for disk in there.get(vm, [])):
            try:
                mirror.stop_sending(disks)
            except Busy as busy:
                say(f"{vm}: the end of its mirroring waits for {busy.reason}")
            continue
        point, problem = None, ""
        try:
            if there.get(vm) and term_of(there[vm]) == term_of(disks):
                raise ResourceError(f"{settings['peer']} has a VM of this name, too; rename one of them")
            point = mirror.send(found, disks)
        except (ResourceError, mirror.rbd.Error, librados().Error, binding().libvirtError) as error:
            # During a rollback, for example, its disks have other names.
            if reason := error.reason if isinstance(error, Busy) else in_the_way(vm, Operation.EXPORT):
                say(f"{vm}: its copy waits for {reason}")
            else:
                problem = str(error)
        states[vm] = describe_copy(settings, settings["site"], point, problem)
    return states


def receive_all(pools: Pools, settings: Object, here: dict[str, list[Held]]) -> dict[str, Object]:
    """Return the states of the VMs whose disks here are copies."""
    found = {}
    for vm, disks in here.items():
        site = next((disk.site for disk in disks if disk.site), None)
        if site and all(disk.copy for disk in disks):
            with suppress(ResourceError):
                found[vm] = describe_copy(settings, site, received(pools, settings["pool"], disks), "")
    return found


def describe_copy(settings: Object, site: str, point: str | None, problem: str) -> Object:
    """Describe a mirrored VM."""
    at = taken_at(point)
    limit = timedelta(seconds=INTERVALS * settings["interval"], minutes=MINUTES)
    due = (datetime.fromisoformat(at) + limit).isoformat() if at else None
    return {"site": site, "at": at, "due": due, "problem": problem}


def late(state: Object) -> bool:
    """Whether the next copy of a VM should have arrived."""
    return state["due"] is not None and datetime.fromisoformat(state["due"]) < datetime.fromisoformat(utc_time())


def first_due() -> str:
    """Return when the first copy of a VM must have arrived: it is as large as its disks."""
    return (datetime.fromisoformat(utc_time()) + FIRST).isoformat()


def write_states(pool: Any, states: dict[str, Object], old: dict[str, Object]) -> None:
    """Write the states, and a summary: the copy that is most overdue, and the first problem."""
    for vm, state in states.items():
        state["due"] = state["due"] or old.get(vm, {}).get("due") or first_due()
    oldest = min(states.values(), key=lambda state: str(state["due"]), default={"at": None, "due": None})
    problem = next((f"{vm}: {state['problem']}" for vm, state in sorted(states.items()) if state["problem"]), "")
    summary = {"at": oldest["at"], "due": oldest["due"], "problem": problem}
    put_json(pool, STATE, states, old.keys() - states.keys())
    put_json(pool, SUMMARY, {SUMMARY_KEY: summary} if states else {}, {SUMMARY_KEY} if old and not states else set())


def stop_at_once(vm: FoundVm) -> None:
    """Stop a VM that the other cluster has taken over while this one had no contact. What it wrote since is lost."""
    want(vm.name, running=False)
    if vm.domain is not None:
        # Pacemaker may have been faster.
        Guest(vm.domain).cut_power()


def received(pools: Pools, pool: str, disks: list[Held]) -> str | None:
    """Return the newest point that all disks of a copy have here."""
    there = {disk.image for disk in disks}
    names = next((disk.images for disk in disks if disk.images), there)
    with ExitStack() as stack:
        images = {name: stack.enter_context(open_image(pools, f"{pool}/{name}", read_only=True)) for name in there}
        return newest_copy(names, images)[0]
