"""Starts programs on nodes, and sends what they give as a download."""

from __future__ import annotations

import re
import shlex
from collections.abc import Generator, Sequence
from typing import NamedTuple
from urllib.parse import quote

from fastapi.responses import StreamingResponse
from starlette.types import Receive, Scope, Send

from cairn.errors import Unavailable
from cairn.models import AuditKind, AuditResult, NodeState, User
from cairn.server.audit import AuditLog
from cairn.server.manager import Manager
from cairn.server.readers import Program

AWAY = (NodeState.LOST, NodeState.SILENT, NodeState.ASLEEP)
# On the connection that watches a node, a download would delay its signs of life. The first value of an option counts.
APART = ("-oControlPath=none", "-oServerAliveInterval=15")


class Head(NamedTuple):
    """What a download is called, and its size if that is known beforehand."""

    name: str
    size: int | None


def start_on(parts: Manager, node: str, *words: str) -> Program:
    """Start a command on a node."""
    address = parts.inventory.declared().nodes.get(node, {}).get("ansible_host") or node
    ssh, *login = parts.cluster.login(str(address))
    return Program(node, [ssh, *APART, *login, shlex.join(words)])


def free_node(parts: Manager, taken: Sequence[str] = ()) -> str:
    """Return the node that is best for reading a backup. `taken` has a node for each backup that is being read."""
    declared = parts.inventory.declared().nodes
    nodes = [one for one in parts.cluster.state(watching=False).nodes if one.state not in AWAY and one.name in declared]
    if not nodes:
        raise Unavailable("No node answers.")
    return min(
        nodes,
        key=lambda one: (
            bool(declared[one.name].get("ha_witness")),
            one.state != NodeState.ONLINE,
            taken.count(one.name),
        ),
    ).name


def disposition(name: str) -> str:
    """Return the header with which a browser saves a file, whatever a guest has called it."""
    plain = re.sub(r"[^\w.-]", "_", name, flags=re.ASCII)
    return f'attachment; filename="{plain}"' + ("" if plain == name else f"; filename*=UTF-8''{quote(name, safe='')}")


class Download(StreamingResponse):
    """Sends block after block, as fast as the client takes them. After an error, the connection is cut."""

    def __init__(self, parts: Manager, user: User, what: str, source: Generator[Head | bytes]) -> None:
        """`source` yields a Head, and then bytes. What it raises before those is the answer."""
        head, self.source = next(source), source
        assert isinstance(head, Head)
        AuditLog(parts.settings).record(AuditKind.REQUEST, user.name, f"Download of {what}", AuditResult.STARTED)
        headers = {"Content-Disposition": disposition(head.name)}
        headers |= {} if head.size is None else {"Content-Length": str(head.size)}
        blocks = (one for one in source if isinstance(one, bytes))
        super().__init__(blocks, headers=headers, media_type="application/octet-stream")

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        """Send it, and end its source also if the client has left."""
        try:
            await super().__call__(scope, receive, send)
        finally:
            self.source.close()
