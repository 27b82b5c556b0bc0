"""The tags, notes, groups and protection of VMs as people see them: from the inventory, as soon as it has them."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping
from contextlib import suppress

from ansible_collections.cairn.hci.plugins.plugin_utils.vm.labels import COMMON_GROUPS

from cairn.errors import Refused
from cairn.models import State, User, Vm
from cairn.server.inventory import Declared, Inventory


def labelled(vm: Vm, declared: Declared) -> Vm:
    """Return a VM with its labels and notes."""
    if vm.name not in declared.vms:
        return vm
    return vm.model_copy(update=declared.labels(vm.name) | {"notes": declared.vms[vm.name].get("vm_notes") or ""})


def with_labels(state: State, inventory: Inventory) -> State:
    """Return a state in which all VMs have theirs. A new manager has a state before it has an inventory."""
    with suppress(Refused):
        declared = inventory.declared()
        return state.model_copy(update={"vms": [labelled(vm, declared) for vm in state.vms]})
    return state


def selected(declared: Declared, tags: Iterable[str], groups: Iterable[str]) -> set[str]:
    """Return the VMs that have all of some tags, and are in all of some groups. Give at least one."""
    lists = [*(declared.tags.get(tag, ()) for tag in tags), *(declared.groups.get(group, ()) for group in groups)]
    return {name for name in set(lists[0]).intersection(*lists[1:]) if name in declared.vms}


def _visible(user: User, found: Mapping[str, list[str]], kept: Collection[str] = ()) -> dict[str, list[str]]:
    """Return tags or groups with their VMs. A tenant only knows of those that their own VMs have."""
    if user.vms is None:
        return dict(sorted(found.items()))
    own = {name: sorted(set(vms).intersection(user.vms)) for name, vms in sorted(found.items())}
    return {name: vms for name, vms in own.items() if vms or name in kept}


def tags_for(user: User, declared: Declared) -> dict[str, list[str]]:
    """Return the VMs that have each tag, as far as a user may see them."""
    return _visible(user, declared.tags)


def groups_for(user: User, declared: Declared) -> dict[str, list[str]]:
    """Return the same for each group that has VMs, or no hosts yet."""
    others = {name: hosts for name, hosts in declared.groups.items() if name not in COMMON_GROUPS}
    vms = {name: [host for host in hosts if host in declared.vms] for name, hosts in others.items()}
    return _visible(user, {name: own for name, own in vms.items() if own or not others[name]}, user.groups)
