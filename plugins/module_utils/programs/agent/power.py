# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Stop this node's VMs and the node itself before its UPS is empty.

upsmon starts this on each node whose UPS runs low; cluster_stop.yml starts it on all nodes, without a UPS.

* As long as the other nodes keep the quorum, they take over the VMs, and only this node is powered off.
* Otherwise everything stops. Each node shuts down its own VMs, those with the lowest priority first, and cuts the power
  of those that take too long. That needs neither a quorum nor a controller.

No lasting change is made to the cluster, so everything starts by itself when the power is back.

This must run as cairn-power.service: meanwhile, the node's service starts no VM.
"""

from __future__ import annotations

import argparse
import contextlib
import re
import socket
import threading
import time
from collections.abc import Collection, Sequence
from pathlib import Path
from xml.etree import ElementTree

from ...base.basics import answer, answer_xml, majority, pacemaker_status, say
from . import roster
from .processes import guests
from .vm import stop

# Only in Pacemaker's memory: the lowest priority of the VMs that still run on a node without mains.
ATTRIBUTE = "cairn-power"
# Less and more than any vm_priority.
LOWEST, NONE = -100_000, 100_000
PROCESSES = Path("/run/libvirt/qemu")
# For the node's service: a file for each VM that was shut down here, and one that says that everything stops.
SHUT = Path("/run/cairn/power")
EVERYTHING = Path("/run/cairn/power.everything")
# If this file has this content at the end of a shutdown, the UPS cuts its output (upsmon -K).
KILLPOWER, MAGIC = Path("/run/killpower"), "upsmon-shutdown-file"
PACEMAKER = ("pacemaker.service", "pacemaker_remote.service")
# Seconds between two looks.
LOOK = 2.0
# Seconds until a silent UPS is given up. Its driver restarts after 15 s if the USB connection was lost.
SILENCE = 30.0
# Seconds within which all nodes with the same UPS notice that it runs low, and within which they stop Pacemaker.
TOGETHER = 10.0
# Seconds that are kept for stopping Pacemaker and the nodes, and the least that VMs get.
RESERVE, LEAST = 60.0, 30.0


# -- the UPSs of this node


def statuses(upses: Collection[str]) -> list[set[str]]:
    """Return the status of each UPS, such as {"OB", "LB"}; an empty one if it doesn't answer."""
    return [set(answer("upsc", ups, "ups.status", seconds=3).split()) for ups in upses]


def on_line(upses: Collection[str]) -> bool:
    """Whether any UPS has mains. One that calibrates itself has some, too, although it runs on battery."""
    return any(status & {"OL", "CAL"} and "FSD" not in status for status in statuses(upses))


def run_low(upses: Collection[str]) -> bool:
    """Whether all UPSs run low or are silent.

    upsmon also takes a UPS for dead that was on battery or calibrated itself when its USB connection was lost.
    """
    end = time.monotonic() + SILENCE
    while not any(found := statuses(upses)) and time.monotonic() < end:
        time.sleep(LOOK)
    return all(not one or "FSD" in one or ("LB" in one and not one & {"OL", "CAL"}) for one in found)


def seconds_left(upses: Collection[str], most: float) -> float:
    """Return how long the UPSs last by their own estimate, but at most `most` seconds."""
    found = [answer("upsc", ups, "battery.runtime", seconds=3).strip() for ups in upses]
    return min(most, max((float(one) for one in found if re.fullmatch(r"\d+(\.\d+)?", one)), default=most))


# -- the cluster


def tell(priority: int) -> None:
    """Tell the other nodes that this one has no mains, and the lowest priority of the VMs that still run here."""
    answer("attrd_updater", "--name", ATTRIBUTE, "--private", "--update", str(priority))


def told() -> dict[str, int]:
    """Return what the nodes without mains have told; Pacemaker forgets a node that leaves."""
    shown = answer_xml("attrd_updater", "--name", ATTRIBUTE, "--query", "--all", "--output-as=xml")
    return {one.get("host", ""): int(one.get("value", "")) for one in shown.iterfind("attribute") if one.get("value")}


def suffices(shown: ElementTree.Element, without: Collection[str]) -> bool:
    """Whether the cluster, as crm_mon shows it, keeps its quorum without these nodes."""
    members = shown.findall("nodes/node[@type='member']")
    there = {one.get("name") for one in members if one.get("online") == "true" and one.get("shutdown") != "true"}
    return len(there - set(without)) >= majority(len(members))


def priorities() -> dict[str, int]:
    """Return vm_priority of this node's highly available VMs."""
    return {name: entry.priority for name, entry in roster.entries().items()}


def held(node: str, seconds: float) -> str:
    """Return a constraint that gives a node's VMs to no other for a while. It has no effect if the clock is reset."""
    ident = f"cairn-power-{node}"
    begin, end = (
        time.strftime("%Y-%m-%d %H:%M:%SZ", time.gmtime(time.time() + offset)) for offset in (-TOGETHER, seconds)
    )
    return (
        f'<rsc_location id="{ident}" rsc-pattern="^vms-{node.replace(".", "[.]")}$">'
        f'<rule id="{ident}-rule" score="-INFINITY" boolean-op="and">'
        f'<expression id="{ident}-node" attribute="#uname" operation="ne" value="{node}"/>'
        f'<date_expression id="{ident}-time" operation="in_range" start="{begin}" end="{end}"/></rule></rsc_location>'
    )


def hold(seconds: float) -> None:
    """Have Pacemaker leave this node's VMs with it for a while. This needs no quorum."""
    change = ("cibadmin", "--modify", "--allow-create", "--force", "--scope", "constraints")
    answer(*change, "--xml-text", held(socket.gethostname(), seconds))


