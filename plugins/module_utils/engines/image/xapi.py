# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Talk to a pool of XCP-ng or XenServer: XML-RPC and downloads, over HTTPS (XAPI's "Wire Protocol").

Imports and xcp.yml share the session. Errors are whole sentences. The password only goes to a host whose
certificate is verified.

Private to the collection.
"""

from __future__ import annotations

import base64
import hashlib
import re
import ssl
import xmlrpc.client
from abc import ABC, abstractmethod
from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress
from http import HTTPStatus
from http.client import HTTPException, HTTPResponse, HTTPSConnection
from typing import Any
from urllib.parse import urlencode, urlsplit
from xml.parsers.expat import ExpatError

from ...base.command import PATIENCE, excerpt
from ...base.resource import Object, ResourceError
from ...base.units import check_server

# The options of a module for the login to another hypervisor.
LOGIN_OPTIONS = {
    "host": {"type": "str", "required": True},
    "port": {"type": "int", "default": 443},
    "user": {"type": "str", "default": "root"},
    "password": {"type": "str", "required": True, "no_log": True},
    "fingerprint": {"type": "str", "default": ""},
}
# The options of a module for a VM in a pool.
XAPI = LOGIN_OPTIONS | {"vm": {"type": "str", "required": True}}
CONNECT_SECONDS = 30
# The records of 10,000 VMs fit in.
LONGEST_ANSWER = 256 * 1024**2
# The last three come from an answer that has another shape.
BROKEN = (OSError, HTTPException, xmlrpc.client.Error, ExpatError, LookupError, TypeError, ValueError)
SHOW_FINGERPRINT = "openssl x509 -in /etc/xensource/xapi-ssl.pem -noout -fingerprint -sha256"
RIGHTS = "give a user with the role vm-admin or a higher one"
REMEDIES = {
    "SESSION_AUTHENTICATION_FAILED": "check the user in the source, and url_password",
    "RBAC_PERMISSION_DENIED": RIGHTS,
    "OTHER_OPERATION_IN_PROGRESS": "wait until 'xe task-list' no longer shows that operation, and run this again",
}


class Refused(ResourceError):
    """The pool has answered a call with an error `code`."""

    def __init__(self, text: str, code: str, details: list[str]) -> None:
        """`details` are the parameters of the code."""
        super().__init__(text, code=code)
        self.details = details


def fingerprint_of(chain: str) -> str:
    """The SHA-256 of the first certificate in a PEM text."""
    first = "".join(chain.partition(ssl.PEM_FOOTER)[:2])
    return hashlib.sha256(ssl.PEM_cert_to_DER_cert(first[first.index(ssl.PEM_HEADER) :])).hexdigest()


def digits_of(fingerprint: str, show: str = SHOW_FINGERPRINT) -> str:
    """Return a fingerprint as openssl or a browser shows it, in plain digits. Raise ResourceError for other texts."""
    digits = re.sub(r"[\s:]", "", fingerprint.lower().rpartition("=")[2]).removeprefix("sha256")
    if fingerprint and not re.fullmatch(r"[0-9a-f]{64}", digits):
        raise ResourceError(f"fingerprint: {fingerprint!r} is not one of SHA-256; '{show}' shows it.")
    return digits


def connect(host: str, port: int, fingerprint: str, show: str = SHOW_FINGERPRINT) -> HTTPSConnection:
    """Return a connection to a host that has this fingerprint, or without one a certificate that this node trusts."""
    check_server(host, "host")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT) if fingerprint else ssl.create_default_context()
    if fingerprint:
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    connection = HTTPSConnection(host, port, timeout=CONNECT_SECONDS, context=context)
    # A second connection would not be compared with the fingerprint.
    connection.auto_open = 0
    try:
        connection.connect()
    except ssl.SSLCertVerificationError as error:
        raise ResourceError(
            f"The certificate of {host} is not trusted ({error.verify_message}); run '{show}' there, and "
            "give its digits with -e fingerprint=..."
        ) from error
    except (OSError, UnicodeError) as error:
        raise ResourceError(
            f"{host} can't be reached from this node on port {port} ({error}); check the source and the firewall.",
            code="unreachable",
        ) from error
    found = hashlib.sha256(connection.sock.getpeercert(binary_form=True) or b"").hexdigest()
    if fingerprint and found != fingerprint:
        connection.close()
        raise ResourceError(
            f"The certificate of {host} has the fingerprint {found}, not {fingerprint}; compare it with what "
            f"'{show}' shows there."
        )
    return connection


class Session(ABC):
    """Calls to a pool's coordinator. XAPI writes its 64-bit numbers as text, and expects them so."""

    # The remedy for a host that doesn't speak XAPI.
    if_foreign: str

    def __init__(self, options: Object) -> None:
        """`options` are LOGIN_OPTIONS. Nothing is sent yet."""
        self.host: str = options["host"]
        self.port: int = options["port"]
        self.login: tuple[str, str] = options["user"], options["password"]
        self.fingerprint = digits_of(options["fingerprint"])
        self.reference = ""

    @abstractmethod
    def explain(self, refusal: str, code: str, details: list[str]) -> str:
        """Return the message for a refusal, with its remedy."""

    def refused(self, what: str, words: list[str]) -> Refused:
        """Return the error for a code of XAPI and its parameters."""
        code, *details = words or ["no reason"]
        # A reference says nothing to people, and that of a session is a secret.
        said = excerpt(" ".join([code, *(one for one in details if not one.startswith("OpaqueRef:"))]))
        return Refused(self.explain(f"{self.host} refuses {what} ({said})", code, details), code, details)

    def connect(self) -> HTTPSConnection:
        """Return a new, verified connection."""
        return connect(self.host, self.port, self.fingerprint)

    def send(self, method: str, *values: Any, seconds: float = PATIENCE) -> Any:
        """Send a call once. ServerProxy would repeat it after a lost connection, and might so create two VMs."""
        body = xmlrpc.client.dumps(values, method, allow_none=True).encode()
        with closing(self.connect()) as connection:
            connection.sock.settimeout(seconds)
            try:
                connection.request("POST", "/", body, {"Content-Type": "text/xml"})
                with connection.getresponse() as response:
                    if response.status != HTTPStatus.OK:
                        raise HTTPException(f"status {response.status}")
                    answer: Any = xmlrpc.client.loads(response.read(LONGEST_ANSWER))[0][0]
                if answer["Status"] != "Success":
                    raise self.refused(method, [str(word) for word in answer["ErrorDescription"]])
                return answer["Value"]
            except BROKEN as error:
                raise ResourceError(
                    f"{self.host} doesn't answer {method} as XAPI does ({excerpt(error)}); {self.if_foreign}, and run "
                    "this again."
                ) from None

    def call(self, method: str, *values: object, seconds: float = PATIENCE) -> Any:
        """Return the result of a call in the session. Log in again if the coordinator has forgotten that."""
        try:
            return self.send(method, self.reference, *values, seconds=seconds)
        except Refused as error:
            if error.code != "SESSION_INVALID":
                raise
        self.log_in()
        return self.send(method, self.reference, *values, seconds=seconds)

    def log_in(self) -> None:
        """Begin a session."""
        self.reference = self.send("session.login_with_password", *self.login, "1.0", "cairn.hci")

    def close(self) -> None:
        """End the session. One that can't be ended expires."""
        with suppress(ResourceError):
            self.send("session.logout", self.reference, seconds=CONNECT_SECONDS)


