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

from contextlib import closing

from ..module_utils.base.calls import failure
from ..module_utils.base.module import SilentModule
from ..module_utils.base.resource import ResourceError, converge
from ..module_utils.engines.ovn.network import IsolatedNetworks


def main() -> None:
    """Entry point."""
    module = SilentModule(argument_spec={"plan": {"type": "dict"}}, supports_check_mode=True)
    networks = IsolatedNetworks(module.params)
    try:
        with closing(networks):
            outcome = converge(networks, [], module.check_mode)
    except ResourceError as error:
        module.fail_json(**failure(error))
    for vm, addresses in networks.moved.items():
        module.warn(f"{vm} gets {addresses}. Restart it, or it may have no network for up to an hour.")
    module.exit_json(changed=outcome["changed"], diff=outcome["diff"], addresses=networks.addresses_by_vm())


if __name__ == "__main__":
    main()
