"""The cluster as JSON."""

from __future__ import annotations

from fastapi import APIRouter

from cairn.models import Problems
from cairn.server.api import (
    alerts,
    audit,
    backups,
    clusters,
    guests,
    inventory,
    live,
    networks,
    nodes,
    people,
    quotas,
    runs,
    shells,
    streams,
    wanted,
)

ERRORS = {
    400: "This is not JSON",
    401: "Not logged in",
    403: "Not allowed",
    404: "There is nothing of this name",
    409: "Too late, or somebody else was faster",
    422: "What was asked for is wrong",
    429: "Too many failed logins",
    503: "The cluster does not answer",
}

router = APIRouter(
    prefix="/api/v1", responses={status: {"model": Problems, "description": text} for status, text in ERRORS.items()}
)
for part in (live, nodes, shells, alerts, inventory, guests, networks, quotas, runs, streams, people, audit, clusters):
    router.include_router(part.router)
router.include_router(wanted.router)
router.include_router(backups.router)