class Pool(Session):
    """The pool from which a VM is imported."""

    if_foreign = "give the pool's coordinator in the source, not Xen Orchestra"

    def explain(self, refusal: str, code: str, details: list[str]) -> str:
        """Speak of the import's source."""
        if code == "HOST_IS_SLAVE":
            return f"{self.host} is not the coordinator of its pool; give {excerpt(' '.join(details))} in the source."
        return f"{refusal}; {REMEDIES.get(code, 'see /var/log/xensource.log there')}."

    @contextmanager
    def session(self) -> Iterator[None]:
        """Be logged in."""
        self.log_in()
        try:
            yield
        finally:
            self.close()

    def member(self, location: str) -> tuple[str, int, str]:
        """Return address, port and fingerprint of the host of a redirection, for which the coordinator vouches."""
        target = urlsplit(location)
        with self.session():
            for reference, host in self.call("host.get_all_records").items():
                if host["address"].lower() == target.hostname:
                    chain = self.call("host.get_server_certificate", reference)
                    return str(target.hostname), target.port or 443, fingerprint_of(chain)
        raise ResourceError(f"{self.host} refers to {target.hostname!r}, which is no host of its pool; see its log.")

    def get(self, place: tuple[str, int, str], path: str) -> HTTPResponse:
        """Ask a host for a download. With the password instead of a session, a killed import leaves none behind."""
        login = base64.b64encode(":".join(self.login).encode()).decode()
        connection = connect(*place)
        connection.sock.settimeout(PATIENCE)
        connection.request("GET", path, headers={"Authorization": f"Basic {login}", "Connection": "close"})
        return connection.getresponse()

    def download(self, path: str, **query: str) -> HTTPResponse:
        """Return an open download. If only another host sees the VM's disks, it comes from that one."""
        address = f"{path}?{urlencode(query)}"
        try:
            response = self.get((self.host, self.port, self.fingerprint), address)
            if response.status == HTTPStatus.FOUND:
                response.close()
                response = self.get(self.member(response.getheader("Location", "")), address)
        except (OSError, HTTPException, ValueError) as error:
            raise ResourceError(
                f"{self.host} doesn't deliver {path} ({excerpt(error)}); check that a host can reach all disks of the "
                "VM, and run this again."
            ) from error
        if response.status != HTTPStatus.OK:
            response.close()
            denied = response.status in {HTTPStatus.UNAUTHORIZED, HTTPStatus.FORBIDDEN}
            remedy = RIGHTS if denied else "check in 'xe task-list' that nothing else uses the VM, and run this again"
            raise ResourceError(f"{self.host} refuses {path} with the status {response.status}; {remedy}.")
        return response
