# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The checks with which every playbook begins. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterable

from ...module_utils.base.resource import Object
from ...module_utils.engines.pools.capabilities import CAPABILITIES
from ...module_utils.engines.pools.names import HELD, TRASHED
from ..cluster.store import in_etcd, store_of
from ..read.host_variables import node_facts
from .run import Run, is_true


def start(run: Run) -> Object:
    """Check the inventory and the command line. `refusing` are hosts on which a task can report the refusals."""
    if unread := run.variables.get("_unread"):
        run.refuse("unread_inventory", "\n".join([*unread, "Nothing was changed."]))
    else:
        if run.flag("_need_everything"):
            _check_no_part(run)
        if run.flag("_need_nodes"):
            _check_nodes(run)
            _check_vm_words(run)
        if run.flag("_need_approval"):
            _check_revision(run)
    return {"refusing": reporters(run) if run.problems else []}


def reporters(run: Run) -> list[str]:
    """Return patterns that match a host, whatever the inventory and the limit are."""
    # If Ansible has given up on the only file of the inventory, the group all is empty. Otherwise, localhost is a bad
    # choice: it gets the variables of the group all, but not the inventory_dir that they may refer to.
    anyone = [*run.variables["groups"], "localhost"]
    return anyone if "ansible_limit" in run.variables else run.group("nodes") or run.group("all") or ["localhost"]


def _check_no_part(run: Run) -> None:
    """Refuse node= and vm= for a playbook that stops or erases all nodes."""
    if field := next((name for name in ("node", "vm", "vms") if run.get(name)), ""):
        text = f"this playbook works on the whole cluster, and takes no node or VM; {run.text('instead')}."
        run.refuse("only_a_part", f"Nothing was changed: {text}", field=field)


def _check_nodes(run: Run) -> None:
    """Ansible skips a play that has no hosts, or whose hosts are all left out, and calls that a success."""
    if not run.group("nodes"):
        run.refuse(
            "no_nodes",
            "Nothing was changed: the inventory has no host in the group nodes; add your servers, or pass the right "
            "inventory with -i.",
        )
    elif "ansible_limit" in run.variables and set(run.group("nodes")).isdisjoint(run.variables["_limited_to"]):
        run.refuse(
            "limit",
            f"Nothing was changed: the limit {run.text('ansible_limit')} leaves out all nodes, which do the work for "
            "VMs, too; run without it.",
        )
    # Each slice has other nodes, so that two of them could change the cluster at once, or create two clusters.
    # A sliced job belongs to a workflow with the name of its template.
    if (template := run.text("awx_job_template_name")) and template == run.text("awx_workflow_job_name"):
        run.refuse(
            "sliced",
            "Nothing was changed: AWX has sliced this job, and each slice has only some of the nodes; set the slices "
            f"of the template {template} to 1. If it isn't sliced, give its workflow another name.",
        )


def _check_vm_words(run: Run) -> None:
    """Playbooks for one VM take `vm`, those for several `vms`. Each would ignore the other word beside its own."""
    word = "vm" if run.get("vm") else "over"
    if run.names(word) and run.names("vms") and run.names(word) != run.names("vms"):
        text = f"Nothing was changed: {word} and vms name different VMs; pass only the one that this playbook takes."
        run.refuse("vm_and_vms", text, field="vms")


def _check_revision(run: Run) -> None:
    """Between the check of a workflow in AWX and its approval, somebody may have pushed another change."""
    both = "checked_revision" in run.variables and "awx_project_revision" in run.variables
    checked, now = run.text("checked_revision"), run.text("awx_project_revision")
    if both and checked != now and not run.flag("ansible_check_mode"):
        run.refuse(
            "not_approved",
            f"Nothing was changed: the check was of commit {checked[:8]}, but the project is now at {now[:8]}; start "
            "the workflow again.",
        )


def in_quorum(facts: Object) -> bool:
    """Whether a node has a monitor, or a member of etcd, that is in the quorum."""
    if in_etcd(facts):
        return (store := store_of(facts)).voter in store.quorum
    return facts["ceph"]["mon_state"] in ("leader", "peon")


def speaks_to_external(node: str, facts: Object) -> bool:
    """Whether a node runs the commands for an external Ceph cluster."""
    return node in (facts["ceph"].get("external") or {}).get("speakers", ())


def reaches_store(node: str, facts: Object) -> bool:
    """Whether a node can run the commands of Ceph or etcd for the whole cluster."""
    return in_quorum(facts) or speaks_to_external(node, facts)


def lacks_ceph(run: Run) -> bool:
    """Whether the nodes that answer keep their records in etcd."""
    return any(in_etcd(run.facts(name)) for name in run.hosts)


def voter(run: Run) -> str:
    """What a node with a vote in the store has, for messages."""
    return "a member of etcd" if lacks_ceph(run) else "a monitor"


def refuse_without_ceph(run: Run, what: str, remedy: str, field: str = "") -> bool:
    """Refuse something in a cluster without Ceph, and return whether it was."""
    if lacks := lacks_ceph(run):
        run.refuse(
            "no_ceph", f"Nothing was changed: {what} needs Ceph, and this cluster has none; {remedy}.", field=field
        )
    return lacks


