#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module firewall."""

from __future__ import annotations

DOCUMENTATION = r"""
module: firewall
short_description: Close the cluster's ports to others, and keep guests from claiming its addresses
version_added: 2.0.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Writes and loads the nftables table C(cairn_firewall). Ports that are not listed stay as they are.
  - The machine rolls the change back unless the controller confirms it over a new connection.
extends_documentation_fragment: [cairn.hci._attributes]
options:
  ports:
    description: The services that not everybody may reach.
    type: list
    elements: dict
    required: true
    suboptions:
      name: {description: Name of the service., type: str, required: true}
      key: {description: The key of C(network_firewall) that lets others in., type: str, default: ""}
      protocols: {description: "V(tcp), V(udp), or both.", type: list, elements: str, default: []}
      numbers: {description: Ports and ranges of ports., type: list, elements: str, default: []}
      sources: {description: The hosts and networks that may reach it., type: list, elements: str, default: []}
      declared: {description: Those of them that C(network_firewall) has., type: list, elements: str, default: []}
      guests: {description: The addresses of guests that have the service too., type: list, elements: str, default: []}
      vnis: {description: Only packets of VXLAN with these VNIs are meant., type: list, elements: int, default: []}
      routed: {description: Also accept all that arrives on the link of its address., type: bool, default: false}
      tunnel: {description: Packets must arrive on the link that leads to their sender., type: bool, default: false}
  reserved:
    description: What no guest may claim. Only for nodes.
    type: dict
    suboptions:
      hosts: {description: The addresses or names of the cluster's machines., type: list, elements: str, default: []}
      networks: {description: The networks of the nodes., type: list, elements: str, default: []}
      own_macs: {description: The MAC addresses of those machines that are VMs., type: list, elements: str, default: []}
  rollback_timeout:
    description: Seconds until a change that isn't confirmed is rolled back.
    type: int
    default: 60
  token:
    description: Set by the action plugin.
    type: str
  phase:
    description: Set by the action plugin.
    type: str
    choices: [apply, confirm]
    default: apply
"""

EXAMPLES = r"""
- name: Set up the firewall of a node
  cairn.hci.firewall:
    ports: "{{ cairn_plan.firewall.nodes }}"
    reserved: "{{ cairn_plan.protection.reserved }}"
"""

RETURN = r"""
rolled_back:
  description: Whether the change was rolled back.
  returned: when the change was not confirmed
  type: bool
"""

from ansible_collections.cairn.hci.plugins.module_utils.module import acting, run
from ansible_collections.cairn.hci.plugins.module_utils.network.firewall import OPTIONS, converge

ENTRY = acting(converge, OPTIONS)


def main() -> None:
    """Entry point."""
    run(ENTRY)


if __name__ == "__main__":
    main()
