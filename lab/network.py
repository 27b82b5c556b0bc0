"""A lab's network on the host: one bridge per segment, and NAT for the management segment.

The names of all interfaces of a lab start with its own prefix, so that it can be removed without any records.
"""

from __future__ import annotations

import ipaddress
import json
from contextlib import suppress
from pathlib import Path

from host import run, run_json
from plan import MANAGEMENT, LabError, Plan, gateway, routes

FAMILY = "lb"
# States of a cable: plugged in, unplugged (the node sees the link go down), or plugged in but dropping all packets.
IN, OUT, SILENT = "in", "out", "silent"
# Bridges and cables carry jumbo frames, like most switches. The nodes' NICs start with 1500.
MTU = "9000"
BRIDGE_OPTIONS = ("stp_state", "0", "forward_delay", "0")


def prefix(lab: str) -> str:
    """Return the prefix of a lab's interface names (eight characters)."""
    return FAMILY + lab


def bridge(plan: Plan, segment: str) -> str:
    """Return the name of the host's bridge for a segment."""
    return f"{prefix(plan.lab_id)}b{plan.segments.index(segment)}"


def mac(plan: Plan, segment: str) -> str:
    """Return the MAC address of the host's bridge for a segment, locally administered."""
    return bytes([2, 0, *bytes.fromhex(plan.lab_id), plan.segments.index(segment)]).hex(":")


def nic_mac(lab: str, node: int, nic: int) -> str:
    """Return the MAC address of a node's NIC, locally administered."""
    return bytes([0x52, *bytes.fromhex(lab), node, nic]).hex(":")


def link(plan: Plan, node: int, nic: int) -> str:
    """Return the name of the host's end of a node's NIC; both are given by their index in the plan."""
    return f"{prefix(plan.lab_id)}n{node}e{nic}"


def _foreign(plan: Plan) -> set[ipaddress.IPv4Address]:
    """Return the addresses in the management subnet that this machine has or reaches on interfaces outside the lab."""
    found: set[ipaddress.IPv4Address] = set()
    for link in run_json("ip", "-json", "-4", "address"):
        for entry in link.get("addr_info", []):
            if link["ifname"].startswith(prefix(plan.lab_id)) or "local" not in entry:
                continue
            interface = ipaddress.IPv4Interface(f"{entry['local']}/{entry['prefixlen']}")
            if link["ifname"].startswith(FAMILY) and interface.network.overlaps(plan.subnet):
                raise LabError(f"{plan.subnet} is used by another running lab; remove it or choose other addresses")
            found.add(interface.ip)
    for route in run_json("ip", "-json", "-4", "route"):
        if "gateway" in route:
            found.add(ipaddress.IPv4Address(route["gateway"]))
    for neighbour in run_json("ip", "-json", "-4", "neighbour"):
        if not neighbour["dev"].startswith(FAMILY):
            found.add(ipaddress.IPv4Address(neighbour["dst"]))
    return {address for address in found if address in plan.subnet}


def create(plan: Plan) -> ipaddress.IPv4Address:
    """Create bridges, routes and NAT; return the gateway's address."""
    foreign = _foreign(plan)
    address = gateway(plan, foreign)
    for segment in plan.segments:
        name = bridge(plan, segment)
        # By default, a bridge takes the lowest MAC address of its ports, and changes it when that node loses power.
        run("ip", "link", "add", name, "address", mac(plan, segment), "type", "bridge", *BRIDGE_OPTIONS)
        run("ip", "link", "set", name, "mtu", MTU, "up")
        if segment != MANAGEMENT:
            # By default, Linux answers ARP requests for the management address on all links.
            Path(f"/proc/sys/net/ipv4/conf/{name}/arp_ignore").write_text("1")
    uplink = bridge(plan, MANAGEMENT)
    if foreign:
        run("ip", "address", "add", f"{address}/32", "dev", uplink)
        for part in routes(plan.subnet, foreign):
            run("ip", "route", "add", str(part), "dev", uplink, "src", str(address))
    else:
        run("ip", "address", "add", f"{address}/{plan.subnet.prefixlen}", "dev", uplink)
    for further in sorted({node.bmc.address for node in plan.nodes if node.bmc.address} - {str(address)}):
        if ipaddress.IPv4Address(further) in foreign:
            raise LabError(f"ha_bmc.address {further} is in use outside the lab; use another one, such as {address}")
        run("ip", "address", "add", f"{further}/32", "dev", uplink)
    Path("/proc/sys/net/ipv4/ip_forward").write_text("1")
    run("nft", "-f", "-", stdin=_ruleset(plan))
    return address


def _table(lab: str) -> str:
    return f"cairn_lab_{lab}"


def _ruleset(plan: Plan) -> str:
    return f"""table ip {_table(plan.lab_id)} {{
    chain postrouting {{
        type nat hook postrouting priority srcnat;
        ip saddr {plan.subnet} oifname != "{prefix(plan.lab_id)}*" masquerade
    }}
}}
"""


def remove(lab: str) -> None:
    """Remove the interfaces and the nftables table of a lab, if there are any."""
    for link in links(lab):
        run("ip", "link", "delete", link)
    tables = json.loads(run("nft", "-j", "list", "tables"))["nftables"]
    if any(entry.get("table", {}).get("name") == _table(lab) for entry in tables):
        run("nft", "delete", "table", "ip", _table(lab))


def links(lab: str) -> list[str]:
    """Return the lab's interfaces that exist on the host."""
    return [link["ifname"] for link in run_json("ip", "-json", "link") if link["ifname"].startswith(prefix(lab))]


def plug(name: str, master: str, cable: str) -> None:
    """Plug a link into its bridge, unplug it, or keep it up without forwarding anything."""
    if cable == SILENT:
        run("ip", "link", "set", name, "mtu", MTU, "nomaster", "up")
    else:
        run("ip", "link", "set", name, "mtu", MTU, "master", master, "down" if cable == OUT else "up")


def discard(name: str) -> None:
    """Remove the link of a killed node at once; on a busy machine the kernel takes seconds to do so."""
    with suppress(LabError):  # The kernel may remove it at the same moment.
        if Path("/sys/class/net", name).exists():
            run("ip", "link", "delete", name)


def cables(marker: Path) -> dict[str, str]:
    """Return the segments that a node is cut off from, and how: OUT or SILENT. This survives reboots."""
    lines = marker.read_text().splitlines() if marker.exists() else []
    return dict(line.split() for line in lines)
