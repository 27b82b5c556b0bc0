"""Networks and security groups, one at a time."""

from __future__ import annotations

from fastapi import APIRouter

from cairn.errors import Refused
from cairn.models import Change, NetworkEdit, NetworkPart, Role
from cairn.server.access import CurrentUser, check_role
from cairn.server.inventory.networks.edits import checked_edits
from cairn.server.inventory.networks.parts import parts_of
from cairn.server.manager import Parts

router = APIRouter(tags=["inventory"])


@router.get("/networks/parts")
def network_parts(parts: Parts) -> list[NetworkPart]:
    """Return each network, VLAN, bond, router, balancer and security group, with its options and its users."""
    return parts_of(parts.inventory.declared())


@router.post("/networks/changes", status_code=201)
def propose_network(edit: NetworkEdit, parts: Parts, user: CurrentUser) -> Change:
    """Propose to create, change or remove one of them. Nothing happens until the change is applied."""
    check_role(parts.users, user, Role.CHANGE)
    if edits := checked_edits(parts.inventory, edit):
        return parts.changes.propose(edits, user)
    raise Refused("This is what the inventory says already.")
