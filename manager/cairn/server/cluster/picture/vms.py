"""The VMs, from what libvirt, Pacemaker and the inventory say about each."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from ansible_collections.cairn.hci.plugins.module_utils.base.units import parse_size
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.from_xml import network_of
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.names import PROOF
from ansible_collections.cairn.hci.plugins.plugin_utils.common import ip
from ansible_collections.cairn.hci.plugins.plugin_utils.read.way import THROUGH_NODES, is_inside, way
from ansible_collections.cairn.hci.plugins.plugin_utils.vm.nics import nic_names

from cairn.models import Disk, Nic, Vm, VmState
from cairn.server.cluster.news.domains import Definition, Domain, waits
from cairn.server.cluster.news.known import Known
from cairn.server.cluster.news.pacemaker import step

STEPS = {"Starting": VmState.STARTING, "Stopping": VmState.STOPPING, "Migrating": VmState.MIGRATING}


class Vms:
    """Puts together what is known about each VM."""

    def __init__(self, known: Known) -> None:
        self.known = known
        self.resources: Mapping[str, Any] = known.pacemaker.vms if known.pacemaker else {}
        self.homes = known.pacemaker.outlook.homes if known.pacemaker else {}
        self.groups: dict[str, list[str]] = {}
        for group, hosts in known.groups.items():
            for name in hosts if group not in ("all", "vms") else ():
                self.groups.setdefault(name, []).append(group)
        self.isolated: Mapping[str, Any] = next(iter(known.nodes.values()), {}).get("network_isolated") or {}
        self.domains: dict[str, list[tuple[str, Domain]]] = {}
        # Nodes that don't answer come last: what they have said is old.
        machines = sorted(known.machines.values(), key=lambda one: not one.current)
        self.pooled: Mapping[str, Mapping[str, str]] = next((one.pooled for one in machines if one.pooled), {})
        for machine in machines:
            for name, domain in machine.domains.items():
                self.domains.setdefault(name, []).append((machine.name, domain))

    def __iter__(self) -> Iterator[Vm]:
        """Yield all VMs, without those that only run while a backup is tested."""
        for name in sorted({*self.known.vms, *self.domains, *self.resources, *self.known.saved.copied}):
            if not name.startswith(PROOF):
                yield self.vm(name)

    def vm(self, name: str) -> Vm:
        """Return one VM."""
        resource, settings = self.resources.get(name), self.known.vms.get(name)
        node, domain = self.place(name, resource)
        definition = self.known.registry.get(name) or (domain.stored if domain else None)
        vm = domain.vm if domain else described(name, definition, settings or {})
        live = domain.definition if domain else None
        later = list(waits(live, definition)) if live and definition and resource else vm.waits
        nics, reached = self.nics(name, vm.nics), way(settings or {}, self.isolated)
        inner = next((nic.address for nic in nics if nic.network in self.isolated), "")
        leased = next(iter(self.pooled.get(name, {}).values()), "")
        address = reached_at(settings or {}, nics, self.isolated) or reached.get("ansible_host") or inner or leased
        return vm.model_copy(
            update={
                "state": self.state(name, node, domain, resource),
                "node": node,
                "home": self.homes.get(name, ""),
                "address": address,
                "isolated": address == inner != "" or bool(reached.keys() & THROUGH_NODES.keys()),
                "disks": self.disks(vm.disks, live or definition),
                "nics": nics,
                "declared": settings is not None,
                "groups": self.groups.get(name, []),
                "available": resource is not None,
                "waits": later,
                "backup": self.known.saved.last(name),
                "elsewhere": self.known.saved.elsewhere(name),
                "mirror": self.known.saved.mirror(name, declared=bool(settings and settings.get("vm_mirror"))),
            }
        )

    def place(self, name: str, resource: Mapping[str, Any] | None) -> tuple[str, Domain | None]:
        """Return where a VM runs, and what libvirt says about it there."""
        there = self.domains.get(name, [])
        running = [(node, domain) for node, domain in there if domain.active and not domain.arrives]
        for node, domain in running:
            if self.known.machines[node].current or not resource or node in resource["nodes"]:
                return node, domain
        if resource and resource["role"] != "Stopped" and resource["nodes"]:
            return resource["nodes"][0], running[0][1] if running else None
        return ("", there[0][1]) if there and not resource else ("", None)

    def state(self, name: str, node: str, domain: Domain | None, resource: Mapping[str, Any] | None) -> VmState:
        """Return what a VM does."""
        pending = STEPS.get(step(resource)) if resource else None
        if any(other.arrives for _other, other in self.domains.get(name, [])):
            return VmState.MIGRATING
        # A VM that has failed stays on its node until the table knows.
        if resource and resource["failed"] and not (domain and domain.active):
            return VmState.FAILED
        if node:
            return self.running(node, domain, pending)
        if pending or not resource:
            return pending or (domain.vm.state if domain else self.missing())
        if resource["target_role"] == "Stopped":
            return VmState.STOPPED
        status = self.known.pacemaker
        waits = status is not None and not status.view.is_given_up(name)
        return VmState.STARTING if waits else VmState.FAILED

    def running(self, node: str, domain: Domain | None, pending: VmState | None) -> VmState:
        """Return the state of a VM that runs on a node, or did when the node answered last."""
        machine, status = self.known.machines.get(node), self.known.pacemaker
        silent = machine is None or not machine.current
        if silent and (status is None or not status.nodes.get(node, {}).get("online")):
            return VmState.UNKNOWN
        if pending in (VmState.STOPPING, VmState.MIGRATING):
            return pending
        return domain.vm.state if domain else VmState.STARTING if pending else VmState.RUNNING

    def missing(self) -> VmState:
        """Return the state of a VM that nobody knows: if some node is silent, it may be there."""
        return VmState.STOPPED if all(one.current for one in self.known.machines.values()) else VmState.UNKNOWN

    def nics(self, name: str, nics: list[Nic]) -> list[Nic]:
        """Add what the inventory declares about the interfaces, and the addresses from OVN and from pools."""
        settings = self.known.vms.get(name) or {}
        wanted: list[Any] = list(settings.get("vm_nics") or ())
        # libvirt knows the bridge, which all isolated networks share.
        names = nic_names(wanted)
        keys = [
            own if nic["network"] in self.isolated else nic["network"] for nic, own in zip(wanted, names, strict=True)
        ]
        chosen = next((one.addresses[name] for one in self.known.machines.values() if name in one.addresses), [])
        found = []
        for nic in nics:
            if nic.network not in keys:
                found.append(nic)
                continue
            place = keys.index(nic.network)
            keys[place], declared = "", wanted[place]
            network, address = declared["network"], declared.get("address") or ""
            if network in self.isolated:
                address = ", ".join(one for one in chosen if is_inside(one, self.isolated[network])) or address
            elif address in ("", "pool") and (leased := self.pooled.get(name, {}).get(names[place])):
                address = leased
            elif not address and place == 0:
                address = settings.get("ansible_host", "")
            known = {"network": network, "address": address, "groups": declared.get("groups") or []}
            found.append(nic.model_copy(update=known | {"floating": declared.get("floating") or ""}))
        return found

    def disks(self, disks: list[Disk], definition: Definition | None) -> list[Disk]:
        """Add the size and usage that the pools know."""
        images = {}
        for one in definition.options["disks"] if definition else ():
            images[one["name"]] = self.known.images.get(f"{one.get('pool')}/{one.get('image')}", (0, None))
        found = []
        for disk in disks:
            size, used = images.get(disk.name, (0, None))
            found.append(disk.model_copy(update={"size": disk.size or size, "used": used}))
        return found


def reached_at(settings: Mapping[str, Any], nics: list[Nic], isolated: Mapping[str, Any]) -> str:
    """Return ansible_host; but the first interface's address if all interfaces have other ones."""
    host = str(settings.get("ansible_host") or "")
    fixed = [nic.address.partition("/")[0] for nic in nics if nic.network not in isolated]
    known = bool(nics) and len(fixed) == len(nics) and all(map(ip.address, fixed))
    return fixed[0] if known and host not in fixed and (not host or ip.address(host)) else host


def described(name: str, definition: Definition | None, settings: Mapping[str, Any]) -> Vm:
    """Return a VM that libvirt knows nowhere: as its next start would make it, or else as declared."""
    if definition is None:
        memory = parse_size(settings["vm_memory"]) if settings.get("vm_memory") else 0
        return Vm(name=name, state=VmState.STOPPED, vcpus=settings.get("vm_vcpus") or 0, memory=memory)
    disks = [Disk(name=one["name"], size=0, pool=one.get("pool", "")) for one in definition.options["disks"]]
    nics = [Nic(network=network_of(one), mac=one["mac"]) for one in definition.options["nics"]]
    return Vm(
        name=name, state=VmState.STOPPED, vcpus=definition.vcpus, memory=definition.memory, disks=disks, nics=nics
    )
