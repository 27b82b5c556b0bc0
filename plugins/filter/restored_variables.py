# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The filter `restored_variables`."""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import Any

# The images of that time: the inventory may have newer ones of the same names, and both can't be right.
OLD = {"vm_from", "vm_images"}
# Two VMs can't share them.
UNIQUE = ("address", "floating", "gateway", "mac")
OWN = ("ansible_host", "vm_pci_devices", "vm_usb_devices")
LOGIN = ("ansible_host", "ansible_user")


def is_harmless(name: str, value: Any) -> bool:
    """Whether a variable only describes a VM. A forged backup could have one that runs commands on the controller."""
    return name.startswith("vm_") or (name in LOGIN and re.fullmatch(r"[\w:][\w.:@-]*", str(value)) is not None)


def restored_variables(variables: dict[str, Any], vm: str, name: str, network: bool = True) -> dict[str, Any]:
    """Return the variables of a VM that is restored from the backup of another one, or of itself.

    A copy with another name gets addresses of its own. Without `network`, it has no interfaces.
    """
    found = {
        key: value
        for key, value in variables.items()
        if value is not None and key not in OLD and is_harmless(key, value)
    }
    if name != vm:
        for variable in OWN:
            found.pop(variable, None)
        if "vm_nics" in found:
            found["vm_nics"] = [
                {key: value for key, value in nic.items() if key not in UNIQUE} for nic in found["vm_nics"]
            ]
    if not network:
        found["vm_nics"] = []
    return found


class FilterModule:
    """Ansible's entry point."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Return the filters by name."""
        return {"restored_variables": restored_variables}
