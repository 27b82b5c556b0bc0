# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The rules of security groups, as they are written in network_security_groups. Pure.

Private to the collection.
"""

from __future__ import annotations

import re
from typing import Any

from ...module_utils.base.problem import mistake, record_of
from ...module_utils.base.resource import Object, Refusal, ResourceError
from ..cluster.inventory import Inventory
from ..cluster.networks import VmNetworks
from ..common import ip, notations
from ..common.schema import nearest

# What the rules of each option call their other end.
ENDS = {"allow": "from", "send": "to"}
_PORT = re.compile(r"(tcp|udp|sctp)(?:/(\d+)(?:-(\d+))?)?|icmp|all")


def parse_port(text: str, what: str) -> Object:
    """A protocol and its ports, such as tcp/80: `protocol` (None for all) and `ports`, the first and the last one."""
    match = _PORT.fullmatch(text)
    first, last = (int(match[2] or 0), int(match[3] or match[2] or 0)) if match else (0, 0)
    if match is None or not 0 <= first <= last <= 65535 or (match[2] and not first):
        raise ResourceError(
            mistake(what, f"{what}: {text!r} is not a port; write one such as tcp/80, udp/5000-5010, tcp, icmp or all.")
        )
    return {"protocol": None if text == "all" else match[1] or text, "ports": [first, last] if first else None}


def parse_rule(rule: Any, what: str, inventory: Inventory, networks: VmNetworks, end: str = "from") -> Object:
    """A rule: its port, and its other `end`, as `group` or `cidrs`; neither means everybody."""
    written = {"port": rule} if isinstance(rule, str) else rule
    if not isinstance(written, dict) or not written or written.keys() - {"port", end}:
        raise ResourceError(
            mistake(what, f"{what}: {rule!r} is not a rule; write tcp/80, or {{port: tcp/80, {end}: web}}.")
        )
    found = parse_port(str(written.get("port", "all")), f"{what}.port") | {"group": None, "cidrs": []}
    peer, where = written.get(end), f"{what}.{end}"
    if peer is None:
        return found
    if not isinstance(peer, str):
        kind = "source" if end == "from" else "destination"
        raise ResourceError(mistake(where, f"{where}: {peer!r} is not one {kind}; write a rule for each."))
    if peer in inventory.security_groups:
        return found | {"group": peer}
    if peer in inventory.networks():
        cidrs = [str(one) for one in networks[peer].cidrs]
        if not cidrs:
            raise ResourceError(
                mistake(where, f"{where}: the address range of {peer} is unknown; write the range instead.")
            )
        return found | {"cidrs": cidrs}
    if "/" in peer or ip.address(peer) or notations.is_range(peer):
        return found | {"cidrs": [str(one) for one in notations.networks(peer, where)]}
    known = [*inventory.security_groups, *inventory.networks()]
    raise ResourceError(mistake(where, f"{where}: {peer} is not a group or network; {nearest(peer, known)}"))


def parse_groups(inventory: Inventory, networks: VmNetworks, option: str = "allow") -> dict[str, list[Object]]:
    """The rules in `allow` or `send` of each group that has it. Raise ResourceError with a line for each mistake."""
    found: dict[str, list[Object]] = {}
    errors = []
    for name, group in inventory.security_groups.items():
        if group.get(option) is None:
            continue
        found[name] = []
        for number, rule in enumerate(group[option]):
            where = f"network_security_groups.{name}.{option}[{number}]"
            try:
                found[name].append(parse_rule(rule, where, inventory, networks, ENDS[option]))
            except ResourceError as error:
                errors.append(error.sentence)
    if errors:
        raise Refusal([record_of(one) for one in errors])
    return found


def unused_groups(inventory: Inventory) -> list[str]:
    """The security groups that no VM has, which may be a mistake."""
    used = {group for vm in inventory.present() for nic in vm.get("vm_nics") for group in nic.get("groups") or []}
    return [name for name in inventory.security_groups if name not in used]
