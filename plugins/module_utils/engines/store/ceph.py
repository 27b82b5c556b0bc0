# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The store in Ceph. A home is a pool, a table is the omap of an object, and a blob is the data of one.

Our own monitors keep the secrets. In an external cluster, they are in the first pool, out of the guests' reach.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import errno
import json
from collections.abc import Collection, Iterator, Mapping
from contextlib import ExitStack, contextmanager, suppress
from typing import Any

from ...base.applying import apply
from ...base.command import wait
from ...base.resource import Object, tell, warn
from ..ceph.connection import (
    PAGE,
    SERVED,
    Cluster,
    CommandError,
    librados,
    private_part,
    read_omap,
    write_entry,
    write_omap,
)
from ..ceph.flag import CephFlags
from ..ceph.host import buckets
from . import ceph_lock
from .interface import NO_REVISION, Connection, Outdated, Store, StoreSilent

SECRETS = "secrets"
# Unlike the traffic with the monitors, that with the OSDs is not encrypted by default.
ENCRYPTED = {"ms_client_mode": "secure crc"}
# What an OSD answers if an object is newer or older than expected, is gone, or exists although it should not.
OTHER_VERSION = frozenset({errno.ERANGE, errno.EOVERFLOW, errno.ENOENT, errno.EEXIST})


@contextmanager
def explained(name: str, verb: str) -> Iterator[None]:
    """Turn the errors of Ceph into StoreSilent."""
    try:
        yield
    except librados().Error as error:
        raise StoreSilent(f"The object {name} in Ceph can't be {verb} ({error}); see 'ceph status'.") from error


# Until the OSDs of a node are up.
OSD_SECONDS = 300


class CephStore(Store):
    """The objects of one pool."""

    def __init__(self, ioctx: Any) -> None:
        """Take an open pool."""
        self.ioctx = ioctx

    def get(self, table: str, keys: Collection[str]) -> dict[str, str]:
        """Ask for the keys by name, unless they are more than an OSD returns at once."""
        if len(keys) >= PAGE:
            return {key: text for key, text in self.entries(table).items() if key in keys}
        rados = librados()
        with explained(table, "read"), rados.ReadOpCtx() as operation, suppress(rados.ObjectNotFound):
            found, _status = self.ioctx.get_omap_vals_by_keys(operation, tuple(keys))
            self.ioctx.operate_read_op(operation, table)
            return {key: value.decode(errors="replace") for key, value in found}
        return {}

    def entries(self, table: str, prefix: str = "") -> dict[str, str]:
        """Read the omap page by page."""
        with explained(table, "read"):
            return {key: value.decode(errors="replace") for key, value in read_omap(self.ioctx, table, prefix).items()}

    def revision(self, table: str) -> int:
        """Return the version of the object. librados keeps it with the open pool, so threads must not share that."""
        with explained(table, "read"), suppress(librados().ObjectNotFound):
            self.ioctx.stat(table)
            return int(self.ioctx.get_last_version())
        return NO_REVISION

    def put(
        self, table: str, records: Mapping[str, str], remove: Collection[str] = (), *, if_revision: int | None = None
    ) -> None:
        """Change the omap in one operation."""
        with explained(table, "written"):
            try:
                write_omap(self.ioctx, table, records, remove, if_revision)
            except librados().Error as error:
                if if_revision is not None and getattr(error, "errno", None) in OTHER_VERSION:
                    raise Outdated(f"Another process has changed {table} meanwhile; try again.") from error
                raise

    def drop(self, name: str) -> None:
        """Remove the object."""
        with explained(name, "removed"), suppress(librados().ObjectNotFound):
            self.ioctx.remove_object(name)

    def read_blob(self, name: str) -> bytes | None:
        """Return the data of the object."""
        with explained(name, "read"), suppress(librados().ObjectNotFound):
            return bytes(self.ioctx.read(name, self.ioctx.stat(name)[0]))
        return None

    def write_blob(self, name: str, content: bytes) -> None:
        """Replace the data of the object."""
        with explained(name, "written"):
            self.ioctx.write_full(name, content)

    def attribute(self, table: str, name: str, default: str) -> str:
        """Return an extended attribute of the object."""
        rados = librados()
        with explained(table, "read"):
            with suppress(rados.ObjectNotFound, rados.NoData):
                return str(self.ioctx.get_xattr(table, name).decode())
            self.ioctx.set_xattr(table, name, default.encode())
            return str(self.ioctx.get_xattr(table, name).decode())

    @contextmanager
    def lock(self, name: str, seconds: float = 0) -> Iterator[None]:
        """Hold a lock of RADOS. Errors of the work that is done under it pass unchanged."""
        with ExitStack() as held:
            with explained(ceph_lock.OBJECT, "locked"):
                held.enter_context(ceph_lock.exclusive(self.ioctx, name, seconds))
            yield

    def forget_locks(self, words: Collection[str]) -> None:
        """Remove the extended attributes that the locks have left."""
        name = ceph_lock.OBJECT
        with explained(name, "written"), suppress(librados().ObjectNotFound):
            for key in [key for key, _value in self.ioctx.get_xattrs(name) if any(word in key for word in words)]:
                self.ioctx.rm_xattr(name, key)


