# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan of high availability: members, fence devices and their order, room for VMs. Pure.

Private to the collection.
"""

from __future__ import annotations

import ipaddress
import itertools
import math
from collections.abc import Iterator

from ...module_utils.base.problem import mistake
from ...module_utils.base.resource import Object, ResourceError
from ...module_utils.base.units import MIB
from ...module_utils.cluster.capacity.model import NodeSize
from ..cluster.inventory import Inventory, Machine
from ..cluster.monitors import is_remote, monitors
from ..cluster.plan_types import FencingPlan, HaPlan
from ..cluster.votes import indispensable, spread_votes
from ..read import bmc_pins
from . import ups

STORAGE = "fence-storage"
# The only name that pacemaker-fenced accepts for a watchdog (its daemons/fenced/fenced_commands.c).
WATCHDOG = "watchdog"
PORTS = {"ipmi": 623, "redfish": 443}
# Default timeout of a BMC in seconds.
BMC_TIMEOUT = 20
# Seconds that VMs wait for a BMC before they wait for the watchdog, if nobody can have noticed that it is dead.
BMC_WAIT = {"ipmi": 5, "redfish": 15}
# Seconds of a node's silence in which that is noticed (DEAD in programs/agent/silence.py).
DEAD_BMC_SECONDS = 4
# Seconds between the agent's timeout and Pacemaker's.
MARGIN = 2
# Milliseconds added to Corosync's token timeout for each member beyond the third: the token visits them all.
TOKEN_STEP = 200
# Corosync drops a node after so many token timeouts: one for the token, and 1.2 for the consensus (man corosync.conf).
DETECTION = 2.2
# Seconds that fencing at the storage may take, without the wait for a silent node.
STORAGE_TIMEOUT = 30
# Seconds that a watchdog waits beyond ha_silence_seconds. sbd only feeds it again when Pacemaker has rejoined.
WATCHDOG_MARGIN = 4
# Every BMC with IPMI 2.0 supports this cipher suite.
CIPHER = 3
# The role ha writes this script, which prints a BMC's password. So the password is neither in the plan nor in the CIB.
PASSWORD_SCRIPT = "/etc/pacemaker/cairn/bmc-{node}"
# Resources times nodes that Pacemaker's default cluster-ipc-limit of 500 is meant for.
IPC_STEP = 500
# Bytes per second at which a node gives its VMs away, over 1 Gbit/s, and seconds that each migration takes besides.
MIGRATION_SPEED, MIGRATION_START = 100 * MIB, 5


def protected(vm: Machine, inventory: Inventory) -> bool:
    """Whether the cluster places the VM and keeps it running."""
    return bool(inventory.cluster("ha_enabled") and vm.get("vm_ha") and not vm.get("vm_node"))


def own_id(node: Machine, known: dict[str, int]) -> int | None:
    """The Corosync ID that a node has or gets. Raise ResourceError for an impossible one."""
    there, wanted = known.get(node.name), node.get("ha_node_id")
    if wanted is None or wanted == there:
        return there
    if there is not None:
        raise ResourceError(
            mistake(
                "ha_node_id",
                f"{node.name}: ha_node_id is {wanted}, but the node has the ID {there} in the cluster and keeps it; "
                "remove ha_node_id.",
                about=node.name,
            )
        )
    owner = next((name for name, number in known.items() if number == wanted), None)
    if owner:
        raise ResourceError(
            mistake(
                "ha_node_id",
                f"{node.name}: ha_node_id {wanted} belongs to {owner} in corosync.conf; choose another, or remove it.",
                about=node.name,
            )
        )
    return int(wanted)


def known_ids(inventory: Inventory) -> dict[str, int]:
    """The IDs in all nodes' corosync.conf. Raise ResourceError if two of them disagree."""
    known: dict[str, tuple[int, str]] = {}
    for node in inventory.nodes.values():
        for name, number in (node.ha.get("nodes") or {}).items():
            there, teller = known.setdefault(name, (int(number), node.name))
            if there != int(number):
                raise ResourceError(
                    f"{name} has the ID {there} in the corosync.conf of {teller}, but {number} in that of "
                    f"{node.name}, so these belong to different clusters; delete the file on the node that should "
                    "join."
                )
    return {name: number for name, (number, _teller) in known.items()}


