# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Takes the VMs of a cluster of the releases 1.x from Pacemaker, and restarts none. A new cluster has nothing to take.

1. Pacemaker leaves the VMs alone.
2. One write gives each to the node whose libvirt runs it, and makes the table active.
3. The nodes' services adopt the guests, and replace the former agent with one that does nothing.
4. The resources are deleted. Pacemaker stops them, which now has no effect.

Each step can be repeated, so a run that was interrupted is finished by the next one.

Private to the collection.
"""

from __future__ import annotations

import copy
from contextlib import closing
from xml.etree.ElementTree import Element

from ...base.command import wait
from ...base.resource import NotInstalled, Object, ResourceError
from ...engines.libvirt.connection import binding, connect_to, explained
from ...engines.store.interface import Store
from ..pacemaker import cli
from ..pacemaker.cib import FORMER_CONSTRAINTS, FORMER_TEMPLATE, merge, nvpairs, resource_id
from ..pacemaker.report import foreign_constraints
from . import stored
from .former import former_table, primitives
from .members import read_members
from .table import Table

WAIT_SECONDS = 300
PAUSE_SECONDS = 1.0
AGAIN = "and run site.yml again"


def former_ids(cib: Element) -> set[str]:
    """Return the IDs of all that the releases 1.x had for VMs."""
    found = {one.get("id", "") for one in cib.iterfind("configuration/*/*")}
    ours = {one for one in found if one.startswith(FORMER_CONSTRAINTS) or one == FORMER_TEMPLATE}
    return ours | set(map(resource_id, primitives(cib)))


def left_alone(cib: Element) -> Element:
    """Return a CIB in which Pacemaker neither watches the VMs, nor acts on them. Pure."""
    made = copy.deepcopy(cib)
    for name, one in primitives(made).items():
        own = nvpairs("meta_attributes", "changeover", name, {"maintenance": "true"})
        one[:] = [*(part for part in one if part.get("id") != own.get("id")), own]
    return made


def obstacles(store: Store) -> list[str]:
    """Return what keeps the VMs with Pacemaker for now."""
    members, table, cib = read_members(), stored.read(store), cli.query()
    found = ["Pacemaker is in maintenance mode; end that"] if members.maintenance else []
    used = {
        node for one in cli.resources(cli.monitor()).values() if one["agent"] == "ocf:cairn:vm" for node in one["nodes"]
    }
    for name, node in sorted(members.nodes.items()):
        if node["unclean"] or (node["maintenance"] and not members.maintenance):
            found.append(f"{name} is {members.obstacle(name)}; see 'crm_mon -1'")
        elif node["online"] and name not in stored.reports(store):
            found.append(
                f"{name} doesn't have this release; leave out --limit, see 'journalctl -u cairn-migrate' there"
            )
        elif name in used and not table.node(name).up:
            found.append(f"{name} has VMs, but its resource does not run there; see 'crm_mon -1'")
    if any(one.get("id", "").startswith("moved-") for one in cib.iterfind("configuration/constraints/*")):
        found.append("VMs were asked to migrate; delete the constraints moved-* with cibadmin")
    return found or ([] if cli.is_idle(cli.monitor()) else ["Pacemaker is busy; see 'crm_mon -1'"])


def await_calm(store: Store) -> None:
    """Raise ResourceError unless nothing is in the way, soon."""
    if not wait(lambda: not obstacles(store), WAIT_SECONDS, pause=PAUSE_SECONDS):
        raise ResourceError("\n".join(f"The VMs stay with Pacemaker: {why}, {AGAIN}." for why in obstacles(store)))


def running() -> dict[str, list[str]]:
    """Return the nodes on which libvirt runs each domain."""
    found: dict[str, list[str]] = {}
    for node in (name for name, one in read_members().nodes.items() if one["online"]):
        with closing(connect_to(node)) as connection, explained(f"domains of {node}"):
            for domain in connection.listAllDomains(binding().VIR_CONNECT_LIST_DOMAINS_ACTIVE):
                found.setdefault(domain.name(), []).append(node)
    return found


def activate(table: Table) -> None:
    """Write the records. If a node is lost meanwhile, its resource changes the table, and this is done again."""
    if table.active:
        return
    vms = former_table(cli.configuration(), cli.monitor()).vms
    places = running() if vms else {}
    for name, vm in vms.items():
        nodes = places.get(name, [""])
        if len(nodes) > 1 or (nodes[0] and not table.node(nodes[0]).up):
            raise ResourceError(f"{name} runs on {' and '.join(nodes)}, where it should not; shut it down, {AGAIN}.")
        table.vms[name] = vm._replace(node=nodes[0], turn=table.revision + 1)
    table.active = True


def release(store: Store) -> None:
    """Delete the resources, once no node has an agent that would stop a guest for that."""

    def late() -> list[str]:
        said, nodes = stored.reports(store), read_members().nodes
        return sorted(name for name, one in nodes.items() if one["online"] and not said.get(name, {}).get("active"))

    def is_forgotten() -> bool:
        # Pacemaker would fence a node on which the agent is removed before the stop.
        return not any(one["agent"] == "ocf:cairn:vm" for one in cli.resources(cli.monitor()).values())

    if primitives(cli.configuration()) and not wait(lambda: not late(), WAIT_SECONDS, pause=PAUSE_SECONDS):
        raise ResourceError(
            f"{', '.join(late())} did not take the VMs; see 'journalctl -u cairn-migrate' there, {AGAIN}."
        )
    cli.amend(lambda cib: merge(cib, [], former_ids(cib)))
    wait(is_forgotten, WAIT_SECONDS, "Pacemaker has not forgotten the VMs", pause=PAUSE_SECONDS)
    wait(lambda: cli.is_idle(cli.monitor()), WAIT_SECONDS, "Pacemaker has not come to rest", pause=PAUSE_SECONDS)


def change_over(params: Object, check_mode: bool) -> Object:
    """Return the result of the step."""
    try:
        cli.wait_ready(params["timeout"])
    except NotInstalled:
        if check_mode:
            return {"changed": True}
        raise
    with stored.opened() as store:
        cib, is_active = cli.query(), stored.read(store).active
        known = cib.find("status//lrm_resource[@provider='cairn'][@type='vm']") is not None
        orphans = known and any(one["agent"] == "ocf:cairn:vm" for one in cli.resources(cli.monitor()).values())
        if is_active and not (former_ids(cib) or orphans):
            return {"changed": False}
        if found := foreign_constraints(cib):
            raise ResourceError("\n".join(found))
        if not check_mode:
            if primitives(cib) and not is_active:
                await_calm(store)
                cli.amend(left_alone)
                await_calm(store)
            stored.amend(store, activate)
            if former_ids(cib) or orphans:
                release(store)
    return {"changed": True}
