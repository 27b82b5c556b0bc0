# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How the self-test knows its own guests. Pure.

A name proves nothing, because anybody may choose it. The mark is a UUID that follows from the name in a way that only
the self-test uses, so a VM that is named like a guest, or a guest that somebody has renamed, doesn't have it.

Private to the collection.
"""

from __future__ import annotations

import re
import uuid

NAMESPACE = uuid.uuid5(uuid.NAMESPACE_DNS, "selftest.cairn.hci")
PREFIX = "selftest-"
# A run has a random name, with which those of its guests and images begin.
GUEST = re.compile(rf"({PREFIX}[0-9a-f]{{8}})-[a-z0-9]+")
DESCRIPTION = "A guest of the self-test. 'playbooks/selftest.yml -e only=cleanup' removes it."


def new_run() -> str:
    """Return the name of a run."""
    return f"{PREFIX}{uuid.uuid4().hex[:8]}"


def guest_uuid(name: str) -> str:
    """Return the mark of a guest."""
    return str(uuid.uuid5(NAMESPACE, name))


def is_guest(name: str, identity: str) -> bool:
    """Whether a domain with this name and UUID belongs to the self-test."""
    return bool(GUEST.fullmatch(name)) and identity == guest_uuid(name)


def disk_of(guest: str) -> str:
    """Return what a guest's disk is called outside Ceph. That is a mark of its run, which clones and backups keep."""
    return f"disk{guest_uuid(owner_of(guest)[0])[:8]}"


def volume_of(guest: str) -> str:
    """Return the volume of that disk. By its name, each node knows it without the journal."""
    return f"{guest}.{disk_of(guest)}"


def is_volume(name: str) -> bool:
    """Whether a volume outside Ceph belongs to the self-test."""
    guest = owner_of(name)[1]
    return bool(guest) and name == volume_of(guest)


def owner_of(image: str) -> tuple[str, str]:
    """Return the run and the guest that an image is named after; empty if there are none."""
    found = GUEST.fullmatch(image.partition(".")[0])
    return (found[1], found[0]) if found else ("", "")
