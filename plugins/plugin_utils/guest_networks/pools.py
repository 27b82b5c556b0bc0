# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The address pools of bridges: which addresses each has for VMs, and which one a new interface gets. Pure.

Private to the collection.
"""

from __future__ import annotations

import hashlib
from collections.abc import Container, Iterable, Iterator
from dataclasses import dataclass

from ...module_utils.base.problem import mistake
from ...module_utils.base.resource import ResourceError
from ..cluster.addresses import node_addresses
from ..cluster.inventory import Inventory, attempt
from ..cluster.networks import VmNetwork, VmNetworks, listed
from ..common import ip, notations
from ..common.schema import Problems


@dataclass
class Pool:
    """The `networks` that a pool consists of, and the `numbers` of the addresses in them that aren't reserved."""

    networks: list[ip.Network]
    numbers: list[range]

    def __contains__(self, address: ip.Address) -> bool:
        """Whether an address is in the pool as it is written."""
        return any(address in network for network in self.networks)

    def offers(self, address: ip.Address) -> bool:
        """Whether an address is in the pool, and not reserved."""
        return address in self and any(int(address) in part for part in self.numbers)

    def choose(self, name: str, taken: Container[object]) -> ip.Address | None:
        """The first free address from a place that follows from a name; None if all are taken.

        So a VM that is created again usually gets its old address, and a new one rarely gets an address that ARP
        caches and known_hosts still remember.
        """
        # len() can't count an IPv6 network.
        size = sum(part.stop - part.start for part in self.numbers)
        start = int.from_bytes(hashlib.sha256(name.encode()).digest(), "big")
        return next((one for step in range(size) if (one := self._at((start + step) % size)) not in taken), None)

    def _at(self, place: int) -> ip.Address:
        """The address with so many others before it."""
        for part in self.numbers:
            if place < part.stop - part.start:
                break
            place -= part.stop - part.start
        return type(self.networks[0].network_address)(part.start + place)


def declared_pools(inventory: Inventory) -> dict[str, dict[str, list[str]]]:
    """The pool of each bridge that has one, as it is written for each node."""
    found: dict[str, dict[str, list[str]]] = {}
    for node in inventory.nodes.values():
        for name, options in node.get("network_bridges").items():
            if written := listed(options.get("pool")):
                found.setdefault(name, {})[node.name] = written
    return found


def read_pools(inventory: Inventory, networks: VmNetworks, problems: Problems) -> dict[str, Pool | None]:
    """The pool of each bridge that has one; None for one with a mistake."""
    return {
        name: attempt(problems, "", _pool, name, written, networks)
        for name, written in declared_pools(inventory).items()
    }


def _pool(name: str, written: dict[str, list[str]], networks: VmNetworks) -> Pool:
    """The pool of a bridge. Raise ResourceError for an invalid one."""
    where, seen = f"network_bridges.{name}.pool", networks[name]
    (first, texts), *others = written.items()
    for node, own in others:
        if own != texts:
            raise ResourceError(
                mistake(where, f"{where} differs between {first} and {node}; write the same for all nodes.")
            )
    if seen.cidr is None and networks.inventory.answered():
        raise ResourceError(
            mistake(where, f"{where}: the network of {name} is unknown; set network_bridges.{name}.cidr.")
        )
    parts = [(text, part) for text in texts for part in notations.networks(text, where)]
    for text, part in parts:
        if seen.cidr and not (part[0] in seen.cidr and part[-1] in seen.cidr):
            raise ResourceError(
                mistake(
                    where,
                    f"{where}: {text} is not inside {seen.cidr}, the network of {name}; correct it, or set "
                    f"network_bridges.{name}.cidr.",
                )
            )
        if part.version != parts[0][1].version:
            raise ResourceError(mistake(where, f"{where} has IPv4 and IPv6 addresses; keep those of one family."))
    among = [part for _text, part in parts]
    return Pool(among, notations.numbers(among, _reserved(networks.inventory, seen), where))


def _reserved(inventory: Inventory, seen: VmNetwork) -> set[ip.Address]:
    """The addresses that the inventory or the nodes know to be in use, and those that no host can have."""
    ends = [one for cidr in seen.cidrs for one in (cidr[0], cidr[-1]) if not ip.usable(cidr, one)]
    written = [*seen.gateways, *seen.dns, *_of_nodes(inventory), *_of_guests(inventory)]
    return {*ends, *_bare(written)}


def _bare(texts: Iterable[object]) -> Iterator[ip.Address]:
    """The addresses among some values, without their prefixes and zones."""
    found = (ip.address(str(text).partition("/")[0].partition("%")[0]) for text in texts)
    return (one for one in found if one is not None)


def _of_nodes(inventory: Inventory) -> Iterator[object]:
    """The addresses of the nodes, also of those that are down, and of what they use."""
    yield inventory.cluster("services_address")
    for node in inventory.nodes.values():
        yield from (node.address, node.storage, node.get("network_storage_address"), *node_addresses(node))
        yield from (node.get("network_cluster_address"), (node.get("ha_bmc") or {}).get("address"))
        yield from (route["via"] for route in (node.facts or {}).get("routes", []))
        for bridge in node.get("network_bridges").values():
            yield from (one for key in ("addresses", "gateway", "dns") for one in listed(bridge.get(key)))
    for member in inventory.absent.values():
        yield from (member["address"], member["storage_ip"])


def _of_guests(inventory: Inventory) -> Iterator[object]:
    """The addresses that the inventory gives to VMs, routers, balancers and the manager."""
    for host in (inventory.managers | inventory.vms).values():
        yield host.address
        for nic in host.get("vm_nics") or []:
            yield from (nic.get("address"), nic.get("floating"), nic.get("gateway"))
    for options in (*inventory.routers.values(), *inventory.balancers.values()):
        yield from (one for key in ("address", "gateway") for one in listed(options.get(key)))
