"""The DHCP server of a lab: dnsmasq on the management network, which leases nodes the address of the inventory."""

from __future__ import annotations

import ipaddress
import re
from pathlib import Path

import host
import network
from plan import MANAGEMENT, Plan

# What Debian's installer brings.
CLIENTS = {"trixie": "dhcpcd-base", "bookworm": "isc-dhcp-client"}
SERVER = """\
port=0
interface={bridge}
except-interface=lo
bind-interfaces
pid-file=
log-facility=-
dhcp-leasefile={directory}/leases
dhcp-authoritative
dhcp-ignore-clid
dhcp-range={subnet.network_address},static,{subnet.netmask},12h
dhcp-option=option:router,{gateway}
dhcp-option=option:ntp-server,{gateway}
dhcp-option=option:dns-server{servers}
"""


def configuration(plan: Plan, gateway: ipaddress.IPv4Address, directory: Path) -> str:
    """Return the configuration of dnsmasq; it is empty if no node needs a lease."""
    leases = [
        f"dhcp-host={network.nic_mac(plan.lab_id, plan.number(node), 0)},{node.address.partition('/')[0]}\n"
        for node in plan.nodes
        if node.dhcp
    ]
    if not leases:
        return ""
    servers = "".join(f",{one}" for one in re.findall(r"^nameserver ([\d.]+)$", host.resolver(), re.MULTILINE))
    bridge = network.bridge(plan, MANAGEMENT)
    common = SERVER.format(bridge=bridge, directory=directory, subnet=plan.subnet, gateway=gateway, servers=servers)
    return common + "".join(leases)


def start(text: str, directory: Path, cgroup: Path) -> None:
    """Start dnsmasq with a configuration."""
    host.require(commands={"dnsmasq": "dnsmasq-base"})
    directory.mkdir(exist_ok=True)
    (directory / "dnsmasq.conf").write_text(text)
    host.spawn(["dnsmasq", "--keep-in-foreground", f"--conf-file={directory}/dnsmasq.conf"], cgroup, directory / "log")


def install_client(root: Path, release: str) -> None:
    """Install the release's DHCP client on a node; the cached root file system has none."""
    apt = ["env", "DEBIAN_FRONTEND=noninteractive", "apt-get", "--quiet", "--yes", "--no-install-recommends"]
    host.run("chroot", root, *apt, "install", CLIENTS[release])
