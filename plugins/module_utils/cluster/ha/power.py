# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Start and stop VMs, whether or not they are highly available, and wait for that.

Private to the collection. It runs on the nodes without Ansible.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import asdict, dataclass

from ...base.applying import Applied, apply
from ...engines.libvirt.spec import SHUTDOWN_TIMEOUT
from .powered_vms import PoweredVms


@dataclass(frozen=True)
class PowerOptions:
    """The options of the module vm_power that concern all VMs."""

    nodes: Sequence[str]
    storage_vms: Sequence[str]
    shutdown_timeout: int = SHUTDOWN_TIMEOUT
    uri: str = "qemu:///system"
    by: str | None = None
    step_since: float | None = None


def set_power(powers: Mapping[str, str], options: PowerOptions, *, check: bool = False) -> Applied:
    """Claim VMs, and bring each into a state of the module vm_power. Each object has its `power` and its `node`."""
    items = [{"name": name, "power": power} for name, power in powers.items()]
    return apply(PoweredVms, asdict(options), items, check=check)
