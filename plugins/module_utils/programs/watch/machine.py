# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How busy a node is."""

from __future__ import annotations

import json
import os
import re
import threading
import time
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import Any

from ...engines.network import evpn, protection
from .watcher import Watcher, pause

INTERFACES = Path("/sys/class/net")
SOCKETS = Path("/proc/net/unix")
# Has the VMs in isolated networks, see roles/vm/tasks/networks.yml.
HOSTS = Path("/etc/hosts")
# The links and disks that are at fault, see programs/agent/causes.py.
CAUSES = Path("/run/cairn/causes.json")
# Has the addresses from pools, see roles/vm/tasks/addresses.yml.
POOLED = Path("/etc/cairn/addresses.json")
RULES_SECONDS = 60


def machine(watcher: Watcher, bell: threading.Event) -> None:
    """Report how busy the node is, which also shows that it's alive."""
    told, known = None, None
    while True:
        watcher.say(machine=figures())
        if told != (changed := HOSTS.stat().st_mtime):
            watcher.say(addresses=addresses(HOSTS.read_text(encoding="utf-8")))
            told = changed
        if known != (now := pooled()):
            watcher.say(pooled=now)
            known = now
        pause(bell, watcher.every)


def rules(watcher: Watcher, bell: threading.Event) -> None:
    """Report whether the rules that protect the node and its VMs hold, and EVPN. Listing them can take seconds."""
    while True:
        watcher.say(rules=protection.states(), evpn_down=evpn.sessions_down())
        pause(bell, RULES_SECONDS)


def addresses(text: str) -> dict[str, list[str]]:
    """Return the addresses of each VM in isolated networks."""
    found: dict[str, list[str]] = {}
    for block in re.findall(r"^# BEGIN cairn\.hci VMs\n(.*?)^# END", text, re.DOTALL | re.MULTILINE):
        for address, name in re.findall(r"^(\S+) (\S+)$", block, re.MULTILINE):
            found.setdefault(name, []).append(address)
    return found


def pooled() -> dict[str, dict[str, str]]:
    """Return the addresses that each VM has from pools, by interface."""
    try:
        return dict(json.loads(POOLED.read_bytes()))
    except (OSError, TypeError, ValueError):
        return {}


def figures() -> dict[str, Any]:
    """Return the counters of the processors and interfaces, and the memory."""
    with open("/proc/stat", encoding="ascii") as file:
        # user, nice, system, idle, iowait, irq, softirq, steal; guests are in user already.
        times = [int(value) for value in file.readline().split()[1:9]]
    with open("/proc/meminfo", encoding="ascii") as file:
        sizes = {line.split(":")[0]: int(line.split()[1]) * 1024 for line in file}
    return {
        "cpus": os.cpu_count(),
        "busy": sum(times) - times[3] - times[4],
        "time": sum(times),
        "memory": sizes["MemTotal"],
        "available": sizes["MemAvailable"],
        "booted": int(time.time() - time.clock_gettime(time.CLOCK_BOOTTIME)),
        "links": dict(links()),
        # The socket on which Pacemaker answers.
        "pacemaker": b"cib_ro" in SOCKETS.read_bytes(),
        "causes": causes(),
    }


def causes() -> list[Any]:
    """Return the faults that cairn-lookout sees now."""
    with suppress(OSError, ValueError):
        return [one for one in json.loads(CAUSES.read_bytes()) if one["until"] is None]
    return []


def links() -> Iterator[tuple[str, Any]]:
    """Yield the interfaces of the node, without those of VMs."""
    for path in INTERFACES.iterdir():
        if path.name == "lo" or (path / "tun_flags").exists():
            continue
        # An interface may vanish meanwhile, and one that is down has no speed.
        with suppress(OSError, ValueError):
            master = path / "master"
            found = {
                "received": int((path / "statistics/rx_bytes").read_text(encoding="ascii")),
                "sent": int((path / "statistics/tx_bytes").read_text(encoding="ascii")),
                "master": master.resolve().name if master.exists() else "",
            }
            with suppress(OSError, ValueError):
                found["speed"] = int((path / "speed").read_text(encoding="ascii"))
            yield path.name, found
