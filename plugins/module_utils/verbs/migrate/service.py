# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""cairn-migrate.service: migrates the VMs of this node, so that no copy is an action in Pacemaker's transition.

Pacemaker decides nothing new while an action is under way, and restarts a VM whose action has failed.

Private to the collection. It runs on the nodes without Ansible.
"""

from __future__ import annotations

import json
import os
import time
from contextlib import closing, suppress
from functools import partial
from pathlib import Path
from xml.etree import ElementTree as ET

from ...base import library
from ...base.command import say
from ...base.resource import Object, ResourceError
from ...cluster.pacemaker import cib_migrations, cli, moves, ownership, underway
from ...cluster.pacemaker.cib import DRAINING
from ...cluster.pacemaker.failed_starts import forget_outdated
from ...engines.libvirt import release
from ...engines.libvirt.connection import binding, connect
from . import disks, journal
from .holds import migrations_path
from .mover import Mover
from .transfer import LOCAL, in_background
from .turns import View

SETTINGS = Path("/usr/local/lib/cairn/migration.json")
# Written after each change of the configuration, on members; touched by the agent when it declines a move.
CONFIGURATION, BELL = Path("/var/lib/pacemaker/cib/cib.xml"), Path("/run/cairn/migrations.bell")
# Seconds between two looks at these files, and at Pacemaker while there is work.
TICK, LOOK = 0.1, 1.0
# Seconds between two questions whether there is work: on a member, and on a remote node, which has no such file.
CALM, REMOTE = 30.0, 5.0
# Seconds that a declined move may need to appear in the CIB.
ALERT = 10.0
# Seconds without an answer from Pacemaker after which this node may have been fenced.
CUT_OFF = 5.0


def settings_for(node: str) -> Object:
    """Return the settings of a migration to a node."""
    found: Object = json.loads(SETTINGS.read_bytes())
    address = json.loads(Path(cli.SETTINGS).read_bytes())["nodes"].get(node, {}).get("migration", node)
    return found | {"address": address, "uri": f"qemu+tls://{node}/system"}


def changed_at(path: Path) -> int:
    """Return the time of a file; 0 if there is none."""
    with suppress(OSError):
        return path.stat().st_mtime_ns
    return 0


def release_guests() -> None:
    """Let the guests go on that a snapshot kept still when its node died. Without such a note, libvirt isn't asked."""
    for name in journal.domains_with(release.NAMESPACE):
        with suppress(binding().libvirtError), closing(connect(LOCAL)) as connection:
            if release.release_overdue(connection.lookupByName(name)):
                say(f"{name} had been kept still by a node that was lost, and goes on.")


def has_work(node: str, *, anywhere: bool = True) -> bool:
    """Whether there is a request, drain, override, hold or old move. That costs little, even in a large cluster.

    Without `anywhere`, only the requests and overrides count whose VM goes to this node, or has run there.
    """
    known = f"/cib/status/node_state[@uname='{node}']/lrm/*/*[lrm_rsc_op/@rc-code='0']/@id"
    request, override = ("", "") if anywhere else (f"[@node='{node}' or @rsc={known}]", f"[@value='{node}']")
    paths = (
        f"/cib/configuration/constraints/rsc_location[starts-with(@id, '{moves.MOVED}')]{request}",
        f"/cib/configuration/nodes/node[@uname='{node}']/instance_attributes/nvpair[@name='{DRAINING}']",
        f"/cib/configuration/resources/*/*/nvpair[@name='{cib_migrations.SOURCE}']{override}",
        f"/cib/status/node_state[@uname='{node}']/lrm/*/*/lrm_rsc_op[@operation='migrate_to' and @rc-code!='0']",
        migrations_path(node, "../lrm_rsc_op[@operation='stop']"),
    )
    return bool(cli.ask_pacemaker("cibadmin", "--query", "--xpath", "|".join(paths), expected=(0, underway.NO_SUCH)))


def withdraw_abandoned(view: View, ended: set[str]) -> bool:
    """Cancel what a run that has ended has asked for, on all nodes. Return whether there was something."""
    waiting = view.open.keys() - cib_migrations.binding(view.cib)
    asking = {view.owner(name) for name in waiting} | set(cib_migrations.drain_owners(view.cib).values())
    for owner in sorted(asking & ended):
        cli.patch(view.cib, cib_migrations.abandoned(view.cib, owner))
        return True
    return False


class Service:
    """Lets the mover look at the cluster whenever there may be something to do."""

    def __init__(self, node: str) -> None:
        """Take over the migrations of an earlier process."""
        self.mover, self.busy, self.complaint = Mover(node, settings_for), False, ""
        self.alert, self.answered = 0.0, time.monotonic()
        for record in journal.records():
            self.mover.start(record, begun=True)

    def events(self) -> tuple[object, ...]:
        """Return something that changes when it is time for a look."""
        ended = [name for name, one in self.mover.transfers.items() if one.done.is_set()]
        return changed_at(BELL), changed_at(CONFIGURATION), ended, ownership.ended()

    def look(self) -> None:
        """Take one step. A node that may be fenced must not complete a copy: its VM may start on a third one."""
        try:
            own = self.busy or bool(self.mover.transfers or journal.waiting_copies())
            # A step reads the whole CIB. Remote nodes get it from a member, so they leave others' work to the members.
            anywhere = CONFIGURATION.exists() or bool(ownership.ended())
            self.busy = (own or has_work(self.mover.node, anywhere=anywhere)) and self.step()
            self.answered, self.complaint = time.monotonic(), ""
        except (ResourceError, ET.ParseError) as error:
            if self.busy and str(error) != self.complaint:
                say(error, problem=True)
            self.complaint = str(error)
            if time.monotonic() - self.answered > CUT_OFF:
                self.mover.cancel_all(f"Pacemaker does not answer on {self.mover.node}")

    def step(self) -> bool:
        """Return whether there is more to watch."""
        view = View(cli.query(), cli.monitor())
        self.answered = time.monotonic()
        if not view.quorum:
            self.mover.cancel_all(f"{self.mover.node} has lost the quorum")
        if withdraw_abandoned(view, ownership.ended()):
            return True
        # Without a quorum, no VM can leave; but a held one must not keep its node from shutting down.
        may_act = cli.is_ready(view.cib) or view.nodes.get(self.mover.node, {}).get("shutdown")
        return not may_act or self.mover.step(view, underway.reports())

    def serve(self) -> None:
        """Work until there is newer code, and nothing to lose. systemd then starts that."""
        seen, due = self.events(), 0.0
        releasing, released = in_background(release_guests), time.monotonic()
        chores = {chore: in_background(chore) for chore in (disks.sweep, partial(forget_outdated, self.mover.node))}
        while self.busy or library.is_current():
            begin, events = time.monotonic(), self.events()
            if begin > released + CALM and not releasing.is_alive():
                releasing, released = in_background(release_guests), begin
                chores |= {chore: in_background(chore) for chore, thread in chores.items() if not thread.is_alive()}
            if events[0] != seen[0]:
                self.alert = begin + ALERT
            if events != seen or begin > due:
                self.look()
                calm = CALM if CONFIGURATION.exists() and not self.complaint else REMOTE
                pause = LOOK if self.busy or self.mover.transfers or begin < self.alert else calm
                # At most a fifth of the time goes into looking.
                seen, due = events, begin + max(pause, 5 * (time.monotonic() - begin))
            time.sleep(TICK)


def main() -> None:
    """Entry point."""
    Service(os.uname().nodename).serve()
