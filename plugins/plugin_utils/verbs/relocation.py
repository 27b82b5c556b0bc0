# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The checks of vm/send.yml and vm/receive.yml, which move a VM to another cluster. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from ...module_utils.base import library
from ...module_utils.base.resource import Object, ResourceError
from ...module_utils.base.units import format_size
from ...module_utils.cluster.operations.custody import Move, Stage
from ...module_utils.verbs.move_to_cluster.ticket import from_ticket
from ..cluster import flavours
from ..cluster.plan_types import Plan
from ..common.specs import schema_of
from ..read.host_variables import plain
from ..read.way import FROM_POOL
from ..vm import steps
from ..vm.nics import nic_names
from ..vm.options import is_harmless
from .run import Run, is_true
from .vms import NAME
from .vmware import read_mapping

# They name nodes or VMs of one cluster.
BOUND = ("vm_nodes", "vm_prefer", "vm_pair", "vm_start_after")
# What the guest has no use for any more, or what its definition says better.
SPENT = ("vm_images", "vm_from", "vm_reuse_disks", "vm_state", flavours.CHOICE, flavours.ALL)
# A ticket only says that there is some: it may have passwords.
SECRET = "vm_user_data"
# What the VM must not have, with the remedy.
OBSTACLES = {
    "vm_mirror": "use playbooks/vm/demote.yml, or set vm_mirror: false and run site.yml",
    "vm_answer_files": "remove them when the installation is over, and run site.yml",
    "vm_node": "only highly available VMs move; remove it, and run site.yml",
}


def _ticket(run: Run, *, target: bool) -> tuple[str, Move | None]:
    """Return the VM that is meant, and what the ticket says. The VM is empty after a refusal."""
    vm = run.text("vm")
    try:
        ticket = from_ticket(run.text("ticket"), target=target) if run.text("ticket") else None
    except ResourceError as error:
        run.refuse("bad_ticket", f"Nothing was changed. {error}", field="ticket")
        return "", None
    if ticket and (vm not in ("", ticket.vm) or run.flag("cancel") or run.text("lost")):
        text = f"Nothing was changed: the ticket is for {ticket.vm}; pass it without cancel, lost or another VM."
        run.refuse("bad_ticket", text, field="ticket")
    elif ticket:
        return ticket.vm, ticket
    elif target and not (run.flag("cancel") and NAME.fullmatch(vm)):
        text = "Nothing was changed; pass what playbooks/vm/send.yml has shown in the other cluster, as -e ticket=..."
        run.refuse("not_given", text, field="ticket")
    elif not NAME.fullmatch(vm):
        run.refuse("not_given", "Nothing was changed; pass the VM to move, such as -e vm=web1.", field="vm")
    else:
        return vm, None
    return "", None


def _record(run: Run, vm: str) -> Mapping[str, str]:
    """Return the stage and the nodes of a VM's move, if it is under way or the VM has left."""
    told = (run.facts(node).get("vm_relocations") for node in run.asked["speakers"])
    found: Object = next(filter(None, told), {})
    return dict(found.get(vm, {}))


def _refuse_old_nodes(run: Run) -> None:
    """A node with an older agent would start a VM that is the other cluster's."""
    digest = library.digest()
    if old := ", ".join(node for node in run.asked["answering"] if run.facts(node).get("library") != digest):
        run.refuse(
            "outdated", f"Nothing was changed, because {old} has another release of cairn.hci; run site.yml.", old
        )


# -- the source


def _obstacles(run: Run, vm: str) -> Iterator[tuple[str, str]]:
    """Yield the variable and a sentence for each reason in the inventory why a VM can't leave."""
    if vm not in run.group("vms") or run.of(vm, "vm_state") == "absent":
        yield "vm", f"{vm} is not a VM of this inventory; correct the name."
        return
    if vm in run.group("manager") + run.group("storage_vms"):
        yield "vm", f"{vm} is a part of this cluster, and can't leave it."
    for name, remedy in OBSTACLES.items():
        if (value := run.of(vm, name)) and (name != "vm_mirror" or is_true(value)):
            yield name, f"{vm} has {name}; {remedy}."
    for other in run.group("vms"):
        if vm in (run.of(other, "vm_start_after") or ()):
            yield "vm_start_after", f"{other} starts after {vm}; remove that from its vm_start_after, and run site.yml."
    for name, balancer in (run.get("network_balancers") or {}).items():
        if vm in (balancer.get("vms") or ()):
            yield "network_balancers", f"{vm} is behind the balancer {name}; take it out, and run site.yml."