def full_members(inventory: Inventory, known: dict[str, int]) -> list[str]:
    """The nodes that vote. Members stay members, remote nodes stay remote, and a witness always votes.

    New members come from the failure domains with the fewest, up to ha_members_max. If some nodes have to be remote
    anyway, ha_survive may take fewer: two rooms and a witness get 7 + 7 + 1 votes, not 8 + 7 + 1.
    """
    most, domains = inventory.cluster("ha_members_max"), inventory.domains
    able = [name for name, node in inventory.nodes.items() if name in known or not is_remote(node)]
    kept = [name for name in able if name in known or name in inventory.witnesses]
    chosen = spread_votes(kept, able, most, domains)
    if not inventory.across_domains or len(inventory.nodes) <= most:
        return chosen
    fewer = (chosen[:count] for count in range(len(chosen), max(len(kept), 3) - 1, -1))
    return next((one for one in fewer if not indispensable(one, domains)), chosen)


def node_ids(inventory: Inventory) -> dict[str, int]:
    """The Corosync ID of each full member. An ID is never reused while any corosync.conf contains it."""
    known = known_ids(inventory)
    chosen = {name: own_id(node, known) for name, node in inventory.nodes.items()}
    owners: dict[int, str] = {}
    for name, number in chosen.items():
        if number is not None and owners.setdefault(number, name) != name:
            raise ResourceError(f"{owners[number]} and {name} have the same ha_node_id {number}; change one of them.")
    members = full_members(inventory, known)
    taken = {*known.values(), *owners}
    ids: dict[str, int] = {}
    for name in (name for name in chosen if name in members):
        number = chosen[name] or next(n for n in range(1, len(taken) + 2) if n not in taken)
        taken.add(number)
        ids[name] = number
    return ids


def watchdog(node: Machine) -> str | None:
    """The node's watchdog device.

    Its daemon resets the node when quorum is lost for longer than its timeout, for example while a switch restarts. So
    `auto` uses none if fencing at the storage is enough.
    """
    wanted = node.get("ha_watchdog")
    if wanted == "auto":
        if node.get("ha_storage_fencing") == "alone":
            return None
        found = node.ha.get("watchdogs")
        return str(found[0]) if found else None
    return None if wanted == "none" else str(wanted)


def feeds(node: Machine) -> bool:
    """Whether the node's watchdog is fed, or will be before Pacemaker starts.

    The daemon that feeds it starts only together with Corosync, or with Pacemaker on a remote node. Pacemaker exits on
    nodes that are configured to have a watchdog but lack this daemon (its daemons/controld/controld_fencing.c).
    """
    runs = node.ha.get("running") or node.ha.get("remote")
    return watchdog(node) is not None and (node.ha.get("watchdog_timeout") is not None or not runs)


def watchdog_seconds(inventory: Inventory) -> int:
    """The timeout that watchdogs get. A shorter one would reset a node that only pauses."""
    silence = inventory.cluster("ha_silence_seconds")
    return int(max(inventory.cluster("ha_watchdog_timeout"), silence + WATCHDOG_MARGIN if silence else 0))


def watchdog_timeout(inventory: Inventory) -> int:
    """The longest timeout of all watchdogs: one that is already fed keeps its timeout until its daemon restarts."""
    reports = [node.ha.get("watchdog_timeout") or 0 for node in inventory.nodes.values()]
    return max([watchdog_seconds(inventory), *reports])


def bmc_id(name: str) -> str:
    """The ID of the fence device for a node's BMC."""
    return f"fence-bmc-{name}"


