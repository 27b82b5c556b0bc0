#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module ovn_network."""

from __future__ import annotations

DOCUMENTATION = r"""
module: ovn_network
short_description: Manage isolated networks in OVN
version_added: 1.0.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Configures the virtual switches, routers, security groups and load balancers of isolated networks, with DHCP and
    DNS.
  - All changes are made in one transaction. What was made by this module and is no longer in the plan is removed.
    Everything else in OVN is left alone.
  - Run it on one node only, after the role C(cairn.hci.ovn).
extends_documentation_fragment: cairn.hci._attributes
options:
  plan:
    description:
      - The isolated networks as they should be, as in C(cairn_plan.ovn), which the role C(cairn.hci.preflight) sets.
      - Without it, everything is removed.
    type: dict
"""

EXAMPLES = r"""
- name: Get the state of all nodes, and the plan
  ansible.builtin.include_role:
    name: cairn.hci.preflight

- name: Configure the isolated networks
  cairn.hci.ovn_network:
    plan: "{{ cairn_plan.ovn }}"
  run_once: true
"""

RETURN = r"""
addresses:
  description: The addresses at which the nodes reach each VM. A VM keeps the ones that were chosen for it.
  returned: success
  type: dict
  sample: {web1: [10.1.0.2], web2: [10.1.0.3]}
"""

from ..module_utils.base.module import acting, run
from ..module_utils.engines.ovn.network import establish

ENTRY = acting(establish, {"plan": {"type": "dict"}})


def main() -> None:
    """Entry point."""
    run(ENTRY)


if __name__ == "__main__":
    main()
