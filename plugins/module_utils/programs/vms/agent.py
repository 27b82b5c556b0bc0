# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The resource agent ocf:cairn:vms. The resource vms-NODE stands for all highly available VMs of a node.

* A start at home lets the node start VMs.
* A stop at home fails while the node has guests. The service then moves them away, and clears the failure.
* A start elsewhere is Pacemaker's verdict that the node is harmless. It gives the node's VMs to the others.

Pacemaker plans nothing while an action runs, so each takes seconds at most, and is repeated if it fails.
"""

from __future__ import annotations

import importlib
import os
import time
from collections.abc import Callable
from typing import Any

from ...base.basics import say
from ..agent import roster

SUCCESS = 0
FAILURE = 1
UNIMPLEMENTED = 3
NOT_RUNNING = 7
INTERVAL = "OCF_RESKEY_CRM_meta_interval"
# Seconds without a round after which the service counts as dead. One round may wait for the store and for Pacemaker.
DEAD_SECONDS = 90.0
# How long a start waits for a service that is starting, too.
SERVICE_SECONDS = 15.0


def fail(why: str) -> int:
    """Tell Pacemaker why an action has failed. It keeps one line."""
    say(f"ocf-exit-reason:{' '.join(why.split())}", problem=True)
    return FAILURE


def verdicts() -> Any:
    """Import the code that writes the table. A monitor doesn't need it, and would take ten times as long."""
    return importlib.import_module(f"{__package__}.verdicts")


def is_probe() -> bool:
    """Whether Pacemaker wants to find out where the resource runs."""
    return os.environ.get(INTERVAL, "0") == "0"


def start_at_home(node: str) -> int:
    """Begin a term."""
    end = time.monotonic() + SERVICE_SECONDS
    while roster.pulse_age() > DEAD_SECONDS:
        if time.monotonic() > end:
            return fail("cairn-migrate.service does not work")
        time.sleep(0.1)
    return fail(why) if (why := verdicts().admit(node)) else SUCCESS


def stop_at_home(_node: str) -> int:
    """End the term. The service notes a start before it looks at the permit, so one of the two sees the other."""
    roster.write(roster.PERMIT, roster.LEAVING)
    if left := roster.occupants():
        return fail(f"not an error: cairn-migrate.service moves {', '.join(left)} away first")
    roster.revoke_permit()
    return SUCCESS


def monitor_at_home(node: str) -> int:
    """Say whether the node may have guests. If a probe has found some, there was no start, so this begins a term."""
    has_term = roster.permit().isdecimal()
    if is_probe():
        return SUCCESS if has_term or roster.occupants() else NOT_RUNNING
    if roster.pulse_age() > DEAD_SECONDS:
        return fail("cairn-migrate.service does not work")
    if not has_term and (why := verdicts().admit(node)):
        say(why, problem=True)
    return SUCCESS


def start_elsewhere(node: str) -> int:
    """Give the node's VMs to the others."""
    return fail(why) if (why := verdicts().replace(node)) else SUCCESS


AT_HOME: dict[str, Callable[[str], int]] = {"start": start_at_home, "stop": stop_at_home, "monitor": monitor_at_home}
# Nothing runs there, and a start can be repeated.
ELSEWHERE: dict[str, Callable[[str], int]] = {
    "start": start_elsewhere,
    "stop": lambda _node: SUCCESS,
    "monitor": lambda _node: NOT_RUNNING if is_probe() else SUCCESS,
}


def act(action: str) -> int:
    """Carry out an action, and return its exit status."""
    # Pacemaker may stop a removed resource without parameters, so the node is in its name.
    node = os.environ.get("OCF_RESOURCE_INSTANCE", "").removeprefix("vms-")
    actions = AT_HOME if node == os.uname().nodename else ELSEWHERE
    return actions[action](node) if action in actions else UNIMPLEMENTED
