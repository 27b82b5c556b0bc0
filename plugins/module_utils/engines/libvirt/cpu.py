# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The CPUs that nodes can give to guests, the best one that they have in common, and where running guests can move.

With host-model, a guest gets the CPU of the node on which it starts, and can't move to an older one. So if nodes
differ, their guests get a CPU that all of them can provide.

Private to the collection.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from contextlib import ExitStack, closing, suppress
from functools import cache
from typing import Any
from xml.etree import ElementTree as ET

from ...base.resource import warn
from .connection import binding, connect_to

# The children of <cpu> that count. A guest gets the address size (maxphysaddr) of its node only if its XML asks for it.
DESCRIPTION = ("model", "vendor", "feature")
# With these modes, a guest gets the processor itself.
PASSED_THROUGH = ("host-passthrough", "maximum")
# No processor ever had this feature. Debian 12's QEMU emulates it, and its guests run on in Debian 13's, which doesn't.
WITHDRAWN = "pcommit"
# QEMU gives these to each guest with several vcpus in a socket, whatever its node has. It only tells libvirt so since
# release 10 (x86_cpu_expand_features in target/i386/cpu.c).
OF_TOPOLOGY = ("ht", "cmp_legacy")
REPORTS_TOPOLOGY = 10_000_000
OTHER_RELEASE = (
    "{} can't move to {}: several vCPUs in one socket don't migrate between Debian 12 and 13. Set vm_hardware: 3, run "
    "site.yml and restart, or shut down first."
)


def domain_capabilities(connection: Any, domain_type: str | None) -> ET.Element:
    """What libvirt can give to guests of this type; empty if it doesn't tell."""
    with suppress(binding().libvirtError):
        return ET.fromstring(connection.getDomainCapabilities(None, None, None, domain_type))
    return ET.Element("domainCapabilities")


def cpu_models(capabilities: ET.Element) -> list[str] | None:
    """The named models that guests can have; None if unknown. An emulated CPU may lack features of its model."""
    emulated = capabilities.findtext("domain") == "qemu"
    models = capabilities.findall("cpu/mode[@name='custom']/model")
    return [one.text or "" for one in models if emulated or one.get("usable") != "no"] if models else None


def cpu_text(element: ET.Element | None) -> str:
    """A `<cpu>`, or a mode in the domain capabilities, as a text that is the same for equal processors."""
    if element is None or element.find("model") is None:
        return ""
    found = ET.Element("cpu")
    described = [one for one in element if one.tag in DESCRIPTION and one.get("name") not in (WITHDRAWN, *OF_TOPOLOGY)]
    found.extend(sorted(described, key=lambda one: (DESCRIPTION.index(one.tag), one.get("name", ""))))
    return ET.canonicalize(ET.tostring(found, "unicode"), strip_text=True)


def model_of(cpu: str, tag: str = "model") -> str:
    """The name of a CPU's model, or its vendor; empty if the CPU is unknown."""
    return ET.fromstring(cpu or "<cpu/>").findtext(tag, "")


def model_names(cpus: Mapping[str, str]) -> dict[str, str]:
    """The model of each CPU."""
    return {name: model_of(cpu) for name, cpu in cpus.items()}


class Processor:
    """What the libvirt of one node can give to guests. `cpu` is what host-model means there; empty if unknown."""

    def __init__(self, connection: Any, domain_type: str | None) -> None:
        """Ask the node. The type None stands for libvirt's own choice."""
        self.connection, self.domain_type = connection, domain_type
        self.version: int = connection.getLibVersion()
        self.reports_topology: bool = connection.getVersion() >= REPORTS_TOPOLOGY
        self.cpu = cpu_text(domain_capabilities(connection, domain_type).find("cpu/mode[@name='host-model']"))
        self.answers: dict[str, bool] = {}

    def accepts(self, cpu: str) -> bool:
        """Whether a guest with this CPU can run here. Each CPU is compared only once."""
        if cpu not in self.answers:
            self.answers[cpu] = self.compare(cpu)
        return self.answers[cpu]

    def known_part(self, cpu: str) -> str:
        """The CPU of a guest that runs here, without the features that libvirt denies this node nevertheless."""
        if self.accepts(cpu):
            return cpu
        root = ET.fromstring(cpu)
        required = root.findall("feature[@policy='require']")
        known = [one for one in root if one not in required]
        for feature in required:
            root[:] = [*known, feature]
            if self.accepts(cpu_text(root)):
                known.append(feature)
        root[:] = known
        return cpu_text(root)

    def has_model_of(self, other: Processor) -> bool:
        """Whether both have the same model. Releases of libvirt differ in how they name its variants."""
        variant = "" if self.version == other.version else r"-(v\d+|IBRS|IBPB|noTSX)"
        return re.sub(variant, "", model_of(self.cpu)) == re.sub(variant, "", model_of(other.cpu))

    def compare(self, cpu: str) -> bool:
        """Ask libvirt, which refuses names that it doesn't know."""
        lib = binding()
        with suppress(lib.libvirtError):
            answer = self.connection.compareHypervisorCPU(None, None, None, self.domain_type, cpu)
            return bool(answer > lib.VIR_CPU_COMPARE_INCOMPATIBLE)
        return False

    def baseline(self, cpus: list[str]) -> str:
        """The best CPU that is part of all these and can be provided here; empty if there is none."""
        lib = binding()
        with suppress(lib.libvirtError):
            flags = lib.VIR_CONNECT_BASELINE_CPU_MIGRATABLE
            answer = self.connection.baselineHypervisorCPU(None, None, None, self.domain_type, cpus, flags)
            return cpu_text(ET.fromstring(answer))
        return ""


