# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Hands many new VMs, or many starts, to Pacemaker in waves.

Pacemaker probes each new resource on each node. Its daemons accept no connection while changes of the CIB are waiting
(G_PRIORITY_HIGH in its lib/cib/cib_native.c), and one that accepts none for 40 s is killed.

Private to the collection.
"""

from __future__ import annotations

import time
from collections.abc import Iterator
from typing import TypeVar
from xml.etree.ElementTree import Element

from ...base.command import wait
from ...base.resource import Object, ResourceError
from . import cli
from .cib import merge

T = TypeVar("T")
# VMs times nodes: up to FEW need no waves, and the first wave has FIRST.
FEW, FIRST = 400, 64
# How long a wave should keep Pacemaker busy, and the pause in which it checks each of its daemons once.
BUSY_SECONDS, REST_SECONDS = 15.0, 7.0
# After this long, Pacemaker is busy with something else, such as a guest that shuts down.
WAVE_SECONDS = 180.0
PAUSE_SECONDS = 1.0


def paced(vms: list[T], nodes: int) -> Iterator[list[T]]:
    """Yield VMs in waves whose size follows Pacemaker's speed, and let it finish each; none if the VMs are few."""
    left, size = vms if len(vms) * nodes > FEW else [], max(FIRST // nodes, 1)
    while left:
        yield left[:size]
        # Writing a wave takes as long for one VM as for many, so that must not make the waves smaller.
        left, began = left[size:], time.monotonic()
        # Pacemaker is idle until it has noticed the change.
        time.sleep(PAUSE_SECONDS)
        finished = wait(_is_idle, WAVE_SECONDS, pause=PAUSE_SECONDS)
        seconds = max(time.monotonic() - began, PAUSE_SECONDS)
        size = max(int(size * min(BUSY_SECONDS / seconds, 2)), 1) if finished else 2 * size
        time.sleep(min(seconds / 2, REST_SECONDS))


def introduce(stopped: list[Element], nodes: int) -> None:
    """Add resources that should be stopped, and wait for their probes; unless they are few enough to add at once."""
    for wave in paced(stopped, nodes):
        cib = cli.configuration()
        cli.patch(cib, merge(cib, [("resources", one) for one in wave], ()))


def start_order(specs: list[Object]) -> list[str]:
    """Return the names of VMs by priority, but each after those that it should start after."""
    left, found = sorted(specs, key=lambda spec: -spec["priority"]), []
    while left:
        waiting = {spec["name"] for spec in left}
        first = next((spec for spec in left if waiting.isdisjoint(spec["start_after"])), left[0])
        left.remove(first)
        found.append(first["name"])
    return found


def _is_idle() -> bool:
    """Whether Pacemaker answers, and has nothing to do. Unlike crm_mon, this doesn't make it send the whole CIB."""
    try:
        return cli.rests(cli.coordinator())
    except ResourceError:
        return False
