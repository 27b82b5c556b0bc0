# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A server's power, through its BMC's Redfish service (DMTF DSP0266). Preflight and the fence agent share this.

fence_redfish is no substitute: it switches the last of several systems, and ignores whether a reset was accepted.
Fencing depends on this file, so it imports only the standard library.

Private to the collection.
"""

from __future__ import annotations

import base64
import hashlib
import json
import ssl
import time
from contextlib import suppress
from http.client import HTTPException, HTTPSConnection
from typing import Any
from urllib.parse import unquote, urlsplit

SYSTEMS = "/redfish/v1/Systems"
# The reset types that lead to each state, the best first. A node that hangs ignores every way off but ForceOff.
RESETS = {"off": ("ForceOff",), "on": ("On", "ForceOn", "PushPowerButton")}
REDIRECTS, MOST_REDIRECTS = {301, 302, 307, 308}, 3
# The answers that only say that the BMC is busy.
BUSY = {408, 429, 502, 503, 504}
SILENT = "does not answer"
REFUSED = "rejects the user or password"
NOT_THE_PINNED = "has another certificate than the pinned one"
# What a BMC may have in place of a pinned fingerprint: a certificate that this node trusts, or any.
TRUSTED = ""
UNCHECKED = "unchecked"


class BmcError(Exception):
    """Why a BMC can't be used; the text continues a sentence about the BMC."""


class LoginRejected(BmcError):
    """The BMC doesn't accept the user or the password. Further attempts could lock the account."""


class Declined(BmcError):
    """The BMC has accepted the login, and answered a request with an error."""


class OtherCertificate(BmcError):
    """The BMC shows a certificate with another `fingerprint` than the pinned one. Nothing was sent to it."""

    def __init__(self, fingerprint: str) -> None:
        super().__init__(f"{NOT_THE_PINNED}, with the fingerprint {fingerprint}")
        self.fingerprint = fingerprint


def field(document: Any, *keys: str) -> Any:
    """A value inside a BMC's answer; None if there is none, whatever shape the answer has."""
    for key in keys:
        document = document.get(key) if isinstance(document, dict) else None
    return document


def listed(document: Any, key: str) -> list[Any]:
    """A list in a BMC's answer; empty if there is none."""
    found = field(document, key)
    return found if isinstance(found, list) else []


def system_id(link: str) -> str:
    """The ID of a system, which ends its link."""
    return unquote(link.rstrip("/").rpartition("/")[2])


def power_state(system: Any) -> str:
    """Whether a system is `on` or `off`. One that is still powering off is on."""
    state = field(system, "PowerState")
    if not state or not isinstance(state, str):
        raise BmcError("does not report whether the server is on")
    return "off" if state.strip().lower() == "off" else "on"


