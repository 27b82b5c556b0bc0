"""Check the VMs, nodes, snapshots and images that a verb is given. A run would take seconds, and then fail."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from typing import Any

from cairn.errors import Missing, Refused
from cairn.models import Problem, User, Verb, Vm
from cairn.server.access.scope import no_vm
from cairn.server.cluster.picture.unused import is_declared
from cairn.server.guests.images import entries, is_current, made
from cairn.server.manager import Manager
from cairn.server.runs.catalogue import words
from cairn.words import are, names


def check_nodes(parts: Manager, verb: Verb, answers: dict[str, Any]) -> None:
    """Refuse to send VMs to a node that the inventory doesn't have."""
    for question in verb.questions if verb.about == "vm" else ():
        node = answers.get(question.name) if question.type == "node" else None
        if node and node not in (nodes := list(parts.inventory.declared().nodes)):
            text = f"There is no node {node}; the cluster has {names(nodes, 8)}."
            raise Refused(Problem(text=text, field=question.name))


def check_names(parts: Manager, user: User, verb: Verb, answers: dict[str, Any]) -> None:
    """Refuse a VM that nobody knows. A repository may have backups of which this cluster has never heard."""
    restores = any(question.type == "point" for question in verb.questions)
    if not restores and (problems := list(_unknown(parts, user, verb, answers))):
        raise Missing(*problems)


def check_image(parts: Manager, verb: Verb, answers: dict[str, Any]) -> None:
    """Refuse to take an image away that the inventory needs, which no node knows. site.yml would make a new one.

    Also refuse a new image whose name is taken.
    """
    if verb.name == "make_image" and answers["image"] in (*entries(parts), *made(parts)):
        raise Refused(
            Problem(text=f"There is an image {answers['image']} already; choose another name.", field="image")
        )
    if verb.name != "move_to_trash":
        return
    image = answers["image"]
    if is_declared(parts.inventory.declared().vms, image):
        text = f"{image} belongs to {image.rpartition('.')[0]} in the inventory; detach it, or remove the VM."
        raise Refused(Problem(text=text, field="image"))
    if is_current(parts, image):
        raise Refused(Problem(text=f"{image} is in vm_images; remove the image there instead.", field="image"))


def why_no_snapshot(parts: Manager, vm: Vm) -> str:
    """Return why the pools of a VM allow no snapshot; empty if they do."""
    declared = parts.inventory.declared()
    pool = next((disk.pool for disk in vm.disks if not declared.can(disk.pool).snapshots), None)
    return f"{vm.name} has a disk in {pool}, {declared.can(pool).title}, which has no snapshots" if pool else ""


def check_pools(parts: Manager, verb: Verb, answers: dict[str, Any]) -> None:
    """Refuse a snapshot of VMs whose pools have none."""
    if verb.name != "snapshot":
        return
    reasons = [why_no_snapshot(parts, vm) for vm in parts.cluster.state().vms if vm.name in answers["vms"]]
    if problems := [Problem(text=f"{why}; back it up instead.", field="vms") for why in reasons if why]:
        raise Refused(*problems)


def check_vms(parts: Manager, user: User, verb: Verb, answers: dict[str, Any]) -> None:
    """Refuse a VM that nobody knows, and a snapshot or a place that it has already. Programs may repeat themselves."""
    problems = [*_unknown(parts, user, verb, answers), *_taken(parts, verb, answers)]
    if (node := present_node(parts, verb, answers.get("vms", []))) and node == answers.get("to"):
        problems.append(Problem(text=f"{are(answers['vms'])} on {node} already; choose another node.", field="to"))
    if problems:
        raise Refused(*problems)


def present_node(parts: Manager, verb: Verb, vms: Collection[str]) -> str:
    """Return the node that a migration can't lead to, because it has all of these VMs."""
    nodes = {vm.node for vm in parts.cluster.state().vms if vm.name in vms} if verb.name == "migrate" else set()
    return nodes.pop() if len(nodes) == 1 else ""


def _named(verb: Verb, answers: dict[str, Any]) -> list[tuple[str, str]]:
    """Return the VMs in the answers, each after its question."""
    questions = [question.name for question in verb.questions if question.type in ("vm", "vms")]
    return [(name, vm) for name in questions for vm in words(answers.get(name, []))]


def _unknown(parts: Manager, user: User, verb: Verb, answers: dict[str, Any]) -> Iterator[Problem]:
    declared, named = parts.inventory.declared().vms, _named(verb, answers)
    if any(vm not in declared for _field, vm in named):
        there = declared.keys() | {vm.name for vm in parts.cluster.state().vms}
        for field, vm in named:
            saved = parts.cluster.saved(vm)
            if vm not in there and not (saved.backups or saved.snapshots):
                yield Problem(text=no_vm(user, vm, there), field=field)


def _taken(parts: Manager, verb: Verb, answers: dict[str, Any]) -> Iterator[Problem]:
    labels = {one.name: answers.get(one.name) for one in verb.questions if one.label}
    for _field, vm in _named(verb, answers):
        for field, label in labels.items():
            if any(one.name == label for one in parts.cluster.saved(vm).snapshots):
                yield Problem(text=f"{vm} has a snapshot {label} already; choose another name.", field=field)
