"""Whether a user may change or run something. Console and API ask here first."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from itertools import product
from typing import Any

from cairn.errors import Forbidden, Missing, Refused
from cairn.models import Change, Edit, Role, Run, User, Verb
from cairn.server.access.scope import check_vm, no_vm
from cairn.server.inventory.inherited import like_original
from cairn.server.inventory.origin import FROM, copied_interfaces, only_plugs
from cairn.server.manager import Manager
from cairn.server.people import ITSELF, Users
from cairn.server.people.tenant import tenancy_of
from cairn.words import hint

# What a tenant may set. All else can reach beyond their VMs: networks, nodes, devices, the order after a failure.
TENANTS = {
    "ansible_host",
    "vm_disks",
    "vm_firmware",
    "vm_flavour",
    "vm_from",
    "vm_guest_agent",
    "vm_image",
    "vm_memory",
    "vm_memory_max",
    "vm_notes",
    "vm_power",
    "vm_protected",
    "vm_restart",
    "vm_ssh_keys",
    "vm_tags",
    "vm_user",
    "vm_user_data",
    "vm_vcpus",
    "vm_vcpus_max",
}

# The kinds of questions whose answers can't reach beyond the VMs that a run is about.
HARMLESS = {"vm", "vms", "choice", "snapshot", "point"}

# Groups of VMs that are parts of the cluster. Who is root in one of them is root on all nodes, or reads all disks.
VITAL = ("manager", "storage_vms")


def check_role(users: Users, user: User, role: Role | str, vms: Sequence[str] = ()) -> None:
    """Refuse what the user's role doesn't include, for these VMs or else for the whole cluster."""
    for vm in vms:
        check_vm(user, vm)
    if user.vms is not None and not vms:
        raise Forbidden("This concerns the whole cluster, and you have rights for some VMs only.")
    if not (all(users.may(user, role, vm) for vm in vms) if vms else users.may(user, role)):
        others = [each.name for each in users.people.users if each.role == Role.CHANGE and each.vms is None]
        ask = f" {others[0]} can do it, or give you the role." if others else ""
        raise Forbidden(f"This needs the role '{role}', and yours is '{user.role}'.{ask}")


def check_console(parts: Manager, user: User, vm: str) -> None:
    """Refuse a VM's screen or serial console, with which one becomes root in it."""
    check_role(parts.users, user, Role.CHANGE if is_vital(parts, vm) else Role.OPERATE, [vm])


def check_shell(parts: Manager, user: User) -> None:
    """Refuse a root shell on a node to all but administrators, and to them if it is switched off."""
    check_role(parts.users, user, Role.CHANGE)
    if not parts.settings.shell:
        raise Forbidden("Shells on nodes are switched off. Use SSH, or set manager_shell: true and run site.yml.")


def is_vital(parts: Manager, name: str) -> bool:
    """Whether a VM, or one of a group, is a part of the cluster. One that the inventory doesn't have may be a copy."""
    groups = parts.inventory.declared().groups
    return _is_part(parts.users, name) or any(vm not in groups.get("vms", []) for vm in groups.get(name, [name]))


def _is_part(users: Users, name: str) -> bool:
    """Whether the inventory says that a VM, or one of a group, is a part of the cluster."""
    groups = users.groups
    return any(vm in groups.get(name, [name]) for group in VITAL for vm in groups.get(group, []))


def check_edits(users: Users, user: User, edits: Iterable[Edit]) -> None:
    """Refuse changes of the inventory that aren't the user's to make. Starting and stopping is an operator's work."""
    for edit in edits:
        harmless = edit.is_power() and (edit.settings["vm_power"] == "running" or not _is_part(users, edit.host))
        role = Role.OPERATE if harmless else Role.CHANGE
        check_role(users, user, role, [] if user.vms is None else [edit.group if edit.new else edit.host])
        if user.vms is not None:
            _check_tenants_edit(users, user, edit)


def _check_tenants_edit(users: Users, user: User, edit: Edit) -> None:
    """Refuse what reaches beyond a tenant's VMs."""
    if edit.regroups:  # Groups decide whose a VM is, and which quota it counts for.
        raise Forbidden("Only users with rights for the whole cluster may change groups. You can use tags instead.")
    name = edit.new_name or edit.host
    if (edit.new or edit.new_name) and not _has_own_disks(user, name) and users.has_remains(name):
        raise Forbidden(f"There was another {name}, whose disks may still be there. Choose another name.")
    if edit.settings.get("vm_from"):
        check_source(users, user, edit)
    once = {"vm_delete_disks"} if edit.remove else {"vm_reuse_disks"} if edit.new else set()
    nics = edit.settings.get("vm_nics")
    if nics is not None and (nics == copied_interfaces(users.declared, edit) or only_plugs(users.declared, edit)):
        once.add("vm_nics")
    if foreign := sorted(set(edit.settings) - TENANTS - once):
        what = ", ".join(foreign) + (hint(foreign[0], TENANTS, 0.8) or ".")
        raise Forbidden(f"{edit.host}: only users with rights for the whole cluster may set {what}")


def _has_own_disks(user: User, vm: str) -> bool:
    """Whether the disks with a VM's name are the tenant's: they have the VM, or were the last to have it."""
    tenancy = tenancy_of(user)
    return vm in tenancy.removed or (vm in tenancy.declared and vm in (user.vms or []))


