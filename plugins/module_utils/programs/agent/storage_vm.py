# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep this node's storage VM running, stop it, or stop all other guests first."""

from __future__ import annotations

import argparse
import os
import select
import time
from contextlib import suppress
from pathlib import Path
from xml.etree import ElementTree as ET

from ...base.basics import libvirt, say
from .processes import halted
from .systemd import notify
from .vm import revive, wake

# Seconds to wait at boot for the bridges and disk controllers.
PATIENCE = 60
# Seconds until a guest is asked again to shut down, because it ignores that while it boots.
AGAIN = 10
DEVICES = Path("/sys/bus/pci/devices")
# Where libvirt writes the PID and the status of each guest.
PROCESSES = Path("/run/libvirt/qemu")
# The same as for OSDs on nodes: rather lose one guest than what all guests need.
OOM_SCORE_ADJUST = "-900"
MONITOR_SECONDS = 5


def start(connection: libvirt.virConnect, name: str) -> bool:
    """Start the storage VM, and return whether it runs."""
    deadline, said = time.monotonic() + PATIENCE, ""
    domain = connection.lookupByName(name)
    while not domain.isActive():
        try:
            domain.create()
        except libvirt.libvirtError as error:
            if said != str(error):
                said = str(error)
                say(f"{name} can't be started: {said}")
            if time.monotonic() > deadline and not drop_dead_devices(domain):
                return False
            time.sleep(1)
    return True


def drop_dead_devices(domain: libvirt.virDomain) -> bool:
    """Remove PCI devices that are missing or not reserved, so that the VM can start. Return whether any were."""
    dead, configured = [], ET.fromstring(domain.XMLDesc(libvirt.VIR_DOMAIN_XML_INACTIVE))
    for device in configured.iterfind("devices/hostdev[@type='pci']"):
        place = next(device.iterfind("source/address"))
        numbers = [int(place.get(part, "0"), 16) for part in ("domain", "bus", "slot", "function")]
        address = "{:04x}:{:02x}:{:02x}.{:x}".format(*numbers)
        # If another card is in the slot, the node's own driver keeps it.
        if os.path.basename(os.path.realpath(DEVICES / address / "driver")) != "vfio-pci":
            dead.append(address)
            domain.detachDeviceFlags(ET.tostring(device, "unicode"), libvirt.VIR_DOMAIN_AFFECT_CONFIG)
    if dead:
        say(f"{domain.name()} is started without {', '.join(dead)}: missing, or replaced by another card")
    return bool(dead)


def watch(name: str) -> None:
    """Notify systemd that the storage VM runs, and wait until it ends. One with an internal error is ended."""
    process = int((PROCESSES / f"{name}.pid").read_text())
    handle = os.pidfd_open(process)
    try:
        Path(f"/proc/{process}/oom_score_adj").write_text(OOM_SCORE_ADJUST)
    except OSError as error:
        say(f"{name} isn't protected when memory runs out: {error}")
    notify("READY=1")
    # Readable when the process ends (pidfd_open(2)), even if libvirt restarts in the meantime.
    while not select.select([handle], [], [], MONITOR_SECONDS)[0]:
        if halted(PROCESSES / f"{name}.xml"):
            with suppress(OSError):
                revive(name, process)
    os.close(handle)
    say(f"{name} has ended")


def running(connection: libvirt.virConnect) -> dict[str, libvirt.virDomain]:
    """The running guests, by name."""
    return {one.name(): one for one in connection.listAllDomains(libvirt.VIR_CONNECT_LIST_DOMAINS_ACTIVE)}


def stop(connection: libvirt.virConnect, chosen: set[str], seconds: float) -> bool:
    """Shut down these guests in parallel. Return whether all have stopped in time."""
    began = asked = time.monotonic() - AGAIN
    while left := {name: domain for name, domain in running(connection).items() if name in chosen}:
        now = time.monotonic()
        if now - began > seconds + AGAIN:
            say(f"Not shut down within {seconds:g} s: {', '.join(left)}")
            return False
        if now - asked >= AGAIN:
            asked = now
            for name, domain in left.items():
                try:
                    wake(domain)
                    domain.shutdown()
                except libvirt.libvirtError as error:
                    say(f"{name}: {error}")
        time.sleep(0.5)
    return True


def main() -> int:
    """Entry point. Exit with 1 after a failure."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("action", choices=["keep", "stop", "stop-others"])
    parser.add_argument("name", help="the storage VM")
    parser.add_argument("--timeout", type=float, default=120, help="seconds for a clean shutdown")
    given = parser.parse_args()
    libvirt.registerErrorHandler(lambda _context, _error: None, None)
    with libvirt.open("qemu:///system") as connection:
        if given.action != "keep":
            others = running(connection).keys() - {given.name}
            return 0 if stop(connection, {given.name} if given.action == "stop" else set(others), given.timeout) else 1
        started = start(connection, given.name)
    if started:
        watch(given.name)
    # Exit with an error, so that systemd restarts it.
    return 1
