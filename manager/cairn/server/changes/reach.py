"""Which VMs a change may touch. Its run leaves all others alone, whatever the inventory says about them. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING

from cairn.models import Edit, NetworkKind
from cairn.server.changes.progress import how, sets_only_vms
from cairn.server.inventory.declared import Declared
from cairn.server.inventory.history import Record, hosts_of
from cairn.server.inventory.networks.kinds import ABSENT, VARIABLES
from cairn.server.inventory.networks.parts import Difference, differences, vms_of
from cairn.server.runs.foreseen import POWERING
from cairn.server.runs.shortcut import Reach, is_ruled, nics_of

if TYPE_CHECKING:
    from cairn.server.inventory.inventory import Inventory


def _sets_networks(edit: Edit) -> bool:
    return bool(edit.settings) and edit.settings.keys() <= VARIABLES and not edit.new


def is_of_networks(record: Record, before: Declared, after: Declared) -> bool:
    """Whether a change concerns networks or security groups, and beside them at most the VMs that it names."""
    others = [edit for edit in record.edits if not _sets_networks(edit)]
    if record.pushed or len(others) == len(record.edits):
        return False
    if not others:
        return True
    named = {edit.host for edit in others}
    # Through a template, a tag or a group of a VM may change any host.
    rest = [(old, after.vms.get(name, {})) for name, old in before.vms.items() if name not in named]
    rest += [(old, after.nodes.get(name, {})) for name, old in before.nodes.items()]
    spreads = any(
        old.get(name) != new.get(name) for old, new in rest if old != new for name in {*old, *new} - VARIABLES
    )
    return only_vms(others, before, after) and sets_only_vms(others) and not spreads


def only_vms(edits: Sequence[Edit], before: Declared, after: Declared) -> bool:
    """Whether edits only name VMs, and the new groups that these join."""
    hosts = [host for edit in edits if not (edit.whole_group and edit.new) for host in edit.hosts]
    return bool(hosts) and all(host in before.vms or host in after.vms for host in hosts)


def spares_links(record: Record, before: Declared, after: Declared) -> bool:
    """Whether a change concerns isolated networks or security groups, but no link of a node."""
    found = differences(before, after) if is_of_networks(record, before, after) else []
    keeps = all(node.get(ABSENT) == before.nodes.get(name, {}).get(ABSENT) for name, node in after.nodes.items())
    return bool(found) and keeps and not any(one.kind.link for one in found)


def reach_of(record: Record, before: Declared, after: Declared) -> Reach:
    """Return what the run of a change may touch."""
    if record.users:
        return Reach([], [], aside=True)
    named = {edit.host for edit in record.edits if POWERING & edit.settings.keys()}
    powered = [
        name
        for name, vm in after.vms.items()
        if name in named or name not in before.vms or any(vm.get(one) != before.vms[name].get(one) for one in POWERING)
    ]
    if is_of_networks(record, before, after):
        edited = after.vms.keys() & set(hosts_of(record))
        following = {vm for one in differences(before, after) for vm in _following(one, after)}
        return Reach(sorted(following | edited), powered, aside=not edited)
    # Of a push, nobody knows all that it changes. From their nodes, all VMs take something over.
    if record.concerns is None or record.of_nodes:
        return Reach(None, powered)
    own = {*record.concerns, *hosts_of(record), *_having_images(before, after)}
    return Reach(sorted(own & after.vms.keys()), powered)


def reach_in(inventory: Inventory, record: Record) -> Reach:
    """Return the same for a change in an inventory."""
    return reach_of(record, inventory.declared(record.base), inventory.declared(record.through or record.commit))


def asked_in(inventory: Inventory, record: Record) -> dict[str, list[str]]:
    """Return the variables that a change sets for each VM in its reach. `vm_state` stands for all of them."""
    before, after = inventory.declared(record.base), inventory.declared(record.through or record.commit)
    if any(edit.new_name for edit in record.edits):
        return {}
    reach, found = reach_of(record, before, after), {}
    of_nodes, of_images = before.nodes != after.nodes, before.images != after.images
    for name in after.vms if reach.vms is None else reach.vms:
        old, new = before.vms.get(name, {}), after.vms[name]
        found[name] = [one for one in {**old, **new} if old.get(one) != new.get(one)]
        found[name] += ["vm_nics"] if of_nodes else []
        found[name] += ["vm_cdroms"] if of_images and new.get("vm_cdroms") else []
    for edit in (edit for edit in record.edits if edit.host in found):
        found[edit.host] += edit.settings
    return found


def overlap(inventory: Inventory, record: Record, other: Record) -> bool:
    """Whether the run of a change does some of the work of another one, if that is left to do."""
    if record.users or other.users or "power" in (how(record)[0], how(other)[0]):
        return False
    if record.labelled is not None:
        return not set(record.labelled).isdisjoint(other.labelled or ())
    if record.of_vms and other.of_vms and record.concerns is not None and other.concerns is not None:
        return not set(record.concerns).isdisjoint(other.concerns)
    own, theirs = reach_in(inventory, record), reach_in(inventory, other)
    if other.of_vms or not other.of_nodes:
        return own.has(theirs.vms)
    if not record.of_vms or not theirs.aside:
        return not record.of_vms
    # The playbook of a VM with rules writes those of all networks.
    return own.has(theirs.vms) or any(is_ruled(inventory.declared(record.commit), vm) for vm in own.vms or ())


def _having_images(before: Declared, after: Declared) -> Iterator[str]:
    """Yield the VMs with a CD whose image changes."""
    if images := {name for name, image in before.images.items() if after.images.get(name) != image}:
        yield from (name for name, vm in after.vms.items() if images.intersection(vm.get("vm_cdroms") or ()))


def _following(one: Difference, after: Declared) -> list[str]:
    """Return the VMs whose own settings may follow from a part of the networks that changes."""
    if one.before is None or one.after is None:
        return []
    if one.kind.name == NetworkKind.SECURITY_GROUP:
        # Only these give a network card a device of its own. All other rules are the nodes'.
        was, now = (bool(each.get("antispoofing")) or each.get("send") is not None for each in (one.before, one.after))
        return vms_of(after, one.kind, one.name) if was != now else []
    if one.kind.for_vms:
        return [vm for vm in after.vms if any(nic["network"] == one.name for nic in nics_of(after, vm))]
    # Bridges take over the MTU of what is below them.
    return list(after.vms) if "mtu" in one.changed else []
