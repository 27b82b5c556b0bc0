# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find VMs: their definition, their disks, and where they run.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import os
from collections.abc import Callable, Iterable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, replace
from typing import Any
from xml.etree import ElementTree as ET

from ...base import basics
from ...base.resource import NotInstalled, ResourceError
from ...cluster.ha.state import read_state
from ...cluster.vms import registry
from ...engines.libvirt.arrival import is_arriving
from ...engines.libvirt.connection import binding, connect, connect_to, explained
from ...engines.pools.names import HELD, split
from ...engines.pools.places import variables_of, volume_of
from ...engines.pools.pool import UNREACHABLE, Elsewhere, Unsupported
from ...engines.pools.storage import Storage, stale_volumes
from ...engines.store.interface import Store
from ...engines.store.opener import noted_home

OWN = "qemu:///system"
# The image with the state of a VM's TPM; its definition doesn't mention it.
TPM = "tpm"
# In Debian 13 and 12.
CEPH_POOLS = {".mgr", "device_health_metrics"}


def cluster_settings(pools: Sequence[str]) -> tuple[str, list[str]]:
    """Return the pool of the VMs and the names of all nodes, as the role ha has written them on this node.

    Without Pacemaker, it is the one that the role ceph has noted, or else the oldest of `pools` but Ceph's own.
    """
    try:
        settings = basics.settings()
    except FileNotFoundError:
        return noted_home() or next((name for name in pools if name not in CEPH_POOLS), "vms"), []
    return settings["pool"], list(settings["nodes"])


@dataclass(frozen=True)
class FoundVm:
    """One VM.

    `text` is its definition, `images` are the volumes that it writes to (`pool/name`, the first one has the records
    of its snapshots), `local` its writable disks that are in no pool. `node` runs it (None: it is off), `domain` is
    libvirt's (None also if the node's libvirt does not answer). `managed`: the cluster decides where it runs.
    """

    name: str
    text: str
    images: tuple[str, ...]
    local: tuple[str, ...] = ()
    node: str | None = None
    domain: Any = None
    managed: bool = False

    @property
    def guest(self) -> Any:
        """What a pool is told as `domain`."""
        return UNREACHABLE if self.node is not None and self.domain is None else self.domain

    def including(self, images: Iterable[str]) -> FoundVm:
        """Return the VM with these images, too, even if they are detached."""
        return replace(self, images=tuple(dict.fromkeys((*self.images, *images))))


def disks_in(text: str) -> tuple[tuple[str, ...], tuple[str, ...]]:
    """Return the volumes that a domain writes to, and its other writable disks."""
    root = ET.fromstring(text)
    images, local = [], []
    for disk in root.iterfind("devices/disk"):
        source = disk.find("source")
        if source is None or disk.find("readonly") is not None or disk.get("device", "disk") not in {"disk", "lun"}:
            continue
        if (path := volume_of(source)) is not None:
            images.append(path)
        else:
            local.append(next((value for key in ("file", "dev", "name") if (value := source.get(key))), "?"))
    return (*images, *variables_of(root)), tuple(local)


def disk_of(vm: str, path: str) -> str:
    """Return the name that a disk has within its VM: `disk0` of `vms/web1.disk0`."""
    return path.partition("/")[2].removeprefix(f"{vm}.")