def alike(nodes: Mapping[str, Processor]) -> bool:
    """Whether guests get the same CPU on all nodes."""
    return len({(node.cpu, node.reports_topology) for node in nodes.values()}) < 2


def common_cpu(nodes: list[Processor], kept: str) -> str:
    """The best CPU that all these nodes can give to guests; empty if there is none.

    `kept` is the CPU that was chosen while another node was there that is offline now. It stays, unless a new node
    can't provide it.
    """
    if kept and all(node.accepts(kept) for node in nodes):
        return kept

    def replaceable(node: Processor) -> tuple[int, str]:
        return sum(other.accepts(node.cpu) for other in nodes), node.cpu

    # An old libvirt doesn't know all names that a new one uses. So the oldest chooses first, for the nodes like it.
    for version in sorted({node.version for node in nodes}):
        cpus = {node.cpu for node in nodes if node.version <= version} | ({kept} if kept else set())
        # QEMU's models have features that libvirt's lack. Only a processor without them switches them off, so the one
        # that most nodes could replace is asked. This also gives the same answer whichever node the module runs on.
        cpu = max((node for node in nodes if node.version == version), key=replaceable).baseline(sorted(cpus))
        if cpu and all(node.accepts(cpu) for node in nodes):
            return cpu
    return ""


def guest_cpus(nodes: Mapping[str, Processor], kept: Mapping[str, str]) -> dict[str, str]:
    """The CPU that guests get on each node instead of the node's own; none for nodes that are alike.

    Guests can't move between processors of different vendors, so each vendor's nodes have their own. `kept` has the
    present ones of nodes that are offline.
    """
    cpus = {name: node.cpu for name, node in nodes.items() if node.cpu} | dict(kept)
    found = dict(kept)
    for vendor in {model_of(cpu, "vendor") for cpu in cpus.values()}:
        names = [name for name, cpu in cpus.items() if model_of(cpu, "vendor") == vendor]
        online = [nodes[name] for name in names if name in nodes]
        before = next((kept[name] for name in names if name in kept), "")
        if online and (before or len({cpus[name] for name in names}) > 1):
            cpu = common_cpu(online, before)
            found |= dict.fromkeys(names, cpu) if cpu else {}
    return found


def depends_on_qemu(guest: ET.Element) -> bool:
    """Whether a running guest can't move between a QEMU that reports the flags OF_TOPOLOGY and one that doesn't.

    libvirt insists on the same flags on both sides (virCPUx86UpdateLive), unless the processor is passed through.
    """
    cpu, topology = guest.find("cpu"), guest.find("cpu/topology")
    if cpu is None or topology is None or cpu.get("mode") in PASSED_THROUGH or cpu.find("model") is None:
        return False
    return any(int(count) > 1 for level, count in topology.items() if level != "sockets")


def closed_by_release(guest: str, home: str, nodes: Mapping[str, Processor]) -> set[str]:
    """The nodes to which a running guest can't move from its `home`, because of their release of QEMU."""
    others = {name for name, node in nodes.items() if node.reports_topology != nodes[home].reports_topology}
    return others if others and depends_on_qemu(ET.fromstring(guest)) else set()


def closed_to(guest: str, home: str, nodes: Mapping[str, Processor]) -> set[str]:
    """The nodes to which a running guest can't move from its `home`, for whatever reason."""
    return closed_by_features(guest, home, nodes) | closed_by_release(guest, home, nodes)


def closed_by_features(guest: str, home: str, nodes: Mapping[str, Processor]) -> set[str]:
    """The nodes to which a running guest can't move from its `home`, because they lack features of its CPU.

    With the processor itself, it can't move to another model either. But a node whose microcode or kernel is newer has
    more features, and must be able to take such guests, or the others could not be updated.
    """
    if alike(nodes):
        return set()
    element = ET.fromstring(guest).find("cpu")
    itself = element is not None and element.get("mode") in PASSED_THROUGH
    cpu = nodes[home].cpu if itself else cpu_text(element)
    if not cpu:
        return set()
    cpu = nodes[home].known_part(cpu)
    if not nodes[home].accepts(cpu):
        warn(
            f"{home}: libvirt rejects the CPU {model_of(cpu)} of VMs that run there, so it is unknown where they can "
            "move; try a migration before you drain the node."
        )
        return set()
    found = {name for name, node in nodes.items() if not node.accepts(cpu)}
    if itself:
        found |= {name for name, node in nodes.items() if not node.has_model_of(nodes[home])}
    return found


def failing_moves(moves: Mapping[str, tuple[str, str]]) -> dict[str, str]:
    """The running guests whose CPUs rule out their moves from one node to another, each with a sentence."""
    found = {}
    with ExitStack() as stack:
        nodes = {node for pair in moves.values() for node in pair}
        connections = {node: stack.enter_context(closing(connect_to(node))) for node in nodes}
        processor = cache(lambda node, kind: Processor(connections[node], kind))
        for name, (home, to) in sorted(moves.items()):
            # It may be starting or stopping just now.
            with suppress(binding().libvirtError):
                guest = connections[home].lookupByName(name).XMLDesc()
                kind = ET.fromstring(guest).get("type")
                both = {node: processor(node, kind) for node in (home, to)}
                if closed_by_release(guest, home, both):
                    found[name] = OTHER_RELEASE.format(name, to)
                elif closed_by_features(guest, home, both):
                    found[name] = (
                        f"{name} can't move to {to}, which lacks features of its CPU; run site.yml, which tells "
                        "Pacemaker where it can go, or shut it down first."
                    )
    return found


def follows_nodes(model: str, domain_type: str) -> bool:
    """Whether a domain has the default CPU, which depends on the node, and not one that somebody chose."""
    return model == "host-model" or (model == "maximum" and domain_type == "qemu")