def limited(seconds: int) -> Object:
    """Limit the time of an attempt, so that a dead device does not delay the next level.

    Attempts run in parallel. Otherwise Pacemaker would queue one behind a monitor that hangs at the dead device, and
    still run it when the device, and with it the node, is back (pcmk_action_limit in Pacemaker Explained).
    """
    return {f"pcmk_{action}_timeout": f"{seconds}s" for action in ("off", "reboot")} | {"pcmk_action_limit": "-1"}


def tested_bmcs(inventory: Inventory) -> dict[str, Object]:
    """What another node has found out about the BMC of each node."""
    return {one.get("name"): one for node in reversed(inventory.nodes.values()) if (one := node.ha.get("bmc"))}


def redfish_devices(inventory: Inventory) -> dict[str, dict[str, str]]:
    """The fence devices for Redfish that the cluster has now, by node."""
    return bmc_pins.redfish_devices(node.ha for node in inventory.nodes.values())


def pinned(node: Machine, inventory: Inventory) -> list[str]:
    """The certificates that the cluster has pinned for a node's BMC."""
    return bmc_pins.pins(node.name, node.get("ha_bmc"), inventory.once(redfish_devices))


def redfish_parameters(node: Machine, inventory: Inventory) -> Object:
    """Whom the agent trusts, and which system it switches. Without a pin, it needs a certificate that nodes trust."""
    bmc, tested = node.get("ha_bmc"), inventory.once(tested_bmcs).get(node.name, {})
    now = inventory.once(redfish_devices).get(node.name, {})
    same = (now.get("ip"), now.get("system")) == (bmc["address"], bmc["system"] or None)
    found = {"system": bmc["system"], "link": tested.get("link") or (same and now.get("link"))}
    if not bmc["verify"]:
        # Nodes that this run leaves out may have an agent that knows no pins.
        unpinned = inventory.limited and "ssl_insecure" in now
        pin = tested.get("fingerprint") or next(iter(pinned(node, inventory)), tested.get("certificate"))
        found |= {"ssl_insecure": "1"} if unpinned else {"fingerprint": pin}
    return {name: value for name, value in found.items() if value}


def bmc_device(node: Machine, inventory: Inventory, chain: list[list[str]], waits: float) -> Object:
    """The fence device of a node's BMC. The fence at the storage `waits` so many seconds for a silent member.

    If it is the last resort, Pacemaker waits until it fails, and tries again. Otherwise Pacemaker stops waiting
    earlier, and the agent carries on alone. A BMC that answers gets as long as the watchdog would take.
    """
    bmc, last = node.get("ha_bmc"), len(chain) == 1
    patience = bmc["timeout"] or BMC_TIMEOUT
    answers = waits > DEAD_BMC_SECONDS and [STORAGE, WATCHDOG] in chain and node.name in inventory.once(node_ids)
    most = 2 * watchdog_seconds(inventory) if answers else BMC_WAIT[bmc["type"]]
    wait = patience + MARGIN if last else min(patience, most)
    parameters = {
        "protocol": bmc["type"],
        "ip": bmc["address"],
        "ipport": str(bmc["port"] or PORTS[bmc["type"]]),
        "username": bmc["user"],
        "password_script": PASSWORD_SCRIPT.format(node=node.name),
        # Pacemaker would name the node for a fence, but not for a monitor.
        "plug": node.name,
        "pcmk_host_check": "static-list",
        "pcmk_host_list": node.name,
        "patience": str(patience if last else max(patience, wait + MARGIN)),
        **limited(wait),
    }
    if not last:
        # The agent fails on purpose if the next level is the better choice. Pacemaker would repeat it after a second.
        parameters |= {"fallback": "1", "pcmk_off_retries": "1"}
    if [STORAGE] in chain:
        parameters["optional"] = "1"
    if bmc["type"] == "ipmi":
        # ipmitool would need 14 s to find it.
        parameters["cipher"] = str(inventory.once(tested_bmcs).get(node.name, {}).get("cipher") or CIPHER)
        if bmc["privilege"] != "operator":  # the agent's default
            parameters["privlvl"] = bmc["privilege"]
    else:
        parameters |= redfish_parameters(node, inventory)
    return {"id": bmc_id(node.name), "agent": "fence_cairn_bmc", "away": [node.name], "parameters": parameters}


