# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Start this node's guests with autostart, once their storage answers.

libvirt would start them together with its daemon, which is too early after a power cut: the monitors have no quorum.
"""

from __future__ import annotations

import argparse
import time

from ...base.basics import libvirt, say
from .ceph_disks import open_elsewhere
from .unfence import serves
from .volumes import silence

# Seconds that Ceph has to answer.
PATIENCE = 10
# The watch of a dead client has expired after this time.
DEAD_SECONDS = 60


class Failure(Exception):
    """Why a guest is not started."""


def wait_for_storage(pool: str) -> None:
    """Wait until the storage answers, however long it takes."""
    while not serves(pool):
        time.sleep(1)


def check_disks(xml: str) -> None:
    """Raise Failure if a guest runs elsewhere. It may have been moved while this node was away.

    Pools outside Ceph refuse that themselves, when libvirt's hook acquires their volumes.
    """
    deadline = time.monotonic() + DEAD_SECONDS
    try:
        while open_elsewhere(xml, PATIENCE):
            if time.monotonic() > deadline:
                raise Failure("another node has its disks open")
            time.sleep(1)
    except TimeoutError:  # As after a power cut. That says nothing about a disk.
        raise
    except OSError as error:
        raise Failure(f"its disks can't be opened: {error}") from error


def start(domain: libvirt.virDomain, pool: str) -> bool:
    """Start a guest, and return whether that worked. Wait if the storage stops answering."""
    while True:
        try:
            check_disks(domain.XMLDesc())
            domain.create()
            say(f"{domain.name()} was started.")
            return True
        except TimeoutError as error:
            say(f"{domain.name()} waits, because the storage has stopped answering: {error}")
            wait_for_storage(pool)
        except (libvirt.libvirtError, Failure) as error:
            say(f"{domain.name()} can't be started: {error}")
            return False


def start_guests(pool: str) -> int:
    """Start the guests with autostart that don't run. Return how many could not be started."""
    with libvirt.open("qemu:///system") as connection:
        flags = libvirt.VIR_CONNECT_LIST_DOMAINS_AUTOSTART | libvirt.VIR_CONNECT_LIST_DOMAINS_INACTIVE
        waiting, failed, told = connection.listAllDomains(flags), 0, set()
        while waiting:
            # A pool that is away must not keep the guests of the others waiting.
            domain = waiting.pop(0)
            if not (why := silence(domain.XMLDesc())):
                failed += not (domain.isActive() or start(domain, pool))
                continue
            if domain.name() not in told:
                say(f"{domain.name()} waits: {why}")
                told.add(domain.name())
            waiting.append(domain)
            time.sleep(1)
        return failed


def main() -> int:
    """Entry point. Exit with 1 if a guest could not be started."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--pool", required=True, help="the pool of the guests' disks")
    pool = parser.parse_args().pool
    libvirt.registerErrorHandler(lambda _context, _error: None, None)
    # Connect to libvirt only afterwards, because it may be restarted in the meantime.
    wait_for_storage(pool)
    return 1 if start_guests(pool) else 0
