# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that this node can use, and be fenced from, pools of an external Ceph, and claim them.

It needs no file on the node, so that settings can be tested before they replace working ones.
"""

from __future__ import annotations

from ...base.module import managing
from ...engines.ceph.external import ExternalPool

COMMON = {
    "fsid": {"type": "str", "required": True},
    "monitors": {"type": "list", "elements": "str", "required": True},
    "keyring": {"type": "str", "required": True, "no_log": True},
    "client": {"type": "str", "default": "client.cairn"},
    "guest_client": {"type": "str", "default": "client.cairn-guests"},
    # On the storage network: of this node, and of all nodes.
    "address": {"type": "str", "required": True},
    "addresses": {"type": "list", "elements": "str", "required": True},
    # The address of a node of a lost cluster whose pools are taken over.
    "replaces": {"type": "str"},
    "new_cluster": {"type": "bool", "default": False},
    # Log in with other keys than those on the node.
    "new_keys": {"type": "bool", "default": False},
    "timeout": {"type": "int", "default": 30},
}
ENTRY = managing(ExternalPool, {"name": {"type": "str", "required": True}}, COMMON)
