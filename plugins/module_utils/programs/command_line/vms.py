# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The commands that work on VMs: their power, the serial console, and those of `cairn run`.

Private to the collection. It runs on the nodes without Ansible.
"""

from __future__ import annotations

import os
import sys
from argparse import Namespace
from typing import Any

from ...base.command import say
from ...base.resource import NotInstalled, ResourceError, warn
from ...base.units import human
from ...cluster.state.health import listed
from ...verbs import power as verbs
from ...verbs.snapshot.resource import SnapshotsByVm
from ...verbs.verb import REFUSED, Answer, Verb
from .common import context, table
from .show import check_names, node_of, uri_of, warned

UNDONE = "The inventory is unchanged. The next site.yml undoes this, unless {} has vm_power: {} there."


def power(given: Namespace) -> Answer:
    """Change the power of VMs, but not what the inventory says about it."""
    wanted = "from_cd" if getattr(given, "from_cd", False) else given.power
    answer = verbs.power.perform(context(), vars(given) | {"power": wanted})
    # These leave a VM that ran as it was.
    if wanted not in ("restarted", "reset"):
        for one in answer.data:
            if one["changed"] and "power" in one:
                warn(UNDONE.format(one["name"], one["power"]))
    return answer


def console(given: Namespace) -> Answer:
    """Connect with a VM's serial console, wherever it runs. Ctrl+] ends it."""
    if not sys.stdin.isatty():
        raise ResourceError("A console needs a terminal; use 'ssh -t'.", code=REFUSED)
    # libvirt gives a console to one program at a time. Like the manager, this takes it from the others.
    words = ["virsh", "--connect", uri_of(node_of(given.vm)), "console", "--force", "--domain", given.vm]
    try:
        return os.execv("/usr/bin/virsh", words)
    except FileNotFoundError as error:
        raise NotInstalled("virsh is not installed on this node; run site.yml.") from error


def list_snapshots(given: Namespace) -> Answer:
    """List snapshots, with the space that each holds."""
    found = [one for vm in listed(SnapshotsByVm(context().options()), given.vms or None) for one in vm["snapshots"]]
    # A VM that was removed may have left its snapshots.
    if others := set(given.vms or ()) - {one["vm"] for one in found}:
        check_names("VM", others, warned().vms())
    rows = [
        (one["vm"], one["name"], one["at"][:16].replace("T", " "), human(one["held"]), one["reason"] or one["kind"])
        for one in found
    ]
    return Answer(found, table("VM,Snapshot,Taken (UTC),Holds,Reason", rows))


def agree(given: Namespace, question: str) -> None:
    """Raise ResourceError unless the user wants what can't be undone."""
    if given.yes or given.check:
        return
    if not sys.stdin.isatty():
        raise ResourceError("Nothing was changed; without a terminal, add --yes.", code=REFUSED)
    say(f"{question} [y/N]", problem=True)
    if sys.stdin.readline().strip().lower() not in ("y", "yes"):
        raise ResourceError("Nothing was changed.", code=REFUSED)


def run(verb: Verb[Any], given: Namespace) -> Answer:
    """Do a verb, with the user's consent if it needs that."""
    if verb.consent:
        shown = {name: ", ".join(value) if isinstance(value, list) else value for name, value in vars(given).items()}
        agree(given, verb.consent.format_map(shown))
    return verb.perform(context(check=given.check), vars(given))
