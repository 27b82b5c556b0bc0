"""Who gets to which other cluster, and for how long. What they may do there is that cluster's decision."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Annotated
from urllib.parse import quote

from fastapi import Depends
from fastapi.requests import HTTPConnection

from cairn.errors import Forbidden, Unavailable
from cairn.models import Reach, User
from cairn.server.access.guard import PUBLIC
from cairn.server.peers import Peer
from cairn.server.peers.addresses import KEPT
from cairn.server.web.view import Look, View

ROUTE = "/clusters/{cluster}/{path:path}"


@dataclass(frozen=True)
class Passage:
    """One request on its way to another cluster."""

    view: View
    peer: Peer
    target: str  # the path and the query there

    @property
    def credential(self) -> dict[str, str]:
        """The header that says who is asking. The user's own cookie or token never leaves this manager."""
        return self.peer.credential(self.view.overview.visit)

    def check(self, _user: User) -> None:
        """Refuse to go on with a stream if the cluster was removed meanwhile."""
        if self.view.parts.peers.all.get(self.peer.name) is not self.peer:
            raise Forbidden(f"The cluster {self.peer.name} has been removed or changed.")


def enter(connection: HTTPConnection, view: Look, cluster: str, path: str) -> Passage:
    """Refuse at once what would only be waited for."""
    peer = view.overview.peer(cluster)
    # With these, a user would speak for this manager itself, or type a password that passes through it.
    if f"/{path}".startswith(PUBLIC) or {".", ".."} & set(path.split("/")):
        raise Forbidden(f"This can't be used through another manager; use {peer.address.url} itself.")
    if peer.reach != Reach.ANSWERS:
        raise Unavailable(f"{peer.name}: {peer.why}")
    query = quote(connection.scope["query_string"], safe=KEPT.replace("#", ""))
    return Passage(view, peer, f"/{quote(path, safe='/,:@')}" + (f"?{query}" if query else ""))


Enter = Annotated[Passage, Depends(enter)]
