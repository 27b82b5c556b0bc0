# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The checks of the playbooks that maintain, stop, start or test a running cluster. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping
from typing import Any

from ...module_utils.base.basics import majority
from ...module_utils.base.resource import Object
from ...module_utils.engines.pools.names import PROOF
from ..cluster.store import has_vote
from ..read.host_variables import node_facts
from .run import Run
from .start import in_quorum, lacks_ceph, refuse_without_ceph, speaks_to_external, voter


def drain(run: Run, purpose: str = "to drain") -> Object:
    """Return the given nodes that have a storage VM."""
    names = run.names("node")
    if not names:
        run.refuse("no_node", f"No node is given; pass the one {purpose}, such as -e node=node2.", field="node")
    return {"given_with_storage_vm": [name for name in names if name in run.asked["with_storage_vm"]]}


def undrain(run: Run) -> Object:
    """Like drain."""
    return drain(run, "to return to service")


def rolling(run: Run) -> None:
    """Check that all nodes answer."""
    for name in run.hosts:
        if name not in run.asked["answering"]:
            text = f"{name} does not answer; this works on one node at a time, and needs all the others meanwhile."
            run.refuse("silent_node", text, name)


def keep_ceph_release(run: Run) -> None:
    """Check that an update leaves each system at its major release of Ceph. Of an external Ceph, nodes are clients."""
    crossing: dict[tuple[int, int], list[str]] = {}
    for node in (name for name in run.hosts if not run.facts(name)["ceph"]["external"]):
        for system, result in ((node, "rolling_before"), (f"the storage VM of {node}", "rolling_storage_before")):
            ceph = run.result_of(node, result).get("ceph")
            if ceph and len(releases := {*ceph["now"], *ceph["updated"]}) > 1:
                old, new = min(releases), max(releases)
                crossing.setdefault((old, new) if new in ceph["updated"] else (new, old), []).append(system)
    for (old, new), systems in crossing.items():
        run.refuse(
            "other_ceph_release",
            f"Not updated: {', '.join(systems)} would go from Ceph {old} to {new}, and a new major release needs all "
            f"monitors first, not one node at a time. Keep Ceph {new} out of the package sources (ceph_repository), or "
            "upgrade Ceph by hand; see docs/handbook/maintenance/rolling.md#a-new-major-release-of-ceph.",
            field="ceph_repository",
        )


def reboot(run: Run) -> Object:
    """Return the one node that is `rebooting`, if the others can do without it."""
    names = run.names("node")
    if len(names) != 1 or names[0] not in run.hosts:
        text = f"Pass one of {', '.join(run.hosts)} as the node to reboot, or use rolling_reboot.yml for all."
        run.refuse("not_one_node", text, field="node")
    elif not set(run.asked["speakers"]) - set(names):
        text = f"{names[0]} was not rebooted, because that needs another node with Pacemaker and {voter(run)}."
        run.refuse("too_few_nodes", text, names[0])
    rolling(run)
    return {"rebooting": names}


def still_empty(run: Run) -> None:
    """Check that a node has got no VM since its drain. With `may_stay`, only highly available VMs count."""
    node, domains = run.text("inventory_hostname"), run.result("rolling_glance")["node"]["domains"]
    running = [one["name"] for one in domains if one["active"] and (one["transient"] or not run.flag("may_stay"))]
    if names := ", ".join(vm for vm in running if vm not in run.group("storage_vms") and not vm.startswith(PROOF)):
        text = f"{node} was not rebooted, because {names} started there after the drain; stop that and run this again."
        run.refuse("not_empty", text, node)


def upgrade(run: Run) -> None:
    """Check that the cluster can be upgraded node by node."""
    for code, lacks, need in (
        ("limit", "ansible_limit" in run.variables, "all nodes, without --limit"),
        ("own_repository", "ceph_repository" in run.variables, "Debian's own Ceph, without ceph_repository"),
        ("too_few_nodes", len(run.asked["speakers"]) < 2, f"two nodes with Pacemaker and {voter(run)}"),
    ):
        if lacks:
            run.refuse(code, f"Nothing was changed: an upgrade needs {need}; see docs/handbook/maintenance/upgrade.md.")
    nodes = [run.facts(name) for name in run.asked["answering"]]
    # Only this playbook finishes a node that is half upgraded, and site.yml doesn't run until then.
    if any(facts.get("upgrading") for facts in nodes):
        return
    domains = [one for facts in nodes if facts.get("version") == "12" for one in facts["domains"]]
    bound = {one["name"] for one in domains if one.get("depends_on_qemu") and one["transient"]}
    if names := ", ".join(sorted(name for name in bound if not name.startswith(PROOF))):
        run.refuse(
            "bound_vms",
            f"Nothing was changed: {names} can't migrate to Debian 13 with several vCPUs in one socket. Set "
            "vm_hardware: 3, run site.yml and restart each, or shut them down until the last node is upgraded.",
            names,
        )


