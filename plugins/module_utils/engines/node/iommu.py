# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How to enable a node's IOMMU. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterable

from ...base.resource import Object

INTEL = "GenuineIntel"
INTEL_ON = "intel_iommu=on"
SWITCHED_OFF = ("iommu=off", "intel_iommu=off", "amd_iommu=off")


def needs_option(boot: Object, devices: Iterable[Object]) -> bool:
    """Whether INTEL_ON would help. Debian's kernels use an IOMMU without it, except for Intel's built-in graphics."""
    has_iommu = any(one["iommu_group"] is not None for one in devices)
    return has_iommu and boot["vendor"] == INTEL and INTEL_ON not in boot["options"]


def remedy(boot: Object, devices: Iterable[Object]) -> str:
    """Say why one of a node's `devices` is in no IOMMU group, and what to do."""
    if word := next((word for word in SWITCHED_OFF if word in boot["options"]), None):
        return f"the kernel option {word} disables its IOMMU; remove that, and reboot."
    if needs_option(boot, devices):
        return f"the kernel leaves it out of the IOMMU; set base_kernel_options: [{INTEL_ON}] and base_reboot: allowed."
    name = {INTEL: "VT-d", "AuthenticAMD": "AMD-Vi"}.get(boot["vendor"], "VT-d or AMD-Vi")
    return f"the node has no IOMMU, or it is disabled; enable {name} in the firmware."
