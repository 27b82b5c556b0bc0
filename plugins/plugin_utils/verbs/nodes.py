# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The checks of the playbooks that erase or replace nodes. Pure.

Private to the collection.
"""

from __future__ import annotations

from hashlib import sha256

from ...module_utils.base.resource import Object
from ...module_utils.engines.pools.capabilities import CAPABILITIES
from ..cluster.store import in_etcd, store_of
from .run import Run
from .start import reaches_store, vm_pairs, voter


def _check_ours(run: Run, node: str) -> None:
    """Refuse to erase a server of somebody else's Ceph."""
    ceph = run.facts(node)["ceph"]
    if ceph["external"] is not None:
        return
    if run.of(node, "ceph_external") and (ceph["fsid"] is not None or ceph["osds"]):
        run.refuse(
            "external_server",
            f"Nothing was changed: {node} has OSDs or a ceph.conf that are not from ceph_external; remove the host "
            "from the inventory or, if that Ceph cluster is our own, remove ceph_external.",
            node,
            "ceph_external",
        )
    installed = [{"fsid": ceph["fsid"], "stage": stage} for stage in ("installing", "installed")]
    if not (ceph["ours"] or ceph["fsid"] is None or ceph["marked"] or ceph.get("adoption") in installed):
        run.refuse(
            "foreign_ceph",
            f"Nothing was changed: {node} belongs to the Ceph cluster {ceph['fsid']}, which cairn.hci didn't create; "
            "remove the host from the inventory.",
            node,
        )


def remove_node(run: Run) -> Object:
    """Return the nodes that are `staying`, and the one to remove as `reached` or as `silent`."""
    names, answering = run.names("node"), run.asked["answering"]
    staying = [name for name in run.hosts if name not in names]
    # It will be erased, so it must not be another server at a wrong address. That one counts as silent.
    reached = [name for name in answering if name in names and run.facts(name)["hostname"] == name]
    # An interrupted run may have left a dead node only in /etc/hosts or in Pacemaker.
    listed = (name for facts in map(run.facts, answering) for name in (*facts["hosts"], *facts["ha"]["peers"]))
    known = sorted({*run.group("nodes"), *listed}, key=str.lower)
    if len(names) != 1 or names[0] not in known or not staying:
        run.refuse(
            "not_one_node",
            "Nothing was changed: pass the node to remove, one at a time, such as -e node=node4. This cluster has "
            f"{', '.join(known)}; the last one can only be removed with playbooks/destroy.yml.",
            field="node",
        )
    if run.left_out():
        run.refuse("limit", "Nothing was changed: all nodes have to forget the removed one; run without --limit.")
    for name in reached:
        _check_ours(run, name)
        if unknown := ", ".join(run.unknown_vms(name)):
            text = f"Nothing was changed: {name} has {unknown}, not in the inventory; declare or remove it first."
            run.refuse("unknown_vms", text, name)
        if held := ", ".join(_with_local_disks(run, name)):
            text = (
                f"Nothing was changed: {name} has the local disks of {held}; drain it with playbooks/drain.yml while "
                "they run, or move the disks to another pool."
            )
            run.refuse("local_disks", text, name)
    # Also for a node that is lost: its partners would wait for it forever.
    pairs = vm_pairs(map(run.facts, answering))
    for name in names:
        if paired := ", ".join(sorted(vm for vm, copies in pairs.items() if name in copies["pair"])):
            text = (
                f"Nothing was changed: {name} has a copy of the disks of {paired}; move these copies to other nodes "
                f"first, with playbooks/vm/pair.yml -e node={name}."
            )
            run.refuse("paired_disks", text, name)
    return {"staying": staying, "reached": reached, "silent": [name for name in names if name not in reached]}


def _with_local_disks(run: Run, node: str) -> list[str]:
    """Return the VMs of the inventory that have disks which only this node reaches."""
    own = [one for one in (run.facts(node).get("pools") or {}).values() if CAPABILITIES[one["kind"]].local]
    return sorted({name.rpartition(".")[0] for one in own for name in one["volumes"] or ()} & set(run.group("vms")))


def do_without_node(run: Run) -> Object:
    """Check that storage and VMs can do without the node. Only this check names the node to erase, as `departing`."""
    removal = run.result("_removal")
    names, plan = run.names("node"), run.get("cairn_plan")
    speaker = plan["ceph"]["seed"] if plan["ceph"] else plan["speaker"]
    ceph = run.result("node_ceph")["ceph"] if plan["ceph"] else {"osds": []}
    quorum = ceph["quorum"] if plan["ceph"] else store_of(run.facts(speaker)).quorum
    for name in removal["silent"]:
        _check_off(run, name, plan, {*quorum, *(osd["host"] for osd in ceph["osds"] if osd["up"])})
    for code, result, key in (
        ("may_run_vms", "node_forgotten", "nodes"),
        ("needed_member", "node_unvoted", "members"),
        ("last_copy", "node_destroyed", "osds"),
        ("no_room_for_data", "node_emptied", "osds"),
        ("not_drainable", "node_drained", "nodes"),
    ):
        run.refuse_like(code, run.result(result), key, ", ".join(names))
    # Without high availability, no VM can move. Nor can it if the node was drained with leave_vms, or left Pacemaker.
    online = any(one["online"] for one in run.result("node_members").get("nodes", ()))
    movable = {*(vm["name"] for vm in (plan["ha_vms"] if online else ())), *run.group("storage_vms")}
    if bound := ", ".join(vm for name in removal["reached"] for vm in run.running(name) if vm not in movable):
        text = f"Nothing was changed: {bound} can't be migrated; shut it down, and it will start on another node."
        run.refuse("bound_vms", text, bound)
    osds = [osd["id"] for osd in ceph["osds"] if osd["host"] in names]
    return {
        "staying": removal["staying"],
        "departing": removal["reached"],
        "speaker": speaker,
        "osds": osds,
    }


