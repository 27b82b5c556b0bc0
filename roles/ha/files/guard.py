# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Look after the guests of a node that has lost the other nodes, or its storage.

A node without quorum can't know whether the others have fenced it and started its guests. Ceph's monitors know, because
fencing always begins at the storage. So the guests keep running. While the monitors don't answer either:

* the guests can't be reached over the network, and can't write, because the storage is away;
* Corosync does not rejoin the other nodes, which may be running the same guests.

As soon as the monitors answer, a node that was not fenced carries on as if nothing had happened. A node that was fenced
ends its guests and restarts Pacemaker.

A node that has lost only its storage leaves the cluster, which then fences it and starts its VMs elsewhere. It stays if
the other nodes have no storage either, or have only just got it back.

The guard also runs elections.py.
"""

from __future__ import annotations

import contextlib
import ctypes
import errno
import json
import math
import re
import socket
import subprocess
import sys
import threading
import time
from collections.abc import Iterator
from pathlib import Path
from xml.etree import ElementTree

import elections
import rados
from unfence import CLIENT, EXTERNAL, SETTINGS, blocklist, end_guests, entry, guests

STATE = Path("/run/cairn")
CGROUPS = Path("/sys/fs/cgroup/system.slice")
PROC = Path("/proc")
# Touched when this node gains quorum; see fence_cairn_storage.py.
QUORUM = STATE / "quorum"
# A transient attribute in Pacemaker: whether a node has storage, and how often it is sent again.
ATTRIBUTE, SAY = "cairn-storage", 30.0
# The longest pause after Pacemaker has failed to take it.
RETRY = 10.0
LOOK = 0.5
# The next three are multiplied by ha_storage_timeout. Seconds of silence after which the storage counts as lost, and
# then for the other nodes to notice it, too.
LOST, TOGETHER = 5.0, 10.0
# Seconds that this node may need longer than the others to get the storage back, after all had lost it.
RETURN = 20.0
MISTAKES = (errno.EACCES, errno.EPERM, errno.ENOENT)
# Keeps guests off the network, whatever their taps are called and even if this node routes for them, and keeps Corosync
# from reaching the other nodes (port 5405, plus one for each further link).
CLOSED = """
table bridge cairn {{
  chain from {{ type filter hook prerouting priority -300; {from_own} meta iifkind "tun" drop; }}
  chain to {{ type filter hook postrouting priority 300; {to_own} meta oifkind "tun" drop; }}
}}
table inet cairn {{
  chain in {{ type filter hook input priority -300; udp dport 5405-5412 drop; }}
  chain out {{ type filter hook output priority -300; udp dport 5405-5412 drop; }}
}}
"""
# Deleting a table that doesn't exist would fail, so create it first.
OPEN = "\n".join(f"table {name} {{}}\ndelete table {name}" for name in ("bridge cairn", "inet cairn"))


def say(text: str) -> None:
    """Write to the journal."""
    print(text, flush=True)


def read(path: Path) -> str:
    """Read a file of the kernel. Return an empty string if its process has just ended."""
    try:
        return path.read_text(encoding="utf-8")
    except OSError:
        return ""


class Quorum:
    """Track the members of the cluster, and whether Corosync has quorum (quorum.h). Remote nodes have no Corosync."""

    LIBRARY, OK, CURRENT, CHANGES, BLOCKING = "libquorum.so.5", 1, 1, 2, 3
    Notify = ctypes.CFUNCTYPE(
        None, ctypes.c_uint64, ctypes.c_uint32, ctypes.c_uint64, ctypes.c_uint32, ctypes.POINTER(ctypes.c_uint32)
    )

    def __init__(self) -> None:
        """Listen in a separate thread, because Corosync may hang."""
        self.held = True
        self._members: set[int] = set()
        self._notify = self.Notify(
            lambda _handle, quorate, _ring, count, members: self._changed(set(members[:count]), held=bool(quorate))
        )
        threading.Thread(target=self._listen, daemon=True).start()

    def _changed(self, members: set[int], *, held: bool) -> None:
        lost, self._members = self._members - members, members
        if held and lost:
            # In a separate thread, because the monitor may hang.
            threading.Thread(target=elections.elect_without, args=(lost,), daemon=True).start()
        if held and not (self.held and QUORUM.exists()):
            QUORUM.touch()
        if held != self.held:
            say("The cluster has quorum." if held else "This node has lost the quorum.")
        self.held = held

    def _listen(self) -> None:
        try:
            library = ctypes.CDLL(self.LIBRARY)
        except OSError:
            return
        while True:
            handle, kind = ctypes.c_uint64(), ctypes.c_uint32()
            callbacks = (ctypes.c_void_p * 1)(ctypes.cast(self._notify, ctypes.c_void_p))
            if library.quorum_initialize(ctypes.byref(handle), callbacks, ctypes.byref(kind)) == self.OK:
                library.quorum_trackstart(handle, self.CURRENT | self.CHANGES)
                library.quorum_dispatch(handle, self.BLOCKING)
                library.quorum_finalize(handle)
            self._changed(set(), held=False)
            time.sleep(LOOK)


class Storage:
    """Ask Ceph's monitors whether this node is fenced."""

    def __init__(self, address: str, timeout: int = 1) -> None:
        """`address` is blocklisted when the node is fenced. The monitors have `timeout` seconds to answer."""
        self.entry, self.timeout = entry(address), timeout
        self.monitors = 0
        # Why they can't be asked, if the fault is on this node.
        self.mistake = ""
        self._heard = time.monotonic()
        self._ceph: rados.Rados | None = None
        self._next: rados.Rados | None = None
        self._connecting = threading.Thread(target=self._connect, daemon=True)

    def _connect(self) -> None:
        """Connect in a separate thread, because librados tries it ten times."""
        ceph = None
        limits = dict.fromkeys(("client_mount_timeout", "rados_mon_op_timeout"), str(self.timeout))
        limits["mon_client_hunt_interval_max_multiple"] = "1"
        try:
            ceph = rados.Rados(name=CLIENT, conffile="/etc/ceph/ceph.conf", conf=limits)
            self.monitors = len(ceph.conf_get("mon_host").split())
            ceph.connect()
            self._next = ceph
        except (rados.Error, OSError) as error:
            self._failed(error)
            if ceph:
                ceph.shutdown()

    def _replace(self) -> None:
        """Use the new connection. The threads and files of the old one stay until it is shut down, which may hang."""
        old, self._ceph, self._next = self._ceph, self._next, None
        if old:
            threading.Thread(target=old.shutdown, daemon=True).start()

    def _failed(self, error: Exception) -> None:
        """Treat a wrong key or missing file on this node as a mistake, not as a loss of the storage."""
        if getattr(error, "errno", None) in MISTAKES:
            if str(error) != self.mistake:
                say(f"The storage can't be asked: {error}")
            self._heard, self.mistake = time.monotonic(), str(error)

    def fenced(self) -> bool | None:
        """Whether this node is fenced, or None if the monitors don't answer.

        After a long silence, open a new connection, because the old one may depend on a monitor whose disk hangs, or on
        a key that is no longer valid.
        """
        if self._ceph is None or self.silent() > LOST:
            if not self._connecting.is_alive():
                self._connecting = threading.Thread(target=self._connect, daemon=True)
                self._connecting.start()
            self._connecting.join(LOOK)
        if self._next:
            self._replace()
        if self._ceph is None:
            return None
        try:
            entries = blocklist(self._ceph)
        except (rados.Error, OSError) as error:
            self._failed(error)
            return None
        self._heard, self.mistake = time.monotonic(), ""
        return self.entry in entries

    def silent(self) -> float:
        """The time since the last answer, in timeouts."""
        return (time.monotonic() - self._heard) / self.timeout


