# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The commands that only look. Each shows what it finds out within seconds, and says who has not answered.

Private to the collection. It runs on the nodes without Ansible.
"""

from __future__ import annotations

import os
import time
from argparse import Namespace
from collections.abc import Callable, Iterable, Mapping
from concurrent.futures import Future
from contextlib import closing
from dataclasses import asdict
from functools import partial
from threading import Thread
from typing import Any

from ...base.resource import Object, ResourceError, warn
from ...base.units import human, natural
from ...cluster.ha.state import ManagedVm, is_installed, vms_in
from ...cluster.health import pacemaker as rules
from ...cluster.health.pools import pool_cells, pool_problems, seen_pools
from ...cluster.health.work import work_problems
from ...cluster.operations import claims
from ...cluster.operations.labels import NONE
from ...cluster.pacemaker import sleep
from ...cluster.state.health import interrupted_work
from ...cluster.state.pacemaker import state
from ...cluster.state.pools import rooms
from ...cluster.state.store import reader
from ...engines.libvirt.arrival import is_arriving
from ...engines.libvirt.connection import connect, explained, unless_gone
from ...engines.libvirt.migration_progress import progress_line
from ...engines.libvirt.state import state_of
from ...engines.node.members import members
from ...engines.store.opener import open_store
from ...verbs.verb import REFUSED, Answer
from . import selection
from .common import context, table

# For one connection, and for all answers of one round.
CONNECT_SECONDS = 5
ANSWER_SECONDS = 12.0
NO_QUORUM = (
    "{} has no quorum in Pacemaker, so it may not know what the others do, and can start, stop or move no VM. Bring "
    "back the missing nodes, or ask one of the majority; see 'corosync-quorumtool'."
)


def gather(questions: Mapping[str, Callable[[], object]], problems: list[str]) -> dict[str, Any]:
    """Ask all at once, and return the answers that come in time. For each of the others, add to `problems`."""
    futures: dict[str, Future[object]] = {name: Future() for name in questions}

    def ask(name: str) -> None:
        try:
            futures[name].set_result(questions[name]())
        except Exception as error:  # Whatever a broken part answers, the others are still worth showing.
            futures[name].set_exception(error)

    for name in questions:
        Thread(target=ask, args=(name,), daemon=True).start()
    found, deadline = {}, time.monotonic() + ANSWER_SECONDS
    for name, future in futures.items():
        try:
            if error := future.exception(max(deadline - time.monotonic(), 0)):
                problems.append(f"{name}: {error}")
            else:
                found[name] = future.result()
        except TimeoutError:
            problems.append(f"{name}: no answer within {ANSWER_SECONDS:g} s.")
    return found


def uri_of(node: str) -> str:
    """Return the address of a node's libvirt."""
    return "qemu:///system" if node == os.uname().nodename else f"qemu+tls://{node}/system"


def domains_of(node: str) -> list[Object]:
    """Return the domains of a node, without the copies that migrations are filling."""
    found = []
    with closing(connect(uri_of(node), CONNECT_SECONDS)) as connection, explained(f"domains of {node}"):
        for domain in connection.listAllDomains():
            with unless_gone():
                one = state_of(domain)
                if not (one.power == "paused" and is_arriving(domain)):
                    word = one.power if one.power in ("paused", "stopped") else "running"
                    found.append(
                        {"name": one.name, "state": word, "node": node, "vcpus": one.vcpus, "memory": one.memory}
                    )
    return found


def tasks() -> list[Object]:
    """Return the operations that have VMs, or wait for them."""
    with open_store(CONNECT_SECONDS) as store:
        return [asdict(one) for one in claims.under_way(store)] if store else []


