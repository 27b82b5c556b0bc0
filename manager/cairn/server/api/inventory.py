"""The cluster as it should be: settings, and changes of them."""

from __future__ import annotations

from collections.abc import Sequence

from fastapi import APIRouter
from pydantic import Field

from cairn.errors import Missing, Refused
from cairn.limits import EDITS
from cairn.models import Change, Edit, Networks, Problem, Proposal, Run, Setting, User
from cairn.server.access import (
    CurrentUser,
    change_for,
    changes_for,
    check_change,
    check_edits,
    declared_for,
    started_by,
)
from cairn.server.access.rights import TENANTS, may_change
from cairn.server.api.common import Limit, VmName
from cairn.server.cluster.picture.networks import networks
from cairn.server.inventory.files.rules import settings_of
from cairn.server.inventory.inherited import like_original
from cairn.server.inventory.networks.kinds import KINDS
from cairn.server.manager import Manager, Parts

router = APIRouter(tags=["inventory"])


class StrictEdit(Edit, extra="forbid", strict=True):
    """An edit without misspelt fields."""


class StrictProposal(Proposal):
    """A proposal without misspelt fields."""

    edits: Sequence[StrictEdit] = Field(min_length=1)


@router.get("/settings")
def setting_names(parts: Parts, user: CurrentUser) -> dict[str, list[str]]:
    """Return the names of the settings that you may give a VM, a node, and each kind of network."""
    declared = parts.inventory.declared()
    if user.vms is not None:
        return {"vm": sorted(TENANTS)}
    hosts = {kind: sorted(settings_of(declared, node=kind == "node")) for kind in ("vm", "node")}
    return hosts | {str(name): list(kind.options) for name, kind in KINDS.items()}


@router.get("/settings/{host}")
def settings(host: VmName, parts: Parts, user: CurrentUser) -> list[Setting]:
    """Return the variables of a VM or node, with the file and line that set them."""
    declared = declared_for(user, parts.inventory.declared())
    found = declared.settings(host)
    return [each.model_copy(update={"value": declared.lean(each.name, each.value)}) for each in found]


@router.get("/networks")
def show_networks(parts: Parts) -> Networks:
    """Return the networks that VMs can use, their routers and balancers, and who may talk to whom."""
    return networks(parts.inventory.declared(), parts.cluster.state())


@router.get("/changes")
def changes(parts: Parts, user: CurrentUser, limit: Limit = 100) -> list[Change]:
    """Return the latest changes, the last one first."""
    return changes_for(user, parts, limit=limit)


@router.post("/changes", status_code=201)
def propose(proposal: StrictProposal, parts: Parts, user: CurrentUser) -> Change:
    """Propose a change: nothing happens yet. The answer has the diff, and soon what the change will do."""
    if len(proposal.edits) > EDITS:
        text = f"The request has {len(proposal.edits):,} edits, and the limit is {EDITS:,}; make several changes."
        raise Refused(Problem(text=text, field="edits"))
    check_edits(parts.users, user, proposal.edits)
    edits = [like_original(parts.inventory, edit) for edit in proposal.edits]
    return _show(user, parts.changes.propose(edits, user, proposal.title or None))


@router.get("/changes/{change}")
def change(change: str, parts: Parts, user: CurrentUser) -> Change:
    """Return a change with its diff and its effects. A push is predicted when somebody asks who may apply it."""
    found = _show(user, parts.changes.get(change))
    if not (found.pushed and may_change(parts.users, user, found)):
        return found
    parts.changes.foresee(change, user)
    return _show(user, parts.changes.get(change))


@router.post("/changes/{change}/apply", status_code=202)
def apply(change: str, parts: Parts, user: CurrentUser) -> Run:
    """Write a change to the inventory, and start the run that applies it."""
    _check(parts, user, change)
    return started_by(user, parts.changes.apply(change, user))


@router.post("/changes/{change}/revert", status_code=201)
def revert(change: str, parts: Parts, user: CurrentUser, empty_disks: bool = False) -> Change:
    """Propose the way back. Disks come back from the trash, unless you ask for `empty_disks`."""
    _check(parts, user, change)
    return _show(user, parts.changes.revert(change, user, empty_disks=empty_disks))


@router.delete("/changes/{change}", status_code=204, response_model=None)
def discard(change: str, parts: Parts, user: CurrentUser) -> None:
    """Forget a change that wasn't applied."""
    _check(parts, user, change)
    parts.changes.discard(change)


def _show(user: User, change: Change) -> Change:
    if seen := change_for(user, change):
        return seen
    raise Missing(f"There is no change {change.id}; see the history.")


def _check(parts: Manager, user: User, change: str) -> None:
    check_change(parts.users, user, _show(user, parts.changes.get(change)))
