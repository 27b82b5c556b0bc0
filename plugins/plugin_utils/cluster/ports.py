# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Each port on which we listen, and who needs it. The firewall and the handbook's list are made from this table.

Private to the collection.
"""

from __future__ import annotations

from typing import NamedTuple

NODES = "the nodes"
ANYBODY = "anybody"
TCP = ("tcp",)
UDP = ("udp",)


class Port(NamedTuple):
    """The ports of one service. `key` is that of network_firewall which names others who may reach them."""

    name: str
    what: str  # for the handbook
    protocols: tuple[str, ...]
    numbers: tuple[str, ...]
    who: str = NODES
    key: str = ""


SSH = Port("ssh", "SSH, on the ports of your sshd", TCP, ("22",), ANYBODY, "admin")
ON_NODES = (
    SSH,
    Port("libvirt", "libvirt, with TLS", TCP, ("16514",)),
    Port("migration", "live migration, with TLS; the self-test and the benchmark", TCP, ("49152-49215",)),
    Port(
        "moves", "[a VM that another cluster sends](../vms/other-cluster.md)", TCP, ("49216-49231",), ANYBODY, "moves"
    ),
    Port("imports", "the disks of a VM during its import", TCP, ("49232-49359",)),
    Port(
        "ceph", "Ceph, also in storage VMs", TCP, ("3300", "6789", "6800-7568"), f"{NODES}, the second cluster", "ceph"
    ),
    Port("etcd", "[etcd](without-ceph.md), with TLS", TCP, ("2379-2380",)),
    Port("drbd", "[a mirrored pool](mirrored.md)", TCP, ("11000-14999",)),
    Port("s3", "[S3](services.md), with TLS", TCP, ("443",), ANYBODY, "s3"),
    Port("nfs", "[NFS](services.md)", TCP, ("2049",), f"{NODES}, the clients of the shares"),
    Port("rpcbind", "rpcbind, for pools and backups on NFS", TCP + UDP, ("111",), f"{NODES}, the servers", "rpcbind"),
    Port("corosync", "Corosync, encrypted", UDP, ("5405-5406",)),
    Port("lookout", "[`cairn-lookout`](../recovery/partial.md#firewalls), signed", UDP, ("5413",)),
    Port("bell", "`cairn-migrate`: an empty datagram that has it look at the store", UDP, ("5414",)),
    Port("remote", "Pacemaker's remote nodes, with TLS", TCP, ("3121",)),
    Port("time", "time, if no time server can be reached", UDP, ("123",), NODES, "time"),
    Port("exporters", "[monitoring](../manager/monitoring.md), with TLS", TCP, ("9998",), "the manager", "exporters"),
    Port("overlays", "overlays (VXLAN)", UDP, ("4789",)),
    Port("evpn", "overlays with [EVPN](evpn.md)", UDP, ("4789",), f"{NODES}, the neighbors and endpoints"),
    Port("bgp", "BGP", TCP, ("179",), f"{NODES}, the neighbors"),
    Port("ovn", "the databases of [isolated networks](guest-networks.md), with TLS", TCP, ("6641-6644",)),
    Port("geneve", "their tunnels (Geneve)", UDP, ("6081",)),
    Port("dns", "the names of VMs", TCP + UDP, ("53",), ANYBODY, "dns"),
    Port("ups", "the state of [a UPS](ups.md)", TCP, ("3493",), NODES, "ups"),
)
ON_MANAGER = (
    SSH,
    Port("console", "console and API, on `manager_port`", TCP, ("443",), ANYBODY, "admin"),
    Port("grafana", "Grafana, on `monitoring_grafana_port`", TCP, ("3000",), ANYBODY, "admin"),
    Port("acme", "the proof for `manager_acme`, while it is due", TCP, ("80",), ANYBODY),
    Port("pxe", "[PXE](installer.md)", UDP, ("67", "69", "4011"), ANYBODY),
    Port("installer", "the installer's files for PXE", TCP, ("8069",), ANYBODY),
)
