# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Where in its file a value or a parser's error stands.

Private to the collection.
"""

from __future__ import annotations

from typing import NamedTuple

from .access import InterfaceGone, missing, optional

MODULE = "ansible._internal._datatag._tags"
ORIGIN = optional(MODULE, "Origin")


class Place(NamedTuple):
    """Lines and columns begin with 1; 0 is unknown. An INI file has no columns."""

    path: str = ""
    line: int = 0
    column: int = 0


def is_known() -> bool:
    """Whether this ansible-core tells places the way that we ask for them."""
    return all(hasattr(ORIGIN, name) for name in ("get_tag", "path", "line_num", "col_num"))


def why_unknown(purpose: str) -> str:
    """Return the sentence for an ansible-core that doesn't."""
    return missing(f"{MODULE}.Origin", purpose)


def require(purpose: str) -> None:
    """Raise InterfaceGone unless places are known."""
    if not is_known():
        raise InterfaceGone(why_unknown(purpose))


def place_of(value: object) -> Place:
    """Return the place of a value, or of the `obj` of an error; an empty one if it is unknown."""
    origin = (value if isinstance(value, ORIGIN) else ORIGIN.get_tag(value)) if is_known() else None
    return Place(origin.path or "", origin.line_num or 0, origin.col_num or 0) if origin else Place()
