"""Servers that have booted the installer from the manager, and wait to become nodes.

Anybody in the network can report one. So the manager only logs in after somebody has compared the host key.
"""

from __future__ import annotations

import base64
import hashlib
import json
import logging
import os
import re
import subprocess
import sys
import threading
import time
from contextlib import suppress
from ipaddress import IPv4Address
from itertools import count
from typing import TYPE_CHECKING, Any

from ansible_collections.cairn.hci.plugins.plugin_utils.bootstrap import proposal
from ansible_collections.cairn.hci.plugins.plugin_utils.bootstrap.overview import link_words
from ansible_collections.cairn.hci.plugins.plugin_utils.bootstrap.wiring import NewServer

from cairn.errors import Conflict, Missing, Unavailable
from cairn.models import Edit, Newcomer, NodeState, Offer, User
from cairn.server.runs.order import environment
from cairn.words import size

if TYPE_CHECKING:
    from cairn.server.cluster import Cluster
    from cairn.server.inventory import Inventory
    from cairn.server.settings import Settings

log = logging.getLogger(__name__)
KEY = re.compile(r"AAAAC3NzaC1lZDI1NTE5AAAAI[A-Za-z0-9+/]{43}")
# Seconds after its last report for which a server counts as waiting, and that a look at it may take.
FRESH, PATIENCE = 45, 300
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


def disks_of(server: NewServer, old: dict[str, Any] | None) -> dict[str, list[str]]:
    """Return the disks for Debian and for Ceph. A replacement may have those of the `old` node."""
    disks = server.found["disks"]
    same = [disk for disk in disks if old and set(disk["aliases"]) & set(old["installer_disks"])]
    system = same or proposal.system_disks(server, [server])
    # The check refuses the disks of other clusters.
    used = [disk for disk in disks if old and CEPH.fullmatch(disk["use"] or "")]
    osds = [
        disk
        for disk in disks
        if disk not in system and (disk in used or not proposal.objection(disk, server, [server]))
    ]
    return {"installer_disks": [disk["name"] for disk in system], "ceph_osd_devices": [disk["name"] for disk in osds]}


def offer(newcomer: Newcomer, found: dict[str, Any], nodes: dict[str, dict[str, Any]]) -> Offer:
    """Return what the inventory should say about a server. `found` is the result of the module server_info."""
    server = NewServer(newcomer.address, newcomer.node or next_name(list(nodes)), {"in_memory": True}, found)
    # Ansible would run a template in a name.
    if odd := [disk["name"] for disk in found["disks"] if not proposal.PLAIN.fullmatch(disk["name"])]:
        raise Conflict(f"{newcomer.address} reports a disk {odd[0]!r}, which is not a plain name.")
    settings = {"ansible_host": newcomer.address, **disks_of(server, nodes.get(newcomer.node))}
    ports = [port for port in found["ports"] if port["kind"] == "ether"]
    remarks = [f"Its ports are {', '.join(link_words([port]) for port in ports)}; {found['uplink']} has the address."]
    remarks += [
        f"{disk['name']}, {size(disk['size'])}, {proposal.objection(disk, server, [server], 0) or 'is empty'}."
        for disk in found["disks"]
    ]
    if proposal.usable_bmc(server):
        remarks.append(f"Its BMC at {found['bmc']['address']} is not set up by this.")
    edit = Edit(host=server.name, settings=settings, group="nodes", new=not newcomer.node, replaced=bool(newcomer.node))
    return Offer(edit=edit, remarks=remarks)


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

    def lost(self) -> list[str]:
        """Return the nodes that a new server may replace."""
        nodes = self.cluster.state(watching=False).nodes
        return [node.name for node in nodes if node.state in (NodeState.LOST, NodeState.SILENT)]

    def waiting(self) -> list[Newcomer]:
        """Return the servers that wait. Nobody can pass for a node that answers, or for a VM."""
        if not (reports := self._reports()):
            return []
        declared, lost = self.inventory.declared(), self.lost()
        owners = {str(host.get("ansible_host", name)): name for name, host in (declared.vms | declared.nodes).items()}
        return [
            Newcomer(address=address, host_key=fingerprint(key), node=owners.get(address, ""))
            for address, key in reports.items()
            if address not in owners or owners[address] in lost
        ]

    def get(self, address: str) -> Newcomer:
        """Return one of them. Raise Missing if it doesn't wait."""
        for one in self.waiting():
            if one.address == address:
                return one
        raise Missing(f"No server is waiting at {address}.")

    def accept(self, address: str, host_key: str, user: User) -> Offer:
        """Trust a host key from now on, and look at its server without changing it."""
        newcomer, key = self.get(address), self._reports().get(address, "")
        if not newcomer.host_key == host_key == fingerprint(key):
            raise Conflict(f"The server at {address} has another host key, {newcomer.host_key}; compare that one.")
        log.warning("%s has accepted the host key %s of %s", user.name, host_key, address)
        with self._lock:
            known = self.settings.home / ".ssh/known_hosts"
            known.parent.mkdir(mode=0o700, exist_ok=True)
            known.touch()
            subprocess.run(["ssh-keygen", "-R", address, "-f", known], capture_output=True, check=True)
            with known.open("a", encoding="ascii") as file:
                file.write(f"{address} ssh-ed25519 {key}\n")
        self._found[address, host_key] = self.examine(address)
        return self.offer(address)

    def offer(self, address: str) -> Offer:
        """Return what the inventory should say about a server. Raise Conflict unless it has been accepted."""
        newcomer = self.get(address)
        if not (found := self._found.get((address, newcomer.host_key))):
            raise Conflict(f"Nobody has compared the host key of {address} since it has booted; do that first.")
        return offer(newcomer, found, self.inventory.declared().nodes)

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
