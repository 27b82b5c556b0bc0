# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fence agent: cut a node off from the storage.

`off` blocklists all Ceph clients of the node, so that nothing that still runs there can write to a disk. It also marks
the node's OSDs dead, so that I/O continues without waiting for Ceph's grace period of 20 s. The node lifts its fence
itself, after it has ended all old guests (unfence.py).

The monitors can do neither while the lost node's monitor is in their quorum, so guard.py triggers an election as soon
as Corosync loses a node.

The API: https://github.com/ClusterLabs/fence-agents/blob/main/doc/FenceAgentAPI.md
"""

from __future__ import annotations

import errno
import json
import subprocess
import sys
import time
from collections.abc import Collection
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

import rados

# In an external Ceph cluster, the clients have other names.
EXTERNAL = Path("/etc/ceph/ceph.external.json")
CLIENT = json.loads(EXTERNAL.read_bytes())["nodes"] if EXTERNAL.exists() else "client.fence"
SETTINGS = Path("/usr/local/lib/cairn/ha.json")
# Seconds that the monitors may take, because they may have lost their leader together with the node.
PATIENCE = {"client_mount_timeout": "15", "rados_mon_op_timeout": "15"}
# By default, a blocklist entry expires after an hour, but a node may be away for longer.
FOR_EVER = 10 * 365 * 86400.0
# Touched by guard.py when this node gains quorum, and how many seconds later than that the other nodes may return.
QUORUM = Path("/run/cairn/quorum")
RETURN = 20.0
METADATA = """<?xml version="1.0" ?>
<resource-agent name="fence_cairn_storage" shortdesc="Cuts a node off from Ceph">
<longdesc>Blocklists the Ceph clients of a node and marks its OSDs dead. The node lifts
the fence when it is back.</longdesc>
<vendor-url>https://github.com/cairn-hci/cairn.hci</vendor-url>
<parameters>
<parameter name="action" unique="0" required="1"><content type="string" default="off"/>
<shortdesc lang="en">Fencing action</shortdesc></parameter>
<parameter name="port" unique="0" required="1" deprecated="1"><content type="string"/>
<shortdesc lang="en">Name of the node</shortdesc></parameter>
<parameter name="plug" unique="0" required="1" obsoletes="port"><content type="string"/>
<shortdesc lang="en">Name of the node</shortdesc></parameter>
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


def ask(ceph: rados.Rados, **command: Any) -> Any:
    """Run a monitor command and return its output. Raise OSError if it fails."""
    number, output, text = ceph.mon_command(json.dumps({"format": "json", **command}), b"")
    if number:
        raise OSError(-number, text)
    return json.loads(output) if output.strip() else None


def osds_at(dump: dict[str, Any], addresses: Collection[str]) -> list[str]:
    """The OSDs of a node and its storage VM that are still marked up."""
    hosts = {entry(address).rpartition(":")[0] for address in addresses}
    return [str(osd["osd"]) for osd in dump["osds"] if osd["up"] and osd["public_addr"].rpartition(":")[0] in hosts]


def entry(address: str) -> str:
    """The blocklist entry for all clients of an address. Ceph misreads IPv6 without brackets."""
    return f"[{address}]:0/0" if ":" in address else f"{address}:0/0"


def blocked(dump: dict[str, Any], address: str) -> bool:
    """Whether all clients of a node are blocklisted."""
    return entry(address) in dump["blocklist"]


def cut(ceph: rados.Rados, address: str, osds: Collection[str]) -> None:
    """Blocklist the node's clients and mark its OSDs dead, in parallel, because each takes the monitors a round.

    `osds` are the addresses of its OSDs. A storage VM isn't blocklisted: it has no clients that write to disks, and so
    its OSDs can return by themselves.

    The monitors execute commands in order, so the map with the OSDs down is never older than that with the blocklist.
    """
    block = {"prefix": "osd blocklist", "blocklistop": "add", "addr": entry(address), "expire": FOR_EVER}
    ids = osds_at(ask(ceph, prefix="osd dump"), osds) if osds else []
    down = {"prefix": "osd down", "ids": ids, "definitely_dead": True}
    with ThreadPoolExecutor() as pool:
        first = pool.submit(ask, ceph, **block)
        if down["ids"]:
            pool.submit(ask, ceph, **down).result()
        first.result()


def state(node: str) -> dict[str, str]:
    """The state of a node according to Pacemaker; empty if it does not answer."""
    command = ("crm_mon", "--one-shot", "--output-as=xml")
    try:
        shown = ElementTree.fromstring(subprocess.run(command, capture_output=True, check=False, timeout=5).stdout)
    except (subprocess.TimeoutExpired, ElementTree.ParseError):
        return {}
    return next((dict(one.attrib) for one in shown.iterfind("nodes/node") if one.get("name") == node), {})


def returns(node: str) -> bool:
    """Whether a node comes back by itself, after all nodes had lost each other.

    After a switch restart or a power cut, the nodes find each other one by one. The first ones gain quorum and would
    fence the last one.
    """
    while QUORUM.exists() and 0 <= time.time() - QUORUM.stat().st_mtime < RETURN:
        shown = state(node)
        if shown.get("online") == "true":
            return shown.get("unclean") != "true"
        time.sleep(0.5)
    return False


def act(action: str, node: str) -> int:
    """Carry out an action. There is no `on`, because only the node itself knows when its old guests have ended."""
    nodes = json.loads(SETTINGS.read_text(encoding="utf-8"))["nodes"]
    if action in {"off", "reboot"} and returns(node):
        raise OSError(errno.EAGAIN, "the node has come back by itself")
    with rados.Rados(name=CLIENT, conffile="/etc/ceph/ceph.conf", conf=PATIENCE) as ceph:
        if action == "monitor":
            ask(ceph, prefix="osd dump")
            return 0
        own = nodes[node]
        address = own["storage"]
        if action in {"off", "reboot"}:
            cut(ceph, address, [] if EXTERNAL.exists() else own["osds"])
        if action == "status":
            return 2 if blocked(ask(ceph, prefix="osd dump"), address) else 0
    return 0


def main() -> int:
    """Entry point. Exit with 2 for the status `off`, and with 1 after a failure."""
    if "metadata" in sys.argv[1:] or sys.argv[1:3] == ["-o", "metadata"]:
        print(METADATA)
        return 0
    given = options()
    action, node = given.get("action", "reboot"), given.get("plug") or given.get("port", "")
    if action == "metadata":
        print(METADATA)
        return 0
    if action in {"list", "validate-all"}:
        return 0
    if not node and action != "monitor":
        print("no node given; set the option plug", file=sys.stderr)
        return 1
    try:
        return act(action, node)
    except (rados.Error, OSError, KeyError) as error:
        print(f"{action} {node}: {error}", file=sys.stderr)
        # If the storage is away, restarting this fence device would not help.
        away = isinstance(error, (rados.TimedOut, TimeoutError))
        return int(action != "monitor" or not away)


if __name__ == "__main__":
    sys.exit(main())
