# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Users of Ceph's S3 gateway. Ceph generates their secrets, so that none is ever on a command line.

Private to the collection.
"""

from __future__ import annotations

import json
from typing import Any

from ...base.command import run
from ...base.resource import Change, NotInstalled, Object
from ...base.units import parse_size
from ...engines.ceph.connection import CephResource


def to_dict(user: Object, *, with_secret: bool) -> Object:
    """Convert the output of `user info`."""
    quota = user["user_quota"]
    found = {
        "access_keys": sorted(key["access_key"] for key in user["keys"]),
        "quota": max(0, quota["max_size"]) if quota["enabled"] else 0,
    }
    return found | ({"secrets": {key["access_key"]: key["secret_key"] for key in user["keys"]}} if with_secret else {})


class S3User(CephResource):
    """Users, through radosgw-admin, for which there is no binding."""

    plural = "users"

    def open(self) -> None:
        """Connect. Even a query of radosgw-admin would create missing pools, with Ceph's defaults."""
        super().open()
        if not self.cluster.rados.pool_exists(".rgw.root"):
            raise NotInstalled("Ceph has no pools for S3 yet; run the role services first.")

    def admin(self, *words: str) -> Any:
        """Run radosgw-admin, and return its parsed output."""
        keyring = [f"--keyring={self.cluster.keyring}"] if self.cluster.keyring else []
        login = (f"--conf={self.cluster.conf}", f"--name={self.cluster.client}", *keyring)
        return json.loads(run("radosgw-admin", *words, *login, seconds=self.cluster.timeout).strip() or "null")

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the users that exist."""
        names = set(self.admin("user", "list")) & {item["name"] for item in wanted or []}
        return {
            name: to_dict(self.admin("user", "info", f"--uid={name}"), with_secret=self.params["with_secret"])
            for name in names
        }

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """A user that is revoked has no key, but keeps its buckets."""
        if wanted["state"] == "revoked":
            return super().plan(current, {"access_keys": []}) if current else []
        # Ceph rounds it up to whole KiB.
        quota = -(-parse_size(wanted["quota"]) // 1024) * 1024 if wanted["quota"] else 0
        return super().plan(current, {"access_keys": [wanted["access_key"] or wanted["name"]], "quota": quota})

    def apply(self, current: Object | None, wanted: Object, changes: list[Change]) -> None:
        """Create or change one user."""
        user = f"--uid={wanted['name']}"
        for change in changes:
            if change.field == "access_keys":
                before, after = set(change.before or ()), set(change.after)
                create = ("key", "create") if current else ("user", "create", f"--display-name={wanted['name']}")
                for key in after - before:
                    self.admin(*create, user, "--key-type=s3", f"--access-key={key}", "--gen-secret")
                for key in before - after:
                    self.admin("key", "rm", user, "--key-type=s3", f"--access-key={key}")
            elif change.after:
                self.admin("quota", "enable", user, "--quota-scope=user", f"--max-size={change.after}")
            elif current:
                self.admin("quota", "disable", user, "--quota-scope=user")
