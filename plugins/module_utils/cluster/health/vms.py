# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What is wrong with the domains of VMs. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Container, Iterable, Iterator, Mapping, Sequence

from ...base.problem import WARNING, Problem
from ...base.resource import Object
from ...engines.pools.names import HELD, PROOF, split
from ...engines.tiny.mark import GUEST, is_guest
from .codes import problem

UNDEFINED = "not defined"


def vm_problems(vms: Mapping[str, Object], domains: Mapping[str, list[Object]]) -> Iterator[Problem]:
    """The VMs that differ from the plan. `domains` has the domains of each node that answered."""
    powers: dict[str, dict[str, str]] = {}
    for node, found in domains.items():
        for domain in found:
            powers.setdefault(domain["name"], {})[node] = domain["power"]
            if domain["name"] in vms:
                yield from domain_problems(domain)
    for name, vm in vms.items():
        lost = list(lost_problems(name, vm.get("lost", ())))
        yield from lost or (_protected if vm.get("ha") else _bound)(name, vm, powers.get(name, {}), domains)


def stored_names(paths: Iterable[str]) -> set[str]:
    """The names of the volumes that exist. A disk may be on its way to another pool, or set aside."""
    return {split(path)[1].removesuffix(HELD) for path in paths}


def missing_volumes(needed: Iterable[str], names: Container[str], silent: Container[str]) -> list[str]:
    """Those of a VM's volumes, such as disk0, that are not among the stored `names`. `silent` pools may have more."""
    places = (split(path) for path in needed)
    return [name.rpartition(".")[2] for pool, name in places if pool not in silent and name not in names]


def lost_remedy(vm: str, lost: Sequence[str]) -> str:
    """What to do about the volumes that a VM has lost, such as disk0 and tpm."""
    images = ",".join(f"{vm}.{name}" for name in lost)
    return f"restore it from the trash or a backup, or go on without that data: site.yml -e empty_disks={images}"


def lost_problems(vm: str, lost: Sequence[str]) -> Iterator[Problem]:
    """A VM with volumes that no pool has any more."""
    if lost:
        yield problem("disk_lost", f"{vm} has lost {', '.join(lost)}; {lost_remedy(vm, lost)}.", vm)


def undeclared(name: str) -> Problem:
    """A VM that runs without being in the inventory."""
    return problem("undeclared", f"{name} runs, but the inventory doesn't have it.", name)


def domain_problems(domain: Object) -> Iterator[Problem]:
    """What a domain shows by itself, from its `name`, its `uuid`, and whether it `stands_still` or its `disk_fails`."""
    name = domain["name"]
    if is_guest(name, domain.get("uuid") or ""):
        text = f"{name} is a guest of the self-test. If that was interrupted, run it with only=cleanup."
        yield problem("selftest", text, name)
    elif domain.get("stands_still"):
        text = f"{name} stands still: its QEMU does not answer. If its storage works, power it off and start it again."
        yield problem("stands_still", text, name)
    elif domain.get("disk_fails"):
        yield problem("paused", f"{name} is paused, because it could not write to its disk.", name)


def is_temporary(name: str) -> bool:
    """Whether a domain is part of the test of a backup, or of the self-test."""
    return name.startswith(PROOF) or bool(GUEST.fullmatch(name))


def left_paused(name: str) -> Problem:
    """A guest that stays paused, although nobody has asked for that and no task has it."""
    text = f"{name} is paused, but should run, and no task is working on it. Resume it, or else restart it."
    return problem("left_paused", text, name)


def stray_problems(vms: Container[str], domains: Mapping[str, list[Object]]) -> Iterator[Problem]:
    """The domains that are neither among the `vms`, nor part of the test of a backup. They fail no verification."""
    others = [one for found in domains.values() for one in found if one["name"] not in vms]
    running = {one["name"] for one in others if one["power"] != "stopped" and not one["name"].startswith(PROOF)}
    guests = {found.about: found for one in others for found in domain_problems(one) if not found.fails}
    return (guests.get(name) or undeclared(name) for name in sorted({*running, *guests}))


def double_problems(name: str, running: Sequence[str]) -> Iterator[Problem]:
    """A VM that runs on several nodes."""
    if len(running) > 1:
        yield problem("twice", f"{name} runs on {', '.join(running)} at once; stop it on all but one of them.", name)


def _left(name: str, nodes: Sequence[str]) -> Iterator[Problem]:
    """Definitions on nodes that should have none."""
    if nodes:
        yield problem("misplaced", f"{name} is defined on {', '.join(nodes)}, where it should not be.", name)


def power_problems(name: str, wanted: str | None, power: str, node: str = "") -> Iterator[Problem]:
    """A VM whose power differs from the inventory."""
    if wanted in (None, power):
        return
    text = f"{name} is {power}{f' on {node}' if node else ''}, but should be {wanted}."
    if power not in ("stopped", UNDEFINED) or wanted == "stopped":
        yield problem("power", text, name)
        return
    why = "off, but should run." if power == "stopped" else "in the inventory, but not in the cluster; run site.yml."
    yield problem("off", text, name, short=f"{name} is {why}", level=WARNING, page="vms/virtual-machines")


def _bound(name: str, vm: Object, powers: Mapping[str, str], asked: Iterable[str]) -> Iterator[Problem]:
    """What is wrong with a VM that belongs to one node."""
    yield from _left(name, sorted(set(powers) - ({vm["node"]} if vm["state"] == "present" else set())))
    if vm["state"] != "absent" and vm["node"] in asked:
        yield from power_problems(name, vm["power"], powers.get(vm["node"], UNDEFINED), vm["node"])


def _protected(name: str, vm: Object, powers: Mapping[str, str], asked: Iterable[str]) -> Iterator[Problem]:
    """What is wrong with a VM that Pacemaker places; `powers` has its state by node, `asked` who answered."""
    running = sorted(node for node, power in powers.items() if power != "stopped")
    yield from _left(name, sorted(powers.keys() - running))
    # While a VM moves, two nodes have it, and it is paused on one of them.
    running = [node for node in running if powers[node] != "paused"] or running
    if vm["state"] == "absent":
        if running:
            yield problem("misplaced", f"{name} runs on {', '.join(running)}, but should not exist.", name)
    elif len(running) > 1:
        yield from double_problems(name, running)
    elif running:
        if running[0] not in vm["nodes"]:
            text = f"{name} runs on {running[0]}, but may only run on {', '.join(vm['nodes'])}."
            yield problem("misplaced", text, name)
        yield from power_problems(name, vm["power"], powers[running[0]], running[0])
    elif set(vm["nodes"]) <= set(asked):
        yield from power_problems(name, vm["power"], "stopped")
