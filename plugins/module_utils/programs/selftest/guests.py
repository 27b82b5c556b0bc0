# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The guests of a run: made, asked and removed by the same resources as the VMs of the inventory.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from functools import cached_property
from typing import Any, NamedTuple

from ansible.module_utils.common.arg_spec import ArgumentSpecValidator

from ...base.module import argument_spec
from ...base.resource import Object, Resource, ResourceError
from ...cluster.ha.state import is_installed
from ...cluster.ha.vm import COMMON, Vms
from ...cluster.vms import registry
from ...cluster.vms.domain import Domains
from ...cluster.volumes.seeds import Seeds
from ...engines.libvirt.connection import CONNECTION as LIBVIRT
from ...engines.libvirt.connection import explained
from ...engines.libvirt.load import NodeLoad
from ...engines.libvirt.options import spare_mac
from ...engines.libvirt.spec import AUTOSTART, DOMAIN, PLACEMENT, STORAGE
from ...engines.ovn.port import BRIDGE, port_name
from ...engines.tiny import mark
from ...verbs.snapshot.find import VmFinder
from . import ceph, isolated
from .agent import Agent
from .apply import apply
from .disks import MAIN, Disk
from .store import guest_options

MEMORY = "128MiB"
# Below that of every VM, so that Pacemaker takes a guest's room whenever a VM needs it.
PRIORITY = -999_999
SHUTDOWN_SECONDS = 30
# A guest has that many interfaces at most.
NICS = 8
SEED: Object = {"state": "present", "file": None, "files": None, "user_data": None}


class Place(NamedTuple):
    """A guest, the node where it should start, and its networks."""

    name: str
    node: str
    networks: Sequence[Object] = ()


class GuestVms(Vms):
    """VMs that change nothing that they share with the others: the CPU of each node."""

    @cached_property
    def wanted_cpus(self) -> dict[str, str]:
        """Return the CPUs as they are."""
        return self.node_cpus

    def measure(self) -> dict[str, NodeLoad]:
        """Leave the load aside, because each guest prefers a node."""
        return {}


def apply_domains(resource: type[Resource], items: list[Object], **params: object) -> None:
    """Apply domains or VMs, with the defaults of their many options."""
    options, common = (DOMAIN | PLACEMENT, COMMON) if issubclass(resource, Vms) else (DOMAIN | AUTOSTART, {})
    validator = ArgumentSpecValidator(argument_spec(resource.plural, options, common | STORAGE | LIBVIRT))
    checked = validator.validate(params | {resource.plural: items})
    if checked.error_messages:
        raise ResourceError(f"The self-test's guests are invalid: {checked.error_messages[0]}")
    complete = dict(checked.validated_parameters)
    apply(resource, complete.pop(resource.plural), **complete)


def mac_of(guest: str, network: Object) -> str:
    """Return the MAC address of a guest in a network. It has 40 random bits, so that no VM has the same."""
    return spare_mac(guest, network["name"])


def interface(guest: str, number: int, network: Object) -> Object:
    """Return the options of a guest's interface."""
    mac = mac_of(guest, network)
    where = {"bridge": BRIDGE, "port": port_name(mac)} if network["isolated"] else {"bridge": network["network"]}
    return {"name": f"nic{number}", "mac": mac, "vlan": network["vlan"], "mtu": network["mtu"], **where}


