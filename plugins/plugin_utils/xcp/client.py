# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The session of xcp.yml with a pool of XCP-ng, with its tasks and uploads.

The password only goes to a host whose certificate is pinned or trusted. docs/xapi.md lists the calls.

Private to the collection.
"""

from __future__ import annotations

import importlib
import ssl
from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress
from http import HTTPStatus
from http.client import HTTPException, HTTPSConnection
from types import ModuleType
from typing import IO
from urllib.parse import urlencode

from ...module_utils.base.command import PATIENCE, excerpt, wait
from ...module_utils.base.resource import Object, Resource, ResourceError
from ...module_utils.engines.image import xapi

# The option of each module for the login.
LOGIN = {"xapi": {"type": "dict", "required": True, "options": xapi.LOGIN_OPTIONS}}
POLL_SECONDS = 1.0
BLOCK_BYTES = 1024**2
REMEDIES = {
    "SESSION_AUTHENTICATION_FAILED": "check root's password",
    "MESSAGE_METHOD_UNKNOWN": "update the pool to XCP-ng 8.3",
    "OTHER_OPERATION_IN_PROGRESS": xapi.REMEDIES["OTHER_OPERATION_IN_PROGRESS"],
}


def library(name: str) -> ModuleType:
    """Import a library that only this playbook needs."""
    try:
        return importlib.import_module(name)
    except ImportError:
        raise ResourceError(f"This machine lacks the Python library {name}; run 'pip install {name}'.") from None


def connect(host: str, port: int, fingerprint: str) -> HTTPSConnection:
    """Return a connection to a host that has this fingerprint, or without one a certificate that is trusted here."""
    try:
        return xapi.connect(host, port, fingerprint)
    except ResourceError as error:
        if error.code != "unreachable":
            raise
        raise unreachable(host, port, error.__cause__) from error


def unreachable(host: str, port: int, reason: object) -> ResourceError:
    """The error for a host that doesn't answer."""
    return ResourceError(f"{host} doesn't answer on port {port} ({reason}); check its address, and that it is on.")


def shown_fingerprint(host: str, port: int) -> str:
    """The fingerprint of the certificate that a host shows. Nothing is sent to it."""
    try:
        return xapi.fingerprint_of(ssl.get_server_certificate((host, port), timeout=xapi.CONNECT_SECONDS))
    except OSError as error:
        raise unreachable(host, port, error) from error


class Client(xapi.Session):
    """A pool, by its coordinator."""

    if_foreign = "check that it is a host of XCP-ng"

    def __init__(self, options: Object) -> None:
        """Log in. `options` are those of LOGIN."""
        super().__init__(options)
        self.log_in()

    def explain(self, refusal: str, code: str, details: list[str]) -> str:
        """Speak of the playbook's login."""
        return f"{refusal}; {REMEDIES.get(code, 'see /var/log/xensource.log there, and run this again')}."

    def connect(self) -> HTTPSConnection:
        """Return a new, verified connection from this machine."""
        return connect(self.host, self.port, self.fingerprint)

    def records(self, kind: str) -> dict[str, Object]:
        """All objects of a class, by reference."""
        return dict(self.call(f"{kind}.get_all_records"))

    def put(self, kind: str, reference: str, key: str, value: str) -> None:
        """Set a key in the other_config of an object. XAPI refuses to add one that is there."""
        self.call(f"{kind}.remove_from_other_config", reference, key)
        self.call(f"{kind}.add_to_other_config", reference, key, value)

    @contextmanager
    def following(self, task: str, what: str, seconds: float) -> Iterator[None]:
        """Wait for the end of a task after the block. Raise Refused if it has failed."""
        try:
            yield
            late = f"{self.host} has not finished {what}, which 'xe task-list' shows,"
            ended = ("success", "failure", "cancelled")
            wait(lambda: self.call("task.get_record", task)["status"] in ended, seconds, late, pause=POLL_SECONDS)
            if (record := self.call("task.get_record", task))["status"] != "success":
                raise self.refused(what, record["error_info"])
        finally:
            with suppress(ResourceError):
                self.call("task.destroy", task)

    def job(self, method: str, *values: object, seconds: float = 3 * PATIENCE) -> None:
        """Make a call that may take long."""
        with self.following(self.call(f"Async.{method}", *values), method, seconds):
            pass

    def upload(self, host: str, address: str, disk: str, content: IO[bytes], size: int) -> None:
        """Fill a disk on the host that has it. The coordinator vouches for the certificate of that host."""
        fingerprint = xapi.fingerprint_of(self.call("host.get_server_certificate", host))
        task = self.call("task.create", "cairn.hci", "Fill a disk")
        query = urlencode({"session_id": self.reference, "task_id": task, "vdi": disk, "format": "raw"})
        # The status 200 comes before the first byte is written, so only the task knows the outcome.
        with self.following(task, "the upload", PATIENCE), closing(connect(address, self.port, fingerprint)) as link:
            link.sock.settimeout(PATIENCE)
            try:
                blocks = iter(lambda: content.read(BLOCK_BYTES), b"")
                link.request("PUT", f"/import_raw_vdi?{query}", blocks, {"Content-Length": str(size)})
                if (status := link.getresponse().status) != HTTPStatus.OK:
                    raise HTTPException(f"status {status}")
            except (OSError, HTTPException) as error:
                raise ResourceError(
                    f"{address} doesn't take a disk's content ({excerpt(error)}); see /var/log/xensource.log there, "
                    "and run this again."
                ) from None


class PoolResource(Resource):
    """Objects of a pool, with a session."""

    client: Client

    def open(self) -> None:
        """Log in."""
        self.client = Client(self.params["xapi"])

    def close(self) -> None:
        """Log out."""
        if hasattr(self, "client"):
            self.client.close()
