# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Look after the guests of a node that has lost the other nodes, or its storage.

A node without quorum can't know whether the others have fenced it and started its guests. Ceph's monitors know, because
fencing always begins at the storage. So the guests keep running. While the monitors don't answer either:

* the guests can't be reached over the network, and can't write, because the storage is away;
* once ha_silence_seconds are over, Corosync does not rejoin the other nodes, which may be running the same guests.

As soon as the monitors answer, a node that was not fenced carries on as if nothing had happened. A node that was fenced
ends its guests and restarts Pacemaker.

A node that has lost only its storage leaves the cluster, which then fences it and starts its VMs elsewhere. It stays if
the other nodes have no storage either, or have only just got it back.

When another node is lost, the guard has Ceph go on without it. It also runs elections.py.

In a cluster without Ceph, the members of etcd take the place of the monitors; see mark.py. There, the guests of a node
that is cut off may still write, so the others switch it off before they start them.
"""

from __future__ import annotations

import contextlib
import ctypes
import errno
import math
import re
import socket
import sys
import threading
import time
from collections.abc import Iterator, Set
from pathlib import Path
from typing import NamedTuple
from xml.etree import ElementTree

from ...base.basics import attempt, execute, external_settings, majority, pacemaker_status, say, settings
from . import elections, membership, roster, ruleset
from .fence_cairn_storage import bypass
from .mark import Marks, marks, prepare
from .processes import guests
from .silence import unexpected
from .systemd import notify
from .unfence import end_guests

STATE = Path("/run/cairn")
CGROUPS = Path("/sys/fs/cgroup/system.slice")
PROC = Path("/proc")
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
# Seconds that are added to ha_silence_seconds: until Corosync has found the others, and the guard the monitors.
REJOIN, RECONNECT = 3.0, 7.0
MISTAKES = (errno.EACCES, errno.EPERM, errno.ENOENT)
# Keeps guests off the network, whatever their taps are called and even if this node routes for them.
CLOSED = """
table bridge cairn {{
  chain from {{ type filter hook prerouting priority -300; {from_own} meta iifkind "tun" drop; }}
  chain to {{ type filter hook postrouting priority 300; {to_own} meta oifkind "tun" drop; }}
}}
"""
# Keeps Corosync from reaching the other nodes (port 5405, plus one for each further link), as soon as the set is empty.
# The kernel empties it on time, even while the guard waits for the monitors.
APART = """
table inet cairn {{
  set grace {{ type inet_proto; flags timeout; {elements} }}
  chain in {{ type filter hook input priority -300; meta l4proto @grace accept; udp dport 5405-5412 drop; }}
  chain out {{ type filter hook output priority -300; meta l4proto @grace accept; udp dport 5405-5412 drop; }}
}}
"""
# Deleting a table that doesn't exist would fail, so create it first.
OPEN = "\n".join(f"table {name} {{}}\ndelete table {name}" for name in ("bridge cairn", "inet cairn"))


def read(path: Path) -> str:
    """Read a file of the kernel. Return an empty string if its process has just ended."""
    try:
        return path.read_text(encoding="utf-8")
    except OSError:
        return ""


def go_on_without(lost: Set[int]) -> None:
    """Have the monitors elect a leader, and mark the OSDs of lost members down, so that no disk waits for them."""
    elections.elect_without(lost)
    try:
        bypass(unexpected(lost))
    except (OSError, KeyError) as error:
        say(f"The OSDs of a lost node can't be marked down: {error}")


class Quorum:
    """Track the members of the cluster, and whether Corosync has quorum (quorum.h). Remote nodes have no Corosync."""

    LIBRARY, OK, CURRENT, CHANGES, BLOCKING = "libquorum.so.5", 1, 1, 2, 3
    Notify = ctypes.CFUNCTYPE(
        None, ctypes.c_uint64, ctypes.c_uint32, ctypes.c_uint64, ctypes.c_uint32, ctypes.POINTER(ctypes.c_uint32)
    )

    def __init__(self) -> None:
        """Go on from what a previous process has seen."""
        self.held, self.seen = True, membership.load()
        self._notify = self.Notify(
            lambda _handle, quorate, ring, count, members: self.changed(ring, set(members[:count]), held=bool(quorate))
        )

    def changed(self, ring: int, members: set[int], *, held: bool) -> None:
        """Take a notice of Corosync."""
        before, self.seen = self.seen, self.seen.then(ring, members, time.monotonic(), quorate=held)
        if held and (lost := before.members - members):
            # In a separate thread, because the monitor may hang.
            threading.Thread(target=go_on_without, args=(lost,), daemon=True).start()
        if held and not self.held:
            threading.Thread(target=self._leave_behind, daemon=True).start()
        if held != self.held:
            say("The cluster has quorum." if held else "This node has lost the quorum.")
        self.held = held
        if self.seen != before:
            membership.save(self.seen)

    def _leave_behind(self) -> None:
        """Go on without the members that are still missing a moment after the quorum has returned."""
        time.sleep(REJOIN)
        if self.held and (missing := {node for node, _when in self.seen.moves} - self.seen.members):
            go_on_without(missing)

    def listen(self) -> None:
        """Listen for ever. This needs a separate thread, because Corosync may hang."""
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
            self.changed(0, set(), held=False)
            time.sleep(LOOK)


class Storage:
    """Ask Ceph's monitors whether this node is fenced."""

    def __init__(self, address: str, timeout: int = 1) -> None:
        """`address` is marked when the node is fenced. The monitors have `timeout` seconds to answer."""
        self.address, self.timeout = address, timeout
        self.monitors = 0
        # Why they can't be asked, if the fault is on this node.
        self.mistake = ""
        # When they last said that this node is not fenced.
        self.cleared = -math.inf
        self._heard = time.monotonic()
        self._marks: Marks | None = None
        self._next: Marks | None = None
        self._connecting = threading.Thread(target=self._connect, daemon=True)

    def _connect(self) -> None:
        """Connect in a separate thread, because that takes many timeouts."""
        fences = None
        try:
            fences = marks(self.timeout, persistent=True)
            self.monitors = fences.keepers()
            fences.connect()
            self._next = fences
        except OSError as error:
            self._failed(error)
            if fences:
                fences.close()

    def _replace(self) -> None:
        """Use the new connection. The threads and files of the old one stay until it is closed, which may hang."""
        old, self._marks, self._next = self._marks, self._next, None
        if old:
            threading.Thread(target=old.close, daemon=True).start()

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
        if self._marks is None or self.silent() > LOST:
            if not self._connecting.is_alive():
                self._connecting = threading.Thread(target=self._connect, daemon=True)
                self._connecting.start()
            self._connecting.join(LOOK)
        if self._next:
            self._replace()
        if self._marks is None:
            return None
        try:
            marked = self._marks.marked(self.address, often=True)
        except OSError as error:
            self._failed(error)
            return None
        self._heard, self.mistake = time.monotonic(), ""
        if not marked:
            self.cleared = self._heard
        return marked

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
        succeeded, output = attempt("attrd_updater", "--name", ATTRIBUTE, *options, seconds=5)
        return output if succeeded else None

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
        if len(found) < (2 if external_settings() else majority(storage.monitors)):
            self._without = time.monotonic()
        return time.monotonic() - self._without > RETURN * storage.timeout


