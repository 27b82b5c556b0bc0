"""The nodes, from what they, Pacemaker, Ceph and the inventory say."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from ansible_collections.cairn.hci.plugins.module_utils.base.units import in_brackets, natural
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker import sleep
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker.cib import BMC
from ansible_collections.cairn.hci.plugins.plugin_utils.capacity.reserve import (
    advised_reserve,
    overcommitted,
    restic_reserve,
)

from cairn.models import Bmc, Link, Node, NodeState
from cairn.server.cluster.news.known import Known
from cairn.server.cluster.news.machine import Interface, Machine

STORAGE = "storage"  # the name of the network between OSDs


def nodes(known: Known) -> Iterator[Node]:
    """Yield all nodes of the inventory and of the cluster."""
    others = known.pacemaker.nodes if known.pacemaker else {}
    asleep = sleep.in_stage(known.pacemaker.cib, *sleep.OUT) if known.pacemaker else set()
    fences, restic = list(fenced_by(known)), restic_memory(known)
    for name in sorted({*known.nodes, *others}, key=natural):
        machine, settings = known.machines.get(name) or Machine(name), known.nodes.get(name, {})
        osds = known.ceph.osds_of(name) if known.ceph else []
        monitor = known.ceph.has_monitor(name) if known.ceph else None
        yield Node(
            name=name,
            state=state(machine, others.get(name), watched=known.pacemaker is not None, asleep=name in asleep),
            address=settings.get("ansible_host", ""),
            since=machine.booted if machine.answers else machine.seen,
            cpus=machine.cpus,
            cpu=machine.cpu if machine.answers else None,
            memory=machine.memory,
            room=room(machine, known, len(osds), restic, monitor=bool(monitor)),
            monitor=name in known.etcd["quorum"] if known.etcd and name in known.etcd["members"] else monitor,
            fenced_by=[kind for node, kind in fences if node == name],
            bmc=bmc(name, settings.get("ha_bmc"), known),
            osds=osds,
            links=list(links(machine, settings)),
            seen=machine.seen,
            witness=bool(settings.get("ha_witness")),
        )


def state(machine: Machine, member: Mapping[str, Any] | None, *, watched: bool, asleep: bool) -> NodeState:
    """Return what a node does. One that Pacemaker has lost may still answer, while it boots."""
    if not watched:
        return NodeState.ONLINE if machine.answers else NodeState.SILENT
    if not member or member.get("unclean"):
        return NodeState.LOST
    if member.get("standby"):
        return NodeState.ASLEEP if asleep else NodeState.DRAINED
    if not member.get("online"):
        return NodeState.LOST
    if not machine.answers:
        return NodeState.SILENT
    return NodeState.UNWATCHED if member.get("maintenance") else NodeState.ONLINE


def locked(machine: Machine, known: Known) -> int:
    """Return the memory of a node's VMs that can't be overcommitted: those with PCI devices or huge pages."""
    return sum(
        domain.vm.memory
        for name, domain in machine.domains.items()
        if name in known.groups.get("storage_vms", ())
        or any(known.vms.get(name, {}).get(variable) for variable in ("vm_pci_devices", "vm_hugepages"))
    )


def restic_memory(known: Known) -> int:
    """Return the memory that each node keeps for restic."""
    storage_vms = known.groups.get("storage_vms", ())
    vms = (vm for name, vm in known.vms.items() if vm.get("vm_state") != "absent" and name not in storage_vms)
    return restic_reserve(next(iter(known.nodes.values()), {}).get, vms)


def room(machine: Machine, known: Known, osds: int, restic: int, *, monitor: bool) -> int:
    """Return the memory for VMs, as preflight calculates it."""
    settings = known.nodes.get(machine.name, {})
    if settings.get("ha_witness"):
        return 0
    if settings.get("ceph_osd_placement") == "vm":
        osds = 0
    real = max(machine.memory - advised_reserve(settings, osds, machine.memory, monitor=monitor) - restic, 0)
    return real + overcommitted(settings, real - locked(machine, known))


def links(machine: Machine, settings: Mapping[str, Any]) -> Iterator[Link]:
    """Yield the node's connections to its networks: the ports of each bridge, and the interface of the storage."""
    for bridge in settings.get("network_bridges") or {}:
        for name, port in machine.interfaces.items():
            if port.master == bridge:
                yield link(bridge, name, port)
    own = (settings.get("network_storage") or {}).get("interface", "")
    if own in machine.interfaces:
        yield link(STORAGE, own, machine.interfaces[own])


def link(network: str, name: str, port: Interface) -> Link:
    """Return a connection."""
    return Link(network=network, interface=name, speed=port.speed, received=port.received, sent=port.sent)


def bmc(node: str, declared: Any, known: Known) -> Bmc | None:
    """Return a node's BMC, without its login."""
    if not isinstance(declared, Mapping) or not declared.get("address"):
        return None
    kind, address, status = str(declared.get("type") or "ipmi"), str(declared["address"]), known.pacemaker
    port = f":{declared['port']}" if kind == "redfish" and declared.get("port") else ""
    answers = status.works(f"{BMC}{node}") if status and f"{BMC}{node}" in status.resources else None
    return Bmc(type=kind, address=address, url=f"https://{in_brackets(address)}{port}/", answers=answers)


def fenced_by(known: Known) -> Iterator[tuple[str, str]]:
    """Yield each node with a way to fence it: bmc, watchdog or storage. All devices of a level must work."""
    if not known.pacemaker:
        return
    for level in known.pacemaker.cib.iterfind("configuration/fencing-topology/fencing-level"):
        devices = level.get("devices", "").split(",")
        # Pacemaker itself implements the watchdog's device, so it is not a running resource.
        if all(known.pacemaker.works(one) for one in devices if one != "watchdog"):
            yield level.get("target", ""), devices[-1].removeprefix("fence-").partition("-")[0]
