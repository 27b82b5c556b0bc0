# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How to reach virtual machines in isolated networks."""

from __future__ import annotations

DOCUMENTATION = """
name: isolated_vms
short_description: Reach virtual machines in isolated networks
version_added: 1.0.0
author: The cairn.hci authors (@cairn-hci)
description:
  - Sets the variables with which Ansible reaches VMs in the networks of C(network_isolated), unless the inventory does.
  - A VM with a floating address gets that as C(ansible_host). Ansible reaches the others through a node, which knows
    their names.
  - Other VMs, and clusters without such networks, are left alone.
  - Enable it with C(vars_plugins_enabled = host_group_vars, cairn.hci.isolated_vms) in the section C([defaults]) of
    C(ansible.cfg).
options:
  stage:
    description: When the variables are set. The inventory is complete when it has been read.
    type: str
    choices: [inventory]
    default: inventory
"""

from collections.abc import Mapping
from contextlib import suppress
from typing import Any

from ansible.errors import AnsibleError
from ansible.inventory.group import Group
from ansible.inventory.helpers import get_group_vars, sort_groups
from ansible.inventory.host import Host
from ansible.plugins.loader import vars_loader
from ansible.plugins.vars import BaseVarsPlugin
from ansible.template import Templar
from ansible_collections.cairn.hci.plugins.plugin_utils.guest_networks.way import way

TEMPLATES = {"vm_nics", "network_isolated"}


class VarsModule(BaseVarsPlugin):
    """Ansible's entry point."""

    def __init__(self) -> None:
        """Know no networks yet."""
        super().__init__()
        self.isolated: dict[str, Mapping[str, Any]] = {}

    def get_vars(self, loader: Any, path: str, entities: Any, cache: bool = True) -> dict[str, Any]:
        """Return the variables of a host."""
        (host,) = entities
        if not isinstance(host, Host):
            return {}
        if path not in self.isolated:
            self.isolated[path] = self.networks(loader, path, host)
        isolated = self.isolated[path]
        if not isolated or all(group.name != "vms" for group in host.get_groups()):
            return {}
        return way(self.written(loader, path, host), isolated)

    def networks(self, loader: Any, path: str, host: Host) -> Mapping[str, Any]:
        """Return the isolated networks."""
        # If Ansible gave up on the inventory, its hosts are not in the group all. The playbooks refuse such a one.
        groups = (group for whole in host.get_groups() if whole.name == "all" for group in whole.get_descendants())
        nodes = (node for group in groups if group.name == "nodes" for node in group.get_hosts())
        found = None
        # A file that can't be read is reported when its variables are needed.
        with suppress(AnsibleError):
            found = next((self.written(loader, path, node) for node in nodes), {}).get("network_isolated")
        return found if isinstance(found, Mapping) else {}

    def written(self, loader: Any, path: str, host: Host) -> dict[str, Any]:
        """Return a host's variables as they are written, also those in group_vars and host_vars."""
        files = vars_loader.get("ansible.builtin.host_group_vars")
        groups: list[Group] = sort_groups(host.get_groups())
        found = get_group_vars(groups)
        for group in groups:
            found |= files.get_vars(loader, path, [group])
        found = {**found, **host.vars, **files.get_vars(loader, path, [host])}
        # They may refer to variables of their host.
        for name in TEMPLATES & found.keys():
            if "{{" not in str(found[name]):
                continue
            with suppress(AnsibleError):
                found[name] = Templar(loader, found).template(found[name])
        return found
