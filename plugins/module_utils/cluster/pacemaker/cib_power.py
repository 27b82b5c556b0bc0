# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the CIB says about the power of VMs. Pure.

Private to the collection.
"""

from __future__ import annotations

import copy
from collections.abc import Mapping
from xml.etree.ElementTree import Element

from .cib import TEMPLATE, ident, resource_id

# The prefix of the constraints that keep VMs on one node.
TOGETHER = ident("together", "")
# Seconds that the agent has beyond vm_shutdown_timeout, to kill a guest that did not shut down.
STOP_MARGIN = 120


def stopped_last(members: Element, stopped: set[str]) -> None:
    """Sort VMs that are kept together. Each follows the one before it, so one that is off would block the next."""
    members[:] = sorted(members, key=lambda one: (one.get("id", "") in stopped, one.get("id", "")))


def switch(cib: Element, off: Mapping[str, bool]) -> Element:
    """Return a copy of a CIB in which these VMs should be off or not. All else stays as it is."""
    made = copy.deepcopy(cib)
    stopped = set()
    for resource in made.iterfind("configuration/resources/primitive"):
        for pair in resource.iterfind("meta_attributes/nvpair[@name='target-role']"):
            for name in off:
                if resource.get("id") == resource_id(name):
                    pair.set("value", "Stopped" if off[name] else "Started")
            if pair.get("value") == "Stopped":
                stopped.add(resource.get("id", ""))
    for constraint in made.iterfind("configuration/constraints/rsc_colocation"):
        if constraint.get("id", "").startswith(TOGETHER):
            stopped_last(constraint[0], stopped)
    return made


def shutdown_seconds(cib: Element, name: str) -> int:
    """Return how long a guest may take to shut down, before the agent cuts its power."""
    for place in (f"primitive[@id='{resource_id(name)}']", f"template[@id='{TEMPLATE}']"):
        operation = cib.find(f"configuration/resources/{place}/operations/op[@name='stop']")
        if operation is not None:
            return int(operation.get("timeout", "0").rstrip("s")) - STOP_MARGIN
    return 0


def shutdown_took(cib: Element, name: str) -> float:
    """Return how long the last stop of a VM took, in seconds; 0 if Pacemaker has forgotten it."""
    stops = [one for one in cib.iter("lrm_rsc_op") if one.get("operation_key") == f"{resource_id(name)}_stop_0"]
    last = max(stops, key=lambda one: int(one.get("last-rc-change", "0")), default=None)
    return 0 if last is None else int(last.get("exec-time", "0")) / 1000
