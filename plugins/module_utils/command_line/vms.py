# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The commands that work on VMs: power, migrations, snapshots, and the serial console.

Private to the collection. It runs on the nodes without Ansible.
"""

from __future__ import annotations

import os
import sys
import time
from argparse import Namespace

from ansible_collections.cairn.hci.plugins.module_utils.command import say
from ansible_collections.cairn.hci.plugins.module_utils.command_line.common import (
    REFUSED,
    TIMEOUT_SECONDS,
    Answer,
    apply,
    options,
    table,
    user_name,
)
from ansible_collections.cairn.hci.plugins.module_utils.command_line.show import check_names, node_of, uri_of, warned
from ansible_collections.cairn.hci.plugins.module_utils.ha.migration import migrate_vms
from ansible_collections.cairn.hci.plugins.module_utils.look.health import listed
from ansible_collections.cairn.hci.plugins.module_utils.pacemaker.migration import Migrations
from ansible_collections.cairn.hci.plugins.module_utils.pacemaker.power import PoweredVms
from ansible_collections.cairn.hci.plugins.module_utils.problem import Problem
from ansible_collections.cairn.hci.plugins.module_utils.resource import NotInstalled, Object, ResourceError, warn
from ansible_collections.cairn.hci.plugins.module_utils.snapshot.resource import SnapshotsByVm, VmSnapshots
from ansible_collections.cairn.hci.plugins.module_utils.units import human

UNDONE = "The inventory is unchanged. The next site.yml undoes this, unless {} has vm_power: {} there."


def power(given: Namespace) -> Answer:
    """Change the power of VMs, but not what the inventory says about it."""
    wanted = "from_cd" if getattr(given, "from_cd", False) else given.power
    items = [{"name": name, "power": wanted} for name in dict.fromkeys(given.vms)]
    vms = apply(PoweredVms, items, shutdown_timeout=given.shutdown_timeout)
    # These leave a VM that ran as it was.
    if wanted not in ("restarted", "reset"):
        for one in vms:
            if one["changed"] and "power" in one:
                warn(UNDONE.format(one["name"], one["power"]))
    lines = [
        f"{one['name']}: {one.get('power', 'gone')}{f' on {node}' if (node := one.get('node')) else ''}" for one in vms
    ]
    return Answer(vms, lines)


def migrate(given: Namespace) -> Answer:
    """Move VMs to another node. They keep running. Ctrl-C cancels that."""
    vms = [{"name": name, "to": given.to} for name in dict.fromkeys(given.vms)]
    result = migrate_vms({"vms": vms, "timeout": given.timeout, "by": user_name()}, False)
    lines = [f"{one['name']}: on {one['node']}" for one in result["vms"] if one["node"]]
    problems = [Problem(one["code"], about=one["about"], text=one["text"]) for one in result.get("problems", ())]
    return Answer(result["vms"], lines, problems)


def cancel_migration(given: Namespace) -> Answer:
    """Cancel the migration of VMs. They keep running where they are."""
    items = [{"name": name, "to": None, "state": "absent"} for name in dict.fromkeys(given.vms)]
    found = apply(Migrations, items, timeout=TIMEOUT_SECONDS)

    def word(one: Object) -> str:
        if not one["changed"]:
            return "no migration is under way"
        return "migration cancelled" if one["state"] == "absent" else "too late, it has moved"

    return Answer(found, [f"{one['name']}: {word(one)}" for one in found])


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
    found = [one for vm in listed(SnapshotsByVm(options()), given.vms or None) for one in vm["snapshots"]]
    # A VM that was removed may have left its snapshots.
    if others := set(given.vms or ()) - {one["vm"] for one in found}:
        check_names("VM", others, warned().vms())
    rows = [
        (one["vm"], one["name"], one["at"][:16].replace("T", " "), human(one["held"]), one["reason"] or one["kind"])
        for one in found
    ]
    return Answer(found, table("VM,Snapshot,Taken (UTC),Holds,Reason", rows))


def change_snapshots(given: Namespace, items: list[Object], done: str, undone: str) -> Answer:
    """Bring snapshots into a state, and say of each that it is `done`, or why it is `undone`."""
    found = apply(VmSnapshots, items, check=given.check, shutdown_timeout=given.shutdown_timeout)
    words = [f"{'would be ' if given.check else ''}{done}" if one["changed"] else undone for one in found]
    return Answer(
        found, [f"{one['vm']}: snapshot {one['name']} {word}" for one, word in zip(items, words, strict=True)]
    )


def agree(given: Namespace, question: str) -> None:
    """Raise ResourceError unless the user wants what can't be undone."""
    if given.yes or given.check:
        return
    if not sys.stdin.isatty():
        raise ResourceError("Nothing was changed; without a terminal, add --yes.", code=REFUSED)
    say(f"{question} [y/N]", problem=True)
    if sys.stdin.readline().strip().lower() not in ("y", "yes"):
        raise ResourceError("Nothing was changed.", code=REFUSED)


def take_snapshot(given: Namespace) -> Answer:
    """Take a snapshot of all disks at one moment. The VMs keep running."""
    name = given.snapshot or time.strftime("manual-%Y-%m-%d-%H%M%S", time.gmtime())
    items = [{"vm": vm, "name": name, "reason": given.reason, "state": "present"} for vm in given.vms]
    return change_snapshots(given, items, "taken", "exists already")


def remove_snapshot(given: Namespace) -> Answer:
    """Remove snapshots of a VM."""
    agree(given, f"Remove {', '.join(given.snapshot)} of {given.vm}?")
    items = [{"vm": given.vm, "name": name, "reason": None, "state": "absent"} for name in given.snapshot]
    return change_snapshots(given, items, "removed", "does not exist")


def roll_back(given: Namespace) -> Answer:
    """Shut a VM down, return its disks to a snapshot, and start it again. A new snapshot keeps the present state."""
    agree(given, f"Shut {given.vm} down, and return its disks to {given.snapshot}?")
    items = [{"vm": given.vm, "name": given.snapshot, "reason": None, "state": "rolled_back"}]
    return change_snapshots(given, items, "rolled back to", "was not rolled back to")
