# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Drains a node, cuts its power under a guest of each pool that can fail over, and returns it to service.

The node's record says that the drain is ours. undrain.yml clears that,
so a node that somebody has returned and drained again is left alone.

Private to the collection.
"""

from __future__ import annotations

import time
from collections.abc import Iterator, Mapping, Sequence
from contextlib import closing, suppress
from datetime import UTC, datetime, timedelta
from functools import partial
from typing import NamedTuple
from xml.etree.ElementTree import Element, SubElement

from ...base.command import wait
from ...base.resource import Object, ResourceError
from ...cluster.ha import drain, rules, stored, underway
from ...cluster.ha.cluster_nodes import ClusterNodes
from ...cluster.ha.nodes import set_availability
from ...cluster.ha.state import failures_since, read_state
from ...cluster.ha.view import read_table, read_view
from ...cluster.pacemaker import cli
from ...cluster.pacemaker.attributes import set_attribute
from ...cluster.pacemaker.cib import ALWAYS, STANDBY, merge, node_resource
from ...engines.store.opener import connection
from .agent import Agent, Records
from .apply import CONNECTION
from .bmc import fence_device, run_agent
from .guests import Guests, Place
from .migration import move_guest, place_now
from .pool_guests import movable
from .results import HELD, PARTS, Fault, failures, from_error, held, skip_part, skipped
from .snapshots import timed
from .store import await_return

BAN = "cairn-selftest-ban"
# If everything dies while the node is reserved for the guest, it takes VMs again after that long.
BAN_LASTS = timedelta(minutes=30)
DRAIN_SECONDS, FAILOVER_SECONDS, BOOT_SECONDS = 3600, 600, 1800
# A BMC may still switch a node off after the fence agent has given up.
LATE_SECONDS = 120
# The others must find the node without power, or they take its loss for a pause. Their fence powers it on sooner.
OFF_SECONDS = 60
FENCING_REMEDY = "See 'crm_mon -1', 'stonith_admin --history \"*\"' and docs/handbook/setup/fencing.md."


def options_of(guests: Guests) -> Object:
    """Return what drain.yml passes to the module cluster_node."""
    return CONNECTION | {"storage_vms": guests.plan["storage_vms"]}


def change_cib(
    put: Sequence[Element] = (), gone: Sequence[str] = (), standby: dict[str, str | None] | None = None
) -> None:
    """Add and remove constraints, and change the standby of nodes, in one step."""
    cib = cli.query()
    made = merge(cib, [("constraints", one) for one in put], gone)
    for node, value in (standby or {}).items():
        set_attribute(made, node, STANDBY, value)
    cli.patch(cib, made)


def mark(node: str, **changes: object) -> None:
    """Change the self-test's part of a node's record."""
    stored.order(lambda table: table.set_node(node, **changes))


def forget_moves(ours: Mapping[str, bool]) -> None:
    """Cancel the unfinished moves of those VMs that are ours."""
    stored.order(lambda table: rules.withdraw(table, filter(ours.get, table.vms), time.time()))


def await_moves(since: float) -> None:
    """Wait until no VM moves. Raise Fault if anything has failed with a VM."""
    if found := underway.await_migrations(since, DRAIN_SECONDS) or failures_since(since):
        raise Fault("vms_disturbed", "; ".join(found), "See 'crm_mon -1', and run playbooks/verify.yml.")


def obstacle(node: str, nodes: Sequence[str], earlier: Sequence[Object]) -> str:
    """Return why a node's VMs must not be moved, or its power not be cut; empty if nothing speaks against it. Pure."""
    if node not in nodes:
        return f"{node} takes no guest now."
    if not any(one["check"] == "bmc" and one["subject"] == node and one["state"] == HELD for one in earlier):
        return f"The BMC of {node} has not passed its check."
    if failures(earlier, "cluster", "bmc", "packets", "ports", "guests", "networks", "migration", *PARTS["pools"]):
        return "Checks have failed on which the VMs would depend."
    if any(one["code"] == "node_asleep" for one in earlier):
        return "Not all nodes are awake."
    if not any(one["check"] == "migration" and one["state"] == HELD for one in earlier):
        return "No guest has migrated."
    return ""


