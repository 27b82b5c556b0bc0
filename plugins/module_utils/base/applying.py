# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How a program on a node uses a resource, as a task with its module would.

Private to the collection. It runs on the nodes without Ansible.
"""

from __future__ import annotations

from contextlib import closing
from dataclasses import dataclass

from .resource import WARNINGS, Object, Resource, converge


@dataclass(frozen=True)
class Applied:
    """What a resource has done or would do. The objects and the diff are those of its module's result."""

    changed: bool
    objects: list[Object]
    diff: Object


def apply(resource: type[Resource], params: Object, items: list[Object], *, check: bool = False) -> Applied:
    """Bring objects into their wanted state. Raise ResourceError if that is refused, or fails."""
    with closing(resource(params)) as thing:
        result = converge(thing, items, check)
    WARNINGS.extend(thing.warnings)
    return Applied(result["changed"], result[resource.plural], result["diff"])
