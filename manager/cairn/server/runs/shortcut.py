"""What the server tells a task that calls the nodes itself; see `direct.py`."""

from __future__ import annotations

import json
from collections.abc import Collection, Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple

from ansible_collections.cairn.hci.plugins.module_utils.verbs.table import VERBS
from pydantic import BaseModel

from cairn.server.inventory.outline import Excerpt
from cairn.server.runs.foreseen import POWERING, Foreseen
from cairn.server.settings import Settings

if TYPE_CHECKING:
    from cairn.server.inventory import Declared

# The verbs that are calls; see `verbs.py`.
CALLS = {"backup", *VERBS}
# The variables on which no rule, port or address of a network depends, and no certificate or PCI device.
SELF_CONTAINED = {
    *("vm_memory", "vm_memory_max", "vm_vcpus", "vm_vcpus_max", "vm_flavour", "vm_disks", "vm_cdroms", "vm_cpu_model"),
    *("vm_clock", "vm_console_log", "vm_guest_agent", "vm_hyperv", "vm_rng", "vm_vnc", "vm_watchdog"),
    *("vm_priority", "vm_prefer", "vm_apart", "vm_apart_by", "vm_together", "vm_affinity_strict", "vm_start_after"),
    *("vm_guest_shutdown", "vm_shutdown_timeout", "vm_restart", "vm_wait", "vm_delete_disks", "vm_reuse_disks"),
    *("vm_user", "vm_ssh_keys", "vm_user_data", "vm_snapshots", "vm_backup", "vm_backup_keep", "vm_backup_test"),
    *("vm_tags", "vm_notes", "vm_protected", "vm_balance"),
}
IMAGES = "vm_images"
RESTORING = "Restore the disks from the trash"  # the title of a step
# Instead of a playbook, which would make empty disks.
NOT_RESTORED = "The disks can't be taken out of the trash now; apply this again, or restore them on the page Storage."
# Tasks that give out addresses from pools take turns.
ADDRESSES = "/addresses"
# So do those that choose pairs. Each would count on the same room, until the other has made its disks.
PAIRS = "/pairs"


class Edited(NamedTuple):
    """What a change of VMs or of their networks was made from, and which variables it sets."""

    base: str
    variables: list[str]
    # The images that come back from the trash first, each with `pool`, `name` and `id`.
    restored: Sequence[dict[str, str]] = ()
    # If it changes nothing but labels: the VMs whose records get these.
    labelled: list[str] | None = None
    # Only for a change of isolated networks or security groups: the VMs that it edits, or whose settings follow.
    following: Sequence[str] | None = None
    # The inventory has networks or rules of other changes, which have failed or were pushed.
    leftovers: bool = False


class Reach(NamedTuple):
    """What the playbook of a change may do to VMs."""

    vms: list[str] | None  # that it may change; None for all
    powered: list[str]  # that it may start or stop
    aside: bool = False  # it changes networks or users, so a restore need not wait for it

    def variables(self) -> dict[str, Any]:
        """Return it for the playbook."""
        return {"_powered_vms": self.powered} | ({} if self.vms is None else {"_only_vms": self.vms})

    def has(self, vms: Collection[str] | None) -> bool:
        """Whether it may change one of some VMs. None stands for all."""
        if self.vms is None or vms is None:
            return self.vms != [] and (vms is None or bool(vms))
        return not set(self.vms).isdisjoint(vms)


class Scope(BaseModel):
    """What a change of the inventory is about."""

    vms: list[str]
    new: list[str]  # those of them that the inventory didn't have
    related: list[str]  # the VMs that have shared a constraint with them until now
    powered: list[str]  # those of `vms` that get the inventory's power
    images: list[str]  # that it adds or changes
    self_contained: bool  # it only sets such variables, of VMs that the inventory had
    ruled: bool  # one of the VMs is in an isolated network or has security groups, now or until now
    restored: list[dict[str, str]]
    only_labels: bool = False  # it needs no plan, and nothing follows from it
    networks: bool = False  # it changes isolated networks or security groups themselves

    @property
    def writes_rules(self) -> bool:
        """Whether it writes the ports and rules of all VMs, for which it needs the whole inventory."""
        return self.ruled and not self.self_contained


class Shortcut(BaseModel):
    """What a task needs."""

    folder: Path
    verb: str
    answers: dict[str, Any]
    author: str
    check: bool
    commit: str
    as_of: float  # when it was wanted
    nodes: list[str]
    logins: dict[str, list[str]]  # the ssh command for each node that answers; the best one to ask comes first
    resting: list[str]  # the nodes that are out of service
    storage_vms: list[str]
    shutdown_timeout: int
    local_pools: list[str] = []
    with_own_pools: list[str] = []  # the nodes that have volumes which not all nodes reach
    # Only for a change of the inventory.
    scope: Scope | None = None
    sources: Excerpt | list[str] = []
    before: Excerpt | list[str] = []  # the inventory without the change; only for a check, or if disks move
    labels: list[dict[str, Any]] = []  # the options of the step vm_labels, if that is all
    foreseen: Foreseen | None = None
    facts: Path = Path()  # where the nodes' last answers are kept
    changed_at: float = 0  # when a playbook has last changed nodes
    alone: bool = False  # it has waited for the runs that change nodes
    upkeep: bool = False  # whether the cluster's lock is that of a run that changes no VM


