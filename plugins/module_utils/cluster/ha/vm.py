# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The VMs that the cluster manages, as a resource.

The registry has the definition of a VM, each node's libvirt knows which domains run there, and the table has the
record that keeps the VM running. No node has its own definition, which could be out of date. If the nodes' processors
differ, the registry also has the CPU that VMs get when they start on each.

Private to the collection.
"""

from __future__ import annotations

import os
import time
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import Any, TypeAlias
from xml.etree import ElementTree as ET

from ...base.resource import Change, Object, ResourceError, warn
from ...engines.libvirt.arrival import is_arriving
from ...engines.libvirt.connection import connect_to, explained, unless_gone
from ...engines.libvirt.cpu import (
    OTHER_RELEASE,
    PASSED_THROUGH,
    Processor,
    alike,
    closed_by_release,
    closed_to,
    follows_nodes,
    guest_cpus,
    model_names,
)
from ...engines.libvirt.load import NodeLoad, measure_load
from ...engines.libvirt.options import DEFAULTS, new_uuid
from ...engines.libvirt.power import Guest
from ...engines.libvirt.running import Domain
from ...engines.libvirt.spec import SHUTDOWN_TIMEOUT
from ...engines.libvirt.to_xml import domain_xml, edit
from ...engines.store import opener
from ...engines.store.opener import open_store
from ..balance.placement import ChosenNode
from ..operations import stamps
from ..operations import work as notes
from ..operations.claiming import ONLY, WISH, ClaimsChanged
from ..pacemaker import cli
from ..vms import registry
from ..vms.domain import Domains
from . import new_vms, orders, outcome, rules, stored
from .members import Members, read_members
from .placer import obstacle
from .room import needed_by
from .settling import settle
from .table import Record, Table, Terms, differing
from .view import read_table

Work: TypeAlias = "tuple[Object | None, Object, list[Change]]"
COMMON: Object = {
    "pool": {"type": "str", "default": "vms"},
    "members": {"type": "list", "elements": "str", "required": True},
}
# Changes that don't concern the running domain itself.
AROUND = {"resource", "definitions", "power", "node_cpus"}
# Names in a warning; the result has all of them.
SHOWN = 10
NOT_YET = "{} can't move to {} until the next start, because of CPU features that are missing there."
NEVER = "{} can't run on {}, which can't provide the CPU model; remove vm_cpu_model, or set vm_nodes."
# Seconds that a node may take in addition to a guest's shutdown timeout.
PATIENCE = 180.0
# Seconds for which the load is measured before new VMs are placed.
MEASURE = 0.2


class RunningDomain(Domain):
    """A domain that runs without a definition on its node; its configuration is in the registry."""

    def __init__(self, domain: Any, text: str) -> None:
        """Take libvirt's domain and its XML in the registry."""
        super().__init__(domain)
        self.text = text

    def xml(self, *, inactive: bool) -> ET.Element:
        """Return the configuration or the running domain, as a tree."""
        return ET.fromstring(self.text) if inactive else super().xml(inactive=False)


@dataclass
class Places:
    """Running domains, and domains with a definition on a node, both by name and node."""

    running: dict[str, dict[str, Any]] = field(default_factory=dict)
    defined: dict[str, dict[str, Any]] = field(default_factory=dict)


def declared(vm: Record) -> Object:
    """Return the part of a record that this module writes."""
    found = {"wanted": vm.wanted, "pin": vm.pin, "pair": bool(vm.pair), "closed": vm.closed} | differing(vm.terms)
    return {key: list(value) if isinstance(value, tuple) else value for key, value in found.items() if value}


def barred(closed: dict[str, list[str]], sentence: str) -> Iterator[str]:
    """Yield the sentence for each group of VMs that can't move to the same nodes."""
    groups: dict[str, list[str]] = {}
    for name, nodes in sorted(closed.items()):
        groups.setdefault(" or ".join(nodes), []).append(name)
    for where, names in groups.items():
        shown = ", ".join(names[:SHOWN]) + (f" and {len(names) - SHOWN} more" if len(names) > SHOWN else "")
        if where:
            yield sentence.format(shown, where)


