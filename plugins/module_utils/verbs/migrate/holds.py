# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Does for held VMs what Pacemaker doesn't do meanwhile, and gives them back to it; see cib_migrations.py.

Private to the collection.
"""

from __future__ import annotations

import hashlib
import time
from collections.abc import Collection, Mapping, Set
from dataclasses import dataclass
from xml.etree import ElementTree as ET

from ...base.command import CommandFailed, run
from ...cluster.pacemaker import cib_migrations, cli, moves
from ...cluster.pacemaker.cib import resource_id
from .turns import View

AGENT = "/usr/lib/ocf/resource.d/cairn/vm"
# Seconds between two monitors, as in Pacemaker.
MONITOR = 10
# Seconds before a move that has failed is tried again. They double with each failure.
FIRST_REST, LONGEST_REST = 60.0, 3600.0
# Seconds that an idle Pacemaker may need to notice a change.
NOTICE = 3.0


@dataclass
class Rest:
    """The time after a failure in which a held VM is not migrated, unless somebody asks for it."""

    seconds: float
    until: float
    # The configuration about which Pacemaker has last decided.
    configuration: str
    over: bool = False


def rest_after(earlier: Rest | None, cib: ET.Element) -> Rest:
    """Return the rest after a failure."""
    now = time.monotonic()
    again = earlier is not None and now < earlier.until + LONGEST_REST
    seconds = min(2 * earlier.seconds, LONGEST_REST) if earlier and again else FIRST_REST
    return Rest(seconds, now + seconds, fingerprint(cib))


def fingerprint(cib: ET.Element) -> str:
    """Return a digest of the configuration without its requests, and without the time that `refresh` sets. Pure."""
    asking = (moves.MOVED, moves.ASKED)
    parts = (one for one in cib.iterfind("configuration/*/*") if not one.get("id", "").startswith(asking))
    found = [(one.tag, one.attrib) for part in parts for one in part.iter() if one.get("name") != "last-lrm-refresh"]
    return hashlib.sha256(repr(found).encode()).hexdigest()


def is_alive(cib: ET.Element, name: str) -> bool:
    """Run the monitor of a VM as Pacemaker would, which also saves its TPM and resumes it after an I/O error."""
    pairs = cib.iterfind(f"configuration/resources/primitive[@id='{resource_id(name)}']/instance_attributes/nvpair")
    environment = {f"OCF_RESKEY_{pair.get('name')}": pair.get("value", "") for pair in pairs}
    environment |= {"OCF_RESOURCE_INSTANCE": resource_id(name), "OCF_RESKEY_CRM_meta_interval": str(MONITOR * 1000)}
    try:
        run(AGENT, "monitor", environment=environment, seconds=cli.SECONDS)
    except CommandFailed:
        return False
    return True


def refresh(name: str, node: str) -> None:
    """Have Pacemaker forget what it knows of a VM on a node, including a hold, and look for it there.

    A node that shuts down would leave without waiting for the answer, even if the guest runs.
    """
    cli.ask_pacemaker("crm_resource", "--refresh", "--resource", resource_id(name), "--node", node)


def migrations_path(node: str, condition: str) -> str:
    """Return the XPath of the migrations to and from a node that meet a condition."""
    return (
        f"/cib/status/node_state[@uname='{node}']/lrm/*/*/lrm_rsc_op[starts-with(@operation, 'migrate_')][{condition}]"
    )


def forget_migrations(view: View, node: str) -> bool:
    """Remove old migrations from a node's history, as an election of the DC does. Return whether there were any."""
    if (calls := cib_migrations.old_migrations(view.cib, node)) and view.idle:
        path = migrations_path(node, " or ".join(f"@call-id='{call}'" for call in calls))
        cli.ask_pacemaker("cibadmin", "--delete-all", "--force", "--xpath", path)
    return bool(calls)


