"""What needs somebody. The rules are the collection's; added here is what only watching the cluster can tell. Pure."""

from __future__ import annotations

import time
from collections.abc import Iterator, Mapping, Sequence
from itertools import chain

from ansible_collections.cairn.hci.plugins.module_utils.base.problem import ERROR, PAST, WARNING
from ansible_collections.cairn.hci.plugins.module_utils.base.problem import Problem as Found
from ansible_collections.cairn.hci.plugins.module_utils.cluster.health import ceph, etcd, nodes, pacemaker, pools, vms
from ansible_collections.cairn.hci.plugins.module_utils.cluster.health.backups import backup_faults
from ansible_collections.cairn.hci.plugins.module_utils.cluster.health.codes import problem
from ansible_collections.cairn.hci.plugins.module_utils.cluster.health.work import work_problems
from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations.work import Hold
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker import sleep
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker.cib import BMC

from cairn.models import Level, Loss, NodeState, Problem, State, Vm, VmState
from cairn.server.cluster.news.domains import Definition
from cairn.server.cluster.news.known import Known
from cairn.words import are, count

AWAY = (NodeState.LOST, NodeState.SILENT, NodeState.DRAINED, NodeState.ASLEEP)
# Seconds for which two nodes must both go on saying that they run a VM.
OVERLAP = 10
# After so long, the nodes have listed a new volume (module_utils/programs/watch/pools.py).
LISTED_SECONDS = 180
# What the readers on a node report, unless their names say it.
SUBJECTS = {
    "ceph": "Ceph",
    "claims": "tasks",
    "contents": "the records of VMs",
    "domains": "its VMs",
    "machine": "its load",
    "members": "etcd",
    "pacemaker": "Pacemaker",
}


def problems(known: Known, state: State, losses: Sequence[Loss]) -> list[Problem]:
    """Return all problems, the urgent ones first. Causes come before the rest, because much of it follows from them."""
    causes = nodes.cause_problems(one for machine in known.machines.values() for one in machine.causes)
    found = chain(causes, _cluster(known, state), _nodes(known, state), _storage(known, state), _vms(known, state))
    more = chain(_doubles(known), _fencing(known, state), _reserve(known, state, losses), _backups(known, state))
    shown = {(one.key, one.short or one.text): one for one in (*found, *more) if one.level != PAST}
    return [
        Problem(
            text=text, level=Level(ERROR if one.level == ERROR else WARNING), about=one.about, page=one.page, key=key
        )
        for (key, text), one in sorted(shown.items(), key=lambda item: item[1].level != ERROR)
    ]


def _watched(known: Known) -> bool:
    """Whether the cluster should have Pacemaker."""
    return any(node.get("ha_enabled", True) for node in known.nodes.values())


def _cluster(known: Known, state: State) -> Iterator[Found]:
    """Yield what concerns everything."""
    if known.refusal:
        yield problem("inventory", known.refusal)
    yield from (one for one in work_problems(known.interrupted) if one.fails)
    answering, seen = any(machine.answers for machine in known.machines.values()), known.pacemaker
    if seen:
        yield from pacemaker.quorum_problems({"quorum": state.quorum})
        unwatched = {node.name: seen.nodes[node.name] for node in state.nodes if node.state == NodeState.UNWATCHED}
        yield from pacemaker.maintenance_problems({"maintenance": seen.maintenance, "nodes": unwatched})
        yield from pacemaker.service_problems({"nodes": seen.nodes})
        yield from pacemaker.migration_problems({"halted": sleep.halted(seen.cib)})
    elif answering and _watched(known) and "pacemaker" not in known.unheard:
        yield pacemaker.SILENT
    if answering and not state.storage.answers and known.unheard.isdisjoint(("ceph", "etcd")):
        yield {"Ceph": ceph.SILENT, "etcd": etcd.SILENT}[state.store]


def _nodes(known: Known, state: State) -> Iterator[Found]:
    """Yield what is wrong with nodes. One that is drained or asleep may be off."""
    members = known.pacemaker.nodes if known.pacemaker else {}
    answering = {name for name, machine in known.machines.items() if machine.answers}
    away = {node.name for node in state.nodes if node.state in AWAY}
    for node in state.nodes:
        name = node.name
        if known.pacemaker and node.state not in (NodeState.DRAINED, NodeState.ASLEEP):
            yield from pacemaker.member_problems([name], members, answering)
        if node.state == NodeState.SILENT:
            yield nodes.silent(name, members)
        if name in answering and known.machines[name].libvirt is False:
            yield from nodes.own_problems(name, {"libvirt_error": "libvirt does not answer."})
        if name in answering:
            yield from _unheard(name, known.machines[name].unheard)
            yield from nodes.rule_problems(name, known.machines[name].rules)
            yield from nodes.evpn_problems(name, known.machines[name].evpn_down, away)


