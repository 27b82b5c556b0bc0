# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks of values whose type says too little: host names, addresses and SSH keys. Pure.

Private to the collection.
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterator

from ...module_utils.base.problem import mistake
from ...module_utils.base.units import MIB, parse_size
from ..cluster import flavours, new_vms
from ..cluster.checks import NAME_IT
from ..cluster.inventory import Inventory, Machine
from ..common import ip
from ..common.schema import Problems
from ..internals.parsers import SECTIONS
from ..vm import cloud_init

# No name in DNS or in SSH's configuration looks like this, so it is an address with a mistake.
_NO_NAME = re.compile(r"[\d.,]+|\d+[.,]\d+[.,]\d+[.,]\w*|.*[\s/:,\[\]].*", re.DOTALL)
# The type and the key, which begins with the length of the type's name. Options may stand before them.
_PUBLIC_KEY = re.compile(r"(^|\s)(ssh|ecdsa|sk)-\S+\s+AAAA")


def check(inventory: Inventory, problems: Problems, bad: set[str]) -> None:
    """Check all hosts but those in `bad`."""
    for host in (inventory.managers | inventory.nodes | inventory.vms).values():
        if host.address is None and host.reached != host.name and _NO_NAME.fullmatch(host.reached):
            problems.add(
                host.name,
                mistake(
                    "ansible_host",
                    f"ansible_host: {host.reached!r} is neither an address nor a name; write one such as 192.0.2.11, "
                    "without a prefix or a port.",
                ),
            )
    for vm in inventory.present():
        if vm.name in SECTIONS or vm.name in vm.vars or vm.name.startswith("ansible_"):
            report = problems.add if vm.name not in ("hosts", "children") and _is_new(vm, inventory) else problems.warn
            report(vm.name, "this keyword or variable stands where the name of a VM belongs; correct its indentation.")
        elif vm.address is None and ip.address(vm.reached.partition("@")[2]):
            problems.warn(vm.name, "ansible_host has a user, so the VM doesn't get this address; use ansible_user.")
    for node in inventory.nodes.values():
        _check_keys(node.name, "base_ssh_keys", node.get("base_ssh_keys"), problems)
    _check_vms(inventory, problems, bad)


def _check_vms(inventory: Inventory, problems: Problems, bad: set[str]) -> None:
    """Check the values of all VMs but those in `bad`."""
    spellings = defaultdict[str, list[str]](list)
    for name in inventory.nodes | inventory.vms:
        spellings[name.lower()].append(name)
    for vm in inventory.present():
        if vm.name not in bad:
            problems.extend(vm.name, _check_vm(vm))
            flavours.check(vm.name, vm.vars, problems)
            _check_keys(vm.name, "vm_ssh_keys", vm.get("vm_ssh_keys"), problems)
            for sentence in (*_check_first_boot(vm), *new_vms.check_name(vm.name, spellings[vm.name.lower()])):
                (problems.add if _is_new(vm, inventory) else problems.warn)(vm.name, sentence)


def _check_first_boot(vm: Machine) -> Iterator[str]:
    """Check what a new VM starts with, and what cloud-init sets up in it."""
    yield from cloud_init.check_user(vm)
    yield from new_vms.check_memory(vm.get("vm_memory"))
    if ip.address(vm.name) and vm.get("vm_image") and "hostname" not in vm.get("vm_user_data"):
        yield f"a VM's name becomes its hostname, up to the first dot; {NAME_IT}"


def _is_new(vm: Machine, inventory: Inventory) -> bool:
    """Whether a VM is known to have no disks yet."""
    disk = (vm.get("vm_disks") or [{}])[0].get("name") or "disk0"
    images = [
        inventory.volume_nodes,
        *(node.facts.get("images") or {} for node in inventory.nodes.values() if node.facts),
    ]
    names = [f"{pool}/{vm.name}.{disk}" for pool in inventory.image_pools]
    return inventory.answered() and not any(name in there for there in images for name in names)


def _check_vm(vm: Machine) -> Iterator[str]:
    """Check what would otherwise only fail in libvirt, or in the guest."""
    for name in ("vm_memory", "vm_memory_max"):
        if vm.get(name) and (size := parse_size(vm.get(name))) % MIB:
            yield mistake(
                name, f"{name}: {vm.get(name)} is not a whole number of MiB; write {size // MIB + 1}MiB, for example."
            )
    for number, nic in enumerate(vm.get("vm_nics")):
        written = [("gateway", nic.get("gateway")), *(("dns", one) for one in nic.get("dns") or [])]
        for key, text in written:
            if text and ip.address(text) is None:
                yield mistake(
                    "vm_nics",
                    f"vm_nics[{number}].{key}: {text!r} is not an IP address; write one such as 192.0.2.1, "
                    "without a prefix.",
                )


def _check_keys(host: str, variable: str, keys: list[str] | None, problems: Problems) -> None:
    """Check that entries are public keys. One may be a private key, so none is shown."""
    good = any(map(_PUBLIC_KEY.search, keys or []))
    for number, key in enumerate(keys or []):
        if key.strip() and not key.startswith("#") and not _PUBLIC_KEY.search(key):
            (problems.warn if good else problems.add)(
                host,
                mistake(
                    variable,
                    f"{variable}[{number}] is not a public SSH key; write the content of the .pub file, or "
                    "\"{{ lookup('file', '~/.ssh/id_ed25519.pub') }}\".",
                ),
            )
