# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A filter that chooses the nodes that playbooks/upgrade.yml works on."""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping
from typing import Any


def upgrade_order(
    nodes: Mapping[str, Mapping[str, Any]], old: Collection[str], begun: Collection[str], no_return: bool = False
) -> dict[str, Any]:
    """Return the nodes to upgrade `now` and `later`, and the `last` one that has a monitor of the old release."""

    def rank(name: str) -> tuple[bool, bool, bool, str]:
        # Ceph wants its monitors first. A remote node must not be newer than the members that control it.
        facts = nodes[name]
        return name not in begun, not facts["ceph"]["mon_store"], facts["ha"]["remote"], name

    left = sorted({*old, *begun}, key=rank)
    monitors = [name for name in left if name in old and nodes[name]["ceph"]["mon_store"]]
    # With an external Ceph cluster, only Pacemaker has a point of no return.
    monitors = monitors or [
        name for name in left if name in old and nodes[name]["ceph"].get("external") and not nodes[name]["ha"]["remote"]
    ]
    if no_return or not monitors:
        now = left
    else:
        # Only a trial on one node: the last old member could not rejoin Pacemaker after a reboot.
        first = left[:1] if len(old) == len(nodes) else []
        now = [name for name in left if name in (*begun, *first) and name != monitors[-1]]
    return {"now": now, "later": [name for name in left if name not in now], "last": "".join(monitors[-1:])}


class FilterModule:
    """Ansible's entry point."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Return the filters by name."""
        return {"upgrade_order": upgrade_order}
