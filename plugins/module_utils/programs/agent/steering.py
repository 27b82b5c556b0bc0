# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Carry out the verdict of partition.py on this node, and mark OSDs down that can't serve."""

from __future__ import annotations

import contextlib
import json
import os
import threading
import time
from collections.abc import Callable, Collection
from pathlib import Path
from typing import Any

from ...base.basics import FENCE, ask, ceph_client, execute, rados, say
from . import osds
from .admin_socket import ask_own
from .elections import ADMIN_SOCKETS, MONITOR, voters_at
from .epochs import Epochs, client_options

MEMORY = Path("/var/lib/cairn-lookout/memory.json")
# Seconds to connect, and less for each command.
CONNECT, COMMAND = 3, 2
HASTE = {"rados_mon_op_timeout": str(COMMAND), "mon_client_hunt_interval": "0.5"}
# Seconds after which the map is read again, and the failures in a row after which the connection is replaced.
FRESH, FAILURES = 2.0, 3
CEPH_PORTS, COROSYNC_PORTS = "{ 3300, 6789, 6800-7568 }", "5405-5412"
# Deleting a table that doesn't exist would fail, so create it first.
OPEN = "".join(f"table {kind} cairn_lookout {{}}\ndelete table {kind} cairn_lookout\n" for kind in ("inet", "bridge"))


class Memory:
    """What must outlast this process and a power cut, because only this node can undo it or know it."""

    def __init__(self) -> None:
        """Read the file."""
        self._lock = threading.Lock()
        self.values: dict[str, Any] = {}
        with contextlib.suppress(OSError, ValueError):
            self.values = json.loads(MEMORY.read_bytes())

    def keep(self, **values: object) -> None:
        """Change some values. A full system disk must not keep the storage from being saved."""
        if values.items() <= self.values.items():
            return
        with self._lock, contextlib.suppress(OSError):
            self.values = self.values | values
            with MEMORY.with_suffix(".new").open("w", encoding="utf-8") as file:
                json.dump(self.values, file)
                file.flush()
                os.fsync(file.fileno())
            MEMORY.with_suffix(".new").replace(MEMORY)


def aside_rules(own: list[str], others: Collection[str], *, corosync: bool, narrow: bool = False) -> str:
    """Firewall rules that cut Ceph on this node off from all others. `own` has its address, then its storage VM's."""
    ip = "ip6" if ":" in own[0] else "ip"
    here, there, ceph = ", ".join(own), ", ".join(others), f"tcp dport {CEPH_PORTS} drop;"
    both = f"udp dport {COROSYNC_PORTS} drop;" if corosync else ""
    if narrow and not corosync:
        both = " ".join(f"{ip} {side} {own[0]} udp dport {COROSYNC_PORTS} drop;" for side in ("saddr", "daddr"))
    rules = f"""table inet cairn_lookout {{
  chain in {{ type filter hook input priority -300; {both} {ip} saddr != {{ {here} }} {ip} daddr {own[0]} {ceph} }}
  chain out {{ type filter hook output priority -300; {both} {ip} daddr {{ {there} }} {ceph} }}
}}
"""
    for vm in own[1:]:
        chain = f"type filter hook forward priority -300; {ip} saddr {vm} {ceph} {ip} daddr {vm} {ceph}"
        rules += f"table bridge cairn_lookout {{\n  chain through {{ {chain} }}\n}}\n"
    return rules


def filter_packets(rules: str) -> bool:
    """Replace our firewall rules. Return whether that has worked."""
    return not execute("nft", "-f", "-", input=OPEN + rules).returncode


def reconnect(addresses: Collection[str]) -> None:
    """Reset Ceph's connections with some nodes. After a long silence, TCP would wait up to two minutes more."""
    peers = " or ".join(f"dst [{address}]" if ":" in address else f"dst {address}" for address in addresses)
    ports = " or ".join(f"{side} = 3300 or ( {side} >= 6789 and {side} <= 7568 )" for side in ("sport", "dport"))
    execute("ss", "--kill", "--tcp", "state", "established", f"( {peers} ) and ( {ports} )", capture_output=True)


