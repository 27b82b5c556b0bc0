# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The one way to talk to etcd: its JSON gateway, with TLS both ways ("etcd API" in its manual).

Fencing depends on this file, and the guard restarts when it changes. So it imports nothing of ours.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import base64
import errno
import importlib
import json
import os
import time
from collections.abc import Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple, TypedDict
from urllib.parse import quote

if TYPE_CHECKING:
    from http.client import HTTPSConnection
    from ssl import SSLContext

# The role etcd writes it once the store serves. A node has it only if its cluster has no Ceph.
SETTINGS = Path("/etc/cairn/etcd.json")
# The certificates of the authorities that a node trusts; its own certificate and key.
TRUSTED = Path("/etc/cairn/etcd/ca.pem")
IDENTITY = Path("/etc/cairn/etcd/node.pem")
# How all our keys begin, and those of the records within a table.
ROOT = "/cairn"
RECORDS = "records/"
CLIENT_PORT = 2379
PEER_PORT = 2380
# How long the first member has to answer. Each one that doesn't doubles the time for the next.
FIRST_ATTEMPT_SECONDS = 1.0
# A large request gets a second more for so many bytes.
BYTES_PER_SECOND = 2**20
# The pause after an attempt that has failed at once, as during an election.
PAUSE_SECONDS = 0.1
# With this, a member without a leader fails at once instead of waiting for one.
NEEDS_LEADER = {"Grpc-Metadata-Hasleader": "true"}
# gRPC's codes for what may pass: canceled, unknown, deadline exceeded, unavailable.
PASSING = frozenset({1, 2, 4, 14})
# What a learner answers to most requests, before etcd 3.5 with another code.
LEARNER = "not supported for learner"
# When each member has last failed this process. All its clients share that, because the guard's may only have the time
# for one attempt.
FAILED_AT: dict[str, float] = {}

Message = dict[str, Any]


class Settings(TypedDict):
    """What a node knows about its store. `members` has the address of each, by the name of its node."""

    fsid: str
    home: str
    members: dict[str, str]


class Entry(NamedTuple):
    """A key's value, and the revision of the store in which it was last written."""

    value: bytes
    revision: int


# What a key that doesn't exist is compared with.
MISSING = Entry(b"", 0)


class Refused(OSError):
    """etcd has answered with an error that asking again won't change."""


def in_use() -> bool:
    """Whether the cluster of this node keeps its records in etcd."""
    return SETTINGS.exists()


def settings() -> Settings:
    """Read what the role etcd has written. Raise OSError if that fails."""
    try:
        found: Settings = json.loads(SETTINGS.read_bytes())
    except ValueError as error:
        raise OSError(errno.EACCES, f"{SETTINGS} is damaged") from error
    return found


def member_addresses() -> list[str]:
    """Return the addresses of the members, beginning with this node's own."""
    members, own = settings()["members"], os.uname().nodename
    return [members[name] for name in sorted(members, key=lambda name: name != own)]


def encoded(value: str | bytes) -> str:
    """Return a key or value as the gateway takes it."""
    return base64.b64encode(value.encode() if isinstance(value, str) else value).decode()


def key_range(key: str, *, prefix: bool) -> Message:
    """Select a key, or all that begin with it. UTF-8 has no byte 0xff."""
    return {"key": encoded(key)} | ({"range_end": encoded(key.encode() + b"\xff")} if prefix else {})


def get(key: str, *, prefix: bool = False) -> Message:
    """The operation that reads a key, or all that begin with it."""
    return {"request_range": key_range(key, prefix=prefix)}


def put(key: str, value: str | bytes, lease: str = "0") -> Message:
    """The operation that writes a key. It is deleted when its `lease` ends."""
    return {"request_put": {"key": encoded(key), "value": encoded(value), "lease": lease}}


def delete(key: str, *, prefix: bool = False) -> Message:
    """The operation that deletes a key, or all that begin with it."""
    return {"request_delete_range": key_range(key, prefix=prefix)}


