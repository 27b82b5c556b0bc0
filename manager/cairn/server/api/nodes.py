"""What nodes consist of, what has happened to them, and what fills the storage."""

from __future__ import annotations

from typing import Annotated

from fastapi import APIRouter, Query

from cairn.models import Hardware, Incident, Journal, JournalSearch, Occupant, Role, StoredImage, Updates
from cairn.server.access import CurrentUser, check_role
from cairn.server.access.scope import incidents_for
from cairn.server.api.common import Limit, NodeName
from cairn.server.manager import Parts

router = APIRouter(tags=["cluster"])


@router.get("/nodes/{node}/hardware")
def hardware(node: NodeName, parts: Parts) -> Hardware:
    """Ask a node for its disks, with their health and OSDs, and for its network interfaces."""
    return parts.cluster.hardware(node)


@router.get("/nodes/{node}/updates")
def updates(node: NodeName, parts: Parts) -> Updates:
    """Ask a node which updates wait, and whether it needs a reboot."""
    return parts.cluster.waiting_updates(node)


@router.get("/nodes/{node}/journal")
def journal(node: NodeName, search: Annotated[JournalSearch, Query()], parts: Parts, user: CurrentUser) -> Journal:
    """Return the newest lines of a node's journal. It may have secrets, so this needs the role change."""
    check_role(parts.users, user, Role.CHANGE)
    return parts.cluster.journal(node, search)


@router.get("/incidents")
def incidents(parts: Parts, user: CurrentUser, limit: Limit = 100) -> list[Incident]:
    """Return which nodes were lost, fenced and back, and which VMs were restarted for it; the last one first."""
    return incidents_for(user, parts.cluster.incidents())[:limit]


@router.get("/storage/occupants")
def occupants(parts: Parts) -> list[Occupant]:
    """Return the VMs and images that fill the pools, the fullest first."""
    return parts.cluster.occupants()


@router.get("/storage/images")
def stored_images(parts: Parts) -> list[StoredImage]:
    """Return the detached disks, the base images and CDs, and the trash.

    The verbs move_to_trash, restore_from_trash and delete_from_trash take the pool, name and ID of one.
    """
    return parts.cluster.stored_images()
