# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Migrates the main guest once around the nodes, so that each sends and receives it.

Private to the collection.
"""

from __future__ import annotations

import time
from collections.abc import Iterator, Sequence

from ansible_collections.cairn.hci.plugins.module_utils.libvirt.cpu import failing_moves
from ansible_collections.cairn.hci.plugins.module_utils.pacemaker import cli, moves, progress, underway
from ansible_collections.cairn.hci.plugins.module_utils.pacemaker.migration import Migrations
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object, ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.selftest.agent import Agent
from ansible_collections.cairn.hci.plugins.module_utils.selftest.apply import apply
from ansible_collections.cairn.hci.plugins.module_utils.selftest.guests import Guests
from ansible_collections.cairn.hci.plugins.module_utils.selftest.results import (
    WARNING,
    Fault,
    failures,
    from_error,
    held,
    record,
    skipped,
)

# Seconds that Pacemaker may be busy.
PATIENCE = 420


def place_now(name: str) -> str | None:
    """Return the node that runs a guest, or `stopped`; None while that changes."""
    vm = moves.vms(cli.resources(cli.monitor())).get(name)
    return progress.place_of(vm) if vm else None


def failures_of(name: str | None, since: float) -> list[str]:
    """Return what has failed in Pacemaker for a guest, or for all VMs."""
    found = progress.failed(cli.query(), int(since))
    return list(dict.fromkeys(progress.sentence(vm, one) for vm, one in found if name in (None, vm)))


def move_guest(guests: Guests, agent: Agent, to: str) -> str:
    """Migrate a guest as vm/migrate.yml does, and return the figure. Raise Fault unless it went on running."""
    name, boot, records = agent.name, agent.boot_id(), agent.records()
    begin = time.time()
    apply(Migrations, [{"name": name, "to": to, "state": "present"}])
    try:
        problems = underway.await_migrations(begin, PATIENCE, vms=[name])
    finally:
        apply(Migrations, [{"name": name, "to": None, "state": "absent"}])
    seconds = time.time() - begin
    remedy = f"Allow TCP 49152 to 49215 from {agent.node} to {to}, and see 'journalctl -u libvirtd' on both."
    if place_now(name) == agent.node and agent.boot_id() == boot:
        raise Fault("migration_failed", problems[0] if problems else f"The guest has not left {agent.node}.", remedy)
    why = failures_of(name, begin)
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


def check_migration(guests: Guests, earlier: Sequence[Object]) -> Iterator[Object]:
    """Yield the result of each migration. None is tried on a path that is known to be broken."""
    broken, nodes = broken_paths(earlier), guests.plan["nodes"]
    if len(nodes) < 2:
        yield skipped("migration", "", "one_node", "Fewer than two nodes can take a guest.")
        return
    for to in tour(nodes, guests.main_agent().node):
        agent = guests.agent(guests.main)
        subject = f"{agent.node} to {to}"
        if to == agent.node:
            continue
        if (agent.node, to) in broken:
            yield skipped("migration", subject, "path_broken", "A check of this path has failed.")
        elif why := failing_moves({agent.name: (agent.node, to)}).get(agent.name):
            remedy = "VMs that must migrate between these nodes need a vm_cpu_model that both have."
            yield record("migration", subject, WARNING, "cpu_differs", why, remedy=remedy)
        else:
            try:
                yield held("migration", subject, move_guest(guests, agent, to))
            except ResourceError as error:
                yield from_error("migration", subject, error)
