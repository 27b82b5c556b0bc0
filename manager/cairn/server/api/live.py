"""The cluster as it is."""

from __future__ import annotations

from typing import Annotated

from fastapi import APIRouter, Query, Response

from cairn.errors import Missing
from cairn.models import (
    Acceptance,
    Capacity,
    Disk,
    Load,
    Loss,
    Newcomer,
    Node,
    Offer,
    Place,
    Problem,
    Role,
    State,
    Storage,
    Vm,
    VmDetails,
    VmState,
)
from cairn.server.access import CurrentUser, check_role, declared_for, state_for
from cairn.server.access.scope import no_vm
from cairn.server.api.common import NodeName, VmName
from cairn.server.changes.wanted import VM, etag
from cairn.server.declaration import declaration
from cairn.server.labels import groups_for, labelled, selected, tags_for, with_labels
from cairn.server.manager import Parts

router = APIRouter(tags=["cluster"])


@router.get("/state")
def state(parts: Parts, user: CurrentUser) -> State:
    """Return the whole cluster at one moment. A tenant's has only the tenant's VMs."""
    return with_labels(state_for(user, parts.cluster.state()), parts.inventory)


@router.get("/nodes")
def nodes(parts: Parts) -> list[Node]:
    """Return all nodes."""
    return parts.cluster.state().nodes


@router.get("/nodes/{node}")
def node(node: NodeName, parts: Parts) -> Node:
    """Return one node."""
    for each in parts.cluster.state().nodes:
        if each.name == node:
            return each
    raise Missing(f"There is no node {node}.")


@router.get("/nodes/{node}/loss")
def loss(node: NodeName, parts: Parts) -> Loss:
    """Return what would happen if a node were lost now."""
    return parts.cluster.without(node)


@router.get("/newcomers")
def newcomers(parts: Parts) -> list[Newcomer]:
    """Return the servers that have booted the installer from the manager."""
    return parts.newcomers.waiting()


@router.post("/newcomers/{address}/accept")
def accept(address: str, seen: Acceptance, parts: Parts, user: CurrentUser) -> Offer:
    """Trust the host key of such a server, and return the edit that makes it a node. Propose that as a change."""
    check_role(parts.users, user, Role.CHANGE)
    parts.newcomers.accept(address, seen.host_key, user)
    return parts.newcomers.offer(address, seen.name)


@router.get("/vms")
def vms(
    parts: Parts,
    user: CurrentUser,
    tag: Annotated[list[str] | None, Query(description="Only those with all of these tags")] = None,
    group: Annotated[list[str] | None, Query(description="Only those in all of these groups")] = None,
) -> list[Vm]:
    """Return all VMs, or some."""
    if not (tag or group):
        return state(parts, user).vms
    declared, now = parts.inventory.declared(), parts.cluster.state()
    names = selected(declared, tag or (), group or ())
    some = now.model_copy(update={"vms": [labelled(vm, declared) for vm in now.vms if vm.name in names]})
    return state_for(user, some).vms


@router.get("/tags")
def tags(parts: Parts, user: CurrentUser) -> dict[str, list[str]]:
    """Return the VMs that have each tag."""
    return tags_for(user, parts.inventory.declared())


@router.get("/groups")
def groups(parts: Parts, user: CurrentUser) -> dict[str, list[str]]:
    """Return the VMs in each group of the inventory."""
    return groups_for(user, parts.inventory.declared())


@router.get("/vms/{vm}")
def details(vm: VmName, parts: Parts, user: CurrentUser, response: Response) -> VmDetails:
    """Return a VM as it is, and as the inventory declares it. The ETag is that of the declaration."""
    declared = declared_for(user, parts.inventory.declared())
    live = next((each for each in parts.cluster.state().vms if each.name == vm), None)
    if not live and vm not in declared.vms:
        raise Missing(no_vm(user, vm, [*declared.vms, *(each.name for each in parts.cluster.state().vms)]))
    if vm in declared.vms:
        response.headers["ETag"] = etag(declared, VM, vm)
    known = declared.settings(vm) if vm in declared.vms else []
    settings = {each.name: declared.lean(each.name, each.value) for each in known if not each.default}
    shown = labelled(live or Vm(name=vm, state=VmState.UNKNOWN), declared)
    return VmDetails(**dict(shown), settings=settings, saved=parts.cluster.saved(vm))


@router.get("/vms/{vm}/declaration")
def declare(vm: VmName, parts: Parts, user: CurrentUser) -> Offer:
    """Return the edit that adds a VM to the inventory which only the cluster has. Propose that as a change."""
    check_role(parts.users, user, Role.CHANGE)
    found = declaration(parts, vm)
    return Offer(edit=found.edit, remarks=found.remarks)


@router.get("/vms/{vm}/places")
def places(vm: VmName, parts: Parts, user: CurrentUser) -> list[Place]:
    """Return on which nodes a VM may run, and why not on the others."""
    details(vm, parts, user, Response())
    return parts.cluster.places(vm)


@router.get("/load/{name}")
def load(name: VmName, parts: Parts, hours: Annotated[int, Query(ge=1, le=24 * 366)] = 3) -> Load:
    """Return how busy a VM or node was in the last hours."""
    state = parts.cluster.state()
    if name not in {each.name for each in state.vms} | {each.name for each in state.nodes}:
        raise Missing(f"There is no VM or node {name}.")
    return parts.cluster.load(name, hours)


@router.get("/disks")
def disks(parts: Parts, user: CurrentUser) -> dict[str, list[Disk]]:
    """Return the disks of each VM."""
    return {vm.name: vm.disks for vm in vms(parts, user)}


@router.get("/storage")
def storage(parts: Parts) -> Storage:
    """Return what Ceph stores, and how well it is."""
    return parts.cluster.state().storage


@router.get("/capacity")
def capacity(
    parts: Parts,
    memory: Annotated[int, Query(description="Bytes for each VM", ge=1 << 20, le=1 << 50)] = 4 << 30,
    vcpus: Annotated[int, Query(ge=1, le=4096)] = 2,
) -> Capacity:
    """Return how many more VMs of a size fit, and when the storage will be full."""
    return parts.cluster.capacity(memory, vcpus)


@router.get("/problems")
def problems(parts: Parts, user: CurrentUser) -> list[Problem]:
    """Return what needs somebody, the urgent things first."""
    return state_for(user, parts.cluster.state()).problems


@router.put("/problems/{key}/acknowledged", status_code=204, response_model=None)
def acknowledge(key: str, parts: Parts, user: CurrentUser) -> None:
    """Say that somebody takes care of a problem. It counts for the cluster's health until it is over."""
    check_role(parts.users, user, Role.OPERATE)
    parts.cluster.acknowledge(key, user.name)


@router.delete("/problems/{key}/acknowledged", status_code=204, response_model=None)
def remind(key: str, parts: Parts, user: CurrentUser) -> None:
    """Have a problem count again."""
    check_role(parts.users, user, Role.OPERATE)
    parts.cluster.acknowledge(key, "")
