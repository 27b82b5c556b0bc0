#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Bridges and bonds of a node, and the plain links that this collection configures."""

from __future__ import annotations

DOCUMENTATION = r"""
module: bridge_info
short_description: Return information about bridges, bonds and VLANs
version_added: 0.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Returns the bridges and bonds of a node, and the VLANs and other links that M(cairn.hci.bridge) configures.
extends_documentation_fragment:
  - cairn.hci._attributes.info
options:
  name:
    description: Names of the links to return. Names that do not exist are ignored. By default, all are returned.
    type: list
    elements: str
seealso:
  - module: cairn.hci.bridge
"""

EXAMPLES = r"""
- name: Get the ports and guests of the bridge lan
  cairn.hci.bridge_info:
    name: lan
"""

RETURN = r"""
bridges:
  description: Links that exist, with the same fields as M(cairn.hci.bridge) returns.
  returned: success
  type: list
  elements: dict
  sample:
    - {name: lan, type: bridge, ports: [eno1], guests: [vnet0], mtu: 1500, addresses: [192.0.2.11/24]}
"""

from ..module_utils.base.module import run_info
from ..module_utils.base.resource import Object, Resource
from ..module_utils.engines.network import bridge, guard


class Bridges(Resource):
    """The links that M(cairn.hci.bridge) manages."""

    plural = "bridges"

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the links by name."""
        node = guard.read_node(vlan=False)
        return bridge.read(node, None if wanted is None else [item["name"] for item in wanted])


def main() -> None:
    """Run the module."""
    run_info(Bridges)


if __name__ == "__main__":
    main()
