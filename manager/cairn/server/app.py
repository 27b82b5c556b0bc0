"""The application: the manager's parts behind the API and the pages."""

from __future__ import annotations

import atexit
from collections.abc import AsyncIterator
from contextlib import AsyncExitStack, asynccontextmanager
from functools import partial

from fastapi import Depends, FastAPI

from cairn.models import NodeState, Vm
from cairn.server import access, api, forward, monitoring, web
from cairn.server.acme import Acme
from cairn.server.answers import handle_errors
from cairn.server.api.schema import Described
from cairn.server.audit import AuditLog
from cairn.server.audit.requests import Recorded
from cairn.server.changes import Changes
from cairn.server.cluster import Cluster
from cairn.server.guests import Housekeeper
from cairn.server.inventory import Inventory
from cairn.server.inventory.copies import Copies
from cairn.server.inventory.quotas import Live
from cairn.server.manager import Manager
from cairn.server.newcomers import Newcomers
from cairn.server.peers import Peers
from cairn.server.people import Users
from cairn.server.runs import DIRECT, Catalogue, Runs
from cairn.server.settings import Settings
from cairn.server.shells import Shells
from cairn.server.uploads import Uploads

AWAY = (NodeState.LOST, NodeState.SILENT, NodeState.ASLEEP)


def assemble(settings: Settings) -> Manager:
    """Create the manager's parts; none of them works yet."""
    catalogue = Catalogue(settings)
    inventory = Inventory(settings)
    # systemd lets the playbooks that are running carry on, and would leave this process alone, too.
    atexit.register(inventory.reader.close)
    inventory.reader.modules = [DIRECT]
    runs = Runs(settings, inventory, catalogue)
    changes = Changes(inventory, runs)
    cluster = Cluster(settings, inventory)
    runs.silent, runs.login = partial(silent_nodes, cluster), cluster.login
    runs.resting, runs.ended = partial(resting_nodes, cluster), cluster.list_volumes
    users, newcomers = Users(settings, inventory, cluster), Newcomers(settings, inventory, cluster)
    uploads, shells, peers = Uploads(settings), Shells(settings), Peers(inventory)
    return Manager(settings, catalogue, inventory, runs, changes, cluster, users, newcomers, uploads, shells, peers)


def silent_nodes(cluster: Cluster) -> list[str]:
    """Return the nodes that a run need not ask. If that would be all, it asks them itself."""
    nodes = cluster.state(watching=False).nodes
    away = [node.name for node in nodes if node.state in AWAY]
    return away if len(away) < len(nodes) else []


def resting_nodes(cluster: Cluster) -> list[str]:
    """Return the nodes that are drained, and may reboot at any moment."""
    return [node.name for node in cluster.state(watching=False).nodes if node.state == NodeState.DRAINED]


def stored_size(parts: Manager, image: str) -> int:
    """Return the size of an image that is in its pool; 0 for any other."""
    return parts.cluster.size(image) if image in (parts.cluster.stored() or ()) else 0


def undeclared_vm(parts: Manager, name: str) -> Vm | None:
    """Return a VM of the cluster, unless the inventory has removed it: then it is only waiting for its run."""
    found = next((vm for vm in parts.cluster.state(watching=False).vms if vm.name == name and not vm.declared), None)
    removals = (one for one in parts.inventory.history.list(name) if one.merged and name in one.left)
    return found if found and not found.elsewhere and not any(removals) else None


def create_app(settings: Settings, manager: Manager | None = None) -> FastAPI:
    """Create the application; tests pass a manager of their own."""
    parts = manager or assemble(settings)
    parts.runs.authorize = partial(access.check_start, parts)
    parts.changes.drafts.stored, parts.changes.commits.roster = parts.cluster.stored, parts.users.roster
    parts.changes.drafts.trash = lambda: [one.path for one in parts.cluster.stored_images() if one.trashed]
    parts.inventory.live = Live(partial(stored_size, parts), partial(undeclared_vm, parts))
    parts.runs.unfinished = parts.changes.unfinished
    parts.changes.waits = lambda name: next((vm.waits for vm in parts.cluster.state().vms if vm.name == name), [])

    @asynccontextmanager
    async def lifespan(_app: FastAPI) -> AsyncIterator[None]:
        async with AsyncExitStack() as working:
            await working.enter_async_context(parts.runs)
            await working.enter_async_context(parts.cluster)
            await working.enter_async_context(
                monitoring.Nightly(parts.runs, partial(parts.cluster.state, watching=False))
            )
            await working.enter_async_context(Copies(settings))
            await working.enter_async_context(Acme(settings))
            await working.enter_async_context(Housekeeper(parts))
            await working.enter_async_context(parts.peers)
            working.callback(parts.readers.close)
            yield

    app = Described(
        title="cairn",
        lifespan=lifespan,
        dependencies=[Depends(access.admit_request)],
        openapi_url="/api/v1/openapi.json",
        docs_url=None,
        redoc_url=None,
    )
    app.state.manager = parts
    access.protect(app)
    app.add_middleware(Recorded, AuditLog(settings))
    handle_errors(app)
    for part in (api, monitoring, web, forward):
        app.include_router(part.router)
    web.serve_files(app, settings)
    return app