def own_taps() -> Iterator[str]:
    """The taps of guests without a disk in a pool, such as a storage VM or a firewall. They can't run anywhere else."""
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


def apart_rules(seconds: float) -> str:
    """The firewall rules that keep Corosync from the other nodes, after so many seconds."""
    # The kernel takes a timeout of 0 for none.
    return APART.format(elements=f"elements = {{ udp timeout {seconds * 1000:.0f}ms }};" if seconds > 0.01 else "")


def network_rules(closed: bool, corosync_at: float | None) -> str:
    """Return all firewall rules of the guard. They replace its earlier ones."""
    rules = OPEN + closed_rules() if closed else OPEN
    if closed and corosync_at is not None:
        rules += apart_rules(corosync_at - time.monotonic())
    return rules


class Network:
    """Open or close the network for guests and Corosync."""

    def __init__(self) -> None:
        """The state is unknown, because a previous process may have closed the network for a good reason."""
        self.closed: bool | None = None
        self._wanted: tuple[bool, float | None] | None = None
        self._lock = threading.Lock()

    def close(self, *, closed: bool, corosync_at: float | None) -> None:
        """Close or open the network. Close it each time, because the guests and the time for Corosync change.

        Corosync keeps it until `corosync_at`, or for good.
        """
        self._wanted = closed, corosync_at
        if not closed and self.closed is False:
            return
        with self._lock:
            done = execute("nft", "-f", "-", input=network_rules(*self._wanted))
        if done.returncode == 0 and closed != self.closed:
            say("The guests have no network until the storage answers." if closed else "The network is open.")
            self.closed = closed

    def mend(self) -> None:
        """Restore the rules if a firewall has removed them, or has loaded an old copy of them."""
        if self._wanted and not ruleset.in_effect("cairn", network_rules(*self._wanted)):
            with self._lock:
                execute("nft", "-f", "-", input=network_rules(*self._wanted))

    def watch(self) -> None:
        """Restore the rules after each change. It needs its own thread, because the guard may wait for the monitors."""
        ruleset.watch("cairn", self.mend)


