# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the CIB says about live migrations, which cairn-migrate.service carries out; see docs/design.md. Pure.

* A *request* is a location constraint that is too weak to move its VM. If the source is lost, it still sends the VM to
  the node that may have it already. It becomes binding when the guest runs there, and Pacemaker then follows.
* The *owner* of a request is the run or call that has made it. A second constraint, with the score 0, records that.
  An owner only cancels its own requests, and a failure only ends those of the same owner.
* A *hold* is a move that Pacemaker has begun by itself. The agent declines it, and on-fail=block makes Pacemaker leave
  the VM alone for exactly as long as its node lives.
* An *override* ends a hold without a gap in Pacemaker's knowledge: it makes the declined move expire at once.
* A *pin* keeps a VM on the node that has its local disks. It moves when the request becomes binding.
* A node is *draining* until its requests are done. Only then is it in standby, which would stop a VM that can't leave.

Private to the collection.
"""

from __future__ import annotations

import copy
import hashlib
import time
from collections.abc import Collection, Iterator, Mapping
from xml.etree.ElementTree import Element, SubElement

from . import moves
from .cib import ALWAYS, DRAINING, STANDBY, TEMPLATE, Wanted, ident, merge, nvpairs, vm_of

# More than vm_prefer, and together with it less than the stickiness.
WISH = 4_000
# The exit code of an operation in progress (Pacemaker's PCMK_OCF_UNKNOWN).
PENDING = "193"
# The meta-attributes with which Pacemaker moves a held VM again, stops and starts it instead, or only looks for it.
FOLLOW = {"failure-timeout": "1s"}
RESTART = FOLLOW | {"allow-migrate": "false"}
SEARCH = {"is-managed": "false"}
# In an override, the node that has to remove it.
SOURCE = "cairn-source"
# Seconds of an override that nobody removes: the template's failure-timeout, by when the declined move has expired.
LEASE = 600
# How the owners begin that move VMs for a node's sake: a drain, and the return after it.
FOR_NODES = "nodes."


def has_service(cib: Element) -> bool:
    """Whether site.yml has installed the service. Until then, Pacemaker migrates the VMs of an older release itself."""
    path = f"configuration/resources/template[@id='{TEMPLATE}']/operations/op[@name='migrate_to'][@on-fail='block']"
    return cib.find(path) is not None


def requests(cib: Element) -> dict[str, str]:
    """Return the target of each VM that should migrate, in the order of asking."""
    return {vm: node for _id, vm, node in moves.pulls(cib, moves.MOVED)}


def owner_named(run: str, *, for_nodes: bool = False) -> str:
    """Return the owner that stands for the ID of a run. It can be part of an ID in the CIB, and a file's name."""
    return f"{FOR_NODES if for_nodes else 'vms.'}{hashlib.sha256(run.encode()).hexdigest()[:12]}"


def is_for_nodes(owner: str) -> bool:
    """Whether an owner wants a node empty, or its VMs back."""
    return owner.startswith(FOR_NODES)


def is_by_name(owner: str) -> bool:
    """Whether an owner wants certain VMs to move."""
    return bool(owner) and not is_for_nodes(owner)


def owners(cib: Element) -> dict[str, str]:
    """Return the owner of each request. That of a held VM has none, nor has one of an older release."""
    asked = requests(cib)
    return {
        vm: identity.removeprefix(moves.ASKED).partition("-")[0]
        for identity, vm, node in moves.pulls(cib, moves.ASKED)
        if asked.get(vm) == node
    }


def binding(cib: Element) -> set[str]:
    """Return the VMs that have reached their target, which Pacemaker may not know yet."""
    found = cib.iterfind(f"configuration/constraints/rsc_location[@score='{ALWAYS}']")
    return {one.get("id", "").removeprefix(moves.MOVED) for one in found if one.get("id", "").startswith(moves.MOVED)}


def requested(cib: Element, targets: Mapping[str, str], score: int | str | None = None, owner: str = "") -> Element:
    """Return a CIB in which these VMs should migrate, unless they have been removed.

    A `score` is for VMs that count as being on their targets, so their pins move there, too.
    """
    there = {vm: targets[vm] for vm in moves.existing(cib, targets)}
    wanted = [moves.pin(vm, there[vm]) for vm in moves.pins(cib) if vm in there] if score else []
    score = score or (WISH if has_service(cib) else moves.PULL)
    wanted += [moves.pull(moves.MOVED + vm, vm, to, score) for vm, to in there.items()]
    former = []
    if owner and has_service(cib):
        wanted += [moves.pull(f"{moves.ASKED}{owner}-{vm}", vm, to, 0) for vm, to in there.items()]
        former = [identity for identity, vm, _node in moves.pulls(cib, moves.ASKED) if vm in there]
    return merge(cib, [("constraints", one) for one in wanted], former)


def withdrawn(cib: Element, vms: Collection[str], drains: Collection[str] = ()) -> Element:
    """Return a CIB without the requests of these VMs, and in which the nodes `drains` are not draining."""
    kept = owners(cib).keys() - set(vms)
    records = [identity for identity, vm, _node in moves.pulls(cib, moves.ASKED) if vm not in kept]
    made = merge(cib, [], [*(moves.MOVED + vm for vm in vms), *records])
    for node in drains:
        moves.set_attribute(made, node, DRAINING, None)
    return made


def draining(cib: Element) -> set[str]:
    """Return the nodes that go into standby when their VMs have left."""
    found = cib.iterfind(f"configuration/nodes/node/instance_attributes/nvpair[@name='{DRAINING}']/../..")
    return {one.get("uname", "") for one in found}