def fence_devices(inventory: Inventory, chains: dict[str, list[list[str]]], waits: float) -> list[Object]:
    """All fence devices: the storage, the BMCs and the watchdogs. `chains` has the levels of each node.

    Nodes in the list `away` never run the device. Fencing at the storage runs on nodes with a monitor, because it
    triggers an election at once. It `waits` so many seconds for a silent node.
    """
    if not inventory.cluster("ha_fencing"):
        return []
    nodes, absent = inventory.nodes, inventory.absent
    everyone = {"pcmk_host_check": "static-list", "pcmk_host_list": " ".join(inventory.everyone())}
    everyone |= {"patience": f"{waits:g}", "pcmk_reboot_retries": "1", **limited(STORAGE_TIMEOUT + math.ceil(waits))}
    near = monitors(inventory)
    away = [name for name in nodes if name not in near]
    found: list[Object] = [{"id": STORAGE, "agent": "fence_cairn_storage", "away": away, "parameters": everyone}]
    found += [bmc_device(one, inventory, chains[name], waits) for name, one in nodes.items() if one.get("ha_bmc")]
    watched = [one for one in inventory.everyone() if (feeds(nodes[one]) if one in nodes else absent[one]["watchdog"])]
    if watched:
        parameters = {"pcmk_host_list": " ".join(watched)}
        found.append({"id": WATCHDOG, "agent": "fence_watchdog", "away": [], "parameters": parameters})
    return found


def mark_is_enough(node: Machine, inventory: Inventory) -> bool:
    """Whether a full member can be fenced at the storage alone. A mark in etcd stops no write; a witness makes none."""
    if not inventory.store.home.fences:
        return node.name in inventory.witnesses
    return bool(inventory.cluster("ha_storage_fencing") == "alone")


def levels(node: Machine, inventory: Inventory, remote: bool = False) -> list[list[str]]:
    """The fence devices of a node, in order; the storage comes first, so that I/O does not wait for a BMC.

    The storage alone is not enough for a remote node: without a quorum of its own, guard.py can't tell that the node is
    cut off.
    """
    if not inventory.cluster("ha_fencing"):
        return []
    found = [[STORAGE, bmc_id(node.name)]] if node.get("ha_bmc") else []
    if feeds(node):
        found.append([STORAGE, WATCHDOG])
    elif not remote and mark_is_enough(node, inventory):
        found.append([STORAGE])
    return found


def members(inventory: Inventory, addresses: dict[str, list[str]]) -> Iterator[Object]:
    """All nodes: full members with their IDs, and remote nodes. If both networks are one, so are a node's addresses."""
    ids = node_ids(inventory)
    for name in inventory.nodes:
        links = list(dict.fromkeys(addresses[name]))
        yield {"name": name, "id": ids.get(name), "addresses": links, "remote": name not in ids}


def check_rings(members: list[Object]) -> None:
    """Raise ResourceError unless Corosync can connect all full members with each other, link by link."""
    versions = {
        one["name"]: [ipaddress.ip_address(address).version for address in one["addresses"]]
        for one in members
        if not one["remote"]
    }
    usual = max(versions.values(), key=list(versions.values()).count, default=[])
    for one in members:
        if versions.get(one["name"], usual) != usual:
            other = next(other for other in members if versions.get(other["name"]) == usual)
            raise ResourceError(
                f"{one['name']} would be in the cluster with {' and '.join(one['addresses'])}, but {other['name']} "
                f"with {' and '.join(other['addresses'])}; all need the same number of addresses, and of the same "
                f"family. Set ansible_host of {one['name']} to an address like the others'."
            )


def token(three: int, members: int) -> int:
    """Corosync's token timeout in milliseconds for this number of full members; `three` is that for three."""
    return three + TOKEN_STEP * max(members - 3, 0)


