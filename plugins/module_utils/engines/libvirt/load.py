# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Measures how many CPUs the running domains keep busy.

Private to the collection.
"""

from __future__ import annotations

import time
from collections.abc import Iterable
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from typing import Any, NamedTuple

from .connection import binding, connect_to, explained


class NodeLoad(NamedTuple):
    """The number of a node's CPUs, and how many of them each domain keeps busy."""

    cpus: int
    domains: dict[str, float]


def cpu_times(connection: Any) -> dict[str, tuple[float, float]]:
    """Return the CPU seconds that each running domain has used so far, and the time of the reading."""
    libvirt, found = binding(), {}
    for domain in connection.listAllDomains(libvirt.VIR_CONNECT_LIST_DOMAINS_ACTIVE):
        # It may be stopping just now.
        with suppress(libvirt.libvirtError):
            found[domain.name()] = domain.info()[4] / 1e9, time.monotonic()
    return found


def measure_load(nodes: Iterable[str], seconds: float) -> dict[str, NodeLoad]:
    """Watch all nodes at the same time. Raise ResourceError if the libvirt of one doesn't answer."""

    def watch(node: str) -> NodeLoad:
        with closing(connect_to(node)) as connection, explained(f"libvirt of {node}"):
            before = cpu_times(connection) if seconds > 0 else {}
            time.sleep(seconds if before else 0)
            after = cpu_times(connection)
            # A domain that has restarted counts from zero again.
            busy = {
                name: max(after[name][0] - used, 0) / (after[name][1] - start)
                for name, (used, start) in before.items()
                if name in after
            }
            return NodeLoad(connection.getInfo()[2], busy)

    names = list(nodes)
    with ThreadPoolExecutor(max(len(names), 1)) as pool:
        return dict(zip(names, pool.map(watch, names), strict=True))
