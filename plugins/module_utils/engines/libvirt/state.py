# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What libvirt says of a domain without its XML, for which it would wait if the domain's QEMU stood still.

Private to the collection.
"""

from __future__ import annotations

from contextlib import suppress
from dataclasses import dataclass
from typing import Any

from .connection import binding

# By virDomainState.
POWERS = {3: "paused", 6: "crashed", 7: "suspended"}


@dataclass(frozen=True)
class DomainState:
    """A domain at one moment. `memory` is its size in bytes, and `current_memory` what a balloon leaves of that."""

    name: str
    uuid: str
    power: str  # running, stopped, or one of POWERS
    memory: int
    current_memory: int
    vcpus: int
    disk_fails: bool  # QEMU has paused it because of its disk


def state_of(domain: Any) -> DomainState:
    """Ask about a domain. Raise libvirt's error if it is gone."""
    state, maximum, current, vcpus, _time = domain.info()
    power = POWERS.get(state, "running") if domain.isActive() else "stopped"
    fails = power == "paused" and _disk_fails(domain)
    return DomainState(domain.name(), domain.UUIDString(), power, maximum * 1024, current * 1024, vcpus, fails)


def _disk_fails(domain: Any) -> bool:
    libvirt = binding()
    # One that migrates may be gone meanwhile.
    with suppress(libvirt.libvirtError):
        return tuple(domain.state()) == (libvirt.VIR_DOMAIN_PAUSED, libvirt.VIR_DOMAIN_PAUSED_IOERROR)
    return False