class Peers:
    """Share with the other nodes, through Pacemaker, who has storage."""

    def __init__(self) -> None:
        """Assume that the other nodes have storage."""
        self._said: str | None = None
        self._due, self._pause = 0.0, LOOK
        self._without = -math.inf

    @staticmethod
    def _attribute(*options: str) -> str | None:
        command = ("attrd_updater", "--name", ATTRIBUTE, *options)
        try:
            return subprocess.run(command, capture_output=True, check=True, text=True, timeout=5).stdout
        except subprocess.SubprocessError:
            return None

    def say(self, *, lost: bool) -> None:
        """Send the state of this node, and repeat it regularly for nodes that have restarted."""
        value = str(int(not lost))
        if value != self._said:
            self._said, self._due, self._pause = value, 0.0, LOOK
        if time.monotonic() < self._due:
            return
        if self._attribute("--private", "--update", value) is not None:
            self._due, self._pause = time.monotonic() + SAY, LOOK
        elif not lost:  # A loss can't wait: others may end their guests if they believe that this node has storage.
            self._pause = min(2 * self._pause, RETRY)
            self._due = time.monotonic() + self._pause

    def have_storage(self, storage: Storage) -> bool:
        """Whether the other nodes have had storage for the last RETURN timeouts. Must be called regularly.

        The monitors need more than half of their nodes for a quorum. If fewer nodes report storage, they are wrong: the
        last report of a node that hangs stays. With an external cluster, two nodes must agree.
        """
        answer = self._attribute("--query", "--all", "--output-as=xml")
        found = ElementTree.fromstring(answer).findall("attribute[@value='1']") if answer else []
        if len(found) <= (1 if EXTERNAL.exists() else storage.monitors // 2):
            self._without = time.monotonic()
        return time.monotonic() - self._without > RETURN * storage.timeout


def own_taps() -> Iterator[str]:
    """The taps of guests without a disk in Ceph, such as a storage VM or a firewall. They can't run anywhere else."""
    shared = guests()
    for process in PROC.glob("[0-9]*"):
        if read(process / "comm").startswith(("qemu", "kvm")) and int(process.name) not in shared:
            for file in process.glob("fdinfo/*"):
                yield from re.findall(r"^iff:\s*(\S+)", read(file), re.MULTILINE)


def closed_rules() -> str:
    """The firewall rules that cut off all guests that may also run elsewhere."""
    own = ", ".join(f'"{tap}"' for tap in sorted(set(own_taps())))
    return CLOSED.format(
        from_own=f"iifname {{ {own} }} accept;" if own else "", to_own=f"oifname {{ {own} }} accept;" if own else ""
    )


class Network:
    """Open or close the network for guests and Corosync."""

    def __init__(self) -> None:
        """The state is unknown, because a previous process may have closed the network for a good reason."""
        self.closed: bool | None = None

    def close(self, *, closed: bool) -> None:
        """Close or open the network. Close it each time, because a firewall that is reloaded opens it."""
        if not closed and self.closed is False:
            return
        rules = OPEN + closed_rules() if closed else OPEN
        done = subprocess.run(("nft", "-f", "-"), input=rules, text=True, check=False)
        if done.returncode == 0 and closed != self.closed:
            say("The guests have no network until the storage answers." if closed else "The network is open.")
            self.closed = closed


def active(service: str) -> bool:
    """Whether any Pacemaker daemon runs, even while it stops. Before it starts, its service only runs unfence.py."""
    processes = read(CGROUPS / service / "cgroup.procs").split()
    return any(read(PROC / process / "comm").startswith("pacemaker") for process in processes)


def in_maintenance() -> bool:
    """Whether this node or the cluster is in maintenance mode. Pacemaker would not start its guests elsewhere then."""
    command = ("crm_mon", "--one-shot", "--output-as=xml")
    try:
        shown = ElementTree.fromstring(subprocess.run(command, capture_output=True, check=False, timeout=5).stdout)
    except (subprocess.TimeoutExpired, ElementTree.ParseError):
        return False
    own = f"nodes/node[@name='{socket.gethostname()}'][@maintenance='true']"
    return any(shown.find(path) is not None for path in (own, "summary/cluster_options[@maintenance-mode='true']"))


def leave(service: str, why: str) -> None:
    """Kill Pacemaker, and then the guests that run elsewhere or soon will.

    All Pacemaker daemons are killed at once, so that none of them can start anything. systemd restarts the service with
    unfence.py, which waits for the storage and lifts the fence. This starts no program, because the system disk may
    hang.
    """
    say(why)
    with contextlib.suppress(OSError):
        (CGROUPS / service / "cgroup.kill").write_text("1", encoding="ascii")
    end_guests()


def look(service: str, quorum: Quorum, storage: Storage, peers: Peers, network: Network) -> None:
    """Check the state once, and act on it. A remote node has no quorum information."""
    remote = service != "pacemaker.service"
    fenced = storage.fenced()
    # Ask again, because a Pacemaker that has just started has already lifted the fence.
    if fenced and (active(service) or guests()) and storage.fenced():
        leave(service, "This node was fenced, and its guests run elsewhere.")
    lost = storage.silent() > LOST
    # Without Pacemaker, a node is as good as fenced, whatever Corosync reports.
    alone = not quorum.held or (lost and not active(service) and bool(guests()))
    # Remote nodes are never cut off here: they are powered off or reset before their guests start elsewhere.
    network.close(closed=alone and fenced is not False and not remote)
    if remote or quorum.held:
        peers.say(lost=lost or bool(storage.mistake))
        others = lost and peers.have_storage(storage)
        if others and storage.silent() > LOST + TOGETHER and active(service) and not in_maintenance():
            leave(service, "This node has lost its storage. The others still have it, and take over.")


def main(service: str, timeout: int) -> None:
    """Run forever. `service` is the systemd unit of Pacemaker, which differs on a remote node."""
    STATE.mkdir(exist_ok=True)
    own = json.loads(SETTINGS.read_text(encoding="utf-8"))["nodes"][socket.gethostname()]
    quorum, storage, peers, network = Quorum(), Storage(own["storage"], timeout), Peers(), Network()
    threading.Thread(target=elections.watch, daemon=True).start()
    while True:
        look(service, quorum, storage, peers, network)
        time.sleep(LOOK * timeout)


if __name__ == "__main__":
    main(sys.argv[1], int(sys.argv[2]))