def upgrade_order(
    nodes: Mapping[str, Mapping[str, Any]], old: Collection[str], begun: Collection[str], no_return: bool = False
) -> dict[str, Any]:
    """Return the nodes to upgrade `now` and `later`, and the `last` monitor or etcd of the old release."""

    def rank(name: str) -> tuple[bool, bool, bool, str]:
        # Ceph wants its monitors first. A remote node must not be newer than the members that control it.
        facts = nodes[name]
        return name not in begun, not has_vote(facts), facts["ha"]["remote"], name

    left = sorted({*old, *begun}, key=rank)
    monitors = [name for name in left if name in old and has_vote(nodes[name])]
    # With an external Ceph cluster, only Pacemaker has a point of no return.
    monitors = monitors or [
        name for name in left if name in old and nodes[name]["ceph"].get("external") and not nodes[name]["ha"]["remote"]
    ]
    if no_return or not monitors:
        now = left
    else:
        # Only a trial on one node: the last old member could not rejoin Pacemaker after a reboot.
        first = left[:1] if len(old) == len(nodes) else []
        now = [name for name in left if name in (*begun, *first) and name != monitors[-1]]
    return {"now": now, "later": [name for name in left if name not in now], "last": "".join(monitors[-1:])}


def plan_upgrade(run: Run) -> Object:
    """Add to upgrade_order the systems that are `old`, the nodes that an earlier run has `begun`, and the `speaker`."""
    nodes = run.group("nodes")
    found = {name: run.result_of(name, "base_download") for name in (*nodes, *run.group("storage_vms"))}
    old = [name for name, one in found.items() if one and one["releases"][0]["running"] != "trixie"]
    due = {name if name in nodes else run.of(name, "vm_node") for name in old}
    begun = [one["name"] for one in run.result("upgrade_nodes")["nodes"] if "cairn-upgrade" in one["attributes"]]
    order = upgrade_order({name: run.facts(name) for name in nodes}, due, begun, run.flag("no_return"))
    return order | {"old": old, "begun": begun, "speaker": run.asked["speaker"]}


def upgrade_reboot(run: Run) -> None:
    """Check that the other monitors have a quorum while a system reboots."""
    system, ceph = run.text("upgrade_system"), run.result("rolling_osds")["ceph"]
    if len(set(ceph["quorum"]) - {system}) < majority(len(ceph["monitors"])):
        remedy = "Start the other monitors, and run this again."
        run.refuse("needed_monitor", f"{system} was not rebooted, because Ceph needs its monitor. {remedy}", system)


def rotate_secrets(run: Run) -> None:
    """Check that everybody who has a key can get the new one."""
    if run.left_out() or "ansible_limit" in run.variables:
        run.refuse(
            "limit",
            f"Nothing was changed: {', '.join(run.left_out()) or 'other hosts'} could be left with old secrets; run "
            "without --limit when all nodes answer.",
        )
    stages = {(run.facts(name)["ceph"].get("adoption") or {}).get("stage", "own") for name in run.hosts}
    if stages != {"own"} and not run.flag("lock_out_others"):
        run.refuse(
            "shared_keys",
            "Nothing was changed: this Ceph was adopted, and whoever else has the keys "
            f"{', '.join(run.get('rotate_clients'))} would be locked out. Give those machines keys of their own, and "
            "add -e lock_out_others=true.",
            field="lock_out_others",
        )
    if lacks_ceph(run):  # Then no VM has a key.
        return
    movable = {*run.get("rotate_movable"), *run.group("storage_vms")}
    if bound := ", ".join(vm for name in run.hosts for vm in run.running(name) if vm not in movable):
        run.refuse(
            "bound_vms",
            f"Nothing was changed: {bound} can't be moved to another node, which is how a running VM gets the new key "
            "of its disks. If the inventory lacks it, add it. Otherwise, shut it down, run this, and start it again.",
            bound,
        )
    for name in run.hosts:
        run.refuse_like("not_migratable", run.result_of(name, "rotate_tried"), "migrations", name)


