# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What FRR does on the nodes: EVPN for overlays, and the routes to isolated networks. Pure.

Private to the collection.
"""

from __future__ import annotations

import ipaddress
import re
import uuid
from collections.abc import Iterator

from ...module_utils.base.problem import mistake
from ...module_utils.base.resource import Object
from ...module_utils.base.units import is_host
from ..cluster.addresses import storage_interface
from ..cluster.checks import check_once
from ..cluster.inventory import Inventory, attempt, or_none
from ..cluster.plan_types import EvpnPlan
from ..common import ip
from ..common.schema import Problems, some

# The role network writes it before it installs FRR, which servers may have for other purposes.
FRR_UNIT = "/etc/systemd/system/frr.service.d/cairn.conf"
EVPN = "network_evpn"
SHORT, LONG = 2**16, 2**32
# What the kernel's TCP-MD5 takes.
PASSWORD_BYTES = 80


def shared(inventory: Inventory) -> dict[str, Object]:
    """The overlays that use EVPN."""
    return {name: one for name, one in (inventory.cluster("network_overlays") or {}).items() if one.get("evpn")}


def route_target(overlay: Object, asn: int) -> str:
    """The route target of an overlay. The default is what FRR derives by itself."""
    return str(overlay.get("route_target") or f"{asn % SHORT}:{overlay['vni']}")


def endpoints(inventory: Inventory) -> list[ipaddress.IPv4Network]:
    """The senders outside the cluster that may use the overlays with EVPN."""
    options = inventory.cluster(EVPN)
    written = [*(one["address"] for one in options.get("neighbors") or []), *(options.get("endpoints") or [])]
    return list(ipaddress.collapse_addresses(map(ipaddress.IPv4Network, written)))


def plan(inventory: Inventory, fsid: str, voters: list[str]) -> EvpnPlan | None:
    """The plan, if any overlay uses EVPN. By default, the nodes that vote for the store are the reflectors."""
    if not (chosen := shared(inventory)):
        return None
    options, overlays = inventory.cluster(EVPN), inventory.cluster("network_overlays")
    return {
        "asn": options["asn"],
        "origin": f"{options['asn'] % SHORT}:{uuid.UUID(fsid).time_low}",
        "reflectors": list(options.get("reflectors") or voters),
        "shared": [{"vni": one["vni"], "target": route_target(one, options["asn"])} for one in chosen.values()],
        "private": [one["vni"] for name, one in overlays.items() if name not in chosen],
    }


def check(inventory: Inventory, problems: Problems) -> None:
    """Check the settings that are in use, and that FRR isn't in use for something else."""
    chosen = shared(inventory)
    if chosen and not inventory.cluster(EVPN):
        text = f"network_overlays.{next(iter(chosen))}.evpn needs {EVPN}; set at least its asn."
        problems.add("", mistake(EVPN, text))
    wanted = {"network_bgp": inventory.isolated, EVPN: chosen}
    used = {name: inventory.cluster(name) for name, users in wanted.items() if users and inventory.cluster(name)}
    for variable, options in used.items():
        _check_neighbors(variable, options.get("neighbors") or [], problems)
    if EVPN in used:
        problems.extend("", (*_check_nodes(inventory), *_check_addresses(inventory), *_check_targets(inventory)))
    if used.keys() == wanted.keys():
        problems.extend("", _check_both(used["network_bgp"], used[EVPN]))
    for node in inventory.nodes.values() if used else ():
        files, variable = (node.facts or {}).get("files") or {}, next(iter(used))
        if "/etc/frr/frr.conf" in files and FRR_UNIT not in files:
            text = f"{variable} would replace its own /etc/frr/frr.conf; announce the networks there, or remove FRR."
            problems.add(node.name, mistake(variable, text))


def _check_neighbors(variable: str, neighbors: list[Object], problems: Problems) -> None:
    """Check the addresses and passwords of neighbors."""
    for one in neighbors:
        attempt(problems, "", ip.parse, one["address"], f"{variable}.neighbors")
        # FRR would write the whole line to its journal.
        if not re.fullmatch(r"\S*", one.get("password") or ""):
            text = f"{variable}.neighbors: the password of {one['address']} can't have spaces."
            problems.add("", mistake(variable, text))
        elif len((one.get("password") or "").encode()) > PASSWORD_BYTES:
            text = f"{variable}.neighbors: the password of {one['address']} is longer than {PASSWORD_BYTES} bytes."
            problems.add("", mistake(variable, f"{text} Choose a shorter one."))
    if variable == EVPN:
        places = ((f"{EVPN}.neighbors[{number}]", one["address"]) for number, one in enumerate(neighbors))
        check_once(places, "address", problems)


