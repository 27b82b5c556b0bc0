# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Gives the VMs' interfaces addresses from the pools of their bridges, which they keep. Pure.

The record of a VM's addresses is part of its cloud-init seed in Ceph. So it is written before the VM starts, and is
renamed and removed with the VM. The nodes have a copy of all records, for Ansible, the manager, and runs without Ceph.

Private to the collection.
"""

from __future__ import annotations

from typing import TypeAlias

from ...module_utils.base.problem import mistake
from ...module_utils.base.resource import Object
from ...module_utils.engines.libvirt.options import derive_mac, spare_mac
from ..cluster.inventory import Inventory, Machine, answers, first_pool, homes, is_blind
from ..cluster.networks import VmNetworks
from ..cluster.plan_types import LeasePlan
from ..common import ip
from ..common.notations import mac_address
from ..common.schema import Problems
from ..vm import macs, past
from ..vm.disks import known_images
from ..vm.nics import nic_names
from .pools import read_pools

# The address of each interface, by VM.
Records: TypeAlias = dict[str, dict[str, str]]
POOL = "pool"
# In a seed's record, this and an address stand in place of an interface that has given the address up.
FORMER = "former "


def copied(inventory: Inventory) -> Records:
    """The nodes' copy of the records. After a fire, it comes from the backup."""
    return next(filter(None, (facts.get("pool_addresses") for facts in answers(inventory))), {})


def recorded(inventory: Inventory) -> Records:
    """The addresses that VMs have now, whether they are declared or not."""
    if is_blind(inventory):
        return copied(inventory)
    seeds: Records = next(filter(None, (facts.get("seed_addresses") for facts in answers(inventory))), {})
    home, images, found = first_pool(inventory), known_images(inventory), {}
    for path, record in seeds.items():
        pool, _slash, image = path.partition("/")
        # A seed stays behind when another pool of Ceph becomes the first one.
        if pool == home or f"{home}/{image}" not in images:
            found[image.removesuffix(".seed")] = record
    return found


def strangers(inventory: Inventory, leased: Records) -> dict[str, list[str]]:
    """The addresses of the VMs outside the inventory: those that are `leased` from pools, and those that it gave."""
    found = {vm: list(record.values()) for vm, record in leased.items() if vm not in inventory.vms}
    for vm, record in inventory.once(past.records).items():
        if vm not in inventory.vms and vm in inventory.once(past.defined):
            found[vm] = list(dict.fromkeys([*found.get(vm, ()), *record.get("addresses", ())]))
    return found


class Interface:
    """An interface of a VM, with the address that the inventory `declares`, and the one that it `had`."""

    def __init__(self, vm: Machine, number: int, name: str, before: Records) -> None:
        """Look at the VM's interface with this number and name."""
        self.vm, self.number, self.name, self.where = vm, number, name, f"vm_nics[{number}]"
        self.options: Object = vm.get("vm_nics")[number]
        self.network: str = self.options["network"]
        written = self.options.get("address") or (vm.address if number == 0 else None)
        self.insists, self.is_open = written == POOL, written in (None, POOL)
        self.declares = ip.address(str(written).partition("/")[0])
        self.had = ip.address(before.get(vm.name, {}).get(name))

    def declare(self, address: ip.Address | None) -> None:
        """Make it look as if the inventory had an address, or DHCP. Other VMs may share the variable."""
        nics = list(self.vm.get("vm_nics"))
        nics[self.number] = self.options | {"address": str(address or "dhcp")}
        self.vm.vars = self.vm.vars | {"vm_nics": nics}
        if address and self.number == 0 and self.vm.address is None and self.vm.reached == self.vm.name:
            self.vm.address, self.vm.reached = address, str(address)


