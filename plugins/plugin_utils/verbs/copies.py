# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The checks of the playbooks that move the copies of VMs in mirrored pools, or choose between them. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from hashlib import sha256

from ...module_utils.base.resource import Object
from ...module_utils.base.units import human
from ..capacity.second_nodes import second_nodes
from .run import Run
from .start import vm_pairs


def _answers(run: Run) -> dict[str, Object]:
    return {name: run.facts(name) for name in run.asked["answering"]}


def _runs_on(vm: str, facts: Mapping[str, Object]) -> str:
    running = (name for name, own in facts.items() for one in own["domains"] if one["active"] and one["name"] == vm)
    return next(running, "")


def _able(run: Run, vm: str, facts: Mapping[str, Object]) -> list[str]:
    """Return the nodes on which all mirrored pools of a VM work, and that its `vm_nodes` allows."""
    reports = {name: own.get("pools") or {} for name, own in facts.items()}
    pools = {pool for own in reports.values() for pool, one in own.items() if vm in (one.get("pairs") or ())}
    working = [name for name, own in reports.items() if all(pool in own and not own[pool]["error"] for pool in pools)]
    return [name for name in working if name in (run.of(vm, "vm_nodes") or working)]


def _kept(run: Run, vm: str, copies: Object, facts: Mapping[str, Object]) -> str:
    """Return the node that stays in the pair."""

    def rank(node: str) -> tuple[bool, ...]:
        used = node == _runs_on(vm, facts), node == run.of(vm, "vm_node")
        return node not in run.names("node"), *used, node in facts, node in copies["current"], node == copies["owner"]

    return str(max(copies["pair"], key=rank))


def _given_pair(run: Run, vm: str, copies: Object, facts: Mapping[str, Object]) -> list[str] | None:
    """Return the pair that a VM should get; None if its second node is still to be chosen."""
    to, leaving, pair = run.text("to"), set(run.names("node")), copies["pair"]
    if named := run.of(vm, "vm_pair"):
        if leaving & set(named) or to not in ("", *named):
            text = f"Nothing was changed: {vm} has vm_pair: [{', '.join(named)}]; name its new pair there first."
            run.refuse("named_pair", text, vm, "vm_pair")
        return list(named)
    if leaving.isdisjoint(pair):
        # This completes an interrupted run.
        catching_up = len(copies["current"]) < len(pair) and set(pair) <= set(_able(run, vm, facts))
        if to in pair or (catching_up and not to):
            return list(pair)
    return [_kept(run, vm, copies, facts), to] if to else None


def _check_pair(run: Run, vm: str, old: Sequence[str], new: Sequence[str], facts: Mapping[str, Object]) -> None:
    def refuse(code: str, text: str, field: str = "") -> None:
        run.refuse(code, f"Nothing was changed: {text}", vm, field)

    running, home = _runs_on(vm, facts), run.of(vm, "vm_node")
    if len(set(new)) < len(old) or (run.text("to") in run.names("node") and not run.of(vm, "vm_pair")):
        refuse("same_node", f"{vm} already has a copy on {new[1]}; name another node, or leave that out.", "to")
    elif silent := [name for name in new if name not in facts]:
        refuse("silent_node", f"{vm} needs {silent[0]}, which is no node that answers.")
    elif running and running not in new:
        refuse("runs_there", f"{vm} runs on {running}; migrate it first, or drain that node with playbooks/drain.yml.")
    elif home and home not in new:
        refuse("pinned", f"{vm} would have no copy on {home}; change its vm_node first.", "vm_node")
    elif unable := [name for name in new if name not in (*old, *_able(run, vm, facts))]:
        refuse("unable_node", f"{unable[0]} lacks a working pool for {vm}, or is not in its vm_nodes.", "to")


def pair(run: Run) -> Object:
    """Return the `copies` to move: each VM with its new pair, and a `report` of that."""
    facts, names, leaving = _answers(run), run.names("vms"), run.names("node")
    pairs = vm_pairs(facts.values())
    if not (names or leaving):
        text = "Pass the VMs, such as -e vms=web1 -e to=node3, or the node that should lose its copies: -e node=node2."
        run.refuse("not_given", text, field="vms")
    if unknown := ", ".join(vm for vm in names if vm not in pairs):
        run.refuse("not_mirrored", f"Nothing was changed: {unknown} has no disk in a mirrored pool.", unknown, "vms")
    known = {*run.group("nodes"), *(name for one in pairs.values() for name in one["pair"])}
    if strange := ", ".join(name for name in leaving if name not in known):
        run.refuse("no_node", f"Nothing was changed: {strange} is no node, and has no copies.", strange, "node")
    vms = [vm for vm in names or sorted(pairs) if vm in pairs and (not leaving or {*leaving} & {*pairs[vm]["pair"]})]
    given = {vm: _given_pair(run, vm, pairs[vm], facts) for vm in vms}
    kept = {vm: _kept(run, vm, pairs[vm], facts) for vm in vms if given[vm] is None}
    able = {vm: {*_able(run, vm, facts)} - {*pairs[vm]["pair"], *leaving} for vm in kept}
    domains = {name: domain for name in facts if (domain := run.of(name, "ha_failure_domain"))}
    chosen = second_nodes(facts, kept, able, domains) if kept else {}
    copies = []
    for vm in vms:
        if (new := given[vm]) is None and chosen[vm] is None and kept[vm] in facts:
            text = f"Nothing was changed: no other node can take a copy of {vm}; add a node, or make room on one."
            run.refuse("no_room", text, vm)
        elif {*pairs[vm]["pair"]} <= {*leaving}:
            run.refuse("both_nodes", f"Nothing was changed: {vm} must keep one of its nodes; take one at a time.", vm)
        else:
            new = new or [kept[vm], chosen[vm] or ""]
            _check_pair(run, vm, pairs[vm]["pair"], new, facts)
            copies.append({"name": vm, "pair": new})
    report = [f"{one['name']}: {' and '.join(one['pair'])}" for one in copies]
    return {"copies": copies, "report": report or [f"No copy is left on {', '.join(leaving)}."]}