class Picture:
    """The cluster as this node sees it. `ha` is empty without an answer from Pacemaker."""

    def __init__(self, **more: Callable[[], object]) -> None:
        """Ask Pacemaker and `more`, and then the libvirt of each node that may be up."""
        self.problems: list[str] = []
        self.answers = gather(({"Pacemaker": state} if is_installed() else {}) | more, self.problems)
        self.ha: Object = self.answers.get("Pacemaker", {})
        if self.ha and not self.ha["quorum"]:
            self.problems.append(NO_QUORUM.format(os.uname().nodename))
        if not self.ha.get("vms_known", True):
            self.problems.append("The store does not answer, so VMs that are off are missing, and none can start.")
        self.names = sorted({*members().nodes, *self.ha.get("nodes", ())}, key=natural)
        self.known: Object = self.ha["nodes"] if self.ha.get("quorum") else {}
        asked = [name for name in self.names if self.known.get(name, {}).get("online", True)]
        self.domains: dict[str, list[Object]] = gather({one: partial(domains_of, one) for one in asked}, self.problems)

    def managed(self, name: str, vm: ManagedVm) -> Object:
        """Describe a highly available VM that no libvirt has shown."""
        if vm.turning:
            word = vm.turning
        elif vm.node or not self.ha["quorum"]:
            word = "unknown"
        else:
            word = "failed" if vm.is_wanted else "stopped"
        return {"name": name, "state": word, "node": vm.node, "vcpus": None, "memory": None}

    def vms(self) -> list[Object]:
        """Return all VMs. One that runs on several nodes is there several times."""
        domains = [one for own in self.domains.values() for one in own]
        found = [one for one in domains if one["state"] != "stopped"]
        running, managed = {one["name"] for one in found}, vms_in(self.ha)
        found += [self.managed(name, vm) for name, vm in managed.items() if name not in running]
        found += [one for one in domains if one["name"] not in running and one["name"] not in managed]
        copying = {name for name, one in self.ha.get("migrations", {}).items() if one["state"] == "copying"}
        found = [one | {"state": "migrating"} if one["name"] in copying else one for one in found]
        return sorted(found, key=lambda one: natural(one["name"]))

    def node_state(self, name: str) -> str:
        """Return a node's state in one word."""
        if name not in self.known:
            return "answers" if name in self.domains else "unknown"
        if self.ha["sleepers"].get(name, {}).get("stage") in sleep.OUT:
            return "asleep"
        if self.known[name].get("standby") or self.known[name].get("online"):
            return "drained" if self.known[name].get("standby") else "online"
        return "lost"

    def nodes(self) -> list[Object]:
        """Return all nodes, with the VMs that run there."""
        vms = [one for one in self.vms() if one["state"] != "stopped"]
        return [
            {"name": name, "state": self.node_state(name), "vms": [one["name"] for one in vms if one["node"] == name]}
            for name in self.names
        ]

    def troubles(self) -> list[str]:
        """Return what needs somebody, as far as that shows without the inventory."""
        if not self.known:
            return self.problems
        expected = [name for name in self.known if self.node_state(name) == "lost"]
        found = [
            *rules.maintenance_problems(self.ha),
            *rules.member_problems(expected, self.known),
            *rules.level_problems(self.ha),
            *rules.service_problems(self.ha),
            *rules.migration_problems(self.ha),
        ]
        failed = [one["name"] for one in self.vms() if one["state"] == "failed"]
        off = self.ha["off"]
        return [
            *self.problems,
            *(one.text for one in found),
            *self.ha["stuck"],
            *(rules.not_started(vm, off[vm]).text for vm in failed if vm in off),
        ]


def warned(**more: Callable[[], object]) -> Picture:
    """Return the picture for a list, and warn of what is missing in it."""
    picture = Picture(**more)
    for text in picture.problems:
        warn(text)
    return picture


def node_lines(nodes: list[Object]) -> list[str]:
    """Return the table of nodes."""
    return table("Node,State,VMs", ((one["name"], one["state"], len(one["vms"])) for one in nodes))


def moment(at: float) -> str:
    """Write a time, with its date unless that is today."""
    then = time.localtime(at)
    return time.strftime("%H:%M:%S" if then[:3] == time.localtime()[:3] else "%Y-%m-%d %H:%M", then)


def task_lines(found: list[Object]) -> list[str]:
    """Return the table of tasks, with a row for each of their VMs."""
    rows = [
        (vm, operation, one["by"], one["node"], moment(one["since"]), word)
        for one in found
        for word in [f"waits for {one['waits']}" if one["waits"] else "running"]
        for vm, operation in sorted(one["vms"].items())
    ]
    return table("VM,Task,Who,Node,Since,State", rows)


