"""Servers that have booted the installer from the manager, and wait to become nodes.

Anybody in the network can report one. So the manager only logs in after somebody has compared the host key.
"""

from __future__ import annotations

import base64
import fnmatch
import hashlib
import json
import logging
import os
import re
import socket
import subprocess
import sys
import threading
import time
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace
from ipaddress import IPv4Address
from itertools import count
from typing import TYPE_CHECKING, Any

from ansible_collections.cairn.hci.plugins.plugin_utils.bootstrap import proposal
from ansible_collections.cairn.hci.plugins.plugin_utils.bootstrap.overview import link_words
from ansible_collections.cairn.hci.plugins.plugin_utils.bootstrap.wiring import NewServer
from ansible_collections.cairn.hci.plugins.plugin_utils.cluster.store import declares_ceph

from cairn.errors import Conflict, Missing, Unavailable
from cairn.models import Edit, Newcomer, NodeState, Offer, User
from cairn.server.runs.order import environment
from cairn.words import size

if TYPE_CHECKING:
    from cairn.server.cluster import Cluster
    from cairn.server.inventory import Inventory
    from cairn.server.settings import Settings

Variables = dict[str, Any]
log = logging.getLogger(__name__)
KEY = re.compile(r"AAAAC3NzaC1lZDI1NTE5AAAAI[A-Za-z0-9+/]{43}")
# Seconds after its last report for which a server counts as waiting, and that a look at it may take.
FRESH, PATIENCE = 45, 300
AWAY = (NodeState.LOST, NodeState.SILENT, NodeState.DRAINED)
CEPH = re.compile(r"is not empty \((ceph_bluestore|LVM2_member)\)")


def fingerprint(key: str) -> str:
    """Return the fingerprint of a host key, as the server's screen shows it."""
    return "SHA256:" + base64.b64encode(hashlib.sha256(base64.b64decode(key)).digest()).decode().rstrip("=")


def next_name(nodes: list[str]) -> str:
    """Return a name like those of the other nodes: node4 after node3."""
    numbered = [found for name in sorted(nodes) if (found := re.fullmatch(r"(.*?)(\d+)(\D*)", name))]
    start, digits, end = max(numbered, key=lambda one: int(one[2])).groups() if numbered else ("node", "", "")
    candidates = (f"{start}{number:0{len(digits)}}{end}" for number in count(int(digits or len(nodes)) + 1))
    return next(name for name in candidates if name not in nodes)


def address_of(name: str, variables: Variables) -> str:
    """Return the IPv4 address of a node, which the inventory may give as a name."""
    with suppress(OSError, UnicodeError):
        return socket.gethostbyname(variables.get("ansible_host", name))
    return ""


def disks_of(server: NewServer, old: Variables | None, databases: list[str]) -> Variables:
    """Return the disks for Debian and for Ceph. A replacement may have those of the `old` node.

    `databases` are the cluster's patterns for disks that are neither, such as those with Ceph's databases.
    """
    disks = server.found["disks"]
    others = [disk for disk in disks if not any(fnmatch.filter(disk["aliases"], one) for one in databases)]
    same = [disk for disk in disks if old and set(disk["aliases"]) & set(old["installer_disks"])]
    system = same or proposal.system_disks(replace(server, found={"disks": others}), [server])
    # The check refuses the disks of other clusters.
    used = [disk for disk in disks if old and CEPH.fullmatch(disk["use"] or "")]
    osds = [disk for disk in others if disk in used or not proposal.objection(disk, server, [server])]
    return {
        "installer_disks": [disk["name"] for disk in system],
        "ceph_osd_devices": [disk["name"] for disk in osds if disk not in system],
    }


def remarks(server: NewServer) -> Iterator[str]:
    """Yield what was seen on a server."""
    found = server.found
    ports = ", ".join(link_words([port]) for port in found["ports"] if port["kind"] == "ether")
    yield f"Its ports are {ports}; {found['uplink']} has the address."
    for disk in found["disks"]:
        yield f"{disk['name']}, {size(disk['size'])}, {proposal.objection(disk, server, [server], 0) or 'is empty'}."
    if proposal.usable_bmc(server):
        yield f"Its BMC at {found['bmc']['address']} is not set up by this."


def offer(server: NewServer, nodes: dict[str, Variables], own: Variables, *, replaced: bool) -> Offer:
    """Return what the inventory should say about a server. `own` is what people have entered."""
    # Ansible would run a template in a name.
    if odd := [disk["name"] for disk in server.found["disks"] if not proposal.PLAIN.fullmatch(disk["name"])]:
        raise Conflict(f"{server.address} reports a disk {odd[0]!r}, which is not a plain name.")
    old = nodes[server.name] if replaced else None
    settings: Variables = (
        {} if old and address_of(server.name, old) == server.address else {"ansible_host": server.address}
    )
    if declares_ceph([node.get for node in nodes.values()]):
        settings |= disks_of(server, old, [one for node in nodes.values() for one in node["ceph_osd_db_devices"]])
    else:
        pools = [pool for node in nodes.values() for pool in (node["storage_pools"] or {}).values()]
        taken = [one for pool in pools for one in pool.get("devices") or ()]
        settings["installer_disks"] = disks_of(server, old, taken)["installer_disks"]
    settings |= own
    # A filter without a list would take all disks.
    if not settings.get("ceph_osd_devices", True) and any(node["ceph_osd_filter"] for node in nodes.values()):
        settings["ceph_osd_filter"] = {}
    # Fencing must not switch off the old server instead of the new one.
    if old and old["ha_bmc"] and old["ha_bmc"]["address"] != (server.found["bmc"] or {}).get("address"):
        settings["ha_bmc"] = None
    edit = Edit(host=server.name, settings=settings, group="nodes", new=not replaced, replaced=replaced)
    return Offer(edit=edit, remarks=list(remarks(server)))


