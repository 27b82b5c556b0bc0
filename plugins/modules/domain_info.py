#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module domain_info."""

from __future__ import annotations

DOCUMENTATION = r"""
module: domain_info
short_description: Return information about libvirt domains
version_added: 0.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Returns the domains of a node, with the same fields as the options of M(cairn.hci.domain).
extends_documentation_fragment: [cairn.hci._attributes.info, cairn.hci._libvirt]
options:
  name:
    description: Names of the domains to return. Names that do not exist are ignored. By default, all are returned.
    type: list
    elements: str
  xml:
    description:
      - Whether to also return the XML of each domain, without secrets.
      - V(inactive) is the persistent configuration, V(live) the one of the running domain. For a stopped domain, both
        return the same.
    type: str
    choices: [none, inactive, live]
    default: none
seealso:
  - module: cairn.hci.domain
"""

EXAMPLES = r"""
- name: Get all domains of the node
  cairn.hci.domain_info:
  register: all_domains

- name: Show the domains that need a restart
  ansible.builtin.debug:
    msg: "{{ all_domains.domains | selectattr('restart_required', 'defined') | map(attribute='name') }}"
"""

RETURN = r"""
domains:
  description: Domains that exist, with the same fields as M(cairn.hci.domain) returns.
  returned: success
  type: list
  elements: dict
  contains:
    name:
      description: Name of the domain.
      type: str
      returned: always
    power:
      description: V(running), V(stopped), V(paused), V(crashed) or V(suspended).
      type: str
      returned: always
    restart_required:
      description: Whether the running domain differs from its configuration.
      type: bool
      returned: when it does
    restart_fields:
      description: The fields that differ.
      type: list
      elements: str
      returned: when there are any
    xml:
      description: XML of the domain.
      type: str
      returned: with O(xml)
"""

from ..module_utils.base.module import listing, run
from ..module_utils.cluster.vms.domain import Domains
from ..module_utils.engines.libvirt.connection import CONNECTION

COMMON = {**CONNECTION, "xml": {"type": "str", "choices": ["none", "inactive", "live"], "default": "none"}}
ENTRY = listing(Domains, COMMON)


def main() -> None:
    """Entry point."""
    run(ENTRY)


if __name__ == "__main__":
    main()