def check_names(kind: str, names: Iterable[str], known: list[Object]) -> None:
    """Raise ResourceError for a filter with an unknown name, because its empty list would look like an answer."""
    if unknown := sorted(set(names) - {one["name"] for one in known}):
        raise ResourceError(f"There is no {kind} {', '.join(unknown)}; see 'cairn {kind.lower()} list'.", code=REFUSED)


def list_vms(given: Namespace) -> Answer:
    """List the VMs."""
    picture = warned(Tags=selection.labels)
    if given.node is not None:
        check_names("node", [given.node], picture.nodes())
    vms = [one for one in picture.vms() if given.node in (None, one["node"]) and given.state in (None, one["state"])]
    labels = picture.answers.get("Tags", {})
    vms = [one | labels.get(one["name"], NONE) for one in vms if given.vms is None or one["name"] in given.vms]
    sizes = [(vm["name"], vm["state"], vm["node"], vm["vcpus"], vm["memory"] and human(vm["memory"])) for vm in vms]
    rows = [(*row, " ".join(vm["groups"]), " ".join(vm["tags"])) for row, vm in zip(sizes, vms, strict=True)]
    return Answer(vms, table("VM,State,Node,CPUs,Memory,Groups,Tags", rows))


def list_nodes(_given: Namespace) -> Answer:
    """List all nodes."""
    nodes = warned().nodes()
    return Answer(nodes, node_lines(nodes))


def list_tasks(given: Namespace) -> Answer:
    """List what works on VMs now, and what waits for that."""
    found = [one for one in tasks() if given.vm in (None, *one["vms"])]
    if given.vm is not None and not found:
        check_names("VM", [given.vm], warned().vms())
    return Answer(found, task_lines(found))


def status(_given: Namespace) -> Answer:
    """Show the cluster, and what needs somebody."""
    store = reader()
    ask = {store.name: lambda: store.summary(context().options(timeout=CONNECT_SECONDS))}
    picture = Picture(**ask, Tasks=tasks, Pools=rooms, Work=interrupted_work)
    storage = picture.answers.get(store.name, {"health": "unknown", "checks": []})
    doing = picture.answers.get("Tasks", [])
    vms, nodes, moving = picture.vms(), picture.nodes(), picture.ha.get("migrations", {})
    problems = [*picture.troubles(), *(store.prefix + one for one in storage["checks"])]
    problems += [one.text for one in work_problems(picture.answers.get("Work", [])) if one.fails]
    pools = seen_pools({os.uname().nodename: picture.answers.get("Pools", {})})
    problems += [one.text for one in pool_problems(pools)]
    running = sum(one["state"] in ("running", "migrating") for one in vms)
    parts = [
        problems or ["Everything runs." if running == len(vms) else "Not all VMs run; see 'cairn vm list'."],
        [f"VMs      {running} of {len(vms)} run", f"Storage  {storage['health']}"],
        node_lines(nodes),
        table("Pool,Kind,Node,Size,Free", map(pool_cells, pools)) if pools else [],
        [progress_line(vm, one) for vm, one in sorted(moving.items())],
        task_lines(doing) if doing else [],
    ]
    data = {"problems": problems, "quorum": picture.ha.get("quorum"), "storage": storage["health"], "nodes": nodes}
    lines = [line for part in parts if part for line in ("", *part)]
    data["pools"] = [asdict(one) for one in pools]
    return Answer(data | {"vms": vms, "migrations": moving, "tasks": doing}, lines[1:])


def node_of(name: str) -> str:
    """Return the node that runs a VM. Raise ResourceError if none that answers does."""
    picture = Picture()
    found = [one for one in picture.vms() if one["name"] == name]
    if nodes := [one["node"] for one in found if one["state"] in ("running", "paused", "migrating")]:
        return str(nodes[0])
    what = f"{name} is {found[0]['state']}, so it has no console." if found else f"No node that answers has {name}."
    raise ResourceError("\n".join([what, *picture.problems]), code=REFUSED)
