#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module cib."""

from __future__ import annotations

DOCUMENTATION = r"""
module: cib
short_description: Manage elements of the Pacemaker configuration
version_added: 0.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Adds, changes and removes elements of Pacemaker's CIB, such as properties, resources, constraints, fencing levels
    and node attributes.
  - All changes are applied as one patch. Elements that are not listed are left alone, whoever created them.
  - Stop a resource before you remove it. Otherwise Pacemaker may stop it without its parameters, and fences the node if
    that fails.
  - The module waits until the cluster has a quorum. Run it on one node only.
extends_documentation_fragment: cairn.hci._attributes
options:
  name: &name
    description: C(id) of the element, or C(nodes/NAME) for the entry of a node.
    type: str
  section: &section
    description: Section of the CIB's C(configuration) that contains the element.
    type: str
    choices: [crm_config, nodes, resources, constraints, fencing-topology, rsc_defaults, op_defaults, alerts, tags]
  xml: &xml
    description:
      - The element as XML. Elements are compared by meaning, so the order of name-value pairs does not matter.
      - For the entry of a node, the given attribute sets are merged into the existing entry.
    type: str
  state: &state
    description: Whether the element should exist.
    type: str
    choices: [present, absent]
    default: present
  elements:
    description: List of elements to manage in one call, each with the options above. Mutually exclusive with O(name).
    type: list
    elements: dict
    suboptions:
      name:
        <<: *name
        required: true
      section: *section
      xml: *xml
      state: *state
  purge:
    description:
      - Whether to remove cluster-wide elements that the role C(cairn.hci.ha) once created and that are no longer
        listed.
    type: bool
    default: false
  keep:
    description: Names of nodes whose elements O(purge) leaves alone.
    type: list
    elements: str
    default: []
  timeout:
    description: Seconds to wait for Pacemaker to have a quorum.
    type: int
    default: 120
"""

EXAMPLES = r"""
- name: Keep the gateways for S3 and NFS off node3
  cairn.hci.cib:
    name: site-not-node3
    section: constraints
    xml: <rsc_location id="site-not-node3" rsc-pattern="service-.*" node="node3" score="-INFINITY"/>
"""

RETURN = r"""
elements:
  description: Each element with its section and XML, and whether it was changed.
  returned: success
  type: list
  elements: dict
  sample:
    - name: site-not-node3
      section: constraints
      xml: <rsc_location id="site-not-node3" node="node3" rsc-pattern="service-.*" score="-INFINITY"></rsc_location>
      state: present
      changed: true
"""

from ..module_utils.base.module import managing, run
from ..module_utils.cluster.pacemaker.cib_element import CibElements

SECTIONS = [
    *("crm_config", "nodes", "resources", "constraints", "fencing-topology", "rsc_defaults", "op_defaults"),
    *("alerts", "tags"),
]
OPTIONS = {
    "name": {"type": "str", "required": True},
    "section": {"type": "str", "choices": SECTIONS},
    "xml": {"type": "str"},
    "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
}
COMMON = {
    "purge": {"type": "bool", "default": False},
    "keep": {"type": "list", "elements": "str", "default": []},
    "timeout": {"type": "int", "default": 120},
}
ENTRY = managing(CibElements, OPTIONS, COMMON)


def main() -> None:
    """Entry point."""
    run(ENTRY)


if __name__ == "__main__":
    main()
