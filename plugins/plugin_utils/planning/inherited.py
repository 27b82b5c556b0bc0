# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Inventories and clusters of cairn.hci 0.1: what stays as it was, what is asked, and what gets a warning. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterator

from ...module_utils.engines.osd.capacity import can_replace_nodes
from ..cluster.inventory import Inventory, answers, cluster_exists
from ..cluster.monitors import monitors
from ..cluster.nodes import check_clocks
from ..common.schema import Problems, some
from ..vm.disks import known_images

# Every release but 0.1 writes this file before it sets up Ceph.
MARK = "/etc/apt/apt.conf.d/60cairn"
# Seconds between two clocks above which monitors respond late.
TOLERATED_SKEW = 0.8
ACCEPT = "To accept that, pass -e preflight_new_defaults=true once."


def check(inventory: Inventory, problems: Problems) -> list[str]:
    """Keep what can stay, and add the questions to the problems; return the warnings. Call it before other checks."""
    warnings = [*tolerate_clocks(inventory), *keep_dotted_disks(inventory), *ignored_wipes(inventory)]
    if not is_inherited(inventory):
        return [*warnings, *unconfigured_manager(inventory)]
    if not inventory.cluster("preflight_new_defaults"):
        for question in (*changed_defaults(inventory), *taken_names(inventory)):
            problems.add("", f"cairn.hci 0.1 has set this cluster up. {question} {ACCEPT}")
    return [*warnings, *(f"Unlike in cairn.hci 0.1, {one}" for one in differences(inventory))]


def is_inherited(inventory: Inventory) -> bool:
    """Whether no release after 0.1 has configured a node of this cluster."""
    files = [facts["files"] for facts in answers(inventory) if facts.get("files") and facts["ceph"]["fsid"]]
    adopted = any(facts["ceph"].get("adopting") for facts in answers(inventory))
    return cluster_exists(inventory) and bool(files) and not adopted and not any(MARK in one for one in files)


def is_set(inventory: Inventory, variable: str) -> bool:
    """Whether the inventory sets a variable for a node."""
    return any(variable in node.given for node in inventory.nodes.values())


def changed_defaults(inventory: Inventory) -> Iterator[str]:
    """The defaults that would change how this cluster survives a failure, each with the way to keep the old one."""
    nodes = inventory.nodes.values()
    watched = [node.name for node in nodes if node.ha.get("watchdog_timeout") and node.get("ha_watchdog") == "auto"]
    if watched and not is_set(inventory, "ha_storage_fencing"):
        yield (
            f"With today's default, {some(watched)} would lose the watchdog at the next reboot, and be fenced without "
            "it; to keep it, set ha_storage_fencing: with."
        )
    there = [node.name for node in nodes if node.facts and node.facts["ceph"]["mon_store"]]
    if len(there) == 3 < len(monitors(inventory)) and not is_set(inventory, "ceph_monitors"):
        yield f"It would get five monitors; to keep three, set ceph_monitors: [{', '.join(there)}]."
    sizes = [pool.get("size") or 3 for pool in (inventory.cluster("ceph_pools") or {}).values()]
    if can_replace_nodes(len(nodes), sizes) and not is_set(inventory, "ceph_out_after"):
        yield (
            "Ceph would copy the data of a lost node to the others after ten minutes; to wait longer, also for a lost "
            "disk, set ceph_out_after."
        )


def taken_names(inventory: Inventory) -> Iterator[str]:
    """The names that meant nothing to 0.1, so that they may be the user's own."""
    if inventory.managers:
        yield (
            f"The group manager would give {some(list(inventory.managers))} the manager, and root's access to all "
            "nodes; if the group is for something else, rename it."
        )
    if inventory.cluster("backup_repository"):
        yield "backup_repository would start nightly backups of all VMs; if it is for something else, rename it."


def differences(inventory: Inventory) -> Iterator[str]:
    """What changes without a question, because it restarts nothing, or because the old way was unsafe."""
    yield "unattended upgrades leave out the cluster's packages; run playbooks/rolling_update.yml regularly."
    yield "QEMU's own memory counts for each VM; if the VMs no longer fit, lower libvirt_reserved_memory."
    if any("vm_vnc" not in vm.given for vm in inventory.vms.values()):
        yield "new VMs get a VNC screen on their node's loopback address; to do without, set vm_vnc: false."
    if inventory.cluster("ha_enabled") and not is_set(inventory, "ha_storage_fencing"):
        yield "VMs fail over once Ceph has locked their node out; to wait for its BMC, set ha_storage_fencing: with."


def unconfigured_manager(inventory: Inventory) -> Iterator[str]:
    """Warn before a host becomes the manager only because of its group."""
    found = answers(inventory)
    # The manager checks a push without asking the nodes.
    if not found or any((facts.get("ssh") or {}).get("manager_keys") for facts in found):
        return
    # Whoever decides on the exporters means our manager.
    if is_set(inventory, "monitoring_exporters"):
        return
    for name, host in inventory.managers.items():
        if not any(variable.startswith("manager_") for variable in host.given):
            yield (
                f"{name} is in the group manager, so it gets the manager, and root's access to all nodes; if the group "
                "is for something else, rename it."
            )


def tolerate_clocks(inventory: Inventory) -> Iterator[str]:
    """Only warn of clocks that exceed the default limit, as long as the monitors work with them."""
    if is_set(inventory, "preflight_max_clock_skew"):
        return
    strict, tolerant = Problems(), Problems()
    limit = inventory.cluster("preflight_max_clock_skew")
    check_clocks(inventory, strict)
    allow_skew(inventory, TOLERATED_SKEW)
    check_clocks(inventory, tolerant)
    if tolerant or not strict:
        allow_skew(inventory, limit)
    else:
        yield from strict.sentences()


def allow_skew(inventory: Inventory, seconds: float) -> None:
    """Set the limit of this run."""
    for node in inventory.nodes.values():
        node.vars["preflight_max_clock_skew"] = seconds


def keep_dotted_disks(inventory: Inventory) -> Iterator[str]:
    """Allow a dot in the name of a disk that exists, unless its image could be taken for that of another VM.

    Mirroring finds the disks of a VM by their names, so it allows none.
    """
    if inventory.cluster("mirror_sites"):
        return
    images = {path.partition("/")[2] for path in known_images(inventory)}
    for name, vm in inventory.vms.items():
        for disk in vm.get("vm_disks") or []:
            image = f"{name}.{disk.get('name')}"
            if "." not in str(disk.get("name")) or image not in images:
                continue
            parts = image.split(".")
            if inventory.vms.keys() & {".".join(parts[:count]) for count in range(1, len(parts))} == {name}:
                inventory.dotted_disks.add(image)
                yield (
                    f"{name}: the name of the disk {disk['name']} has a dot, so the VM can't be renamed or mirrored, "
                    "and reports leave the disk out; stop the VM, run 'rbd rename', and change vm_disks to match."
                )


def ignored_wipes(inventory: Inventory) -> Iterator[str]:
    """Warn of consent that names no content, and so erases nothing."""
    words = [word for node in inventory.nodes.values() for word in node.get("ceph_osd_wipe") or [] if "@" not in word]
    if words:
        yield f"ceph_osd_wipe: {some(sorted(set(words)))} is ignored, because it names no content; remove it."
