# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a node has of Corosync and Pacemaker, and the watchdogs that could fence it.

Private to the collection.
"""

from __future__ import annotations

import json
import os
import re
from contextlib import suppress
from pathlib import Path
from xml.etree import ElementTree as ET

from ...base.basics import pacemaker_status
from ...base.command import output
from ...base.resource import Object
from ...engines.node import causes
from ...engines.node.system import read_text, softdog, watchdogs
from . import sleep
from .cib import BMC, CLUSTER_CONSTRAINTS, FORMER_CONSTRAINTS, FORMER_TEMPLATE, vm_of

ROOT = Path("/")
# The cluster's name in the configuration that Debian's package installs.
DEBIAN = "debian"
# In the order in which they start. A remote node has the last one instead of Corosync and Pacemaker.
SERVICES = ("corosync.service", "cairn-guard.service", "pacemaker.service", "pacemaker_remote.service")
UNITS = ("usr/lib/systemd/system", "etc/systemd/system")
# The limit of ha_watchdog_timeout.
LONGEST_WATCHDOG_SECONDS = 300
CIB = "var/lib/pacemaker/cib/cib.xml"
# What takes the place of a constraint on a VM.
INSTEAD = {
    "rsc_location": "vm_nodes or vm_prefer",
    "rsc_colocation": "vm_apart or vm_together",
    "rsc_order": "vm_start_after",
}


def corosync_nodes(text: str) -> dict[str, dict[str, str]]:
    """Return the nodes in a corosync.conf with their options; none for the one that Debian's package installs."""
    if re.search(rf"^\s*cluster_name:\s*{DEBIAN}\s*$", text, re.MULTILINE):
        return {}
    blocks = re.findall(r"^\s*node\s*\{([^}]*)\}", text, re.MULTILINE)
    pairs = [dict(re.findall(r"^\s*(\w+):\s*(\S+)", block, re.MULTILINE)) for block in blocks]
    return {pair["name"]: pair for pair in pairs if {"name", "nodeid"} <= pair.keys()}


def corosync(text: str) -> dict[str, int]:
    """Return the IDs of the nodes in a corosync.conf."""
    return {name: int(options["nodeid"]) for name, options in corosync_nodes(text).items()}


def corosync_links(text: str) -> dict[str, list[str]]:
    """Return the addresses of the nodes in a corosync.conf, link by link."""
    return {
        name: [options[key] for key in sorted(options) if key.startswith("ring")]
        for name, options in corosync_nodes(text).items()
    }


def settings(root: Path) -> Object:
    """Return what the role ha has written for the agents: the pool of the VMs, and each node."""
    text = read_text(root / "usr/local/lib/cairn/ha.json")
    return json.loads(text) if text else {}


def _status(root: Path) -> ET.Element:
    """Return what crm_mon shows on a member; an empty element on other nodes."""
    return pacemaker_status() if alive("run/corosync.pid", root) else ET.Element("none")


def peers(shown: ET.Element) -> Object:
    """Return all nodes as Pacemaker sees them: whether each is online or drained, and its permanent attributes."""
    attributes = {
        node.get("name"): {one.get("name"): one.get("value") for one in node.iterfind("attribute")}
        for node in shown.iterfind("node_attributes/node")
    }
    online = {node.get("name", ""): node.get("online") == "true" for node in shown.iterfind("nodes/node")}
    found: Object = {name: {"online": there, "attributes": attributes.get(name, {})} for name, there in online.items()}
    for node in shown.iterfind("nodes/node[@online='true'][@standby='true']"):
        found[node.get("name", "")]["drained"] = True
    # crm_mon leaves out the attributes of nodes that are offline.
    if shown.find("nodes/node[@online='false'][@standby='true']") is not None:
        for name in sleep.in_stage(ET.fromstring(output("cibadmin", "--query") or "<none/>"), *sleep.OUT):
            found[name]["asleep"] = True
    return found


def alive(pid: str, root: Path) -> bool:
    """Whether the process in a PID file is running."""
    process = read_text(root / pid).strip()
    return bool(process) and (root / "proc" / process).exists()


def sbd(root: Path) -> int | None:
    """Return the seconds after which the watchdog resets this node; None if no daemon feeds it.

    The kernel knows, for the device that sbd has open. The configuration file of sbd applies only from its next start
    on, and its environment can't be read, because sbd overwrites it with its process title.
    """
    process = read_text(root / "run/sbd.pid").strip()
    for entry in root.glob(f"proc/{process}/fd/*") if process else ():
        try:
            device = os.readlink(entry)
        except OSError:  # closed meanwhile
            continue
        if device.startswith("/dev/watchdog"):
            # The name without a number is an old alias of the first device.
            name = "watchdog0" if device == "/dev/watchdog" else os.path.basename(device)
            seconds = read_text(root / "sys/class/watchdog" / name / "timeout").strip()
            return int(seconds) if seconds else configured_timeout(root)
    return None


