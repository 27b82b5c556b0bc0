# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Mount NFS shares as pools. Nothing on a share is ever deleted."""

from __future__ import annotations

from ...base.module import managing
from ...engines.pools.nfs.setup import NfsPools

OPTIONS = {
    "name": {"type": "str", "required": True},
    "kind": {"type": "str", "choices": ["nfs"]},
    "server": {"type": "str"},
    "path": {"type": "str"},
    "options": {"type": "list", "elements": "str"},
    "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
}
COMMON = {
    "cluster": {"type": "str", "required": True},
    # Write .cairn-pool into an empty share that is new to this node. One node must.
    "claim": {"type": "bool", "default": True},
    # Unmount all other pools on NFS.
    "exclusive": {"type": "bool", "default": False},
}
ENTRY = managing(NfsPools, OPTIONS, COMMON)
