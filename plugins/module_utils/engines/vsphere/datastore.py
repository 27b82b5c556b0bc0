# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The files of vCenter or ESXi, which it shows by HTTPS below /folder. That needs no library.

The password only goes to a host whose certificate is verified.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import base64
import posixpath
import threading
import time
from http import HTTPStatus
from http.client import HTTPException, HTTPResponse, HTTPSConnection
from urllib.parse import quote, urlencode

from ...base.command import excerpt
from ...base.resource import Object, ResourceError
from ..image import xapi
from ..image.vmx import parse_descriptor

# The options of a module for a vCenter or an ESXi host.
VSPHERE = xapi.LOGIN_OPTIONS
SHOW_FINGERPRINT = "openssl s_client -connect localhost:443 </dev/null | openssl x509 -noout -fingerprint -sha256"
SILENCE_SECONDS = 60
# Five wrong passwords in a short time lock the user out.
REFUSED_PAUSE_SECONDS = 300
RETRY_PAUSE_SECONDS = 0.5
ATTEMPTS = 6
# vSphere decodes dcPath and dsName twice. Other characters come through that unchanged.
DECODED_TWICE = str.maketrans({sign: quote(sign) for sign in "%&+"})
LONGEST_DESCRIPTOR = 1 << 20
REMEDIES = {
    401: "check the user in the source, and url_password",
    403: "give the user the privileges 'Browse datastore' and 'Low level file operations'",
    404: "if the VM has moved, run the import again",
    500: "a VM that runs locks its disks, so keep it off",
}


def connect(login: Object) -> HTTPSConnection:
    """Return a connection whose certificate is verified."""
    fingerprint = xapi.digits_of(login["fingerprint"], SHOW_FINGERPRINT)
    return xapi.connect(login["host"], login["port"], fingerprint, SHOW_FINGERPRINT)


class Datastores:
    """The files of one server, for any number of threads. A disk has `datacenter`, `datastore` and its `file`."""

    def __init__(self, login: Object) -> None:
        """`login` has the options of VSPHERE. Nothing is sent yet."""
        self.login, self.host = login, login["host"]
        self.idle: list[HTTPSConnection] = []
        # Each request with the password opens a session, and a host only has some hundreds.
        self.cookie, self.logging_in, self.refused_until = "", threading.Lock(), 0.0

    def close(self) -> None:
        """Close the connections that wait for another request."""
        idle, self.idle = self.idle, []
        for connection in idle:
            connection.close()

    def send(self, address: str, headers: dict[str, str], most: int) -> tuple[HTTPResponse, bytes]:
        """Make one request. Return the answer, and up to `most` bytes of it."""
        try:
            connection = self.idle.pop()
        except IndexError:
            connection = connect(self.login)
            connection.sock.settimeout(SILENCE_SECONDS)
        try:
            connection.request("GET", address, headers=headers)
            response = connection.getresponse()
            data = response.read(most)
            if response.length and len(data) < most:
                raise HTTPException("the answer broke off")
        except (OSError, HTTPException) as error:
            # The others are probably dead, too.
            connection.close()
            self.close()
            raise ResourceError(f"The connection to {self.host} failed ({excerpt(error)}); run this again.") from error
        if response.isclosed() and not response.will_close:
            self.idle.append(connection)
        else:
            response.close()
            connection.close()
        return response, data

    def ask(self, address: str, headers: dict[str, str], most: int) -> tuple[HTTPResponse, bytes]:
        """Make a request in the session, or else with the password."""
        if cookie := self.cookie:
            response, data = self.send(address, headers | {"Cookie": cookie}, most)
            if response.status not in {HTTPStatus.UNAUTHORIZED, HTTPStatus.FORBIDDEN}:
                return response, data
        with self.logging_in:
            if self.cookie != cookie:
                return self.send(address, headers | {"Cookie": self.cookie}, most)
            if time.monotonic() < self.refused_until:
                raise ResourceError(f"{self.host} has refused the password; {REMEDIES[401]}.")
            words = base64.b64encode(f"{self.login['user']}:{self.login['password']}".encode()).decode()
            response, data = self.send(address, headers | {"Authorization": f"Basic {words}"}, most)
            if response.status == HTTPStatus.UNAUTHORIZED:
                self.refused_until = time.monotonic() + REFUSED_PAUSE_SECONDS
            elif found := [one for one in response.headers.get_all("Set-Cookie", []) if "vmware_soap_session=" in one]:
                self.cookie = found[0].partition(";")[0]
            return response, data

    def get(self, disk: Object, file: str, part: range | None = None) -> bytes:
        """Return a descriptor, or a part of a disk's data. Raise ResourceError for any other answer."""
        place = {"dcPath": disk["datacenter"], "dsName": disk["datastore"]}
        query = urlencode({key: name.translate(DECODED_TWICE) for key, name in place.items()}, quote_via=quote)
        address = f"/folder/{quote(file)}?{query}"
        span, name = f"{part.start}-{part.stop - 1}" if part else "", f"[{disk['datastore']}] {file}"
        headers = {"Range": f"bytes={span}"} if part else {}
        response, data = self.ask(address, headers, len(part) if part else LONGEST_DESCRIPTOR)
        if response.status not in {HTTPStatus.OK, HTTPStatus.PARTIAL_CONTENT}:
            remedy = REMEDIES.get(response.status, "see its log, and run this again")
            raise ResourceError(f"{self.host} refuses {name} with the status {response.status}; {remedy}.")
        # A host answers without a range if that covers the file.
        is_whole = part and not part.start and response.getheader("Content-Length") == str(len(part))
        is_part = response.getheader("Content-Range", "").startswith(f"bytes {span}/")
        if part and (len(data) != len(part) or not (is_part or (is_whole and response.status == HTTPStatus.OK))):
            raise ResourceError(f"{self.host} doesn't send the bytes {span} of {name}; export the VM as OVA instead.")
        return data

    def insist(self, disk: Object, file: str, part: range | None = None) -> bytes:
        """The same, also if some connections fail."""
        for _attempt in range(ATTEMPTS - 1):
            try:
                return self.get(disk, file, part)
            except ResourceError:
                time.sleep(RETRY_PAUSE_SECONDS)
        return self.get(disk, file, part)

    def located(self, disk: Object) -> Object:
        """Return a disk with the file that has its data, as `extent`, and the ID of its `content`."""
        data, name = self.insist(disk, disk["file"]), f"[{disk['datastore']}] {disk['file']}"
        try:
            descriptor = parse_descriptor(data)
        except ResourceError as error:
            raise ResourceError(f"The disk {name} {error}.") from error
        extent, *others = descriptor.extents
        if others or extent.sparse or extent.offset or extent.size != disk["size"]:
            raise ResourceError(f"The disk {name} is not one flat file of its size; export the VM as OVA instead.")
        file = posixpath.join(posixpath.dirname(disk["file"]), extent.name)
        return disk | {"extent": file, "content": descriptor.content}
