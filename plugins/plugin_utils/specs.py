# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Loads the description of our variables.

Private to the collection.
"""

from __future__ import annotations

from pathlib import Path

from ansible.parsing.dataloader import DataLoader
from ansible_collections.cairn.hci.plugins.module_utils.ceph import key as ceph_key
from ansible_collections.cairn.hci.plugins.module_utils.ceph import pool as ceph_pool
from ansible_collections.cairn.hci.plugins.plugin_utils.schema import Schema

ROLES = Path(__file__).resolve().parents[2] / "roles"


def schema(loader: DataLoader, role: str = "*") -> Schema:
    """The argument specs of all roles, or of one, and the options of modules that are passed on from variables."""
    found = Schema(loader.load_from_file(str(path)) for path in sorted(ROLES.glob(f"{role}/meta/argument_specs.yml")))
    found.named |= {
        variable: {name: option | {"default": None} for name, option in module.OPTIONS.items() if name != "name"}
        for variable, module in (("ceph_pools", ceph_pool), ("ceph_keys", ceph_key))
    }
    found.named["services_pools"] = found.named["ceph_pools"]
    return found