def _named(variables: Object) -> Object:
    """Return the variables with a name for each interface, which would otherwise change with its network."""
    nics = variables.get("vm_nics") or []
    return variables | {"vm_nics": [nic | {"name": name} for nic, name in zip(nics, nic_names(nics), strict=True)]}


def _written(run: Run, vm: str) -> Object:
    """Return the variables that go along. Those that only look like ours may be anybody's secrets."""
    own = run.host(vm).written
    names = [name for name in schema_of("vm_").options if name in own and name not in (*BOUND, *SPENT)]
    names += [name for name in ("ansible_host", "ansible_user") if name in own and own[name] != FROM_POOL]
    found = {name: value for name in sorted(names) if (value := plain(run.of(vm, name))) is not None}
    return _named(found | ({SECRET: True} if found.pop(SECRET, None) else {}))


def send(run: Run) -> Object:
    """Return the `vm`, the `node` that works on it, its `variables`, and those that are `bound` to this cluster."""
    vm, ticket = _ticket(run, target=False)
    given = _record(run, vm).get("stage") in (Stage.GIVEN, Stage.LEFT)
    offers = bool(vm) and not (ticket or given or run.flag("cancel") or run.text("lost"))
    if offers:
        _refuse_old_nodes(run)
        for field, text in _obstacles(run, vm):
            run.refuse("cannot_leave", f"Nothing was changed: {text}", vm, field)
    if run.problems:
        return {}
    homes = [node for node in run.asked["answering"] if vm in run.running(node)]
    try:
        variables = _written(run, vm) if offers else {}
    except (TypeError, KeyError, AttributeError):
        run.refuse(
            "invalid", f"Nothing was changed: vm_nics of {vm} is wrong; site.yml --check says how.", vm, "vm_nics"
        )
        return {}
    bound = [name for name in BOUND if offers and run.of(vm, name)]
    return {"vm": vm, "node": next(iter(homes), run.asked["speaker"]), "variables": variables, "bound": bound}


# -- the target


def _mapped(run: Run, items: list[Object], key: str) -> list[Object]:
    """Give disks their `pool` here, or interfaces their `network`. Without a choice, it has the same name."""
    choices, old = read_mapping(run, f"{key}s"), {one[key] for one in items}
    for name in sorted(choices.keys() - old):
        text = f"Nothing was changed: {key}s has {name}, but the VM only uses {', '.join(sorted(old)) or 'none'}."
        run.refuse("bad_choice", text, field=f"{key}s")
    return [one | {key: choices.get(one[key]) or run.text(key) or one[key]} for one in items]


def _blank(disks: list[Object], sizes: Mapping[str, int], vm: str) -> list[Object]:
    """Return the disks of a VM as if they were new and empty, and had the sizes that arrive."""
    found = []
    for number, disk in enumerate(disks):
        size = sizes.get(f"{vm}.{disk.get('name') or f'disk{number}'}")
        found.append({key: value for key, value in disk.items() if key != "image"})
        found[-1] |= {"size": format_size(size)} if size else {}
    return found


def _for_run(variables: Object) -> Object:
    """Return the variables of a VM that arrives for add_host. Another cluster has written them."""
    return {
        name: value for name, value in variables.items() if is_harmless(name, value) and name not in (*SPENT, SECRET)
    }


def _welcome(run: Run, ticket: Move) -> Object:
    """Return the `variables` that the inventory lacks, and the `host` with which preflight finds room for the VM."""
    vm, offered, group = ticket.vm, ticket.details["variables"], run.text("group") or "vms"
    if group not in run.variables["groups"] and group != "vms":
        run.refuse("bad_choice", f"Nothing was changed: this inventory has no group {group}.", field="group")
    if vm in run.variables["hostvars"] and (vm not in run.group("vms") or run.of(vm, "vm_state") == "absent"):
        run.refuse(
            "declared", f"Nothing was changed: this inventory has a {vm} that is absent, or no VM; remove it.", vm
        )
    if vm in run.group("vms"):
        if chosen := [name for name in ("network", "networks", "pool", "pools", "group") if run.get(name)]:
            text = f"Nothing was changed: this inventory declares {vm}, and that counts; leave out {chosen[0]}."
            run.refuse("declared", text, vm, chosen[0])
        variables, disks = {}, plain(run.of(vm, "vm_disks")) or ([{}] if run.of(vm, "vm_image") else [])
    else:
        disks, nics = _mapped(run, offered["vm_disks"], "pool"), _mapped(run, offered["vm_nics"], "network")
        variables = (
            _for_run(offered) | {"vm_disks": disks, "vm_nics": nics} | ({SECRET: True} if SECRET in offered else {})
        )
    blank = {"vm_image": "", "vm_from": "", "vm_disks": _blank(disks, ticket.details["sizes"], vm)}
    host = _for_run(variables) | blank | {"vm_restart": "never", "name": vm, "groups": ["vms", group]}
    return {"variables": variables, "host": host, "group": group}


