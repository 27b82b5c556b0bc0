# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The inventory of a cluster in storage VMs: its first text, and the lines that a further host adds. Pure.

Private to the collection.
"""

from __future__ import annotations

import textwrap

import yaml
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator

from ...module_utils.base.resource import Object, ResourceError
from ..bootstrap.dialog import UNCHANGED
from ..bootstrap.inventory_folder import flow
from .plan import CLIENT, Cluster
from .vms import VM

TEMPLATE = """\
# Written by playbooks/xcp.yml, and yours to edit. docs/variables.md lists all variables.
nodes:
  hosts:
    # Ceph uses exactly these disks. Only xcp.yml reads xcp_vm, when it creates the VM.
{nodes}\
  vars:
    ansible_user: root
    # XCP-ng runs the guests.
    libvirt_guests: false
    # The address of NFS, which moves between the storage VMs.
    services_address: {address}
    services_clients:
      {client}: {share}
manager:
  hosts:
{managers}\
  vars:
    ansible_user: root
"""


def entries(hosts: dict[str, Object], indent: int = 4) -> str:
    """The lines of hosts."""
    lines = (
        f"{flow(name)}:\n" + "".join(f"  {key}: {flow(value)}\n" for key, value in variables.items())
        for name, variables in hosts.items()
    )
    return textwrap.indent("".join(lines), " " * indent)


def compose(cluster: Cluster) -> str:
    """The text of a new inventory."""
    share = flow({"type": "xcpng", "quota": cluster.quota, "hosts": cluster.clients})
    nodes, managers = entries(cluster.nodes), entries(cluster.managers)
    return TEMPLATE.format(nodes=nodes, managers=managers, address=cluster.address, client=CLIENT, share=share)


def declared(groups: dict[str, dict[str, Object]]) -> Cluster:
    """The cluster of an inventory that exists. Raise ResourceError if it is not one for XCP-ng, or has mistakes."""
    shared = next(iter(groups["nodes"].values()))
    share = (shared.get("services_clients") or {}).get(CLIENT) or {}
    if not (share.get("type") == "xcpng" and shared.get("services_address")):
        raise ResourceError(
            f"The inventory has no services_address, or no client {CLIENT} of the type xcpng in services_clients; "
            f"restore them, or choose another folder with -e inventory=FOLDER. {UNCHANGED}"
        )
    for name, host in (groups["nodes"] | groups["manager"]).items():
        if "xcp_vm" in host:
            given = host["xcp_vm"] if isinstance(host["xcp_vm"], dict) else {}
            result = ArgumentSpecValidator(VM).validate(given | {"name": name, "address": host["ansible_host"]})
            if result.error_messages:
                raise ResourceError(f"{name}: xcp_vm is wrong ({result.error_messages[0]}); correct it. {UNCHANGED}")
            host["xcp_vm"] = result.validated_parameters
    clients = list(share.get("hosts") or [])
    return Cluster(groups["nodes"], groups["manager"], shared["services_address"], share.get("quota", ""), clients)


def _find(text: str, *path: str) -> yaml.Node | None:
    """The node at the end of a path of keys."""
    node: yaml.Node | None = yaml.compose(text, yaml.SafeLoader)
    for name in path:
        pairs = node.value if isinstance(node, yaml.MappingNode) else []
        node = next((value for key, value in pairs if key.value == name), None)
    return node


def _after(text: str, block: yaml.Node, lines: str) -> str:
    """Add lines at the end of a block, which is where the next key begins."""
    end = block.end_mark.index
    at = end if end == len(text) else text.rfind("\n", 0, end) + 1
    return text[:at] + lines + text[at:]


def extended(text: str, old: Cluster, new: Cluster) -> str:
    """An inventory with the new nodes and NFS clients, and otherwise as people have left it."""
    text = text if text.endswith("\n") else f"{text}\n"
    if nodes := {name: one for name, one in new.nodes.items() if name not in old.nodes}:
        block = _find(text, "nodes", "hosts")
        if not isinstance(block, yaml.MappingNode) or block.flow_style:
            raise ResourceError(
                f"Add these lines to the hosts of the group nodes, and run this again:\n{entries(nodes)}"
            )
        text = _after(text, block, entries(nodes, block.start_mark.column))
    if clients := [one for one in new.clients if one not in old.clients]:
        listed = _find(text, "nodes", "vars", "services_clients", CLIENT, "hosts")
        if not isinstance(listed, yaml.SequenceNode):
            raise ResourceError(f"Add {', '.join(clients)} to services_clients.{CLIENT}.hosts, and run this again.")
        if listed.flow_style:
            return text[: listed.start_mark.index] + flow(new.clients) + text[listed.end_mark.index :]
        text = _after(text, listed, "".join(f"{' ' * listed.start_mark.column}- {one}\n" for one in clients))
    return text
