# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The major releases of Ceph's packages, before and after what apt plans to do.

Private to the collection.
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from typing import Any

# Tools such as ceph-iscsi and cephfs-top may have numbers of their own, and run no daemon of the cluster.
PACKAGES = ("ceph-base", "ceph-common", "ceph-mds", "ceph-mgr", "ceph-mon", "ceph-osd", "librados2", "librbd1")


def majors(versions: Iterable[str]) -> set[int]:
    """Return the first numbers of versions such as 18.2.7+ds-1 and 2:19.2.6-1."""
    return {int(found[1]) for version in versions if (found := re.match(r"(?:\d+:)?(\d+)", version))}


def planned_releases(cache: Any) -> tuple[set[int], set[int]]:
    """Return the releases that are installed, and those that will be after the changes in an apt.Cache."""
    packages = [cache[name] for name in PACKAGES if name in cache and cache[name].installed]
    planned = (one.candidate if one.marked_upgrade or one.marked_downgrade else one.installed for one in packages)
    return majors(one.installed.version for one in packages), majors(one.version for one in planned)