# -- what happens


def power_off(upses: Collection[str]) -> None:
    """Power the node off, and have its UPS cut its output."""
    if upses:
        with contextlib.suppress(OSError):
            KILLPOWER.write_text(MAGIC, encoding="ascii")
    answer("systemctl", "--no-block", "poweroff")


def resume(names: Collection[str]) -> None:
    """Start the VMs that were shut down, and watch the UPS again: the mains are back."""
    say("The power is back.")
    EVERYTHING.unlink(missing_ok=True)
    for name in (ATTRIBUTE, "standby"):
        answer("attrd_updater", "--name", name, "--delete")
    if names:
        # VMs that belong to this node.
        answer("systemctl", "--no-block", "restart", "cairn-guests.service")
    answer("systemctl", "--no-block", "restart", "nut-monitor.service")


def hand_over(upses: Collection[str], end: float) -> bool:
    """Have the other nodes take over the VMs, and power this one off; return False as soon as they lack a quorum."""
    own, begin, empty = socket.gethostname(), time.monotonic(), False
    while time.monotonic() < end:
        if on_line(upses):
            resume(())
            return True
        tell(NONE if empty else LOWEST)
        without, shown = told(), pacemaker_status()
        if not suffices(shown, {own, *without}):
            return False
        # The first one that is off may have the UPS cut the power of the others, so they wait for each other.
        if empty and min(without.values(), default=NONE) == NONE:
            break
        if time.monotonic() > begin + TOGETHER:
            # Until this node restarts.
            answer("attrd_updater", "--name", "standby", "--update", "on")
            empty = shown.find(f"nodes/node[@name='{own}'][@resources_running='0']") is not None
        time.sleep(LOOK)
    say("The other nodes take over; this one is powered off.")
    # What is still here moves while the node shuts down, or starts elsewhere when the UPS is empty.
    power_off(upses)
    return True


def processes() -> dict[int, str]:
    """Return the processes of this node's VMs with disks in Ceph, and their names. The others need no storage."""
    there, found = set(guests()), {}
    for path in PROCESSES.glob("*.pid"):
        with contextlib.suppress(OSError, ValueError):
            found[int(path.read_text(encoding="ascii"))] = path.stem
    return {process: name for process, name in found.items() if process in there}


def turn(levels: Sequence[int], lowest: int, elapsed: float, seconds: float) -> int:
    """Return the priority up to which VMs shut down now.

    That is the lowest that still runs on any node. VMs that take long hold up nobody: after half of the time, all have
    been asked.
    """
    place = int(2 * len(levels) * elapsed / seconds)
    return max(lowest, levels[min(place, len(levels) - 1)])


def shut_down(upses: Collection[str], end: float) -> set[str]:
    """Shut down this node's VMs, and return their names. When the mains are back, the rest keep running."""
    begin, order, asked = time.monotonic(), priorities(), dict[int, str]()
    levels = sorted({0, *order.values()})
    SHUT.mkdir(parents=True, exist_ok=True)
    EVERYTHING.touch()
    # A node without VMs waits for the others to begin.
    while (running := processes()) or time.monotonic() < begin + TOGETHER:
        back = on_line(upses)
        if (back and not asked.keys() & running.keys()) or time.monotonic() > end + TOGETHER:
            break
        lowest = min((order.get(name, 0) for name in running.values()), default=NONE)
        tell(lowest)
        elapsed = time.monotonic() - begin
        # At first, a node with less important VMs may not have begun yet.
        now = turn(levels, LOWEST if elapsed < TOGETHER else min([lowest, *told().values()]), elapsed, end - begin)
        for process, name in running.items():
            if not back and process not in asked and order.get(name, 0) <= now:
                say(f"Shutting down {name}.")
                asked[process] = name
                (SHUT / name).touch()
                threading.Thread(target=stop, args=(name, process, end), daemon=True).start()
        time.sleep(LOOK)
    return set(asked.values())


def await_others(upses: Collection[str], end: float) -> None:
    """Wait until the VMs of the other nodes are off, because they need this node's disks, or the mains are back."""
    tell(NONE)
    while min(told().values(), default=NONE) < NONE and time.monotonic() < end and not on_line(upses):
        time.sleep(LOOK)


def switch_off(upses: Collection[str]) -> None:
    """Stop Pacemaker, then the node, together with the other nodes. Restart it if the mains are back by now."""
    say("Stopping Pacemaker.")
    hold(RESERVE)
    answer("systemctl", "stop", *PACEMAKER, seconds=RESERVE / 2)
    answer("systemctl", "kill", "--signal=KILL", *PACEMAKER)
    # A watchdog resets a node that loses the quorum while its Pacemaker still runs.
    time.sleep(TOGETHER)
    if on_line(upses):
        answer("systemctl", "--no-block", "reboot")
    else:
        power_off(upses)


def main() -> int:
    """Entry point."""
    parser = argparse.ArgumentParser(description=(__doc__ or "").partition("\n")[0])
    parser.add_argument(
        "--ups", action="append", default=[], help="a UPS of this node, such as ups@localhost; without, all nodes stop"
    )
    parser.add_argument("--seconds", type=float, default=300, help="when the node must be off")
    options = parser.parse_args()
    begin = time.monotonic()
    if options.ups and not run_low(options.ups):
        resume(())
        return 0
    end = begin + max(seconds_left(options.ups, options.seconds) - RESERVE, LEAST)
    if options.ups and hand_over(options.ups, end):
        return 0
    say("Everything stops.")
    end = max(end, time.monotonic() + LEAST)
    names = shut_down(options.ups, end)
    await_others(options.ups, end)
    if on_line(options.ups):
        resume(names)
    else:
        switch_off(options.ups)
    return 0
