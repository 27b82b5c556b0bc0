# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report a node's libvirt and domains, without failing if there are none.

Private to the collection.
"""

from __future__ import annotations

import base64
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

from ...base.config_file import text_digest
from ...base.resource import Object, ResourceError
from ..node.system import read_text
from ..ovn.port import BRIDGE
from . import connection as libvirt_connection
from .cpu import cpu_models, depends_on_qemu, domain_capabilities
from .from_xml import hostdev_address, is_disk, source_of, variables_image
from .hardware import hardware_of
from .monitors import standing_still
from .state import state_of

ROOT = Path("/")
# All facts of a node together must take less than a minute.
LIBVIRT_PATIENCE = 20
# What the role libvirt adds to the AppArmor profiles of all guests, and where it does so in Debian 12 and 13.
VHOST_RULE = "/dev/vhost-net rw,"
ADDITIONS = ("etc/apparmor.d/local/abstractions/libvirt-qemu", "etc/apparmor.d/abstractions/libvirt-qemu.d/cairn")


def libvirt(domain_type: str | None, root: Path = ROOT) -> Object:
    """The version of libvirt and the node's domains, which are read from files if the daemon doesn't answer.

    An overlooked domain would be started a second time elsewhere, so no answer must not mean no domains.
    Without a `domain_type`, the CPU models are left out, which take libvirt long.
    """
    found: Object = {
        "libvirt_version": None,
        "libvirt_error": None,
        "libvirt_hangs": False,
        "libvirt_secrets": {},
        "libvirt_vhost_allowed": any(VHOST_RULE in read_text(root / path).splitlines() for path in ADDITIONS),
        "cpu_models": None,
    }
    if not (root / "usr/sbin/libvirtd").exists():
        return found | {"domains": domains_in_files(root)}
    try:
        return found | ask_libvirt(domain_type)
    except ResourceError as error:
        reason = {"libvirt_error": str(error), "libvirt_hangs": isinstance(error, libvirt_connection.Hangs)}
        return found | reason | {"domains": domains_in_files(root)}


def ask_libvirt(domain_type: str | None) -> Object:
    """Ask the daemon. Raise ResourceError if it doesn't answer."""
    connection = libvirt_connection.connect("qemu:///system", LIBVIRT_PATIENCE)
    with libvirt_connection.explained("libvirt"):
        number = connection.getLibVersion()
        still = standing_still(connection)
        in_files = {one["name"]: one for one in domains_in_files() if one["name"] in still} if still else {}
        domains = []
        for one in connection.listAllDomains():
            with libvirt_connection.unless_gone():
                # libvirt would wait for such a QEMU before it gave the XML.
                described = in_files.get(one.name())
                domains.append(described | {"vcpus": one.info()[3], "stands_still": True} if described else domain(one))
        secrets = dict(secret_digests(connection))
        models = cpu_models(domain_capabilities(connection, domain_type)) if domain_type else None
        connection.close()
    version = f"{number // 1000000}.{number // 1000 % 1000}.{number % 1000}"
    return {"libvirt_version": version, "domains": domains, "libvirt_secrets": secrets, "cpu_models": models}


def secret_digests(connection: Any) -> Iterator[tuple[str, str]]:
    """The UUID of each Ceph key, and the digest of its text, which tells nothing, because the keys are random."""
    libvirt = libvirt_connection.binding()
    for secret in connection.listAllSecrets():
        # One without a value raises an error.
        with suppress(libvirt.libvirtError):
            if secret.usageType() == libvirt.VIR_SECRET_USAGE_TYPE_CEPH:
                yield secret.UUIDString(), text_digest(base64.b64encode(secret.value()).decode())


