# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether the storage is whole: Ceph or else etcd, and the two copies of each mirrored disk.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager, nullcontext, suppress

from ...base.command import wait
from ...base.resource import Object
from ...cluster.health.etcd import etcd_problems
from ...engines.pools.pool import PoolSilent, VolumeBusy
from ...engines.pools.storage import Storage, recorded_copies
from ...engines.store.etcd_report import report
from ...engines.store.interface import StoreSilent
from ...engines.store.opener import has_ceph
from ...engines.tiny import mark
from . import ceph
from .results import Fault, failed, held

REMEDY = "See playbooks/status.yml."
BACK_SECONDS = 300
# A copy catches up with what its VM has written meanwhile.
RESYNC_SECONDS = 1800


@contextmanager
def silence_explained() -> Iterator[None]:
    """Turn the errors of a store that doesn't answer into a Fault."""
    try:
        with ceph.silence_explained() if has_ceph() else nullcontext():
            yield
    except StoreSilent as error:
        raise Fault("etcd_silent", f"etcd does not answer: {error}", REMEDY) from error


def check_etcd() -> Object:
    """Return the state of etcd."""
    found = report()
    if problems := [one.text for one in etcd_problems(found)]:
        return failed("cluster", "etcd", "etcd_unwell", " ".join(problems), REMEDY)
    return held("cluster", "etcd", f"{len(found['quorum'])} members in quorum")


def with_one_copy(storage: Storage) -> list[str]:
    """Return the VMs that lack a current copy. What interrupted runs have left doesn't count."""
    found = recorded_copies(storage).items()
    return sorted(vm for vm, one in found if len(one.current) < len(one.pair) and not mark.GUEST.fullmatch(vm))


def check_storage(storage: Storage) -> Iterator[Object]:
    """Yield the state of Ceph or etcd, and a failure if VMs have only one copy."""
    yield ceph.check_ceph(storage) if has_ceph() else check_etcd()
    if vms := with_one_copy(storage):
        yield failed("cluster", "copies", "one_copy", f"Only one copy is current of {', '.join(vms)}.", REMEDY)


def guest_options(storage: Storage, fsid: str) -> Object:
    """Return the options of a domain with which it reaches the home."""
    return ceph.guest_options(storage, fsid) if has_ceph() else {}


def await_return(storage: Storage, node: str) -> Fault | None:
    """Wait until the storage of a node that has booted works again. Return what doesn't."""

    def votes() -> bool:
        found = report()
        return node in found["quorum"] or bool(found["quorum"] and node not in found["members"])

    def caught_up() -> bool:
        with suppress(PoolSilent):
            return not any(node in one.pair and node not in one.current for one in recorded_copies(storage).values())
        return False

    if has_ceph() and not wait(lambda: ceph.has_osds(storage, node), BACK_SECONDS, pause=2):
        return Fault("osds_down", f"OSDs of {node} stay down.", "See docs/handbook/maintenance/replace-disk.md.")
    if not (has_ceph() or wait(votes, BACK_SECONDS, pause=2)):
        return Fault("etcd_down", f"etcd on {node} stays out of quorum.", "See 'journalctl -u etcd' there.")
    if not wait(caught_up, RESYNC_SECONDS, pause=2):
        return Fault("copies_behind", f"The copies on {node} have not caught up.", REMEDY)
    return None


def remove_image(storage: Storage, pool: str, name: str) -> None:
    """Delete a volume of the home."""

    def is_deleted() -> bool:
        with suppress(VolumeBusy):
            storage[pool].remove(name)
            return True
        return False

    if has_ceph():
        ceph.remove_image(storage, pool, name)
    else:
        wait(is_deleted, ceph.BUSY_SECONDS, f"Image {pool}/{name} is in use, and could not be removed", pause=2)