class Guests:
    """The guests of one run, as the node that speaks for the cluster sees them."""

    def __init__(self, finder: VmFinder, plan: Object) -> None:
        """Use a connected finder of VMs."""
        self.finder, self.plan, self.pool = finder, plan, finder.pool
        self.base = self.name("base")
        # The guest that migrates, and whose disk is copied.
        self.main = self.name(MAIN)

    def name(self, role: object) -> str:
        """Return the name of a guest of this run."""
        return f"{self.plan['run']}-{role}"

    def disk(self, guest: str) -> Disk | None:
        """Return the disk of a guest, if that is outside Ceph."""
        found: Disk | None = self.plan["disks"].get(guest)
        return found

    def new_copy(self, role: str) -> str:
        """Return the name of a guest whose disk is about to be copied from that of the main one, and beside it."""
        name = self.name(role)
        if disk := self.disk(self.main):
            self.plan["disks"] = {**self.plan["disks"], name: disk}
            if disk["pair"]:
                self.finder.storage[disk["pool"]].assign(name, disk["pair"])
        return name

    def disks_of_copy(self, name: str) -> list[Object]:
        """Return the disks of a clone or a restored guest. Without Ceph, they don't belong in the home."""
        disk = self.disk(name)
        own = {"name": mark.disk_of(name), "pool": disk["pool"]} if disk else {"name": "disk0", "pool": self.pool}
        return [{**own, "size": None}]

    @property
    def options(self) -> Object:
        """Return the options that all guests share."""
        return guest_options(self.finder.storage, self.plan["fsid"]) | {"domain_type": self.plan["domain_type"]}

    def import_base(self, path: str) -> None:
        """Import the image of which all disks are clones."""
        ceph.create_images(
            self.pool, [{"name": self.base, "source": path, "snapshots": ["base"], "protected": ["base"]}]
        )

    def domain(self, place: Place) -> Object:
        """Return the options of a guest's domain."""
        name, disk = place.name, self.disk(place.name)
        pool, image = (disk["pool"], mark.volume_of(name)) if disk else (self.pool, f"{name}.disk0")
        return {
            "name": name,
            "uuid": mark.guest_uuid(name),
            "description": mark.DESCRIPTION,
            "memory": MEMORY,
            "memory_max": MEMORY,
            "vcpus": 1,
            "vcpus_max": 1,
            "power": "running",
            "shutdown_timeout": SHUTDOWN_SECONDS,
            "disks": [{"name": "disk0", "pool": pool, "image": image}],
            "cloud_init": {"pool": self.pool, "image": f"{name}.seed"},
            "nics": [interface(name, number, network) for number, network in enumerate(place.networks)],
        }

    def rules(self, place: Place) -> Object:
        """Return where Pacemaker may run a guest. It is not bound to its node, whose drain it would block."""
        able = set(self.plan["members"]).intersection(*(network["nodes"] for network in place.networks))
        tie: Object = {}
        if disk := self.disk(place.name):
            pool = self.plan["pools"][disk["pool"]]
            able &= set(pool["nodes"])
            tie = {"pair": disk["pair"]} if disk["pair"] else {} if pool["shared"] else {"disks_on": disk["node"]}
        limit = {} if able == set(self.plan["members"]) else {"nodes": sorted(able)}
        return {"prefer": [place.node], "priority": PRIORITY, **limit, **tie}

    def prepare(self, places: Sequence[Place], *, disks: bool = True) -> None:
        """Create what guests need. Their seeds have no keys and no addresses."""
        if disks and not self.plan["main_pool"]:
            clones = [{"name": f"{one.name}.disk0", "clone_of": f"{self.base}@base"} for one in places]
            ceph.create_images(self.pool, clones)
        empty = SEED | {"pool": self.pool, "network_config": {"version": 2, "ethernets": {}}}
        apply(
            Seeds, [empty | {"name": f"{one.name}.seed", "meta_data": {"local-hostname": one.name}} for one in places]
        )
        for one in places:
            isolated.add_ports({mac_of(one.name, net): net["network"] for net in one.networks if net["isolated"]})

    def start(self, places: Sequence[Place]) -> None:
        """Define and start guests. Raise ResourceError if one doesn't start."""
        if self.plan["ha"]:
            wanted = [self.domain(one) | self.rules(one) for one in places]
            apply_domains(GuestVms, wanted, pool=self.pool, members=self.plan["members"], **self.options)
            return
        errors = []
        for one in places:
            try:
                apply_domains(Domains, [self.domain(one)], uri=self.finder.address(one.node), **self.options)
            except ResourceError as error:
                errors.append(str(error))
        if errors:
            raise ResourceError("\n".join(errors))

    def agent(self, name: str) -> Agent:
        """Return the agent of a guest once it answers."""
        return Agent(self.finder.get(name)).wait()

    def main_agent(self) -> Agent:
        """Return the agent of the main guest, which is started if this is the first check that needs it."""
        if self.main not in self.finder.find([self.main]):
            nodes = self.plan["nodes"]
            common = [network for network in self.plan["networks"] if set(nodes) <= set(network["nodes"])]
            disk = self.disk(self.main)
            place = Place(self.main, disk["node"] if disk else nodes[0], common[:NICS])
            self.prepare([place])
            self.start([place])
        return self.agent(self.main)

    def out_of_reach(self) -> str:
        """Return why this node can't copy the disk of the main guest, which is started for that; empty if it can."""
        node, disk = self.main_agent().node, self.disk(self.main)
        if disk and {node, disk["node"]} != {self.plan["speaker"]}:
            return f"Outside Ceph, the guest must run on {self.plan['speaker']} for that, but it is on {node}."
        return ""

    def copy_agent(self, name: str) -> Agent:
        """Start a guest without networks whose disk is there already, and return its agent."""
        disk = self.disk(name)
        place = Place(name, disk["node"] if disk else self.plan["nodes"][-1])
        self.prepare([place], disks=False)
        self.start([place])
        return self.agent(name)

    def registered(self) -> dict[str, bool]:
        """Return the highly available VMs, each with whether it has our mark."""
        texts = registry.read(self.finder.store)[0]
        uuids = {name: text.partition("<uuid>")[2].partition("<")[0] for name, text in texts.items()}
        return {name: mark.is_guest(name, identity) for name, identity in uuids.items()}

    def remove(self, names: Iterable[str] | None = None) -> list[str]:
        """Stop and undefine these guests, or those of all runs; return which. Nothing without the mark is touched."""
        wanted = None if names is None else set(names)
        gone = [name for name, ours in self.registered().items() if ours and (wanted is None or name in wanted)]
        if gone and is_installed():
            absent = [{"name": name, "state": "absent", "shutdown_timeout": SHUTDOWN_SECONDS} for name in gone]
            apply_domains(GuestVms, absent, pool=self.pool, members=self.plan["members"], **self.options)
        for name, vm in self.finder.find(wanted).items():
            if not vm.managed and mark.GUEST.fullmatch(name):
                gone += [name for domain in self.finder.definitions(name).values() if undefine(domain)]
        return gone


def undefine(domain: Any) -> bool:
    """Remove a domain that is not highly available, if it has our mark; return whether it has."""
    with explained(f"domain {domain.name()}"):
        if not mark.is_guest(domain.name(), domain.UUIDString()):
            return False
        persistent = domain.isPersistent()
        if domain.isActive():
            domain.destroy()
        if persistent:
            domain.undefine()
    return True
