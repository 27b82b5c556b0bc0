# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Add Microsoft's certificates of 2023 to the UEFI variables of VMs.

An image that a VM has open, or that has no keys, is left alone with a warning.
"""

from __future__ import annotations

from ...base.module import managing
from ...cluster.volumes.secure_boot import SecureBootCertificates
from ...engines.ceph.connection import CONNECTION

OPTIONS = {"name": {"type": "str", "required": True}, "pool": {"type": "str", "default": "vms"}}
# With needs_library, check mode fails, too, on a node without python3-virt-firmware.
COMMON = CONNECTION | {"needs_library": {"type": "bool", "default": False}}
ENTRY = managing(SecureBootCertificates, OPTIONS, COMMON)