def down_osds(cluster: Cluster, node: str) -> list[str]:
    """Return the OSDs of a node that should hold data, and are down."""
    tree = cluster.command({"prefix": "osd tree"})
    own = buckets(tree).get(node, ())
    return [one["name"] for one in tree["nodes"] if one["id"] in own and one["status"] == "down" and one["reweight"]]


class CephConnection(Connection):
    """A connection as one client."""

    def __init__(self, cluster: Cluster) -> None:
        """Take a connection, which may be open already."""
        self.cluster = cluster

    def open(self) -> None:
        """Connect."""
        self.cluster.open()

    def close(self) -> None:
        """Disconnect."""
        self.cluster.close()

    def cluster_id(self) -> str:
        """Return the fsid."""
        return self.cluster.fsid()

    def homes(self) -> list[str]:
        """Return the pools, except those to which others write."""
        try:
            return [name for name in self.cluster.pool_names() if not name.startswith(SERVED)]
        except librados().Error as error:
            raise StoreSilent(f"Ceph does not list its pools ({error}); see 'ceph status'.") from error

    @contextmanager
    def store(self, home: str) -> Iterator[Store]:
        """Open a pool."""
        with self.cluster.ioctx(home) as ioctx:
            yield CephStore(ioctx)

    def secrets(self, prefix: str) -> dict[str, Object]:
        """Read all in one command."""
        cluster = self.cluster
        if cluster.external:
            with private_part(cluster, cluster.external["pools"][0]) as ioctx:
                found = read_omap(ioctx, SECRETS, prefix)
        else:
            found = cluster.command({"prefix": "config-key dump", "key": prefix}) or {}
        return {name.removeprefix(prefix): json.loads(text) for name, text in found.items()}

    def save_secret(self, name: str, value: Object | None) -> None:
        """Store or remove a secret."""
        cluster = self.cluster
        if cluster.external:
            with private_part(cluster, cluster.external["pools"][0]) as ioctx:
                write_entry(ioctx, SECRETS, name, value)
        elif value is None:
            cluster.command({"prefix": "config-key rm", "key": name})
        else:
            cluster.command({"prefix": "config-key set", "key": name, "val": json.dumps(value)})

    def blockers(self, down: set[str]) -> Iterator[str]:
        """Yield a sentence if Ceph can't do without these nodes' monitors (quorum) or OSDs (min_size)."""
        with self.cluster as cluster:
            if cluster.external:
                return
            hosts = buckets(cluster.command({"prefix": "osd tree"}))
            osds = [str(osd) for name in sorted(down) for osd in hosts.get(name, ())]
            monitors = [one["name"] for one in cluster.command({"prefix": "mon dump"})["mons"] if one["name"] in down]
            for prefix, ids, manager in (("mon ok-to-stop", monitors, False), ("osd ok-to-stop", osds, True)):
                try:
                    if ids:
                        cluster.command({"prefix": prefix, "ids": ids}, manager=manager)
                except CommandError as error:
                    yield f"Ceph can't do without {' and '.join(sorted(down))}: {error}"

    def set_away(self, node: str, *, away: bool) -> None:
        """Set or clear noout for the OSDs of a node."""
        flag = {"name": "noout", "node": node, "state": "present" if away else "absent"}
        apply(CephFlags, self.cluster.params, [flag])

    def await_daemons(self, node: str) -> None:
        """Wait for the OSDs of a node. One with a dead disk never comes up, and must not block the others."""
        with self.cluster as cluster:

            def are_up() -> bool:
                if down := down_osds(cluster, node):
                    tell(f"Waits for {', '.join(down)}.")
                return not down

            if not (cluster.external or wait(are_up, OSD_SECONDS, pause=2)):
                warn(f"Continuing without {', '.join(down_osds(cluster, node))}, down for five minutes.")