def show_copies(run: Run) -> Object:
    """Return the `pair` of the VM, and the nodes `with_copies`: a third one may still have an old copy."""
    facts, vm = _answers(run), run.text("vm")
    if vm not in (pairs := vm_pairs(facts.values())):
        text = "Nothing was changed; pass a VM with disks in a mirrored pool, such as -e vm=web1."
        run.refuse("not_mirrored", text, vm, "vm")
        return {}
    return {"pair": pairs[vm]["pair"], "with_copies": [name for name in facts if vm in vm_pairs([facts[name]])]}


def _describe(copy: Object) -> str:
    words = (
        copy["disk"],
        "current" if copy["current"] else "NOT current",
        "in use" if copy["in_use"] else "last used here" if copy["last_used"] else "",
        f"{human(copy['changed'])} changed without the other" if copy["changed"] else "",
        f"generation {copy['generation']}" if copy["generation"] else "",
    )
    return f"{copy['volume']}: {', '.join(filter(None, words))}"


def _report(run: Run, sides: Mapping[str, list[Object]], seen: str) -> Iterator[str]:
    vm = run.text("vm")
    for node in dict.fromkeys((*run.asked["pair"], *sides)):
        lack = f"{node} has no working pool." if node in run.asked["answering"] else f"{node} does not answer."
        yield from [f"{node}: {_describe(copy)}" for copy in sides.get(node, ())] or [lack]
    usable = {node: own for node, own in sides.items() if all(copy["usable"] for copy in own)}
    if not (open_to := [node for node, own in usable.items() if any(copy["disputed"] for copy in own)]):
        yield f"There is nothing to choose for {vm}." if usable else f"No node that answers has a usable copy of {vm}."
    for node in open_to:
        yield f"To keep the copy on {node}, and lose what only the other has: -e vm={vm} -e keep={node} -e seen={seen}"


def _uses(run: Run, node: str, sides: Mapping[str, list[Object]]) -> bool | None:
    """Whether a node uses the VM's disks; None if it doesn't tell. Without a working pool, its libvirt still can."""
    if node in sides:
        return any(one["in_use"] for one in sides[node])
    if node in run.asked["answering"] and not run.facts(node).get("libvirt_error"):
        return run.text("vm") in run.running(node)
    return None


def choose_copy(run: Run) -> Object:
    """Return the `report` of both sides, and the node that is `keeping` its copy once a person has seen them."""
    vm, keep = run.text("vm"), run.text("keep")
    results = {node: run.result_of(node, "copy_side") for node in run.asked["with_copies"]}
    sides = {node: result["copies"] for node, result in results.items() if result.get("copies")}
    states = [(node, one["volume"], one["generation"], one["current"]) for node, own in sides.items() for one in own]
    # It begins with a letter, so that nothing takes it for a number.
    seen = "s" + sha256(repr(sorted(states)).encode()).hexdigest()[:7]
    report, others = list(_report(run, sides, seen)), [node for node in run.asked["pair"] if node != keep]
    if not keep:
        return {"report": report, "keeping": []}
    if keep not in sides:
        run.refuse("no_copy", f"Nothing was changed: {keep} has no copy of {vm}, or does not answer.", vm, "keep")
    elif run.text("seen") != seen:
        text = "Nothing was changed: look at both copies as they are now, and pass the value of seen."
        run.refuse("not_seen", "\n".join((text, *report)), vm, "seen")
    elif using := [node for node in others if _uses(run, node, sides)]:
        run.refuse("in_use", f"Nothing was changed: {vm} is in use on {using[0]}; stop it first.", vm)
    elif (silent := [node for node in others if _uses(run, node, sides) is None]) and not run.flag("powered_off"):
        text = f"{silent[0]} does not answer, and may still run {vm}; make sure that it is off"
        run.refuse("maybe_running", f"Nothing was changed: {text}, and add -e powered_off=true.", vm, "powered_off")
    return {"report": report, "keeping": [keep]}
