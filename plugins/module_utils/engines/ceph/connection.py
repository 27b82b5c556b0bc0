# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The connection to a Ceph cluster, through librados.

Nothing here waits longer than the option `timeout`, and every error is a :class:`ResourceError`.

Private to the collection.
"""

from __future__ import annotations

import errno
import json
import os
import uuid
from collections.abc import Collection, Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from types import ModuleType
from typing import Any

from ...base.basics import STANDS_FOR, client_named, external_settings
from ...base.resource import NotInstalled, Object, Resource, ResourceError, import_library

CONNECTION: Object = {
    "conf": {"type": "path", "default": "/etc/ceph/ceph.conf"},
    "client": {"type": "str", "default": "client.admin"},
    "keyring": {"type": "path", "no_log": False},
    "timeout": {"type": "int", "default": 30},
}
# For nodes that have OSDs, and may lack the key of the administrator.
BOOTSTRAP: Object = CONNECTION | {
    "client": {"type": "str", "default": "client.bootstrap-osd"},
    "keyring": {"type": "path", "default": "/var/lib/ceph/bootstrap-osd/ceph.keyring", "no_log": False},
}
# Number of keys of an object to read at once.
PAGE = 1000
# The prefix of the pools of services_clients. Others write to them, so nothing there may be taken for a part of a VM.
SERVED = "served."
# All that modules ask of an external cluster, even if their key allows more.
QUESTIONS = frozenset({"df", "health", "mon dump", "osd dump", "osd pool ls", "status"})
# The namespace in its pools that the guests' client can't read.
PRIVATE = "cairn"
ADMIN_KEYRING = Path("/etc/ceph/ceph.client.admin.keyring")
# The role ceph writes the name of the VMs' pool there.
NOTED_POOL = Path("/etc/ceph/ceph.vm-pool")


def librados() -> ModuleType:
    """Return the binding. Raise MissingLibrary if it is not installed."""
    return import_library("rados", "python3-rados")


def is_admin() -> bool:
    """Whether this node has a key for more than the disks. With an external cluster, all nodes have one."""
    return ADMIN_KEYRING.exists() or external_settings() is not None


def client_here() -> str:
    """Return the client for programs that work on VMs' disks: nodes without a monitor only have the guests' key."""
    return "client.admin" if is_admin() else "client.libvirt"


def our_pools(cluster: Any) -> list[str]:
    """Return the names of the pools that may have VMs; of an external cluster, only ours."""
    names = (external_settings() or {}).get("pools") or cluster.list_pools()
    return [name for name in names if not name.startswith(SERVED)]


def read_omap(pool: Any, name: str, prefix: str = "") -> dict[str, bytes]:
    """Return the keys of an object that begin with `prefix`, with their values; empty if it does not exist."""
    rados, after = librados(), ""
    found: dict[str, bytes] = {}
    while True:
        with rados.ReadOpCtx() as operation:
            keys, _status = pool.get_omap_vals(operation, after, prefix, PAGE)
            try:
                pool.operate_read_op(operation, name)
            except rados.ObjectNotFound:
                return {}
            page = dict(keys)
        found |= page
        if len(page) < PAGE:
            return found
        after = max(page)


def write_omap(
    pool: Any, name: str, put: Mapping[str, str], remove: Collection[str] = (), version: int | None = None
) -> None:
    """Write and remove keys of an object in one operation, which fails unless it has `version`. 0: it must be new."""
    with librados().WriteOpCtx() as operation:
        if version:
            operation.assert_version(version)
        elif version == 0:
            operation.new(librados().LIBRADOS_CREATE_EXCLUSIVE)
        if put:
            pool.set_omap(operation, tuple(put), tuple(text.encode() for text in put.values()))
        if remove:
            pool.remove_omap_keys(operation, tuple(remove))
        pool.operate_write_op(operation, name)


def write_entry(pool: Any, name: str, key: str, value: Object | None) -> None:
    """Write one key of an object as JSON; None removes it."""
    if value is None:
        write_omap(pool, name, {}, [key])
    else:
        write_omap(pool, name, {key: json.dumps(value)})


class CommandError(ResourceError):
    """A command that the cluster refused; `number` is the errno."""

    def __init__(self, number: int, message: str) -> None:
        super().__init__(message)
        self.number = number


class Cluster:
    """A connection as one client. Use it as a context manager, or call :meth:`open` and :meth:`close`."""

    def __init__(self, params: Object) -> None:
        """Take the options of the documentation fragment `cairn.hci._ceph`."""
        self.params = params
        self.conf: str = params["conf"]
        self.client: str = params["client"]
        self.keyring: str | None = params.get("keyring")
        self.timeout: int = params["timeout"]
        self.external = external_settings(self.conf)
        if self.external and self.client in STANDS_FOR and not self.keyring:
            self.client = self.external[STANDS_FOR[self.client]]
        # Options that are not in the configuration file.
        self.settings: dict[str, str] = {}
        self.rados: Any = None

    def __enter__(self) -> Cluster:
        """Connect."""
        return self.open()

    def __exit__(self, *_error: object) -> None:
        """Disconnect."""
        self.close()

    def open(self) -> Cluster:
        """Connect. Raise NotInstalled on a node without Ceph, ResourceError if the cluster can't be reached."""
        if not os.path.exists(self.conf):
            raise NotInstalled(
                f"{self.conf} does not exist: this node is not in a Ceph cluster yet; run the role ceph first."
            )
        rados = librados()
        settings = {"log_to_stderr": "false", "err_to_stderr": "false"} | self.settings
        if self.keyring:
            settings["keyring"] = self.keyring
        try:
            self.rados = client_named(self.client, self.conf, self.timeout, settings)
            self.rados.connect()
        except rados.ObjectNotFound as error:
            self.close()
            where = self.keyring or "/etc/ceph"
            raise NotInstalled(
                f"This node has no keyring for {self.client} ({where}): run this on a monitor node."
            ) from error
        except rados.Error as error:
            self.close()
            raise ResourceError(self.refusal(error)) from error
        return self

    def refusal(self, error: Exception) -> str:
        """Explain why the connection failed, and what to do."""
        number = getattr(error, "errno", None)
        if number == errno.ETIMEDOUT:
            return (
                f"The Ceph monitors listed in {self.conf} did not answer within {self.timeout} s: check that most "
                "are running (systemctl status 'ceph-mon@*' on their nodes) and reachable over the storage network."
            )
        if number in {errno.EACCES, errno.EPERM}:
            return f"Ceph rejects the key of {self.client}: compare it with 'ceph auth get {self.client}'."
        return f"The Ceph cluster in {self.conf} can't be reached as {self.client}: {error}"

    def close(self) -> None:
        """Disconnect; harmless when not connected."""
        if self.rados is not None:
            self.rados.shutdown()
            self.rados = None

    def fsid(self) -> str:
        """Return the cluster's ID. Several clusters may share an external Ceph, so there it depends on the pool."""
        fsid = str(self.rados.get_fsid())
        return str(uuid.uuid5(uuid.UUID(fsid), self.external["pools"][0])) if self.external else fsid

    def pool_names(self) -> list[str]:
        """Return the names of the pools; of an external cluster, only ours."""
        return list(self.external["pools"] if self.external else self.rados.list_pools())

    def pool_details(self) -> list[Object]:
        """Return the settings of the pools; of an external cluster, only ours."""
        pools = self.command({"prefix": "osd pool ls", "detail": "detail"})
        return [pool for pool in pools if not self.external or pool["pool_name"] in self.external["pools"]]

    def command(self, command: Object, data: bytes = b"", *, manager: bool = False) -> Any:
        """Run `command`, such as {"prefix": "osd dump"}, on the monitors or the active manager.

        Return the parsed JSON, None if the output is empty. Raise CommandError if the command fails. `data` is what the
        command line tool would read from `-i`.
        """
        output = self.output({"format": "json", **command}, data, manager=manager)
        return json.loads(output) if output.strip() else None

    def output(self, command: Object, data: bytes = b"", *, manager: bool = False) -> bytes:
        """Like :meth:`command`, for the few commands that return bytes."""
        if self.external and command["prefix"] not in QUESTIONS:
            raise CommandError(
                errno.EACCES, f"This needs '{command['prefix']}', which ceph_external leaves to Ceph's administrator."
            )
        rados = librados()
        send = self.rados.mgr_command if manager else self.rados.mon_command
        try:
            number, output, text = send(json.dumps(command), data)
        except rados.Error as error:
            number, output, text = -(getattr(error, "errno", None) or errno.EIO), b"", str(error)
        if number:
            # Without a manager, librados returns its timeout as a positive number.
            raise CommandError(abs(number), self.failure(str(command["prefix"]), abs(number), text))
        return bytes(output)

    def failure(self, prefix: str, number: int, text: str) -> str:
        """Explain why a command failed."""
        if number == errno.ETIMEDOUT:
            return f"Ceph did not finish '{prefix}' within {self.timeout} s: see 'ceph status'."
        return f"Ceph refused '{prefix}': {text or os.strerror(number)}"

    def ioctx(self, pool: str) -> Any:
        """Return the I/O context of `pool`; close it after use (it is a context manager)."""
        if self.external and pool not in self.external["pools"]:
            raise ResourceError(f"The pool {pool!r} is not in ceph_pools, so it is left to others; use another one.")
        rados = librados()
        try:
            return self.rados.open_ioctx(pool)
        except rados.ObjectNotFound as error:
            raise ResourceError(f"Ceph has no pool {pool!r}: add it to ceph_pools and run the role ceph.") from error
        except rados.Error as error:
            raise ResourceError(f"The Ceph pool {pool!r} can't be opened as {self.client}: {error}") from error


@contextmanager
def private_part(cluster: Cluster, pool: str) -> Iterator[Any]:
    """Open the nodes' own namespace in a pool."""
    with cluster.ioctx(pool) as ioctx:
        ioctx.set_namespace(PRIVATE)
        try:
            yield ioctx
        except librados().Error as error:
            raise ResourceError(f"The Ceph pool {pool!r} can't be used as {cluster.client}: {error}") from error


class CephResource(Resource):
    """A kind of object in a Ceph cluster."""

    def __init__(self, params: Object) -> None:
        """Keep the parameters; :meth:`open` connects."""
        super().__init__(params)
        self.cluster = Cluster(params)

    def open(self) -> None:
        """Connect."""
        self.cluster.open()

    def close(self) -> None:
        """Disconnect."""
        self.cluster.close()
