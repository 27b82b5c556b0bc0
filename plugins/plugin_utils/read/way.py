# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How to reach VMs without ansible_host: by a floating address, through a node, or by an address from a pool. Pure.

Private to the collection.
"""

from __future__ import annotations

import shlex
from collections.abc import Container, Iterator, Mapping
from typing import Any

from ansible import constants, context
from ansible.module_utils.parsing.convert_bool import boolean
from ansible.template import trust_as_template

from ...module_utils.base.resource import ResourceError
from ..common import ip

PROXY = trust_as_template("{{ hostvars | cairn.hci.proxy_command(groups['nodes']) }}")
# What the connection plugin ssh reads, except for the variable that inventories usually set themselves.
THROUGH_NODES = dict.fromkeys(("ansible_ssh_extra_args", "ansible_sftp_extra_args", "ansible_scp_extra_args"), PROXY)
FROM_POOL = trust_as_template("{{ lookup('cairn.hci.pool_address', cairn_pool) }}")
# The nodes that are tried. If one is down, the next one is.
NODES = 3
# Seconds until another node is tried.
PATIENCE = 5


def _setting(node: Mapping[str, Any], name: str, argument: str = "") -> Any:
    """A setting of Ansible's connection: the variable, in either spelling, or else that of the command line."""
    given = (node.get(f"ansible_ssh_{name}"), node.get(f"ansible_{name}"), context.CLIARGS.get(argument))
    return next((value for value in given if value not in (None, "")), None)


def login(name: str, node: Mapping[str, Any], *first: str) -> list[str]:
    """The ssh command for a node, with the node's own login. The options in `first` take precedence."""
    key, user = _setting(node, "private_key_file", "private_key_file"), _setting(node, "user", "remote_user")
    address, port = _setting(node, "host") or name, _setting(node, "port")
    common, checking = _setting(node, "common_args", "ssh_common_args"), _setting(node, "host_key_checking")
    command = ["ssh", *first, *shlex.split(str(common or "")), "-o", f"ConnectTimeout={PATIENCE}"]
    if not (constants.HOST_KEY_CHECKING if checking is None else boolean(checking, strict=False)):
        command += ["-o", "StrictHostKeyChecking=no"]
    command += [*(["-i", str(key)] if key else []), *(["-p", str(port)] if port else [])]
    return [*command, f"{user}@{address}" if user else str(address)]


def through(name: str, node: Mapping[str, Any], *first: str) -> str:
    """The command that connects ssh to another host through a node."""
    *command, destination = login(name, node, *first)
    return shlex.join([*command, "-W", "[%h]:%p", destination])


def pooled_interface(variables: Mapping[str, Any], pools: Container[str]) -> str | None:
    """The name of the interface whose address from a pool stands for ansible_host, if a VM has one."""
    nics = variables.get("vm_nics")
    first = nics[0] if isinstance(nics, list) and nics else None
    if not isinstance(first, Mapping) or variables.get("ansible_host") or variables.get("ansible_ssh_host"):
        return None
    if str(first.get("network")) not in pools or first.get("vlan") or not variables.get("vm_image"):
        return None
    name = first.get("name") or str(first["network"]).replace(".", "-")
    return str(name) if (first.get("address") or "pool") == "pool" else None


def is_inside(address: str, network: Mapping[str, Any]) -> bool:
    """Whether an address belongs to an isolated network."""
    found, cidrs = ip.address(address), network.get("cidr")
    try:
        return any(
            found in ip.network(str(cidr), "") for cidr in (cidrs if isinstance(cidrs, list) else [cidrs]) if found
        )
    except ResourceError:
        return False


def interfaces(variables: Mapping[str, Any], isolated: Mapping[str, Any]) -> Iterator[tuple[Any, Mapping[str, Any]]]:
    """The floating address and the isolated network of each interface of a VM; an empty network for others.

    Mistakes are left to the role preflight, which has a sentence for each.
    """
    nics = variables.get("vm_nics")
    for nic in nics if isinstance(nics, list) else []:
        if isinstance(nic, Mapping):
            network = isolated.get(str(nic.get("network")))
            yield nic.get("floating"), network if isinstance(network, Mapping) else {}


def is_hidden(variables: Mapping[str, Any], isolated: Mapping[str, Any]) -> bool:
    """Whether only the nodes reach a VM."""
    address, found = variables.get("ansible_host"), list(interfaces(variables, isolated))
    if address is not None:
        return any(network.get("router") and is_inside(address, network) for _floating, network in found)
    return bool(found and found[0][1].get("router")) and not any(floating for floating, _network in found)


def way(variables: Mapping[str, Any], isolated: Mapping[str, Any]) -> dict[str, Any]:
    """The variables with which Ansible reaches a VM, in addition to those that the inventory sets."""
    found = list(interfaces(variables, isolated))
    floating = next((one for one, _network in found if one), None)
    if floating and found[0][1] and variables.get("ansible_host") is None:
        return {"ansible_host": floating}
    hidden = is_hidden(variables, isolated)
    return {name: value for name, value in THROUGH_NODES.items() if hidden and name not in variables}
