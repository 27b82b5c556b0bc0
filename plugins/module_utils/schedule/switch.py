# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Switches sleeping nodes off and on.

A node shuts itself down, and reports itself back. So nobody cuts the power of a node, or takes one that is just
shutting down for awake. The others switch it on through its BMC.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import subprocess
import time
from collections.abc import Set
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from xml.etree.ElementTree import Element

from ansible_collections.cairn.hci.plugins.module_utils.command import output, run, start, wait
from ansible_collections.cairn.hci.plugins.module_utils.pacemaker import cli, sleep
from ansible_collections.cairn.hci.plugins.module_utils.pacemaker.cib import merge
from ansible_collections.cairn.hci.plugins.module_utils.resource import Change, Object, Resource, ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.schedule.need import voters

AGENT = "/usr/sbin/fence_cairn_bmc"
# Its exit status for each state of a node.
POWER = {0: "on", 2: "off"}
# Seconds that a BMC may take to switch a node on, and that the node may take to join. Then it counts as lost.
SWITCH, BOOT = 30, 900
PROCESSES = Path("/run/libvirt/qemu")
# The prefix of the IDs of constraints that keep Pacemaker from connecting to a remote node.
BANNED = "asleep-"
LATE = "It did not come back; look at its BMC."


def set_stage(name: str, stage: str, why: str = "") -> None:
    """Record that a node has reached a stage."""
    cib = cli.query()
    # Without a quorum, a change could later replace the CIB of the majority.
    if cli.is_ready(cib):
        cli.patch(cib, merge(sleep.with_stage(cib, name, stage, time.time(), why), [], [BANNED + name]))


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


def stop_connecting(cib: Element, names: Set[str]) -> None:
    """Keep Pacemaker from connecting to remote nodes that are off: each attempt could delay a failover."""
    for name in names - voters(cib):
        if cib.find(f"configuration/constraints/*[@id='{BANNED}{name}']") is None:
            ban = Element("rsc_location", id=BANNED + name, rsc=name)
            ban.append(Element("rule", id=f"rule-{BANNED}{name}", score="-INFINITY"))
            ban[0].append(Element("expression", id=f"all-{BANNED}{name}", attribute="#uname", operation="defined"))
            cli.patch(cib, merge(cib, [("constraints", ban)], ()))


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
        """Return the nodes, each with whether it is asleep."""
        out = sleep.in_stage(cli.query(), *sleep.OUT)
        return {item["name"]: {"name": item["name"], "asleep": item["name"] in out} for item in wanted or ()}

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """Plan nothing for a node that is on, or off for another reason."""
        return [Change("asleep", before=True, after=False)] if current and current["asleep"] else []

    def apply_all(self, work: list[tuple[Object | None, Object, list[Change]]]) -> None:
        """Have the schedule wake the nodes, and wait until they are in service."""
        names = {wanted["name"] for _current, wanted, _changes in work}

        def done() -> bool:
            time.sleep(2)
            cib = cli.query()
            for name in names & sleep.in_stage(cib, sleep.EMPTY, sleep.ASLEEP):
                set_stage(name, sleep.WAKING, "A playbook needed it.")
            return names.isdisjoint(sleep.in_stage(cib, *sleep.OUT))

        wait(done, BOOT + 4 * SWITCH)
        nodes = cli.nodes(cli.monitor())
        if late := sorted(name for name in names if nodes[name]["standby"] or not nodes[name]["online"]):
            raise ResourceError(f"{', '.join(late)} did not wake up; see its BMC, and 'journalctl -u cairn-schedule'.")
