"""The wanted state of VMs and networks. Each of these requests can be repeated."""

from __future__ import annotations

from collections.abc import Callable
from typing import Annotated, Any

from fastapi import APIRouter, Depends, Header, Query, Response

from cairn.errors import Stale
from cairn.models import (
    Fate,
    NetworkKind,
    NetworkPart,
    NetworkWish,
    Outcome,
    Problems,
    VmWish,
    Wanted,
    WantedNetwork,
    WantedVm,
)
from cairn.server.access import CurrentUser, declared_for
from cairn.server.api.common import VmName
from cairn.server.changes.wanted import VM, etag
from cairn.server.inventory import Declared
from cairn.server.inventory.networks.kinds import KINDS
from cairn.server.inventory.networks.parts import part_of
from cairn.server.manager import Parts
from cairn.server.wanted import Request

router = APIRouter(tags=["wanted state"])
STARTED: dict[int | str, dict[str, Any]] = {202: {"model": Outcome, "description": "Its changes are being applied"}}
OF_ONE = STARTED | {412: {"model": Problems, "description": "If-Match or If-None-Match doesn't hold"}}
Check = Annotated[bool, Query(description="Only propose and predict the change")]
Answering = Callable[[str, str, Wanted], Outcome]  # takes the kind and the name of an object


def _answer(request: Request, response: Response, *, check: bool) -> Outcome:
    outcome = request.fulfil(check=check)
    response.status_code = 202 if outcome.changes and not check else 200
    return outcome


def _matches(header: str, now: str) -> bool:
    return bool(now) and not {"*", now}.isdisjoint(map(str.strip, header.split(",")))


def preconditions(
    if_match: Annotated[str | None, Header(description="Only if it still has this ETag")] = None,
    if_none_match: Annotated[str | None, Header(description="With *, only if it doesn't exist")] = None,
) -> Callable[[str, str], None]:
    """Return what raises Stale unless an object's ETag is one that the request allows."""

    def check(name: str, now: str) -> None:
        if if_match is not None and not _matches(if_match, now):
            raise Stale(f"{name} has changed since you read it, or doesn't exist; read it again.")
        if if_none_match is not None and _matches(if_none_match.replace("W/", ""), now):
            raise Stale(f"{name} exists already.")

    return check


def answering(
    parts: Parts,
    user: CurrentUser,
    response: Response,
    allowed: Annotated[Callable[[str, str], None], Depends(preconditions)],
    check: Check = False,
) -> Answering:
    """Return what fulfils a request about one object. The answer's ETag has nothing that others do afterwards."""

    def answer(kind: str, name: str, wanted: Wanted) -> Outcome:
        now = ""

        def condition(declared: Declared) -> None:
            nonlocal now
            allowed(name, now := etag(declared, kind, name))

        outcome = _answer(Request(parts, user, wanted, condition), response, check=check)
        if not check and outcome.objects[0].fate != Fate.UNCHANGED:
            owner = user if user.vms is None else user.model_copy(update={"vms": [*user.vms, name]})  # It may be new.
            after = parts.inventory.declared(outcome.changes[0].commit)
            now = etag(declared_for(owner, after), kind, name)
        response.headers.update({"ETag": now} if now else {})
        return outcome

    return answer


Answer = Annotated[Answering, Depends(answering)]


@router.post("/wanted", responses=STARTED)
def establish(wanted: Wanted, parts: Parts, user: CurrentUser, response: Response, check: Check = False) -> Outcome:
    """Bring many VMs and networks into a wanted state, by one change."""
    return _answer(Request(parts, user, wanted), response, check=check)


@router.put("/vms/{vm}", responses=OF_ONE)
def put_vm(vm: VmName, wish: VmWish, answer: Answer) -> Outcome:
    """Create a VM, or give it these settings and groups."""
    return answer(VM, vm, Wanted(vms=[WantedVm(name=vm, **dict(wish))]))


@router.delete("/vms/{vm}", responses=OF_ONE)
def delete_vm(vm: VmName, answer: Answer, delete_disks: bool = False) -> Outcome:
    """Remove a VM, if it exists. With `delete_disks`, its disks go to the trash."""
    return answer(VM, vm, Wanted(vms=[WantedVm(name=vm, state="absent", delete_disks=delete_disks)]))


@router.get("/networks/{kind}/{name}")
def network(kind: NetworkKind, name: str, parts: Parts, response: Response) -> NetworkPart:
    """Return one network or security group, with its ETag."""
    declared = parts.inventory.declared()
    found = part_of(declared, KINDS[kind], name)
    response.headers["ETag"] = etag(declared, kind, name)
    return found


@router.put("/networks/{kind}/{name}", responses=OF_ONE)
def put_network(kind: NetworkKind, name: str, wish: NetworkWish, answer: Answer) -> Outcome:
    """Create a network or security group, or give it these options."""
    return answer(kind, name, Wanted(networks=[WantedNetwork(kind=kind, name=name, options=wish.options)]))


@router.delete("/networks/{kind}/{name}", responses=OF_ONE)
def delete_network(kind: NetworkKind, name: str, answer: Answer) -> Outcome:
    """Remove a network or security group, if it exists. Nothing may use it."""
    return answer(kind, name, Wanted(networks=[WantedNetwork(kind=kind, name=name, state="absent")]))