def delete_others(prefix: str, kept: str) -> list[Message]:
    """The operations that delete all keys that begin with `prefix`, except those that begin with `kept`."""
    whole, own = key_range(prefix, prefix=True), key_range(kept, prefix=True)
    around = (whole | {"range_end": own["key"]}, whole | {"key": own["range_end"]})
    return [{"request_delete_range": one} for one in around]


def unchanged(key: str, revision: int) -> Message:
    """The condition that a key was last written in a revision; with 0, that it doesn't exist."""
    return {"key": encoded(key), "target": "MOD", "mod_revision": revision}


def entries_of(answer: Message) -> dict[str, Entry]:
    """Return the keys in the answer to a read. The gateway leaves out whatever is empty, zero or false."""
    return {
        base64.b64decode(one["key"]).decode(): Entry(base64.b64decode(one.get("value", "")), int(one["mod_revision"]))
        for one in answer.get("kvs", ())
    }


def texts(entries: Mapping[str, Entry], prefix: str) -> dict[str, str]:
    """Return the values by the rest of their keys."""
    return {key.removeprefix(prefix): entry.value.decode(errors="replace") for key, entry in entries.items()}


def table_key(home: str, table: str, rest: str) -> str:
    """Return a key of a table; engines/store/etcd.py lists them."""
    return f"{ROOT}/homes/{quote(home, safe='')}/{quote(table, safe='')}/{rest}"


def https() -> tuple[Any, Any]:
    """Import http.client and ssl. That takes longer than all else that a failover imports, and Ceph needs neither."""
    return importlib.import_module("http.client"), importlib.import_module("ssl")


def tls_context() -> SSLContext:
    """Trust only the cluster's authority, and show this node's certificate. Raise OSError if a file is unusable."""
    _http, ssl = https()
    context: SSLContext = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    try:
        context.load_verify_locations(TRUSTED)
        context.load_cert_chain(IDENTITY)
    except OSError as error:
        raise OSError(errno.EACCES, f"{TRUSTED} or {IDENTITY} can't be used ({error}); run site.yml") from error
    return context


def is_distrust(error: Exception | None) -> bool:
    """Whether this node and a member don't accept each other's certificates."""
    _http, ssl = https()
    return isinstance(error, ssl.SSLError) and any(word in str(error.reason) for word in ("CERTIFICATE", "UNKNOWN_CA"))


