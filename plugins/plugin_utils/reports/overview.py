# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The status of the cluster, from the variables of its hosts and what the nodes have answered.

Private to the collection.
"""

from __future__ import annotations

import os
import shlex
from collections.abc import Iterable, Mapping, Sequence
from datetime import UTC, datetime
from typing import Any

from ...module_utils.base.problem import Problem
from ...module_utils.base.resource import Object
from ...module_utils.base.units import parse_size
from ...module_utils.cluster.health.codes import problem
from ...module_utils.cluster.health.nodes import NOTICE_DAYS, certificate_problems, silent
from ...module_utils.cluster.health.pacemaker import SILENT
from ...module_utils.cluster.health.vms import lost_problems, missing_volumes, stored_names
from ..common import silence
from ..common.schema import some
from ..read.host_variables import node_facts
from ..read.way import is_hidden, through
from .guest_networks import network_tables
from .status import sleep_state, status

Hosts = Mapping[str, Any]
Groups = Mapping[str, list[str]]
# What is known of an etcd that has no majority.
NO_ETCD: Object = {"members": [], "quorum": [], "alarms": [], "notes": []}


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


def logins(name: str, node: Object, vms: Hosts) -> dict[str, str]:
    """Return how to log in to each VM, if need be through a node."""
    way, isolated = through(name, node), node.get("network_isolated") or {}
    return {vm: login(own, vm, way if is_hidden(own, isolated) else "") for vm, own in vms.items()}


def lost_lines(nodes: Mapping[str, Object | None], volumes: Object | None, vms: Hosts) -> list[str]:
    """Name the VMs that need a volume which no pool has. Outside Ceph, a node that is silent may have it."""
    if volumes is None:
        return []
    reports = [one for facts in nodes.values() for one in ((facts or {}).get("pools") or {}).items()]
    silent = {pool for pool, one in reports if one.get("volumes") is None or not all(nodes.values())}
    paths = (f"{pool}/{name}" for pool, one in reports for name in one.get("volumes") or ())
    names = stored_names([*volumes["stored"], *paths])
    domains = (domain for facts in nodes.values() for domain in (facts or {}).get("domains", ()))
    needed = {domain["name"]: domain["volumes"] for domain in domains} | volumes["needed"]
    missing = {vm: lost for vm, own in sorted(needed.items()) if (lost := missing_volumes(own, names, silent))}
    # The disks of a mirrored VM may still be on their way from the second cluster.
    ours = (vm for vm in missing if not vms.get(vm, {}).get("vm_mirror"))
    return [one.text for vm in ours for one in lost_problems(vm, missing[vm])]


def overview(
    hostvars: Hosts, groups: Groups, nodes: Mapping[str, Object | None], answers: Sequence[Object], asked: Hosts
) -> list[str]:
    """Return the status of a cluster in any state.

    `nodes` has the facts of each node, `asked` the results that should have brought them, and `answers` what
    health_info has found out about the cluster on any of them.
    """

    def first(part: str) -> Any:
        return next((one[part] for one in answers if one.get(part) is not None), None)

    # A node without a quorum doesn't know the state of the cluster.
    ha = next((one["ha"] for one in answers if one.get("ha") and one["ha"]["quorum"]), None) or first("ha")
    name, vms = next(iter(nodes)), {vm: hostvars[vm] for vm in groups.get("vms", [])}
    errors = [one.get("errors", {}) for one in answers]
    members = ha["nodes"] if ha else {}
    etcd = first("etcd") or (NO_ETCD if any("etcd" in one for one in errors) else None)
    return [
        *(
            silent(node, members).text
            for node, facts in nodes.items()
            if not facts and members.get(node, {}).get("online")
        ),
        *silence.reasons(hostvars, {node: one for node, one in asked.items() if not sleep_state(node, ha)}),
        *failure_lines(answers),
        *certificate_lines(first("certificates"), (one.get("certificates") for one in errors)),
        *([SILENT.text] if ha is None and any("ha" in one for one in errors) else []),
        *lost_lines(nodes, first("volumes"), vms),
        *status(nodes, first("ceph"), logins(name, hostvars[name], vms), ha, etcd),
        *network_tables(hostvars[name], vms, first("ovn")),
    ]


def failure_lines(answers: Sequence[Object]) -> list[str]:
    """Return why health_info has failed, if it has on all nodes. Otherwise, that would look like a stopped Ceph."""
    if any(one.keys() & {"ceph", "etcd", "errors"} for one in answers):
        return []
    failed = [one for one in answers if "msg" in one]
    # The message of a node that is silent would say less.
    best = next((one for one in failed if "node" in one), failed[-1] if failed else None)
    return [f"No node could read the state of the cluster: {silence.complaint(best)}"] if best else []


def certificate_lines(certificates: list[Object] | None, errors: Iterable[str | None]) -> list[str]:
    """Return which certificates expire soon, or why no node could tell."""
    if certificates is None:
        return [f"The expiry dates of the certificates are unknown: {error}" for error in errors if error][:1]
    now = datetime.now(UTC).replace(tzinfo=None)
    return [one.text for one in certificate_problems(certificates, NOTICE_DAYS, now)]


def verified(hostvars: Hosts, groups: Groups, state: Mapping[str, Any]) -> list[str]:
    """Return the status at the end of a run.

    `state` has `ceph` or `etcd`, `ha`, and the `domains` that each node has now; perhaps also its `pools`.
    """
    nodes = {name: node_facts(hostvars[name]) for name in groups["nodes"]}
    for name, domains in state["domains"].items():
        nodes[name] = {
            **(nodes.get(name) or node_facts(hostvars[name]) or {}),
            "domains": [domain_facts(domain) for domain in domains],
            **({"pools": state["pools"][name]} if "pools" in state else {}),
        }
    name, vms = groups["nodes"][0], {vm: hostvars[vm] for vm in groups.get("vms", [])}
    return status(nodes, state.get("ceph"), logins(name, hostvars[name], vms), state.get("ha"), state.get("etcd"))


def update_problems(plan: Object, hostvars: Hosts) -> list[Problem]:
    """Return each kind of update that waits for an administrator, on nodes and storage VMs."""
    # Only then can the nodes be updated one at a time without an outage.
    rolling = plan["ha"] is not None and len(plan["nodes"]) > 1
    remedy = "run playbooks/rolling_update.yml" if rolling else "run 'apt full-upgrade' on each node and reboot it"
    hosts: dict[str, list[str]] = {}
    for name in (*plan["nodes"], *plan["storage_vms"]):
        if due := (node_facts(hostvars[name]) or {}).get("updates"):
            reasons = [f"updates of {some(due['packages'])} are waiting"] if due["packages"] else []
            reasons += due["reboot"]
            reasons += ["some services still use files that an update has replaced"] if due["services"] else []
            for reason in reasons:
                hosts.setdefault(reason, []).append(name)
    return [problem("updates", f"{some(names)}: {why}; {remedy}.", some(names)) for why, names in hosts.items()]
