# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Storage VMs: a node's VM that gets the node's disks and runs the OSDs on them. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterator
from fnmatch import fnmatch

from ...module_utils.base.problem import mistake
from ...module_utils.base.resource import Object, ResourceError
from ...module_utils.base.units import MIB, format_size, parse_size
from ...module_utils.engines.node.pci import BY_ID
from ...module_utils.engines.osd import selection
from ..cluster.addresses import existing_links, storage_interface
from ..cluster.inventory import Inventory, Machine, attempt, or_none
from ..common import ip
from ..common.schema import Problems, nearest, some

# Memory of a storage VM for its own system.
SYSTEM_MEMORY = 1024 * MIB
LEAST_SYSTEM_MEMORY = 512 * MIB
# An OSD sometimes exceeds osd_memory_target (by some 20 %, says Ceph's "Hardware Recommendations").
OSD_SHARE = 1.2
# By default, a storage VM's address in the storage network is its node's plus this number.
ADDRESS_STEP = 100
PAGE = "docs/handbook/setup/storage-vms.md"


def given_away(node: Machine) -> bool:
    """Whether the node's disks belong to a storage VM."""
    return bool(node.get("ceph_osd_placement") == "vm")


def wants_osds(node: Machine) -> bool:
    """Whether the node should have OSDs at all."""
    return bool(node.get("ceph_osd_devices") or node.get("ceph_osd_filter"))


def osd_devices(node: Machine) -> list[Object]:
    """The disks of a node that ceph_osd_devices matches, including those that a storage VM already has."""
    facts = node.facts or {}
    if not given_away(node):
        return list(facts["osd_devices"])
    patterns = node.get("ceph_osd_devices") or ["/dev/*"]
    kept = [disk for one in facts["pci_devices"] for disk in one["kept_disks"] if _means(patterns, disk["aliases"])]
    found = [device | {"path": _lasting(device, patterns)} for device in facts["osd_devices"]]
    found += [disk | {"path": _lasting(disk, patterns), "kept": True} for disk in kept]
    return sorted(found, key=lambda device: str(device["path"]))


def has_disks(node: Machine) -> bool:
    """Whether a storage VM already has disks of the node."""
    return given_away(node) and any(device.get("kept") for device in osd_devices(node))


def _means(patterns: list[str], names: list[str]) -> bool:
    """Whether patterns like those in ceph_osd_devices match a disk with these names."""
    without = [pattern[1:] for pattern in patterns if pattern.startswith("!")]
    if any(fnmatch(name, pattern) for name in names for pattern in without):
        return False
    return any(fnmatch(name, pattern) for name in names for pattern in patterns)


def _lasting(device: Object, patterns: list[str]) -> str:
    """The name that identifies a disk both on the node and in the storage VM; preferably one that matches."""
    names = sorted(name for name in device["aliases"] if name.startswith(BY_ID))
    meant = [name for name in names if _means(patterns, [name])]
    return str(next(iter(meant or names), device["aliases"][0]))


def selected(node: Machine) -> list[Object]:
    """The disks of a node for its storage VM. Raise ResourceError if there are not enough."""
    facts = node.facts or {}
    options = (node.get("ceph_osd_filter"), facts["ceph"]["fsid"], node.get("ceph_osd_wipe") or [])
    chosen: list[Object] = selection.select(osd_devices(node), *options)
    for device in chosen:
        if not device["path"].startswith(BY_ID):
            raise ResourceError(
                mistake(
                    "ceph_osd_placement",
                    f"ceph_osd_placement: {device['path']} has no name in {BY_ID}, so the storage VM could not "
                    "identify it; remove it from ceph_osd_devices, or set ceph_osd_placement: host.",
                )
            )
    return chosen


def selectors(node: Machine, chosen: list[Object]) -> list[str]:
    """One disk for each PCI device that is passed through, as several disks may share a device."""
    found: dict[str, str] = {}
    for device in chosen:
        behind = [one["address"] for one in (node.facts or {})["pci_devices"] if _is_behind(device, one)]
        found.setdefault(behind[0] if behind else device["path"], device["path"])
    return list(found.values())


