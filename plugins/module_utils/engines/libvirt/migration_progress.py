# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How far a live migration is, in words. Pure.

Private to the collection. It runs on the nodes without Ansible.
"""

from __future__ import annotations

from ...base.resource import Object
from ...base.units import MIB

# The state of a migration that libvirt neither continues nor ends.
HANGING = "hanging"


def progress_line(vm: str, one: Object) -> str:
    """Describe a migration. Each pass after the first sends what the guest has changed meanwhile."""
    if not one.get("total"):
        state = f"waits for {one['waits']}" if one.get("waits") else one["state"]
        return f"{vm}: migrating from {one['node']} to {one['to'] or 'another node'}, {state}"
    percent = 100 * (one["total"] - one["remaining"]) // one["total"]
    parts = [f"{percent} % of {one['total'] // MIB} MiB", f"{one['rate'] / MIB:.0f} MiB/s"]
    if one["passes"] > 1:
        parts += [f"pass {one['passes']}", f"may pause for {one['pause_ms']} ms"]
    if one["throttle"]:
        parts.append(f"slowed down by {one['throttle']} %")
    return f"{vm}: migrating from {one['node']} to {one['to']}, {', '.join(parts)}"
