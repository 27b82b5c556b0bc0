# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The releases of Ceph on a node, and the oldest one that OSDs may run; raising that is the last step of an upgrade.

Private to the collection.
"""

from __future__ import annotations

from pathlib import Path

from ...base.resource import Change, Object, ResourceError, import_library
from ..node.ceph_packages import majors, planned_releases
from .connection import CephResource
from .report import ROOT, ask_daemon


def running_releases(root: Path = ROOT) -> set[int]:
    """Return the major releases of the daemons that answer on this node."""
    sockets = (path for kind in ("mon", "mgr", "osd", "mds") for path in root.glob(f"run/ceph/ceph-{kind}.*.asok"))
    return majors((ask_daemon(path, {"prefix": "version"}) or {}).get("version", "") for path in sockets)


def releases_around_update(root: Path = ROOT) -> dict[str, list[int]]:
    """Return the major releases that run or are installed `now`, and those that a full upgrade leaves `updated`."""
    try:
        cache = import_library("apt", "python3-apt").Cache()
        cache.upgrade(dist_upgrade=True)
    except SystemError as error:
        raise ResourceError(f"apt can't plan an update: {error} Correct that in /etc/apt.") from error
    installed, updated = planned_releases(cache)
    return {"now": sorted(installed | running_releases(root)), "updated": sorted(updated)}


class CephRelease(CephResource):
    """Ceph names its releases in alphabetical order."""

    plural = "releases"

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the required release, and the one that each OSD ran last."""
        dump = self.cluster.command({"prefix": "osd dump"})
        used = {osd["osd"] for osd in dump["osds"] if "destroyed" not in osd["state"]}
        known = self.cluster.command({"prefix": "osd metadata"})
        osds = {f"osd.{osd['id']}": osd["ceph_release"] for osd in known if osd["id"] in used and "ceph_release" in osd}
        return {item["name"]: {"required": dump["require_osd_release"], "osds": osds} for item in wanted or []}

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """Refuse to lock an OSD out. Ceph's own check overlooks those that are down."""
        name = wanted["name"]
        if current is None or current["required"] >= name:
            return []
        if older := [osd for osd, release in current["osds"].items() if release < name]:
            raise ResourceError(
                f"Ceph can't require {name} yet, because {', '.join(older)} last ran an older release; upgrade and "
                "start them, or remove them with playbooks/remove_osd.yml."
            )
        return [Change("required", current["required"], name)]

    def apply(self, current: Object | None, wanted: Object, changes: list[Change]) -> None:
        """Require the release."""
        self.cluster.command({"prefix": "osd require-osd-release", "release": wanted["name"]})
