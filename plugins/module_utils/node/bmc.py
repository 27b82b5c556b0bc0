# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check whether a BMC answers and accepts the password, without ipmitool: a bare node doesn't have it yet.

IPMI: chapter 13 of the IPMI v2.0 specification (RMCP+ sessions). The second reply of the handshake proves that both
sides know the password, so no session is opened.

Private to the collection.
"""

from __future__ import annotations

import base64
import hashlib
import hmac
import os
import socket
import struct
import urllib.error

from ansible.module_utils.urls import open_url
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object
from ansible_collections.cairn.hci.plugins.module_utils.units import in_brackets

SECONDS, TRIES = 2.0, 2
RMCP = b"\x06\x00\xff\x07"
OPEN, RAKP1 = 0x10, 0x12
# Cipher suites: authentication, integrity and confidentiality algorithm, and the hash of the first.
SUITES = {17: (3, 4, 1, "sha256"), 3: (1, 1, 1, "sha1")}
# The levels that the fence agent can ask for. An operator may power off a node.
PRIVILEGES = {"operator": 3, "administrator": 4}
# The user is looked up by its name only.
BY_NAME = 0x10
# Status codes: invalid role, unauthorized role.
TOO_HIGH = {0x09, 0x0A}
SILENT = "does not answer"
REFUSED = "rejects the user or password"
UNPRIVILEGED = "does not grant the user the privilege {}"


def ask_bmc(connection: socket.socket, kind: int, payload: bytes) -> bytes | None:
    """Send one message of the handshake, outside of any session. Return the payload of the reply, if there is one."""
    header = struct.pack("<BBIIH", 0x06, kind, 0, 0, len(payload))
    for _attempt in range(TRIES):
        connection.send(RMCP + header + payload)
        try:
            answer = connection.recv(1024)
        except TimeoutError:
            continue
        if len(answer) > 16 and answer[5] & 0x3F == kind + 1:
            return answer[16:]
    return None


def handshake(connection: socket.socket, bmc: Object, suite: tuple[int, int, int, str]) -> str | None:
    """Return what is wrong, or None if the password is right. Raise LookupError for an unusable cipher suite."""
    user, password, level = bmc["user"].encode(), bmc["password"].encode(), PRIVILEGES[bmc["privilege"]]
    console, random = os.urandom(4), os.urandom(16)
    algorithms = b"".join(struct.pack("<BHBBBH", n, 0, 8, number, 0, 0) for n, number in enumerate(suite[:3]))
    opened = ask_bmc(connection, OPEN, bytes([0, level, 0, 0]) + console + algorithms)
    if opened is None:
        return SILENT
    if opened[1] != 0 or len(opened) < 12:
        raise LookupError(opened[1])
    managed = opened[8:12]
    name = struct.pack("<BB", BY_NAME | level, len(user)) + user
    answer = ask_bmc(connection, RAKP1, bytes(4) + managed + random + name[:1] + bytes(2) + name[1:])
    if answer is None:
        return SILENT
    if answer[1] in TOO_HIGH:
        return UNPRIVILEGED.format(bmc["privilege"])
    if answer[1] != 0 or len(answer) < 40:
        return REFUSED
    proof = hmac.new(password, console + managed + random + answer[8:40] + name, getattr(hashlib, suite[3])).digest()
    return None if hmac.compare_digest(proof, answer[40 : 40 + len(proof)]) else REFUSED


def check_ipmi(bmc: Object) -> Object:
    """Return what is wrong with an IPMI BMC, and the cipher suite that it supports."""
    problem = "supports neither cipher suite 17 nor 3"
    for number, suite in SUITES.items():
        try:
            family = socket.AF_INET6 if ":" in bmc["address"] else socket.AF_INET
            with socket.socket(family, socket.SOCK_DGRAM) as connection:
                connection.settimeout(SECONDS)
                connection.connect((bmc["address"], bmc["port"]))
                return {"error": handshake(connection, bmc, suite), "cipher": number}
        except LookupError as status:
            # Each cipher suite has its own limit, so the next one may do.
            if status.args[0] in TOO_HIGH:
                problem = UNPRIVILEGED.format(bmc["privilege"])
        except OSError as error:
            return {"error": f"{SILENT} ({error.strerror or error})", "cipher": None}
    return {"error": problem, "cipher": None}


def check_redfish(bmc: Object) -> str | None:
    """Return what is wrong with a Redfish BMC; without `verify`, any certificate is accepted."""
    token = base64.b64encode(f"{bmc['user']}:{bmc['password']}".encode()).decode()
    host = in_brackets(bmc["address"])
    url = f"https://{host}:{bmc['port']}/redfish/v1/Systems"
    headers = {"Authorization": f"Basic {token}"}
    try:
        with open_url(url, headers=headers, timeout=int(SECONDS * TRIES), validate_certs=bool(bmc.get("verify"))):
            return None
    except urllib.error.HTTPError as error:
        return REFUSED if error.code in {401, 403} else f"answers {error.code} {error.reason}"
    except OSError as error:
        return f"{SILENT} ({getattr(error, 'reason', error)})"


def check(bmc: Object) -> Object:
    """Check a BMC: `error` is None if it can be used, `cipher` is the IPMI cipher suite."""
    return {"error": check_redfish(bmc), "cipher": None} if bmc.get("type") == "redfish" else check_ipmi(bmc)
