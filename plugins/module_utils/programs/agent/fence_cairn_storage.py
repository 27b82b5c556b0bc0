# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fence agent: cut a node off from the storage.

`off` blocklists all Ceph clients of the node, so that nothing that still runs there can write to a disk. It also marks
the node's OSDs dead, so that I/O continues without waiting for Ceph's grace period of 20 s. The node lifts its fence
itself, after it has ended all old guests (unfence.py).

The blocklist is final, but OSDs return by themselves. So while a silent node has time to come back (silence.py), only
its OSDs are marked dead. guard.py does that, because it hears of the loss first.

The monitors can do neither while the lost node's monitor is in their quorum, so guard.py triggers an election as soon
as Corosync loses a node.

Without Ceph, `off` only marks the node in etcd (etcd_mark.py), and its BMC or watchdog has to follow.

The API: https://github.com/ClusterLabs/fence-agents/blob/main/doc/FenceAgentAPI.md
"""

from __future__ import annotations

import sys
from collections.abc import Collection

from ...base.basics import external_settings, say, settings
from .mark import marks
from .silence import Suspect

# Seconds that the monitors may take, because they may have lost their leader together with the node.
PATIENCE = 15
METADATA = """<?xml version="1.0" ?>
<resource-agent name="fence_cairn_storage" shortdesc="Cuts a node off from Ceph">
<longdesc>Blocklists the Ceph clients of a node and marks its OSDs dead. The node lifts
the fence when it is back.</longdesc>
<parameters>
<parameter name="action" unique="0" required="1"><content type="string" default="off"/>
<shortdesc lang="en">Fencing action</shortdesc></parameter>
<parameter name="port" unique="0" required="1" deprecated="1"><content type="string"/>
<shortdesc lang="en">Name of the node</shortdesc></parameter>
<parameter name="plug" unique="0" required="1" obsoletes="port"><content type="string"/>
<shortdesc lang="en">Name of the node</shortdesc></parameter>
<parameter name="patience" unique="0" required="0"><content type="string" default="0"/>
<shortdesc lang="en">Seconds that a node with power has to return, after Corosync has lost it</shortdesc></parameter>
</parameters>
<actions>
<action name="off"/>
<action name="reboot"/>
<action name="status"/>
<action name="list"/>
<action name="monitor"/>
<action name="metadata"/>
<action name="validate-all"/>
</actions>
</resource-agent>"""


def options() -> dict[str, str]:
    """Read the options that Pacemaker passes on standard input, one `name=value` per line."""
    pairs = (line.strip().partition("=") for line in sys.stdin)
    return {name: value for name, equals, value in pairs if equals and not name.startswith("#")}


def bypass(nodes: Collection[str]) -> None:
    """Mark the OSDs of silent nodes dead, even if they are back already: TCP would take seconds to notice that."""
    if nodes and not external_settings():
        known = settings()["nodes"]
        addresses = [address for node in nodes for address in known[node]["osds"]]
        with marks(PATIENCE) as fences:
            fences.give_up(addresses)


def fence(node: str, patience: float, *, alone: bool) -> None:
    """Cut a node off, unless it comes back in time. `alone` says that no other device follows in this level."""
    own = settings()["nodes"][node]
    osds = [] if external_settings() else own["osds"]
    # The BMC is asked while the monitors elect.
    suspect = None if alone else Suspect(node, patience)
    with marks(PATIENCE) as fences:
        # Then an earlier attempt has decided, and the node's guests are lost anyway.
        marked = fences.marked(own["storage"])
        if marked and alone:
            # VMs wait for this, right after the level with the BMC. A second mark would take the monitors a round.
            fences.give_up(osds)
            return
        suspect = suspect or Suspect(node, patience)
        if not marked:
            # The level without the BMC leaves the waiting to the next attempt, which can also switch the node off.
            suspect.wait(patient=not (alone and suspect.power.known))
        fences.mark(own["storage"], osds)
        suspect.advise()


def act(action: str, node: str, patience: float) -> int:
    """Carry out an action. There is no `on`, because only the node itself knows when its old guests have ended."""
    if action in {"off", "reboot"}:
        # Pacemaker turns `reboot` into `off` for a level with several devices (op_phase_off in its fenced_remote.c).
        fence(node, patience, alone=action == "reboot")
        return 0
    with marks(PATIENCE) as fences:
        # For the other actions, it is enough that the key lets this node connect.
        off = action == "status" and fences.marked(settings()["nodes"][node]["storage"])
    return 2 if off else 0


def main() -> int:
    """Entry point. Exit with 2 for the status `off`, and with 1 after a failure."""
    if "metadata" in sys.argv[1:] or sys.argv[1:3] == ["-o", "metadata"]:
        say(METADATA)
        return 0
    given = options()
    action, node = given.get("action", "reboot"), given.get("plug") or given.get("port", "")
    if action == "metadata":
        say(METADATA)
        return 0
    if action in {"list", "validate-all"}:
        return 0
    if not node and action != "monitor":
        say("no node given; set the option plug", problem=True)
        return 1
    try:
        return act(action, node, float(given.get("patience", "0")))
    except (OSError, KeyError) as error:
        say(f"{action} {node}: {error}", problem=True)
        # If the storage is away, restarting this fence device would not help.
        away = isinstance(error, TimeoutError)
        return int(action != "monitor" or not away)
