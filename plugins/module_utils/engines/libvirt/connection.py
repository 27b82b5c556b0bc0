# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The connection to libvirt.

Private to the collection.
"""

from __future__ import annotations

import errno
from collections.abc import Iterable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import contextmanager, suppress
from functools import cache
from threading import Lock, Thread
from types import ModuleType
from typing import Any

from ...base.resource import NotInstalled, Object, Resource, ResourceError, import_library

# Seconds to wait for a daemon to answer; an idle one takes less than one.
PATIENCE = 30
# An open connection checks every 5 s that the daemon is alive, and closes after 6 checks without an answer.
KEEPALIVE = (5, 6)
CONNECTION: Object = {"uri": {"type": "str", "default": "qemu:///system"}}


PREPARING = Lock()


class Hangs(ResourceError):
    """The daemon accepts connections but doesn't answer."""


def binding() -> ModuleType:
    """Return libvirt's Python binding. Raise MissingLibrary if it isn't installed."""
    return import_library("libvirt", "python3-libvirt")


@cache
def prepare(libvirt: ModuleType) -> None:
    """Run libvirt's event loop, without which an open connection does not notice that its daemon hangs."""
    # Otherwise, the library also writes every error to stderr, into Ansible's output.
    libvirt.registerErrorHandler(lambda _context, _error: None, None)
    libvirt.virEventRegisterDefaultImpl()

    def run() -> None:
        while True:
            libvirt.virEventRunDefaultImpl()

    Thread(target=run, daemon=True).start()


def open_in_time(libvirt: ModuleType, uri: str, seconds: float) -> Any:
    """Open a connection in a thread that can be abandoned, because libvirt waits forever for a daemon that hangs."""
    done: Future[Any] = Future()

    def attempt() -> None:
        try:
            done.set_result(libvirt.open(uri))
        except libvirt.libvirtError as error:
            done.set_exception(error)

    Thread(target=attempt, daemon=True).start()
    try:
        return done.result(seconds)
    except TimeoutError as error:
        raise Hangs(
            f"libvirt {uri} hangs: no connection within {seconds:g} s; if that node is up, run "
            "'systemctl restart libvirtd' there (its guests keep running)."
        ) from error


def connect(uri: str, seconds: float = PATIENCE) -> Any:
    """Return a connection. Raise NotInstalled on a node without libvirt, ResourceError if it doesn't answer."""
    libvirt = binding()
    with PREPARING:
        prepare(libvirt)
    try:
        connection = open_in_time(libvirt, uri, seconds)
    except libvirt.libvirtError as error:
        if error.get_int1() == errno.ENOENT:
            raise NotInstalled(
                f"libvirt {uri}: no daemon is installed on this node; run the role libvirt first."
            ) from error
        raise ResourceError(f"libvirt {uri} does not answer: {error.get_error_message()}") from error
    # libvirt's test driver doesn't support this; it has no daemon that could hang.
    with suppress(libvirt.libvirtError):
        connection.setKeepAlive(*KEEPALIVE)
    return connection


def connect_to(node: str) -> Any:
    """Return a connection to the libvirt of another node."""
    return connect(f"qemu+tls://{node}/system")


def silent_nodes(nodes: Iterable[str]) -> dict[str, str]:
    """The nodes whose libvirt can't accept a VM now, each with the reason; checked in parallel."""

    def ask(node: str) -> str:
        try:
            connect_to(node).close()
        except ResourceError as error:
            return str(error)
        return ""

    names = sorted(nodes)
    with ThreadPoolExecutor() as pool:
        return {name: why for name, why in zip(names, pool.map(ask, names), strict=True) if why}


@contextmanager
def explained(what: str) -> Iterator[None]:
    """Turn an error from libvirt into a ResourceError that starts with `what`."""
    libvirt = binding()
    try:
        yield
    except libvirt.libvirtError as error:
        raise ResourceError(f"{what}: {error.get_error_message() or error}") from error


@contextmanager
def unless_gone() -> Iterator[None]:
    """Leave a block whose domain has disappeared, as a transient one does when it stops or migrates."""
    libvirt = binding()
    try:
        yield
    except libvirt.libvirtError as error:
        if error.get_error_code() != libvirt.VIR_ERR_NO_DOMAIN:
            raise


class LibvirtResource(Resource):
    """Objects of one libvirt daemon; :meth:`open` sets `connection` and the binding `libvirt`."""

    def __init__(self, params: Object) -> None:
        """Take the options of the documentation fragment `cairn.hci._libvirt`."""
        super().__init__(params)
        self.connection: Any = None
        self.libvirt: Any = None

    def open(self) -> None:
        """Connect."""
        self.connection = connect(self.params["uri"])
        self.libvirt = binding()

    def close(self) -> None:
        """Disconnect."""
        if self.connection is not None:
            self.connection.close()