def _is_behind(device: Object, controller: Object) -> bool:
    """Whether a disk is, or was, attached to a PCI device."""
    if device.get("kept"):
        return any(device["aliases"] == disk["aliases"] for disk in controller["kept_disks"])
    return device["kernel"] in controller["disks"]


def _controllers(vm: Machine, node: Machine, inventory: Inventory) -> list[Object]:
    """The PCI devices with disks that a storage VM has now. While it has them, the node can't see what is on those."""
    facts = node.facts or {}
    own = next((one.get("pci_devices") for one in facts["domains"] if one["name"] == vm.name), None)
    declared = {
        selector
        for other in inventory.vms.values()
        if other.get("vm_node") == node.name
        for selector in other.get("vm_pci_devices")
    }
    kept = [one for one in facts["pci_devices"] if one["kept_disks"] and one["kept_for"] not in declared]
    return [one for one in kept if own is None or one["address"] in own]


def _unlisted(vm: Machine, node: Machine, chosen: list[Object], inventory: Inventory) -> list[Object]:
    """The disks of a storage VM whose controllers the inventory no longer chooses. Each may have an OSD."""
    left = [one for one in _controllers(vm, node, inventory) if not any(_is_behind(disk, one) for disk in chosen)]
    return [disk | {"path": _lasting(disk, []), "kept": True} for one in left for disk in one["kept_disks"]]


def _stays(vm: Machine, device: Object) -> str:
    """Why a disk stays in a storage VM, and how it leaves."""
    return (
        f"{device['path']} is no longer chosen for OSDs, but stays in {vm.name}, because it may have one; list it in "
        f"ceph_osd_devices again, or see {PAGE}#remove-a-disk."
    )


def osd_count(vm: Machine, node: Machine, inventory: Inventory) -> int:
    """How many OSDs a storage VM runs."""
    return len(inventory.osd_disks.get(vm.name, [])) * (node.get("ceph_osds_per_device") or 1)