def check_source(users: Users, user: User, edit: Edit) -> None:
    """Refuse to give a tenant's VM the data of others."""
    found = FROM.fullmatch(str(edit.settings["vm_from"]))
    vm, point = (found["vm"] or edit.host, found["point"] or "") if found else ("", "")
    if vm not in (user.vms or []):
        raise Missing(f"There is no VM {vm}.")
    # Only a new VM gets the interfaces of its original.
    if not edit.new and vm != edit.host:
        raise Forbidden(f"{edit.host}: only a new VM can be a copy of {vm}. Create one.")
    if found and found["backup"]:
        check_point(users, user, vm, point)


def check_point(users: Users, user: User, vm: str, point: str) -> None:
    """Refuse a backup that is one of another VM, also of an earlier one with this name. Empty means the newest."""
    if not users.has_point(vm, point, tenancy_of(user).created(vm)):
        raise Missing(f"{vm} has no backup {point or 'yet'}.")


def check_change(users: Users, user: User, change: Change) -> None:
    """Refuse to apply, revert or discard a change that isn't the user's to make. What was pushed may be anything."""
    if change.pushed:
        check_role(users, user, Role.CHANGE)
    edits, tenancy = change.edits, tenancy_of(user)
    if user.vms is not None:
        # A removal takes the VM out of the tenant's group before its run begins.
        user = user.model_copy(update={"vms": [*user.vms, *tenancy.removed]})
        if tenancy.restores(change.id, user.name):  # The VM gets back what others had set, too.
            edits = [edit.model_copy(update={"settings": {}}) for edit in edits]
    check_edits(users, user, edits)
    for edit in [] if user.vms is None else edits:
        if edit.host not in users.declared.vms and like_original(users.inventory, edit) != edit:
            raise Forbidden(f"{edit.host}: the networks of its original have changed meanwhile. Make the copy again.")


def may_change(users: Users, user: User, change: Change) -> bool:
    """Whether to offer a user to apply, revert or discard a change."""
    try:
        check_change(users, user, change)
    except Refused:
        return False
    return True


def check_run(parts: Manager, user: User, verb: Verb, answers: dict[str, Any]) -> None:
    """Refuse a run that isn't the user's to start. The answers are those that the catalogue has checked."""
    users = parts.users
    named = [answers.get(question.name) for question in verb.questions if question.type in {"vm", "vms"}]
    vms = [vm for names in named if names for vm in ([names] if isinstance(names, str) else names)]
    check_role(users, user, verb.role, vms if verb.about == "vm" else [])
    if verb.about == "vm" and any(is_vital(parts, vm) if user.vms is None else _is_part(users, vm) for vm in vms):
        # Whoever gets its disks, or a copy that runs, has the keys of all nodes.
        check_role(users, user, Role.CHANGE, vms)
    if user.vms is not None:
        if verb.whole:
            raise Forbidden("Only users with rights for the whole cluster may do this. You can create a VM instead.")
        points = [answers.get(question.name) for question in verb.questions if question.type == "point"]
        for vm, point in product(vms, points):
            check_point(users, user, vm, point or "")
    others = [question for question in verb.questions if question.type not in HARMLESS and not question.own]
    foreign = [each.title for each in others if answers.get(each.name, each.default) != each.default]
    if user.vms is not None and foreign:
        raise Forbidden(f"Only users with rights for the whole cluster may choose this: {', '.join(foreign)}.")


def check_cancel(parts: Manager, user: User, run: Run) -> None:
    """Refuse to cancel a run that the user could not have started."""
    if run.change and user.vms is not None:
        check_change(parts.users, user, parts.changes.get(run.change))
    else:
        check_run(parts, user, parts.catalogue.verb(run.verb), run.answers)


def may_cancel(parts: Manager, user: User, run: Run) -> bool:
    """Whether to offer a user to cancel a run."""
    try:
        check_cancel(parts, user, run)
    except Refused:
        return False
    return True


def check_power(parts: Manager, user: User, vms: Sequence[str], state: str) -> None:
    """Refuse to start, stop, pause or restart VMs that aren't the user's to operate, or that don't exist."""
    check_role(parts.users, user, Role.OPERATE, vms)
    there = parts.inventory.declared().vms.keys() | {vm.name for vm in parts.cluster.state().vms}
    if unknown := [vm for vm in vms if vm not in there]:
        raise Missing(no_vm(user, unknown[0], there))
    edits = parts.changes.power_edits(vms, state)
    check_edits(parts.users, user, edits)
    edited = {edit.host for edit in edits}
    if others := [vm for vm in vms if vm not in edited]:
        check_run(parts, user, parts.catalogue.verb("power"), {"vms": others, "power": state})


def check_start(parts: Manager, run: Run) -> None:
    """Refuse a run that waited for its turn, if its author has lost the right meanwhile."""
    if run.check and run.author == ITSELF.name:
        return
    if run.change and parts.changes.get(run.change).users:  # It counts already, and may be a viewer's new password.
        return
    user = parts.users.named(run.author)
    if not user:
        raise Forbidden(f"{run.author} is not a user any more, or their login has expired.")
    if run.change:
        check_change(parts.users, user, parts.changes.get(run.change))
    else:
        check_run(parts, user, parts.catalogue.verb(run.verb), run.answers)