def steer_monitor(memory: Memory, lost: Collection[str], *, abstains: bool) -> None:
    """Have the monitors elect without those at the addresses `lost`, and take this node's out of the quorum or back."""
    left = memory.values.get("abstains", False)
    for admin_socket in ADMIN_SOCKETS.glob(MONITOR) if lost or abstains or left else ():
        # One that starts, stops or hangs doesn't answer.
        with contextlib.suppress(OSError, ValueError, KeyError):
            status = json.loads(ask_own(admin_socket, "mon_status"))
            if abstains and (not left or status["state"] in {"leader", "peon"}):
                memory.keep(abstains=True)
                ask_own(admin_socket, "quorum exit")
            elif not abstains and (left or voters_at(status, lost)):
                ask_own(admin_socket, "quorum enter")
                memory.keep(abstains=False)


class Storage:
    """The connection to the monitors, and the last map of the OSDs that they have sent."""

    def __init__(self, memory: Memory) -> None:
        """Begin with an empty map."""
        self.map: osds.Map = {"osds": [], "pools": [], "pg_temp": [], "flags_set": []}
        self._memory = memory
        self._epochs: Epochs | None = None
        self._read, self._failures = 0.0, 0

    def _connected(self, work: Callable[[Epochs], Any]) -> Any:
        """Do something with the connection. Raise OSError if it fails."""
        try:
            if self._epochs is None:
                self._failures = FAILURES
                self._epochs = Epochs(ceph_client(FENCE, CONNECT, **HASTE, **client_options()), COMMAND)
                self._epochs.ceph.connect()
            answer = work(self._epochs)
        except (rados.Error, OSError) as error:
            self._failures += 1
            if self._epochs and self._failures >= FAILURES:
                # In a separate thread, because it may hang.
                threading.Thread(target=self._epochs.close, daemon=True).start()
                self._epochs = None
            raise OSError(str(error)) from error
        self._failures = 0
        return answer

    def _ask(self, **command: Any) -> Any:
        return self._connected(lambda epochs: ask(epochs.ceph, **command))

    def _current(self) -> Any:
        return self._connected(lambda epochs: epochs.read(lambda: ask(epochs.ceph, prefix="osd dump")))

    def refresh(self, seconds: float = FRESH) -> None:
        """Read the map, unless it is younger than that or unchanged. It has a kilobyte for each OSD."""
        if time.monotonic() - self._read >= seconds:
            self.map = self._current()
            self._read = time.monotonic()

    def mark_down(self, ids: Collection[int], addresses: Collection[str]) -> None:
        """Mark OSDs at these addresses down, unless they have last copies. They come back by themselves.

        Not as dead: they may still serve reads, so the others must wait until their leases have run out.
        """
        if not osds.markable(self.map, ids):
            return
        self.refresh(0)
        if (up := osds.markable(self.map, ids)) and osds.can_spare(self.map, up, addresses):
            self._ask(prefix="osd down", ids=[str(osd) for osd in up])
            say(f"Marked down: {', '.join(f'osd.{osd}' for osd in up)}.")
            self.refresh(0)

    def avoid_as_primaries(self, addresses: Collection[str]) -> None:
        """Keep the OSDs at these addresses from being primaries, and remember the last affinity that they had."""
        if own := [osd for osd in osds.at(self.map, addresses) if osd["primary_affinity"]]:
            now = {osd["uuid"]: osd["primary_affinity"] for osd in own}
            self._memory.keep(affinity=self._memory.values.get("affinity", {}) | now)
            for osd in own:
                self._ask(prefix="osd primary-affinity", id=osd["osd"], weight=0.0)
            self.refresh(0)

    def restore_primaries(self) -> None:
        """Give the OSDs back their affinity, unless the administrator has given them another one."""
        if before := self._memory.values.get("affinity"):
            self.refresh(0)
            for osd in self.map["osds"]:
                # Also if it still has the old one, because a command that has timed out may yet take effect.
                if osd["uuid"] in before and osd["primary_affinity"] in {0, before[osd["uuid"]]}:
                    self._ask(prefix="osd primary-affinity", id=osd["osd"], weight=float(before[osd["uuid"]]))
            self._memory.keep(affinity={})
            self.refresh(0)
