# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Who may log in to the manager and the storage VMs, both of which lead to all nodes. Pure.

Private to the collection.
"""

from __future__ import annotations

from ...module_utils.base.resource import Object
from ...module_utils.engines.node.logins import key_of, keys_of
from ..cluster.inventory import Inventory, answers
from .cloud_init import login_user


def plan(inventory: Inventory) -> dict[str, Object]:
    """The options of vm_logins for each of them.

    The default of vm_ssh_keys depends on who runs Ansible, so the keys that all nodes have take its place.
    """
    lists = [node.get("base_ssh_keys") or [] for node in inventory.nodes.values()]
    common = [line for line in lists[0] if all(line in others for others in lists)]
    declared = keys_of(line for lines in lists for line in lines)
    had = {line for facts in answers(inventory) for line in facts.get("ssh", {}).get("declared_keys", [])}
    former = sorted(line for line in had if key_of(line) not in declared)
    # A manager outside the cluster is somebody's own machine. It gets no keys, but loses those that leave.
    machines = {name: {"user": "root", "declared": [], "former": former} for name in inventory.managers}
    return machines | {
        vm.name: {
            "user": login_user(vm),
            "declared": [line.strip() for line in (common if vm.get("vm_ssh_keys") is None else vm.get("vm_ssh_keys"))],
            "former": former,
        }
        for vm in inventory.present()
        if vm.name in inventory.managers or vm.name in inventory.storage_vms
    }
