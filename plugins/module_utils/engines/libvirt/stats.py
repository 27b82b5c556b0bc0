# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The counters of a node's domains, also while a share or a QEMU does not answer.

Private to the collection.
"""

from __future__ import annotations

import os
from contextlib import suppress
from functools import partial
from typing import Any
from xml.etree import ElementTree as ET

from ...base.basics import libvirt
from ...base.resource import Object
from ..pools.names import FOLDERS
from .monitors import Monitors

# The names of a disk's counters in virDomainBlockStatsFlags, and among the statistics of a domain.
COUNTERS = {
    "rd_bytes": "rd.bytes",
    "rd_operations": "rd.reqs",
    "rd_total_times": "rd.times",
    "wr_bytes": "wr.bytes",
    "wr_operations": "wr.reqs",
    "wr_total_times": "wr.times",
    "flush_operations": "fl.reqs",
    "flush_total_times": "fl.times",
}


def disk_counters(domain: Any, xml: str) -> Object:
    """Return the statistics of a domain's disks without their sizes. None are known of one that is busy or off."""
    found: Object = {}
    with suppress(libvirt.libvirtError):
        if domain.isActive() and domain.controlInfo()[0] == libvirt.VIR_DOMAIN_CONTROL_OK:
            targets = [one.get("dev") for one in ET.fromstring(xml).iterfind("devices/disk[source]/target")]
            for number, target in enumerate(targets):
                stats = domain.blockStatsFlags(target)
                found |= {f"block.{number}.{COUNTERS[key]}": stats[key] for key in COUNTERS.keys() & stats.keys()}
                found |= {f"block.{number}.name": target, "block.count": number + 1}
    return found


def domain_stats(connection: Any, domains: list[Any], groups: int, monitors: Monitors) -> list[tuple[Any, Object]]:
    """Return the statistics of domains. Of those that are busy or stand still, only what libvirt knows by itself."""
    found, others = monitors.ask(domains, partial(_from_qemu, connection, groups))
    # Even for the processor's time, libvirt asks QEMU.
    own = libvirt.VIR_DOMAIN_STATS_STATE | libvirt.VIR_DOMAIN_STATS_INTERFACE
    return found + (connection.domainListGetStats(others, groups & own) if others else [])


def _from_qemu(connection: Any, groups: int, domains: list[Any]) -> list[tuple[Any, Object]]:
    """For the size of a file, libvirt and QEMU ask its file system. On a silent share, that would hang."""
    flags = libvirt.VIR_CONNECT_GET_ALL_DOMAINS_STATS_NOWAIT
    if not os.path.isdir(FOLDERS):
        return list(connection.domainListGetStats(domains, groups, flags))
    plain, found = [], []
    for domain in domains:
        # It may have gone meanwhile.
        with suppress(libvirt.libvirtError):
            if f"{FOLDERS}/" not in (xml := domain.XMLDesc()):
                plain.append(domain)
                continue
            for _domain, stats in connection.domainListGetStats(
                [domain], groups & ~libvirt.VIR_DOMAIN_STATS_BLOCK, flags
            ):
                found.append((domain, stats | disk_counters(domain, xml)))
    return found + (connection.domainListGetStats(plain, groups, flags) if plain else [])