def cluster_stop(run: Run) -> Object:
    """Return the hosts of each play. In an `emergency`, the nodes do everything themselves."""
    answering, speaker = run.asked["answering"], run.asked["speaker"]
    if run.flag("emergency"):
        return {"emergency": answering}
    managers = ", ".join(name for name in run.group("manager") if name in run.group("vms"))
    if managers and "_manager_is_here" in run.variables:
        run.refuse(
            "manager_is_a_vm",
            f"Nothing was changed, because the manager {managers} is a VM, which would stop before the nodes do. Run "
            "cluster_stop.yml from a machine outside the cluster, or add emergency=true: then the nodes do it "
            "themselves, and power off.",
            managers,
        )
    peers = run.facts(speaker)["ha"]["peers"] if speaker else {}
    if missed := ", ".join(name for name, peer in peers.items() if peer["online"] and name not in answering):
        run.refuse(
            "still_running",
            f"Nothing was changed: {missed} is online in Pacemaker, but does not answer, so its own VMs would lose "
            f"their disks. Repair that, or shut it down by its BMC. {run.silence()}",
            missed,
        )
    return {"stops_vms": speaker, "stopping": answering, "powering_off": answering if run.flag("poweroff") else []}


def cluster_start(run: Run) -> Object:
    """Check that a majority answers. Returns the first node with a `monitor`, although that doesn't run yet."""
    facts = {name: run.facts(name) for name in run.asked["answering"]}
    members = list(dict.fromkeys(name for own in facts.values() for name in own["ha"]["nodes"])) or run.group("nodes")
    # A node that --limit leaves out is not started, so it only counts if it runs already.
    others = {one["ask_other"]: node_facts(one) for one in run.result("ask_others").get("results", ())}
    there = [*facts, *(name for name, own in others.items() if own and (own["ha"]["running"] or in_quorum(own)))]
    away, needed = [name for name in members if name not in there], majority(len(members))
    if len(members) - len(away) < needed:
        run.refuse(
            "no_majority",
            f"Nothing was started: of {len(members)} nodes only {' and '.join(there)} "
            f"{'answer' if len(there) > 1 else 'answers'}, and {needed} are needed for a quorum; power on "
            f"{', '.join(away)} and run this again{' without --limit' if others else ''}. {run.silence()}",
            ", ".join(away),
        )
    able = (name for name, own in facts.items() if has_vote(own) or speaks_to_external(name, own))
    return {"monitor": next(able, "")}


def benchmark(run: Run) -> None:
    """Check what to measure."""
    if (only := run.get("only", "")) not in ("", "network", "storage"):
        run.refuse("unknown_part", f"only is {only}; choose network or storage, or leave it out.", field="only")
    elif only == "storage":
        refuse_without_ceph(run, "the benchmark of the storage", "leave out only, to measure the networks", "only")


def selftest(run: Run) -> None:
    """Check that no node is left out."""
    if run.left_out():
        run.refuse(
            "limit",
            "Nothing was changed, because the self-test needs all nodes; run it without a limit, and choose parts "
            "with only.",
        )


def _check_folder(run: Run, playbook: str) -> None:
    """Refuse to write files that would vanish with a job of AWX."""
    if "awx_job_id" in run.variables and not run.get("to"):
        remedy = f"give a folder that is mounted into it, or run {playbook} on your own machine"
        run.refuse("no_folder", f"AWX keeps no files of a job; {remedy}.", field="to")


def client(run: Run) -> None:
    """Check that the inventory has the clients."""
    _check_folder(run, "client.yml")
    known, names = run.get("client_names"), run.names("client")
    if not names or not set(names) <= set(known):
        text = f"Give a client of services_clients with -e client=NAME; the inventory has {', '.join(known) or 'none'}."
        run.refuse("unknown_client", text, field="client")


def support(run: Run) -> None:
    """Check the limits of the archive."""
    if not (run.get("support_hours") > 0 and run.get("support_seconds") > 0 and 0 < run.get("support_mib") <= 100):
        text = "journal_hours and command_timeout must be at least 1, and journal_mib from 1 to 100; correct them."
        run.refuse("out_of_range", text)
    _check_folder(run, "support.yml")