def drain_node(guests: Guests, node: str) -> str:
    """Drain a node that has the main guest among its VMs."""
    if (agent := guests.main_agent()).node != node:
        move_guest(guests, agent, node)
    begin, vms = time.time(), read_state().vms
    mark(node, tested=True)
    try:
        set_availability(options_of(guests), node, "drained")
    except ResourceError as error:
        if drain.availability(read_view(), node) != "drained":
            mark(node, tested=False)
        raise Fault("drain_refused", str(error), "Remove what blocks the drain, or choose another node.") from error
    connection(CONNECTION).set_away(node, away=True)
    await_moves(begin)
    return f"VMs moved beside the guest: {sum(vm.place == node for vm in vms.values()) - 1}"


def check_drain(guests: Guests, earlier: Sequence[Object]) -> Iterator[Object]:
    """Yield the result of the drain."""
    node = guests.plan["cut_power"]
    if why := obstacle(node, guests.plan["nodes"], earlier):
        yield from skip_part("failover", "not_safe", why)
    else:
        yield timed("drain", lambda: drain_node(guests, node), node)


def ban_others(node: str, end: datetime) -> Element:
    """Return a constraint that keeps all resources but its own off a node, as standby does for all. Pure."""
    found = Element("rsc_location", {"id": BAN, "rsc-pattern": f"!^{node_resource(node)}$"})
    rule = SubElement(found, "rule", {"id": f"{BAN}-rule", "score": f"-{ALWAYS}", "boolean-op": "and"})
    SubElement(rule, "expression", id=f"{BAN}-node", attribute="#uname", operation="eq", value=node)
    SubElement(rule, "date_expression", id=f"{BAN}-end", operation="lt", end=f"{end:%Y-%m-%d %H:%M:%S}Z")
    return found


def refuse_harm(guests: Guests, node: str, ours: Sequence[str]) -> None:
    """Raise Fault unless, at this moment, only these guests would go down with the node."""
    with closing(ClusterNodes(options_of(guests))) as nodes:
        vms = nodes.read(None)[node]["vms"]
        found = [f"{name} runs there" for name in (*vms, *nodes.domains(node)) if name not in ours]
        found += [f"{name} is offline" for name, state in nodes.view.nodes.items() if not state.get("online")]
        found += nodes.storage_blockers({node})
    if found:
        cause = f"The power of {node} was not cut: {'; '.join(found)}"
        raise Fault("cut_refused", cause, "Run this again when the cluster is whole.")


def is_online(node: str) -> bool:
    """Whether Pacemaker has a node, and doesn't want it fenced."""
    state = read_state().node(node)
    return state.is_online and not state.awaits_fence


def switch_off(node: str) -> None:
    """Switch a node off and on again. If that fails, raise Fault, but only once it is clear what the BMC has done."""
    device = fence_device(cli.query(), node)
    # The agent powers the node on again by itself, unless it fails.
    if not (why := run_agent(device | {"off_seconds": str(OFF_SECONDS), "optional": "0"}, "off")):
        return
    if wait(lambda: not is_online(node), LATE_SECONDS, pause=1):
        run_agent(device, "on")
        cause = f"The BMC of {node} has switched it off, but too late for the fence agent."
        raise Fault("bmc_slow", cause, f"Raise timeout in ha_bmc of {node}, and run site.yml.")
    remedy = "Let the user in ha_bmc control the power; see docs/handbook/setup/fencing.md."
    raise Fault("bmc_no_power", f"The BMC of {node} does not switch it off: {why}", remedy)


def outlived(node: str) -> Fault:
    """Return the fault of a guest that has not noticed the power cut. Pure."""
    cause = f"The guest has outlived the power cut of {node}, so that BMC has switched off ANOTHER machine."
    return Fault("bmc_swapped", cause, "Check that machine, correct ha_bmc of all nodes, and run site.yml.")


def why_no_failover(agent: Agent, boot: str) -> Fault:
    """Return the fault of a guest that no other node has started. `agent` and `boot` are from before the power cut."""
    with suppress(ResourceError):
        # A request to a node that is off would hang.
        if is_online(agent.node) and agent.boot_id() == boot:
            return outlived(agent.node)
    cause = f"The guest runs on no other node {FAILOVER_SECONDS} s after the power cut."
    return Fault("no_failover", cause, FENCING_REMEDY)


class Before(NamedTuple):
    """A guest just before the power cut."""

    agent: Agent
    boot: str
    records: Records


def bring(guests: Guests, name: str, node: str) -> Before:
    """Move a guest to a node, unless it is there."""
    if (agent := guests.agent(name)).node != node:
        move_guest(guests, agent, node)
        agent = guests.agent(name)
    return Before(agent, agent.boot_id(), agent.records())


