# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The record of a mirrored volume, and the rules for changing it. Pure.

DRBD can't tell a stale copy: one that was cut off calls itself UpToDate. So the record in the store decides.

- Before a node acknowledges a write that its peer lacks, it takes the peer out of `current`. DRBD holds the writes
  back until then, and only the owner may do it.
- Only the owner puts the peer back. The peer's view may be from before the link was cut.
- When a disk fails, DRBD holds nothing back, so the record lags. Therefore a copy that has not met its peer since it
  was attached needs more than its place in `current`; see `refusal`.

Each rule is applied by compare-and-swap: read the record, THEN look at DRBD, and write only if the record is still the
same. A rule that returns None writes nothing. Any record that it returns is written, even an equal one.

Private to the collection.
"""

from __future__ import annotations

from dataclasses import asdict, dataclass, replace

from ....base.resource import Object, ResourceError
from ..pool import Elsewhere, VolumeBusy

# DRBD's states of a disk. CONSISTENT is that of a copy which has not met its peer since it was attached.
UP_TO_DATE = "UpToDate"
CONSISTENT = "Consistent"
OUTDATED = "Outdated"
CHOOSE = "playbooks/vm/choose_copy.yml"


class StaleCopy(ResourceError):
    """This copy may lack writes that a guest was told are safe."""

    code = "copy_stale"


class NotOwner(ResourceError):
    """Another node has taken the volume."""

    code = "copy_not_owned"


class OneCopy(ResourceError):
    """That needs both copies."""

    code = "copy_missing"


@dataclass(frozen=True)
class Record:
    """What the cluster has agreed about one volume."""

    pair: tuple[str, ...]
    owner: str  # the node that has it, or had it last
    current: tuple[str, ...]  # the nodes whose copies have every acknowledged write, in the order of `pair`
    writing: bool = False  # it is in use, or its use has not ended in order; `current` may not know of a failed disk
    beside: str = ""  # the second primary, during a migration
    former: str = ""  # the node that has left the pair; it keeps its copy until both are current again

    @classmethod
    def first(cls, owner: str, second: str) -> Record:
        """Return the record of a new volume."""
        return cls((owner, second), owner, (owner, second))

    @classmethod
    def from_json(cls, stored: Object) -> Record:
        """Return a record as `to_json` has made it."""
        pair, current = tuple(stored["pair"]), tuple(stored["current"])
        return cls(pair, stored["owner"], current, stored["writing"], stored["beside"], stored["former"])

    def to_json(self) -> Object:
        """Return it for the store."""
        return asdict(self) | {"pair": list(self.pair), "current": list(self.current)}

    @property
    def is_whole(self) -> bool:
        """Whether both copies are current."""
        return self.current == self.pair

    def other(self, node: str) -> str:
        """Return the peer of a node of the pair."""
        return self.pair[self.pair[0] == node]


@dataclass(frozen=True)
class View:
    """What DRBD on one node says about a volume."""

    volume: str  # for messages: `pool/name`
    node: str
    peer: str  # the node to which it is connected now; empty if there is no connection
    primary: bool
    peer_primary: bool
    disk: str
    peer_disk: str
    ahead: bool = False  # its metadata has a bitmap UUID: it has been written without the peer. Only CONSISTENT asks.


def _meets(record: Record, view: View) -> bool:
    """Whether the node is connected to its peer, and not still to the one before."""
    return view.peer == record.other(view.node)


def _in_sync(record: Record, view: View) -> bool:
    return _meets(record, view) and view.disk == view.peer_disk == UP_TO_DATE


def _proven(record: Record, view: View) -> tuple[str, ...] | None:
    """Return the current copies, if the view of the owner proves which they are."""
    disks = {view.node: view.disk} | ({view.peer: view.peer_disk} if _meets(record, view) else {})
    good = tuple(node for node in record.pair if disks.get(node) == UP_TO_DATE)
    # A stale copy also becomes UpToDate by meeting a blank or missing disk, so one of them must be known as current.
    if view.primary or (_meets(record, view) and set(good) & set(record.current)):
        return good or None
    return None


def refusal(record: Record, view: View) -> str:
    """Return why a VM must not start on this node's copy; empty if it may."""
    if view.node not in record.current:
        if not record.current:
            return "the last current copy is lost"
        return f"only {record.current[0]} has the current copy"
    if view.disk == UP_TO_DATE:
        return ""
    if view.disk != CONSISTENT:
        return f"the copy there is {view.disk}"
    # The disk may have failed for a while, and the peer have written on, before the record could say so.
    if record.writing and (record.is_whole or not view.ahead):
        return f"the volume was in use when that node lost it, and {record.other(view.node)} may have newer data"
    return ""


def taken(record: Record, view: View, *, take_over: bool) -> Record:
    """Make this node the owner, before it is promoted. With `take_over`, also if the last one may still be using it."""
    if view.node not in record.pair:
        raise Elsewhere(f"{view.volume} is on {' and '.join(record.pair)}; run this on one of them.")
    if view.primary and view.node == record.owner:
        return record
    peer, meets = record.other(view.node), _meets(record, view)
    if view.peer_primary or (record.owner == peer and record.writing and not meets and not take_over):
        raise VolumeBusy(f"{view.volume} is in use on {peer}; stop what uses it there.")
    if why := refusal(record, view):
        raise StaleCopy(
            f"{view.volume} can't be used on {view.node}: {why}. Bring {peer} back, or use the volume there. If its "
            f"copy is lost for good, run {CHOOSE}."
        )
    current = record.current if _in_sync(record, view) else (view.node,)
    return replace(record, owner=view.node, current=current, beside="")