class Leases:
    """Decides on the addresses of one run."""

    def __init__(self, inventory: Inventory, problems: Problems, *, check_mode: bool) -> None:
        """Read the pools and the records."""
        self.check_mode = check_mode
        self.inventory, self.problems, self.networks = inventory, problems, VmNetworks(inventory)
        self.pools = read_pools(inventory, self.networks, problems)
        self.before, self.blind = recorded(inventory), is_blind(inventory)
        self.copy = copied(inventory)
        # What a VM gives up is free from the next run on, when the VM is gone.
        self.taken = {ip.address(one) for record in self.before.values() for one in record.values()}
        self.strangers = strangers(inventory, self.before)
        self.taken |= {ip.address(one) for own in self.strangers.values() for one in own}
        self.after = {vm: record for vm, record in self.before.items() if vm not in inventory.vms}
        self.holders = macs.holders(inventory)
        self.defined: set[str] = set().union(*self.holders.values())
        # The VMs that may get an address once Ceph answers.
        self.waiting: list[str] = []

    def assign(self, vms: list[Machine]) -> None:
        """Complete these VMs. The result doesn't depend on their order."""
        nics = [
            Interface(vm, number, name, self.before)
            for vm in sorted(vms, key=lambda vm: vm.name)
            for number, name in enumerate(nic_names(vm.get("vm_nics")))
        ]
        bridged = (nic for nic in nics if nic.network not in self.inventory.isolated)
        declared: dict[object, str] = {nic.declares: nic.vm.name for nic in bridged if nic.declares}
        for nic in sorted(nics, key=lambda nic: self.wish(nic) is None):
            if reason := self.why_not(nic):
                if nic.insists:
                    self.problems.add(nic.vm.name, mistake(nic.where, f"{nic.where}.address can't be pool: {reason}."))
                    nic.declare(None)
            elif nic.is_open:
                address = self.kept(nic) or self.fresh(nic)
                if address in declared:
                    text = f"{nic.vm.name} has {address} from the pool of {nic.network}; choose one outside the pool."
                    self.problems.add(declared[address], text)
                    address = None
                self.note(nic, address)
                if address or nic.insists:
                    nic.declare(address)
            elif nic.declares and nic.declares in (self.pools.get(nic.network) or ()):
                # So it stays taken if the VM leaves the inventory, and stays the VM's if only the address does.
                self.note(nic, nic.declares)
        self.hold_back(vms)
        self.check_strangers(declared)

    def wish(self, nic: Interface) -> ip.Address | None:
        """The address that an interface had according to the nodes. It comes first, if its seed is lost."""
        return ip.address(self.copy.get(nic.vm.name, {}).get(nic.name))

    def note(self, nic: Interface, address: ip.Address | None) -> None:
        """Record the address of an interface."""
        if address:
            self.after.setdefault(nic.vm.name, {})[nic.name] = str(address)
            self.taken.add(address)

    def why_not(self, nic: Interface) -> str:
        """Why an interface can't have an address from a pool, and the remedy; empty if it can."""
        if nic.network not in self.pools and (nic.insists or nic.network in self.inventory.isolated):
            return f"{nic.network} has none; set `pool` for a bridge in network_bridges, or remove it"
        if nic.options.get("vlan"):
            return f"the pool of {nic.network} is not for its VLANs; write an address, or dhcp"
        if not nic.vm.get("vm_image"):
            return "only cloud-init can tell a VM its address, and that needs vm_image; remove it"
        if nic.vm.name in self.inventory.managers or nic.vm.name in self.inventory.storage_vms:
            return "the manager and storage VMs need an address in the inventory; write one"
        return ""

    def kept(self, nic: Interface) -> ip.Address | None:
        """The address that an interface has from an earlier run, if it can stay."""
        pool = self.pools.get(nic.network)
        if nic.had is None or (nic.network in self.pools and pool is None):
            return None
        cidr = self.networks[nic.network].cidr
        if cidr is None or not ip.usable(cidr, nic.had):
            self.problems.warn(nic.vm.name, f"{nic.where} loses {nic.had}, which is not in the network {nic.network}.")
            return None
        if nic.had in (pool or ()):
            return nic.had
        if nic.insists:
            return None
        self.problems.warn(
            nic.vm.name,
            f"{nic.where} keeps {nic.had}, which is in no pool of {nic.network}; set its `address` to that, to pool or "
            "to dhcp.",
        )
        return nic.had

    def fresh(self, nic: Interface) -> ip.Address | None:
        """A free address for an interface, unless it uses DHCP already."""
        pool = self.pools.get(nic.network)
        if pool is None:
            return None
        if self.blind:
            self.waiting.append(nic.vm.name)
            return None
        if not (nic.insists or nic.had) and self.exists(nic):
            self.problems.warn(
                nic.vm.name,
                f"{nic.where} is older than the pool of {nic.network}, and uses DHCP; set its `address` to pool, or to "
                "dhcp.",
            )
            return None
        if (wish := self.wish(nic)) and pool.offers(wish) and wish not in self.taken:
            return wish
        found = pool.choose(f"{nic.vm.name}/{nic.name}", self.taken)
        if found is None and self.inventory.answered():
            self.problems.add(
                nic.vm.name,
                mistake(
                    "network_bridges",
                    f"network_bridges.{nic.network}.pool has no free address left; enlarge it, or remove other VMs in "
                    "an earlier run.",
                ),
            )
        return found

    def exists(self, nic: Interface) -> bool:
        """Whether a VM has an interface already. If its definition is on a node that is down, it may have."""
        vm, given = nic.vm.name, nic.options.get("mac")
        if vm not in self.defined:
            return f"{first_pool(self.inventory)}/{vm}.seed" in known_images(self.inventory)
        own = [mac_address(given)] if given else [derive_mac(vm, nic.name), spare_mac(vm, nic.name)]
        return any(vm in self.holders.get(mac, ()) for mac in own)

    def hold_back(self, vms: list[Machine]) -> None:
        """Keep what a running VM gives up from others: it uses that until cloud-init runs again."""
        places = homes(self.inventory)
        for vm in (vm.name for vm in vms if any(domain["active"] for domain in places[vm.name].values())):
            for address in sorted({*self.before.get(vm, {}).values()} - {*self.after.get(vm, {}).values()}):
                self.after.setdefault(vm, {})[FORMER + address] = address

    def check_strangers(self, declared: dict[object, str]) -> None:
        """Refuse a declared address that a VM outside the inventory has."""
        # In check mode, a rename looks like that. Without Ceph, the records may be old, and this run may repair it.
        report = self.problems.warn if self.check_mode or self.blind else self.problems.add
        for owner, addresses in sorted(self.strangers.items()):
            for address in addresses:
                if (vm := declared.get(ip.address(address))) and vm not in self.inventory.unfinished:
                    report(
                        vm,
                        f"{address} also belongs to {owner}, which is not in the inventory; choose another, add "
                        f"{owner} with vm_state: absent, or rename it with playbooks/vm/rename.yml.",
                    )

    def plan(self) -> LeasePlan | None:
        """The records of all VMs, those that the seeds need, and the VMs that wait for Ceph; None without any."""
        if not (self.before or self.after or self.waiting):
            return None
        seeds = {vm: self.after.get(vm, {}) for vm in self.inventory.vms if vm in self.before or vm in self.after}
        present = {
            vm: own
            for vm, record in self.after.items()
            if (own := {name: address for name, address in record.items() if not name.startswith(FORMER)})
        }
        return {"vms": present, "seeds": seeds, "waiting": list(dict.fromkeys(self.waiting))}


def complete_addresses(inventory: Inventory, problems: Problems, *, check_mode: bool = False) -> None:
    """Give the VMs their addresses from pools, as if the inventory declared them; except for VMs with problems."""
    bad, leases = problems.hosts(), Leases(inventory.with_others(), problems, check_mode=check_mode)
    vms = (leases.inventory if leases.pools or leases.before else inventory).present()
    leases.assign([vm for vm in vms if vm.name not in bad])
    inventory.leases = leases.plan()
