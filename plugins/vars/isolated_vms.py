# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How to reach virtual machines in isolated networks, and those with an address from a pool."""

from __future__ import annotations

DOCUMENTATION = """
name: isolated_vms
short_description: Reach virtual machines in isolated networks and address pools
version_added: 1.0.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Sets the variables with which Ansible reaches VMs in the networks of C(network_isolated), unless the inventory does.
  - A VM with a floating address gets that as C(ansible_host). Ansible reaches the others through a node, which knows
    their names.
  - A VM whose first interface has an address from the C(pool) of a bridge gets that as C(ansible_host). Ansible asks a
    node for it when it is first needed.
  - Other VMs, and clusters without such networks or pools, are left alone.
  - Enable it with C(vars_plugins_enabled = host_group_vars, cairn.hci.isolated_vms) in the section C([defaults]) of
    C(ansible.cfg).
options:
  stage:
    description: When the variables are set. The inventory is complete when it has been read.
    type: str
    choices: [inventory]
    default: inventory
"""

from collections.abc import Mapping, Set
from contextlib import suppress
from dataclasses import dataclass, field
from typing import Any

from ansible.errors import AnsibleError
from ansible.inventory.group import Group
from ansible.inventory.helpers import get_group_vars, sort_groups
from ansible.inventory.host import Host
from ansible.plugins.loader import vars_loader
from ansible.plugins.vars import BaseVarsPlugin
from ansible.template import Templar

from ..plugin_utils.common.pinned_keys import ssh_options
from ..plugin_utils.read.way import FROM_POOL, NODES, login, pooled_interface, way

TEMPLATES = frozenset(("vm_nics", "network_isolated", "network_bridges"))
LOGIN = {
    f"{prefix}_{name}"
    for prefix in ("ansible", "ansible_ssh")
    for name in ("host", "port", "user", "private_key_file", "common_args", "host_key_checking")
}


@dataclass
class Cluster:
    """The isolated networks, the bridges with a pool, and the ssh commands for the nodes that know its addresses."""

    isolated: Mapping[str, Any] = field(default_factory=dict)
    pools: set[str] = field(default_factory=set)
    logins: list[list[str]] = field(default_factory=list)


def mapping(value: Any) -> Mapping[str, Any]:
    """Return a dictionary as it is. Mistakes are left to the role preflight."""
    return value if isinstance(value, Mapping) else {}


class VarsModule(BaseVarsPlugin):
    """Ansible's entry point."""

    # Otherwise, Ansible makes a new object for each host, and each would read the variables of all nodes.
    is_stateless = True

    def __init__(self) -> None:
        """Know no networks yet."""
        super().__init__()
        self.everyone: Group | None = None
        self.clusters: dict[str, Cluster] = {}

    def get_vars(self, loader: Any, path: str, entities: Any, cache: bool = True) -> dict[str, Any]:
        """Return the variables of a host."""
        (host,) = entities
        if not isinstance(host, Host):
            return {}
        # If Ansible gave up on the inventory, its hosts are not in the group all. The playbooks refuse such a one.
        everyone = next((group for group in host.get_groups() if group.name == "all"), None)
        if everyone is None:
            return {}
        if everyone is not self.everyone:  # The inventory is another one, or has been read again.
            self.everyone, self.clusters = everyone, {}
        if path not in self.clusters:
            self.clusters[path] = self.cluster(loader, path, everyone)
        cluster = self.clusters[path]
        if not (cluster.isolated or cluster.pools) or all(group.name != "vms" for group in host.get_groups()):
            return {}
        written = self.written(loader, path, host)
        if interface := pooled_interface(written, cluster.pools):
            pool = {"vm": host.name, "interface": interface, "logins": cluster.logins}
            return {"ansible_host": FROM_POOL, "cairn_pool": pool}
        return way(written, cluster.isolated)

    def cluster(self, loader: Any, path: str, everyone: Group) -> Cluster:
        """Return what the nodes' variables say."""
        nodes = [node for group in everyone.get_descendants() if group.name == "nodes" for node in group.get_hosts()]
        found = Cluster()
        # A file that can't be read is reported when its variables are needed, and so are unbalanced quotes for ssh.
        with suppress(AnsibleError, ValueError):
            for node in nodes:
                written = self.written(loader, path, node)
                found.isolated = found.isolated or mapping(written.get("network_isolated"))
                bridges = mapping(written.get("network_bridges"))
                found.pools |= {str(name) for name, options in bridges.items() if mapping(options).get("pool")}
            for node in nodes[:NODES] if found.pools else []:
                found.logins.append(login(node.name, self.written(loader, path, node, LOGIN), *ssh_options(node.name)))
        return found

    def written(self, loader: Any, path: str, host: Host, templates: Set[str] = TEMPLATES) -> dict[str, Any]:
        """Return a host's variables as they are written, also those in group_vars and host_vars."""
        files = vars_loader.get("ansible.builtin.host_group_vars")
        groups: list[Group] = sort_groups(host.get_groups())
        found = get_group_vars(groups)
        for group in groups:
            found |= files.get_vars(loader, path, [group])
        found = {**found, **host.vars, **files.get_vars(loader, path, [host])}
        # They may refer to variables of their host.
        for name in templates & found.keys():
            if "{{" not in str(found[name]):
                continue
            with suppress(AnsibleError):
                found[name] = Templar(loader, found | host.get_magic_vars()).template(found[name])
        return found
