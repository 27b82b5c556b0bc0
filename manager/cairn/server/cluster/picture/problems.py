"""What needs somebody: a sentence for each problem, as an administrator would say it. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import chain

from ansible_collections.cairn.hci.plugins.module_utils.ceph.backups import backup_faults
from ansible_collections.cairn.hci.plugins.module_utils.node.causes import merged
from ansible_collections.cairn.hci.plugins.module_utils.pacemaker import moves, sleep
from ansible_collections.cairn.hci.plugins.module_utils.pacemaker.cib import resource_id
from ansible_collections.cairn.hci.plugins.module_utils.selftest.mark import is_guest
from ansible_collections.cairn.hci.plugins.plugin_utils.ha.status import maintenance_problems

from cairn.models import Level, Loss, NodeState, Problem, State, VmState
from cairn.server.cluster.news.known import Known
from cairn.words import are, count, names

AWAY = (NodeState.LOST, NodeState.SILENT, NodeState.DRAINED, NodeState.ASLEEP)
OTHERS = {"storage": "the storage", "watchdog": "its watchdog"}
# Checks of Ceph that are said in other words here, or follow from them.
SAID = ("OSD_DOWN", "OSD_HOST_DOWN", "OSD_ZONE_DOWN", "OSD_ROOT_DOWN", "MON_DOWN")


def problems(known: Known, state: State, losses: Sequence[Loss]) -> list[Problem]:
    """Return all problems, the urgent ones first."""
    found = chain(
        _causes(known), _cluster(known, state), _nodes(known, state), _storage(known, state), _vms(known, state)
    )
    more = chain(_by_hand(known), _fencing(known, state), _reserve(state, losses), _backups(known, state))
    return sorted((*found, *more), key=lambda one: one.level != Level.ERROR)


def _problem(key: str, text: str, about: str = "", page: str = "", *, soon: bool = False) -> Problem:
    """Return a problem. One that need not be solved at once is a warning."""
    level = Level.WARNING if soon else Level.ERROR
    return Problem(text=text, level=level, about=about, page=page, key=f"{key}:{about}" if about else key)


def _watched(known: Known) -> bool:
    """Whether the cluster should have Pacemaker."""
    return any(node.get("ha_enabled", True) for node in known.nodes.values())


def _causes(known: Known) -> Iterator[Problem]:
    """Yield the links and disks that are at fault. They come first, because much of the rest follows from them."""
    texts: dict[tuple[str, str], list[str]] = {}
    for cause in merged(one for machine in known.machines.values() for one in machine.causes):
        texts.setdefault((cause["kind"], cause["node"]), []).append(cause["text"])
    for (kind, node), own in texts.items():
        yield _problem(kind, " ".join(sorted(own)), node, page="recovery/partial", soon=kind in ("loss", "detour"))


def _cluster(known: Known, state: State) -> Iterator[Problem]:
    """Yield what concerns everything."""
    if known.refusal:
        yield _problem("inventory", known.refusal, page="manager/install")
    answering = any(machine.answers for machine in known.machines.values())
    if answering and known.pacemaker is None and _watched(known):
        yield _problem(
            "pacemaker", "Pacemaker does not answer, so nobody watches over the VMs.", page="recovery/power-cut"
        )
    elif known.pacemaker is not None and not state.quorum:
        text = "The cluster has no quorum: VMs keep running, but none can be started. Bring back the missing nodes."
        yield _problem("quorum", text, page="recovery/availability#when-all-nodes-lose-each-other")
    if known.pacemaker and (text := sleep.halted(known.pacemaker.cib)):
        yield _problem("schedule", text, page="maintenance/sleep#when-a-migration-fails", soon=True)
    if answering and not state.storage.answers:
        text = "Ceph does not answer. VMs can't write while most of its monitors are away."
        yield _problem("ceph", text, page="recovery/power-cut#if-it-doesnt-come-back")


def _nodes(known: Known, state: State) -> Iterator[Problem]:
    """Yield what is wrong with nodes."""
    members = known.pacemaker.nodes if known.pacemaker else {}
    for node in state.nodes:
        name, machine = node.name, known.machines.get(node.name)
        if node.state == NodeState.LOST and members.get(name, {}).get("unclean"):
            text = f"{name} is lost and not yet fenced, so its VMs can't start elsewhere."
            yield _problem("lost", text, name, page="setup/fencing")
        elif node.state == NodeState.LOST and machine and machine.answers:
            text = f"{name} answers, but is not in the cluster."
            yield _problem("outside", text, name, page="maintenance/nodes#restart-a-node")
        elif node.state == NodeState.LOST:
            yield _problem("lost", f"{name} is lost.", name, page="maintenance/nodes#restart-a-node")
        elif node.state == NodeState.SILENT:
            known_there = bool(members.get(name, {}).get("online"))
            text = f"{name} doesn't answer the manager{', but the other nodes' if known_there else ''}."
            yield _problem("silent", text, name, page="maintenance/nodes#restart-a-node", soon=known_there)
        elif node.state == NodeState.UNWATCHED:
            text = f"{name} is not watched: Pacemaker does not restart its VMs."
            yield _problem("unwatched", text, name, page="maintenance/status#on-a-node", soon=True)
        if machine and machine.answers and machine.libvirt is False:
            text = f"libvirt on {name} does not answer. Its VMs run, but can't be changed."
            yield _problem("libvirt", text, name, page="maintenance/nodes")


def _storage(known: Known, state: State) -> Iterator[Problem]:
    """Yield what is wrong with the storage, without what follows from the loss of a node."""
    for node in state.nodes:
        down = [f"osd.{osd.id}" for osd in node.osds if not osd.up]
        if down and node.state not in AWAY:
            verb = "is" if len(down) == 1 else "are"
            yield _problem(
                "osd", f"{names(down)} on {node.name} {verb} down.", node.name, page="maintenance/replace-disk"
            )
        if node.monitor is False and node.state not in AWAY:
            text = f"Ceph's monitor on {node.name} is out of quorum."
            yield _problem("monitor", text, node.name, page="setup/storage", soon=True)
    checks = known.ceph.status["health"]["checks"] if known.ceph else {}
    for name, text in known.ceph.checks.items() if known.ceph else ():
        if name not in SAID or state.storage.external:
            soon = checks[name]["severity"] != "HEALTH_ERR"
            yield _problem(f"ceph.{name}", f"Ceph: {text[0].lower()}{text[1:]}.", page="setup/storage", soon=soon)


def _vms(known: Known, state: State) -> Iterator[Problem]:
    """Yield what is wrong with VMs."""
    failures = known.pacemaker.failures if known.pacemaker else {}
    for vm in state.vms:
        settings = known.vms.get(vm.name, {})
        wanted = vm.declared and settings.get("vm_power") != "stopped" and settings.get("vm_state") != "absent"
        wanted = wanted and not vm.elsewhere
        there = vm.available or any(vm.name in machine.domains for machine in known.machines.values())
        domain = known.machines[vm.node].domains.get(vm.name) if vm.node in known.machines else None
        definition = known.registry.get(vm.name) or (domain.definition if domain else None)
        if definition and is_guest(vm.name, definition.options["uuid"]):
            text = f"{vm.name} is a guest of the self-test. If that was interrupted, run it with only=cleanup."
            yield _problem("selftest", text, vm.name, page="maintenance/selftest#after-an-interruption", soon=True)
        elif vm.state == VmState.FAILED:
            why = failures.get(resource_id(vm.name), "no node can take it")
            text = f"{vm.name} is off, but should run: {why}."
            yield _problem("off", text, vm.name, page="recovery/availability#see-and-change-it")
        elif domain and domain.disk_fails:
            text = f"{vm.name} is paused, because it could not write to its disk."
            yield _problem("paused", text, vm.name, page="setup/storage")
        elif vm.state == VmState.STOPPED and wanted:
            text = "is off, but should run." if there else "is in the inventory, but not in the cluster; run site.yml."
            yield _problem("off", f"{vm.name} {text}", vm.name, page="vms/virtual-machines", soon=True)
        elif not vm.declared and vm.state != VmState.STOPPED:
            text = f"{vm.name} runs, but the inventory doesn't have it."
            yield _problem("undeclared", text, vm.name, page="vms/virtual-machines", soon=True)


def _by_hand(known: Known) -> Iterator[Problem]:
    """Yield what somebody has set in Pacemaker, and no run takes back."""
    if known.pacemaker is None:
        return
    page = "recovery/by-hand#what-you-undo-yourself"
    # A single node in maintenance mode shows as not watched.
    for text in maintenance_problems({"maintenance": known.pacemaker.maintenance, "nodes": {}}):
        yield _problem("maintenance", text, page=page, soon=True)
    for vm, why in moves.held_by_hand(known.pacemaker.cib).items():
        yield _problem("held", f"{vm}: {why}.", vm, page=page, soon=True)


def _backups(known: Known, state: State) -> Iterator[Problem]:
    """Yield what is wrong with backups and with the second cluster."""
    for kind, vm, text in backup_faults(known.saved.records, state.at):
        if not vm or vm in known.vms:
            yield _problem(kind, text, vm, page="recovery/backup-alerts", soon=kind != "repository")


def _fencing(known: Known, state: State) -> Iterator[Problem]:
    """Yield the nodes that can't be fenced as they should."""
    for node in state.nodes:
        if known.pacemaker is None or node.state == NodeState.LOST:
            continue
        bmc = f"fence-bmc-{node.name}"
        fences = known.nodes.get(node.name, {}).get("ha_fencing", True)
        if fences and not node.fenced_by:
            text = f"{node.name} can't be fenced now. If it is lost, its VMs stay off."
            yield _problem("unfenced", text, node.name, page="setup/fencing")
        elif bmc in known.pacemaker.resources and not known.pacemaker.works(bmc):
            rest = names([OTHERS.get(one, one) for one in node.fenced_by])
            text = f"The BMC of {node.name} does not answer, so only {rest} can fence it."
            yield _problem("bmc", text, node.name, page="setup/fencing#bmcs", soon=True)


def _reserve(state: State, losses: Sequence[Loss]) -> Iterator[Problem]:
    """Say whether the cluster could lose a node now."""
    away = [node.name for node in state.nodes if node.state in AWAY]
    left = [loss for loss in losses if loss.node not in away and loss.off]
    if not left:
        return
    worst = max(left, key=lambda loss: len(loss.off))
    off = count(len(worst.off), "VM")
    text = f"Losing {worst.node} would leave {off} off."
    if away:
        text = f"Until {are(away)} back, losing another node would leave {off} off."
    yield _problem("reserve", text, page="recovery/availability", soon=True)


def health(found: Sequence[Problem]) -> int:
    """Return the cluster's health in percent. Problems that somebody takes care of don't count."""
    costs = {Level.ERROR: 30, Level.WARNING: 10}
    return max(100 - sum(costs[problem.level] for problem in found if not problem.acknowledged), 0)
