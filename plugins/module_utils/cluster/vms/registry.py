# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The definitions of the VMs that the cluster manages: a table in the store, from a VM's name to its domain's XML.

It also has the CPU that guests get on each node, if that is not the node's own. All are read in one operation, and
written in one.

Private to the collection.
"""

from __future__ import annotations

from contextlib import suppress
from typing import Any
from xml.etree import ElementTree

from ...engines.libvirt.hardware import hardware_of
from ...engines.libvirt.report import bridges, cpus_and_memory, is_isolated, macs, volumes
from ...engines.store.interface import Connection, Store
from ..operations import custody, records, work

OBJECT = "cairn.vms"
# The prefix of a node's CPU. The name of a VM has no slash.
CPU = "cpu/"


def read(store: Store) -> tuple[dict[str, str], dict[str, str]]:
    """Return all definitions, and the CPU that guests get on each node."""
    texts = store.entries(OBJECT)
    cpus = {name.removeprefix(CPU): texts.pop(name) for name in list(texts) if name.startswith(CPU)}
    return texts, cpus


def needed_volumes(tree: ElementTree.Element, home: str) -> list[str]:
    """Return the paths of the volumes without which the cluster can't start a VM."""
    tpm = [] if tree.find("devices/tpm") is None else [f"{home}/{tree.findtext('name')}.tpm"]
    return volumes(tree) + tpm


def interfaces(connection: Connection, pools: set[str]) -> dict[str, Any]:
    """Return the networks, MAC addresses, hardware, sizes and volumes of all VMs. While they are off, no node knows."""
    isolated, addresses, versions, sizes = [], {}, {}, {}
    connected: dict[str, list[str]] = {}
    relocations: dict[str, Any] = {}
    paths: dict[str, list[str]] = {}
    noted: dict[str, records.Record] = {}
    for pool in pools:
        with connection.store(pool) as store:
            texts = read(store)[0]
            relocations |= custody.summary(store)
            noted |= {vm: work.without_details(vm, one) for vm, one in records.read(store).items()}
        for name, text in texts.items():
            # The module that manages a VM reports a damaged definition.
            with suppress(ElementTree.ParseError):
                tree = ElementTree.fromstring(text)
                addresses[name], versions[name], sizes[name] = macs(tree), hardware_of(tree), cpus_and_memory(tree)
                paths[name] = needed_volumes(tree, pool)
                isolated += [name] if is_isolated(tree) else []
                for bridge in bridges(tree):
                    connected.setdefault(bridge, []).append(name)
    return {
        "isolated_vms": sorted(isolated),
        "bridge_vms": connected,
        "vm_macs": addresses,
        "vm_hardware": versions,
        "vm_sizes": sizes,
        "vm_relocations": relocations,
        "vm_volumes": paths,
        "vm_records": noted,
    }


def write_definitions(store: Store, put: dict[str, str], remove: list[str]) -> None:
    """Write and remove definitions in one operation."""
    store.put(OBJECT, put, remove)
