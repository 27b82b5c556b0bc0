# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What one cluster tells the other about a move, as a word that a person or a program passes on. Pure.

A ticket is no secret: it has certificates, and no keys. Whoever may run the playbook that takes it is believed.

Private to the collection.
"""

from __future__ import annotations

import base64
import json
import re
import zlib
from dataclasses import asdict, replace

from ...base.formats import understood, versioned
from ...base.resource import Object, ResourceError
from ...cluster.operations import identities
from ...cluster.operations.custody import Move, Stage

PREFIX = "cairn-ticket."
MOST_BYTES = 1 << 20
NAME = re.compile(r"[A-Za-z0-9][A-Za-z0-9._-]*")
# The details that the ticket of each stage has.
DETAILS: dict[str, dict[str, type]] = {
    Stage.OFFERED: dict.fromkeys(("guest", "definition", "certificate"), str)
    | dict.fromkeys(("variables", "sizes", "processor"), dict),
    Stage.GIVEN: {},
    Stage.KEPT: {},
    Stage.ARRIVING: {"address": str, "port": int, "certificate": str},
    Stage.ARRIVED: {},
    Stage.DROPPED: {},
}
FOR_TARGET = (Stage.OFFERED, Stage.GIVEN, Stage.KEPT)


def to_ticket(move: Move) -> str:
    """Return the ticket of a record."""
    passport = identities.passport(move.details) if move.stage == Stage.OFFERED else {}
    shown = replace(move, details={name: move.details[name] for name in DETAILS[move.stage]} | passport)
    packed = zlib.compress(json.dumps(versioned("relocation", asdict(shown))).encode(), 9)
    return PREFIX + base64.urlsafe_b64encode(packed).decode().rstrip("=")


def _unpacked(text: str) -> Move:
    """Raise ValueError, or the like, for what is not a whole ticket."""
    unpacker = zlib.decompressobj()
    content = unpacker.decompress(base64.urlsafe_b64decode(text.removeprefix(PREFIX) + "=="), MOST_BYTES)
    if not (text.startswith(PREFIX) and unpacker.eof):
        raise ValueError(text)
    record: Object = dict(json.loads(content))
    move = Move(**understood("relocation", record, "The ticket"))
    kinds = [(move.number, int), *((move.details[name], kind) for name, kind in DETAILS[move.stage].items())]
    names = (move.vm, move.source, move.origin, *filter(None, (move.target, move.copy)))
    if not (all(isinstance(*pair) for pair in kinds) and all(map(NAME.fullmatch, names))):
        raise ValueError(text)
    return move


def from_ticket(text: str, *, target: bool) -> Move:
    """Return what a ticket says. Raise ResourceError unless it is whole, and for the `target` or else the source."""
    try:
        move = _unpacked("".join(text.split()))
    except (ValueError, TypeError, LookupError, RecursionError, zlib.error) as error:
        raise ResourceError(f"The ticket is damaged; pass the whole word that begins with {PREFIX}") from error
    if (move.stage in FOR_TARGET) != target:
        playbook = "send" if target else "receive"
        raise ResourceError(f"This ticket is for the other cluster; pass it to playbooks/vm/{playbook}.yml there.")
    return move
