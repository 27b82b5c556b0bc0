# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the address that a VM has from a pool."""

from __future__ import annotations

DOCUMENTATION = """
name: pool_address
short_description: Return the address that a VM has from the pool of its bridge
version_added: 1.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - The plugin P(cairn.hci.isolated_vms#vars) makes this the C(ansible_host) of the VMs that need it.
  - Each run of Ansible asks a node once, over SSH, and only if it uses such a VM.
options:
  _terms:
    description: The variable C(cairn_pool) of a VM, which that plugin sets, too.
    type: list
    elements: dict
    required: true
"""

EXAMPLES = """
- name: Show the address of a VM
  ansible.builtin.debug:
    msg: "{{ lookup('cairn.hci.pool_address', hostvars['web1'].cairn_pool) }}"
"""

RETURN = """
_raw:
  description: The address of the VM's first interface, or the name of a VM that has none from a pool.
  type: list
  elements: str
"""

from typing import Any

from ansible.plugins.lookup import LookupBase

from ..plugin_utils.guest_networks.pool_addresses import records


class LookupModule(LookupBase):
    """The lookup pool_address."""

    def run(self, terms: list[Any], variables: dict[str, Any] | None = None, **kwargs: Any) -> list[str]:
        """Return the address of each VM."""
        return [records(one["logins"]).get(one["vm"], {}).get(one["interface"], one["vm"]) for one in terms]
