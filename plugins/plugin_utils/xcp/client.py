# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A session with a pool of XCP-ng, through XenAPI, the client of XAPI's makers.

The password only goes to a host whose certificate is pinned or trusted. docs/xapi.md lists the calls.

Private to the collection.
"""

from __future__ import annotations

import hashlib
import importlib
import ssl
import xmlrpc.client
from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress
from http import HTTPStatus
from http.client import HTTPException, HTTPSConnection
from types import ModuleType
from typing import IO, Any
from urllib.parse import urlencode
from xml.parsers.expat import ExpatError

from ansible_collections.cairn.hci.plugins.module_utils.command import PATIENCE, excerpt, wait
from ansible_collections.cairn.hci.plugins.module_utils.image import xapi
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object, Resource, ResourceError

# The option of each module for the login.
LOGIN = {"xapi": {"type": "dict", "required": True, "options": xapi.LOGIN_OPTIONS}}
POLL_SECONDS = 1.0
BLOCK_BYTES = 1024**2
BROKEN = (OSError, HTTPException, xmlrpc.client.Error, ExpatError, TypeError)
REMEDIES = {
    "SESSION_AUTHENTICATION_FAILED": "check root's password",
    "MESSAGE_METHOD_UNKNOWN": "update the pool to XCP-ng 8.3",
    "OTHER_OPERATION_IN_PROGRESS": xapi.REMEDIES["OTHER_OPERATION_IN_PROGRESS"],
}


class Refused(ResourceError):
    """The pool has answered with an error, which is the `code`."""

    def __init__(self, host: str, method: str, words: list[str]) -> None:
        """`words` are the code and its parameters."""
        code, *self.details = words or ["no reason"]
        # A reference says nothing to people, and that of a session is a secret.
        said = excerpt(" ".join([code, *(one for one in self.details if not one.startswith("OpaqueRef:"))]))
        remedy = REMEDIES.get(code, "see /var/log/xensource.log there, and run this again")
        super().__init__(f"{host} refuses {method} ({said}); {remedy}.", code=code)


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


def fingerprint_of(chain: str) -> str:
    """The SHA-256 of the first certificate in a PEM text."""
    first = "".join(chain.partition(ssl.PEM_FOOTER)[:2])
    return hashlib.sha256(ssl.PEM_cert_to_DER_cert(first[first.index(ssl.PEM_HEADER) :])).hexdigest()


def shown_fingerprint(host: str, port: int) -> str:
    """The fingerprint of the certificate that a host shows. Nothing is sent to it."""
    try:
        return fingerprint_of(ssl.get_server_certificate((host, port), timeout=xapi.CONNECT_SECONDS))
    except OSError as error:
        raise unreachable(host, port, error) from error


class Transport(xmlrpc.client.Transport):
    """A new, verified connection for each call."""

    def __init__(self, host: str, port: int, fingerprint: str) -> None:
        """Nothing is sent yet."""
        super().__init__()
        self.place = host, port, fingerprint

    def make_connection(self, host: Any) -> HTTPSConnection:
        """Connect. Transport.close() ends the connection."""
        connection = connect(*self.place)
        connection.sock.settimeout(PATIENCE)
        self._connection = host, connection
        return connection

    def request(self, host: Any, handler: str, request_body: Any, verbose: bool = False) -> Any:
        """Send a call once. Python would repeat it after a lost connection, and might so create two VMs."""
        with closing(self):
            return self.single_request(host, handler, request_body)


class Client:
    """A pool, by its coordinator. XAPI writes its 64-bit numbers as text, and expects them so."""

    def __init__(self, options: Object) -> None:
        """Log in. `options` are those of LOGIN."""
        self.host: str = options["host"]
        self.port: int = options["port"]
        self.binding = library("XenAPI")
        transport = Transport(self.host, self.port, xapi.digits_of(options["fingerprint"]))
        self.session = self.binding.Session(f"https://{self.host}:{self.port}/", transport=transport)
        self.call("login_with_password", options["user"], options["password"], "1.0", "cairn.hci")

    def close(self) -> None:
        """Log out. A session that can't be ended expires."""
        with suppress(ResourceError):
            self.call("session.logout")

    def call(self, method: str, *values: object) -> Any:
        """Return the result of a call. XenAPI logs in again if the coordinator has forgotten the session."""
        try:
            return self.session.xenapi_request(method, values)
        except self.binding.Failure as error:
            raise Refused(self.host, method, error.details) from None
        except BROKEN as error:
            raise ResourceError(
                f"{self.host} doesn't answer {method} as XAPI does ({excerpt(error)}); check that it is a host of "
                "XCP-ng, and run this again."
            ) from None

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
                raise Refused(self.host, what, record["error_info"])
        finally:
            with suppress(ResourceError):
                self.call("task.destroy", task)

    def job(self, method: str, *values: object, seconds: float = 3 * PATIENCE) -> None:
        """Make a call that may take long."""
        with self.following(self.call(f"Async.{method}", *values), method, seconds):
            pass

    def upload(self, host: str, address: str, disk: str, content: IO[bytes], size: int) -> None:
        """Fill a disk on the host that has it. The coordinator vouches for the certificate of that host."""
        fingerprint = fingerprint_of(self.call("host.get_server_certificate", host))
        task = self.call("task.create", "cairn.hci", "Fill a disk")
        query = urlencode({"session_id": self.session.handle, "task_id": task, "vdi": disk, "format": "raw"})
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
