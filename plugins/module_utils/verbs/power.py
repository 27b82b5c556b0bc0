# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Start, stop, pause and restart VMs.

Private to the collection. It runs on the nodes without Ansible.
"""

from __future__ import annotations

from typing import Literal

from ..cluster.ha.power import PowerOptions, set_power
from ..engines.libvirt.spec import SHUTDOWN_TIMEOUT
from .verb import Answer, Context, answer_of, verb

Power = Literal["running", "stopped", "paused", "restarted", "from_cd", "powered_off", "reset"]


@verb("Change the power of the VMs", below_run=False)
def power(context: Context, vms: list[str], power: Power, shutdown_timeout: int = SHUTDOWN_TIMEOUT) -> Answer:
    """Change the power of VMs, but not what the inventory says about it. The claim depends on the power."""
    options = PowerOptions(context.nodes, context.storage_vms, shutdown_timeout, by=context.by)
    done = set_power(dict.fromkeys(vms, power), options, check=context.check)
    lines = [
        f"{one['name']}: {one.get('power', 'gone')}{f' on {node}' if (node := one.get('node')) else ''}"
        for one in done.objects
    ]
    return answer_of(done, "vm_power", lines)
