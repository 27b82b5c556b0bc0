# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The link of a pool to the pool of the same name in another cluster, as a resource.

Private to the collection.
"""

from __future__ import annotations

from typing import Any

from ...base.resource import Change, Object, ResourceError
from ...base.units import in_brackets
from ...cluster.sites.site import CLIENT, link_key
from ...engines.ceph.key import to_dict
from ...engines.ceph.keyring import keyring
from ...engines.pools.ceph.read import RbdResource

OPTIONS: Object = {
    "name": {"type": "str", "required": True},
    "site": {"type": "str"},
    "peer": {"type": "str"},
    "monitors": {"type": "list", "elements": "str"},
    "secret": {"type": "str", "no_log": True},
    "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
}


def caps(pool: str) -> dict[str, str]:
    """Return what the other cluster's daemon may do: it reads images, and notes in them what it has copied."""
    return {"mon": "profile rbd-mirror-peer", "osd": f"profile rbd pool={pool}"}


class CephMirrors(RbdResource):
    """Pools that are mirrored; each has one peer."""

    plural = "mirrors"

    def open(self) -> None:
        """Connect."""
        super().open()
        self.rbd = self.pools.rbd
        self.api = self.rbd.RBD()

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the mirrored pools; `trusted` is whether both clusters have the key."""
        users = {entry["entity"]: entry for entry in self.cluster.command({"prefix": "auth export"})}
        found = {}
        for item in wanted or []:
            if item["name"] not in self.pools.names:
                continue
            pool = self.pools[item["name"]]
            with self.pools.explained(item["name"]):
                if self.api.mirror_mode_get(pool) == self.rbd.RBD_MIRROR_MODE_DISABLED:
                    continue
                peer = next((one for one in self.peers(pool) if self.receives(one)), None)
                attributes = self.api.mirror_peer_get_attributes(pool, peer["uuid"]) if peer else {}
                key = link_key(item["secret"]) if item.get("secret") else attributes.get("key")
                user = users.get(CLIENT, {"entity": CLIENT, "key": None, "caps": {}})
                found[item["name"]] = {
                    "name": item["name"],
                    "site": self.api.mirror_site_name_get(self.cluster.rados),
                    "peer": peer["site_name"] if peer else None,
                    "monitors": attributes.get("mon_host", "").split(),
                    "trusted": user["key"] == attributes.get("key") == key
                    and to_dict(user)["caps"] == caps(item["name"]),
                }
        return found

    def peers(self, pool: Any) -> list[Object]:
        """Return the peers of a pool."""
        return list(self.api.mirror_peer_list(pool))

    def receives(self, peer: Object) -> bool:
        """Whether this cluster copies from a peer. One that only copies from here has registered itself."""
        return bool(peer["direction"] != self.rbd.RBD_MIRROR_PEER_DIRECTION_TX)

    def normalise(self, wanted: Object, current: Object | None) -> Object:
        """Keep the secret out of the plan."""
        if wanted["state"] == "absent":
            return wanted
        if missing := [name for name in ("site", "peer", "monitors", "secret") if not wanted.get(name)]:
            raise ResourceError(f"{wanted['name']}: set {', '.join(missing)} to mirror the pool.")
        key = link_key(wanted["secret"])
        self.hidden |= {wanted["secret"], key}
        hosts = [in_brackets(address) for address in wanted["monitors"]]
        plain = {name: wanted[name] for name in ("name", "site", "peer", "state")}
        return plain | {"monitors": hosts, "trusted": True}

    def apply(self, current: Object | None, wanted: Object, changes: list[Change]) -> None:
        """Set up the link, or remove it; the daemon notices within half a minute."""
        name = wanted["name"]
        pool = self.pools[name]
        with self.pools.explained(name):
            if wanted["state"] == "absent":
                self.forget_peers(pool)
                self.api.mirror_mode_set(pool, self.rbd.RBD_MIRROR_MODE_DISABLED)
                self.cluster.command({"prefix": "auth del", "entity": CLIENT})
                return
            secret = next(item["secret"] for item in self.wanted if item["name"] == name)
            key = link_key(secret)
            self.cluster.command({"prefix": "auth import"}, data=keyring(CLIENT, key, caps(name)).encode())
            self.api.mirror_site_name_set(self.cluster.rados, wanted["site"])
            if current is None:
                self.api.mirror_mode_set(pool, self.rbd.RBD_MIRROR_MODE_IMAGE)
            peer = next((one for one in self.peers(pool) if self.receives(one)), None)
            if peer is None or peer["site_name"] != wanted["peer"]:
                self.forget_peers(pool)
                number = self.api.mirror_peer_add(pool, wanted["peer"], CLIENT)
            else:
                number = peer["uuid"]
            attributes = {"mon_host": " ".join(wanted["monitors"]), "key": key}
            self.api.mirror_peer_set_attributes(pool, number, attributes)

    def forget_peers(self, pool: Any) -> None:
        """Remove all peers of a pool, including one that has registered itself."""
        for peer in self.peers(pool):
            self.api.mirror_peer_remove(pool, peer["uuid"])
