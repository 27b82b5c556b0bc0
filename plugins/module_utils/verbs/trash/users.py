# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which VMs have which volumes, according to their definitions and to what runs.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import nullcontext, suppress
from dataclasses import dataclass, field
from xml.etree import ElementTree as ET

from ...base.resource import ResourceError
from ...cluster.vms import registry
from ...cluster.volumes import base_images
from ...engines.libvirt.connection import binding, explained, unless_gone
from ...engines.pools.names import IMAGE_FILES
from ...engines.pools.places import volume_of
from ...engines.pools.storage import Storage
from ..snapshot.find import TPM, VmFinder, cluster_settings


@dataclass
class Users:
    """What all definitions say."""

    of: dict[str, set[str]] = field(default_factory=dict)  # pool/name -> VMs
    vms: set[str] = field(default_factory=set)
    silent: list[str] = field(default_factory=list)  # the nodes whose definitions are unknown

    def add(self, vm: str, text: str, pool: str) -> None:
        """Note the disks, CDs and states of one definition. That of a TPM is only known by its name."""
        try:
            root = ET.fromstring(text)
        except ET.ParseError as error:
            raise ResourceError(f"The disks of {vm} are unknown: its definition is damaged. Run site.yml.") from error
        paths = [path.partition("@")[0] for path in map(volume_of, root.iter("source")) if path]
        paths += [f"{pool}/{vm}.{TPM}"] if root.find("devices/tpm") is not None else []
        files = (source.get("file", "").rpartition("/") for source in root.iter("source"))
        paths += [f"{pool}/{name}" for folder, _slash, name in files if folder == IMAGE_FILES]
        self.vms.add(vm)
        for path in paths:
            self.of.setdefault(path, set()).add(vm)


def find_users(storage: Storage, nodes: Sequence[str]) -> Users:
    """Read the cluster's VMs, and the domains of these nodes; by default, of all in the cluster."""
    pool, members = cluster_settings(storage.connection.homes())
    users = Users()
    with VmFinder(storage, pool, nodes or members) as finder:
        texts = list(registry.read(storage.store(pool))[0].items()) if pool in storage.names else []
        names = sorted(finder.nodes)
        with ThreadPoolExecutor() as threads:
            for node, found in zip(names, threads.map(lambda node: _definitions(finder, node), names), strict=True):
                texts += found or []
                users.silent += [node] if found is None else []
    for vm, text in texts:
        users.add(vm, text, pool)
    return users


def image_files(storage: Storage, nodes: Sequence[str], name: str, *, delete: bool = False) -> list[str]:
    """Return the nodes that have the file of a base image, as far as they answer; with `delete`, that had it."""
    pool, members = cluster_settings(storage.connection.homes())
    found = []
    with VmFinder(storage, pool, nodes or members) as finder:
        for node in sorted(finder.nodes):
            with nullcontext() if delete else suppress(ResourceError), explained(f"Image {name} on {node}"):
                if (file := base_images.find(finder.connection(node), name)) is not None:
                    found.append(node)
                    if delete:
                        file.delete()
    return found


def _definitions(finder: VmFinder, node: str) -> list[tuple[str, str]] | None:
    """Return each domain of a node as it is now, and as it starts next time. None if the node doesn't answer."""
    found = []
    try:
        with explained(f"domains of {node}"):
            for domain in finder.connection(node).listAllDomains():
                with unless_gone():
                    found += [(domain.name(), domain.XMLDesc(flag)) for flag in (0, binding().VIR_DOMAIN_XML_INACTIVE)]
    except ResourceError:
        return None
    return found
