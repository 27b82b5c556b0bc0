# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the checks of other VMs need to know about a VM, so that they can do without its variables. Pure.

The manager checks and plans a change with an excerpt of the inventory: the changed VMs, and those that `related` adds.
The rest are `Inventory.others`. A new check that compares VMs needs its variables here.

Private to the collection.
"""

from __future__ import annotations

import hashlib
import ipaddress
import json
import sys
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from ...module_utils.base.resource import Object
from ...module_utils.engines.libvirt.options import derive_mac, spare_mac
from ...module_utils.engines.ovn.addresses import same_host
from ...module_utils.engines.ovn.names import label
from ..cluster.inventory import Inventory, Machine, or_none
from ..cluster.networks import listed
from ..common import ip
from ..common.notations import mac_address
from ..guest_networks.dns import dns_domain
from ..vm.nics import nic_names

# The variables that decide what a VM takes of the nodes, of Ceph's pools, and of the pools of addresses.
SHARE = (
    *("vm_state", "vm_memory", "vm_vcpus", "vm_hugepages", "vm_ha", "vm_node", "vm_nodes", "vm_pair"),
    *("vm_disks", "vm_image", "vm_from", "vm_backup", "vm_nics"),
)
# Beside them, a share has the names of the quotas that the VM counts for.
QUOTAS = "quotas"
LABELS = ("vm_apart", "vm_together", "vm_affinity_strict", "vm_apart_by")
# The names of VMs with their addresses as numbers, by their `share`, and then by their `labels`.
Others = dict[str, dict[str, dict[str, int | None]]]


class Footprint(NamedTuple):
    """One VM, in the types of JSON."""

    has: Sequence[str]  # its name, addresses and labels
    wants: Sequence[str]  # those that it refers to
    kind: str  # the same for VMs of which the checks need only one; empty if they always need this VM
    share: str  # the values of SHARE, as JSON
    labels: str  # those of LABELS
    address: int | None

    @classmethod
    def of_json(cls, found: Sequence[Any]) -> Footprint:
        """Return one that has its texts in common with all others."""
        has, wants, *texts, address = found
        kind, share, labels = map(sys.intern, texts)
        return cls(tuple(has), tuple(wants), kind, share, labels, address)


def footprints(inventory: Inventory, folder: str) -> dict[str, Footprint]:
    """Those of all VMs, as they are written. It doesn't matter in which `folder` the inventory is."""
    balanced = (name for one in inventory.balancers.values() for name in one.get("vms") or [])
    always = {*inventory.managers, *inventory.storage_vms, *balanced, *(inventory.cluster("network_trusted_vms") or ())}
    return {
        name: Footprint(
            sorted(set(_has(vm, inventory))),
            sorted(set(_wants(vm, inventory))),
            "" if name in always or vm.get("vm_pci_devices") else _kind(vm, folder),
            json.dumps({key: vm.get(key) for key in SHARE} | {QUOTAS: _quotas(name, inventory)}, default=str),
            json.dumps({key: vm.get(key) for key in LABELS}, default=str),
            int(vm.address) if vm.address else None,
        )
        for name, vm in inventory.vms.items()
    }


def _quotas(vm: str, inventory: Inventory) -> list[str]:
    """The quotas that a VM counts for."""
    return [name for name, members in inventory.quota_vms.items() if vm in members]


def _nics(vm: Machine) -> list[Object]:
    """The interfaces of a VM; one without a network is a mistake."""
    return [nic for nic in vm.get("vm_nics") if nic.get("network")]


def _bare(text: object) -> str:
    """An address without its prefix, in its usual spelling; empty for anything else, such as dhcp."""
    return str(ip.address(str(text).partition("/")[0]) or "")


def _has(vm: Machine, inventory: Inventory) -> Iterator[str]:
    """What no other VM may have, and the labels that bind it to those that do."""
    yield label(vm.name, dns_domain(inventory))
    yield from (f"{variable} {one}" for variable in ("vm_apart", "vm_together") for one in vm.get(variable))
    yield from filter(None, [_bare(vm.address)])
    for name, nic in zip(nic_names(_nics(vm)), _nics(vm), strict=True):
        given = nic.get("mac") and or_none(mac_address, nic["mac"])
        yield from [given] if given else [derive_mac(vm.name, name), spare_mac(vm.name, name)]
        written = listed(inventory.isolated.get(nic["network"], {}).get("cidr"))
        cidrs = [cidr for one in written if (cidr := or_none(ip.network, one, ""))]
        for address in filter(None, map(_bare, (nic.get("address") or vm.address, nic.get("floating")))):
            yield from (address, *same_host(address, cidrs))


def _wants(vm: Machine, inventory: Inventory) -> Iterator[str]:
    """The VMs that it starts after, those whose disks could have the names of its own, and its gateways."""
    parts = vm.name.split(".")
    names = [*vm.get("vm_start_after"), *(".".join(parts[:count]) for count in range(1, len(parts)))]
    yield from (label(name, dns_domain(inventory)) for name in names)
    yield from filter(None, (_bare(nic.get("gateway")) for nic in _nics(vm)))


def _kind(vm: Machine, folder: str) -> str:
    """A digest of what a VM brings to all: images, an SSH key, and a use of networks and security groups."""
    nics = [
        [nic["network"], nic.get("groups"), *map(bool, map(_bare, (nic.get("address"), nic.get("floating"))))]
        + [bool(nic.get(key)) for key in ("vlan", "gateway")]
        for nic in _nics(vm)
    ]
    found = repr([vm.get("vm_state"), vm.get("vm_images"), vm.key_file, bool(vm.address), nics])
    return hashlib.sha256(found.replace(folder, "").encode(errors="replace")).hexdigest()[:16]


def related(vms: Mapping[str, Footprint], changed: Iterable[str], needed: Iterable[str] = ()) -> set[str]:
    """The VMs that the checks of the `changed` ones have to see, with those that are `needed` for other reasons."""
    found = {name for name in changed if name in vms}
    examples = {vm.kind or (name,): name for name, vm in vms.items() if name not in found}
    new = found | {*examples.values(), *(name for name in needed if name in vms)}
    while new:
        found |= new
        has = {one for name in new for one in vms[name].has}
        sought = has.union(*(vms[name].wants for name in new))
        new = {name for name, vm in vms.items() if not (sought.isdisjoint(vm.has) and has.isdisjoint(vm.wants))} - found
    return found


def packed(vms: Iterable[tuple[str, Footprint]]) -> Others:
    """VMs as `machines` takes them. What many have in common is there once."""
    found: Others = {}
    for name, vm in vms:
        found.setdefault(vm.share, {}).setdefault(vm.labels, {})[name] = vm.address
    return found


def machines(others: Others) -> dict[str, Machine]:
    """VMs with only the variables in SHARE and LABELS. Those with the same values share them."""
    found = {}
    for share, by_labels in others.items():
        common = json.loads(share)
        for labels, addresses in by_labels.items():
            values = common | json.loads(labels)
            for name, number in addresses.items():
                found[name] = Machine(name, values, name, None if number is None else ipaddress.ip_address(number))
    return found
