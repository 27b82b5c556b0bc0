# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Filters that describe the state of the cluster as text."""

from __future__ import annotations

import os
import shlex
from collections.abc import Callable, Iterable, Mapping
from typing import Any

from ansible_collections.cairn.hci.plugins.module_utils.libvirt import certificate
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object
from ansible_collections.cairn.hci.plugins.module_utils.units import human, parse_size
from ansible_collections.cairn.hci.plugins.plugin_utils.controller import complaint
from ansible_collections.cairn.hci.plugins.plugin_utils.guest_networks.status import network_tables
from ansible_collections.cairn.hci.plugins.plugin_utils.guest_networks.way import is_hidden, through
from ansible_collections.cairn.hci.plugins.plugin_utils.ha.status import gateway_problems, ha_problems
from ansible_collections.cairn.hci.plugins.plugin_utils.inventory import Machine
from ansible_collections.cairn.hci.plugins.plugin_utils.nodes import explain_silence
from ansible_collections.cairn.hci.plugins.plugin_utils.schema import some
from ansible_collections.cairn.hci.plugins.plugin_utils.status import (
    ceph_problems,
    expiring,
    sleep_state,
    status,
    table,
    update_warnings,
    vm_problems,
)

# Ceph's health check for flags of single nodes.
FLAGS = "OSD_FLAGS"


def login(host: Object, name: str, way: str) -> str:
    """Return the ssh command that logs in to a host; `way` is the one that reaches a node first, if that is needed."""
    key = host.get("ansible_ssh_private_key_file") or host.get("ansible_private_key_file")
    user = host.get("ansible_user")
    address = host.get("ansible_host", name)
    proxy = ["-o", shlex.quote(f"ProxyCommand={way}")] if way else []
    own = ["-i", os.path.relpath(key)] if key else []
    return " ".join(["ssh", *own, *proxy, f"{user}@{address}" if user else address])


def domain_facts(domain: Object) -> Object:
    """Convert a result of domain_info to the form of node_info."""
    power = domain["power"]
    sizes = {"memory": parse_size(domain["memory"]), "vcpus": domain["vcpus"]}
    return {"name": domain["name"], "active": power != "stopped", "paused": power == "paused", **sizes}


def status_table(
    hostvars: Mapping[str, Object], groups: Mapping[str, list[str]], state: Mapping[str, Any] | None = None
) -> str:
    """Return the state of the cluster as tables, from the facts that playbooks/status.yml gathered.

    `state` has newer ones: `ceph`, `ha`, and the `domains` of each node.
    """
    nodes = {name: hostvars[name].get("cairn_node") for name in groups.get("nodes", [])}
    first = next(iter(nodes))
    way = through(first, hostvars[first])
    isolated = hostvars[first].get("network_isolated") or {}
    vms = {
        name: login(hostvars[name], name, way if is_hidden(hostvars[name], isolated) else "")
        for name in groups.get("vms", [])
    }
    if state:
        for name, domains in state["domains"].items():
            nodes[name] = {**hostvars[name]["cairn_node"], "domains": [domain_facts(domain) for domain in domains]}
        return "\n".join(status(nodes, state["ceph"], vms, state["ha"]))
    answers = [hostvars[name].get("cairn_ceph") for name in nodes]
    reports = [hostvars[name].get("cairn_ha", {}).get("ha") for name in nodes]
    # A node without a quorum doesn't know the state of the cluster.
    ha = next((one for one in reports if one and one["quorum"]), None) or next((one for one in reports if one), None)
    lines = unanswered(hostvars, (name for name in nodes if not sleep_state(name, ha)))
    lines += certificate_warnings([hostvars[name].get("cairn_tls", {}) for name in nodes])
    lines += status(nodes, next((a for a in answers if a), None), vms, ha)
    ovn = next((found["ovn"] for name in nodes if "ovn" in (found := hostvars[name].get("cairn_ovn") or {})), None)
    return "\n".join([*lines, *network_tables(hostvars[first], {name: hostvars[name] for name in vms}, ovn)])


def drained_nodes(ha: Object | None) -> set[str]:
    """Return the nodes that are drained."""
    return {name for name, node in ha["nodes"].items() if node.get("standby")} if ha else set()


def without_expected(ceph: Object, plan: Object, ha: Object | None) -> Object:
    """Return the state of Ceph without ignored checks, failed members that the inventory leaves out, and the effects of
    drains, which set noout.
    """
    drained = drained_nodes(ha) - set(plan["absent"])
    lost, follows = plan["absent"], (*plan["expected_checks"], *([FLAGS] if drained else []))
    if not follows:
        return ceph
    checks = [one for one in ceph["checks"] if not one.startswith(follows)]
    # The role verify has ignored flags, because it didn't know yet whether a node is drained.
    healthy = ceph["healthy"] and not any(one.startswith(FLAGS) for one in checks)
    return ceph | {
        "health": "HEALTH_OK" if healthy else ceph["health"],
        "checks": checks,
        "monitors": [one for one in ceph["monitors"] if one not in lost],
        "osds": [one for one in ceph["osds"] if one["host"] not in lost],
    }


