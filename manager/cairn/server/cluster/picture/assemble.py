"""The whole cluster at one moment, from everything that is known."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import asdict
from datetime import datetime
from typing import TypeVar

from ansible_collections.cairn.hci.plugins.module_utils.cluster.health.etcd import etcd_problems
from ansible_collections.cairn.hci.plugins.module_utils.cluster.health.pools import seen_pools

from cairn.models import Node, OtherPool, State, Storage, Vm, VmState
from cairn.server.cluster.news.known import Known
from cairn.server.cluster.picture.nodes import nodes
from cairn.server.cluster.picture.vms import Vms

Thing = TypeVar("Thing", Node, Vm)
# A VM that moves or pauses has still been on all the time.
ON = {VmState.RUNNING, VmState.PAUSED, VmState.MIGRATING, VmState.STOPPING}


def assemble(known: Known, now: datetime, before: State | None) -> State:
    """Return the state. Since when something is as it is, is known from the state before."""
    seen = seen_pools({name: machine.pools for name, machine in known.machines.items()})
    others = [OtherPool(**asdict(one)) for one in seen]
    return State(
        at=now,
        quorum=known.pacemaker is not None and known.pacemaker.quorum,
        busy=known.pacemaker is not None and known.pacemaker.busy,
        nodes=list(since(nodes(known), before.nodes if before else [], now)),
        vms=list(since(Vms(known), before.vms if before else [], now)),
        store=known.store.name,
        storage={"Ceph": in_ceph, "etcd": without_ceph}[known.store.name](known, others),
        other_pools=others,
        routers=known.routers,
    )


def in_ceph(known: Known, _pools: list[OtherPool]) -> Storage:
    """Return Ceph as a whole."""
    storage = known.ceph.storage() if known.ceph else Storage(answers=False)
    storage.external = any(node.get("ceph_external") for node in known.nodes.values())
    return storage


def without_ceph(known: Known, pools: list[OtherPool]) -> Storage:
    """Return the state of etcd, and the room of all pools together."""
    answers, size = bool(known.etcd and known.etcd["quorum"]), sum(pool.size or 0 for pool in pools)
    checks = [one.short or one.text for one in etcd_problems(known.etcd)] if known.etcd and answers else []
    used = size - sum(pool.free or 0 for pool in pools)
    return Storage(answers=answers, checks=checks, size=size, used=used)


def since(things: Iterable[Thing], before: list[Thing], now: datetime) -> Iterable[Thing]:
    """Yield nodes or VMs with the time since when they are in their state. What has changed, changed now."""
    old = {one.name: one for one in before}
    for thing in things:
        last = old.get(thing.name)
        if last is None:
            yield thing
        else:
            same = last.state == thing.state or {last.state, thing.state} <= ON
            yield thing.model_copy(update={"since": last.since if same else now})
