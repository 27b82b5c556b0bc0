# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The note in a guest that a snapshot has paused or frozen, and how the guest is let go.

Only whom the note names lets the guest go, so nobody ends a later pause of somebody else.

This file is also the program of the systemd unit that outlives a snapshot. The unit gets its text, because a module's
code is gone when the module has ended. So it imports nothing of the collection, and has no dollar sign.

Private to the collection.
"""

from __future__ import annotations

import importlib
import sys
import time
from contextlib import closing, suppress
from typing import Any
from xml.etree import ElementTree as ET

NAMESPACE, PREFIX = "https://cairn.hci/still", "still"
# The mark of a migration's copy (arrival.py).
ARRIVING = "urn:cairn:migration"
THAW, RESUME = "domfsthaw", "resume"
# Seconds for a guest to write its caches to disk, and for its disks to stand still in all.
FREEZE, LIMIT = 30, 60


def _libvirt() -> Any:
    return importlib.import_module("libvirt")


def _element(domain: Any) -> ET.Element:
    libvirt = _libvirt()
    try:
        text = domain.metadata(libvirt.VIR_DOMAIN_METADATA_ELEMENT, NAMESPACE, libvirt.VIR_DOMAIN_AFFECT_LIVE)
    except libvirt.libvirtError as error:
        if error.get_error_code() != libvirt.VIR_ERR_NO_DOMAIN_METADATA:
            raise
        return ET.Element("since")
    return ET.fromstring(text)


def read_note(domain: Any) -> dict[str, str]:
    """Return what lets a running domain go on, RESUME before THAW, each with the unit that does it."""
    note = _element(domain).attrib
    # Older releases only wrote `command`.
    return {one: note.get(one, "") for one in (RESUME, THAW) if one in note or one == note.get("command")}


def is_overdue(domain: Any) -> bool:
    """Whether the note is older than its snapshot may take."""
    note = _element(domain)
    return abs(time.time() - float(note.get("at", "0"))) > int(note.get("limit", LIMIT))


def write_note(domain: Any, command: str, unit: str | None, limit: int = LIMIT) -> None:
    """Note the unit that will carry out a command; None takes the command out. libvirt refuses that in a migration."""
    libvirt, old = _libvirt(), read_note(domain)
    note = {key: value for key, value in (old | {command: unit}).items() if value is not None}
    if note != old:
        at = _element(domain).get("at", "0") if unit is None else f"{time.time():.0f}"
        element = ET.Element("since", note, command=RESUME if RESUME in note else THAW, at=at)
        element.attrib |= {} if limit == LIMIT else {"limit": str(limit)}
        text, live = ET.tostring(element, "unicode") if note else None, libvirt.VIR_DOMAIN_AFFECT_LIVE
        domain.setMetadata(libvirt.VIR_DOMAIN_METADATA_ELEMENT, text, PREFIX, NAMESPACE, live)


def let_go(domain: Any, command: str, unit: str) -> bool | None:
    """Thaw or resume a guest on behalf of a unit; return whether it was still frozen or paused.

    Return None for the copy of a migration, which has the note, too, but is not the guest.
    """
    libvirt = _libvirt()
    state, reason = domain.state()
    paused = bool(state == libvirt.VIR_DOMAIN_PAUSED)
    if paused and (reason == libvirt.VIR_DOMAIN_PAUSED_MIGRATION or ARRIVING in domain.XMLDesc()):
        return None
    # A needless thaw does no harm, but a needless resume ends somebody's pause.
    if read_note(domain).get(command, unit if command == THAW else None) != unit:
        return False
    if command == THAW:
        # Without a limit, one agent that hangs would hold up the snapshots of all VMs.
        domain.agentSetResponseTimeout(FREEZE)
        held = bool(domain.fsThaw())
        domain.agentSetResponseTimeout(libvirt.VIR_DOMAIN_AGENT_RESPONSE_TIMEOUT_BLOCK)
    elif held := paused:
        domain.resume()
    with suppress(libvirt.libvirtError):
        if read_note(domain).get(command) == unit:
            write_note(domain, command, None)
    return held


def release_overdue(domain: Any, commands: tuple[str, ...] = (RESUME, THAW)) -> bool:
    """Let a guest go that a snapshot has left behind; return whether there was such a note."""
    note = {command: unit for command, unit in read_note(domain).items() if command in commands}
    return bool(note) and is_overdue(domain) and None not in [let_go(domain, *pair) for pair in note.items()]


def guard(command: str, name: str, unit: str, *uris: str) -> None:
    """Look for a guest on all nodes, until it is found and goes on."""
    libvirt = _libvirt()
    while True:
        for uri in uris:
            with suppress(libvirt.libvirtError), closing(libvirt.open(uri)) as connection:
                if let_go(connection.lookupByName(name), command, unit) is not None:
                    return
        time.sleep(1)


if __name__ == "__main__":
    guard(*sys.argv[1:])