def receive(run: Run) -> Object:
    """Return the `vm`, the `node` that has its copy or stands in, and for an offer what `_welcome` decides."""
    vm, ticket = _ticket(run, target=True)
    holder = _record(run, vm).get("target")
    found: Object = {"vm": vm, "node": holder if holder in run.asked["answering"] else run.asked["speaker"]}
    if ticket and ticket.stage == Stage.OFFERED:
        _refuse_old_nodes(run)
        try:
            found |= _welcome(run, ticket)
        except (TypeError, KeyError, AttributeError):
            text = f"Nothing was changed: the ticket, or this inventory, has wrong vm_disks or vm_nics for {vm}."
            run.refuse("invalid", text, vm, "ticket")
    return found


def _free_memory(run: Run, node: str) -> int:
    facts = run.facts(node)
    return int(facts["memory"] - sum(one["memory"] for one in facts["domains"] if one["active"]))


def receive_plan(run: Run) -> Object:
    """Return the `nodes` that may take the VM, the best first, and the `step` that registers it."""
    vm = run.asked["vm"]
    plan: Plan = plain(run.result("cairn_plan"))
    spec = next((one for one in plan["ha_vms"] if one["name"] == vm), None)
    if spec is None:
        text = f"Nothing was changed: only highly available VMs can arrive; remove vm_node or vm_ha: false for {vm}."
        run.refuse("not_protected", text, vm, "vm_ha")
        return {}
    nodes = [plan["holders"][vm]] if vm in plan["holders"] else plan["vms"][vm]["nodes"]
    nodes = sorted(set(nodes) & set(run.asked["answering"]), key=lambda node: (-_free_memory(run, node), node))
    nodes.sort(key=[*spec["prefer"], *nodes].index)
    own = steps.Steps(steps.narrowed(plan, [vm], [vm]), 0, False, list)
    has_groups = any(nic.get("groups") for nic in run.of(vm, "vm_nics") or ())
    ruled = has_groups or any(nic.get("port") for nic in spec["nics"])
    step: Any = own.of(steps.CLUSTER, nodes[0] if nodes else plan["speaker"])[-1]
    return {"nodes": nodes, "step": step, "ruled": ruled, "needs_role": ruled or any(spec["cdroms"])}


def receive_node(run: Run) -> Object:
    """Return the first `node` whose trial has passed, and those that need the role vm before the VM can run."""
    planned = run.result("_planned")
    trials = {node: run.result_of(node, "receive_trial") for node in planned["nodes"]}
    if fitting := [node for node, trial in trials.items() if "stage" in trial]:
        return {"node": fitting[0], "ruling": run.asked["answering"] if planned["needs_role"] else []}
    said = [str(trial.get("msg") or f"{node} does not answer.") for node, trial in trials.items()]
    run.refuse("no_node", "\n".join([*(said or ["No node that could run it answers."]), "Nothing was changed."]))
    return {}


def received(run: Run) -> Object:
    """After the first step, return the nodes of each further play: for an offer, or for a VM that has been given.

    A run whose inventory lacks the VM removes the rules of its networks. So they are loaded again after the copy.
    """
    vm, nodes, done = run.asked["vm"], run.asked["answering"], run.result("receive_done")
    if "host" in run.asked:
        return {"host": plain(run.asked["host"]), "planning": nodes, "offered": nodes}
    found: Object = {
        "planning": [],
        "ending": run.asked["node"],
        "said": f"This cluster has no copy of {vm}.",
        "new": {},
    }
    if done["stage"] != Stage.ARRIVED:
        return found
    declared = plain(done["declared"])
    new = {} if vm in run.group("vms") else declared["variables"]
    said = f"{vm} has arrived on {done['node']}." + (" To keep it, add this to the inventory:" if new else "")
    found |= {"said": said, "new": new, "group": declared["group"]}
    if declared["ruled"] and (new or vm in run.group("vms")):
        host = _for_run(new) | {"name": vm, "groups": ["vms", declared["group"]]}
        found |= {"host": host, "planning": nodes, "ruling": nodes}
    return found
