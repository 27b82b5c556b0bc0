#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Manage bridges, bonds and addresses in systemd-networkd, with automatic rollback."""

from __future__ import annotations

DOCUMENTATION = r"""
module: bridge
short_description: Manage Linux bridges, bonds, VLANs, addresses and VXLAN overlays
version_added: 0.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Creates, changes and removes bridges, bonds and VLANs with their ports, addresses, routes and MTU, and stores their
    configuration for systemd-networkd in C(/etc/systemd/network/05-cairn-*).
  - A bridge or bond can take over the addresses, routes, name servers and MAC address of its port, even if Ansible is
    connected through that interface. A bridge can also take over those of its bond's ports. Interfaces that ifupdown,
    netplan or systemd-networkd configured are supported. Their stanzas in C(/etc/network/interfaces) are commented out
    with C(#cairn.hci#).
  - A takeover also keeps the MTU, peers, metrics, next hops, other routing tables and rules, and ifupdown keeps running
    its hooks. What can't be kept is refused by name. If something is missing afterwards, the change is rolled back.
  - All links of a task change in one transaction. Before the change, the node saves its network configuration and
    starts a timer. After the change, the action plugin of the same name confirms it over a new connection. Without this
    confirmation, the node rolls back its files and running state, even if it was rebooted in the meantime.
  - Guest interfaces stay attached to their bridge. A bridge with guest interfaces is not removed.
  - Network cards keep their names, by their permanent MAC addresses (C(/etc/systemd/network/95-cairn-*.link)), when
    another kernel or PCI address would change them. Replaced cards get the name of their slot, as before.
extends_documentation_fragment:
  - cairn.hci._attributes
options:
  name: &name
    description: Name of the link, at most 15 characters.
    type: str
  type: &type
    description: Type of the link. V(interface) is an existing link of another type, such as a network card.
    type: str
    choices: [bridge, bond, vlan, interface]
    default: bridge
  ports: &ports
    description:
      - Interfaces, bonds or VLANs that are the uplinks of the bridge. Do not list guest interfaces; they are left
        alone.
      - For a bond, the interfaces to combine, at least one.
      - By default, the present ports are kept.
    type: list
    elements: str
  bond: &bond
    description:
      - Options of the bond. By default, its configured options are kept.
      - Changing them recreates the bond, which briefly interrupts its traffic.
    type: dict
    suboptions:
      mode:
        description:
          - Bonding mode, which determines how the ports share traffic.
          - V(active-backup), V(balance-tlb) and V(balance-alb) need no configuration on the switches. V(802.3ad)
            needs LACP, and the other modes need a static port group.
        type: str
        choices: [active-backup, 802.3ad, balance-xor, balance-rr, balance-tlb, balance-alb, broadcast]
        default: active-backup
      miimon:
        description: Interval for checking the link state of the ports in milliseconds, from 10 to 10000.
        type: int
        default: 100
      lacp_rate:
        description:
          - Interval at which the switch should send LACP packets, 30 seconds (V(slow)) or 1 second (V(fast)). For
            V(802.3ad).
        type: str
        choices: [slow, fast]
      hash_policy:
        description:
          - Packet headers that determine the port of a packet. For V(802.3ad), V(balance-xor) and V(balance-tlb).
        type: str
        choices: [layer2, layer3+4, layer2+3, encap2+3, encap3+4, vlan+srcmac]
      primary:
        description: Port to use whenever it is up. For V(active-backup), V(balance-tlb) and V(balance-alb).
        type: str
  vlan: &vlan
    description:
      - Options of the VLAN. By default, its configured options are kept.
      - Changing them recreates the VLAN, which briefly interrupts its traffic.
    type: dict
    suboptions:
      id:
        description: VLAN ID, from 1 to 4094.
        type: int
        required: true
      interface:
        description:
          - The interface, bond or bridge whose tagged packets the VLAN carries. It must be in the same task, or
            already configured by this module.
          - Use the bridge or bond instead of one of its ports.
        type: str
        required: true
  vlan_aware: &vlan_aware
    description:
      - Whether the bridge filters VLANs. Its uplinks carry all VLANs, with VLAN 1 untagged.
      - Requires a kernel with VLAN filtering.
    type: bool
  mtu: &mtu
    description:
      - MTU of the link and its ports in bytes. By default, the present MTU is kept.
      - A VLAN can't have a larger MTU than the link below it.
    type: int
  addresses: &addresses
    description:
      - IP addresses with their prefix length, such as V(192.0.2.11/24). V(dhcp) enables DHCPv4, V(auto) enables
        IPv6 router advertisements.
      - V(keep) keeps the addresses of the link, or of a port that it takes over, that are outside the networks of
        the listed addresses. One that the task gives to another link moves there.
      - The default is V(keep). An empty list removes all addresses.
    type: list
    elements: str
  gateway: &gateway
    description:
      - Default gateways, at most one per IP version. By default, they are kept together with the addresses.
    type: list
    elements: str
  dns: &dns
    description:
      - Name servers. They are used only if systemd-resolved is installed. C(/etc/resolv.conf) is never changed.
      - By default, the name servers in the link's configuration file are kept.
    type: list
    elements: str
  routes: &routes
    description: Additional routes. By default, they are kept together with the addresses.
    type: list
    elements: dict
    suboptions:
      to:
        description: Destination network, such as V(10.0.0.0/8).
        type: str
        required: true
      via:
        description: Gateway of the route. Omit it if the network is directly connected to the link.
        type: str
  vxlan: &vxlan
    description: Turn the bridge into an overlay by adding a VXLAN device, C(vxlanID), as a port.
    type: dict
    suboptions:
      id:
        description: VXLAN network identifier (VNI), from 1 to 16777215.
        type: int
        required: true
      local:
        description: Address of this node on the network that carries the overlay.
        type: str
        required: true
      remotes:
        description: Addresses of the other nodes on the same network.
        type: list
        elements: str
        required: true
      port:
        description: UDP port of the overlay.
        type: int
        default: 4789
      evpn:
        description: Whether a routing daemon adds further addresses to the flood list. These are then left alone.
        type: bool
        default: false
        version_added: 1.2.0
  state: &state
    description:
      - Whether the link should exist. V(absent) removes the bridge, bond or VLAN. The addresses of a bridge or bond
        return to its first port.
      - An interface itself can't be removed. With V(absent), this module no longer configures it.
    type: str
    choices: [present, absent]
    default: present
  only_unused: &only_unused
    description:
      - With O(state=absent), refuse a link that has addresses or routes, and keep one that this module did not create.
    type: bool
    default: false
    version_added: 1.2.0
  bridges:
    description:
      - List of links to manage in one transaction, each with the options above. Mutually exclusive with O(name).
    type: list
    elements: dict
    suboptions:
      name:
        <<: *name
        required: true
      type: *type
      ports: *ports
      bond: *bond
      vlan: *vlan
      vlan_aware: *vlan_aware
      mtu: *mtu
      addresses: *addresses
      gateway: *gateway
      dns: *dns
      routes: *routes
      vxlan: *vxlan
      state: *state
      only_unused: *only_unused
  rollback_timeout:
    description: Seconds after which an unconfirmed change is rolled back, at least 20.
    type: int
    default: 60
  token:
    description: Identifies the change. Set by the action plugin.
    type: str
  phase:
    description:
      - Step of the change. V(apply) makes the change, V(settle) waits until it has taken effect, and V(confirm) keeps
        it. Set by the action plugin.
    type: str
    choices: [apply, settle, confirm]
    default: apply
notes:
  - Additional addresses on a link, such as a virtual IP address of a cluster manager, are ignored. However,
    systemd-networkd reconfigures the whole link when one of its options changes.
  - The kernel, systemd and iproute2 of Debian 12 and 13 are sufficient.
seealso:
  - module: cairn.hci.bridge_info
"""

