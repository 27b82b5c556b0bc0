# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the CIB knows of nodes that are switched off to save power. Pure.

Private to the collection.
"""

from __future__ import annotations

import copy
import json
from typing import NamedTuple
from xml.etree.ElementTree import Element

from .attributes import set_attribute
from .cib import STANDBY
from .cib_cluster import SLEEP_HOURS

ATTRIBUTE = "cairn-sleep"
# The stages of a night, in order. A node that is NEEDED is considered again soon; one that is WOKEN has yet to get its
# share of the VMs; one that is AWAKE stays on until its hours begin again.
NEEDED, EMPTY, ASLEEP, WAKING, WOKEN, AWAKE = "needed", "empty", "asleep", "waking", "woken", "awake"
# It has not come back, and counts as lost.
LATE = "late"
# The cluster's property with the failed migration that has halted the schedule.
HALTED = "cairn-halted"
# In these, it is in standby, so that it gets no VMs and causes no alerts.
OUT = (EMPTY, ASLEEP, WAKING)


class Sleeper(NamedTuple):
    """A node's ha_sleep, its stage, since when it is in that, and why."""

    hours: list[str]
    stage: str = AWAKE
    since: float = 0
    why: str = ""


def sleepers(cib: Element) -> dict[str, Sleeper]:
    """Return the nodes that have ha_sleep, or are still out of service because they had it."""
    found = {}
    for node in cib.iterfind("configuration/nodes/node"):
        own = {pair.get("name"): pair.get("value", "") for pair in node.iterfind("instance_attributes/nvpair")}
        try:
            one = Sleeper(json.loads(own.get(SLEEP_HOURS, "[]")), *json.loads(own.get(ATTRIBUTE, "[]")))
        except (ValueError, TypeError):
            # Edited by hand. That must not keep the other nodes asleep.
            continue
        if one.hours or one.stage in OUT:
            found[node.get("uname", "")] = one
    return found


def in_stage(cib: Element, *stages: str) -> set[str]:
    """Return the nodes that are in one of these stages."""
    return {name for name, one in sleepers(cib).items() if one.stage in stages}


def with_stage(cib: Element, name: str, stage: str, now: float, why: str) -> Element:
    """Return a CIB in which a node has reached a stage. One that an administrator has drained stays so."""
    made = copy.deepcopy(cib)
    set_attribute(made, name, ATTRIBUTE, json.dumps([stage, int(now), why]))
    if (stage in OUT) != (name in in_stage(cib, *OUT)):
        set_attribute(made, name, STANDBY, "on" if stage in OUT else None)
    return made


def cluster_property(cib: Element, name: str, default: str = "") -> str:
    """Return a property of the cluster."""
    pair = cib.find(f"configuration/crm_config/cluster_property_set/nvpair[@name='{name}']")
    return default if pair is None else pair.get("value", default)


def halted(cib: Element) -> str:
    """Return why the schedule migrates no more VMs, and the remedy; empty if it works."""
    why = cluster_property(cib, HALTED)
    return why and f"The schedule is halted. {why} Fix the cause, then run 'crm_attribute -D -n {HALTED}' on a node."


def wake_first(name: str) -> str:
    """Return the error for a run that needs a sleeping node."""
    return f"{name} is asleep (ha_sleep); switch it on with playbooks/wake.yml, and then run this again."