def _check_off(run: Run, node: str, plan: Object, serving: set[str]) -> None:
    """Refuse a silent node that runs, or may. The storage sees the nodes that are `serving`."""
    if node in serving:
        run.refuse(
            "still_running",
            f"Nothing was changed: {node} does not answer over SSH, but its storage runs; correct ansible_host, or "
            "switch the node off.",
            node,
            "ansible_host",
        )
    elif not (plan["ha"] and plan["ha"]["fencing"]) and not run.flag("powered_off"):
        run.refuse(
            "maybe_running",
            f"Nothing was changed: {node} does not answer, and this cluster does not fence; make sure that it is off, "
            "and add -e powered_off=true.",
            node,
            "powered_off",
        )


def replace_node(run: Run) -> Object:
    """Return the `replaced` nodes, those of them that are `moving` to another storage address, and the `speaker`."""
    names = run.names("node")
    facts = {name: run.facts(name) for name in run.asked["answering"]}
    # A new server may still have any name, but not that of another node: then its address is wrong.
    others = set(run.group("nodes"))
    replaced = [name for name, own in facts.items() if name in names and own["hostname"] not in others - {name}]
    speakers = [name for name, own in facts.items() if name not in names and reaches_store(name, own)]
    if not names or len(replaced) < len(names) or not speakers:
        run.refuse(
            "no_new_server",
            "Nothing was changed: pass the node, such as -e node=node2, as soon as its new server answers at its "
            f"address and another node has {voter(run)} in quorum.",
            ", ".join(names),
            "node",
        )
    moving = [name for name in replaced if _moves(run, name)]
    for name in moving:
        # Without high availability, no VM can leave. A storage VM would keep its address beside the old one.
        clustered = facts[name]["ha"]["running"] or facts[name]["ha"]["remote"]
        if bound := ", ".join(vm for vm in run.running(name) if not clustered or vm in run.group("storage_vms")):
            text = f"{bound} uses the old address of {name} and can't be migrated; shut it down first."
            run.refuse("bound_vms", text, bound)
    return {"replaced": replaced, "moving": moving, "speaker": "".join(speakers[:1])}


def _moves(run: Run, node: str) -> bool:
    """Whether the inventory gives a member of the cluster another storage address."""
    facts = run.facts(node)
    address = str((run.of(node, "network_storage") and run.of(node, "network_storage_address")) or "").partition("/")[0]
    return (in_etcd(facts) or bool(facts["ceph"]["ours"])) and address not in ("", facts["hosts"].get(node))


def lost_osds(run: Run) -> Object:
    """Return the OSDs that are `lost`, because they have gone with the old servers."""
    names = run.names("node")
    facts = [run.facts(name) for name in names]
    # The node can't see the disks that its storage VM has.
    if any(domain["name"] in run.group("storage_vms") for own in facts for domain in own["domains"]):
        return {"lost": []}
    there = {osd["osd_uuid"] for own in facts for osd in own["ceph"]["osds"]}
    osds = run.result("node_map")["osds"]
    return {"lost": [osd["id"] for osd in osds if osd["host"] in names and not osd["up"] and osd["uuid"] not in there]}


def destroy(run: Run) -> Object:
    """Return the `id` that the operator has to type."""
    if "_manager_is_here" in run.variables and set(run.group("manager")) & set(run.group("vms")):
        run.refuse(
            "manager_is_a_vm",
            "Nothing was changed, because the manager is a VM, which would be gone before the rest. Run destroy.yml "
            "from a machine outside the cluster, with a clone of the inventory.",
        )
    for name in run.hosts:
        _check_ours(run, name)
    # A later cluster on the same nodes has another ID. If no store is left, the ID lasts until a node restarts.
    # So does it with an external Ceph, whose ID other clusters share.
    own = (store_of(facts).fsid for facts in map(run.facts, run.hosts) if not facts["ceph"]["external"])
    fsids = dict.fromkeys(filter(None, own))
    boots = "".join(run.facts(name)["boot_id"] for name in sorted(run.hosts, key=str.lower))
    return {"id": "+".join(fsid.partition("-")[0] for fsid in fsids) or sha256(boots.encode()).hexdigest()[:8]}


def confirm_destroy(run: Run) -> None:
    """Check what the operator has typed, and that all VMs are in the inventory."""
    ident = run.result("_destroy")["id"]
    typed = str(run.get("destroy_cluster", run.result("destroy_answer").get("user_input", ""))).strip()
    unknown = ", ".join(dict.fromkeys(vm for name in run.hosts for vm in run.unknown_vms(name)))
    text = (
        f"Nothing was changed: the cluster's ID is {ident}, and you typed {typed or 'nothing'}; VMs that aren't in the "
        f"inventory and must be removed first: {unknown or 'none'}."
    )
    if typed != ident:
        run.refuse("not_confirmed", text, field="destroy_cluster")
    if unknown:
        run.refuse("unknown_vms", text, unknown)
