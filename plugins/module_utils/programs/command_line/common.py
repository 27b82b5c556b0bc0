# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What all commands of `cairn` on a node share: who asks, and tables.

Private to the collection. It runs on the nodes without Ansible.
"""

from __future__ import annotations

import os
from collections.abc import Iterable

from ...base.units import aligned
from ...engines.node.members import members
from ...engines.store.opener import options_here
from ...verbs.verb import Context

TIMEOUT_SECONDS = 15


def context(*, check: bool = False) -> Context:
    """Return who has typed the command, and what site.yml has noted on this node, with this node's key."""
    known, by = members(), os.environ.get("SUDO_USER") or "root"
    client = options_here(TIMEOUT_SECONDS)["client"]
    return Context(by, known.nodes, list(known.storage_vms), check, client, TIMEOUT_SECONDS)


def table(titles: str, rows: Iterable[Iterable[object]]) -> list[str]:
    """Return the lines of a table whose titles are separated by commas."""
    cells = [["" if cell is None else cell for cell in row] for row in rows]
    return aligned([titles.split(","), *cells]) if cells else ["There is none."]
