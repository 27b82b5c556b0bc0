# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The copy of a VM in the cluster to which it moves: it becomes the VM, or is deleted.

Private to the collection.
"""

from __future__ import annotations

import os
from contextlib import closing, suppress
from typing import Any

from ...base.basics import running_domain
from ...base.command import output, wait
from ...base.resource import Object, ResourceError
from ...cluster.ha.state import is_managed, read_state
from ...cluster.operations import custody, identities, steps
from ...cluster.operations.claims import claim
from ...cluster.operations.conflicts import Operation
from ...cluster.operations.custody import IN, Move, Stage
from ...cluster.vms import registry
from ...engines.libvirt.arrival import admit, is_arriving, should_run
from ...engines.libvirt.connection import binding, connect, connect_to, explained
from ...engines.pools.copying import BUSY_SECONDS
from ...engines.pools.names import UNFINISHED, split
from ...engines.pools.pool import Pool, VolumeBusy
from ...engines.pools.storage import Storage
from ...engines.store.interface import Store
from ...engines.store.opener import options_here
from ..migrate.transfer import LOCAL, discard_copy


def unit_of(vm: str) -> str:
    """Return the transient service that receives a VM."""
    return f"cairn-receive-{vm}.service"


def reach(node: str) -> Any:
    """Return a connection to the libvirt of a node; None if Pacemaker has lost that node."""
    if node == os.uname().nodename:
        return connect(LOCAL)
    return connect_to(node) if read_state().node(node).is_online else None


def resume(connection: Any, vm: str) -> Any:
    """Make a complete copy the guest. Return the domain; None if there is none."""
    with explained(vm):
        if (domain := running_domain(connection, vm)) and is_arriving(domain):
            admit(domain, running=should_run(domain))
        return domain


def _from_here(step: Object, vm: str, power: str) -> Object:
    """Return the step that was planned for a VM. This node may only have the guests' key."""
    vms = [one | {"power": power} if one["name"] == vm else one for one in step["params"]["vms"]]
    return step | {"params": step["params"] | {"vms": vms, "client": options_here(0)["client"]}}


def install(store: Store, move: Move) -> Move:
    """Give a VM that has been taken to the cluster, which finds it running, or else starts it from its disks."""
    vm = move.vm
    with claim({vm: Operation.CHANGE}):
        move = custody.read(store, IN + vm) or move
        if move.stage != Stage.TAKEN:
            return move
        power = "running"
        # Once the cluster knows the VM, it may have started it, and the copy is out of date.
        if not is_managed(vm) and (connection := reach(move.target)):
            with closing(connection), explained(vm):
                if (domain := resume(connection, vm)) and domain.state()[0] == binding().VIR_DOMAIN_PAUSED:
                    power = "paused" if domain.state()[1] == binding().VIR_DOMAIN_PAUSED_USER else power
        custody.forget(store, vm)
        identities.arrive(store, vm, identities.passport(move.details))
        registry.write_definitions(store, {vm: move.details["definition"]}, [])
        task = {"only": {vm: Operation.CHANGE}, "as_of": None, "age": 0, "commit": "", "untouched": False}
        result = steps.perform(task | {"steps": [_from_here(move.details["step"], vm, power)]}, False)
        if result.get("failed"):
            raise ResourceError(f"{vm} belongs to this cluster now, but: {result['msg']} Fix that, and run this again.")
        return custody.close(store, move)


def _delete(pool: Pool, name: str) -> None:
    def is_gone() -> bool:
        with suppress(VolumeBusy):
            for one in {name, name + UNFINISHED} & pool.volumes().keys():
                pool.release(one)
                pool.remove(one)
            return True
        return False

    wait(is_gone, BUSY_SECONDS, f"{pool.name}/{name}, the rest of an earlier move, was not free", pause=1)


def discard(storage: Storage, store: Store, move: Move) -> Move:
    """Delete a copy that has been dropped."""
    paths, is_here = move.details.get("volumes", []), move.target == os.uname().nodename
    if not is_here and (own := [path for path in paths if not storage.can(split(path)[0]).shared]):
        raise ResourceError(f"{move.target} has {own[0]} from an earlier move, and doesn't answer; start that node.")
    if is_here:
        output("systemctl", "stop", unit_of(move.vm))
    if paths and (connection := reach(move.target)):
        with closing(connection), explained(move.vm):
            discard_copy(connection, move.vm)
    for pool, name in map(split, paths):
        _delete(storage[pool], name)
    for pool in dict(map(split, paths)):
        storage[pool].unassign(move.vm)
    return custody.close(store, move)
