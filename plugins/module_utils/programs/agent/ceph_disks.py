# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the programs that start guests need of Ceph. They use neither pools/ nor store/, so as to depend on little.

Each function raises OSError if Ceph refuses, and TimeoutError if it does not answer.
"""

from __future__ import annotations

import errno
import os
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

from ...base.basics import GUESTS, as_os_error, ceph_client, lock_holders, rados, rbd

# In the command line of a QEMU that has a disk in Ceph.
DRIVER = b'"driver":"rbd"'
# Seconds for which a client is cut off from Ceph. It can't come back afterwards.
BLOCKLISTED = 3600
LOGS = Path("/var/log/libvirt/qemu")


@contextmanager
def client(seconds: int, **options: str) -> Iterator[Any]:
    """Connect with the guests' key."""
    with (
        as_os_error(rados.Error, rados.TimedOut),
        as_os_error(rbd.Error, rbd.Timeout),
        ceph_client(GUESTS, seconds, **options) as ceph,
    ):
        yield ceph


def probe(pool: str, seconds: int) -> None:
    """Return if a pool serves requests, or does not exist yet."""
    with (
        as_os_error(rados.Error, rados.TimedOut),
        suppress(rados.ObjectNotFound),
        ceph_client(GUESTS, seconds) as ceph,
        ceph.open_ioctx(pool) as ioctx,
    ):
        ioctx.stat("rbd_directory")


def records(ceph: Any, home: str, table: str, keys: tuple[str, ...]) -> dict[str, str]:
    """Return the records that exist among `keys`, from a table of the store."""
    with ceph.open_ioctx(home) as ioctx, rados.ReadOpCtx() as operation, suppress(rados.ObjectNotFound):
        values, _status = ioctx.get_omap_vals_by_keys(operation, keys)
        ioctx.operate_read_op(operation, table)
        return {key: value.decode() for key, value in values}
    return {}


@contextmanager
def uncached_image(pool: str, name: str, seconds: int) -> Iterator[Any]:
    """Open an image, of which a single write is then atomic. Raise FileNotFoundError if it does not exist."""
    with client(seconds, rbd_cache="false") as ceph, ceph.open_ioctx(pool) as ioctx:
        try:
            with rbd.Image(ioctx, name) as found:
                yield found
        except rbd.ImageNotFound as error:
            raise FileNotFoundError(name) from error


def open_elsewhere(xml: str, seconds: int) -> bool:
    """Whether another node has a disk of a domain open. The watch of a dead node expires after 30 s."""
    if not (sources := ElementTree.fromstring(xml).findall("devices/disk/source[@protocol='rbd']")):
        return False
    with client(seconds) as ceph:
        for source in sources:
            pool, _slash, image = source.get("name", "").partition("/")
            with ceph.open_ioctx(pool) as ioctx, rbd.Image(ioctx, image) as opened:
                if len({watcher["addr"].rpartition(":")[0] for watcher in opened.watchers_list()}) > 1:
                    return True
    return False


def written_images(xml: str) -> list[tuple[str, str]]:
    """Pool and name of the RBD images that a domain writes to: disks, and the variables of its firmware."""
    root, found = ElementTree.fromstring(xml), []
    for disk in (*root.iterfind("devices/disk[@type='network']"), *root.iterfind("os/nvram[@type='network']")):
        source = disk.find("source")
        if source is not None and source.get("protocol") == "rbd" and disk.find("readonly") is None:
            pool, _slash, image = source.get("name", "").partition("/")
            found.append((pool, image))
    return found


def take_images(ceph: Any, images: list[tuple[str, str]], is_doubtful: Callable[[str], bool]) -> None:
    """Break the exclusive locks that a dead process or fenced node still holds on the disks.

    librbd itself would wait up to 30 s for the watch of a dead client to expire. Breaking a lock blocklists its owner,
    so a guest that survives unnoticed can't write any more. A guest that has just migrated has no lock until it writes,
    but it watches its disks. `is_doubtful` is asked about the address of each such client, and has it cut off.
    """
    for pool, image in images:
        with ceph.open_ioctx(pool) as ioctx, rbd.Image(ioctx, image) as opened:
            owners = lock_holders(opened)
            watchers = {one["addr"] for one in opened.watchers_list() if one["id"] != ceph.get_instance_id()}
            for other in {one["owner"] for one in owners} | watchers:
                if is_doubtful(other.rpartition(":")[0].strip("[]")):
                    ceph.blocklist_add(other, BLOCKLISTED)
            for owner in owners:
                # Its owner may have released it meanwhile.
                with suppress(rbd.ImageNotFound):
                    opened.lock_break(owner["mode"], owner["owner"])


def cut_off(name: str) -> bool:
    """Whether Ceph has blocklisted the guest's process. Only QEMU's log has the number of the error."""
    with suppress(OSError), (LOGS / f"{name}.log").open("rb") as log:
        log.seek(max(0, log.seek(0, os.SEEK_END) - 2**16))
        return b"task.ret -%d " % errno.ESHUTDOWN in log.read().rpartition(b": starting up libvirt")[2]
    return False
