# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Shares: the top directories of a CephFS, each with a quota, and with its data in a RADOS namespace of its name.

Private to the collection.
"""

from __future__ import annotations

import threading
from collections.abc import Callable
from concurrent.futures import Future
from contextlib import suppress
from typing import Any, TypeVar

from ...base.resource import Change, NotInstalled, Object, ResourceError, import_library
from ...base.units import parse_size
from ...engines.ceph.connection import CephResource
from .file_system import to_dict as file_system_to_dict

ATTRIBUTES = {"namespace": "ceph.dir.layout.pool_namespace", "quota": "ceph.quota.max_bytes"}
T = TypeVar("T")


class CephShare(CephResource):
    """Shares, through libcephfs."""

    plural = "shares"
    mount: Any = None
    hangs = False

    def open(self) -> None:
        """Mount the file system."""
        self.cephfs = import_library("cephfs", "python3-cephfs")
        super().open()
        name, dump = self.params["file_system"], self.cluster.command({"prefix": "fs dump"})
        there = (file_system_to_dict(one["mdsmap"]) for one in dump["filesystems"])
        if not any(one["name"] == name and one["power"] in ("running", "starting") for one in there):
            raise NotInstalled(f"The file system {name} does not run; see 'ceph fs status'.")
        self.mount = self.cephfs.LibCephFS(rados_inst=self.cluster.rados)
        self.in_time(lambda: self.mount.mount(filesystem_name=name))

    def close(self) -> None:
        """Unmount, unless a call still uses the connection."""
        if not self.hangs:
            if self.mount is not None:
                self.in_time(self.mount.shutdown)
            super().close()

    def in_time(self, call: Callable[[], T]) -> T:
        """Run a call with a timeout: libcephfs itself waits for ever for a metadata server."""
        done: Future[T] = Future()

        def work() -> None:
            try:
                done.set_result(call())
            except self.cephfs.Error as error:
                done.set_exception(ResourceError(f"CephFS failed ({error}); see 'ceph fs status'."))

        threading.Thread(target=work, daemon=True).start()
        try:
            return done.result(self.params["timeout"])
        except TimeoutError as error:
            self.hangs = True
            raise ResourceError(
                f"CephFS did not answer in {self.params['timeout']} s; see 'ceph fs status'."
            ) from error

    def attribute(self, name: str, attribute: str) -> str:
        """Return an extended attribute of a share; empty if it is not set."""
        try:
            return str(self.mount.getxattr(f"/{name}", attribute).decode())
        except self.cephfs.NoData:
            return ""

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the shares that exist."""
        return self.in_time(lambda: self.look([item["name"] for item in wanted or []]))

    def look(self, names: list[str]) -> dict[str, Object]:
        """See `read`."""
        found = {}
        for name in names:
            with suppress(self.cephfs.ObjectNotFound):
                found[name] = {
                    "namespace": self.attribute(name, ATTRIBUTES["namespace"]),
                    "quota": int(self.attribute(name, ATTRIBUTES["quota"]) or 0),
                    "entries": int(self.attribute(name, "ceph.dir.entries")),
                }
        return found

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """Only an empty share is removed."""
        if wanted["state"] == "absent" and current and current["entries"]:
            raise ResourceError(f"The share {wanted['name']} is not empty; delete its files first.")
        # Ceph 18 takes only whole blocks.
        quota = -(-parse_size(wanted["quota"]) // 4096) * 4096 if wanted["quota"] else 0
        return super().plan(current, {"namespace": wanted["name"], "quota": quota, "state": wanted["state"]})

    def apply(self, current: Object | None, wanted: Object, changes: list[Change]) -> None:
        """Create, change or remove one share."""
        path = f"/{wanted['name']}"

        def write() -> None:
            if current is None:
                self.mount.mkdir(path, 0o1777)
            for change in changes:
                self.mount.setxattr(path, ATTRIBUTES[change.field], str(change.after).encode(), 0)

        self.in_time(write if wanted["state"] == "present" else lambda: self.mount.rmdir(path))
