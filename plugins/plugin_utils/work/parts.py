# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The parts of site.yml, and which of them must run once some have work. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Sequence
from dataclasses import dataclass
from typing import Any

from ...module_utils.base.resource import Object

# What the work of a part can leave to do for later ones. Any other part may disturb all that follow it.
FOLLOWERS: dict[str, tuple[str, ...]] = {
    "storage_vm": (),
    "backup": (),
    "mirror": ("vm", "dns"),
    "vm": ("dns",),  # OVN chooses the addresses of new VMs.
    "base/journal": (),
    "monitoring": (),
    "dns": (),
    "services": (),
}


@dataclass(frozen=True)
class Part:
    """A role, or one of its task files: `ceph`, `ceph/pools`."""

    name: str
    tags: frozenset[str] = frozenset()
    when: str | bool = True

    def is_selected(self, only: Collection[str], skipped: Collection[str]) -> bool:
        """Whether --tags and --skip-tags let it run."""
        chosen = not self.tags or not {"all", "tagged", *self.tags}.isdisjoint(only)
        return chosen and self.tags.isdisjoint(skipped)


def parts_of(playbook: Iterable[Object]) -> list[Part]:
    """The parts that a playbook runs only if they have work, in its order."""
    return [
        Part(play["vars"]["_site_part"], frozenset(listed(play.get("tags"))), play.get("when", True))
        for play in playbook
        if "_site_part" in play.get("vars", {})
    ]


def listed(value: Any) -> list[Any]:
    """A keyword that takes one value or several, as a list."""
    return [] if value is None else list(value) if isinstance(value, list) else [value]


def with_work(parts: Sequence[Part], has_work: Callable[[Part], bool], known: Collection[str] = ()) -> list[str]:
    """The names of the parts that must run. Those that must run anyway, such as the `known`, are not asked."""
    found = set(known)
    for number, part in enumerate(parts):
        if part.name in found or has_work(part):
            found |= {part.name, *FOLLOWERS.get(part.name, (later.name for later in parts[number:]))}
    return [part.name for part in parts if part.name in found]
