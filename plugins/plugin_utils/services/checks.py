# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks the variables of the role services. Pure.

Private to the collection.
"""

from __future__ import annotations

import re
from collections.abc import Iterator

from ...module_utils.base.certificates import load_certificate, load_key
from ...module_utils.base.problem import mistake
from ...module_utils.base.resource import Object
from ...module_utils.cluster.services.cib import GATEWAYS
from ...module_utils.engines.ceph.connection import SERVED
from ...module_utils.engines.network.guard import FLOATING
from ..cluster import addresses
from ..cluster.checks import NODE_NAME, check_once
from ..cluster.inventory import Inventory, Machine, attempt
from ..common import ip, notations
from ..common.schema import Problems, nearest
from . import plan as services
from .clients import client_pools

_NAME = re.compile(r"[a-z][a-z0-9-]{1,38}[a-z0-9]")
_ONLY_FOR = {"shares": "cephfs", "read_only": "cephfs", "access_key": "s3", "hosts": "xcpng"}
# The label of an address begins with the name of its link, and has at most 15 characters.
_LONGEST_LINK = 15 - len(FLOATING)


def _installed(inventory: Inventory) -> set[str]:
    """The daemons that any node has."""
    return {kind for kinds in services.installed_daemons(inventory).values() for kind in kinds}


def _client(name: str, client: Object, shares: list[str]) -> Iterator[str]:
    """What is wrong with a client."""
    where = f"services_clients.{name}"
    for option, kind in _ONLY_FOR.items():
        if client[option] is not None and client["type"] != kind:
            yield mistake(where, f"{where}.{option} is only for the type {kind}; remove it.")
    if client["quota"] and client["type"] == "cephfs":
        yield mistake(where, f"{where}.quota: set it for the shares instead.")
    repository = (client["type"], client["state"]) == ("xcpng", "present")
    if repository and not client["hosts"]:
        yield mistake(
            where, f"{where}.hosts is missing; list the addresses of the pool's hosts, such as 192.0.2.31-192.0.2.33."
        )
    if not client["quota"] and (repository or client_pools(name, client)):
        yield mistake(where, f"{where}.quota is missing; set one such as 500GiB, because a full Ceph stops all VMs.")
    if client["access_key"] and not re.fullmatch(r"[A-Za-z0-9_-]{3,128}", client["access_key"]):
        yield mistake(where, f"{where}.access_key is not a valid ID; use at least three letters, digits, '-' and '_'.")
    if (client["type"], client["state"]) == ("cephfs", "present"):
        if not client["shares"]:
            yield mistake(where, f"{where}.shares is missing; list the shares that it may mount.")
        for share in sorted(set(client["shares"] or []) - set(shares)):
            yield mistake(where, f"{where}.shares: {share} is not in services_shares; add it there.")


def _pools(inventory: Inventory) -> Iterator[str]:
    """No pool is both for VMs and for others, and none that is in use is removed."""
    needed = services.needed_pools(inventory)
    busy = {name for kind in _installed(inventory) for name in services.POOLS[kind]}
    for name in inventory.cluster("ceph_pools") or {}:
        if name.startswith(SERVED) or name in needed:
            yield mistake(
                "ceph_pools",
                f"ceph_pools.{name}: this name is for a pool that serves others; set its options in services_pools.",
            )
    for name, pool in services.served(inventory, "pools").items():
        if pool["erasure"]:
            yield mistake(
                "services_pools", f"services_pools.{name}.erasure only works for the pools of VMs; remove it."
            )
        ours = name.startswith(SERVED) or any(name in pools for pools in services.POOLS.values())
        if name in {*needed, *busy} and pool["state"] == "absent":
            yield mistake(
                "services_pools",
                f"services_pools.{name} is absent, but a client or a share uses it; remove that in an earlier run.",
            )
        elif name not in needed and not (ours and pool["state"] == "absent"):
            yield mistake("services_pools", f"services_pools.{name}: nothing uses it; {nearest(name, needed)}")


def _links(node: Machine) -> Iterator[tuple[str, ip.Interface]]:
    """The addresses that a node has or will get, each with the link that will have it."""
    declared = node.get("network_bridges") | addresses.bonds(node) | addresses.vlans(node)
    found: list[tuple[str, list[str]]] = [(link["name"], link["addresses"]) for link in node.interfaces]
    found += [(name, link.get("addresses") or []) for name, link in declared.items()]
    above = {link: bridge for bridge in node.get("network_bridges") for link in addresses.links_of(node, bridge)}
    yield from (
        (above.get(name, name), ip.interface(one, name)) for name, texts in found for one in texts if "/" in one
    )


def _address(inventory: Inventory) -> Iterator[str]:
    """What is wrong with the address of S3 and NFS."""
    address = ip.address(inventory.cluster("services_address"))
    if not inventory.cluster("ha_enabled"):
        yield "S3 and NFS are run by Pacemaker; set ha_enabled: true."
    if address is None or address.version != 4:
        yield "S3 and NFS need services_address; set it to a free IPv4 address without a prefix, such as 192.0.2.20."
        return
    taken = {str(one.address): name for name, one in inventory.managers.items()}
    for node in inventory.nodes.values():
        taken |= {route["via"]: "a gateway" for route in (node.facts or {}).get("routes", [])}
        taken |= {str(own.ip): node.name for _link, own in _links(node)}
        taken[str((node.get("ha_bmc") or {}).get("address"))] = f"the BMC of {node.name}"
    if owner := taken.get(str(address)):
        yield mistake("services_address", f"services_address: {address} belongs to {owner}; choose a free one.")
    for node in (inventory.nodes[name] for name in services.serving_nodes(inventory)):
        link = next((link for link, own in _links(node) if ip.usable(own.network, address)), None)
        if link is None and node.facts:
            yield mistake(
                "services_address",
                f"services_address: {node.name} is not in the network of {address}; choose one beside the nodes'.",
            )
            return
        if link and len(link) > _LONGEST_LINK:
            yield mistake(
                "services_address",
                f"services_address can't be on {link}; use a bridge with a name of up to {_LONGEST_LINK} characters.",
            )


def _tls(inventory: Inventory) -> Iterator[str]:
    """What is wrong with the name and the certificate of S3. The gateway would not start."""
    name, certificate, key = (inventory.cluster(f"services_s3_{one}") for one in ("name", "certificate", "key"))
    if name and not NODE_NAME.fullmatch(name):
        yield mistake("services_s", f"services_s3_name: {name!r} is not a host name; write one such as s3.example.com.")
    if certificate or key:
        try:
            public = load_certificate(str(certificate)).public_key()
            if public != load_key(str(key)).public_key():
                yield mistake(
                    "services_s",
                    "services_s3_key does not belong to the first certificate in services_s3_certificate; correct it.",
                )
        except (TypeError, ValueError):
            yield "Set both services_s3_certificate and services_s3_key, as PEM text without a passphrase."


def _sentences(inventory: Inventory) -> Iterator[str]:
    """What is wrong with names, clients, pools and gateways."""
    for what in ("clients", "shares"):
        for name in services.served(inventory, what):
            if not _NAME.fullmatch(name):
                yield mistake(
                    f"services_{what}",
                    f"services_{what}.{name}: use 3 to 40 small letters, digits and hyphens, with a letter first.",
                )
    shares = [name for name, one in services.served(inventory, "shares").items() if one["state"] == "present"]
    for name, client in services.served(inventory, "clients").items():
        yield from _client(name, client, shares)
        if client["type"] == "xcpng" and name in (inventory.cluster("services_shares") or {}):
            yield mistake(
                "services_clients",
                f"services_clients.{name} gets a share of its name, which services_shares has, too; rename one.",
            )
    yield from _pools(inventory)
    if "mds" in _installed(inventory) - set(services.needed_daemons(inventory)) and inventory.cluster(
        "services_running"
    ):
        yield mistake(
            "services_shares",
            "services_shares is empty, but clients may have shares mounted; restore it, or stop the file system with "
            "services_running: false.",
        )
    if set(GATEWAYS) & set(services.running_daemons(inventory)):
        yield from _address(inventory)
        yield from _tls(inventory)


def check(inventory: Inventory, problems: Problems, *, upgrading: bool) -> None:
    """Check all variables of the role."""
    if inventory.cluster("ceph_external"):
        for what in ("clients", "shares", "pools"):
            if services.served(inventory, what):
                problems.add(
                    "",
                    mistake(
                        f"services_{what}",
                        f"services_{what} needs a Ceph of our own, but ceph_external is set; remove it.",
                    ),
                )
        return
    problems.extend("", _sentences(inventory))
    exports, clients = services.nfs_exports(inventory), services.served(inventory, "clients")
    for name, share in exports.items():
        for option in ("nfs", "nfs_read_only"):
            for network in share[option]:
                declared = name in (inventory.cluster("services_shares") or {})
                where = f"services_shares.{name}.{option}" if declared else f"services_clients.{name}.hosts"
                if attempt(problems, "", notations.networks, network, where) and ":" in network:
                    problems.add("", mistake(where, f"{where}: NFS only has an IPv4 address; remove {network}."))
    check_once(((f"the share {name}", one["id"]) for name, one in exports.items()), "checksum of their names", problems)
    keys = ((name, one["access_key"] or name) for name, one in clients.items() if one["type"] == "s3")
    check_once(keys, "access_key", problems)
    releases = {node.facts["version"] for node in inventory.nodes.values() if node.facts}
    mixed = "12" in releases and (upgrading or "13" in releases)
    if mixed and (services.running_daemons(inventory) or (upgrading and _installed(inventory))):
        problems.add(
            "",
            "Ceph's daemons for S3 and shares must not be newer than any OSD; set services_running: false and run "
            "site.yml before the upgrade, and keep it so until all nodes run Debian 13.",
        )