class Client:
    """Asks whichever member answers. Threads may share it.

    Each call ends within `seconds`. It raises TimeoutError if no majority has answered by then, PermissionError if the
    certificates are at fault, and Refused for etcd's own errors.
    """

    def __init__(self, seconds: float, addresses: Sequence[str] = ()) -> None:
        """Without `addresses`, each new connection looks up the members, so a daemon follows their changes."""
        self.seconds, self._addresses = seconds, list(addresses)
        self._idle: list[HTTPSConnection] = []
        self._http, _ssl = https()

    def close(self) -> None:
        """Close the connections. The next call opens a new one."""
        with suppress(IndexError):
            while True:
                self._idle.pop().close()

    def _connection(self) -> HTTPSConnection:
        with suppress(IndexError):
            return self._idle.pop()
        address = min(self._addresses or member_addresses(), key=lambda one: FAILED_AT.get(one, 0))
        connection: HTTPSConnection = self._http.HTTPSConnection(address, CLIENT_PORT, context=tls_context())
        return connection

    def _post(self, connection: HTTPSConnection, path: str, body: bytes, seconds: float) -> Message:
        """Ask one member once."""
        connection.timeout = seconds
        if connection.sock:
            connection.sock.settimeout(seconds)
        connection.request("POST", f"/v3/{path}", body, {} if path == "maintenance/status" else NEEDS_LEADER)
        response = connection.getresponse()
        answer: Message = json.loads(response.read())
        if response.status == self._http.OK and "error" not in answer:
            return answer
        # A stream, such as that which renews a lease, wraps its errors.
        details = answer["error"] if isinstance(answer.get("error"), dict) else answer
        words = str(details.get("message", response.reason))
        if details.get("code", details.get("grpc_code")) in PASSING or LEARNER in words:
            raise ConnectionError(words)
        raise Refused(words)

    def call(self, path: str, request: Message | None = None, *, deadline: float | None = None) -> Message:
        """Send a request, such as `kv/range`, to one member after the other. So it may be carried out several times."""
        deadline = time.monotonic() + self.seconds if deadline is None else deadline
        body = json.dumps(request or {}).encode()
        patience = FIRST_ATTEMPT_SECONDS + len(body) / BYTES_PER_SECOND
        failures: dict[str, Exception] = {}
        while (left := deadline - time.monotonic()) > 0:
            connection = self._connection()
            try:
                answer = self._post(connection, path, body, min(patience, left))
            except Refused:
                connection.close()
                raise
            except (OSError, ValueError, self._http.HTTPException) as error:
                connection.close()
                self.close()
                FAILED_AT[connection.host] = time.monotonic()
                # With TLS 1.3, the connection may be reset before the member's verdict on a certificate was read.
                if not is_distrust(failures.get(connection.host)):
                    failures[connection.host] = error
                if isinstance(error, TimeoutError):
                    patience *= 2
                else:
                    time.sleep(min(PAUSE_SECONDS, left))
            else:
                self._idle.append(connection)
                return answer
        reasons = "; ".join(f"{host}: {error}" for host, error in sorted(failures.items())) or "too many writers"
        if any(map(is_distrust, failures.values())):
            raise PermissionError(errno.EACCES, f"etcd and this node don't trust each other ({reasons})")
        raise TimeoutError(errno.ETIMEDOUT, f"no majority of etcd has answered within {self.seconds:g} s ({reasons})")

    def read(self, *operations: Message, deadline: float | None = None) -> dict[str, Entry]:
        """Return what several reads find at one moment, with all that was written before."""
        answers = self.call("kv/txn", {"success": operations}, deadline=deadline).get("responses", ())
        return {key: entry for one in answers for key, entry in entries_of(one["response_range"]).items()}

    def entry(self, key: str, *, deadline: float | None = None) -> Entry:
        """Return one key; MISSING if it doesn't exist."""
        return self.read(get(key), deadline=deadline).get(key, MISSING)

    def change(self, head: str, operations: Sequence[Message], if_revision: int | None = None) -> bool:
        """Carry out writes together, exactly once. Return False, and change nothing, if `head` lacks `if_revision`.

        The key `head` stands for all keys that are changed through it, and gets a token of this change. A request that
        got no answer may still be on its way, so each names the revision that it follows: only one of them can succeed,
        and none after a later change.
        """
        deadline, token = time.monotonic() + self.seconds, os.urandom(16).hex().encode()
        expected = self.entry(head, deadline=deadline).revision if if_revision is None else if_revision
        while True:
            writes = [put(head, token), *operations]
            request = {"compare": [unchanged(head, expected)], "success": writes, "failure": [get(head)]}
            answer = self.call("kv/txn", request, deadline=deadline)
            if answer.get("succeeded"):
                return True
            found = entries_of(answer["responses"][0]["response_range"]).get(head, MISSING)
            if self._has_had(head, token, found, expected, deadline):
                return True
            if if_revision is not None:
                return False
            expected = found.revision

    def _has_had(self, key: str, value: bytes, entry: Entry, since: int, deadline: float) -> bool:
        """Whether a key has had a value after the revision `since`. `entry` is its present state."""
        while entry.revision > since and entry.value != value:
            earlier = key_range(key, prefix=False) | {"revision": entry.revision - 1}
            try:
                entry = entries_of(self.call("kv/range", earlier, deadline=deadline)).get(key, MISSING)
            except Refused:  # Compacted, so it is far older than any call.
                return False
        return entry.value == value