def domain(found: Any) -> Object:
    """One domain, with its memory in bytes. While it moves, two nodes have it, and it is paused on one of them."""
    state = state_of(found)
    tree = ElementTree.fromstring(found.XMLDesc())
    stored = next_definition(found)
    return {
        "name": state.name,
        "uuid": state.uuid,
        "memory": state.memory,
        "vcpus": state.vcpus,
        "active": state.power != "stopped",
        "transient": not found.isPersistent(),
        "paused": state.power == "paused",
        "disk_fails": state.disk_fails,
        "isolated": is_isolated(tree),
        "bridges": bridges(tree),
        "macs": macs(tree),
        "hardware": hardware_of(tree),
        "depends_on_qemu": depends_on_qemu(tree),
        "next_size": None if stored is None else cpus_and_memory(stored),
        "volumes": volumes(tree if stored is None else stored),
        "pci_devices": pci_devices(tree if stored is None else stored),
    }


def next_definition(found: Any) -> ElementTree.Element | None:
    """The definition with which a running domain starts next, if the node has it."""
    if not (found.isActive() and found.isPersistent()):
        return None
    return ElementTree.fromstring(found.XMLDesc(libvirt_connection.binding().VIR_DOMAIN_XML_INACTIVE))


def volumes(tree: ElementTree.Element) -> list[str]:
    """The paths of the volumes that have a domain's disks and UEFI variables."""
    sources = [*(source_of(disk) for disk in tree.iterfind("devices/disk") if is_disk(disk)), variables_image(tree)]
    return [f"{one['pool']}/{one['image']}" for one in sources if "image" in one]


def pci_devices(tree: ElementTree.Element) -> list[str]:
    """The addresses of the node's PCI devices that a domain has."""
    return sorted(filter(None, map(hostdev_address, tree.iterfind("devices/hostdev"))))


def cpus_and_memory(tree: ElementTree.Element) -> Object | None:
    """The vCPUs and the bytes of memory of a domain; None unless they are written as libvirt writes them."""
    vcpu, memory = tree.find("vcpu"), tree.find("memory")
    if vcpu is None or memory is None or memory.get("unit", "KiB") != "KiB":
        return None
    try:
        return {"vcpus": int(vcpu.get("current") or vcpu.text or ""), "memory": int(memory.text or "") * 1024}
    except ValueError:
        return None


def macs(tree: ElementTree.Element) -> list[str]:
    """The MAC addresses of a domain."""
    return [mac.get("address", "").lower() for mac in tree.iterfind("devices/interface/mac")]


def bridges(tree: ElementTree.Element) -> list[str]:
    """The bridges to which a domain is connected."""
    return sorted({source.get("bridge", "") for source in tree.iterfind("devices/interface/source[@bridge]")})


def is_isolated(tree: ElementTree.Element) -> bool:
    """Whether a domain is in an isolated network."""
    return tree.find(f"devices/interface/source[@bridge='{BRIDGE}']") is not None


def domains_in_files(root: Path = ROOT) -> list[Object]:
    """The domains defined in /etc/libvirt/qemu, and the active ones in /run/libvirt/qemu."""
    # If both exist, the definition counts; highly available VMs have none on the node.
    places = ("run/libvirt/qemu", "etc/libvirt/qemu")
    files = {path.name: path for place in places for path in (root / place).glob("*.xml")}
    found = []
    for file, path in sorted(files.items()):
        try:
            tree = next(ElementTree.parse(path).iter("domain"))
            sizes = {name: int(tree.findtext(name, "0")) for name in ("memory", "vcpu")}
        except (OSError, ElementTree.ParseError, StopIteration, ValueError):
            continue
        found.append(
            {
                "name": tree.findtext("name", path.stem),
                "uuid": tree.findtext("uuid", ""),
                "memory": sizes["memory"] * 1024,
                "vcpus": sizes["vcpu"],
                "active": (root / "run/libvirt/qemu" / file).exists(),
                "transient": not (root / "etc/libvirt/qemu" / file).exists(),
                "isolated": is_isolated(tree),
                "bridges": bridges(tree),
                "macs": macs(tree),
                "volumes": volumes(tree),
                "pci_devices": pci_devices(tree),
                "hardware": hardware_of(tree),
                "depends_on_qemu": depends_on_qemu(tree),
            }
        )
    return found
