# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Connect a node to the LUNs of all its SAN pools: LVM's filter first, then multipath, then iSCSI.

Private to the collection.
"""

from __future__ import annotations

from functools import partial
from pathlib import Path

from ....base import command
from ....base.config_file import write_atomically
from ....base.resource import Change, Object, Resource, ResourceError, warn
from ..lvm import node_filter
from ..lvm.group import Group
from . import iscsi, luns, multipath
from .pool import group_on
from .settings import faults

ISCSI: Object = {
    "portals": {"type": "list", "elements": "str", "required": True},
    "target": {"type": "str"},
    "user": {"type": "str"},
    "password": {"type": "str", "no_log": True},
}
OPTIONS: Object = {
    "name": {"type": "str", "required": True},
    "wwids": {"type": "list", "elements": "str", "required": True},
    "iscsi": {"type": "dict", "options": ISCSI},
}
COMMON: Object = {"cluster": {"type": "str", "required": True}}
MULTIPATH, KNOWN = "/etc/multipath/conf.d/cairn.conf", "/etc/multipath/wwids"
TIMER = "cairn-san.timer"
ARRIVAL_SECONDS = 60.0


def text_of(path: str) -> str:
    """Return the text of a file; empty if there is none."""
    return Path(path).read_text(encoding="utf-8") if Path(path).exists() else ""


def rescan() -> None:
    """Look for new LUNs."""
    for kind in ("fc_host", "iscsi_host"):
        for host in Path("/sys/class", kind).glob("host*"):
            command.succeeds("sh", "-c", 'echo "- - -" > "$0"', f"/sys/class/scsi_host/{host.name}/scan")


class SanAccess(Resource):
    """A node's ways to its SAN pools. The task lists all of them, because they share their files."""

    plural = "pools"

    def expand(self, items: list[Object]) -> list[Object]:
        """Check the settings before they are used."""
        for item in items:
            if found := [f"storage_pools.{item['name']}.{fault}" for fault in faults(item)]:
                raise ResourceError("\n".join(found))
        wwids = [wwid for item in items for wwid in item["wwids"]]
        if twice := sorted({wwid for wwid in wwids if wwids.count(wwid) > 1}):
            raise ResourceError(f"storage_pools has the LUN {twice[0]} twice; a LUN belongs to one pool.")
        return items

    def files(self) -> dict[str, str]:
        """Return the files that must change, with their texts. What was hidden stays so: the node still sees it."""
        wwids, local = sorted(wwid for item in self.wanted for wwid in item["wwids"]), text_of(node_filter.LOCAL)
        # A login also brings the LUNs of other people. If somebody else has set it up, the node may need those.
        targets = [portal.target for item in self.wanted for portal in iscsi.portals(item["iscsi"])]
        new = [node_filter.target_pattern(target) for target in targets if not iscsi.is_known(target)]
        ours = sorted({*node_filter.written(local), *new, *map(node_filter.pattern, wwids)})
        hiding = node_filter.hiding(ours, text_of(node_filter.MAIN), local)
        wanted = {
            node_filter.LOCAL: hiding,
            node_filter.RULES: node_filter.rules([one for one in ours if one != node_filter.DRBD]),
            MULTIPATH: multipath.settings(wwids),
        }
        return {path: text for path, text in wanted.items() if text_of(path) != text}

    def check_visible(self, item: Object) -> None:
        """Raise ResourceError for a new LUN or group that this node has already, and may use for something else."""
        group = group_on(item["name"], item["wwids"])
        hidden = text_of(node_filter.LOCAL)
        new = [wwid for wwid in item["wwids"] if node_filter.pattern(wwid) not in hidden]
        own = Group(group.name).report("vgs", ["vg_tags"], "--select", f"vg_name={group.name}") if new else []
        if any(luns.TAG not in row["vg_tags"].split(",") for row in own):
            raise ResourceError(
                f"storage_pools.{item['name']}: this node has another volume group {group.name}; rename it or the pool."
            )
        for wwid in new:
            paths = [multipath.device_of(wwid), str(multipath.BY_ID / f"scsi-{wwid}")]
            if path := next((one for one in paths if Path(one).exists()), None):
                luns.belongs(luns.inspect(group, wwid, path), item["name"], group.name, self.params["cluster"])

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return whether each pool is `configured` and `connected`, and how many `paths` of each LUN work."""
        found, outdated = {}, bool(self.files()) or not command.unit_states(TIMER)[TIMER]["ready"]
        for item in wanted or []:
            self.check_visible(item)
            portals = iscsi.portals(item["iscsi"])
            known = all(f"/{wwid}/" in text_of(KNOWN) for wwid in item["wwids"])
            recorded = all(iscsi.is_recorded(portal, item["iscsi"]) for portal in portals)
            paths = {wwid: multipath.paths(wwid)[0] for wwid in item["wwids"]}
            connected = all(paths.values()) and not iscsi.without_session(portals)
            state = {"configured": known and recorded and not outdated, "connected": connected, "paths": paths}
            found[item["name"]] = {"name": item["name"], **state}
        return found

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """Configure and connect."""
        return [Change(field, False, True) for field in ("configured", "connected") if not (current or {}).get(field)]

    def apply_all(self, work: list[tuple[Object | None, Object, list[Change]]]) -> None:
        """Write what all pools share, before any LUN arrives."""
        unknown = [wwid for item in self.wanted for wwid in item["wwids"] if f"/{wwid}/" not in text_of(KNOWN)]
        for path, text in self.files().items():
            Path(path).parent.mkdir(parents=True, exist_ok=True)
            write_atomically(path, text.encode(), 0o644)
        command.run("udevadm", "control", "--reload")
        for wwid in unknown:
            command.run("multipath", "-a", wwid)
        for unit, state in command.unit_states("multipathd.service", TIMER).items():
            if not state["ready"]:
                command.run("systemctl", "enable", "--now", unit)
        command.run("multipathd", "reconfigure")
        super().apply_all(work)

    def apply(self, current: Object | None, wanted: Object, changes: list[Change]) -> None:
        """Log in, and wait for the LUNs. One path is enough."""
        name, portals = wanted["name"], iscsi.portals(wanted["iscsi"])
        for portal in portals:
            if not iscsi.is_recorded(portal, wanted["iscsi"]):
                iscsi.write_record(portal, wanted["iscsi"])
                if not iscsi.without_session([portal]):
                    warn(f"The pool {name}: the session with {portal} keeps its old login until the next reboot.")
        if portals and not command.unit_state("open-iscsi.service")["enabled"]:
            command.run("systemctl", "enable", "open-iscsi.service")
        failures = iscsi.log_in(portals)
        if portals and len(failures) == len(portals):
            raise ResourceError(f"storage_pools.{name}.iscsi: correct it, or the SAN. {failures[0]}")
        for failure in failures:
            warn(
                f"The pool {name} lacks a path. If that port has its own target, write it as ADDRESS/TARGET. {failure}"
            )
        if not all(map(multipath.works, wanted["wwids"])):
            rescan()
        for wwid in wanted["wwids"]:
            if not command.wait(partial(multipath.works, wwid), ARRIVAL_SECONDS):
                seen = sorted(path.name.removeprefix("scsi-") for path in multipath.BY_ID.glob("scsi-3*"))
                raise ResourceError(
                    f"This node has no path to the LUN {wwid}; present it to this node, or correct "
                    f"storage_pools.{name}.wwids. It sees: {', '.join(seen) or 'none'}."
                )
