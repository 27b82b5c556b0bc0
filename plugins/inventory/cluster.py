# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Inventory of the living cluster."""

from __future__ import annotations

DOCUMENTATION = """
name: cluster
short_description: VMs and nodes of the living cluster
version_added: 1.0.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Asks the cluster's manager for its VMs and nodes, so that other playbooks can choose them by state, tag or group.
  - The file must be named C(cluster.yml) or C(cluster.yaml), or end with C(.cluster.yml) or C(.cluster.yaml).
  - VMs are in the group C(vms), in their groups of the cluster's own inventory, in one named after their state, such as
    C(running) or C(stopped), and in one named after their node, such as C(on_node1).
  - Each tag is a group, such as C(tag_prod). Signs in a tag become underscores, so C(env:test) is C(tag_env_test).
  - Nodes are in the group C(nodes), and in one named after their state, such as C(online) or C(drained).
  - The variable C(cairn) of each host has the fields that the manager's API returns, such as C(cairn.node),
    C(cairn.memory), C(cairn.tags) or C(cairn.notes). C(ansible_host) is the address.
  - VMs in isolated networks are reached through the nodes, with the C(ansible_user) and key that you set for those.
extends_documentation_fragment:
  - constructed
  - inventory_cache
options:
  plugin:
    description: The name of this plugin.
    type: str
    required: true
    choices: [cairn.hci.cluster]
  url:
    description: Address of the manager, such as V(https://cairn.example.com).
    type: str
    required: true
    env: [{name: CAIRN_URL}]
  token:
    description: An access token of the manager. A tenant's token finds only the tenant's VMs.
    type: str
    required: true
    env: [{name: CAIRN_TOKEN}]
  ca:
    description: File with the certificate of the authority that signed the manager's, if this machine doesn't know it.
    type: path
    env: [{name: CAIRN_CA}]
"""

EXAMPLES = """
# cluster.yml, with CAIRN_TOKEN in the environment. Then update all running VMs on node1:
#   ansible 'running:&on_node1' -i cluster.yml --become -m ansible.builtin.apt -a upgrade=dist
plugin: cairn.hci.cluster
url: https://cairn.example.com

---
# VMs that need more than 8 GiB in a group, and the login of all
plugin: cairn.hci.cluster
url: https://cairn.example.com
groups:
  large: cairn.memory > 8 * 2 ** 30
compose:
  ansible_user: "'debian'"
keyed_groups:
  - {key: cairn.nics | map(attribute='network'), prefix: network}
"""

import re
from collections.abc import Iterator
from typing import Any

from ansible.errors import AnsibleParserError
from ansible.plugins.inventory import BaseInventoryPlugin, Cacheable, Constructable

from ..module_utils.base.resource import ResourceError
from ..module_utils.engines.manager import Manager
from ..plugin_utils.read.way import THROUGH_NODES

NAMES = tuple(f"cluster.{extension}" for extension in ("yml", "yaml"))


def groups_of(kind: str, host: dict[str, Any]) -> Iterator[str]:
    """The groups of a VM or node."""
    yield kind
    yield host["state"]
    yield from host.get("groups", [])
    yield from (re.sub(r"\W", "_", f"tag_{tag}") for tag in host.get("tags", []))
    if host.get("node"):
        yield f"on_{host['node']}"


class InventoryModule(BaseInventoryPlugin, Constructable, Cacheable):
    """Ansible's entry point."""

    NAME = "cairn.hci.cluster"

    def verify_file(self, path: str) -> bool:
        """Whether a file is one for this plugin."""
        return bool(super().verify_file(path)) and path.endswith(NAMES)

    def parse(self, inventory: Any, loader: Any, path: str, cache: bool = True) -> None:
        """Add the VMs and nodes."""
        super().parse(inventory, loader, path, cache)
        self._read_config_data(path)
        state = self.state(self.get_cache_key(path), cache)
        for kind in ("nodes", "vms"):
            for host in state[kind]:
                self.add(kind, host)

    def state(self, key: str, cache: bool) -> dict[str, Any]:
        """The state of the cluster, from the cache if that is wanted and has it."""
        caches = self.get_option("cache")
        if caches and cache and key in self._cache:
            return dict(self._cache[key])
        found = self.fetch()
        if caches:
            self._cache[key] = found
        return found

    def fetch(self) -> dict[str, Any]:
        """Ask the manager."""
        try:
            return Manager(*map(self.get_option, ("url", "token", "ca"))).ask("GET", "state")
        except ResourceError as error:
            raise AnsibleParserError(str(error)) from None

    def add(self, kind: str, host: dict[str, Any]) -> None:
        """Add one host with its groups and variables."""
        name = host["name"]
        self.inventory.add_host(name)
        for group in groups_of(kind, host):
            self.inventory.add_child(self.inventory.add_group(self._sanitize_group_name(group)), name)
        variables = {"cairn": host} | ({"ansible_host": host["address"]} if host["address"] else {})
        # Tenants see no nodes.
        variables |= THROUGH_NODES if host.get("isolated") and "nodes" in self.inventory.groups else {}
        for variable, value in variables.items():
            self.inventory.set_variable(name, variable, value)
        strict = self.get_option("strict")
        self._set_composite_vars(self.get_option("compose"), variables, name, strict=strict)
        self._add_host_to_composed_groups(self.get_option("groups"), variables, name, strict=strict)
        self._add_host_to_keyed_groups(self.get_option("keyed_groups"), variables, name, strict=strict)
