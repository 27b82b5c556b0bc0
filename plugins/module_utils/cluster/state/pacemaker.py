# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The state of Pacemaker, and of the highly available VMs.

Private to the collection.
"""

from __future__ import annotations

from ...base.command import wait
from ...base.resource import Object
from ...engines.store.interface import StoreSilent
from ..ha import stored
from ..ha.members import members_of
from ..ha.placer import FAILURE_SECONDS
from ..ha.table import Table
from ..ha.view import View, last_failure, view_of
from ..pacemaker import cli, sleep
from ..pacemaker.cib import BMC, fence_levels, resource_id
from .store import reader

# The rest is worth showing without the store.
STORE_SECONDS = 5


def state() -> Object:
    """Return what Pacemaker reports now."""
    cib, shown = cli.query(), cli.monitor()
    members = members_of(cib, shown)
    try:
        with stored.opened(STORE_SECONDS) as store:
            view, is_known = view_of(stored.read(store), members, stored.reports(store)), True
    except StoreSilent:
        view, is_known = View(Table(), members, {}), False
    recent = ((name, vm) for name, vm in view.table.vms.items() if vm.failures)
    failed = {
        resource_id(name): last_failure(vm) for name, vm in recent if view.now < vm.failures[-1].time + FAILURE_SECONDS
    }
    return {
        "vms_known": is_known,
        "migrations": view.migrations,
        "stuck": view.stuck(),
        "off": view.off,
        "quorum": cli.is_ready(cib),
        "busy": view.busy or not cli.is_idle(shown),
        "nodes": view.nodes,
        "sleepers": {name: one._asdict() for name, one in sleep.sleepers(cib).items()},
        "halted": sleep.halted(cib),
        "maintenance": cli.in_maintenance(shown),
        "stopped": view.table.stopped,
        "resources": cli.resources(shown) | {resource_id(name): one for name, one in view.vms.items()},
        "failures": cli.latest_failures(shown) | failed,
        "last_fenced": cli.last_fenced(shown),
        "fence_levels": fence_levels(cib),
    }


def is_at_rest(found: Object) -> bool:
    """Whether Pacemaker has a quorum and nothing to do. It needs up to a minute to notice that a BMC is back."""
    bmcs = {f"{BMC}{name}" for name, node in found["nodes"].items() if node["online"]}
    dead = {name for name, one in found["resources"].items() if one["role"] != "Started"} & found["failures"].keys()
    return bool(found["quorum"]) and not found["busy"] and bmcs.isdisjoint(dead)


def describe_cluster(params: Object) -> Object:
    """Wait until Pacemaker is idle, and return its state with stale locks."""
    found: Object = {}

    def at_rest() -> bool:
        found.update(state())
        return is_at_rest(found)

    wait(at_rest, params["wait"])
    locks = []
    if params["disks"]:
        running = {name: one["nodes"] for name, one in found["resources"].items()}
        nodes = {vm: next(iter(running.get(resource_id(vm), [])), "") for vm in params["disks"].values()}
        where = {vm: params["addresses"].get(node) for vm, node in nodes.items()}
        locks = reader().stale_locks(params, where)
    return found | {"stale_locks": locks}
