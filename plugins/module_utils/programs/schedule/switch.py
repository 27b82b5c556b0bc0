# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Switches sleeping nodes off and on.

A node shuts itself down, and reports itself back. So nobody cuts the power of a node, or takes one that is just
shutting down for awake. The others switch it on through its BMC.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import socket
import subprocess
import time
from collections.abc import Set
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from datetime import datetime
from itertools import compress
from pathlib import Path
from xml.etree.ElementTree import Element, SubElement

from ...base.command import CommandFailed, output, run, start, wait
from ...base.hours import open_since
from ...base.resource import Change, Object, Resource, ResourceError, differences
from ...cluster.pacemaker import cli, sleep
from ...cluster.pacemaker.cib import ident, merge

AGENT = "/usr/sbin/fence_cairn_bmc"
# Its exit status for each state of a node.
POWER = {0: "on", 2: "off"}
# Why a node is not back, by the state that its BMC reports.
WHY_LATE = {
    None: "its BMC does not answer; check the BMC's network and the login in ha_bmc, or switch the node on by hand",
    "off": "its BMC does not switch it on; check the power supply and the BMC's event log",
    "on": "it is on, but not back in service; see its console, and 'journalctl -u cairn-schedule' there",
}
# Seconds that a BMC may take to switch a node on, and that the node may take to join. Then it counts as lost.
SWITCH, BOOT = 30, 900
PROCESSES = Path("/run/libvirt/qemu")
# The prefix of the IDs of constraints that keep Pacemaker from connecting to a remote node.
BANNED = "cairn-asleep-"
REMOTE_PORT = 3121


def set_stage(name: str, stage: str, why: str = "") -> None:
    """Record that a node has reached a stage."""
    cib = cli.query()
    # Without a quorum, a change could later replace the CIB of the majority.
    if cli.is_ready(cib):
        cli.patch(cib, sleep.with_stage(cib, name, stage, time.time(), why))


def run_agent(cib: Element, name: str, action: str) -> str | None:
    """Run the fence agent of a node's BMC, which has its own timeout. For `status`, return on, off, or None."""
    pairs = cib.findall(f"configuration/resources/primitive[@id='fence-bmc-{name}']/instance_attributes/nvpair")
    lines = [f"{pair.get('name')}={pair.get('value')}" for pair in pairs]
    with start(AGENT, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL) as agent:
        agent.communicate("\n".join([*lines, f"plug={name}", f"action={action}"]))
    return POWER.get(agent.returncode)


def switch_on(cib: Element, names: Set[str]) -> None:
    """Switch those of these nodes on that are off."""

    def press(name: str) -> None:
        if run_agent(cib, name, "status") == "off":
            run_agent(cib, name, "on")
            # The agent works in the background, where it ends with this service.
            wait(lambda: run_agent(cib, name, "status") == "on", SWITCH)

    with ThreadPoolExecutor() as pool:
        list(pool.map(press, names))


def ban_connections(cib: Element, shown: Element) -> None:
    """Keep Pacemaker from connecting to remote nodes that are off or boot: each attempt could delay a failover."""

    def is_off(name: str) -> bool:
        server = cib.find(f"configuration/resources/primitive[@id='{name}']/*/nvpair[@name='server']")
        if server is None or cli.nodes(shown)[name]["online"]:
            return False
        with suppress(OSError), socket.create_connection((server.get("value"), REMOTE_PORT), timeout=1):
            return False
        return True

    names, bans = sorted(sleep.in_stage(cib, *sleep.OUT)), []
    with ThreadPoolExecutor() as pool:
        for name in compress(names, pool.map(is_off, names)):
            ban = Element("rsc_location", id=BANNED + name, rsc=name)
            rule = SubElement(ban, "rule", id=ident("asleep.rule", name), score="-INFINITY")
            SubElement(rule, "expression", id=ident("asleep.all", name), attribute="#uname", operation="defined")
            bans.append(("constraints", ban))
    there = {
        one.get("id", "") for one in cib.iterfind("configuration/constraints/*") if one.get("id", "").startswith(BANNED)
    }
    if cli.is_ready(cib) and there != {ban.get("id") for _section, ban in bans}:
        cli.patch(cib, merge(cib, bans, there))


def fall_asleep(name: str) -> None:
    """Shut this node down, as soon as it has nothing left to do."""
    units = ("systemctl", "list-units", "--plain", "--no-legend", "--type=service")
    # In case preflight has not seen it.
    if run(*units, "--state=active,activating", "ceph-osd@*", "ceph-mon@*"):
        set_stage(name, sleep.WOKEN, "It runs a part of Ceph.")
        return
    jobs = run(*units, "--state=activating", "cairn-backup*", "cairn-restore*", "cairn-snapshots*", "apt-*")
    if not jobs and all(one.stem == "driver" for one in PROCESSES.glob("*.pid")):
        set_stage(name, sleep.ASLEEP)
        # This process may not live to see the answer.
        output("systemctl", "--no-block", "poweroff")


class AwakeNodes(Resource):
    """Nodes that a run needs, whatever their hours are."""

    plural = "nodes"

    def open(self) -> None:
        """Wait until the cluster is ready."""
        cli.wait_ready(self.params["timeout"])

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the nodes, each with whether it is asleep, may still go to sleep now, or has not come back."""
        known, now, found = sleep.sleepers(cli.query()), datetime.now().astimezone(), {}
        for name in (item["name"] for item in wanted or ()):
            one = known.get(name, sleep.Sleeper([]))
            opened, late = open_since(one.hours, now), one.stage == sleep.LATE
            due = bool(opened) and not late and (one.since < opened or one.stage == sleep.NEEDED)
            found[name] = {"name": name, "asleep": one.stage in sleep.OUT, "due": due, "late": late}
        return found

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """Plan nothing for a node that stays on anyway, or is off for another reason."""
        return differences(current, {"asleep": False, "due": False}) if current else []

    def apply_all(self, work: list[tuple[Object | None, Object, list[Change]]]) -> None:
        """Switch the nodes on, and wait until they are in service."""
        everyone, why = {wanted["name"] for _current, wanted, _changes in work}, "A playbook needed it."
        names = everyone & sleep.in_stage(cli.query(), *sleep.OUT)
        for name in everyone - names:
            set_stage(name, sleep.AWAKE, why)

        def done() -> bool:
            cib = cli.query()
            # The timer may be making the same change.
            with suppress(CommandFailed):
                for name in names & sleep.in_stage(cib, sleep.EMPTY, sleep.ASLEEP):
                    set_stage(name, sleep.WAKING, why)
                ban_connections(cli.query(), cli.monitor())
            out = names & sleep.in_stage(cib, *sleep.OUT)
            switch_on(cib, out)
            time.sleep(10 if out else 0)
            return not out

        wait(done, BOOT + 4 * SWITCH)
        nodes = cli.nodes(cli.monitor())
        if late := sorted(name for name in names if nodes[name]["standby"] or not nodes[name]["online"]):
            cib = cli.query()
            reasons = (f"{name} did not wake up: {WHY_LATE[run_agent(cib, name, 'status')]}." for name in late)
            raise ResourceError("\n".join(reasons))
