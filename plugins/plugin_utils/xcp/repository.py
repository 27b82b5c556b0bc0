# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The cluster's NFS as a shared storage repository of the pool.

Private to the collection.
"""

from __future__ import annotations

from ...module_utils.base.resource import Change, Object, ResourceError
from . import client

REPOSITORY = {name: {"type": "str", "required": True} for name in ("name", "server", "path")}
OPTIONS = client.LOGIN | {"repositories": {"type": "list", "elements": "dict", "required": True, "options": REPOSITORY}}
# As in the commands that client.yml prints: disks wait ten minutes for the storage before they fail.
MOUNT = {"nfsversion": "4.1", "options": "timeo=600,retrans=9"}


class Repositories(client.PoolResource):
    """A repository is known by its share, so people may rename it. None is ever removed."""

    plural = "repositories"

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the hosts to which each repository is attached."""
        self.hosts, self.stores, self.plugs = (self.client.records(kind) for kind in ("host", "SR", "PBD"))
        return {
            item["name"]: {"uuid": self.stores[store]["uuid"], "hosts": self.attached(store)}
            for item in wanted or []
            if (store := self.find(item))
        }

    def find(self, wanted: Object) -> str | None:
        """The reference of the repository on a share."""
        for plug in self.plugs.values():
            config = plug["device_config"]
            if (config.get("server"), config.get("serverpath")) == (wanted["server"], wanted["path"]):
                return str(plug["SR"])
        return None

    def attached(self, store: str) -> list[str]:
        """The addresses of the hosts that have a repository."""
        plugs = [plug for plug in self.plugs.values() if plug["SR"] == store and plug["currently_attached"]]
        return sorted(self.hosts[plug["host"]]["address"] for plug in plugs)

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """Refuse to make a second one with the same name: the share may have moved, with all disks."""
        if current is None and any(store["name_label"] == wanted["name"] for store in self.stores.values()):
            raise ResourceError(
                f"The pool has a storage repository {wanted['name']} that is not on {wanted['server']}:"
                f"{wanted['path']}; rename it, or attach it there with 'xe pbd-create'."
            )
        before, everywhere = (current or {}).get("hosts"), sorted(host["address"] for host in self.hosts.values())
        return [] if before == everywhere else [Change("hosts", before, everywhere, "update" if current else "create")]

    def apply(self, current: Object | None, wanted: Object, changes: list[Change]) -> None:
        """Create it, and attach it where XAPI has not: first to the coordinator, without which no other host can."""
        (coordinator,) = (pool["master"] for pool in self.client.records("pool").values())
        if current is None:
            config = {"server": wanted["server"], "serverpath": wanted["path"]} | MOUNT
            about = "Ceph in the storage VMs, made by cairn.hci"
            self.client.job("SR.create", coordinator, config, "0", wanted["name"], about, "nfs", "user", True, {})
            self.read(None)
        store = self.find(wanted)
        own = {plug["host"]: (key, plug) for key, plug in self.plugs.items() if plug["SR"] == store}
        config = next(iter(own.values()))[1]["device_config"]
        for host in sorted(self.hosts, key=lambda one: one != coordinator):
            if host not in own:
                made = {"host": host, "SR": store, "device_config": config, "other_config": {}}
                self.client.job("PBD.plug", self.client.call("PBD.create", made))
            elif not own[host][1]["currently_attached"]:
                self.client.job("PBD.plug", own[host][0])
