# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Change the firewall of a node or the manager, as a change of the network that is rolled back unless it is confirmed.

Private to the collection.
"""

from __future__ import annotations

import ipaddress
import json
import re
from collections.abc import Iterable, Iterator

from ...base.command import ANY, output, run
from ...base.resource import Object, ResourceError, warn
from . import firewall_rules, guard, reserved
from .former import text_of
from .protection import RULES, UNIT

TEXTS = {"type": "list", "elements": "str", "default": []}
OPTIONS: Object = {
    "ports": {
        "type": "list",
        "elements": "dict",
        "required": True,
        "options": {
            "name": {"type": "str", "required": True},
            "key": {"type": "str", "default": "", "no_log": False},
            **dict.fromkeys(("protocols", "numbers", "sources", "declared", "guests"), TEXTS),
            "vnis": {"type": "list", "elements": "int", "default": []},
            **{name: {"type": "bool", "default": False} for name in ("routed", "tunnel")},
        },
    },
    "reserved": {"type": "dict", "options": dict.fromkeys(("hosts", "networks", "own_macs"), TEXTS)},
    "rollback_timeout": {"type": "int", "default": 60},
    "token": {"type": "str", "no_log": False},
    "phase": {"type": "str", "choices": ["apply", "confirm"], "default": "apply"},
}


def _complete(port: Object) -> Object:
    """A service with addresses in place of names, and SSH with the ports on which it listens here."""
    listening = re.findall(r"(?m)^listenaddress .*:(\d+)", output("sshd", "-T")) if port["name"] == "ssh" else []
    found = {name: reserved.resolve(port[name]) for name in ("sources", "guests")}
    return port | found | {"numbers": sorted(set(listening)) or port["numbers"]}


def _files(ports: list[Object], own: Object | None) -> dict[str, str | None]:
    """The text of each file. cairn-protection adds the addresses of names, and the MAC addresses that it finds."""
    rules = firewall_rules.text(ports, own and own["networks"])
    if own:
        rules += firewall_rules.elements([one for one in own["hosts"] if not reserved.is_name(one)], own["own_macs"])
    return {str(RULES["firewall"].file): rules, str(reserved.SETTINGS): json.dumps(own, indent=1) if own else None}


def _peers(port: Object) -> set[str]:
    """The other machines that have a TCP connection to a service now."""
    ranges = (number.partition("-") for number in port["numbers"])
    chosen = " or ".join(f"( sport >= :{first} and sport <= :{last or first} )" for first, _dash, last in ranges)
    listening, connected = (
        [line.split()[2:4] for line in output("ss", "-Htn", "state", state, chosen).splitlines()]
        for state in ("listening", "established")
    )
    # Outgoing connections take their ports from the same range as some services.
    ours = {local.rpartition(":")[2] for local, _peer in listening}
    ends = ([_host(end) for end in pair] for pair in connected if pair[0].rpartition(":")[2] in ours)
    return {peer for local, peer in ends if peer != local and not ipaddress.ip_address(peer).is_loopback}


def _host(end: str) -> str:
    """The address of one end of a connection, as ss prints it."""
    return end.rpartition(":")[0].strip("[]").partition("%")[0].removesuffix("]").removeprefix("::ffff:")


def _outside(networks: Iterable[str], peers: set[str]) -> set[str]:
    """Those of some addresses that are in none of the networks."""
    parsed = [ipaddress.ip_network(one) for one in networks]
    return {one for one in peers if not any(ipaddress.ip_address(one) in network for network in parsed)}


def remarks(given: list[Object], ports: list[Object]) -> Iterator[str]:
    """Name whom the new rules cut off. Raise ResourceError if no administrator who is logged in could come back."""
    names = {one for port in given for one in port["sources"] if reserved.is_name(one)}
    for name in sorted(one for one in names if not reserved.resolve([one])):
        yield f"The firewall doesn't let {name} in, because that name can't be found; set its address as ansible_host."
    watched = [(one, _peers(one)) for one in ports if one["key"] and "tcp" in one["protocols"] and not one["routed"]]
    # The manager is always logged in to the nodes, but it is nobody who could undo a mistake.
    somebody_stays = any(peers - _outside(one["declared"], peers) for one, peers in watched if one["key"] == "admin")
    for port, peers in watched:
        if lost := _outside(port["sources"], peers):
            what = f"{', '.join(sorted(lost))} could no longer connect to {port['name']}"
            if port["key"] == "admin" and not somebody_stays:
                raise ResourceError(
                    f"{what}, and nobody else is logged in; add your network to network_firewall.admin."
                )
            yield f"{what}; if that is not intended, add it to network_firewall.{port['key']}."


def _begin(files: dict[str, str | None], params: Object) -> None:
    """Load the new rules, and arm their rollback."""
    file, again = RULES["firewall"].file, f"systemctl try-restart {UNIT}"
    removal = firewall_rules.REMOVAL.replace("\n", "; ")
    back = [again, f"if [ -e {file} ]; then nft -f {file}; else nft '{removal}'; fi"]
    guard.begin_files(files, params["token"], params["rollback_timeout"], back, {})
    try:
        reserved.prepare_taps(params["reserved"]["own_macs"] if params["reserved"] else [])
        # First, because it would put the old rules back.
        run(*again.split(), expected=ANY)
        run("nft", "-f", str(file))
    except ResourceError:
        guard.roll_back()
        raise


def converge(params: Object, check_mode: bool) -> Object:
    """Run one phase of the module."""
    if params["phase"] == "confirm":
        guard.confirm(params["token"])
        return {"changed": False}
    # The action plugin first asks without a token.
    acts = params["token"] and not check_mode
    if acts:
        # An interrupted run may have left its change unconfirmed.
        guard.roll_back()
    ports = [_complete(port) for port in params["ports"]]
    files = _files(ports, params["reserved"])
    before = {path: text_of(path) or None for path in files}
    if before == files and (acts or not guard.PENDING.exists()):
        return {"changed": False}
    for text in list(remarks(params["ports"], ports)):
        warn(text)
    if acts:
        _begin(files, params)
    file = str(RULES["firewall"].file)
    return {"changed": True, "diff": {"before": before[file] or "", "after": files[file]}}
