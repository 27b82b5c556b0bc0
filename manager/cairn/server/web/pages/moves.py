"""The move of a VM to another cluster. These pages are always this manager's own: no other cluster can post to them."""

from __future__ import annotations

from urllib.parse import urlencode

from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.storage import is_served
from fastapi import APIRouter
from fastapi.responses import RedirectResponse, Response
from pydantic import ValidationError

from cairn.errors import Missing, Refused
from cairn.models import UNDER_WAY, MoveOrder, Problem
from cairn.server import moves
from cairn.server.web.fields import Field
from cairn.server.web.predicted import Answers
from cairn.server.web.view import Look, View

# Begin the names of the fields for an old network or pool.
NETWORK, POOL = "network.", "pool."
GROUP = Field("group", "text", "Group", "A group of the other inventory, such as a tenant's. Its quota counts.")
router = APIRouter()


def _choices(vm: str, source: moves.Side, target: moves.Side) -> list[Field] | None:
    """Return a field for each network and pool of a VM; None if the target's inventory has it, because that counts."""
    found, there = next((one for one in source.state().vms if one.name == vm), None), target.state()
    if found is None:
        raise Missing(f"{source.name} has no VM {vm}.")
    if any(one.declared for one in there.vms if one.name == vm):
        return None
    named = [*(one.name for one in there.storage.pools), *(one.name for one in there.other_pools)]
    pools = [name for name in named if not name.startswith(".") and not is_served(name)]
    kinds = (
        (NETWORK, "Network", [nic.network for nic in found.nics], target.networks()),
        (POOL, "Pool", [disk.pool for disk in found.disks], pools),
    )
    return [
        Field(start + old, "choice", f"{title}, in place of {old}", "", _usual(old, known), known, required=True)
        for start, title, olds, known in kinds
        for old in dict.fromkeys(olds)
    ]


def _usual(old: str, known: list[str]) -> str | None:
    return old if old in known else known[0] if len(known) == 1 else None


def _form(view: View, given: dict[str, str], problems: list[Problem]) -> Response:
    overview, vm = view.overview, given.get("vm", "")
    source = moves.side_of(overview, given.get("source", ""))
    others = [name for name in (overview.own_name, *overview.peers) if name != source.name]
    if not others:
        raise Missing("This manager shows no other cluster; add one with 'cairn cluster add'.")
    target = moves.side_of(overview, given.get("to") or others[0])
    try:
        moves.check_rights(source, target)
        first = _choices(vm, source, target)
    except Refused as error:
        first, problems = [], problems or error.problems
    ways = {name: f"/moves/new?{urlencode({'vm': vm, 'source': source.name, 'to': name})}" for name in others}
    context = {"vm": vm, "source": source.name, "to": target.name, "ways": ways, "problems": problems}
    return view.page("pages/new-move.html", first=first, more=[GROUP] * bool(first), values=given, **context)


def _order(given: dict[str, str], do: str) -> MoveOrder:
    networks, pools = (
        {name.removeprefix(start): new for name, new in given.items() if name.startswith(start) and new}
        for start in (NETWORK, POOL)
    )
    named = {name: given.get(name, "").strip() for name in ("vm", "source", "to", "group")}
    try:
        return MoveOrder(**named, networks=networks, pools=pools, check=do == "check", cancel=do == "cancel")
    except ValidationError:
        raise Refused("Choose the VM on its page.") from None


@router.get("/clusters/{cluster}/moves/new")
def from_another_cluster(cluster: str, vm: str = "") -> Response:
    """Lead here from the page of a VM in another cluster, whose links all stay below its name."""
    return RedirectResponse(f"/moves/new?{urlencode({'vm': vm, 'source': cluster})}", 303)


@router.get("/moves/new")
def ask(view: Look) -> Response:
    """Ask where a VM should go, unless the user is moving it already."""
    given = dict(view.request.query_params)
    meant = given.get("vm"), given.get("source") or view.overview.own_name
    for move in moves.moves_of(view.overview):
        if move.state in UNDER_WAY and not move.order.check and (move.order.vm, move.order.source) == meant:
            return RedirectResponse(f"/moves/{move.id}", 303)
    return _form(view, given, [])


@router.post("/moves")
def start(view: Look, given: Answers, do: str = "move") -> Response:
    """Begin, check or cancel a move."""
    try:
        move = moves.begin(view.overview, _order(given, do))
    except Refused as error:
        return _form(view, given, error.problems)
    return RedirectResponse(f"/moves/{move.id}", 303)


@router.get("/moves/{identity}")
def follow(view: Look, identity: str) -> Response:
    """Show how far a move is."""
    inside = view.request.headers.get("hx-request")
    if inside and all(one.id != identity for one in moves.moves_of(view.overview)):
        return Response(headers={"HX-Refresh": "true"})  # The manager has restarted; the whole page says what to do.
    move = moves.find(view.overview, identity)
    order = move.order
    chosen = order.model_dump(include={"vm", "source", "to", "group"})
    chosen |= {NETWORK + old: new for old, new in order.networks.items()}
    chosen |= {POOL + old: new for old, new in order.pools.items()}
    template = "parts/clusters/move.html" if inside else "pages/move.html"
    return view.page(template, move=move, going=move.state in UNDER_WAY, again=f"/moves/new?{urlencode(chosen)}")