def _unheard(node: str, readers: Mapping[str, str]) -> Iterator[Found]:
    """Yield what the manager no longer hears from a node that answers."""
    if readers:
        what = ", ".join(f"{SUBJECTS.get(reader, reader)} ({why})" for reader, why in sorted(readers.items()))
        yield problem("unheard", f"The manager has no current news from {node} about {what}.", node)


def _storage(known: Known, state: State) -> Iterator[Found]:
    """Yield what is wrong with the storage, without what follows from the loss of a node."""
    yield from pools.pool_problems(pools.SeenPool(**one.model_dump()) for one in state.other_pools)
    if known.etcd and known.etcd["quorum"]:
        yield from etcd.etcd_problems(known.etcd, [node.name for node in state.nodes if node.state in AWAY])
    if known.ceph is None:
        return
    there, status = [node.name for node in state.nodes if node.state not in AWAY], known.ceph.status
    daemons = {
        "monitors": [name for name in there if name in known.ceph.monitors],
        "quorum": status["quorum_names"],
        "osds": [osd for osd in known.ceph.osds if osd["host"] in there],
    }
    yield from ceph.daemon_problems(daemons)
    checks, errors = known.ceph.failing()
    own = [check for check in checks if state.storage.external or ceph.name_of(check) not in ceph.OF_DAEMONS]
    if any(node.state in (NodeState.DRAINED, NodeState.ASLEEP) for node in state.nodes):
        # A drain sets noout.
        own = [check for check in own if ceph.name_of(check) != "OSD_FLAGS"]
    yield from ceph.check_problems(own, errors)


def _vms(known: Known, state: State) -> Iterator[Found]:
    """Yield what is wrong with VMs."""
    off, left_paused = known.pacemaker.view.off if known.pacemaker else {}, _left_paused(known, state)
    unsettled = {note["vm"] for note in known.interrupted if note["hold"] != Hold.NOTHING}
    for vm in state.vms:
        settings = known.vms.get(vm.name, {})
        ours = vm.declared and settings.get("vm_state") != "absent" and not vm.elsewhere
        wanted = ours and settings.get("vm_power") != "stopped"
        is_down = wanted and vm.state in (VmState.FAILED, VmState.STOPPED)
        there = vm.available or any(vm.name in machine.domains for machine in known.machines.values())
        domain = known.machines[vm.node].domains.get(vm.name) if vm.node in known.machines else None
        definition = known.registry.get(vm.name) or ((domain.stored or domain.definition) if domain else None)
        uuid = definition.options["uuid"] if definition else ""
        disk_fails = domain and domain.disk_fails and vm.state != VmState.FAILED
        faults = {"disk_fails": disk_fails, "stands_still": domain and domain.stands_still}
        if own := list(vms.domain_problems({"name": vm.name, "uuid": uuid, **faults})):
            yield from own
        elif vm.name in unsettled:
            # Its interrupted work is the reason, and is named with the right remedy.
            continue
        elif ours and (lost := _lost(known, state, vm.name, definition)) and (is_down or _is_listed(known, vm)):
            yield from vms.lost_problems(vm.name, lost)
        elif vm.state == VmState.FAILED:
            yield pacemaker.not_started(vm.name, off.get(vm.name, "no node can take it"))
        elif vm.state == VmState.STOPPED and wanted:
            yield from vms.power_problems(vm.name, "running", "stopped" if there else vms.UNDEFINED)
        elif wanted and settings.get("vm_power") != "paused" and vm.name in left_paused:
            yield vms.left_paused(vm.name)
        elif not vm.declared and vm.state != VmState.STOPPED:
            yield vms.undeclared(vm.name)


