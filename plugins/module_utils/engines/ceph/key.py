# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Clients of a Ceph cluster, their caps, and their keyrings on a node.

Private to the collection.
"""

from __future__ import annotations

import errno
import os
import shutil
import time
from pathlib import Path

from ...base.config_file import to_dict as file_to_dict
from ...base.config_file import write_file
from ...base.resource import Change, Object, ResourceError
from .connection import CephResource, CommandError
from .keyring import keyring, made, new_secret, secret_in

OPTIONS: Object = {
    "name": {"type": "str", "required": True},
    "caps": {"type": "dict"},
    "file": {"type": "path"},
    "owner": {"type": "str", "default": "root"},
    "renew_before": {"type": "int"},
    "end_old_secret": {"type": "bool", "default": False, "no_log": False},
    "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
}


def to_dict(entry: Object) -> Object:
    """Convert an entry of `auth export`, without its secret."""
    return {"name": entry["entity"], "caps": {daemon: " ".join(cap.split()) for daemon, cap in entry["caps"].items()}}


def cap_list(caps: dict[str, str]) -> list[str]:
    """Return caps in the form that the monitors expect: daemon, cap, daemon, cap."""
    return [word for pair in caps.items() for word in pair]


def newest(entry: Object) -> str:
    """Return the newest secret; while it is being replaced, the old one stays valid until the new one is first used."""
    return str(entry.get("pending_key") or entry["key"])


class CephKey(CephResource):
    """Keys are created in the cluster; a secret leaves it only in a keyring, or on request."""

    plural = "ceph_keys"

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the keys; `file` is the path of the keyring if its secret, mode and owner are right."""
        # Not `auth ls`, which does not show that a secret is being replaced.
        entries = {entry["entity"]: entry for entry in self.cluster.command({"prefix": "auth export"})}
        items = [{"name": name} for name in entries] if wanted is None else wanted
        found = {}
        for item in items:
            if (entry := entries.get(item["name"])) is not None:
                secret = newest(entry)
                key = to_dict(entry) | {"file": self.file(item, secret), "made": made(secret)}
                key["old_secret"] = "valid" if "pending_key" in entry else None
                if self.params.get("with_secret"):
                    key["secret"] = secret
                found[item["name"]] = key
        return found

    def file(self, item: Object, secret: str) -> str | None:
        """Return the path of the item's keyring, None unless its secret, mode and owner are right."""
        path = item.get("file")
        if not path or secret_in(Path(path)) != secret:
            return None
        file = file_to_dict(path)
        return path if file and (file["mode"], file["owner"]) == ("0600", item["owner"]) else None

    def normalise(self, wanted: Object, current: Object | None) -> Object:
        """Ignore extra spaces in caps. Raise ResourceError for a new key without caps."""
        if current is None and not wanted.get("caps") and wanted["state"] == "present":
            raise ResourceError(f"{wanted['name']} does not exist; set caps to create it, such as mon: profile rbd.")
        caps = {daemon: " ".join(str(cap).split()) for daemon, cap in (wanted.get("caps") or {}).items()}
        return wanted | {"caps": caps or None}

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """Compare caps and keyring, and the age of the secret."""
        changes = super().plan(current, {field: wanted.get(field) for field in ("caps", "file", "state")})
        if current and wanted["state"] == "present":
            if current["made"] < (wanted.get("renew_before") or 0):
                changes.append(Change("made", current["made"], int(time.time())))
            elif current["old_secret"] and wanted.get("end_old_secret"):
                changes.append(Change("old_secret", "valid", None))
        return changes

    def apply(self, current: Object | None, wanted: Object, changes: list[Change]) -> None:
        """Create or change a key, then write its keyring."""
        name, path = wanted["name"], wanted.get("file")
        if wanted["state"] == "absent":
            self.cluster.command({"prefix": "auth del", "entity": name})
            if path:
                Path(path).unlink(missing_ok=True)
            return
        if any(change.field == "caps" for change in changes):
            prefix = "auth get-or-create" if current is None else "auth caps"
            self.cluster.command({"prefix": prefix, "entity": name, "caps": cap_list(wanted["caps"])})
        if any(change.field == "made" for change in changes):
            self.renew(name)
        if any(change.field == "old_secret" for change in changes):
            self.cluster.command({"prefix": "auth commit-pending", "entity": name})
        if path:
            self.write(name, path, wanted["owner"])

    def renew(self, name: str) -> None:
        """Create a new secret. Ceph 16 (Debian 12) can't keep the old one valid meanwhile and replaces it at once."""
        try:
            self.cluster.command({"prefix": "auth get-or-create-pending", "entity": name})
        except CommandError as error:
            if error.number != errno.EINVAL:
                raise
            entry = self.cluster.command({"prefix": "auth get", "entity": name})[0]
            self.cluster.command({"prefix": "auth import"}, data=keyring(name, new_secret(), entry["caps"]).encode())

    def write(self, name: str, path: str, owner: str) -> None:
        """Write a keyring; a new directory, such as a manager's, gets the same owner."""
        secret = newest(self.cluster.command({"prefix": "auth get", "entity": name})[0])
        directory = os.path.dirname(path)
        new = not os.path.isdir(directory)
        item = {"path": path, "mode": "0600", "owner": owner, "group": owner}
        try:
            write_file(item, keyring(name, secret))
            if new:
                shutil.chown(directory, owner, owner)
        except (OSError, KeyError, LookupError) as error:
            raise ResourceError(f"The keyring {path} can't be written: {error}.") from error