def vm_pairs(answering: Iterable[Object]) -> dict[str, Object]:
    """The `pair`, the `owner` and the `current` copies of each VM that has its disks on two nodes."""
    reports = (pool for facts in answering for pool in (facts.get("pools") or {}).values())
    return {vm: copies for pool in reports for vm, copies in (pool.get("pairs") or {}).items()}


def _best_copy(vm: str, copies: Object, answering: dict[str, Object]) -> str:
    """The node of a pair that should work on a VM's disks: the one that runs it, or has the newest data."""

    def rank(node: str) -> tuple[bool, ...]:
        runs = any(one["name"] == vm and one["active"] for one in answering[node]["domains"])
        return runs, node in copies["current"], node == copies["owner"]

    return str(max((node for node in copies["pair"] if node in answering), key=rank, default=""))


def _vms_at(run: Run, answering: dict[str, Object], speakers: list[str]) -> dict[str, list[str]]:
    """Sort the VMs or the image that a playbook names by the node that has their local disks, or else the speaker."""
    own: dict[str, str] = {}
    for node, facts in answering.items():
        local = [pool for pool in (facts.get("pools") or {}).values() if not CAPABILITIES[pool["kind"]].shared]
        for volume in (volume for pool in local for volume in pool["volumes"] or ()):
            name, trashed, _time = volume.partition(TRASHED)
            # Another node may have a volume of the same name, but an ID means one in the trash.
            own[name] = own.get(name, node) if run.text("id") and not trashed else node
            own |= {} if trashed else {name.removesuffix(HELD).rpartition(".")[0]: node}
    own |= {vm: _best_copy(vm, copies, answering) for vm, copies in vm_pairs(answering.values()).items()}
    found: dict[str, list[str]] = {}
    # After an interrupted renaming, the disks have the new name.
    renamed = own.get(run.text("new_name")) if own else None
    named = next(filter(None, map(run.names, ("vms", "vm", "over", "image"))), []) if own and speakers else []
    for name in named:
        found.setdefault(own.get(name) or renamed or speakers[0], []).append(name)
    return found or {node: [] for node in speakers[:1]}


def ask(run: Run) -> Object:
    """Sort the nodes by their answers to steps/ask.yml. The `speakers` can run commands for the whole cluster."""
    answers = {name: run.result_of(name, "ask_node") for name in run.hosts}
    results = [*answers.values(), *run.result("ask_others").get("results", ())]
    if held := dict.fromkeys(one["msg"] for one in results if "holder" in one):
        run.refuse("locked", " ".join([*held, "Nothing was changed."]))
        return {"answering": []}
    # Not the facts of the host, which may be from an earlier play or from a cache.
    answering = {name: facts for name, result in answers.items() if (facts := node_facts(result))}
    pacemaker = run.flag("need_pacemaker", default=True)
    able = [
        name for name, own in answering.items() if reaches_store(name, own) and (not pacemaker or own["ha"]["running"])
    ]
    # A witness comes last, because the first one imports, exports and restores disks.
    speakers = sorted(able, key=lambda name: is_true(run.of(name, "ha_witness")))
    if not speakers and run.flag("need_speaker", default=True):
        _refuse_without_speaker(run, pacemaker=pacemaker)
    elif not answering:
        run.refuse("no_answer", f"None of {', '.join(run.group('nodes'))} answers. {run.silence()}")
    homes = [run.of(vm, "vm_node") for vm in run.group("storage_vms")]
    vms_at = _vms_at(run, answering, speakers)
    run.asked = {
        "answering": list(answering),
        "speakers": speakers,
        "speaker": "".join(speakers[:1]),
        "with_disks": list(vms_at),
        "vms_at": vms_at,
        "with_storage_vm": [name for name in run.hosts if name in homes and run.of(name, "ceph_osd_placement") == "vm"],
    }
    return dict(run.asked)


def empty_trash(run: Run) -> Object:
    """Choose the nodes that reach all pools between them. Whoever names a pool or an image means less than it does."""
    for field in (name for name in ("vm", "pool", "image", "id", "node") if run.get(name)):
        text = f"Nothing was deleted: this playbook takes no {field}; give vms, or use delete_from_trash.yml."
        run.refuse("only_a_part", text, field=field)
    own = [name for name in run.asked["answering"] if run.facts(name).get("pools")]
    return {"with_pools": list(dict.fromkeys([*run.asked["speakers"][:1], *own]))}


def _refuse_without_speaker(run: Run, *, pacemaker: bool) -> None:
    if pacemaker and not run.flag("ha_enabled", default=True):
        run.refuse(
            "no_pacemaker",
            "Nothing was changed, because this needs Pacemaker, and ha_enabled is false. To switch a node off, shut "
            f"its VMs down with playbooks/vm/power.yml, then power it off. {run.silence()}",
            field="ha_enabled",
        )
    else:
        run.refuse(
            "no_speaker",
            f"Nothing was changed, because no node with {voter(run)} in quorum (and Pacemaker) answers; see "
            f"playbooks/status.yml, or start a stopped cluster with playbooks/cluster_start.yml. {run.silence()}",
        )