class Newcomers:
    """Lists the servers that wait, and looks at those that somebody has accepted."""

    def __init__(self, settings: Settings, inventory: Inventory, cluster: Cluster) -> None:
        self.settings, self.inventory, self.cluster = settings, inventory, cluster
        self._found: dict[tuple[str, str], dict[str, Any]] = {}
        self._lock = threading.Lock()

    def _reports(self) -> dict[str, str]:
        """Return the host key of each address. The server for PXE keeps them in files."""
        found = {}
        for file in self.settings.waiting.glob("*"):
            with suppress(OSError, ValueError):
                if not file.is_symlink() and time.time() - file.stat().st_mtime < FRESH:
                    found[IPv4Address(file.name)] = file.read_text(encoding="ascii")
        return {str(address): key for address, key in sorted(found.items()) if KEY.fullmatch(key)}

    def _away(self) -> list[str]:
        """Return the nodes that may have lost their server. The check refuses to replace one that runs."""
        return [node.name for node in self.cluster.state(watching=False).nodes if node.state in AWAY]

    def waiting(self) -> list[Newcomer]:
        """Return the servers that wait. Nobody can pass for a node that answers, or for a VM."""
        if not (reports := self._reports()):
            return []
        declared, away = self.inventory.declared(), self._away()
        owners = {str(vm.get("ansible_host")): name for name, vm in declared.vms.items()}
        owners |= {address_of(name, node): name for name, node in declared.nodes.items()}
        found = [
            Newcomer(address=one, host_key=fingerprint(key), node=owners.get(one, "")) for one, key in reports.items()
        ]
        # A node answers as soon as its new server is accepted.
        return [one for one in found if one.node in ("", *away) or (one.address, one.host_key) in self._found]

    def get(self, address: str) -> Newcomer:
        """Return one of them. Raise Missing if it doesn't wait."""
        for one in self.waiting():
            if one.address == address:
                return one
        raise Missing(f"No server is waiting at {address}.")

    def accept(self, address: str, host_key: str, user: User) -> None:
        """Trust a host key from now on, and look at its server without changing it."""
        newcomer, key = self.get(address), self._reports().get(address, "")
        if not newcomer.host_key == host_key == fingerprint(key):
            raise Conflict(f"The server at {address} has another host key, {newcomer.host_key}; compare that one.")
        log.warning("%s has accepted the host key %s of %s", user.name, host_key, address)
        node = self.inventory.declared().nodes.get(newcomer.node)
        known = self.settings.home / ".ssh/known_hosts"
        with self._lock:
            known.parent.mkdir(mode=0o700, exist_ok=True)
            known.touch()
            for name in dict.fromkeys([address, node.get("ansible_host", newcomer.node) if node else address]):
                subprocess.run(["ssh-keygen", "-R", name, "-f", known], capture_output=True, check=True)
                with known.open("a", encoding="utf-8") as file:
                    file.write(f"{name} ssh-ed25519 {key}\n")
        self._found[address, host_key] = self.examine(address)

    def offer(self, address: str, name: str = "", own: Variables | None = None) -> Offer:
        """Return what the inventory should say about an accepted server. With a lost node's name, it replaces that."""
        newcomer, nodes = self.get(address), self.inventory.declared().nodes
        if not (found := self._found.get((address, newcomer.host_key))):
            raise Conflict(f"Nobody has compared the host key of {address} since it has booted; do that first.")
        members = [node.name for node in self.cluster.state(watching=False).nodes]
        name = name or newcomer.node or next_name([*{*nodes, *members}])
        if name in members and name not in nodes:
            raise Conflict(f"{name} is a node that the inventory leaves out; put it back, or choose another name.")
        server = NewServer(address, name, {"in_memory": True}, found)
        return offer(server, nodes, own or {}, replaced=name in (newcomer.node, *self._away()))

    def examine(self, address: str) -> dict[str, Any]:
        """Return the ports and disks of a server."""
        command = [sys.executable, "-m", "ansible", "adhoc", "all", f"--inventory={address},", "--user=root"]
        command += ["--module-name=cairn.hci.server_info", f"--args=address={address}", "--timeout=60"]
        variables = {**os.environ, **environment(self.settings), "ANSIBLE_CALLBACK_RESULT_FORMAT": "json"}
        options: dict[str, Any] = {"stdin": subprocess.DEVNULL, "capture_output": True, "text": True}
        answer: dict[str, Any] = {"msg": "no answer"}
        with suppress(subprocess.TimeoutExpired, ValueError):
            text = subprocess.run(command, env=variables, timeout=PATIENCE, check=False, **options).stdout
            answer = json.JSONDecoder().raw_decode(text.partition(" => ")[2])[0]
        if "server" not in answer:
            raise Unavailable(f"The manager can't look at {address}: {' '.join(answer['msg'].split())}")
        return dict(answer["server"])