class Vms(Domains):
    """VMs, read with one operation on the registry, one on the table, and one listing per node."""

    plural = "vms"
    needs_store = True

    def __init__(self, params: Object) -> None:
        """Keep the options."""
        super().__init__(params)
        self.stores = opener.connection(params)
        self.remote: dict[str, Any] = {}
        self.texts: dict[str, str] = {}
        self.found: dict[str, Object] = {}
        self.places = Places()
        self.table = Table()
        self.members = Members({}, {})
        # Nodes of the cluster without a connection.
        self.away: set[str] = set()
        # The CPU that VMs get on each node, as the registry has it.
        self.node_cpus: dict[str, str] = {}
        # The nodes to which each running VM can't move, and those of them that can take it after its next start.
        self.closed: dict[str, set[str]] = {}
        self.closed_now: dict[str, list[str]] = {}
        # The nodes that may run a VM, but lack the CPU model that was chosen for it.
        self.lacking: dict[str, list[str]] = {}
        # The nodes to which each running VM can't move because of their release.
        self.other_release: dict[str, list[str]] = {}
        # The new VMs that this task starts, each with the node that the planner chose.
        self.placed: dict[str, ChosenNode | None] = {}
        self.since = time.time()
        # The nodes that are out of service.
        self.resting: set[str] = set()
        # The VMs that are listed, but belong to other tasks.
        self.others: set[str] = set()

    def open(self) -> None:
        """Connect to the store, to Pacemaker, and to the libvirt of every node that is online in the cluster."""
        self.stores.open()
        super().open()
        cli.wait_ready(PATIENCE)
        self.members = read_members()
        online = self.members.nodes
        others = [
            name
            for name in self.params["members"]
            if name != os.uname().nodename and online.get(name, {}).get("online")
        ]
        self.resting = {name for name in others if online[name].get("standby") or online[name].get("shutdown")}
        self.remote = {os.uname().nodename: self.connection} | self.of_nodes(others, connect_to)
        self.away = online.keys() - self.remote.keys()
        if (only := ONLY.get()) is not None:
            self.spared |= {item["name"] for item in self.wanted} - set(only)
        self.others = set(self.spared)

    def of_nodes(self, nodes: Iterable[str], ask: Callable[[str], Any]) -> dict[str, Any]:
        """Return the answers of nodes. One that is out of service may be rebooting, and needs to give none."""

        def attempt(node: str) -> dict[str, Any]:
            with suppress(*[ResourceError] if node in self.resting else []):
                return {node: ask(node)}
            return {}

        with ThreadPoolExecutor() as pool:
            return {node: answer for found in pool.map(attempt, nodes) for node, answer in found.items()}

    def reserve(self, unsettled: dict[str, list[Change]]) -> bool:
        """These are the cluster's VMs, whoever asks."""
        return ClaimsChanged.reserve(self, unsettled)

    def close(self) -> None:
        """Disconnect, and warn of VMs that can't move to all nodes yet."""
        for closed, text in ((self.closed_now, NOT_YET), (self.lacking, NEVER), (self.other_release, OTHER_RELEASE)):
            for sentence in barred(closed, text):
                warn(sentence)
        for connection in self.remote.values():
            if connection is not self.connection:
                connection.close()
        super().close()
        self.stores.close()

    # -- reading

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the VMs in the registry, and those that are still domains of one node."""
        with self.stores.store(self.params["pool"]) as store:
            self.texts, self.node_cpus = registry.read(store)
        self.table = read_table()
        self.places = self.find()
        self.uuids = {text.partition("<uuid>")[2].partition("<")[0] for text in self.texts.values()}
        self.uuids |= {domain.UUIDString() for there in self.places.defined.values() for domain in there.values()}
        # What is known about nodes that are offline stays.
        self.closed = {name: self.away.intersection(vm.closed) for name, vm in self.table.vms.items() if vm.closed}
        # If a VM should be absent, leave a domain of the same name on one node alone: the cluster does not manage it.
        own = [item for item in wanted or [] if item["name"] not in self.others]
        names = {item["name"]: item.get("state") != "absent" for item in own}
        found = {}
        for name, adopted in names.items():
            self.closed_now.pop(name, None)
            self.lacking.pop(name, None)
            self.other_release.pop(name, None)
            text = self.texts.get(name) or (self.definition(name) if adopted else None)
            if text is not None:
                found[name] = self.steady_entry(name, text)
        for node, connection in self.remote.items():
            self.add_sizes(
                connection, [on[node] for on in map(self.places.running.get, found) if on and node in on], wanted or []
            )
        self.found = {name: one for name, one in self.found.items() if name not in names} | found
        return found

    def find(self) -> Places:
        """Find the domains on all nodes."""
        lib, places = self.libvirt, Places()

        def listing(node: str) -> tuple[list[Any], list[Any]]:
            with explained(f"domains of {node}"):
                connection = self.remote[node]
                active = connection.listAllDomains(lib.VIR_CONNECT_LIST_DOMAINS_ACTIVE)
                return active, connection.listAllDomains(lib.VIR_CONNECT_LIST_DOMAINS_PERSISTENT)

        for node, (active, persistent) in self.of_nodes(self.remote, listing).items():
            for domain in active:
                places.running.setdefault(domain.name(), {})[node] = domain
            for domain in persistent:
                places.defined.setdefault(domain.name(), {})[node] = domain
        for there in places.running.values():
            # During a migration, both nodes have the domain.
            for node in [node for node, domain in there.items() if len(there) > 1 and self.arrives(domain)]:
                del there[node]
        return places

    def arrives(self, domain: Any) -> bool:
        """Whether a domain is the incoming half of a migration, or a half that has just ended."""
        found = []
        with explained(f"domain {domain.name()}"), unless_gone():
            found.append(is_arriving(domain))
        return all(found)

    def definition(self, name: str) -> str | None:
        """Return the XML of a VM that has been a domain of one node until now."""
        for domain in self.places.defined.get(name, {}).values():
            text: str = domain.XMLDesc(self.libvirt.VIR_DOMAIN_XML_INACTIVE | self.libvirt.VIR_DOMAIN_XML_SECURE)
            return text
        return None

    def steady_entry(self, name: str, text: str) -> Object:
        """Describe a VM that somebody else may have stopped or moved since it was found."""
        with suppress(ResourceError, self.libvirt.libvirtError):
            return self.whole_entry(name, text)
        self.places = self.find()
        return self.whole_entry(name, text)

    def whole_entry(self, name: str, text: str) -> Object:
        """Describe one VM: its configuration, and where and how it runs."""
        running = self.places.running.get(name, {})
        if len(running) > 1:
            raise ResourceError(
                f"{name} runs on {' and '.join(sorted(running))} at once; stop all but one with 'virsh destroy'."
            )
        node, domain = next(iter(running.items()), (None, None))
        with explained(f"domain {name}"):
            live = domain.XMLDesc() if domain else None
        entry = self.entry(text, live)
        power = "stopped" if domain is None else self.power_of(domain)
        if node and name in self.placed:
            entry |= {"placement": new_vms.explain_placement(name, node, self.placed[name])}
        return entry | {
            "power": power,
            "autostart": False,
            "node": node,
            "definitions": sorted(self.places.defined.get(name, {})),
            **(self.find_closed(entry, node, live) if node and live else {}),
        }

    def find_closed(self, entry: Object, home: str, live: str) -> Object:
        """Find the nodes to which a running VM can't move; return those that can take it after its next start."""
        name, cpus = entry["name"], self.wanted_cpus
        closed = closed_to(live, home, self.processors)
        self.closed[name] = closed | self.closed.get(name, set())
        self.other_release[name] = sorted(closed_by_release(live, home, self.processors))
        closed.difference_update(self.other_release[name])
        if closed and entry["cpu_model"] not in ("host-model", *PASSED_THROUGH):
            # Preflight can't ask a new node, which has no libvirt yet.
            self.lacking[name] = sorted(closed & (self.table.vms.get(name, Record()).allowed or closed))
        if not follows_nodes(entry["cpu_model"], entry["domain_type"]) or home not in cpus:
            return {}
        if later := sorted(node for node in closed if cpus.get(node) == cpus[home]):
            self.closed_now[name] = later
        return {"closed_nodes": later} if later else {}

    @cached_property
    def processors(self) -> dict[str, Processor]:
        """Return what the libvirt of each node can give to guests."""
        # Left to itself, libvirt answers for KVM even if /dev/kvm doesn't work.
        kind = "qemu" if self.host and self.host.domain_type == "qemu" else self.params["domain_type"]

        def ask(connection: Any) -> Processor:
            with explained("capabilities"):
                return Processor(connection, None if kind == "auto" else kind)

        found = self.of_nodes(self.remote, lambda node: ask(self.remote[node]))
        self.away |= self.remote.keys() - found.keys()
        return found

    @cached_property
    def wanted_cpus(self) -> dict[str, str]:
        """Return the CPU that VMs should get on each node. Nodes that are offline count with what they give now."""
        return guest_cpus(self.processors, {node: cpu for node, cpu in self.node_cpus.items() if node in self.away})

    def power_of(self, domain: Any) -> str:
        """Return the power state of a running domain."""
        return "paused" if domain.state()[0] == self.libvirt.VIR_DOMAIN_PAUSED else "running"

    # -- planning

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """Return the changes of the domain, of its record, and of definitions left on nodes."""
        changes = super().plan(current, wanted)
        if wanted["state"] == "absent":
            return changes
        before = self.table.vms.get(wanted["name"])
        after = self.record(self.items[wanted["name"]], before)
        if before is None and after.node and not self.table.node(after.node).up:
            raise ResourceError(
                f"{wanted['name']} runs on {after.node}, which is drained; shut it down, or end the drain."
            )
        if before is None or declared(before) != declared(after):
            changes.append(Change("resource", before and declared(before), declared(after)))
        if current and current["definitions"]:
            changes.append(Change("definitions", current["definitions"], []))
        # They concern all VMs, but are reported only for one.
        if self.wanted_cpus != self.node_cpus and wanted["name"] == self.first():
            changes.append(Change("node_cpus", model_names(self.node_cpus), model_names(self.wanted_cpus)))
        return changes

    def first(self) -> str:
        """Return the first VM that should exist, and may change."""
        return next(
            str(one["name"]) for one in self.wanted if one["state"] != "absent" and one["name"] not in self.spared
        )

    @cached_property
    def items(self) -> dict[str, Object]:
        """The options of each VM, as they were given."""
        return {item["name"]: item for item in self.wanted}

    def record(self, item: Object, before: Record | None) -> Record:
        """Return the record that a VM should have. Options that are not set keep their present values."""
        name = item["name"]
        now = DEFAULTS | {"power": "stopped", "uuid": new_uuid(name, self.uuids)} | self.found.get(name, {})
        spec = item | {
            field: now[field] for field in ("memory", "vcpus", "disks", "uuid", "tpm") if item[field] is None
        }
        terms = Terms(
            needed_by(spec).memory,
            spec["vcpus"],
            nodes=None if spec["nodes"] is None else tuple(sorted(spec["nodes"])),
            prefer=tuple(spec["prefer"]),
            shutdown_timeout=SHUTDOWN_TIMEOUT if spec.get("shutdown_timeout") is None else spec["shutdown_timeout"],
            tpm=spec["uuid"] if spec["tpm"] else "",
            apart=tuple(sorted(set(spec["apart"]))),
            together=tuple(sorted(set(spec["together"]))),
            start_after=tuple(sorted(set(spec["start_after"]))),
            **{
                field: spec[field] for field in ("priority", "apart_by", "affinity_strict", "balance", "guest_shutdown")
            },
        )
        # A domain that runs already, as after a move from another cluster, is adopted on its node.
        node = next(iter(self.places.running.get(name, ())), "")
        vm = before or Record(wanted=bool(node), node=node)
        wanted = item["power"] != "stopped" if item["power"] else vm.wanted
        return vm._replace(
            terms=terms,
            wanted=wanted,
            # The disks of a running VM are where it runs, even if it has migrated since the plan was made.
            pin=(node or item["disks_on"]) if item.get("disks_on") else "",
            # The pair may have changed since then, and copies.py keeps the record up to date.
            pair=(vm.pair or tuple(item["pair"])) if item.get("pair") else (),
            stale=vm.stale if item.get("pair") else "",
            closed=tuple(sorted(self.closed.get(name, ()))) if wanted else (),
        )

    # -- acting

    def apply_all(self, work: list[Work]) -> None:
        """Change definitions first, then running domains, then the records, by which the nodes start and stop VMs."""
        gone = [wanted["name"] for _current, wanted, changes in work if any(c.action == "remove" for c in changes)]
        kept = [one for one in work if one[1]["name"] not in gone]
        cpus = {registry.CPU + node: cpu for node, cpu in self.wanted_cpus.items()}
        old = [registry.CPU + node for node in self.node_cpus.keys() - self.wanted_cpus.keys()]
        self.register(self.compose(kept) | cpus, old)
        for _current, wanted, changes in kept:
            self.change_live(wanted, changes)
        names = [wanted["name"] for _current, wanted, _changes in kept]
        restarts = {w["name"] for _c, w, changes in kept if any(c.action == "restart" for c in changes)}
        running = {
            w["name"]: w["power"] != "stopped" for _c, w, changes in kept if w.get("power") and self.moves(changes)
        }
        removals = [notes.Note(name, notes.Job.REMOVE, notes.Hold.OPERATIONS) for name in gone]
        self.note(notes.begin, removals)
        if off := dict.fromkeys(restarts | set(gone), False):
            self.tell(names, running | off)
            self.wait_for(off)
            running |= {name: running.get(name, True) for name in restarts}
            # That took long enough for somebody to change it.
            for name in self.left_off([name for name in running if running[name]]):
                del running[name]
            self.remove_records(gone)
            orders.switch({name: running[name] for name in restarts & running.keys()})
        else:
            self.tell(names, running)
        self.note(notes.end, removals)
        self.wait_for(running)
        self.finish([wanted for _current, wanted, _changes in kept])

    def remove_records(self, names: list[str]) -> None:
        """Forget VMs that are off."""

        def change(table: Table) -> None:
            for name in table.vms.keys() & names:
                if table.vms.pop(name).node:
                    raise ResourceError(f"{name} is not removed, because it has been started meanwhile; try again.")

        if names:
            stored.order(change)
            self.register({}, names)

    def register(self, put: dict[str, str], remove: list[str]) -> None:
        """Write and remove entries of the registry."""
        with self.stores.store(self.params["pool"]) as store:
            registry.write_definitions(store, put, remove)

    def note(self, write: Callable[..., None], given: list[notes.Note]) -> None:
        """Begin or end notes."""
        if given:
            with self.stores.store(self.params["pool"]) as store:
                write(store, *given)

    def left_off(self, names: Collection[str]) -> set[str]:
        """Return the VMs that somebody has switched off since this began."""
        with open_store() as store:
            wish = replace(WISH.get() or stamps.Wish(), as_of=self.since)
            return set(stamps.switched_off(store, wish, names)) if store else set()

    def finish(self, kept: list[Object]) -> None:
        """Do what needs the VMs to run."""
        self.pause_all(kept)
        if not alike(self.processors):
            # Where a VM can't move depends on where it has started.
            self.read(self.wanted)
            self.tell([wanted["name"] for wanted in kept], {})

    def measure(self) -> Mapping[str, NodeLoad]:
        """Return the load of the nodes that can take new VMs."""
        nodes = [name for name in self.remote if not obstacle(self.table, self.members, name)]
        try:
            return measure_load(nodes, MEASURE)
        except ResourceError as error:
            warn(f"The new VMs are placed by free memory, because the load is unknown: {error}")
            return {}

    @staticmethod
    def moves(changes: list[Change]) -> bool:
        """Whether a plan starts or stops something."""
        return any(change.field in {"power", "resource"} or change.action == "restart" for change in changes)

    def compose(self, work: list[Work]) -> dict[str, str]:
        """Return the changed definitions, as libvirt completes them."""
        found = {}
        for current, wanted, changes in work:
            name = wanted["name"]
            with explained(f"domain {name}"):
                if current is None:
                    # The oldest libvirt chooses the version of the machine type, so that all nodes know it.
                    oldest = min(self.processors.values(), key=lambda one: one.version)
                    found[name] = self.completed(domain_xml(wanted, self.host_or_fail()), oldest.connection)
                elif self.configures(changes) or name not in self.texts:
                    root = ET.fromstring(self.texts.get(name) or self.definition(name) or "")
                    edit(root, wanted)
                    found[name] = self.completed(root, self.connection)
        self.texts |= found
        return found

    def completed(self, root: ET.Element, connection: Any) -> str:
        """Return a definition with the addresses and versions that libvirt fills in, leaving nothing on its node."""
        lib = self.libvirt
        domain = connection.defineXML(ET.tostring(root, "unicode"))
        text: str = domain.XMLDesc(lib.VIR_DOMAIN_XML_INACTIVE | lib.VIR_DOMAIN_XML_SECURE)
        self.forget(domain)
        return text

    def forget(self, domain: Any) -> None:
        """Remove a node's definition of a VM, if any; a running VM continues, and disks, NVRAM and TPM are kept."""
        lib = self.libvirt
        if not domain.isPersistent():
            return
        flags = lib.VIR_DOMAIN_UNDEFINE_KEEP_NVRAM | lib.VIR_DOMAIN_UNDEFINE_SNAPSHOTS_METADATA
        if "<tpm " in domain.XMLDesc(lib.VIR_DOMAIN_XML_INACTIVE):
            flags |= lib.VIR_DOMAIN_UNDEFINE_KEEP_TPM
        domain.undefineFlags(flags | lib.VIR_DOMAIN_UNDEFINE_MANAGED_SAVE)

    def change_live(self, wanted: Object, changes: list[Change]) -> None:
        """Change a running VM at once where possible, and remove its definition from its node."""
        name = wanted["name"]
        with explained(f"domain {name}"):
            for domain in self.places.defined.get(name, {}).values():
                self.forget(domain)
            for domain in self.places.running.get(name, {}).values():
                if wanted.get("power") != "stopped" and not any(change.action == "restart" for change in changes):
                    own = [change for change in changes if change.field not in AROUND]
                    RunningDomain(domain, self.texts[name]).change(own, self.live[name])

    def tell(self, names: list[str], running: dict[str, bool]) -> None:
        """Write the records of some VMs, and start or stop some, in one step. The power of all others stays."""
        new = {name for name in names if running.get(name) and name not in self.found}
        loads, members = self.measure() if new else {}, read_members()

        def change(table: Table) -> None:
            for name in names:
                before = table.vms.get(name)
                after = self.record(self.items[name] | {"power": None}, before)
                if before is None or before.terms != after.terms:
                    after = after._replace(stayed=None, turn=after.turn or table.revision + 1)
                table.vms[name] = after
            for name in running.keys() & table.vms.keys():
                rules.want(table, name, running=running[name])
                table.set(name, closed=table.vms[name].closed if running[name] else ())
            if loads:
                chosen = new_vms.place_new(table, members, loads, new.intersection(table.waiting()))
                self.placed = {name: chosen.get(name) for name in new}
                for name, one in chosen.items():
                    table.set(name, hint=one.node)
            settle(table, members, time.time())

        stored.order(change)

    def wait_for(self, running: dict[str, bool]) -> None:
        """Wait until VMs are running or off."""
        timeouts = (self.table.vms[name].terms.shutdown_timeout for name in running.keys() & self.table.vms.keys())
        longest = max([SHUTDOWN_TIMEOUT, *timeouts, *(item.get("shutdown_timeout") or 0 for item in self.wanted)])
        outcome.await_powers(running, longest + PATIENCE)

    def pause_all(self, listed: list[Object]) -> None:
        """Pause or resume those of these VMs that run by now."""
        self.places = self.find()
        for wanted in listed:
            self.pause(wanted)

    def pause(self, wanted: Object) -> None:
        """Pause or resume a VM."""
        if wanted.get("power") not in {"paused", "running"}:
            return
        for domain in self.places.running.get(wanted["name"], {}).values():
            with explained(f"domain {wanted['name']}"):
                if (self.power_of(domain) == "paused") != (wanted["power"] == "paused") and not self.arrives(domain):
                    Guest(domain).hold(paused=wanted["power"] == "paused")