def starts(names: Sequence[str], node: str, begin: float) -> Iterator[tuple[str, float | None]]:
    """Yield each guest as soon as it runs on another node, with the seconds since `begin`; None if it never does."""
    left, seen = list(names), dict[str, float]()

    def one_runs() -> bool:
        now = time.monotonic() - begin
        seen.update({name: now for name in left if name not in seen and place_now(name) not in (None, node, "stopped")})
        return not seen.keys().isdisjoint(left)

    while left and wait(one_runs, FAILOVER_SECONDS, pause=0.5):
        left.remove(name := min(seen.keys() & left, key=left.index))
        yield name, seen[name]
    yield from ((name, None) for name in left)


def survival(guests: Guests, before: Before, begin: float, started: float | None) -> str:
    """Return how long a guest was away. Raise Fault unless it is back with its records."""
    if started is None:
        raise why_no_failover(before.agent, before.boot)
    agent = guests.agent(before.agent.name)
    booted = time.monotonic() - begin
    if agent.boot_id() == before.boot:
        raise outlived(before.agent.node)
    return f"runs on {agent.node} after {started:.1f} s, answers after {booted:.0f} s, {agent.expect(before.records)}"


def cut_power(guests: Guests, node: str, others: Mapping[str, Place]) -> Iterator[Object]:
    """Cut the power of a drained node under the main guest and these others, and yield the result of each."""
    subjects = {guests.main: node} | {one.name: f"{node}, {pool}" for pool, one in others.items()}
    names = list(subjects)
    end = datetime.now(UTC) + BAN_LASTS
    mark(node, only=tuple(names), until=end.timestamp())
    try:
        change_cib(put=[ban_others(node, end)], standby={node: None})
        wait(lambda: not read_state().node(node).obstacle, FAILOVER_SECONDS, f"{node} has not left standby", pause=1)
        if others:
            guests.start(list(others.values()))
        before = {name: bring(guests, name, node) for name in names}
        refuse_harm(guests, node, names)
        begin = time.monotonic()
        switch_off(node)
        for name, started in starts(names, node, begin):
            try:
                figure = survival(guests, before[name], begin, started)
                yield held("failover", subjects[name], figure) | {"seconds": round(started or 0, 1)}
            except ResourceError as error:
                yield from_error("failover", subjects[name], error, FENCING_REMEDY)
    finally:
        change_cib(gone=[BAN], standby={node: "on"})
        mark(node, only=(), until=0)


def check_failover(guests: Guests, earlier: Sequence[Object]) -> Iterator[Object]:
    """Yield the results of the power cut."""
    node = guests.plan["cut_power"]
    if any(one["check"] == "drain" and one["state"] == HELD for one in earlier):
        try:
            yield from cut_power(guests, node, movable(guests.plan, earlier))
        except ResourceError as error:
            yield from_error("failover", node, error, FENCING_REMEDY)
    elif failures(earlier, "drain"):
        yield skipped("failover", node, "not_drained", "The drain has failed.")


def undrain_node(guests: Guests, node: str) -> str:
    """Wait for a node, and do what undrain.yml does."""
    by_hand = f"playbooks/undrain.yml -e node={node}"

    if not wait(partial(is_online, node), BOOT_SECONDS, pause=2):
        change_cib(gone=[BAN], standby={node: "on"})
        mark(node, tested=False, only=(), until=0)
        cause = f"{node} is not back within {BOOT_SECONDS // 60} minutes, and stays drained."
        raise Fault("node_away", cause, f"Look at its console, switch it on, and run {by_hand}.")
    fault, begin = await_return(guests.finder.storage, node), time.time()
    change_cib(gone=[BAN])
    mark(node, only=(), until=0)
    set_availability(options_of(guests), node, "returning")
    try:
        await_moves(begin)
    finally:
        connection(CONNECTION).set_away(node, away=False)
        vms = set_availability(options_of(guests), node, "active").running
    if fault:
        raise fault
    back = sum(not name.startswith(guests.plan["run"]) for name in vms)
    return f"storage up, VMs back: {back}"


def return_nodes(guests: Guests) -> Iterator[Object]:
    """Return the node to service that this run or an interrupted one has drained, and yield the result."""
    nodes = read_table().nodes
    drained = [name for name, own in nodes.items() if own.tested]
    for node in drained:
        found = timed("undrain", partial(undrain_node, guests, node), node)
        yield found | {"remedy": f"Run playbooks/undrain.yml -e node={node}."} if found["code"] == "error" else found
    for node in (name for name, own in nodes.items() if own.until and not own.tested):
        change_cib(gone=[BAN])
        mark(node, only=(), until=0)
