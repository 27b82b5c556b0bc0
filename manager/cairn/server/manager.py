"""The parts of the manager, as every request finds them."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Annotated, cast

from fastapi import Depends
from fastapi.requests import HTTPConnection

from cairn.server.readers import Readers

if TYPE_CHECKING:
    from cairn.models import Move
    from cairn.server.changes import Changes
    from cairn.server.cluster import Cluster
    from cairn.server.inventory import Inventory
    from cairn.server.newcomers import Newcomers
    from cairn.server.peers import Peers
    from cairn.server.people import Users
    from cairn.server.runs import Catalogue, Runs
    from cairn.server.settings import Settings
    from cairn.server.shells import Shells
    from cairn.server.uploads import Uploads


@dataclass(frozen=True)
class Manager:
    """Each part knows only those above it."""

    settings: Settings
    catalogue: Catalogue
    inventory: Inventory
    runs: Runs
    changes: Changes
    cluster: Cluster
    users: Users
    newcomers: Newcomers
    uploads: Uploads
    shells: Shells
    peers: Peers
    moves: dict[str, Move] = field(default_factory=dict)
    readers: Readers = field(default_factory=Readers)


def manager(connection: HTTPConnection) -> Manager:
    """Give a request the manager: `parts: Parts` in its function's parameters."""
    return cast(Manager, connection.app.state.manager)


Parts = Annotated[Manager, Depends(manager)]
