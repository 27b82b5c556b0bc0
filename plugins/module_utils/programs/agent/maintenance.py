# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep Ceph from copying a node's data to the others while it is shut down: `maintenance.py begin|end`.

It sets noout for each of its OSDs. Playbooks set that for the whole node or cluster, so neither clears the other's.
"""

from __future__ import annotations

import socket
import sys
import time
from typing import Any

from ...base.basics import FENCE, ask, ceph_client, execute, rados, say

FLAG = "noout"
# Seconds that the OSDs have to start. Ceph then treats those that are still down as lost.
STARTING = 600.0
# Seconds between two looks, and that the monitors have to answer.
LOOK, PATIENCE = 2.0, 10


def shutting_down() -> bool:
    """Whether the node is shutting down, and not only this service."""
    state = execute("systemctl", "is-system-running", capture_output=True).stdout
    return state.strip() == "stopping"


def osds_of(ceph: rados.Rados, node: str) -> tuple[list[dict[str, Any]], bool]:
    """The OSDs of a node and of its storage VM, and whether a playbook or an administrator has set the flag for it."""
    dump, tree = ask(ceph, prefix="osd dump"), ask(ceph, prefix="osd tree")["nodes"]
    own: list[int] = next((one["children"] for one in tree if (one["type"], one["name"]) == ("host", node)), [])
    flagged = FLAG in (*dump["flags_set"], *dump["crush_node_flags"].get(node, ()))
    return [osd for osd in dump["osds"] if osd["osd"] in own], flagged


def change(ceph: rados.Rados, verb: str, osds: list[dict[str, Any]]) -> None:
    """Set or unset the flag."""
    if names := [f"osd.{osd['osd']}" for osd in osds]:
        ask(ceph, prefix=f"osd {verb}-group", flags=FLAG, who=names)
        say(f"{FLAG} is {verb} for {', '.join(names)}.")


def begin(ceph: rados.Rados, node: str) -> None:
    """Set the flag for the OSDs that have data."""
    osds, flagged = osds_of(ceph, node)
    change(ceph, "set", [] if flagged else [osd for osd in osds if osd["in"]])


def end(ceph: rados.Rados, node: str, *, overdue: bool) -> bool:
    """Clear the flag of the OSDs that are back, or of all. Return whether none has it any more."""
    flagged = [osd for osd in osds_of(ceph, node)[0] if FLAG in osd["state"]]
    back = [osd for osd in flagged if osd["up"] or overdue]
    change(ceph, "unset", back)
    return back == flagged


def await_osds(node: str) -> None:
    """End the maintenance, however long the monitors are away."""
    answered = time.monotonic()
    while not shutting_down():
        try:
            with ceph_client(FENCE, PATIENCE) as ceph:
                if end(ceph, node, overdue=time.monotonic() - answered > STARTING):
                    return
        except (rados.Error, OSError) as error:
            say(f"The storage does not answer yet: {error}")
            # No OSD starts without the monitors.
            answered = time.monotonic()
        time.sleep(LOOK)


def main() -> None:
    """Entry point. A shutdown doesn't wait for monitors that are gone."""
    if sys.argv[1] == "end":
        await_osds(socket.gethostname())
    elif shutting_down():
        try:
            with ceph_client(FENCE, PATIENCE) as ceph:
                begin(ceph, socket.gethostname())
        except (rados.Error, OSError) as error:
            say(f"{FLAG} can't be set: {error}")