def drain_owners(cib: Element) -> dict[str, str]:
    """Return the owner of each drain; empty for one of an older release."""
    found = {node: moves.attributes(cib, node)[DRAINING] for node in draining(cib)}
    return {node: owner if is_for_nodes(owner) else "" for node, owner in found.items()}


def drains_of(cib: Element, owner: str) -> set[str]:
    """Return the nodes that an owner drains."""
    return {node for node, own in drain_owners(cib).items() if own == owner}


def abandoned(cib: Element, owner: str) -> Element:
    """Return a CIB without the requests and drains of an owner, except where it is too late for that."""
    own = {vm for vm, found in owners(cib).items() if found == owner}
    return withdrawn(cib, own - binding(cib), drains_of(cib, owner))


def declined(cib: Element, node: str | None = None) -> Iterator[tuple[Element, Element]]:
    """Yield the history of a VM on a node, with the move in it that the agent has declined."""
    for state in cib.iterfind("status/node_state"):
        for history in state.iterfind("lrm/lrm_resources/lrm_resource") if node in (None, state.get("uname")) else ():
            for one in history.findall("lrm_rsc_op[@operation='migrate_to']"):
                if one.get("rc-code") not in {"0", PENDING}:
                    yield history, one


def hold_targets(cib: Element, node: str) -> dict[str, str]:
    """Return where Pacemaker wanted to move the VMs of a node."""
    return {vm_of(history.get("id", "")) or "": one.get("migrate_target", "") for history, one in declined(cib, node)}


def old_migrations(cib: Element, node: str) -> list[str]:
    """Return the call IDs of the migrations to and from a node whose VMs have been stopped there since.

    Pacemaker would take each for a half of a later move:

    * With an arrival, the next declined move to that node seems complete and undone (unpack_migrate_to_failure). The VM
      would only count on its source, so its room would be given away, and a strict partner stopped.
    * A departure seems unfinished when the target's history is refreshed (unpack_migrate_to_success). The VM would be
      restarted for its next move.
    """
    # Pacemaker compares the operations of two nodes by their seconds.
    order = {"migrate_from": ("call-id", "last-rc-change"), "migrate_to": ("call-id",)}
    return [
        move.get("call-id", "")
        for history in cib.iterfind(f"status/node_state[@uname='{node}']/lrm/lrm_resources/lrm_resource")
        for operation, keys in order.items()
        for move in history.iterfind(f"lrm_rsc_op[@operation='{operation}'][@rc-code='0']")
        for stop in history.iterfind("lrm_rsc_op[@operation='stop'][@rc-code='0']")
        if all(int(stop.get(key, "0")) > int(move.get(key, "0")) for key in keys)
    ]


def overrides(cib: Element) -> dict[str, dict[str, str]]:
    """Return the meta-attributes of each VM's override."""
    return {
        vm_of(resource.get("id", "")) or "": {one.get("name", ""): one.get("value", "") for one in own.iter("nvpair")}
        for resource in cib.iterfind("configuration/resources/primitive")
        for own in resource.iterfind(f"meta_attributes/nvpair[@name='{SOURCE}']/..")
    }


def keep_overrides(cib: Element, wanted: Wanted) -> Wanted:
    """Give the resources of VMs the overrides that they have in a CIB; only the service may remove one."""
    sets = cib.iterfind(f"configuration/resources/primitive/meta_attributes/nvpair[@name='{SOURCE}']/..")
    found = {one.get("id"): one for one in sets}
    for _section, resource in wanted if found else ():
        if (own := found.get(ident("override", vm_of(resource.get("id", "")) or ""))) is not None:
            resource.append(copy.deepcopy(own))
    return wanted


def overridden(cib: Element, vms: Collection[str], meta: Mapping[str, str] | None = None, node: str = "") -> Element:
    """Return a CIB in which these VMs of a node have an override, or none."""
    made, now = copy.deepcopy(cib), int(time.time())
    times = {history.get("id"): int(one.get("last-rc-change", "0")) for history, one in declined(cib, node)}
    for vm in vms:
        if (resource := moves.resource_of(made, vm)) is None:
            continue
        resource[:] = [one for one in resource if one.get("id") != ident("override", vm)]
        if meta:
            own = nvpairs("meta_attributes", "override", vm, {**meta, SOURCE: node})
            own.set("score", ALWAYS)
            own.insert(0, Element("rule", id=ident("override.rule", vm), score="0"))
            # Pacemaker decides again when the rule begins to apply, but not when the move expires.
            span = {"start": times.get(resource.get("id"), 0) + 1, "end": now + LEASE}
            dates = {key: time.strftime("%Y-%m-%d %H:%M:%SZ", time.gmtime(one)) for key, one in span.items()}
            SubElement(own[0], "date_expression", dates, id=ident("override.time", vm), operation="in_range")
            resource.append(own)
    return made


def binding_for_simulation(cib: Element) -> Element:
    """Return a CIB with which crm_simulate shows where the VMs are after all that is under way."""
    if not has_service(cib):
        return cib
    made = withdrawn(overridden(requested(cib, requests(cib), moves.PULL), overrides(cib)), (), draining(cib))
    for node in draining(cib):
        moves.set_attribute(made, node, STANDBY, "on")
    for history, one in list(declined(made)):
        history.remove(one)
    return made


def with_returns(cib: Element, nodes: Collection[str], score: int) -> Element:
    """Return a CIB in which these nodes draw the VMs that they had before a drain; with 0, that is only a record."""
    made, prefixes = copy.deepcopy(cib), tuple(f"{moves.DRAINED}{node}-" for node in nodes)
    for one in made.iterfind("configuration/constraints/rsc_location"):
        if one.get("node") in nodes and one.get("id", "").startswith(prefixes):
            one.set("score", str(score))
    return made
