#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module ovn_info."""

from __future__ import annotations

DOCUMENTATION = r"""
module: ovn_info
short_description: Return information about isolated networks
version_added: 1.0.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Returns what OVN has decided itself, such as the addresses of VMs without a declared one, and the node of each
    router.
extends_documentation_fragment: cairn.hci._attributes.info
options:
  wait:
    description:
      - Seconds to wait for all members of OVN's databases. Those that are still missing are returned in C(lost).
      - Without it, they are not asked.
    type: int
  ignore:
    description: Addresses of members that O(wait) leaves out.
    type: list
    elements: str
    default: []
seealso:
  - module: cairn.hci.ovn_network
"""

EXAMPLES = r"""
- name: Get the addresses in isolated networks
  cairn.hci.ovn_info:
  run_once: true
  register: isolated
"""

RETURN = r"""
ovn:
  description:
    - The C(interfaces) of VMs, each of which is C(up) if a running VM uses it.
    - The node through which each of the C(routers) reaches the outside; null if there is none.
    - With O(wait), the addresses of members of OVN's databases that are C(lost), because they don't respond or are cut
      off from the others.
  returned: success
  type: dict
  sample:
    interfaces:
      - {vm: web1, network: blue, mac: "52:54:00:8a:41:c6", addresses: [10.1.0.2], up: true}
    routers: {main: node2}
    lost: []
"""

from ..module_utils.base.module import asking, run
from ..module_utils.cluster.state.ovn import query_ovn

OPTIONS = {"wait": {"type": "int"}, "ignore": {"type": "list", "elements": "str", "default": []}}
ENTRY = asking("ovn", query_ovn, OPTIONS)


def main() -> None:
    """Entry point."""
    run(ENTRY)


if __name__ == "__main__":
    main()