class VmFinder:
    """Finds VMs by name. Use it as a context manager.

    `pool` has the registry of the highly available VMs. The others are domains of one of `nodes`; without nodes,
    only this node is asked.
    """

    def __init__(self, storage: Storage, pool: str, nodes: Iterable[str] = ()) -> None:
        """Use the open `storage`."""
        self.storage = storage
        self.pool = pool
        self.own = os.uname().nodename
        self.nodes = set(nodes) | {self.own}
        # Why nodes can't be asked.
        self.silent: dict[str, str] = {}
        self._connections: dict[str, Any] = {}
        self._images: set[str] = set()

    def __enter__(self) -> VmFinder:
        """Nothing is opened yet."""
        return self

    def __exit__(self, *_error: object) -> None:
        """Disconnect."""
        self.close()

    def close(self) -> None:
        """Disconnect from libvirt; the storage stays open."""
        for connection in self._connections.values():
            connection.close()
        self._connections.clear()

    @property
    def store(self) -> Store:
        """The store of the VMs' pool."""
        return self.storage.store(self.pool)

    def connection(self, node: str) -> Any:
        """Return the connection to the libvirt of a node."""
        if node not in self._connections:
            self._connections[node] = connect(OWN) if node == self.own else connect_to(node)
        return self._connections[node]

    def address(self, node: str) -> str:
        """Return the libvirt URI of a node."""
        return OWN if node == self.own else f"qemu+tls://{node}/system"

    def find(self, names: Iterable[str] | None = None) -> dict[str, FoundVm]:
        """Return the VMs that exist among `names`; None: all."""
        wanted = None if names is None else set(names)
        managed = self._registered()
        self._images = set(self.storage.volumes(self.pool))
        homes, online = self._homes()
        asked = {home for name, home in homes.items() if home and (wanted is None or name in wanted)}
        domains = self._domains(asked if wanted and wanted <= managed.keys() else asked | online)
        # Some may have moved since Pacemaker was asked.
        moved = {name for name in wanted or managed if homes.get(name) and name not in domains}
        if any(homes[name] not in self.silent for name in moved):
            domains = self._domains(online)
        found = {}
        for name in managed.keys() | domains.keys() if wanted is None else wanted:
            there = domains.get(name, {})
            if name in managed or there:
                vm = self._describe(name, managed.get(name), there)
                # The libvirt of its node may not answer.
                found[name] = vm if vm.node else replace(vm, node=homes.get(name))
        return found

    def names(self) -> set[str]:
        """Return the names of all VMs, which is much quicker than to find them."""
        return self._registered().keys() | self._domains(self._homes()[1]).keys()

    def _homes(self) -> tuple[dict[str, str | None], set[str]]:
        """Return the node of each highly available VM, and the nodes that are online."""
        try:
            state = read_state()
        except NotInstalled:
            return {}, self.nodes
        offline = {name for name, node in state.nodes.items() if not node.is_online}
        return {name: vm.node for name, vm in state.vms.items()}, self.nodes - offline

    def get(self, name: str) -> FoundVm:
        """Return one VM. Raise ResourceError if it does not exist."""
        found = self.find([name]).get(name)
        if found is None:
            why = "".join(f" {sentence}" for sentence in self.silent.values())
            raise ResourceError(f"{name}: no node that answers has this VM.{why}")
        return found

    def is_here(self, vm: FoundVm) -> bool:
        """Whether this node has all disks of a VM. A migration or an outage may have left old copies of local ones."""
        local = [path for path in vm.images if not self.storage.can(split(path)[0]).shared]
        if self.storage.lacks(vm.images) or (local and vm.node not in (None, self.own)):
            return False
        listed = [(self.storage.volumes(pool), name) for pool, name in map(split, local)]
        identities = {there.get(name) or there.get(name + HELD) for there, name in listed}
        if None in identities or (local and not identities.isdisjoint(stale_volumes())):
            return False
        # A VM that runs here reads from its peer what this node's copy lacks.
        pairs = (self.storage[pool].pairs().get(vm.name) for pool in dict(map(split, local)) if vm.node is None)
        return all(self.own in copies.current for copies in pairs if copies)

    def require_here(self, vm: FoundVm) -> None:
        """Raise Elsewhere unless this node has all disks of a VM."""
        if not self.is_here(vm):
            where = vm.node if vm.node not in (None, self.own) else "the node that has it"
            raise Elsewhere(f"{vm.name} has a local disk that is not on {self.own}; run this on {where}.")

    def can_snapshot(self, vm: FoundVm) -> bool:
        """Whether the pools of all its disks have snapshots."""
        return all(self.storage.can(split(path)[0]).snapshots for path in vm.images)

    def require_off(self, vm: FoundVm, what: str) -> None:
        """Raise ResourceError if a VM runs whose disks can't be held still by a snapshot. `what` needs that."""
        if vm.node is not None and not self.can_snapshot(vm):
            pool = next(pool for pool, _name in map(split, vm.images) if not self.storage.can(pool).snapshots)
            raise Unsupported(
                f"{vm.name} can't be {what} while it runs, because {pool} is {self.storage.can(pool).title}, which "
                "has no snapshots; stop the VM."
            )

    @contextmanager
    def kept_off(self, vm: FoundVm, what: str) -> Iterator[Callable[[], None]]:
        """Keep a VM without snapshots from writing, as far as its pools can. Yield what checks that it hasn't begun."""

        def check() -> None:
            self.require_off(self.get(vm.name), what)

        check()
        with ExitStack() as stack:
            for path in vm.images:
                stack.enter_context(self.storage.volume(path)).lock()
            yield check

    def definitions(self, name: str) -> dict[str, Any]:
        """Return the domains of this name that nodes have, by node."""
        return self._domains(self._homes()[1]).get(name, {})

    def _registered(self) -> dict[str, str]:
        """Return the definitions of the highly available VMs."""
        if self.pool not in self.storage.names:
            return {}
        return registry.read(self.store)[0]

    def _domains(self, nodes: set[str]) -> dict[str, dict[str, Any]]:
        """Return the domains of these nodes by name and node."""
        old = set(self._connections)

        def ask(node: str) -> dict[str, Any]:
            self.silent.pop(node, None)
            try:
                with explained(f"domains of {node}"):
                    return {domain.name(): domain for domain in self.connection(node).listAllDomains()}
            except ResourceError as error:
                # Its libvirt may have restarted since the last question.
                if self._connections.pop(node, None) is not None and node in old:
                    old.remove(node)
                    return ask(node)
                self.silent[node] = str(error)
                return {}

        found: dict[str, dict[str, Any]] = {}
        if nodes:
            with ThreadPoolExecutor() as threads:
                for node, there in zip(nodes, threads.map(ask, nodes), strict=True):
                    for name, domain in there.items():
                        found.setdefault(name, {})[node] = domain
        return found

    def _describe(self, name: str, text: str | None, there: dict[str, Any]) -> FoundVm:
        """Describe a VM by its definition, and by what runs: a disk that was just plugged in is part of it."""
        libvirt, managed = binding(), text is not None
        with explained(f"domain {name}"):
            running = {node: domain for node, domain in there.items() if domain.isActive() and not is_arriving(domain)}
            if text is None:
                domain = next(iter((running or there).values()))
                text = str(domain.XMLDesc(libvirt.VIR_DOMAIN_XML_INACTIVE | libvirt.VIR_DOMAIN_XML_SECURE))
            node, domain = next(iter(running.items()), (None, None))
            images, local = disks_in(text if domain is None else domain.XMLDesc())
        if f"{name}.{TPM}" in self._images:
            images = (*images, f"{self.pool}/{name}.{TPM}")
        return FoundVm(name, text, images, local, node, domain, managed)
