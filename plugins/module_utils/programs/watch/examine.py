# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Answers one question of the manager about this node, whose answer costs too much to be watched all the time."""

from __future__ import annotations

import json
import os
import sys
from collections.abc import Callable, Iterable
from pathlib import Path

from ...base.basics import say
from ...base.command import run
from ...base.resource import Object, ResourceError
from ...engines.disk.lsblk import sysfs_attribute
from ...engines.node import system
from ...engines.node.outdated import outdated
from ...engines.node.updates import waiting_updates
from .drives import drives
from .journal import journal

DMI = Path("/sys/class/dmi/id")
INTERFACES = Path("/sys/class/net")
# `apt update` downloads into the second, and moves what is new to the first.
LISTS = (Path("/var/lib/apt/lists"), Path("/var/lib/apt/lists/partial"))
# The kinds of interfaces that connect a node, not a VM. A network card has none, and a container has veth instead.
KINDS = {"": "port", "veth": "port", "bond": "bond", "vlan": "vlan", "bridge": "bridge", "vxlan": "vxlan"}
MEGABIT = 125_000  # bytes


def server() -> Object:
    """Return what kind of machine this is. A container would see the firmware of its host."""
    found = system.system()
    names = {"vendor": "sys_vendor", "model": "product_name", "serial": "product_serial", "firmware": "bios_version"}
    board = {} if found["container"] else {name: sysfs_attribute(DMI, file) for name, file in names.items()}
    return board | {"system": found["distribution_name"], "kernel": found["kernel"], "container": found["container"]}


def ports(links: Iterable[Object], folder: Path = INTERFACES) -> list[Object]:
    """Return the interfaces among those of `ip -json -details -statistics address`."""
    own = [one for one in links if one.get("link_type") in ("ether", "infiniband")]
    return [port(one, folder) for one in own if one.get("linkinfo", {}).get("info_kind", "") in KINDS]


def port(link: Object, folder: Path) -> Object:
    """Describe one interface."""
    info, flags, counters = link.get("linkinfo", {}), link.get("flags", []), link.get("stats64", {})
    kind, data = KINDS[info.get("info_kind", "")], info.get("info_data", {})
    # Without a link, it is -1 or can't be read. That of a bridge is made up.
    speed = sysfs_attribute(folder / link["ifname"], "speed") if kind in ("port", "bond") else ""
    return {
        "name": link["ifname"],
        "kind": kind,
        "state": "off" if "UP" not in flags else "up" if "LOWER_UP" in flags else "no link",
        "speed": int(speed) * MEGABIT if speed.isdecimal() and int(speed) else None,
        "mtu": link["mtu"],
        # In a bond, all have the same address.
        "mac": link.get("permaddr") or link.get("address", ""),
        "master": link.get("master", ""),
        "parent": (link.get("link") or "") if kind == "vlan" else "",
        "vlan": data.get("id") if kind == "vlan" else None,
        "mode": data.get("mode", "") if kind == "bond" else "",
        "standby": info.get("info_slave_kind") == "bond" and info.get("info_slave_data", {}).get("state") == "BACKUP",
        "addresses": [
            f"{one['local']}/{one['prefixlen']}" for one in link.get("addr_info", []) if one.get("scope") == "global"
        ],
        "errors": sum(counters.get(way, {}).get("errors", 0) for way in ("rx", "tx")),
    }


def interfaces() -> list[Object]:
    """Return the interfaces that connect this node."""
    return ports(json.loads(run("ip", "-json", "-details", "-statistics", "address", seconds=10)))


def hardware(osds: list[int]) -> Object:
    """Return the server with its disks and interfaces."""
    return {"server": server(), "drives": drives(osds), "ports": interfaces()}


def updates() -> Object:
    """Return what waits for an update, a restart or a reboot, without asking the package sources."""
    checked = max((path.stat().st_mtime for path in LISTS if path.exists()), default=None)
    return {"packages": waiting_updates(), "checked": checked, **outdated(os.uname().release)}


QUESTIONS: dict[str, Callable[..., Object]] = {"hardware": hardware, "updates": updates, "journal": journal}


def answer(question: str, arguments: Object) -> Object:
    """Return the `answer`, or the `error`. apt's binding raises SystemError."""
    try:
        return {"answer": QUESTIONS[question](**arguments)}
    except (ResourceError, ImportError, OSError, SystemError, ValueError) as error:
        return {"error": str(error)}


if __name__ == "__main__":
    os.nice(10)
    say(json.dumps(answer(sys.argv[-2], json.loads(sys.argv[-1]))))
    # Without waiting for a disk that hangs.
    os._exit(0)
