# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Migrates the main guest once around the nodes, so that each sends and receives it.

In a mirrored pool, a guest only reaches two nodes. There, that of each node migrates to the next one instead.

Private to the collection.
"""

from __future__ import annotations

import time
from collections.abc import Iterator, Sequence

from ...base.resource import Object, ResourceError
from ...cluster.ha.migration import migrate
from ...cluster.ha.state import failures_since, read_state
from ...engines.libvirt.cpu import failing_moves
from .agent import Agent
from .disks import node_guest, reach
from .guests import Guests, Place
from .results import WARNING, Fault, failures, from_error, held, record, skipped

# Seconds that Pacemaker may be busy.
PATIENCE = 420


def place_now(name: str) -> str | None:
    """Return the node that runs a guest, or `stopped`; None while that changes."""
    vm = read_state().vms.get(name)
    return vm.place if vm else None


def move_guest(guests: Guests, agent: Agent, to: str) -> str:
    """Migrate a guest and return the figure. Raise Fault unless it went on running."""
    name, boot, records = agent.name, agent.boot_id(), agent.records()
    begin = time.time()
    problems = [one.text for one in migrate({name: to}, PATIENCE, "The self-test").problems]
    seconds = time.time() - begin
    remedy = f"Allow TCP 49152 to 49215 from {agent.node} to {to}, and see 'journalctl -u libvirtd' on both."
    if place_now(name) == agent.node and agent.boot_id() == boot:
        raise Fault("migration_failed", problems[0] if problems else f"The guest has not left {agent.node}.", remedy)
    why = failures_since(begin, name)
    if why or (after := guests.agent(name)).boot_id() != boot:
        cause = f"The guest was restarted instead of migrated from {agent.node} to {to}"
        raise Fault("migration_restarted", ": ".join([cause, *why[:1]]), remedy)
    return f"{seconds:.0f} s, {after.expect(records)}"


def tour(nodes: Sequence[str], home: str) -> list[str]:
    """Return the nodes in the order of a round trip from `home`. Pure."""
    at = nodes.index(home) + 1 if home in nodes else 0
    return [*nodes[at:], *nodes[:at]]


def broken_paths(earlier: Sequence[Object]) -> set[tuple[str, ...]]:
    """Return the pairs of nodes between which a check has failed. Pure."""
    return {tuple(path) for one in failures(earlier, "ports", "packets") for path in one["paths"]}


def try_path(guests: Guests, agent: Agent, to: str, earlier: Sequence[Object]) -> Object:
    """Return the result of one migration. None is tried on a path that is known to be broken."""
    subject = f"{agent.node} to {to}"
    if (agent.node, to) in broken_paths(earlier):
        return skipped("migration", subject, "path_broken", "A check of this path has failed.")
    if why := failing_moves({agent.name: (agent.node, to)}).get(agent.name):
        remedy = "VMs that must migrate between these nodes need a vm_cpu_model that both have."
        return record("migration", subject, WARNING, "cpu_differs", why, remedy=remedy)
    try:
        return held("migration", subject, move_guest(guests, agent, to))
    except ResourceError as error:
        return from_error("migration", subject, error)


def within_pairs(guests: Guests, earlier: Sequence[Object]) -> Iterator[Object]:
    """Migrate the guest of each node to the second node of its pair."""
    plan = guests.plan
    for node in plan["nodes"]:
        place = Place(node_guest(plan, node), node)
        disk = guests.disk(place.name)
        if not (others := [other for other in tour(reach(plan, disk), node) if other != node] if disk else []):
            yield skipped("migration", node, "one_node", "No other node can take its guest.")
            continue
        guests.prepare([place])
        guests.start([place])
        yield try_path(guests, guests.agent(place.name), others[0], earlier)
        guests.remove([place.name])


def check_migration(guests: Guests, earlier: Sequence[Object]) -> Iterator[Object]:
    """Yield the result of each migration."""
    disk = guests.disk(guests.main)
    nodes = reach(guests.plan, disk) if disk else guests.plan["nodes"]
    if len(nodes) < 2:
        yield skipped("migration", "", "one_node", "Fewer than two nodes can take a guest.")
    elif disk and disk["pair"]:
        yield from within_pairs(guests, earlier)
    else:
        for to in tour(nodes, guests.main_agent().node):
            if (agent := guests.agent(guests.main)).node != to:
                yield try_path(guests, agent, to, earlier)