def memory_for_osds(each: str, count: int) -> str:
    """The memory that a storage VM needs for OSDs with so much memory `each`, in steps of 64 MiB."""
    size = SYSTEM_MEMORY + count * parse_size(each) * OSD_SHARE
    step = 64 * MIB
    return format_size(-(-int(size) // step) * step)


def bridge(node: Machine) -> str | None:
    """The bridge that connects VMs to Ceph's network; None if the node has none."""
    network = node.get("network_storage")
    if network:
        return network.get("interface") if network.get("interface") in node.get("network_bridges") else None
    own = or_none(storage_interface, node)
    for name in node.get("network_bridges"):
        if own and str(own) in [one for link in existing_links(node, name) for one in link["addresses"]]:
            return str(name)
    return None


def complete_storage_vms(inventory: Inventory, problems: Problems, bad: set[str]) -> None:
    """Derive disks, sizes and an address in Ceph's network for the storage VMs from their nodes."""
    done = set(bad)
    for vm in inventory.osd_vms():
        node = inventory.nodes.get(vm.get("vm_node") or "")
        if node is None or not node.facts or not given_away(node) or {vm.name, node.name} & done:
            continue
        done.add(node.name)
        chosen = or_none(selected, node) or []
        inventory.osd_disks[vm.name] = chosen
        unlisted = _unlisted(vm, node, chosen, inventory)
        for device in unlisted:
            problems.warn(node.name, _stays(vm, device))
        count = osd_count(vm, node, inventory) + len(unlisted) * (node.get("ceph_osds_per_device") or 1)
        # The flavour of all VMs is not meant for it.
        own = vm.given - vm.flavoured
        memory = {} if "vm_memory" in own else {"vm_memory": memory_for_osds(node.get("ceph_osd_memory"), count)}
        vm.vars |= {"vm_flavour": ""} | memory
        vm.vars |= {} if "vm_vcpus" in own else {"vm_vcpus": 1 + count}
        vm.vars["vm_pci_devices"] = [*vm.get("vm_pci_devices"), *selectors(node, [*chosen, *unlisted])]
        attempt(problems, vm.name, _join, vm, node)


def _join(vm: Machine, node: Machine) -> None:
    """Set the address of the NIC in the storage network. Raise ResourceError if it is outside that network."""
    if not node.get("network_storage"):
        return
    own, link = storage_interface(node), bridge(node)
    # Other VMs may share the variable.
    vm.vars["vm_nics"] = [dict(nic) for nic in vm.get("vm_nics")]
    for number, nic in enumerate(vm.get("vm_nics")):
        if link is None or nic["network"] != link or (nic.get("address") is None and number == 0 and vm.address):
            continue
        what, text = f"vm_nics[{number}].address", nic.get("address") or str(own.ip + ADDRESS_STEP)
        nic["address"] = text if text == "dhcp" else str(ip.place_in(own.network, text, what))


def storage_address(vm: Machine, node: Machine, nics: list[Object]) -> str | None:
    """The address of a storage VM's OSDs; None if it has none or uses DHCP."""
    link = bridge(node)
    found = next((nic["address"] for nic in nics if nic["network"] == link), None)
    return found and str(ip.interface(found, vm.name).ip)


def check(inventory: Inventory, problems: Problems, bad: set[str]) -> None:
    """Run all checks of storage VMs that don't depend on running domains."""
    for name in inventory.storage_vms:
        if name not in inventory.vms:
            problems.add(name, "it is in the group storage_vms, but not in vms; make storage_vms a child group of vms.")
    for vm in (vm for vm in inventory.vms.values() if vm.name in inventory.storage_vms and vm.name not in bad):
        problems.extend(vm.name, _check_removal(vm, inventory))
    owners: dict[str, str] = {}
    for vm in inventory.osd_vms():
        other = owners.setdefault(vm.get("vm_node") or "", vm.name)
        if vm.name not in bad:
            problems.extend(vm.name, _check_vm(vm, inventory, other))
    for node in inventory.nodes.values():
        if node.name not in bad and given_away(node):
            problems.extend(node.name, _check_node(node, owners))


def _check_removal(vm: Machine, inventory: Inventory) -> Iterator[str]:
    """Check that a storage VM has given back its disks before it goes. Their OSDs would stop with it."""
    if vm.get("vm_state") != "absent" or not is_defined(vm, inventory):
        return
    if kept := [one["address"] for one in _controllers(vm, inventory.nodes[vm.get("vm_node")], inventory)]:
        yield mistake(
            "vm_state",
            f"vm_state is absent, but it still has the disks behind {some(kept)}, which may have OSDs; see "
            f"{PAGE}#move-the-osds-to-the-node-or-back.",
        )


def _check_node(node: Machine, owners: dict[str, str]) -> Iterator[str]:
    """Check a node whose disks belong to a storage VM."""
    if wants_osds(node) and node.name not in owners:
        yield mistake(
            "ceph_osd_placement",
            f"ceph_osd_placement is vm, but the node has no storage VM; add a line such as 'store-{node.name}: "
            f"{{ansible_host: ADDRESS, vm_node: {node.name}}}' to the group storage_vms, or set ceph_osd_placement: "
            "host.",
        )
    if node.get("ceph_osd_db_devices"):
        yield mistake(
            "ceph_osd_db_devices",
            "ceph_osd_db_devices needs ceph_osd_placement: host; a storage VM keeps databases on the OSDs' own disks.",
        )
    if (node.get("network_storage") or {}).get("interface") and bridge(node) is None:
        link = node.get("network_storage")["interface"]
        yield mistake(
            "network_storage",
            f"network_storage.interface: {link} is not a bridge, but the storage VM needs one to that network; set "
            f"network_bridges: {{storage: {{ports: [{link}], addresses: []}}}} and interface: storage.",
        )


def _check_vm(vm: Machine, inventory: Inventory, owner: str) -> Iterator[str]:
    """Check a storage VM; `owner` is the first one that has its node's disks."""
    if not vm.get("vm_node"):
        yield mistake(
            "vm_node",
            f"vm_node is missing; set it to the node whose disks the VM gets, one of {some(inventory.nodes)}.",
        )
        return
    node = inventory.nodes.get(vm.get("vm_node"))
    if node is None:
        return
    if owner != vm.name:
        yield mistake(
            "vm_node",
            f"vm_node: {node.name} already has the storage VM {owner}, and can have only one; remove one of the two.",
        )
        return
    if not given_away(node):
        yield f"{node.name} has ceph_osd_placement: host; set it to vm, or remove {vm.name} from storage_vms."
        return
    if not wants_osds(node):
        yield f"{node.name} has no ceph_osd_devices, so this VM has nothing to do; add some, or remove the VM."
    yield from _check_options(vm, inventory)
    yield from _check_room(vm, node, inventory)


def _check_options(vm: Machine, inventory: Inventory) -> Iterator[str]:
    """Check the options that are forbidden or required for a storage VM."""
    image, disks = vm.get("vm_image"), vm.get("vm_disks")
    if not image:
        yield mistake("vm_image", "vm_image is missing; set it, because a storage VM's disk is created from an image.")
    elif image not in inventory.images or inventory.images[image].get("made"):
        yield mistake("vm_image", f"vm_image: {image} is not in vm_images; {nearest(image, inventory.images)}")
    if len(disks) > 1 or any(disk.get("image") or disk.get("pool") for disk in disks):
        yield mistake(
            "vm_disks",
            "vm_disks: a storage VM has one disk, on its node, and only its size can be set; ceph_osd_devices of the "
            "node selects the disks for OSDs.",
        )
    if vm.get("vm_power") != "running":
        yield mistake(
            "vm_power", f"vm_power is {vm.get('vm_power')}, but without this VM the node has no OSDs; remove vm_power."
        )


def _check_room(vm: Machine, node: Machine, inventory: Inventory) -> Iterator[str]:
    """Check the memory for its OSDs, and its connection to Ceph's network."""
    count, link = osd_count(vm, node, inventory), bridge(node)
    least = LEAST_SYSTEM_MEMORY + count * parse_size(node.get("ceph_osd_memory"))
    if parse_size(vm.get("vm_memory")) < least:
        yield mistake(
            "vm_memory",
            f"vm_memory {vm.get('vm_memory')} is too little for {count} OSD{'s' if count != 1 else ''} with "
            f"ceph_osd_memory {node.get('ceph_osd_memory')}; set at least {format_size(least)}, or leave it empty "
            f"(vm_memory: ) for {memory_for_osds(node.get('ceph_osd_memory'), count)}.",
        )
    if link is None:
        if not node.get("network_storage") and node.facts:
            yield f"{node.name} has no bridge in Ceph's network, which is that of ansible_host; add one."
        return
    nics = [nic for nic in vm.get("vm_nics") if nic["network"] == link]
    if not nics:
        yield mistake(
            "vm_nics",
            f"vm_nics: the VM has no interface in {link}, which leads to Ceph's network; add {{network: {link}}}.",
        )
    elif nics[0].get("address") == "dhcp" or (not nics[0].get("address") and not vm.address):
        yield mistake("vm_nics", f"vm_nics: the address in {link}, Ceph's network, must not change; set a fixed one.")
    elif nics[0].get("groups"):
        yield mistake(
            "vm_nics", f"vm_nics: security groups in {link}, Ceph's network, could cut off its OSDs; remove them."
        )


def wanted_local_images(inventory: Inventory) -> list[str]:
    """The images from which disks of storage VMs still have to be created; a defined VM has its disk."""
    wanting = [vm for vm in inventory.osd_vms() if not is_defined(vm, inventory)]
    return list(dict.fromkeys(vm.get("vm_image") for vm in wanting if vm.get("vm_image") in inventory.images))


def is_defined(vm: Machine, inventory: Inventory) -> bool:
    """Whether the storage VM is already defined on its node."""
    node = inventory.nodes.get(vm.get("vm_node") or "")
    return any(domain["name"] == vm.name for domain in ((node and node.facts) or {}).get("domains", []))
