# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How pools, volumes and notes are written in LVM. Pure.

No volume's name has a plus sign. So logical volumes that begin with one are the pool's own, and elsewhere it breaks up
the words that lvm(8) reserves.

Private to the collection.
"""

from __future__ import annotations

import base64
import json
import re
import zlib
from collections.abc import Iterable

from ....base.resource import ResourceError

GROUP, OWN = "cairn-", "+"
# Debian's installer names the system's group HOST-vg, and the name of a host may begin like our groups.
SYSTEM = "-vg"
# Tags: of a group, with its kind and with the ID of its cluster; of a volume, with its ID and with a part of a note.
KIND_TAG, CLUSTER_TAG, ID_TAG, NOTE_TAG = "cairn.kind=", "cairn.cluster=", "cairn.id=", "cairn.note="
# lvm(8) allows 1024 characters in a tag.
NOTE_PART = 960
# device-mapper allows 127 characters; the rest is for the pool's own prefixes and LVM's suffixes.
LONGEST_MAPPING = 119
RESERVED = re.compile(
    r"^s(?=napshot)|^p(?=vmove)"
    r"|_(?=cdata|cmeta|corig|cpool|cvol|imeta|iorig|mimage|mlog|pmspare|rimage|rmeta|tdata|tmeta|vdata|vorigin|wcorig)"
)


def group_of(pool: str) -> str:
    """Return the volume group of a pool."""
    return GROUP + pool


def logical_name(name: str) -> str:
    """Return the logical volume of a volume."""
    return RESERVED.sub(lambda match: match[0] + OWN, name)


def volume_name(logical: str) -> str:
    """Return the volume of a logical volume."""
    return logical.replace(OWN, "")


def device_of(pool: str, name: str) -> str:
    """Return the block device of a volume."""
    return f"/dev/{group_of(pool)}/{logical_name(name)}"


def volume_at(device: str) -> str | None:
    """Return `pool/name` for what `device_of` has returned; None for other devices."""
    match = re.fullmatch(rf"/dev/{GROUP}([^/]+)(?<!{SYSTEM})/([^/+][^/]*)", device)
    return f"{match[1]}/{volume_name(match[2])}" if match else None


def mapping_of(group: str, logical: str) -> str:
    """Return device-mapper's name of a logical volume."""
    return "-".join(part.replace("-", "--") for part in (group, logical))


def check_name(pool: str, name: str) -> None:
    """Raise ResourceError unless LVM can have a volume of this name."""
    if not re.fullmatch(r"\w[\w.-]*", name, re.ASCII):
        raise ResourceError(f"{pool}/{name}: use only letters, digits, '.', '_' and '-' in the name of a volume.")
    if (excess := len(mapping_of(group_of(pool), logical_name(name))) - LONGEST_MAPPING) > 0:
        raise ResourceError(f"{pool}/{name}: this name is too long for LVM; shorten it by {excess} characters.")


def tagged(tags: Iterable[str], prefix: str) -> str:
    """Return the value of a tag; empty if there is none."""
    return next((tag.removeprefix(prefix) for tag in tags if tag.startswith(prefix)), "")


def note_tags(notes: dict[str, str]) -> list[str]:
    """Return the tags for all notes of a volume. They are compressed together, as definitions are much alike."""
    text = base64.b64encode(zlib.compress(json.dumps(notes, sort_keys=True).encode())).decode() if notes else ""
    return [f"{NOTE_TAG}{at:09}:{text[at : at + NOTE_PART]}" for at in range(0, len(text), NOTE_PART)]


def notes_in(tags: Iterable[str], path: str) -> dict[str, str]:
    """Return the notes in the tags of the volume `path`."""
    text = "".join(tag.partition(":")[2] for tag in sorted(tags) if tag.startswith(NOTE_TAG))
    try:
        return dict(json.loads(zlib.decompress(base64.b64decode(text)))) if text else {}
    except (ValueError, zlib.error) as error:
        raise ResourceError(f"{path}: its tags {NOTE_TAG}* are damaged; /etc/lvm/archive has older ones.") from error
