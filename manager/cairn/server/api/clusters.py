"""Several clusters. The API of each other one is below /clusters/NAME/api/v1."""

from __future__ import annotations

from typing import Annotated

from fastapi import APIRouter, Depends, Path, Query, Request, Response

from cairn.models import (
    ClusterAddress,
    ClusterOverview,
    Introduction,
    ListedVm,
    Move,
    MoveOrder,
    Parting,
    Role,
    Trust,
    User,
)
from cairn.server import moves, trusts
from cairn.server.access import CurrentUser, require
from cairn.server.manager import Parts
from cairn.server.overview import Overview, glance
from cairn.server.people import visit
from cairn.words import VIA

router = APIRouter(tags=["clusters"])
Administrator = Annotated[User, Depends(require(Role.CHANGE))]
Name = Annotated[str, Path(examples=["west"])]


@router.get("/clusters")
def clusters(request: Request, parts: Parts, user: CurrentUser) -> list[ClusterOverview]:
    """Return the health and room of all clusters, this one first. That of the others is up to some seconds old."""
    return Overview(parts, user, request.state.secret).clusters()


@router.get("/search")
def search(
    request: Request,
    parts: Parts,
    user: CurrentUser,
    text: Annotated[str, Query(description="Words of the name, address, node, cluster or groups")] = "",
) -> list[ListedVm]:
    """Return the VMs of all clusters. Of one that doesn't answer, they are those of its last answer."""
    overview = Overview(parts, user, request.state.secret)
    return [*overview.own_vms(text), *overview.other_vms(text)]


@router.put("/clusters/{name}")
async def add_cluster(name: Name, address: ClusterAddress, parts: Parts, user: Administrator) -> Introduction:
    """Show another cluster, with a new secret. Then give that cluster a trust with the hash in the answer."""
    return await trusts.add_cluster(parts, user, name, address)


@router.delete("/clusters/{name}")
async def remove_cluster(name: Name, parts: Parts, user: Administrator) -> Parting:
    """Forget another cluster, and ask it to end its trust."""
    return await trusts.remove_cluster(parts, user, name)


@router.post("/moves", status_code=202)
def start_move(order: MoveOrder, request: Request, parts: Parts, user: CurrentUser) -> Move:
    """Move a running VM to another cluster, or finish that. It needs the role change for the whole of both."""
    return moves.begin(Overview(parts, user, request.state.secret), order)


@router.get("/moves")
def list_moves(request: Request, parts: Parts, user: CurrentUser) -> list[Move]:
    """Return your moves since the manager has started, the last one first."""
    return moves.moves_of(Overview(parts, user, request.state.secret))


@router.get("/moves/{move}")
def show_move(move: str, request: Request, parts: Parts, user: CurrentUser) -> Move:
    """Return how far a move is."""
    return moves.find(Overview(parts, user, request.state.secret), move)


@router.get("/trusts")
def list_trusts(parts: Parts, _user: Administrator) -> list[Trust]:
    """Return the clusters through whose managers people may use this one."""
    return list(visit.trusts(parts.inventory))


@router.post("/trusts", status_code=201)
def give_trust(trust: Trust, parts: Parts, user: Administrator) -> Trust:
    """Trust another cluster's manager, instead of an earlier one with that name. It is a commit, and counts at once."""
    return trusts.give(parts, user, trust)


@router.delete("/trusts/{name}", status_code=204, response_model=None)
def take_trust_back(name: Name, parts: Parts, user: Administrator) -> None:
    """End a trust at once."""
    trusts.take_back(parts, user, name)


@router.get("/peer", include_in_schema=False)
def show_to_peer(request: Request, parts: Parts) -> Response:
    """Tell a trusted manager how this cluster is."""
    trust = visit.trust_for(parts.inventory, visit.visit_in(request.state.secret))
    return Response(glance(parts, trust).model_dump_json(exclude_defaults=True), media_type="application/json")


@router.delete("/peer", include_in_schema=False, status_code=204, response_model=None)
def part_from_peer(request: Request, parts: Parts) -> None:
    """End the trust of a manager at its own wish."""
    claimed = visit.visit_in(request.state.secret)
    trust = visit.trust_for(parts.inventory, claimed)
    author = User(name=f"{claimed and claimed.name}{VIA}{trust.name}", role=Role.LOOK)
    trusts.take_back(parts, author, trust.name)
