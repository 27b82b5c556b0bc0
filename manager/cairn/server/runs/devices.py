"""The calls of the role vm that few VMs need: certificates for Secure Boot, and PCI devices."""

from __future__ import annotations

from collections.abc import Collection

from ansible_collections.cairn.hci.plugins.module_utils.base.resource import NotInstalled, Object
from ansible_collections.cairn.hci.plugins.plugin_utils.cluster.inventory import Inventory
from ansible_collections.cairn.hci.plugins.plugin_utils.cluster.plan_types import Plan
from ansible_collections.cairn.hci.plugins.plugin_utils.runs import library
from ansible_collections.cairn.hci.plugins.plugin_utils.vm.steps import owner

from cairn.server.runs.shortcut import Scope
from cairn.server.runs.task import Task, Uncertain, codes_of

# Two more stages, beside those in plugin_utils/vm/steps.py.
CERTIFICATES = "certificates"
PCI = "pci"


def certifying(plan: Plan, vms: Collection[str]) -> dict[str, list[Object]]:
    """Return the node that adds certificates to the UEFI variables of some VMs, with those images."""
    if (secure := plan["secure_boot"]) is None:
        return {}
    images = [one for one in secure["images"] if owner(one["name"], plan["vms"]) in vms]
    return {secure["node"] or plan["speaker"]: images} if images else {}


def certificates(plan: Plan, images: list[Object], **options: object) -> Object:
    """Return the step that adds them. Any node has the key of the guests."""
    ceph = plan["ceph"]
    client = ceph["external"]["guests"] if ceph and "external" in ceph else "client.libvirt"
    return library.step("secure_boot_certificates", {"images": images, "client": client, **options})


def check_certificates(task: Task, plan: Plan, scope: Scope) -> None:
    """Name the VMs that can't get the certificates. Raise Uncertain if their package has to be installed first."""
    for node, images in certifying(plan, scope.vms).items():
        _node, result = task.call([node], [certificates(plan, images, needs_library=True)], check=True)
        if NotInstalled.code in codes_of(result):
            raise Uncertain("a node needs the package with the certificates")
    for note in plan["secure_boot"]["notes"] if plan["secure_boot"] else ():
        if note.split()[0] in scope.vms:
            task.tell("verbose", note)


def reserving(inventory: Inventory, scope: Scope) -> set[str]:
    """Return the nodes that keep PCI devices for the VMs of a change."""
    vms = [] if scope.self_contained else [vm for vm in scope.vms if inventory.vm_devices.get(vm)]
    return {inventory.vms[vm].get("vm_node") for vm in vms}


def steps_of(inventory: Inventory, plan: Plan, scope: Scope, timeout: int) -> dict[str, dict[str, list[Object]]]:
    """Return the steps of both stages, by node."""
    kept = {node: plan["nodes"][node]["pci_devices"] for node in sorted(reserving(inventory, scope))}
    certified = certifying(plan, scope.vms)
    return {
        CERTIFICATES: {node: [certificates(plan, images, timeout=timeout)] for node, images in certified.items()},
        PCI: {node: [library.step("pci_device", {"devices": own})] for node, own in kept.items() if own},
    }