class Holds:
    """The held VMs of one node."""

    def __init__(self, node: str) -> None:
        """Nothing has failed yet."""
        self.node = node
        self.rests: dict[str, Rest] = {}
        self.monitored = self.changed = time.monotonic()

    def own(self, view: View) -> set[str]:
        """Return the VMs that are held here, and stay so."""
        return {name for name, node in view.held.items() if node == self.node} - view.overrides.keys()

    def resting(self, view: View) -> set[str]:
        """Return the held VMs whose move has failed, and is not tried again yet."""
        return {
            name for name in self.own(view) - view.requests.keys() if name in self.rests and not self.rests[name].over
        }

    def rest(self, view: View, name: str) -> None:
        """Keep a VM here for a while, even if Pacemaker asks again."""
        self.rests[name] = rest_after(self.rests.get(name), view.cib)

    def change(self, view: View, cib: ET.Element) -> None:
        """Make a change to which Pacemaker will react."""
        cli.patch(view.cib, cib)
        self.changed = time.monotonic()

    def has_reacted(self, view: View) -> bool:
        """Whether Pacemaker has done all that it will do about the last change."""
        return view.time - self.changed > NOTICE and view.idle

    def override(self, view: View, names: Collection[str], meta: Mapping[str, str]) -> None:
        """Give VMs an override."""
        self.change(view, cib_migrations.overridden(view.cib, names, meta, self.node))

    def release(self, view: View, names: Collection[str], *, restart: bool = False) -> None:
        """Have Pacemaker decide again about held VMs. If it moves them, then with a `restart`, or else live."""
        if restart or view.nodes[self.node].get("shutdown"):
            self.override(view, names, cib_migrations.RESTART)
        else:
            for name in names:
                # Unlike the probe that follows, it notices a guest that was shut down from inside.
                is_alive(view.cib, name)
                refresh(name, self.node)

    def attend(self, view: View, copying: Set[str]) -> bool:
        """Request the moves that Pacemaker wants, and release the VMs about which it should decide again."""
        if dead := self.dead(view, self.own(view) - copying):
            self.release(view, dead, restart=True)
            return True
        resting = set() if view.nodes[self.node].get("shutdown") else self.resting(view)
        if due := self.due(view, resting):
            self.release(view, due)
            return True
        new = self.own(view) - view.requests.keys() - copying - resting
        targets = cib_migrations.hold_targets(view.cib, self.node) if new else {}
        if wanted := {name: targets[name] for name in sorted(new & targets.keys())}:
            cli.patch(view.cib, cib_migrations.requested(view.cib, wanted))
        return bool(wanted)

    def dead(self, view: View, names: Set[str]) -> list[str]:
        """Monitor VMs if that is due, and return those that have ended."""
        if time.monotonic() - self.monitored < MONITOR:
            return []
        self.monitored = time.monotonic()
        # A VM that is being copied is watched by its copy, but its TPM must be saved, too.
        return [name for name in self.own(view) if not is_alive(view.cib, name) and name in names]

    def due(self, view: View, resting: Set[str]) -> list[str]:
        """Return the VMs whose rest is over, or about which Pacemaker may think differently by now."""
        found, configuration = [], fingerprint(view.cib) if resting else ""
        for name in sorted(resting):
            rest = self.rests[name]
            rest.over = time.monotonic() > rest.until
            if rest.over or rest.configuration != configuration:
                rest.configuration = configuration
                found.append(name)
        return found

    def spent(self, view: View) -> set[str]:
        """Return the VMs whose override this node removes: its own, and as the DC those of nodes that are gone."""
        sources = {name: meta[cib_migrations.SOURCE] for name, meta in view.overrides.items()}
        gone = {name for name, node in sources.items() if not view.nodes.get(node, {}).get("online")}
        own = {name for name, node in sources.items() if node == self.node}
        if view.nodes[self.node].get("shutdown"):
            own = set(filter(view.is_searched, own))
        return own | gone if view.dc == self.node else own

    def tidy(self, view: View, copying: Set[str]) -> bool:
        """Remove the overrides that have had their effect."""
        if not (names := self.spent(view) - copying) or not self.has_reacted(view):
            return False
        for name in names:
            # Or the declined move would count again, and with it a guest on its target.
            if view.overrides[name][cib_migrations.SOURCE] == self.node:
                refresh(name, self.node)
        cli.patch(view.cib, cib_migrations.overridden(view.cib, names))
        return True