def joined(record: Record, view: View) -> Record:
    """Make this node the second primary, before it is promoted for a VM that migrates to it."""
    if view.node not in record.pair:
        raise Elsewhere(f"{view.volume} is on {' and '.join(record.pair)}, so its VM can't migrate to {view.node}.")
    if not (record.is_whole and _in_sync(record, view)):
        raise OneCopy(f"{view.volume} has only one current copy; migrate its VM when the other one has caught up.")
    if record.owner != view.peer or not view.peer_primary:
        raise NotOwner(f"{view.volume} is not in use on {view.peer}, so its VM can't migrate from there.")
    return replace(record, beside=view.node)


def confirmed(record: Record, view: View) -> Record:
    """Let this node write, after it was promoted. This defeats a peer that saw it as a secondary a moment ago."""
    if view.node not in (record.owner, record.beside):
        raise NotOwner(f"{record.owner} has taken {view.volume} meanwhile; try again.")
    return replace(record, writing=True)


def claimed(record: Record, view: View) -> Record:
    """Let this node write without its peer: the rule of the fence-peer handler, for a node that has no connection."""
    if view.node != record.owner:
        raise NotOwner(f"{view.node} must not write to {view.volume} alone, because {record.owner} has it.")
    # A secondary is being promoted, or has been demoted while the handler waited.
    fit = view.disk == UP_TO_DATE if view.primary else not refusal(record, view)
    if not fit:
        raise StaleCopy(f"{view.node} must not write to {view.volume} alone, because its copy may be stale.")
    return replace(record, current=(view.node,), beside="")


def handed_over(record: Record, volume: str, to: str) -> Record | None:
    """Make the second primary the owner, before the VM runs there. The last owner becomes the second primary."""
    if to == record.owner:
        return None
    if to != record.beside:
        raise OneCopy(f"{volume} has lost its copy on {to} during the migration; try again when that has caught up.")
    return replace(record, owner=to, beside=record.owner)


def tended(record: Record, view: View) -> Record | None:
    """Note what has happened without a handler: a resync has ended, a disk has failed, or a node was reset."""
    if view.node == record.beside and not view.primary:
        return replace(record, beside="")
    if view.node != record.owner:
        return None
    if not view.primary and (record.beside or (view.peer_primary and _meets(record, view))):
        return replace(record, owner=record.other(view.node), beside="")
    found = _noted(record, view, in_use=view.primary)
    return None if found == record else found


def released(record: Record, before: View) -> Record | None:
    """Note that this node has been demoted. `before` is its last view as a primary, when nothing wrote any more."""
    if before.node != record.owner or record.beside or before.peer_primary:
        return tended(record, replace(before, primary=False))
    found = _noted(record, before, in_use=False)
    # Only `tended` puts the peer back. If this node has gone on alone since `before`, both could begin a generation.
    return replace(record, writing=False) if found.is_whole and not record.is_whole else found


def _noted(record: Record, view: View, *, in_use: bool) -> Record:
    if (current := _proven(record, view)) is None:
        return record
    return replace(
        record,
        current=current,
        writing=record.writing and in_use,
        beside=record.beside if _meets(record, view) else "",
        former="" if current == record.pair else record.former,
    )


def emptied(record: Record, node: str) -> Record:
    """Note that a node has lost its copy, before it makes a blank one. This may leave no current copy."""
    # It may have written alone without the record knowing, and a blank copy would make the other one UpToDate.
    if record.writing and node == record.owner and node in record.current:
        return replace(record, current=())
    return replace(record, current=tuple(one for one in record.current if one != node))


def moved(record: Record, view: View, new: str) -> Record:
    """Put another node in the place of this node's peer. Write it only after the connection has been ended.

    Otherwise, this node's disk could fail, and writes go on to a copy that the record has forgotten.
    """
    if view.node not in record.pair or new in record.pair:
        raise ResourceError(f"{view.volume} is on {' and '.join(record.pair)}, so {view.node} can't copy it to {new}.")
    kept, old = view.node, record.other(view.node)
    if why := refusal(record, view):
        raise StaleCopy(f"{view.volume} can't be copied from {kept}: {why}. Bring {old} back, or run {CHOOSE}.")
    if record.beside or view.peer_primary or (record.owner == old and record.writing):
        raise VolumeBusy(f"{view.volume} is or was last in use on {old}; migrate its VM to {kept}, or start it there.")
    pair = tuple(new if node == old else node for node in record.pair)
    # If the last change of the pair has not been completed, `old` has never had a whole copy.
    former = record.former or old
    return replace(record, pair=pair, owner=kept, current=(kept,), former="" if former == new else former)


def chosen(record: Record, view: View) -> Record:
    """A person has decided that this node's copy counts. It may be that of the `former` node."""
    if view.node == record.former:
        record = replace(record, pair=(record.owner, view.node), former="")
    if view.node not in record.pair:
        raise Elsewhere(f"{view.volume} is on {' and '.join(record.pair)}; choose one of them.")
    if view.peer_primary:
        raise VolumeBusy(f"{view.volume} is in use on {view.peer}; stop its VM, or keep the copy there.")
    return replace(record, owner=view.node, current=(view.node,), writing=view.primary, beside="")