def _check_nodes(inventory: Inventory) -> Iterator[str]:
    """Check that the nodes' FRR can do it, and that the reflectors are among them."""
    if old := [node.name for node in inventory.nodes.values() if (node.facts or {}).get("version") == "12"]:
        yield mistake(EVPN, f"{EVPN} needs the FRR of Debian 13, but {some(old)} has Debian 12; upgrade it.")
    if ":" in str((inventory.cluster("network_storage") or {"cidr": ":"}).get("cidr")):
        yield mistake(EVPN, f"{EVPN} needs a network_storage with IPv4, because FRR's tunnels have no IPv6.")
    for name in inventory.cluster(EVPN).get("reflectors") or []:
        if name not in inventory.everyone():
            yield mistake(EVPN, f"{EVPN}.reflectors: {name} is not a node; choose from {some(inventory.everyone())}.")


def _check_addresses(inventory: Inventory) -> Iterator[str]:
    """Check that neighbors and endpoints have IPv4, and that no neighbor is a node."""
    options = inventory.cluster(EVPN)
    own = {str(one.ip): name for name, node in inventory.nodes.items() if (one := or_none(storage_interface, node))}
    for one in options.get("neighbors") or []:
        if node := own.get(one["address"]):
            yield mistake(EVPN, f"{EVPN}.neighbors: {one['address']} is {node}; list only machines outside.")
        found = ip.address(one["address"])
        if isinstance(found, ipaddress.IPv6Address):
            yield mistake(EVPN, f"{EVPN}.neighbors: {one['address']} has IPv6; use its IPv4 address.")
        elif found and not ip.is_host(found):
            yield mistake(EVPN, f"{EVPN}.neighbors: {found} can't be another machine; use the neighbor's own address.")
    for text in options.get("endpoints") or []:
        try:
            ipaddress.IPv4Network(text)
        except ValueError:
            yield mistake(EVPN, f"{EVPN}.endpoints: {text!r} is not an IPv4 address or range, such as 192.0.2.0/24.")


def is_route_target(text: str) -> bool:
    """Whether BGP can carry it (RFC 4360 and 5668): an AS number or an IPv4 address, and a number, in six bytes."""
    if not (found := re.fullmatch(r"(?:(0|[1-9][0-9]{0,9})|([0-9.]{7,15})):([1-9][0-9]{0,9})", text)):
        return False
    if found[2]:
        return is_host(found[2]) and int(found[3]) < SHORT
    smaller, larger = sorted((int(found[1]), int(found[3])))
    return smaller < SHORT and larger < LONG


def _check_targets(inventory: Inventory) -> Iterator[str]:
    """Check that each overlay has a valid route target of its own."""
    seen: dict[str, str] = {}
    for name, overlay in shared(inventory).items():
        where, target = f"network_overlays.{name}.route_target", route_target(overlay, inventory.cluster(EVPN)["asn"])
        if not is_route_target(target):
            text = f'{where}: {target!r} is not valid; write it in quotes, such as "65000:100" or "192.0.2.1:100".'
            yield mistake("network_overlays", text)
        elif (other := seen.setdefault(target, name)) != name:
            yield mistake("network_overlays", f"{where}: {other} has {target}, too, which would join both; change one.")


def _check_both(routes: Object, evpn: Object) -> Iterator[str]:
    """Check that one FRR can serve both purposes."""
    if routes["asn"] != evpn["asn"]:
        yield mistake(EVPN, f"{EVPN}.asn is {evpn['asn']}, but network_bgp.asn is {routes['asn']}; make them equal.")
    taken = {one["address"] for one in routes["neighbors"]}
    for address in (one["address"] for one in evpn.get("neighbors") or [] if one["address"] in taken):
        text = f"{EVPN}.neighbors: {address} is in network_bgp, too; use another of its addresses for one of them."
        yield mistake(EVPN, text)
