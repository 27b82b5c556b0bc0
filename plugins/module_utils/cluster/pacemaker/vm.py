# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The VMs that the cluster manages, as a resource.

The registry has the definition of a VM, each node's libvirt knows which domains run there, and Pacemaker's CIB has the
resource that keeps the VM running. No node has its own definition, which could be out of date. If the nodes' processors
differ, the registry also has the CPU that VMs get when they start on each.

Private to the collection.
"""

from __future__ import annotations

import copy
import os
import time
from collections.abc import Callable, Collection, Container, Iterable, Iterator, Mapping
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import cached_property
from types import MappingProxyType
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
from ...engines.libvirt.load import measure_load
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
from ..vms import registry
from ..vms.domain import Domains
from . import cib_owners, cli, moves, outcome, placement, waves
from .cib import Wanted, merge, resource_id, vm_of
from .cib_migrations import keep_overrides
from .cib_owners import our_elements
from .cib_vms import constraints_with, fill_in, vm_elements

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
# Seconds that Pacemaker may take in addition to a guest's shutdown timeout.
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


def powers(cib: ET.Element) -> dict[str, str]:
    """Return the power state that Pacemaker should keep for each VM; one that failed still counts as running."""
    roles = {
        vm_of(one.get("id", "")) or "": one.find("meta_attributes/nvpair[@name='target-role']")
        for one in cib.iterfind("configuration/resources/primitive")
    }
    return {
        name: "stopped" if role.get("value") == "Stopped" else "running"
        for name, role in roles.items()
        if role is not None
    }


def switched_off(element: ET.Element) -> ET.Element:
    """Return a copy of a resource that should be stopped."""
    found = copy.deepcopy(element)
    for pair in found.iterfind("meta_attributes/nvpair[@name='target-role']"):
        pair.set("value", "Stopped")
    return found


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
    """VMs, read with one operation on the registry, one query of the CIB and one listing per node."""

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
        self.cib = ET.Element("cib")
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
        # Earlier failures don't count: they have been fixed since, or will expire.
        self.since = time.time()
        # The VMs that are only listed for their constraints, and the nodes that are out of service.
        self.context: set[str] = set()
        self.resting: set[str] = set()
        # The VMs that change, and the power that some of them get. All others keep what the CIB says.
        self.touched: set[str] = set()
        self.turned: dict[str, str] = {}

    def open(self) -> None:
        """Connect to the store, to Pacemaker, and to the libvirt of every node that is online in the cluster."""
        self.stores.open()
        super().open()
        cli.wait_ready(PATIENCE)
        online = cli.nodes(cli.monitor())
        others = [
            name
            for name in self.params["members"]
            if name != os.uname().nodename and online.get(name, {}).get("online")
        ]
        self.resting = {name for name in others if online[name].get("standby") or online[name].get("shutdown")}
        self.remote = {os.uname().nodename: self.connection} | self.of_nodes(others, connect_to)
        self.away = online.keys() - self.remote.keys()
        only = ONLY.get()
        self.context = set() if only is None else {item["name"] for item in self.wanted} - set(only)
        self.context.update(self.params.get("context", ()))
        self.spared |= self.context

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

    def neighbours(self, vms: set[str]) -> set[str]:
        """Return the VMs that share a constraint with these, or will."""
        about = cib_owners.concerned(our_elements(self.cib), self.elements(self.cib))
        return {one for names in about.values() if not vms.isdisjoint(names) for one in names} - vms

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
        self.cib = cli.configuration()
        vars(self).pop("compared", None)
        self.places = self.find()
        self.uuids = {text.partition("<uuid>")[2].partition("<")[0] for text in self.texts.values()}
        self.uuids |= {domain.UUIDString() for there in self.places.defined.values() for domain in there.values()}
        # What is known about nodes that are offline stays.
        self.closed = {name: nodes & self.away for name, nodes in moves.closed_nodes(self.cib).items()}
        # If a VM should be absent, leave a domain of the same name on one node alone: the cluster does not manage it.
        own = [item for item in wanted or [] if item["name"] not in self.context]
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
            entry |= {"placement": placement.explain_placement(name, node, self.placed[name])}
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
            self.lacking[name] = sorted(closed & (moves.allowed_nodes(self.cib).get(name) or closed))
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
        """Return the changes of the domain, of its elements in the CIB, and of definitions left on nodes."""
        changes = super().plan(current, wanted)
        if wanted["state"] == "absent":
            return changes
        before, after = (found.get(wanted["name"], []) for found in self.compared)
        if before != after:
            changes.append(Change("resource", before, after))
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
    def compared(self) -> tuple[dict[str, list[str]], dict[str, list[str]]]:
        """Return the elements that each VM answers for, as they are and as they should be; once for all plans."""
        able = {item["name"] for item in self.wanted if item["state"] != "absent"} - self.spared
        there, wanted = (
            our_elements(self.cib),
            self.elements(self.cib, {one["name"]: one["power"] for one in self.wanted}),
        )
        owned = cib_owners.owners(cib_owners.concerned(there, wanted), able, self.newer)
        return cib_owners.texts(there, owned), cib_owners.texts(wanted, owned)

    def elements(self, cib: ET.Element, turned: Mapping[str, str | None] = MappingProxyType({})) -> Wanted:
        """Return the elements that a CIB should have for the listed VMs. Only those that are `turned` change power."""
        now, listed = powers(cib), {item["name"] for item in self.wanted} - self.spared
        # The pair may have changed since the plan was made, and pairs.py keeps the CIB up to date.
        pairs = moves.pairs(cib)
        specs = [
            self.whole(item | {"power": None if name in self.spared else turned.get(name)}, now.get(name))
            | {"pair": item.get("pair") and pairs.get(name, item["pair"])}
            for item in self.wanted
            if item["state"] != "absent" and self.exists(name := item["name"], now)
        ]
        closed = {name: nodes for name, nodes in moves.closed_nodes(cib).items() if name not in listed}
        return keep_overrides(cib, fill_in(cib, vm_elements(specs, closed)))

    def exists(self, name: str, there: Container[str]) -> bool:
        """Whether constraints may refer to a VM: it is `there`, or is about to be. Others may have removed it."""
        return name in there or (name in self.touched if self.touched else name not in self.spared)

    def whole(self, item: Object, power: str | None) -> Object:
        """Complete the options that Pacemaker always needs; those that are not set keep their present value."""
        now = DEFAULTS | {"power": "stopped", "uuid": new_uuid(item["name"], self.uuids)}
        now |= self.found.get(item["name"], {})
        if power is not None:
            now["power"] = power
        kept = {
            field: now[field] for field in ("memory", "vcpus", "disks", "power", "uuid", "tpm") if item[field] is None
        }
        # The disks of a running VM are where it runs, even if it has migrated since the plan was made.
        kept["disks_on"] = item.get("disks_on") and (now.get("node") or item["disks_on"])
        return item | kept | {"closed": self.closed.get(item["name"], set())}

    # -- acting

    def apply_all(self, work: list[Work]) -> None:
        """Change definitions first, then running domains, then Pacemaker, which starts and stops VMs."""
        gone = [wanted["name"] for _current, wanted, changes in work if any(c.action == "remove" for c in changes)]
        kept, before = [one for one in work if one[1]["name"] not in gone], powers(self.cib)
        asked = {wanted["name"]: wanted["power"] for _current, wanted, _changes in kept if wanted.get("power")}
        self.touched = {wanted["name"] for _current, wanted, _changes in work}
        self.turned = {
            name: power for name, power in asked.items() if before.get(name) != power.replace("paused", "running")
        }
        hints = self.place({w["name"] for current, w, _changes in kept if not current})
        cpus = {registry.CPU + node: cpu for node, cpu in self.wanted_cpus.items()}
        old = [registry.CPU + node for node in self.node_cpus.keys() - self.wanted_cpus.keys()]
        self.register(self.compose(kept) | cpus, old)
        for _current, wanted, changes in kept:
            self.change_live(wanted, changes)
        restarts = {w["name"] for _c, w, changes in kept if any(c.action == "restart" for c in changes)}
        awaited = {w["name"]: w["power"] for _c, w, changes in kept if w.get("power") and self.moves(changes)}
        removals = [notes.Note(name, notes.Job.REMOVE, notes.Hold.OPERATIONS) for name in gone]
        self.note(notes.begin, removals)
        if off := restarts | set(gone):
            self.tell(off)
            self.wait_for(dict.fromkeys(off, "stopped"))
            # The others have their power. That took long enough for somebody to change it.
            self.turned = {name: asked.get(name) or before.get(name, "running") for name in restarts}
            awaited |= self.turned
            for name in self.left_off(awaited):
                self.turned.pop(name, None)
                del awaited[name]
        self.introduce({wanted["name"] for _current, wanted, _changes in kept})
        self.start_many(hints, awaited)
        self.tell(frozenset(), hints)
        self.turned = {}
        if gone:
            self.register({}, gone)
        self.note(notes.end, removals)
        self.wait_for(awaited)
        self.finish([wanted for _current, wanted, _changes in kept], placed=bool(hints))

    def introduce(self, names: set[str]) -> None:
        """Let Pacemaker probe many new VMs before any of them starts, so that their start order holds."""
        ids = {resource_id(name) for name in names - self.places.running.keys() - powers(self.cib).keys()}
        if len(ids) > 1:
            stopped = [switched_off(one) for _section, one in self.elements(self.cib) if one.get("id") in ids]
            waves.introduce(stopped, len(self.remote))

    def start_many(self, hints: Wanted, awaited: dict[str, str]) -> None:
        """Start VMs in waves, if they are many. What others start or stop meanwhile stays as they have left it."""
        turned = self.turned
        off = {name for name, power in turned.items() if power != "stopped"} - self.places.running.keys()
        order = waves.start_order([one for one in self.wanted if one["name"] in off])
        others = {name: power for name, power in turned.items() if name not in off}
        started: list[str] = []
        for wave in waves.paced(order, len(self.remote)):
            self.pause_all([one for one in self.wanted if one["name"] in started])
            started, left = wave, self.left_off(wave)
            for name in left:
                awaited.pop(name, None)
            self.turned = others | {name: turned[name] for name in wave if name not in left}
            self.tell(frozenset(), hints)
            self.turned, others = {}, {}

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

    def finish(self, kept: list[Object], *, placed: bool) -> None:
        """Do what needs the VMs to run."""
        self.pause_all(kept)
        if not alike(self.processors):
            # Where a VM can't move depends on where it has started.
            self.read(self.wanted)
        if placed or not alike(self.processors):
            self.tell(frozenset())

    def place(self, new: set[str]) -> Wanted:
        """Return the constraints that suggest a node for each new VM that should run."""
        if not new:
            return []
        cib, shown = cli.configuration(), cli.monitor()
        cib = merge(cib, self.elements(cib, self.turned), ())
        names = {name for name, power in powers(cib).items() if name in new and power == "running"}
        nodes = [name for name, node in cli.nodes(shown).items() if name in self.remote and moves.takes_vms(node)]
        if not (names and nodes):
            return []
        first = {item["name"]: item["pair"][0] for item in self.wanted if item.get("pair")}
        try:
            chosen = placement.place_new(cib, shown, measure_load(nodes, MEASURE), names, first)
        except ResourceError as error:
            warn(f"Pacemaker places the new VMs, because the load is unknown: {error}")
            return []
        self.placed = {name: chosen.get(name) for name in names}
        return placement.hints(chosen)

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

    def tell(self, stopped: set[str] | frozenset[str], hints: Wanted | None = None) -> None:
        """Write the elements of the VMs that change in one step; one to be removed stays while it is in `stopped`."""
        going = self.touched & {item["name"] for item in self.wanted if item["state"] == "absent"}
        # Several VMs share a constraint.
        with self.stores.store(self.params["pool"]) as store, store.lock("constraints", PATIENCE):
            cib = cli.configuration()
            there, wanted = our_elements(cib), self.elements(cib, self.turned | dict.fromkeys(stopped, "stopped"))
            own = set(cib_owners.owners(cib_owners.concerned(there, wanted), self.touched, self.newer))
            own |= constraints_with(cib, going - stopped)
            staying = {resource_id(name) for name in going & stopped}
            wanted = [pair for pair in wanted if pair[1].get("id") in own] + (hints or [])
            wanted += [(section, switched_off(one)) for section, one in there if one.get("id") in staying]
            cli.patch(cib, merge(cib, wanted, own))

    def wait_for(self, powers: dict[str, str]) -> None:
        """Wait until VMs are running or off."""
        longest = max([SHUTDOWN_TIMEOUT, *(item.get("shutdown_timeout") or 0 for item in self.wanted)])
        outcome.await_powers(powers, self.since, longest + PATIENCE, lambda: self.find().running)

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
