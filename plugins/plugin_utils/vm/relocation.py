# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""VMs that move from or to another cluster: no run creates, starts or removes them behind the move's back. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Container

from ...module_utils.base.resource import Object
from ...module_utils.cluster.operations.custody import Stage
from ..cluster.inventory import Inventory, answers
from ..common.schema import Problems

AGAIN = "repeat the command that moves it"


def recorded(inventory: Inventory) -> dict[str, Object]:
    """Return the stage and the nodes of each VM that is on its way here, or has been given away."""
    return next(filter(None, (facts.get("vm_relocations") for facts in answers(inventory))), {})


def complete(inventory: Inventory, receiving: Container[str], problems: Problems) -> None:
    """Plan such VMs as what they are here, whatever the inventory says. Those that this run is `receiving` are new."""
    for name, move in recorded(inventory).items():
        if (vm := inventory.vms.get(name)) is None or name in receiving:
            continue
        if move["stage"] == Stage.LEFT and vm.get("vm_state") == "present":
            problems.warn(name, f"it has moved to the cluster of {move['target']}; remove it from this inventory.")
            vm.vars = vm.vars | {"vm_state": "absent", "vm_delete_disks": False}
        elif move["stage"] == Stage.GIVEN:
            problems.warn(name, f"it was given to the cluster of {move['target']}, and stays off; {AGAIN}.")
            vm.vars = vm.vars | {"vm_power": "stopped"}
            inventory.away[name] = f"the cluster of {move['target']}"
        elif move["stage"] != Stage.LEFT:
            inventory.arriving[name] = f"it is arriving from the cluster of {move['origin']}; wait, or {AGAIN}"


def undeclared(inventory: Inventory) -> list[str]:
    """Return the VMs that have left both the cluster and its inventory, so that their names are free again."""
    left = {name for name, move in recorded(inventory).items() if move["stage"] == Stage.LEFT}
    return sorted(left - inventory.vms.keys() - inventory.others.keys())
