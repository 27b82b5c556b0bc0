"""What a manager tells those that it trusts every few seconds. It has no time, so it only differs after a change."""

from __future__ import annotations

from pydantic import BaseModel, Field

from cairn.models import ListedVm, NodeState, State, Summary, Vm, VmState

ROUTE = "/api/v1/peer"
WITHOUT_MEMORY = (VmState.STOPPED, VmState.FAILED)


class Sight(BaseModel):
    """A cluster as some of its users see it."""

    users: dict[str, bool]  # each with whether they need a second factor
    summary: Summary
    vms: list[ListedVm]


class Glance(BaseModel):
    """A cluster for each person who may come from the manager that asks."""

    version: str = Field(pattern=r"^[0-9]{1,5}(\.[0-9]{1,5}){2}")
    sights: list[Sight]


def summary(state: State) -> Summary:
    """Return the health and the room of a cluster."""
    running = [vm for vm in state.vms if vm.node and vm.state not in WITHOUT_MEMORY]
    return Summary(
        health=state.health,
        problems=state.problems,
        nodes=len(state.nodes),
        nodes_up=sum(node.state in (NodeState.ONLINE, NodeState.DRAINED) for node in state.nodes),
        vms=len(state.vms),
        running=len(running),
        memory=sum(node.room for node in state.nodes if node.state == NodeState.ONLINE),
        memory_used=sum(vm.memory for vm in running),
        storage=state.storage.size,
        storage_used=state.storage.used,
    )


def listed(vm: Vm, cluster: str = "") -> ListedVm:
    """Return what a list of all clusters has of a VM."""
    return ListedVm(cluster=cluster, **{name: getattr(vm, name) for name in ListedVm.model_fields.keys() - {"cluster"}})