def active(service: str) -> bool:
    """Whether any Pacemaker daemon runs, even while it stops. Before it starts, its service only runs unfence.py."""
    processes = read(CGROUPS / service / "cgroup.procs").split()
    return any(read(PROC / process / "comm").startswith("pacemaker") for process in processes)


def in_maintenance() -> bool:
    """Whether this node or the cluster is in maintenance mode. Pacemaker would not start its guests elsewhere then."""
    shown = pacemaker_status(5)
    own = f"nodes/node[@name='{socket.gethostname()}'][@maintenance='true']"
    return any(shown.find(path) is not None for path in (own, "summary/cluster_options[@maintenance-mode='true']"))


def leave(service: str, why: str) -> None:
    """Kill Pacemaker, and then the guests that run elsewhere or soon will.

    All Pacemaker daemons are killed at once, so that none of them can start anything. systemd restarts the service with
    unfence.py, which waits for the storage and lifts the fence. This starts no program, because the system disk may
    hang.
    """
    say(why)
    roster.revoke_permit()
    with contextlib.suppress(OSError):
        (CGROUPS / service / "cgroup.kill").write_text("1", encoding="ascii")
    end_guests()


class Silence(NamedTuple):
    """ha_silence_seconds, and how long the others wait for a node after Corosync has lost it (silence.py)."""

    seconds: float
    patience: float

    def over(self, quorum: Quorum, storage: Storage) -> float:
        """From when on the others may have fenced this node, which is alone. Until then, it may simply rejoin them.

        A node that was frozen notices the loss of its quorum late, so the last answer of the monitors counts, too.
        """
        lost = -math.inf if quorum.held else quorum.seen.since
        return min(lost + self.patience, storage.cleared + self.seconds + REJOIN)

    def outlasted(self, quorum: Quorum, storage: Storage) -> bool:
        """Whether the storage has been away for longer than a pause explains, or several of them in a row."""
        limit = max(LOST + TOGETHER, (self.seconds + RECONNECT) / storage.timeout)
        return storage.silent() > limit and time.monotonic() - quorum.seen.changed > TOGETHER * storage.timeout


class Guard:
    """The guard of this node. `service` is the systemd unit of Pacemaker, which differs on a remote node."""

    def __init__(self, service: str, storage: Storage, silence: Silence) -> None:
        """Nothing is asked or changed yet."""
        self.service, self.storage, self.silence = service, storage, silence
        self.quorum, self.peers, self.network = Quorum(), Peers(), Network()

    def look(self) -> None:
        """Check the state once, and act on it. A remote node has no quorum information."""
        service, quorum, storage = self.service, self.quorum, self.storage
        remote = service != "pacemaker.service"
        fenced = storage.fenced()
        # Ask again, because a Pacemaker that has just started has already lifted the fence.
        if fenced and (active(service) or guests()) and storage.fenced():
            leave(service, "This node was fenced, and its guests run elsewhere.")
        lost = storage.silent() > LOST
        # Without Pacemaker, a node is as good as fenced, whatever Corosync reports.
        alone = not quorum.held or (lost and not active(service) and bool(guests()))
        # Only the monitors give guests their network back, not a quorum. Remote nodes are never cut off here: they are
        # powered off or reset before their guests start elsewhere.
        closed = (alone or bool(self.network.closed)) and fenced is not False and not remote
        self.network.close(closed=closed, corosync_at=self.silence.over(quorum, storage) if alone else None)
        if remote or quorum.held:
            self.peers.say(lost=lost or bool(storage.mistake))
            others = lost and self.peers.have_storage(storage)
            if others and self.silence.outlasted(quorum, storage) and active(service) and not in_maintenance():
                leave(service, "This node has lost its storage. The others still have it, and take over.")


def serve(service: str, timeout: int, silence: Silence) -> None:
    """Run forever."""
    STATE.mkdir(exist_ok=True)
    own = settings()["nodes"][socket.gethostname()]
    guard = Guard(service, Storage(own["storage"], timeout), silence)
    for work in (guard.quorum.listen, elections.watch, guard.network.watch):
        threading.Thread(target=work, daemon=True).start()
    guard.look()
    notify("READY=1")
    while True:
        time.sleep(LOOK * timeout)
        guard.look()


def main() -> None:
    """Entry point."""
    # Now, so that the time for it doesn't count as silence of the monitors.
    prepare()
    serve(sys.argv[1], int(sys.argv[2]), Silence(*map(float, sys.argv[3:5])))
