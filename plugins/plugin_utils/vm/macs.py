# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps derived MAC addresses from colliding. Pure.

The usual one has 24 bits of a hash, so among 10,000 interfaces a few pairs are the same. One of each pair gets 40 bits.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterable

from ...module_utils.engines.libvirt.options import derive_mac, spare_mac
from ..cluster.inventory import Inventory


def holders(inventory: Inventory) -> dict[str, set[str]]:
    """The VMs that have each MAC address now, whether they are declared or not."""
    found: dict[str, set[str]] = {}
    for node in inventory.nodes.values():
        facts = node.facts or {}
        own = [(domain["name"], domain.get("macs", [])) for domain in facts.get("domains", [])]
        for vm, macs in (*own, *(facts.get("vm_macs") or {}).items()):
            for mac in macs:
                found.setdefault(mac, set()).add(vm)
    return found


def spare_macs(nics: Iterable[tuple[str, str]], held: dict[str, set[str]]) -> dict[tuple[str, str], str]:
    """The addresses of the interfaces, as VM and name, that can't have their usual one. Each keeps what it has."""
    found, taken = {}, set()
    for vm, name in sorted(nics):
        usual, spare = derive_mac(vm, name), spare_mac(vm, name)
        if vm in held.get(spare, ()) or usual in taken or vm not in held.get(usual, (vm,)):
            found[vm, name] = spare
        else:
            taken.add(usual)
    return found