def lasting(settings: Settings, login: Sequence[str]) -> list[str]:
    """Return an ssh command whose connection doesn't end with the server. The first value of an option counts."""
    options = (
        "ControlMaster=auto",
        "ControlPersist=10m",
        f"ControlPath={settings.home}/ssh-%C",
        "ServerAliveInterval=5",
    )
    return [login[0], *(f"-o{option}" for option in options), *login[1:]]


def nics_of(declared: Declared, vm: str) -> list[dict[str, Any]]:
    """Return the interfaces of a VM, each with its network. One that names none may be in any."""
    nics = declared.vms[vm].get("vm_nics") or [] if vm in declared.vms else []
    return [
        nic | {"network": name}
        for nic in nics
        for name in ([nic["network"]] if nic.get("network") else declared.networks)
    ]


def is_ruled(declared: Declared, vm: str) -> bool:
    """Whether the nodes have rules or ports for a VM."""
    groups = [node.get("network_security_groups") for node in declared.nodes.values()][:1]
    isolated = {name for name, network in declared.networks.items() if network["isolated"]}
    nics = nics_of(declared, vm)
    return any(nic.get("groups") or nic["network"] in isolated for nic in nics) or f'"{vm}"' in json.dumps(groups)


def is_plain_restore(verb: str, answers: Mapping[str, Any], declared: Declared) -> bool:
    """Whether a run restores a VM that needs no new rules on the nodes. Of a removed VM, only the backup knows."""
    if verb != "restore":
        return verb == "restore_over"
    alike = [answers["vm"]] if answers["vm"] in declared.vms else declared.vms
    return answers.get("connected") is False or not any(is_ruled(declared, vm) for vm in alike)


def related(declared: Declared, vms: Collection[str]) -> list[str]:
    """Return the VMs that share a label with these, or start after them."""

    def labels(name: str) -> set[tuple[str, str]]:
        values = declared.vms[name]
        return {(kind, one) for kind in ("vm_apart", "vm_together", "vm_start_after") for one in values.get(kind) or ()}

    own = {label for name in vms if name in declared.vms for label in labels(name) if label[0] != "vm_start_after"}
    own |= {("vm_start_after", name) for name in vms}
    return [name for name in declared.vms if name not in vms and labels(name) & own]


def scope_of(about: Sequence[str], edited: Edited, before: Declared, after: Declared) -> Scope | None:
    """Return what a change is about; None if it is more than some VMs, images, or the guests' networks."""
    if edited.labelled is not None:
        nothing: dict[str, Any] = {name: [] for name in ("new", "related", "powered", "images", "restored")}
        return Scope(vms=edited.labelled, self_contained=True, ruled=False, only_labels=True, **nothing)
    networks, named = edited.following is not None, about
    about = [name for name in named if name in before.groups or name not in after.groups]
    about = about if edited.following is None else edited.following
    vms = [name for name in about if name in before.vms or name in after.vms]
    only_images = set(edited.variables) == {IMAGES} and not vms
    if (len(vms) < len(about) or not about) and not (only_images or networks):
        return None
    own = {*after.groups.get("manager", []), *after.groups.get("storage_vms", [])}
    if not ({"vm_ssh_keys", "vm_nics"}.isdisjoint(edited.variables) or own.isdisjoint(vms)):
        return None  # Only a whole run logs in to them, and tells the firewall their interfaces.
    if networks and not own.isdisjoint(vms):
        return None
    new = [name for name in vms if name not in before.vms]
    found = Scope(
        vms=vms,
        new=new,
        related=related(before, vms),
        powered=[name for name in vms if name in named] if POWERING.intersection(edited.variables) else new,
        images=[name for name, image in after.images.items() if before.images.get(name) != image],
        self_contained=not new and bool(edited.variables) and SELF_CONTAINED.issuperset(edited.variables),
        ruled=networks or any(is_ruled(declared, name) for declared in (before, after) for name in vms),
        restored=list(edited.restored),
        networks=networks,
    )
    return None if found.writes_rules and edited.leftovers else found


def shared_things(scope: Scope, after: Declared) -> tuple[frozenset[str], frozenset[str]]:
    """Return what a change makes beside its VMs, and what it needs to be finished."""
    if scope.only_labels:
        return frozenset(), frozenset()
    nics = [] if scope.self_contained else [nic for vm in scope.vms for nic in nics_of(after, vm)]
    pools = {ADDRESSES} if any(map(after.pool_of, nics)) else set()
    pools |= {PAIRS} if any(map(after.has_pair, scope.new)) else set()
    values = [after.vms[name] for name in scope.vms if name in after.vms]
    used = {name for vm in values for name in (vm.get("vm_image"), *(vm.get("vm_cdroms") or ()))}
    used |= {disk.get("image") for vm in values for disk in vm.get("vm_disks") or ()}
    makes = frozenset(f"/images/{name}" for name in scope.images) | pools
    return makes, makes | {f"/images/{name}" for name in used if name}
