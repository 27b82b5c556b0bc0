# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check the variables of all VMs, and what one needs to be logged in to. Pure.

Private to the collection.
"""

from __future__ import annotations

import re
from collections.abc import Iterator

from ...module_utils.base.problem import mistake
from ...module_utils.base.resource import Object, ResourceError
from ...module_utils.base.units import natural
from ...module_utils.engines.libvirt.from_xml import FOLLOWS_HOST
from ..cluster.inventory import Inventory, Machine, attempt, homes
from ..cluster.networks import VmNetworks
from ..common.schema import Problems, nearest, some
from ..ha.plan import protected
from . import cloud_init, copies, guest, naming
from .address_checks import check_addresses, check_name_servers
from .candidates import check_home, nodes_with_networks
from .disks import check_disks, check_missing, check_pools, disk_pools, is_copied, known_images
from .nics import nic_names, vm_nics
from .origin import BACKUP, origin

LOGIN = ("ansible_host", "ansible_user")


def is_harmless(name: str, value: object) -> bool:
    """Whether a variable only describes a VM. A forged backup could have one that runs commands on the controller."""
    return name.startswith("vm_") or (name in LOGIN and re.fullmatch(r"[\w:][\w.:@-]*", str(value)) is not None)


def check(inventory: Inventory, networks: VmNetworks, problems: Problems, bad: set[str]) -> dict[str, frozenset[str]]:
    """Check all VMs; return the nodes that can run each."""
    among: dict[str, frozenset[str]] = {}
    check_pools(inventory, problems)
    check_missing(inventory, problems)
    places, used = homes(inventory), []
    for vm in inventory.present():
        if vm.name in bad:
            continue
        nodes = nodes_with_networks(vm, inventory, problems)
        if nodes:
            among[vm.name] = nodes
            used += [(vm.name, nic) for nic in attempt(problems, vm.name, vm_nics, vm, networks) or []]
        if copies.starts_unplugged(vm, inventory):
            problems.warn(vm.name, copies.UNPLUGGED)
        problems.extend(vm.name, _check_vm(vm, places[vm.name], nodes, inventory))
    check_addresses(inventory, used, networks, problems)
    check_name_servers(inventory, used, {name for name, there in places.items() if there}, problems)
    return among


def _check_vm(vm: Machine, there: dict[str, Object], nodes: frozenset[str], inventory: Inventory) -> Iterator[str]:
    """Check all but the networks of a VM. `there` are its domains, and `nodes` can run it."""
    yield from _check_origin(vm, inventory)
    if vm.name not in inventory.storage_vms:
        # The size of a line says nothing while it may mean another disk.
        yield from list(naming.check_disk_names(vm, inventory)) or check_disks(vm, inventory)
    yield from naming.check_nic_names(vm, nic_names(vm.get("vm_nics")), inventory)
    yield from check_home(vm, there)
    yield from _check_login(vm, inventory)
    yield from _check_cpu(vm, there, nodes, inventory)
    yield from guest.check(vm, there, nodes, inventory)
    yield from guest.check_tpm(vm, there, bool(disk_pools(vm, {"name": guest.TPM}, inventory)), inventory)


def _check_origin(vm: Machine, inventory: Inventory) -> Iterator[str]:
    """Check where the disks of a VM come from."""
    try:
        source = origin(vm)
    except ResourceError as error:
        yield error.sentence
        return
    if source is None or source.kind == BACKUP or not is_copied(vm, inventory) or not inventory.answered():
        return
    if source.vm not in inventory.once(_owners):
        yield mistake(
            "vm_from",
            f"vm_from: {source.vm} has no disks in the cluster; correct the name, or add {vm.name} after a run that "
            f"has created {source.vm}.",
        )


def _owners(inventory: Inventory) -> set[str]:
    """The names of the VMs to which the existing images may belong: all that stands before a dot."""
    names = (image.partition("/")[2].split(".") for image in known_images(inventory))
    return {".".join(parts[:count]) for parts in names for count in range(1, len(parts))}


def _cpu_models(node: Machine) -> set[str] | None:
    """The CPU models that guests can have on a node; None if they are unknown, as before libvirt is installed."""
    facts = node.facts or {}
    known = node.get("libvirt_domain_type") in ("auto", facts.get("domain_type"))
    return set(facts["cpu_models"]) if known and facts.get("cpu_models") is not None else None


def _check_cpu(vm: Machine, there: dict[str, Object], nodes: frozenset[str], inventory: Inventory) -> Iterator[str]:
    """Check that all nodes that may run a VM support its CPU model. It could not start on the others."""
    model = vm.get("vm_cpu_model")
    if not model or model in FOLLOWS_HOST:
        return
    if protected(vm, inventory):
        yield from inventory.once(_lacking_model, model, nodes, "vm_nodes")
    else:
        # It stays on its node.
        own = [vm.get("vm_node")] if vm.get("vm_node") in inventory.nodes else nodes.intersection(there)
        yield from inventory.once(_lacking_model, model, frozenset(own) or nodes, "vm_node")


def _lacking_model(inventory: Inventory, model: str, names: frozenset[str], option: str) -> list[str]:
    """The sentence about those of these nodes that lack a CPU model. The variable `option` chooses others."""
    asked = {name: _cpu_models(inventory.nodes[name]) for name in sorted(names, key=natural)}
    known = {name: models for name, models in asked.items() if models is not None}
    lacking = [name for name, models in known.items() if model not in models]
    remedy = f"remove it (the default suits all nodes), or choose other nodes with {option}."
    if lacking and len(lacking) == len(known) and (common := set.intersection(*known.values())):
        remedy = nearest(model, common)
    return (
        [mistake("vm_cpu_model", f"vm_cpu_model: {some(lacking)} can't provide {model}; {remedy}")] if lacking else []
    )


def login_keys(vm: Machine, inventory: Inventory) -> list[str]:
    """The SSH keys that can log in to a VM: its own, or else those of the controller."""
    return inventory.ssh_keys if vm.get("vm_ssh_keys") is None else list(vm.get("vm_ssh_keys"))


def _check_login(vm: Machine, inventory: Inventory) -> Iterator[str]:
    """Check that somebody can log in."""
    if vm.get("vm_image") and not login_keys(vm, inventory) and not cloud_init.LOGINS & vm.get("vm_user_data").keys():
        yield mistake(
            "vm_ssh_keys",
            "vm_ssh_keys is empty and the controller has no ~/.ssh/id_*.pub, so nobody could log in; add a public key.",
        )
