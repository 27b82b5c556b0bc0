# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Kernel options of the nodes: which are missing, and whether a node may be rebooted for them. Pure.

Private to the collection.
"""

from __future__ import annotations

import re

from ...module_utils.base.problem import mistake
from ...module_utils.base.resource import Object
from ...module_utils.engines.node.iommu import INTEL_ON, needs_option, remedy
from ..common.schema import Problems, some
from .inventory import Inventory, Machine
from .plan_types import KernelPlan
from .store import store_of

# A single word both for the kernel and for the shell syntax of GRUB's defaults.
WORD = re.compile(r"[A-Za-z0-9_.,:=/@+%-]+")


def why_not_rebooted(facts: Object) -> str | None:
    """Why the run must not reboot a node."""
    active = [domain["name"] for domain in facts["domains"] if domain["active"]]
    if active:
        return f"it runs {some(active)}"
    if store_of(facts).running or facts["ceph"]["osds"] or facts["ha"].get("running") or facts["ha"].get("remote"):
        return "it is part of a running cluster"
    return None


def plan(node: Machine) -> KernelPlan:
    """The required kernel options, those missing now, and whether the node is rebooted for them.

    `stale`: the next boot would not have them either. `sentence`: what the administrator has to do.
    """
    options, facts = node.get("base_kernel_options") or [], node.facts or {}
    boot = facts["boot"]
    missing = [] if facts["container"] else [word for word in options if word not in boot["options"]]
    reason = why_not_rebooted(facts)
    reboot = bool(missing) and node.get("base_reboot") == "allowed" and reason is None
    remedy = "set base_reboot: allowed, or reboot it yourself."
    if reason:
        remedy = f"{reason}, so use playbooks/rolling_reboot.yml."
    needed = f"{node.name} must be rebooted for {' '.join(missing)}; {remedy}" if missing and not reboot else None
    return {
        "options": [] if facts["container"] else options,
        "missing": missing,
        "stale": bool(missing) and any(word not in boot["next_options"] for word in missing),
        "reboot": reboot,
        "sentence": needed,
    }


def no_iommu(node: Machine) -> str | None:
    """The remedy for a node that needs an IOMMU but has none; None if this run reboots it for that."""
    boot, devices, made = (node.facts or {})["boot"], (node.facts or {})["pci_devices"], plan(node)
    if needs_option(boot, devices) and INTEL_ON in made["missing"]:
        if made["reboot"]:
            return None
        reason = why_not_rebooted(node.facts or {})
        away = f"{reason}, so remove the device from the inventory, run site.yml, then playbooks/rolling_reboot.yml."
        return f"{node.name} must be rebooted for {INTEL_ON}; {away if reason else 'set base_reboot: allowed.'}"
    return remedy(boot, devices)


def check(inventory: Inventory, problems: Problems) -> None:
    """Check that the options are valid, and that a node that lacks some boots with GRUB."""
    for node in inventory.nodes.values():
        options, wrong = node.get("base_kernel_options") or [], False
        for number, word in enumerate(options):
            if not WORD.fullmatch(word):
                wrong = True
                problems.add(
                    node.name,
                    mistake(
                        "base_kernel_options",
                        f"base_kernel_options[{number}] is {word!r}, which is not a single kernel option; write each "
                        "option as a separate list entry.",
                    ),
                )
        if wrong or not node.facts:
            continue
        missing = plan(node)["missing"]
        if missing and not node.facts["boot"]["grub"]:
            problems.add(
                node.name,
                mistake(
                    "base_kernel_options",
                    f"base_kernel_options: the node has no GRUB, so {' '.join(missing)} can't be set; install grub-pc "
                    "or grub-efi-amd64, or configure its own boot loader.",
                ),
            )
