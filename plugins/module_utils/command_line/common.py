# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What all commands of `cairn` on a node share: their settings, their result, and how they use a resource.

Private to the collection. It runs on the nodes without Ansible.
"""

from __future__ import annotations

import os
from collections.abc import Iterable
from contextlib import closing
from dataclasses import dataclass, field

from ansible_collections.cairn.hci.plugins.module_utils.node.members import members
from ansible_collections.cairn.hci.plugins.module_utils.problem import Problem
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object, Resource, converge
from ansible_collections.cairn.hci.plugins.module_utils.store.opener import options_here
from ansible_collections.cairn.hci.plugins.module_utils.units import aligned

TIMEOUT_SECONDS = 15
# The code of an error that has changed nothing.
REFUSED = "refused"


@dataclass
class Answer:
    """What a command prints: `data` with --json, and `lines` without. With `problems`, it has failed."""

    data: object
    lines: list[str]
    problems: list[Problem] = field(default_factory=list)


def user_name() -> str:
    """Return who has typed the command."""
    return os.environ.get("SUDO_USER") or "root"


def options(**more: object) -> Object:
    """Return what the playbooks pass to the modules, for this node's key."""
    known = members()
    store = options_here(TIMEOUT_SECONDS) | {"keyring": None, "pool": None}
    own = {"uri": "qemu:///system", "nodes": known.nodes, "storage_vms": list(known.storage_vms), "by": user_name()}
    return {**store, **own, **more}


def apply(resource: type[Resource], items: list[Object], *, check: bool = False, **more: object) -> list[Object]:
    """Do what a task with the resource's module does, and return its objects."""
    with closing(resource(options(**more))) as thing:
        return list(converge(thing, items, check)[resource.plural])


def table(titles: str, rows: Iterable[Iterable[object]]) -> list[str]:
    """Return the lines of a table whose titles are separated by commas."""
    cells = [["" if cell is None else cell for cell in row] for row in rows]
    return aligned([titles.split(","), *cells]) if cells else ["There is none."]
