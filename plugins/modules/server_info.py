#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module server_info."""

from __future__ import annotations

DOCUMENTATION = r"""
module: server_info
short_description: Return how a new server is cabled, and which of its disks are empty
version_added: 1.0.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Finds out what C(playbooks/bootstrap.yml) needs to propose an inventory, in addition to M(cairn.hci.node_info).
  - Run it on all servers at the same time. They send Ethernet frames to each other on all their ports. That takes up to
    50 seconds if a port has a link, but doesn't lead to all other servers.
  - Unused ports are switched on for that time, and off again. Nothing is written or installed.
extends_documentation_fragment: cairn.hci._attributes.info
options:
  address:
    description: The IPv4 address of this server.
    type: str
    required: true
  servers:
    description: The O(address) of each server. Without any, the ports are only listed.
    type: list
    elements: str
    default: []
  run:
    description: A word that is the same for all servers, and tells their frames from those of another run.
    type: str
    default: ""
  neighbors:
    description: Whether to find the addresses that are in use in the network of O(address), up to 1,024 around it.
    type: bool
    default: false
seealso:
  - module: cairn.hci.node_info
"""

EXAMPLES = r"""
- name: Find out which ports are connected
  cairn.hci.server_info:
    address: "{{ ansible_host }}"
    servers: [192.0.2.11, 192.0.2.12, 192.0.2.13]
  register: found
"""

RETURN = r"""
server:
  description:
    - C(ports) has the links. C(heard) lists the ports of each other server from which frames arrived, and C(jumbo) is
      true if those of 9000 bytes did, too. C(uplink) is the link with O(address), if the server has that.
    - A disk is empty if both C(use) and C(doubt) are null. One with only a C(doubt) has no signature.
    - C(free) is the space in bytes that is left in C(/var/lib).
    - C(bmc) is null if the server has no IPMI device. C(watchdogs) are only those in hardware.
  returned: success
  type: dict
  sample:
    uplink: eno1
    ports:
      - {name: eno2, kind: ether, mac: "52:54:00:12:34:57", up: false, mtu: 1500, master: null, vlan: null, bond: null,
         vlan_aware: false, addresses: [], leases: [], unused: true, speed: 25000, jumbo: true,
         heard: {192.0.2.12: [eno2]}}
    disks:
      - {name: /dev/disk/by-id/nvme-EXAMPLE_0001, aliases: [/dev/nvme0n1], type: nvme, size: 960197124096, use: null,
         wwn: eui.0025385b71b07e2f, raid: false, doubt: has data without a signature}
    free: 441382338560
    processor: {name: AMD EPYC 7313 16-Core Processor, generation: AuthenticAMD-25-1}
    bmc: {maker: Supermicro, address: 192.0.2.21, lan: true, problem: null}
    watchdogs: [{path: /dev/watchdog0, identity: iTCO_wdt}]
    time_servers: [192.0.2.1]
    neighbors: [192.0.2.1, 192.0.2.11]
"""

import shutil
from ipaddress import IPv4Interface

from ansible.module_utils.basic import AnsibleModule

from ..module_utils.base.resource import Object, ResourceError
from ..module_utils.engines.node import ipmi, system
from ..module_utils.verbs.discovery import neighbors, ports, server


def discover(params: Object) -> Object:
    """Return all information about the server."""
    address = params["address"]
    links = ports.cabling(params["run"], address, params["servers"]) if params["servers"] else ports.read(address)
    found = [(link, one) for link in links for one in link["addresses"] + link["leases"]]
    uplink, own = next((pair for pair in found if pair[1].startswith(f"{address}/")), (None, ""))
    return {
        "uplink": uplink and uplink["name"],
        "ports": links,
        "disks": server.judged_disks(),
        "free": shutil.disk_usage("/var/lib").free,
        "processor": server.processor_kind(),
        "bmc": ipmi.describe(),
        "watchdogs": system.watchdogs(),
        "time_servers": server.time_servers(uplink["name"]) if uplink else [],
        "neighbors": neighbors.addresses_in_use(uplink, IPv4Interface(own)) if uplink and params["neighbors"] else [],
    }


def main() -> None:
    """Entry point."""
    module = AnsibleModule(
        argument_spec={
            "address": {"type": "str", "required": True},
            "servers": {"type": "list", "elements": "str", "default": []},
            "run": {"type": "str", "default": ""},
            "neighbors": {"type": "bool", "default": False},
        },
        supports_check_mode=True,
    )
    try:
        module.exit_json(changed=False, server=discover(module.params))
    except (ResourceError, OSError) as error:
        module.fail_json(msg=f"{module.params['address']} can't be examined: {error}")


if __name__ == "__main__":
    main()
