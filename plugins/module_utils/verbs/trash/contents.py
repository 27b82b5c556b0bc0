# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whose volumes those in a pool and in its trash are.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

from ...engines.pools.capabilities import STORED, Capabilities
from ...engines.pools.names import HELD

# Begins the names of the images from which disks are cloned, and of CDs: base.debian-13.5f3a9c01.
BASE = "base."


def vm_of(name: str) -> str:
    """Return the VM that an image is named after: web1 for web1.disk0. Empty for a base image."""
    owner, _dot, last = name.removesuffix(HELD).rpartition(".")
    is_version = len(last) == 8 and set(last) <= set("0123456789abcdef")
    return "" if owner.startswith(BASE) and is_version else owner


def is_image_file(can: Capabilities, name: str) -> bool:
    """Whether a name in a pool stands for the files that the nodes of a cluster without Ceph have of a base image."""
    return can is STORED and name.startswith(BASE) and not vm_of(name)
