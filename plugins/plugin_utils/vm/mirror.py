# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""VMs that are mirrored to a second cluster, and those that belong to it now. Pure.

Private to the collection.
"""

from __future__ import annotations

from ...module_utils.base.problem import mistake
from ...module_utils.base.resource import Object, ResourceError, given
from ...module_utils.cluster.sites.record import from_facts, reason_to_stay_off
from ..cluster.addresses import storage_interface
from ..cluster.inventory import Inventory, Machine
from ..cluster.plan_types import MirrorPlan, MirrorSites
from ..common.schema import Problems, some
from ..ha.plan import protected
from .backup import vm_settings
from .options import login_keys

LEAST_SECRET = 16


def find_sites(inventory: Inventory) -> MirrorSites | None:
    """Return which of mirror_sites this cluster is, and the other one; None without them. Raise ResourceError."""
    sites, secret = inventory.cluster("mirror_sites") or {}, inventory.cluster("mirror_secret")
    if not sites:
        return None
    if len(sites) != 2 or not all(isinstance(one, list) and one for one in sites.values()):
        raise ResourceError(
            mistake("mirror_sites", "mirror_sites needs two clusters, each with the addresses of its monitors.")
        )
    if len(secret or "") < LEAST_SECRET:
        raise ResourceError(
            mistake(
                "mirror_secret",
                f"mirror_secret needs at least {LEAST_SECRET} characters; set the same in both inventories, for "
                "example what 'openssl rand -hex 16' prints.",
            )
        )
    own = {str(storage_interface(node).ip) for node in inventory.nodes.values()}
    ours = [name for name, monitors in sites.items() if own & set(map(str, monitors))]
    if len(ours) != 1:
        raise ResourceError(
            mistake(
                "mirror_sites",
                f"mirror_sites: exactly one of {' and '.join(sites)} must have addresses of this cluster, which are "
                f"{some(sorted(own))}; correct it.",
            )
        )
    peer = next(name for name in sites if name != ours[0])
    return {"site": ours[0], "peer": peer, "monitors": list(map(str, sites[peer]))}


def complete_mirror(inventory: Inventory, problems: Problems) -> None:
    """Find the VMs that belong to the other cluster, and plan them as switched off."""
    try:
        inventory.mirror = find_sites(inventory)
    except ResourceError as error:
        problems.add("", error.sentence)
        return
    for vm in inventory.ordinary_vms():
        if vm.get("vm_mirror") and not inventory.store.home.mirroring:
            problems.add(vm.name, mistake("vm_mirror", "vm_mirror needs Ceph, and this cluster has none; remove it."))
        elif vm.get("vm_mirror") and inventory.mirror is None:
            problems.add(
                vm.name, mistake("vm_mirror", "vm_mirror needs a second cluster; set mirror_sites and mirror_secret.")
            )
        elif vm.get("vm_mirror") and not protected(vm, inventory):
            problems.add(
                vm.name,
                mistake(
                    "vm_mirror",
                    "vm_mirror needs a highly available VM, whose start asks the other cluster first; remove vm_node, "
                    "vm_ha: false or ha_enabled: false.",
                ),
            )
    if inventory.mirror is not None and not problems:
        find_away(inventory, inventory.mirror, problems)


def find_away(inventory: Inventory, mirror: MirrorSites, problems: Problems) -> None:
    """Compare the disks of both clusters, as the nodes have seen them."""
    seen = [node.facts["mirror"] for node in inventory.nodes.values() if node.facts and node.facts.get("mirror")]
    here = next((from_facts(one["here"]) for one in seen if one["here"] is not None), {})
    answers = [one["there"].get(mirror["peer"]) for one in seen]
    there = next((from_facts(one) for one in answers if one is not None), None)
    owners = {disk.site for disks in here.values() for disk in disks if not disk.copy}
    for name in sorted(owners - {"", mirror["site"], mirror["peer"]}):
        problems.add(
            "",
            mistake(
                "mirror_sites", f"mirror_sites: disks here belong to {name}, and their VMs would stop; keep that name."
            ),
        )
    for vm in inventory.ordinary_vms():
        disks = here.get(vm.name, [])
        if there is None and vm.get("vm_mirror") and not disks:
            problems.add(
                vm.name,
                f"{mirror['peer']} does not answer, so this VM may be running there, and can't be created here; try "
                "again when it answers, or set vm_mirror: false until then.",
            )
        elif reason_to_stay_off(vm.name, mirror["site"], mirror["peer"], disks, (there or {}).get(vm.name, [])):
            inventory.away[vm.name] = mirror["peer"]
            vm.vars["vm_power"] = "stopped"


def plan(inventory: Inventory) -> MirrorPlan | None:
    """Return both clusters, and the VMs to mirror with their part of the inventory; None without a second cluster."""
    if inventory.mirror is None:
        return None
    vms = inventory.ordinary_vms()
    return {
        **inventory.mirror,
        # Those of the other cluster have brought theirs.
        "vms": {
            vm.name: None if vm.name in inventory.away else declaration(vm, inventory)
            for vm in vms
            if vm.get("vm_mirror")
        },
        "not_mirrored": [vm.name for vm in vms if not vm.get("vm_mirror")],
    }


def declaration(vm: Machine, inventory: Inventory) -> Object:
    """Return what the other inventory needs to declare a VM; its disks exist, so it needs no image."""
    found: Object = vm_settings(vm)["inventory"]
    return found | given(ansible_user=vm.user, vm_ssh_keys=login_keys(vm, inventory), vm_mirror=True)