def configured_timeout(root: Path) -> int:
    """Return the timeout of a running sbd if the kernel doesn't show it; after a change of its file, the worst."""
    file = root / "etc/default/sbd"
    found = re.search(r"^SBD_WATCHDOG_TIMEOUT=(\d+)$", read_text(file), re.MULTILINE)
    in_effect = found and file.stat().st_mtime <= (root / "run/sbd.pid").stat().st_mtime
    return int(found[1]) if found and in_effect else LONGEST_WATCHDOG_SECONDS


def remote_runs(root: Path) -> bool:
    """Whether the daemon of a remote node is running; the kernel cuts process names off after 15 characters."""
    return any(read_text(path).strip() == "pacemaker-remot" for path in root.glob("proc/[0-9]*/comm"))


def redfish_devices(root: Path) -> dict[str, dict[str, str]]:
    """Return the parameters of each node's fence device for Redfish, from the CIB on disk: Pacemaker may be stopped."""
    text = read_text(root / CIB)
    if 'value="redfish"' not in text:
        return {}
    found = {
        one.get("id", "").removeprefix(BMC): {
            pair.get("name", ""): pair.get("value", "") for pair in one.iterfind("instance_attributes/nvpair")
        }
        for one in ET.fromstring(text).iterfind("configuration/resources/primitive[@type='fence_cairn_bmc']")
    }
    return {name: device for name, device in found.items() if device.get("protocol") == "redfish"}


def foreign_constraints(cib: ET.Element) -> list[str]:
    """Return a sentence for each element of somebody's own that refers to the VMs of a release 1.x. Pure."""
    resources = cib.iterfind("configuration/resources//primitive")
    vms = {
        one.get("id", "")
        for one in resources
        if one.get("provider") == "cairn" or one.get("template") == FORMER_TEMPLATE
    }
    vms = set(filter(vm_of, vms))
    nested = [one for one in cib.iterfind("configuration/resources/*") if one.tag not in ("primitive", "template")]
    found = []
    for one in (*cib.iterfind("configuration/constraints/*"), *cib.iterfind("configuration/tags/*"), *nested):
        values = {value for part in one.iter() for value in part.attrib.values()}
        named = vms if FORMER_TEMPLATE in values else vms & values
        if pattern := one.get("rsc-pattern", ""):
            with suppress(re.error):
                named = {vm for vm in vms if bool(re.search(pattern.removeprefix("!"), vm)) != pattern.startswith("!")}
        if named and not (name := one.get("id", "")).startswith((*FORMER_CONSTRAINTS, *CLUSTER_CONSTRAINTS)):
            instead = f"say it with {INSTEAD[one.tag]}" if one.tag in INSTEAD else "take the VMs out of it"
            found.append(
                f"{name} in Pacemaker refers to {', '.join(sorted(named)[:3])}, but VMs are no longer resources of "
                f"Pacemaker; {instead}, or delete it: cibadmin --delete --xml-text '<{one.tag} id=\"{name}\"/>'"
            )
    return found


def report(root: Path = ROOT) -> Object:
    """Return the nodes known here, the daemons running here, the installed services, and the watchdogs.

    `running` is Corosync, `remote` the daemon that a remote node has instead. `watchdog_timeout` is the one in effect.
    """
    text, written, shown = read_text(root / "etc/corosync/corosync.conf"), settings(root), _status(root)
    cib = read_text(root / CIB)
    return {
        "nodes": corosync(text),
        "links": corosync_links(text),
        "settings": written.get("nodes", {}),
        "pool": written.get("pool"),
        "peers": peers(shown),
        "redfish": redfish_devices(root),
        "foreign_constraints": foreign_constraints(ET.fromstring(cib)) if f'"{FORMER_TEMPLATE}"' in cib else [],
        "running": alive("run/corosync.pid", root),
        # Debian's package starts the daemon on a node that is in no cluster, too.
        "remote": bool(written) and remote_runs(root),
        "services": [unit for unit in SERVICES if any((root / place / unit).exists() for place in UNITS)],
        "watchdogs": [device["path"] for device in watchdogs(root)],
        "softdog": softdog(root),
        "watchdog_timeout": sbd(root),
        "causes": causes.found_here(root),
    }
