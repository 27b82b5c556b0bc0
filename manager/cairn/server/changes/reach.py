"""Which VMs a change may touch. Its run leaves all others alone, whatever the inventory says about them. Pure."""

from __future__ import annotations

from collections.abc import Iterator

from cairn.models import NetworkKind
from cairn.server.inventory.declared import Declared
from cairn.server.inventory.history import Record, hosts_of
from cairn.server.inventory.networks.kinds import VARIABLES
from cairn.server.inventory.networks.parts import Difference, differences, vms_of
from cairn.server.runs.shortcut import POWERING, Reach, nics_of


def is_of_networks(record: Record) -> bool:
    """Whether a change only concerns networks and security groups."""
    own = (edit.settings and edit.settings.keys() <= VARIABLES and not edit.new for edit in record.edits)
    return bool(record.edits) and not record.pushed and all(own)


def reach_of(record: Record, before: Declared, after: Declared) -> Reach:
    """Return what the run of a change may touch."""
    if record.users:
        return Reach([], [], aside=True)
    if is_of_networks(record):
        following = {vm for one in differences(before, after) for vm in _following(one, after)}
        return Reach(sorted(following), [], aside=True)
    named = {edit.host for edit in record.edits if POWERING & edit.settings.keys()}
    powered = [
        name
        for name, vm in after.vms.items()
        if name in named or name not in before.vms or any(vm.get(one) != before.vms[name].get(one) for one in POWERING)
    ]
    # Of a push, nobody knows all that it changes. From their nodes, all VMs take something over.
    if record.concerns is None or record.of_nodes:
        return Reach(None, powered)
    own = {*record.concerns, *hosts_of(record), *_having_images(before, after)}
    return Reach(sorted(own & after.vms.keys()), powered)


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
