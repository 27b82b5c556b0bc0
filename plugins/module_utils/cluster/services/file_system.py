# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""CephFS file systems.

Private to the collection.
"""

from __future__ import annotations

from ...base.command import wait
from ...base.resource import Change, Object, ResourceError, differences
from ...engines.ceph.connection import CephResource


def to_dict(mdsmap: Object) -> Object:
    """Convert a file system of `fs dump`. It is `starting` or `stopping` until its metadata servers have obeyed."""
    states = {one["state"] for one in mdsmap["info"].values()}
    if mdsmap["max_mds"]:
        power = "running" if "up:active" in states else "starting"
    else:
        power = "stopping" if mdsmap["in"] else "stopped"
    return {"name": mdsmap["fs_name"], "power": power, "standbys": mdsmap["standby_count_wanted"]}


class CephFileSystem(CephResource):
    """File systems are created, started and stopped, but never removed."""

    plural = "file_systems"

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return all file systems."""
        found = (to_dict(one["mdsmap"]) for one in self.cluster.command({"prefix": "fs dump"})["filesystems"])
        return {one["name"]: one for one in found}

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """A file system that should not run is not created."""
        if current is None and wanted["power"] == "stopped":
            return []
        if current is None and not (wanted["metadata_pool"] and wanted["data_pool"]):
            raise ResourceError(f"{wanted['name']} does not exist; set metadata_pool and data_pool to create it.")
        return differences(current or {}, {field: wanted[field] for field in ("power", "standbys")})

    def apply(self, current: Object | None, wanted: Object, changes: list[Change]) -> None:
        """Change a file system, and wait for its metadata servers. Ceph refuses pools that have old metadata."""
        name, power = wanted["name"], wanted["power"]
        setting = {"prefix": "fs set", "fs_name": name}
        if current is None:
            pools = {"metadata": wanted["metadata_pool"], "data": wanted["data_pool"]}
            self.cluster.command({"prefix": "fs new", "fs_name": name, **pools})
        elif current["power"].startswith("stop") != (power == "stopped"):
            self.cluster.command(setting | {"var": "down", "val": str(power == "stopped").lower()})
        if wanted["standbys"] is not None:
            self.cluster.command(setting | {"var": "standby_count_wanted", "val": str(wanted["standbys"])})
        if not wait(lambda: self.read(None)[name]["power"] == power, self.params["timeout"]):
            raise ResourceError(f"The file system {name} is not {power} yet; see 'ceph fs status', and run this again.")
