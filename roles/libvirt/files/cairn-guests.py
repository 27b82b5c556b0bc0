"""Start this node's guests with autostart, once their storage answers.

libvirt would start them together with its daemon, which is too early after a power cut: the monitors have no quorum.
"""

from __future__ import annotations

import argparse
import json
import sys
import time
from pathlib import Path
from xml.etree import ElementTree

import libvirt
import rados
import rbd

# In an external Ceph cluster, the clients have other names.
EXTERNAL = Path("/etc/ceph/ceph.external.json")
CLIENT = json.loads(EXTERNAL.read_bytes())["guests"] if EXTERNAL.exists() else "client.libvirt"
LIMITS = {"client_mount_timeout": "10", "rados_mon_op_timeout": "10", "rados_osd_op_timeout": "10"}
# The watch of a dead client has expired after this time.
DEAD_SECONDS = 60
# The storage has stopped answering, as can happen for minutes after a power cut. That says nothing about a disk.
SILENT = (rados.TimedOut, rbd.Timeout)


class Failure(Exception):
    """Why a guest is not started."""


def storage() -> rados.Rados:
    """Return a connection to the storage, to be opened with `with`."""
    return rados.Rados(name=CLIENT, conffile="/etc/ceph/ceph.conf", conf=LIMITS)


def storage_answers(pool: str) -> bool:
    """Whether the pool serves requests: the monitors have a quorum, and a placement group is active."""
    try:
        with storage() as cluster, cluster.open_ioctx(pool) as ioctx:
            ioctx.stat("rbd_directory")
    except rados.ObjectNotFound:
        return True
    except rados.Error as error:
        print(f"The storage does not answer yet: {error}", flush=True)
        return False
    return True


def disks(xml: str) -> list[tuple[str, str]]:
    """Pool and name of each RBD image of a domain."""
    sources = ElementTree.fromstring(xml).iterfind("devices/disk/source[@protocol='rbd']")
    return [(pool, image) for pool, _slash, image in (source.get("name", "").partition("/") for source in sources)]


def wait_for_storage(pool: str) -> None:
    """Wait until the storage answers, however long it takes."""
    while not storage_answers(pool):
        time.sleep(1)


def open_elsewhere(xml: str) -> bool:
    """Whether another node has a disk of a domain open. The watch of a dead node expires after 30 s."""
    with storage() as cluster:
        for pool, image in disks(xml):
            with cluster.open_ioctx(pool) as ioctx, rbd.Image(ioctx, image) as opened:
                if len({watcher["addr"].rpartition(":")[0] for watcher in opened.watchers_list()}) > 1:
                    return True
    return False


def check_disks(xml: str) -> None:
    """Raise Failure if a guest runs elsewhere. It may have been moved while this node was away."""
    deadline = time.monotonic() + DEAD_SECONDS
    try:
        while open_elsewhere(xml):
            if time.monotonic() > deadline:
                raise Failure("another node has its disks open")
            time.sleep(1)
    except SILENT:
        raise
    except (rados.Error, rbd.Error) as error:
        raise Failure(f"its disks can't be opened: {error}") from error


def start(domain: libvirt.virDomain, pool: str) -> bool:
    """Start a guest, and return whether that worked. Wait if the storage stops answering."""
    while True:
        try:
            check_disks(domain.XMLDesc())
            domain.create()
            print(f"{domain.name()} was started.", flush=True)
            return True
        except SILENT as error:
            print(f"{domain.name()} waits, because the storage has stopped answering: {error}", flush=True)
            wait_for_storage(pool)
        except (libvirt.libvirtError, Failure) as error:
            print(f"{domain.name()} can't be started: {error}", flush=True)
            return False


def start_guests(pool: str) -> int:
    """Start the guests with autostart that don't run. Return how many could not be started."""
    with libvirt.open("qemu:///system") as connection:
        flags = libvirt.VIR_CONNECT_LIST_DOMAINS_AUTOSTART | libvirt.VIR_CONNECT_LIST_DOMAINS_INACTIVE
        return sum(not start(domain, pool) for domain in connection.listAllDomains(flags))


def main() -> int:
    """Entry point. Exit with 1 if a guest could not be started."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--pool", required=True, help="the pool of the guests' disks")
    pool = parser.parse_args().pool
    # Connect to libvirt only afterwards, because it may be restarted in the meantime.
    wait_for_storage(pool)
    return 1 if start_guests(pool) else 0


if __name__ == "__main__":
    libvirt.registerErrorHandler(lambda _context, _error: None, None)
    sys.exit(main())
