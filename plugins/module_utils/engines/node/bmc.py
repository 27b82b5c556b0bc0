# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check whether the fence agent can use a BMC, without ipmitool: a bare node doesn't have it yet.

IPMI: chapter 13 of the IPMI v2.0 specification (RMCP+ sessions). The second reply of the handshake proves that both
sides know the password, so no session is opened.

Private to the collection.
"""

from __future__ import annotations

import hashlib
import hmac
import os
import socket
import struct
import time
from contextlib import closing

from ...base.resource import Object
from .redfish import REFUSED, RESETS, SILENT, TRUSTED, BmcError, OtherCertificate, Redfish, field, power_state

# Seconds that a BMC has: by default as many as the fence agent gives it. All facts of a node have only a minute.
PATIENCE, LEAST, MOST = 20, 4, 30
# Seconds until a message is repeated, as by the fence agent.
REPEAT = 2.0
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
NO_RESOURCES = 0x01
# The longest user name and password of IPMI 2.0, in bytes.
LONGEST = {"user": 16, "password": 20}
# No certificate has this fingerprint.
NOT_PINNED = "none"
BUSY = "has no free session, because other programs hold them all"
NO_SUITE = "supports neither cipher suite 17 nor 3"
UNPRIVILEGED = "does not grant the user the privilege {}"


def ask_bmc(connection: socket.socket, kind: int, payload: bytes, end: float) -> bytes:
    """Send one message of the handshake, outside of any session, until `end`. Return the payload of the reply."""
    header = struct.pack("<BBIIH", 0x06, kind, 0, 0, len(payload))
    problem = SILENT
    while (now := time.monotonic()) < end:
        connection.send(RMCP + header + payload)
        again = min(now + REPEAT, end)
        while (left := again - time.monotonic()) > 0:
            connection.settimeout(left)
            try:
                answer = connection.recv(1024)
            except TimeoutError:
                break
            # A slow BMC also answers the repetitions of the message before.
            if len(answer) > 17 and answer[5] & 0x3F == kind + 1:
                if answer[17] != NO_RESOURCES:
                    return answer[16:]
                problem = BUSY
    raise BmcError(problem)


def handshake(connection: socket.socket, bmc: Object, suite: tuple[int, int, int, str], end: float) -> str | None:
    """Return what is wrong with the login, or None. Raise BmcError if another cipher suite may do better."""
    user, password, level = bmc["user"].encode(), bmc["password"].encode(), PRIVILEGES[bmc["privilege"]]
    console, random = os.urandom(4), os.urandom(16)
    algorithms = b"".join(struct.pack("<BHBBBH", n, 0, 8, number, 0, 0) for n, number in enumerate(suite[:3]))
    opened = ask_bmc(connection, OPEN, bytes([0, level, 0, 0]) + console + algorithms, end)
    if opened[1] != 0 or len(opened) < 12:
        # Each cipher suite has its own limit.
        raise BmcError(UNPRIVILEGED.format(bmc["privilege"]) if opened[1] in TOO_HIGH else NO_SUITE)
    managed = opened[8:12]
    name = struct.pack("<BB", BY_NAME | level, len(user)) + user
    answer = ask_bmc(connection, RAKP1, bytes(4) + managed + random + name[:1] + bytes(2) + name[1:], end)
    if answer[1] in TOO_HIGH:
        return UNPRIVILEGED.format(bmc["privilege"])
    if answer[1] != 0 or len(answer) < 40:
        return REFUSED
    proof = hmac.new(password, console + managed + random + answer[8:40] + name, getattr(hashlib, suite[3])).digest()
    return None if hmac.compare_digest(proof, answer[40 : 40 + len(proof)]) else REFUSED


def check_ipmi(bmc: Object, seconds: float) -> Object:
    """Return what is wrong with an IPMI BMC, and the cipher suite that it supports."""
    for name, most in LONGEST.items():
        if len(bmc[name].encode()) > most:
            return {"error": f"IPMI allows at most {most} bytes for the {name}", "cipher": None}
    problems = []
    for number, suite in SUITES.items():
        try:
            family, *_kinds, place = socket.getaddrinfo(bmc["address"], bmc["port"], type=socket.SOCK_DGRAM)[0]
            with socket.socket(family, socket.SOCK_DGRAM) as connection:
                connection.connect(place)
                # To fence a node, the agent needs two sessions in that time.
                return {"error": handshake(connection, bmc, suite, time.monotonic() + seconds / 2), "cipher": number}
        except BmcError as error:
            problems.append(str(error))
        except (OSError, UnicodeError, OverflowError) as error:
            return {"error": f"{SILENT} ({getattr(error, 'strerror', None) or error})", "cipher": None}
    # Some BMCs ignore a cipher suite that they lack.
    return {"error": min(problems, key=lambda text: (text == SILENT, text == NO_SUITE)), "cipher": None}


def check_redfish(bmc: Object, seconds: float) -> Object:
    """Take the fence agent's steps, except for the reset. Return what is wrong, or `uuid` and `link` of the system.

    A `certificate` that is not trusted gets no password, and its fingerprint is returned instead.
    """
    login, pin = (bmc["user"], bmc["password"]), TRUSTED if bmc.get("verify") else bmc.get("fingerprint") or NOT_PINNED
    try:
        with closing(Redfish(bmc["address"], bmc["port"], login, pin=pin, seconds=seconds)) as service:
            link, system = service.system(bmc.get("system"), None)
            power_state(system)
            for state in RESETS:
                service.reset_for(system, state)
    except OtherCertificate as error:
        return {"error": None if pin == NOT_PINNED else str(error), "cipher": None, "certificate": error.fingerprint}
    except BmcError as error:
        return {"error": str(error), "cipher": None}
    uuid = str(field(system, "UUID") or "").lower()
    return {"error": None, "cipher": None, "uuid": uuid, "link": link, "fingerprint": pin}


def check(bmc: Object) -> Object:
    """Check a BMC: `error` is None if it can be used, `cipher` is the IPMI cipher suite."""
    seconds = min(max(bmc.get("timeout") or PATIENCE, LEAST), MOST)
    found = (check_redfish if bmc.get("type") == "redfish" else check_ipmi)(bmc, seconds)
    return found | ({"rejected": True} if found["error"] == REFUSED else {})
