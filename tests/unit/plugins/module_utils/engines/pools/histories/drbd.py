"""DRBD 8.4 with `fencing resource-and-stonith`, as far as the rules depend on it.

It follows drbd_state.c (sanitize_state, after_state_ch), drbd_nl.c (drbd_set_role, conn_try_outdate_peer, attach) and
drbd_receiver.c (drbd_sync_handshake) of Linux. Each end notices by itself that a connection has ended.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from itertools import count

from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError

DISKLESS, INCONSISTENT, OUTDATED, UNKNOWN = "Diskless", "Inconsistent", "Outdated", "DUnknown"
CONSISTENT, UP_TO_DATE = "Consistent", "UpToDate"
UUIDS = count(1)


@dataclass
class Disk:
    """A logical volume with its metadata. That stays as it is from the moment when the disk fails."""

    generations: tuple[int, ...] = ()  # the current UUID, after all earlier ones
    ahead: bool = False  # it has a bitmap UUID
    state: str = INCONSISTENT
    peer_outdated: bool = False
    stale: bool = True  # what DRBD does not know: it lacks an acknowledged write


@dataclass
class Connection:
    ends: tuple[Device, Device]
    alive: bool = True
    source: Device | None = None  # of a resync


class Device:
    """One resource in the kernel of one node. `handler` says whether the fence-peer handler exits with 4."""

    def __init__(self, node: str, handler: Callable[[], bool], background: Callable[[Callable[[], object]], None]):
        self.node, self.handler, self.background = node, handler, background
        self.backing: Disk | None = None
        self.disk, self.peer_disk = DISKLESS, UNKNOWN
        self.primary = self.peer_primary = self.frozen = self.two_primaries = False
        self.wanted_peer = ""
        self.connection: Connection | None = None
        self.connections = 0
        self.exposed: tuple[int, ...] = ()  # the generation that its users have seen

    @property
    def peer(self) -> Device:
        assert self.connection
        return self.connection.ends[self.connection.ends[0] is self]

    @property
    def linked(self) -> bool:
        return bool(self.connection and self.connection.alive)

    def changed(self) -> None:
        """Tell the peer, and write the metadata."""
        ends = (self, self.peer) if self.linked else (self,)
        for end in ends:
            if self.linked:
                end.peer_disk, end.peer_primary = end.peer.disk, end.peer.primary
            if end.backing:
                end.backing.state, end.backing.peer_outdated = end.disk, end.peer_disk in (INCONSISTENT, OUTDATED)
            alone = end.disk == UP_TO_DATE and end.peer_disk != UP_TO_DATE
            if alone and (end.primary or end.peer_primary) and not end.frozen:
                end.new_generation()
        for end in ends:
            if end.backing and end.disk == UP_TO_DATE:
                for user in ends:
                    user.exposed = end.backing.generations

    def new_generation(self) -> None:
        assert self.backing
        if not self.backing.ahead:
            self.backing.generations, self.backing.ahead = (*self.backing.generations, next(UUIDS)), True

    def attach(self, disk: Disk) -> None:
        if self.connection and not self.linked:
            return
        if (self.primary or self.peer_primary) and self.peer_disk != UP_TO_DATE and disk.generations != self.exposed:
            return  # "Can only attach to data with current UUID"
        self.backing, self.disk = disk, CONSISTENT if disk.state == UP_TO_DATE else disk.state
        if self.connection:
            if not self.handshake(self.peer, attaching=True):
                self.backing, self.disk = None, DISKLESS
            return
        if disk.peer_outdated:
            self.peer_disk, self.disk = OUTDATED, UP_TO_DATE if self.disk == CONSISTENT else self.disk
        self.changed()

    def detach(self) -> None:
        """The disk fails. No handler is called, and nothing is frozen."""
        self.backing, self.disk = None, DISKLESS
        if self.connection:
            self.connection.source = None
        self.changed()

    def handshake(self, other: Device, *, attaching: bool = False) -> bool:
        """Connect, or go on after a disk was attached. Return whether DRBD agrees."""
        ends, source = (self, other), None
        if self.primary and other.primary and not (self.two_primaries and other.two_primaries):
            return False
        if self.backing and other.backing:
            target, newer = sorted(ends, key=lambda end: (end.disk != INCONSISTENT, len(end.backing.generations)))
            old, new = target.backing.generations, newer.backing.generations
            if target.disk != INCONSISTENT and old != new[: len(old)]:
                return False  # "Split-Brain detected but unresolved"
            if newer.disk != INCONSISTENT and (old != new or target.disk == INCONSISTENT):
                if target.primary and target.disk != INCONSISTENT and not (attaching and target is self):
                    return False  # "I shall become SyncTarget, but I am primary!"
                source = newer
        for end, peer in (ends, ends[::-1]):
            if end.primary and not end.backing and peer.backing and peer.backing.generations != end.exposed:
                return False  # "Can only connect to data with current UUID"
        connection = self.connection or Connection(ends)
        for end in ends:
            end.connections += end.connection is None
            end.connection, end.frozen = connection, False
            # "D_CONSISTENT and D_OUTDATED vanish when we get connected", even to a peer without a disk.
            end.disk = UP_TO_DATE if end.disk in (CONSISTENT, OUTDATED) else end.disk
        if source:
            connection.source = source
            source.new_generation()
            source.peer.disk = INCONSISTENT
        self.changed()
        return True

    def finish_resync(self) -> None:
        """On the source."""
        assert self.connection
        own, theirs = self.backing, self.peer.backing
        assert own
        assert theirs
        own.ahead = theirs.ahead = False
        theirs.generations, theirs.stale = own.generations, own.stale
        self.connection.source, self.peer.disk = None, UP_TO_DATE
        self.changed()

    def notice_loss(self) -> None:
        """The connection ends for this node."""
        if not self.connection:
            return
        self.connection.alive = False
        self.connection, self.peer_primary = None, False
        self.peer_disk = self.peer_disk if self.peer_disk in (INCONSISTENT, OUTDATED) else UNKNOWN
        if self.primary and self.peer_disk == UNKNOWN and self.disk == UP_TO_DATE:
            self.frozen = True
            self.background(self.outdate_peer)
        self.changed()

    def leave(self) -> None:
        """`drbdsetup down` of a secondary. Beside a primary it outdates itself, and no handler is called."""
        if self.linked and self.peer_primary and self.disk == UP_TO_DATE and self.peer.disk == UP_TO_DATE:
            self.disk = OUTDATED
            self.changed()
        if self.linked:
            self.peer.notice_loss()
        self.notice_loss()
        self.backing, self.disk, self.peer_disk, self.wanted_peer = None, DISKLESS, UNKNOWN, ""

    def outdate_peer(self) -> None:
        before = self.connections
        # The answer of a handler is ignored if there has been a connection since it was called.
        if self.handler() and not self.connection and self.connections == before:
            self.peer_disk, self.frozen = OUTDATED, False
            self.disk = UP_TO_DATE if self.disk == CONSISTENT else self.disk
            self.changed()

    def promote(self) -> None:
        if self.primary:
            return
        if not self.linked:
            self.notice_loss()
            if self.peer_disk == UNKNOWN and self.disk in (CONSISTENT, UP_TO_DATE):
                self.outdate_peer()
        if self.linked:
            both = self.two_primaries and self.peer.two_primaries
            agreed = UP_TO_DATE in (self.disk, self.peer_disk) and (both or not self.peer_primary)
        else:
            agreed = not self.connection and self.disk == UP_TO_DATE and self.peer_disk != UNKNOWN
        if not agreed:
            raise ResourceError("State change failed")
        self.primary = True
        self.changed()

    def demote(self) -> None:
        self.primary = self.frozen = False
        self.changed()

    def written(self) -> list[Device]:
        """Return the devices whose disks get a write now; none if it waits or fails."""
        if not self.primary or self.frozen or (self.connection and not self.linked):
            return []
        ends = [end for end in ((self, self.peer) if self.connection else (self,)) if end.backing]
        return ends if any(end.disk == UP_TO_DATE for end in ends) else []