def _lost(known: Known, state: State, name: str, definition: Definition | None) -> list[str]:
    """Return the volumes that a VM needs and no pool lists."""
    if definition is None or known.saved.stored_names is None or not state.storage.answers:
        return []
    options, is_whole = definition.options, all(machine.answers for machine in known.machines.values())
    needed = [f"{one['pool']}/{one['image']}" for one in (*options["disks"], options["nvram"]) if "image" in one]
    # It is in the store, whatever its pool is called. The node of a bound VM has the TPM itself.
    needed += [f"/{name}.tpm"] if options["tpm"] and name in known.registry else []
    others = {pool for node in known.nodes.values() for pool in node.get("storage_pools") or ()}
    heard = {pool.name for pool in state.other_pools} - {pool.name for pool in state.other_pools if pool.errors}
    return vms.missing_volumes(needed, known.saved.stored_names, others - heard if is_whole else others)


def _is_listed(known: Known, vm: Vm) -> bool:
    """Whether the listings must have all volumes of a VM: no task has it, and it has not changed or moved lately."""
    domain = known.machines[vm.node].domains.get(vm.name) if vm.node in known.machines else None
    found = (known.registry.get(vm.name), domain.definition if domain else None, domain.stored if domain else None)
    is_new = any(one and time.monotonic() - one.heard < LISTED_SECONDS for one in found)
    return not is_new and not any(vm.name in claim.vms for claim in known.claims)


def _left_paused(known: Known, state: State) -> set[str]:
    """Return the VMs that stay paused on their nodes, while no task has them."""
    current = {name: machine.domains for name, machine in known.machines.items() if machine.current}
    paused = {vm.name for vm in state.vms if (one := current.get(vm.node, {}).get(vm.name)) and one.stays_paused}
    return paused.difference(vm for claim in known.claims if not claim.waits for vm in claim.vms)


def _doubles(known: Known) -> Iterator[Found]:
    """Yield the VMs that run twice. Two nodes may seem to run one that migrates, because they report in turn."""
    places: dict[str, dict[str, tuple[float, float]]] = {}
    for node, machine in sorted(known.machines.items()):
        for name, times in machine.running.items():
            places.setdefault(name, {})[node] = times
    for name, own in places.items():
        if min(last for _first, last in own.values()) - max(first for first, _last in own.values()) > OVERLAP:
            yield from vms.double_problems(name, list(own))


def _backups(known: Known, state: State) -> Iterator[Found]:
    """Yield what is wrong with backups and with the second cluster."""
    faults = backup_faults(known.saved.records, state.at)
    return ceph.backup_problems(fault for fault in faults if not fault.vm or fault.vm in known.vms)


def _fencing(known: Known, state: State) -> Iterator[Found]:
    """Yield the nodes that can't be fenced as they should."""
    for node in state.nodes:
        if known.pacemaker is None or node.state == NodeState.LOST:
            continue
        bmc = f"{BMC}{node.name}"
        if node.fenced_by or known.nodes.get(node.name, {}).get("ha_fencing", True):
            fails = bmc in known.pacemaker.resources and not known.pacemaker.works(bmc)
            yield from pacemaker.fencing_problems(node.name, node.fenced_by, known.pacemaker.resources, bmc_fails=fails)


def _reserve(known: Known, state: State, losses: Sequence[Loss]) -> Iterator[Found]:
    """Say whether the cluster could lose a node now. That is worked out for each."""
    away = [node.name for node in state.nodes if node.state in AWAY]
    # No reserve would help those with local disks.
    pinned = known.pacemaker.outlook.pins if known.pacemaker else {}
    left = {loss.node: len(set(loss.off) - pinned.keys()) for loss in losses if loss.node not in away}
    if not any(left.values()):
        return
    worst = max(left, key=left.__getitem__)
    off = count(left[worst], "VM")
    text = f"Losing {worst} would leave {off} off."
    if away:
        text = f"Until {are(away)} back, losing another node would leave {off} off."
    yield problem("reserve", text)


def health(found: Sequence[Problem]) -> int:
    """Return the cluster's health in percent."""
    costs = {Level.ERROR: 30, Level.WARNING: 10}
    return max(100 - sum(costs[problem.level] for problem in found), 0)


def outdated(state: State) -> State:
    """Return the last state for when no newer one can be made: it says so, and no longer claims that a VM runs."""
    text = f"The manager's picture of the cluster is from {state.at:%F %R} UTC; see 'journalctl -u cairn-manager'."
    found = problem("unheard", text)
    shown = Problem(text=text, level=Level.ERROR, page=found.page, key=found.key, since=state.at)
    unknown = [vm.model_copy(update={"state": VmState.UNKNOWN, "cpu": None}) for vm in state.vms]
    return state.model_copy(update={"vms": unknown, "problems": [shown], "health": 0})
