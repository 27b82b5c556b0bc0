# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The names of VMs in DNS. Pure.

Private to the collection.
"""

from __future__ import annotations


def label(name: str, domain: str) -> str:
    """A host's name within a domain."""
    return name.lower().removesuffix(f".{domain}")


def vm_names(vm: str, domain: str) -> list[str]:
    """The names by which other VMs find a VM, the complete one last."""
    short = label(vm, domain)
    return [short, f"{short}.{domain}"]
