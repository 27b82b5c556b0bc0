# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The mistakes in the settings of a pool on a SAN, for preflight and for the nodes. Pure.

Private to the collection.
"""

from __future__ import annotations

import re
from collections.abc import Iterator

from ....base.resource import Object, ResourceError
from . import iscsi

# The first digit is the type of the LUN's own ID: a text of its vendor, an EUI of 8, 12 or 16 bytes, or an NAA.
WWID = re.compile(
    r"(?!0x)[01S][\w.-]{7,}|2[0-9a-f]{16}([0-9a-f]{8}){0,2}|36[0-9a-f]{31}|3[1235][0-9a-f]{15}"
    r"|(eui|nvme|uuid)\.[0-9a-f-]{8,}",
    re.ASCII,
)
WWID_FORM = "the whole WWID that 'multipath -ll' shows; for an array's naa.624A..., that is 3624a... in small letters"


def faults(settings: Object) -> Iterator[str]:
    """Yield a sentence for each mistake. It begins with the name of the setting, and never has the password."""
    if not settings["wwids"]:
        yield "wwids is empty; list the LUNs."
    yield from (
        f"wwids: {one!r} is invalid; write {WWID_FORM}." for one in settings["wwids"] if not WWID.fullmatch(one)
    )
    if not (given := settings.get("iscsi")):
        return
    is_needed = not all("/" in portal for portal in given.get("portals") or [""])
    if ((target := given.get("target")) or is_needed) and not iscsi.TARGET.fullmatch(target or ""):
        yield f"iscsi.target: {target!r} is invalid; write a name such as {iscsi.EXAMPLE}."
    try:
        if not (given.get("portals") and iscsi.portals(given)):
            yield "iscsi.portals is empty; list the addresses of the target."
    except ResourceError as error:
        yield f"iscsi.portals: {error}"
    login = [given[key] for key in ("user", "password") if given.get(key)]
    if len(login) == 1:
        yield "iscsi: CHAP needs both user and password; set both, or neither."
    if not all(re.fullmatch("[!-~]{1,255}", text) for text in login):
        yield "iscsi: user and password for CHAP can only have ASCII without blanks; choose others."
