# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The definitions of the VMs that the cluster manages: an omap in RADOS, from a VM's name to its domain's XML.

It also has the CPU that guests get on each node, if that is not the node's own. All are read in one operation, and
written in one.

Private to the collection.
"""

from __future__ import annotations

from typing import Any
from xml.etree import ElementTree

from ansible_collections.cairn.hci.plugins.module_utils.ceph.connection import (
    Cluster,
    librados,
    read_omap,
    write_omap,
)
from ansible_collections.cairn.hci.plugins.module_utils.libvirt.report import is_isolated
from ansible_collections.cairn.hci.plugins.module_utils.ovn.port import BRIDGE
from ansible_collections.cairn.hci.plugins.module_utils.resource import ResourceError

OBJECT = "cairn.vms"
# The prefix of a node's CPU. The name of a VM has no slash.
CPU = "cpu/"


def read(ioctx: Any) -> tuple[dict[str, str], dict[str, str]]:
    """Return all definitions, and the CPU that guests get on each node."""
    texts = {name: text.decode() for name, text in read_omap(ioctx, OBJECT).items()}
    cpus = {name.removeprefix(CPU): texts.pop(name) for name in list(texts) if name.startswith(CPU)}
    return texts, cpus


def isolated_vms(cluster: Cluster, pools: set[str]) -> list[str]:
    """Return Pacemaker's VMs in isolated networks. While they are off, no node has a domain of them."""
    found = []
    for pool in pools:
        with cluster.ioctx(pool) as context:
            texts = {name: text for name, text in read(context)[0].items() if BRIDGE in text}
        found += [name for name, text in texts.items() if is_isolated(ElementTree.fromstring(text))]
    return sorted(found)


def write_definitions(cluster: Cluster, pool: str, put: dict[str, str], remove: list[str]) -> None:
    """Write and remove definitions in one operation. Raise ResourceError when Ceph refuses."""
    with cluster.ioctx(pool) as ioctx:
        try:
            write_omap(ioctx, OBJECT, put, remove)
        except librados().Error as error:
            raise ResourceError(f"The VM registry in the pool {pool} can't be written: {error}") from error
