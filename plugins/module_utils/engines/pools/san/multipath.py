# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The LUNs of a SAN, which are multipath devices whether they come by iSCSI or by Fibre Channel.

Private to the collection.
"""

from __future__ import annotations

import re
from pathlib import Path

from ..lvm.group import READ_SECONDS, run

BY_ID = Path("/dev/disk/by-id")
# In device-mapper's status of a path: its device, `A` if it is active or `F`, and how often it has failed.
PATH = re.compile(r" \d+:\d+ ([AF]) \d+")


def device_of(wwid: str) -> str:
    """Return the device of a LUN, whatever name multipathd gives it."""
    return str(BY_ID / f"dm-uuid-mpath-{wwid}")


def count_paths(status: str) -> tuple[int, int]:
    """Return how many paths work, and how many there are, from the output of `dmsetup status`. Pure."""
    states = PATH.findall(status)
    return states.count("A"), len(states)


def paths(wwid: str) -> tuple[int, int]:
    """Return how many paths of a LUN work, and how many there are. That sends nothing to the LUN."""
    if not Path(device_of(wwid)).exists():
        return 0, 0
    return count_paths(run("dmsetup", "status", "--noflush", "--uuid", f"mpath-{wwid}", seconds=READ_SECONDS))


def works(wwid: str) -> bool:
    """Whether a LUN has a path."""
    return paths(wwid)[0] > 0


def settings(wwids: list[str]) -> str:
    """Return the settings for these LUNs: without a path, requests wait; and nobody looks for partitions."""
    parts = [
        f'  multipath {{\n    wwid "{wwid}"\n    no_path_retry queue\n    skip_kpartx yes\n  }}\n' for wwid in wwids
    ]
    return f"# Written by cairn.hci.\nmultipaths {{\n{''.join(parts)}}}\n"
