# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What etcd needs of the nodes that are taken out of service.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterator

from ansible_collections.cairn.hci.plugins.module_utils.basics import majority
from ansible_collections.cairn.hci.plugins.module_utils.store import etcd_report


def blockers(down: set[str]) -> Iterator[str]:
    """Yield a sentence if etcd would have no majority without these nodes."""
    found = etcd_report.report()
    members, left = found["members"], set(found["quorum"]) - down
    if (own := sorted(down.intersection(members))) and len(left) < majority(len(members)):
        yield f"etcd can't do without {' and '.join(own)}: {len(left)} of its {len(members)} members would be left."
