# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The links of a server of somebody else's Ceph, as network variables. Pure.

Private to the collection.
"""

from __future__ import annotations

from ipaddress import ip_interface

from ...module_utils.base.resource import Object, ResourceError
from ...module_utils.verbs.discovery.ports import KINDS
from ..bootstrap import wiring
from ..common import ip
from ..common.schema import Problems
from .found import Server


def _links(server: Server) -> list[Object]:
    """All links. The survey only has the KINDS that the inventory can describe, and node_info has the others."""
    known = {port["name"] for port in server.survey["ports"]}
    others = (link for link in server.facts["interfaces"] if link["name"] not in known)
    return [*server.survey["ports"], *(link | {"leases": []} for link in others if link["kind"] not in KINDS)]


def _link_with(links: list[Object], address: str) -> tuple[Object, ip.Interface] | None:
    """The link that has an address, and the address with its prefix."""
    found = ((link, ip_interface(one)) for link in links for one in link["addresses"] + link["leases"])
    return next(((link, own) for link, own in found if own.ip == ip.address(address)), None)


def _uplink(server: Server, links: list[Object], reached: str) -> Object:
    """The link by which Ansible reaches the server; if it uses a name, that of the default route."""
    if found := _link_with(links, reached):
        return found[0]
    routed = [route["interface"] for route in server.facts["routes"] if route["to"] == "default"]
    if link := next((link for link in links if link["name"] in routed[:1]), None):
        return link
    raise ResourceError(f"{reached} is not one of its addresses, and it has no default route; set ansible_host to one.")


def _bridge(wired: wiring.NewServer, notes: Problems) -> Object:
    """The variables for a bridge for VMs on the uplink."""
    uplink, found = wired.uplink, dict[str, Object](network_bridges={})
    if uplink["kind"] in KINDS:
        wiring.declare(wired, uplink, found)
        found["network_bridges"].setdefault(wiring.bridge_name(wired), {"ports": [uplink["name"]]})
    else:
        text = f"its uplink {uplink['name']} ({uplink['kind']}) gets no bridge for VMs; add one to network_bridges."
        notes.add(wired.name, text)
    return found


def network_variables(server: Server, cluster: Object, reached: str, notes: Problems) -> Object:
    """A bridge for VMs on the server's uplink, and the networks in which its daemons are."""
    links = _links(server)
    uplink = _uplink(server, links, reached)
    wired = wiring.NewServer(reached, server.name, server.facts, {"ports": links, "uplink": uplink["name"]})
    found = _bridge(wired, notes)
    carrier = {uplink["name"]: wiring.bridge_name(wired)} if uplink["kind"] in KINDS else {}
    public, back = (server.addresses(cluster, kind) for kind in ("address", "cluster_address"))
    for variable, addresses in {"network_storage": public - {reached}, "network_cluster": back - public}.items():
        if not (place := _link_with(links, min(addresses, default=""))):
            text = "its daemons listen at {}, which none of its network links has; set {} yourself."
            notes.extend(server.name, (text.format(one, variable) for one in addresses))
            continue
        link, own = place
        wiring.declare(wired, link, found)
        found[variable] = {"interface": carrier.get(link["name"], link["name"]), "cidr": str(own.network)}
        found[f"{variable}_address"] = str(own.ip)
        if own.network.num_addresses == 1:
            notes.add(server.name, f"{own} on {link['name']} is routed, but {variable} needs a subnet with all nodes.")
    for name, vlan in found.get("network_vlans", {}).items():
        found["network_vlans"][name] = vlan | {"interface": carrier.get(vlan["interface"], vlan["interface"])}
    if others := [f"{link['name']} ({link['kind']})" for link in links if link["kind"] not in KINDS]:
        notes.add(
            server.name,
            f"cairn.hci doesn't create links of these kinds: {', '.join(others)}. Whatever creates them now must keep "
            "doing so at boot; the inventory takes over the addresses of those that it names.",
        )
    return found