def cluster_problems(
    plan: Object, ceph: Object, domains: Mapping[str, list[Object]], ha: Object | None = None
) -> list[str]:
    """Return a sentence for each difference from the plan."""
    addresses = {name: node["storage_ip"] for name, node in plan["nodes"].items()}
    problems = ceph_problems(without_expected(ceph, plan, ha), addresses) + vm_problems(plan["vms"], domains)
    problems += [
        f"{name} was lost while it was drained, so Ceph doesn't copy its data to others; run playbooks/remove_node.yml "
        f"-e node={name}."
        for name in sorted(drained_nodes(ha) & set(plan["absent"]))
    ]
    problems += gateway_problems(plan["services"]["gateways"], ha["resources"]) if plan.get("services") and ha else []
    return problems + list(ha_problems(plan["ha"], ha, plan["vms"])) if plan["ha"] and ha else problems


def ending(certificates: list[Object], days: int = 0) -> list[str]:
    """Return a sentence for each certificate that has expired or will within `days`."""
    return expiring(certificates, days, certificate.now())


def certificate_warnings(results: list[Object]) -> list[str]:
    """Return which certificates expire soon, or why no node could tell, from the results of tls_certificate_info."""
    if answer := next((one for one in results if "certificates" in one), None):
        return ending(answer["certificates"], 60)
    reasons = [complaint(one) for one in results if "msg" in one]
    return [f"The expiry dates of the certificates are unknown: {reason}" for reason in reasons[:1]]


def waiting_updates(plan: Object, hostvars: Mapping[str, Object]) -> list[str]:
    """Return a sentence for each kind of update that waits for an administrator, on nodes and storage VMs."""
    asked = [*plan["nodes"], *plan["storage_vms"]]
    found = {name: (hostvars[name].get("cairn_node") or {}).get("updates") for name in asked}
    rolling = plan["ha"] is not None and len(plan["nodes"]) > 1
    return update_warnings({name: due for name, due in found.items() if due}, rolling)


def unanswered(hostvars: Mapping[str, Object], names: Iterable[str]) -> list[str]:
    """Return why nodes didn't answer playbooks/steps/ask.yml, each reason once."""
    found: dict[str, str] = {}
    for name in names:
        own = hostvars[name]
        asked = own.get("ask_node") or {}
        if "node" not in asked and "holder" not in asked and asked:
            node = Machine(name, {}, str(own.get("ansible_host", name)), None, own.get("ansible_user"))
            reason = complaint(asked)
            found.setdefault(reason.replace(node.reached, ""), explain_silence(node, reason))
    return list(found.values())


def snapshot_table(vms: list[Object]) -> list[str]:
    """Return the lines of a table of snapshots, from the result of vm_snapshot_info."""
    found = [one for vm in vms for one in vm["snapshots"]]
    rows = [
        (one["vm"], one["name"], one["at"][:16].replace("T", " "), human(one["held"]), one["reason"] or one["kind"])
        for one in found
    ]
    total = f"Together they hold {human(sum(one['held'] for one in found))}, without Ceph's copies."
    return [*table(("VM", "SNAPSHOT", "TAKEN (UTC)", "HOLDS", "REASON"), rows), total] if rows else ["No snapshots."]


def balance_table(balance: Object) -> list[str]:
    """Return the migrations that balance_info plans, and the usage of the nodes before and after them."""
    before, after = balance["before"], balance["after"]
    migrations = [one for batch in balance["batches"] for one in batch]

    def cell(node: str, what: str, unit: str = " %") -> str:
        now, then = before["nodes"][node][what], after["nodes"][node][what]
        return f"{now}{unit}" if now == then else f"{now} -> {then}{unit}"

    rows = [
        (node, cell(node, "vms", ""), *(cell(node, one) for one in ("memory", "vcpus", "load")))
        for node in after["nodes"]
    ]
    lines = table(("NODE", "VMS", "MEMORY", "VCPUS", "LOAD"), rows)
    if migrations:
        lines += table(
            ("VM", "FROM", "TO"), [(one["name"], balance["sources"][one["name"]], one["to"]) for one in migrations]
        )
        count = "One migration lowers" if len(migrations) == 1 else f"{len(migrations)} migrations lower"
        lines.append(f"{count} the imbalance from {before['imbalance']} to {after['imbalance']} points.")
    else:
        lines.append(f"No migration is worthwhile; the imbalance is {before['imbalance']} points.")
    losses = after["nodes"] | {f"all of {domain}": one for domain, one in after["domains"].items()}
    stranded = {lost: one["stranded"] for lost, one in losses.items() if one["stranded"]}
    return lines + [f"If {lost} fails, no other node can take {some(vms)}." for lost, vms in stranded.items()]


class FilterModule:
    """Ansible's entry point."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Return the filters by name."""
        return {
            "status_table": status_table,
            "snapshot_table": snapshot_table,
            "balance_table": balance_table,
            "cluster_problems": cluster_problems,
            "ending": ending,
            "waiting_updates": waiting_updates,
            "unanswered": unanswered,
        }
