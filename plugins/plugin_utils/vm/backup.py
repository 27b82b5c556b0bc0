# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the programs on the nodes need to know about the VMs for snapshots and backups. Pure.

Private to the collection.
"""

from __future__ import annotations

import re
from typing import Any

from ...module_utils.base.hours import is_daily
from ...module_utils.base.problem import mistake
from ...module_utils.base.resource import Object
from ..capacity.reserve import restic_reserve
from ..cluster import flavours
from ..cluster.inventory import Inventory, Machine
from ..cluster.plan_types import BackupPlan
from ..common.schema import Problems
from .cloud_init import PRIVATE

REPOSITORY = re.compile(r"/.+|sftp:(//)?[^:/]+(:\d+)?[:/].+|rest:https?://.+|s3:[^/]*(//)?[^/]+/.+|nfs:[^/]+:/.*")
KINDS = "sftp:user@host:/path, rest:https://host:8000/path/, s3:https://host/bucket/path, nfs:host:/path, or a folder"
# A VM is recorded with the size that it has. Where it is restored, its flavour may be another, or missing.
# The images are the cluster's, and their paths differ between controllers.
LEFT_OUT = {*PRIVATE, "vm_images", flavours.CHOICE, flavours.ALL}


def check(inventory: Inventory, problems: Problems) -> None:
    """Check the variables of the role backup."""
    repository, password = (inventory.cluster(f"backup_{name}") for name in ("repository", "password"))
    if repository and not REPOSITORY.fullmatch(repository):
        problems.add(
            "", mistake("backup_repository", f"backup_repository: {repository!r} is not a repository; write {KINDS}.")
        )
    if repository and not password:
        problems.add(
            "",
            mistake(
                "backup_repository",
                "backup_repository needs backup_password, with which restic encrypts the backups; set it.",
            ),
        )
    if password and not repository:
        problems.add(
            "",
            mistake(
                "backup_password",
                "backup_password is set, but backup_repository is not; set it, or remove the password.",
            ),
        )
    if inventory.nodes and not is_daily(str(inventory.cluster("backup_window") or "")):
        problems.add("", mistake("backup_window", "backup_window is not a time span; write it like this: 22:00-06:00."))
    for node in inventory.nodes.values():
        if (cache := node.get("backup_cache")) and not cache.startswith("/"):
            problems.add(
                node.name,
                mistake("backup_cache", f"backup_cache: {cache!r} is not a folder; write its whole path, from / on."),
            )
    for vm in inventory.ordinary_vms():
        if repository and not any((vm.get("vm_backup_keep") or {}).values()):
            problems.add(
                vm.name,
                mistake(
                    "vm_backup_keep",
                    "vm_backup_keep would keep nothing; set at least one of its options, such as daily.",
                ),
            )


def plan(inventory: Inventory) -> BackupPlan | None:
    """Return the settings of each VM; None if the nodes need no program for them."""
    if not inventory.cluster("backup_repository") and not any(rules(vm) for vm in inventory.ordinary_vms()):
        return None
    return {"vms": {vm.name: vm_settings(vm) for vm in inventory.ordinary_vms()}, "memory": restic_memory(inventory)}


def restic_memory(inventory: Inventory) -> int:
    """Return the bytes that each node keeps for restic."""
    return restic_reserve(inventory.cluster, (vm.vars for vm in inventory.ordinary_vms()))


def rules(vm: Machine) -> Object:
    """Return how many snapshots of a VM to keep by each rule."""
    found: Object = bare(vm.get("vm_snapshots") or {})
    return found


def vm_settings(vm: Machine) -> Object:
    """Return what the programs need to know about a VM. `inventory` is its part of the inventory, without secrets."""
    return {
        "snapshots": rules(vm),
        "backup": vm.get("vm_backup"),
        "test": vm.get("vm_backup_test"),
        "keep": bare(vm.get("vm_backup_keep")),
        "inventory": {
            "ansible_host": vm.reached,
            # A copy is a new machine to cloud-init, which creates this user.
            **({"ansible_user": vm.user} if vm.user else {}),
            **{name: bare(vm.get(name)) for name in sorted(vm.given - LEFT_OUT) if name.startswith("vm_")},
        },
    }


def bare(value: Any) -> Any:
    """Return a value without the options that are not set."""
    if isinstance(value, dict):
        return {key: bare(inner) for key, inner in value.items() if inner is not None}
    return [bare(inner) for inner in value] if isinstance(value, list) else value