def patience(silence: int, token_ms: int) -> float:
    """How long a node may stay away after Corosync has dropped it, so that it survives `silence` seconds in all.

    Its return shows only after a second for ARP, and up to one token timeout for the pings of Corosync's links.
    """
    seconds = token_ms / 1000
    return round(max(silence + 1 + seconds - DETECTION * seconds, 0), 1) if silence else 0


def remote_timeout(inventory: Inventory) -> int:
    """How long a remote node may take to answer. After a pause, TCP retries only 0.2, 0.6, 1.4, 3 s ... later."""
    silence = inventory.cluster("ha_silence_seconds")
    retry = next(one for one in (0.21 * (2**tries - 1) for tries in itertools.count()) if one >= silence)
    return int(max(inventory.cluster("ha_remote_timeout"), math.ceil(retry)))


def ipc_limit(nodes: int) -> int:
    """Pacemaker's cluster-ipc-limit: resources times nodes (Pacemaker Explained), in steps, so it seldom changes."""
    return max(1, -(-3 * nodes * nodes // IPC_STEP)) * IPC_STEP


def shutdown_minutes(memory: float, vms: int, migrations: int) -> int:
    """How long a node that shuts down may take to give its VMs away, in whole hours, so that it seldom changes.

    This is a limit for the worst case, a full node with a slow network. Each migration also has a timeout of its own.
    """
    return 60 * max(1, math.ceil((memory / MIGRATION_SPEED + MIGRATION_START * vms / migrations) / 3600))


def fencing(inventory: Inventory, ids: dict[str, int], token_ms: int) -> FencingPlan:
    """The part of the plan that says when a node is lost, and how it is fenced. `ids` has the full members."""
    nodes, silence = inventory.nodes, inventory.cluster("ha_silence_seconds")
    chains = {name: levels(node, inventory, name not in ids) for name, node in nodes.items()}
    waits = patience(silence, token_ms) if inventory.cluster("ha_fencing") else 0
    return {
        "remote_timeout": remote_timeout(inventory),
        "token": token_ms,
        "silence": silence,
        "patience": waits,
        "fencing": inventory.cluster("ha_fencing"),
        "levels": chains,
        "devices": fence_devices(inventory, chains, waits),
        "ups": {name: ups.plan(node) for name, node in nodes.items()},
        "watchdog": {name: watchdog(node) for name, node in nodes.items()},
        "watchdog_seconds": watchdog_seconds(inventory),
        "watchdog_timeout": watchdog_timeout(inventory) if any(map(feeds, nodes.values())) else None,
    }


def plan(
    inventory: Inventory, addresses: dict[str, list[str]], room: list[NodeSize], protected_vms: int
) -> HaPlan | None:
    """The plan of high availability; None if it is disabled. `room` is what each node has left for the VMs."""
    if not inventory.cluster("ha_enabled"):
        return None
    nodes, ids = inventory.nodes, node_ids(inventory)
    # Corosync also counts members that the inventory leaves out.
    votes = len(ids) + sum(1 for one in inventory.absent.values() if one["id"])
    everyone, migrations = len(inventory.everyone()), inventory.cluster("ha_migrations")
    own = list(members(inventory, addresses))
    check_rings(own)
    return {
        "members": own,
        "remotes": [name for name in nodes if name not in ids],
        **fencing(inventory, ids, token(inventory.cluster("ha_token_ms"), votes)),
        "capacity": {
            one.name: {"memory": max(int(one.memory // MIB), 0), "vcpus": max(int(one.vcpus), 0)} for one in room
        },
        "domains": inventory.domains,
        "survive": inventory.cluster("ha_survive"),
        "witnesses": inventory.witnesses,
        "migration_network": inventory.cluster("ha_migration_network"),
        "migrations": migrations,
        "balance": inventory.cluster("ha_balance"),
        "sleep": {name: node.get("ha_sleep") for name, node in nodes.items() if node.get("ha_sleep")},
        "ipc_limit": ipc_limit(everyone),
        "shutdown_minutes": shutdown_minutes(max(one.memory for one in room), protected_vms, migrations),
    }