EXAMPLES = r"""
- name: Create the bridge lan, which takes over the addresses, routes and MAC address of eno1
  cairn.hci.bridge:
    name: lan
    ports: [eno1]

- name: Configure a bridge, a storage interface and an overlay in one transaction
  cairn.hci.bridge:
    bridges:
      - name: lan
        ports: [eno1]
        addresses: [192.0.2.11/24]
        gateway: 192.0.2.1
      - name: eno2
        type: interface
        addresses: [10.10.0.1/24]
        mtu: 9000
      - name: tenant
        addresses: []
        mtu: 8950
        vxlan: {id: 100, local: 10.10.0.1, remotes: [10.10.0.2, 10.10.0.3]}

- name: Create a bond of two interfaces as the uplink of a bridge
  cairn.hci.bridge:
    bridges:
      - name: bond0
        type: bond
        ports: [eno1, eno3]
        bond: {mode: 802.3ad, hash_policy: layer3+4}
      - name: lan
        ports: [bond0]

- name: Carry storage traffic in VLAN 20 of the only interface, which is a port of the bridge lan
  cairn.hci.bridge:
    bridges:
      - name: lan
        ports: [eno1]
        mtu: 9000
      - name: san
        type: vlan
        vlan: {id: 20, interface: lan}
        addresses: [10.10.0.1/24]
        mtu: 9000

- name: Remove the bridge and return its addresses to eno1
  cairn.hci.bridge:
    name: lan
    state: absent
"""

RETURN = r"""
bridges:
  description:
    - State of each link after the task, in the order of the task.
    - In check mode, C(interrupts) is true if the change would affect a link that the node or its guests are using.
  returned: success
  type: list
  elements: dict
  sample:
    - name: lan
      type: bridge
      state: present
      changed: true
      ports: [eno1]
      guests: [vnet0]
      bond: null
      vlan_aware: false
      mtu: 1500
      mac: 52:54:00:12:34:56
      addresses: [192.0.2.11/24]
      gateway: [192.0.2.1]
      dns: []
      routes: []
      vxlan: null
      vlan: null
      persisted: true
      interrupts: false
rolled_back:
  description: Whether the change was rolled back.
  returned: when the change was not confirmed
  type: bool
"""

from ..module_utils.base.module import run_module
from ..module_utils.engines.network.links import COMMON, OPTIONS, Bridge


def main() -> None:
    """Run the module."""
    run_module(Bridge, OPTIONS, COMMON)


if __name__ == "__main__":
    main()