class Redfish:
    """A connection to a BMC, never through a proxy. All its requests together may take `seconds`."""

    def __init__(self, address: str, port: int, login: tuple[str, str], *, pin: str, seconds: float) -> None:
        """`pin` is the SHA-256 of the only certificate that gets the password, as openssl shows it."""
        context = ssl.create_default_context() if pin == TRUSTED else ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        # Python 3.13 would insist on extensions that the certificates of most BMCs lack.
        context.verify_flags &= ~ssl.VERIFY_X509_STRICT
        if pin != TRUSTED:
            context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        self.address, self.port, self.context, self.pin = address.strip("[]"), port, context, pin
        self.connection: HTTPSConnection | None = None
        self.token = base64.b64encode(":".join(login).encode()).decode()
        self.end = time.monotonic() + seconds

    def close(self) -> None:
        """Disconnect."""
        if self.connection:
            self.connection.close()

    def connected(self) -> HTTPSConnection:
        """Return an open connection. The certificate of each new one is checked before anything is sent."""
        self.connection = self.connection or HTTPSConnection(self.address, self.port, context=self.context)
        self.connection.timeout = max(self.end - time.monotonic(), 0.1)
        if not self.connection.sock:
            self.connection.connect()
            certificate = self.connection.sock.getpeercert(binary_form=True) or b""
            shown = hashlib.sha256(certificate).digest().hex(":").upper()
            if self.pin not in {TRUSTED, UNCHECKED, shown}:
                self.close()
                raise OtherCertificate(shown)
        self.connection.sock.settimeout(self.connection.timeout)
        return self.connection

    def exchange(self, link: str, body: str | None) -> tuple[int, str, str | None, bytes]:
        """Send one request; return the answer's status, reason, location and body."""
        headers = {"Authorization": f"Basic {self.token}", "Accept": "application/json", "OData-Version": "4.0"}
        headers |= {"Content-Type": "application/json"} if body else {}
        connection = self.connected()
        # A link's host is ignored, so the password goes to this BMC alone.
        target = urlsplit(link)._replace(scheme="", netloc="", fragment="").geturl()
        connection.request("POST" if body else "GET", target, body and body.encode(), headers)
        answer = connection.getresponse()
        return answer.status, answer.reason, answer.getheader("Location"), answer.read()

    def request(self, link: str, body: str | None = None) -> bytes:
        """Return the answer to a GET, or to a POST of `body`. Raise BmcError unless it is a success."""
        for _attempt in range(MOST_REDIRECTS + 1):
            reused = bool(self.connection and self.connection.sock)
            try:
                status, reason, location, content = self.exchange(link, body)
            except ssl.SSLCertVerificationError as error:
                raise BmcError(f"has a certificate that the nodes don't trust ({error.verify_message})") from error
            except (OSError, HTTPException, ValueError) as error:
                self.close()
                # Some BMCs close the connection after each answer, without saying so.
                if reused and isinstance(error, ConnectionError | ssl.SSLError):
                    continue
                raise BmcError(f"{SILENT} ({getattr(error, 'strerror', None) or error})") from error
            if status in REDIRECTS and location:
                link = location
            elif status == 403 and body:
                raise BmcError("does not let the user switch the power")
            elif status in {401, 403}:
                raise LoginRejected(REFUSED)
            elif status >= 300:
                raise (BmcError if status in BUSY else Declined)(f"answers {status} {reason}")
            else:
                return content
        raise BmcError("keeps redirecting its clients")

    def get(self, link: str) -> Any:
        """Return a resource."""
        try:
            return json.loads(self.request(link))
        except ValueError as error:
            raise BmcError(f"does not answer {link} with JSON, so it may have no Redfish") from error

    def systems(self) -> dict[str, str]:
        """The links of all systems by their IDs, from all pages of the collection."""
        found: dict[str, str] = {}
        page, seen = SYSTEMS, set()
        while page and isinstance(page, str) and page not in seen:
            seen.add(page)
            document = self.get(page)
            links = (field(member, "@odata.id") for member in listed(document, "Members"))
            found |= {system_id(link): link for link in links if isinstance(link, str)}
            page = field(document, "Members@odata.nextLink") or field(document, "@odata.nextLink")
        return found

    def find(self, wanted: str | None) -> str:
        """Return the link of the system with this ID or link; without one, of the only system."""
        systems = self.systems()
        if not systems:
            raise BmcError("lists no system")
        if wanted and system_id(wanted) not in systems:
            raise BmcError(f"has no system {wanted}, only {', '.join(systems)}")
        if not wanted and len(systems) > 1:
            raise BmcError(f"has several systems ({', '.join(systems)}), and ha_bmc.system doesn't say which is meant")
        return systems[system_id(wanted)] if wanted else next(iter(systems.values()))

    def system(self, wanted: str | None, link: str | None) -> tuple[str, Any]:
        """Return the link of a system, and the system. With the `link` of an earlier search, that is one request."""
        if link:
            # New firmware may have other links.
            with suppress(Declined):
                return link, self.get(link)
        link = self.find(wanted)
        return link, self.get(link)

    def reset_for(self, system: Any, state: str) -> tuple[str, str]:
        """Return the link and the reset type that bring a system into a state."""
        action = field(system, "Actions", "#ComputerSystem.Reset")
        if not isinstance(target := field(action, "target"), str):
            raise BmcError("offers no way to switch the power")
        allowed = listed(action, "ResetType@Redfish.AllowableValues")
        if not allowed and isinstance(more := field(action, "@Redfish.ActionInfo"), str):
            # The list only helps to choose. A BMC that doesn't hand it out can still fence.
            with suppress(BmcError):
                parameters = [one for one in listed(self.get(more), "Parameters") if field(one, "Name") == "ResetType"]
                allowed = [kind for one in parameters for kind in listed(one, "AllowableValues")]
        for kind in RESETS[state]:
            if kind in allowed or not allowed:
                return target, kind
        offered = ", ".join(map(str, allowed))
        # Some BMCs only list what would change the state.
        refusal = Declined if power_state(system) == state else BmcError
        raise refusal(f"can't switch the server {state}: it has the reset types {offered}, not {RESETS[state][0]}")

    def switch(self, system: Any, state: str) -> bool:
        """Tell the BMC to power a system on or off; return False if it declines.

        Off is always sent, because some BMCs call each state that they don't know Off. On may be a press of the button.
        """
        if power_state(system) == state == "on":
            return False
        try:
            target, kind = self.reset_for(system, state)
            self.request(target, json.dumps({"ResetType": kind}))
        except Declined:
            return False
        return True
