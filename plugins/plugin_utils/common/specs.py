# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Loads the description of our variables.

Private to the collection.
"""

from __future__ import annotations

from functools import cache
from pathlib import Path

import yaml
from ansible.parsing.dataloader import DataLoader

from ...module_utils.base.resource import Object
from ...module_utils.engines.ceph import key as ceph_key
from ...module_utils.engines.ceph import pool as ceph_pool
from .schema import DEFAULT_POOL, POOLS, Schema

ROLES = Path(__file__).resolve().parents[3] / "roles"
SPECS = "meta/argument_specs.yml"
# The variables that are not named after their role.
ROLE_OF = {POOLS: "pools", DEFAULT_POOL: "pools"}


def _complete(found: Schema) -> Schema:
    """Add the options of modules that are passed on from variables."""
    found.named |= {
        variable: {name: option | {"default": None} for name, option in module.OPTIONS.items() if name != "name"}
        for variable, module in (("ceph_pools", ceph_pool), ("ceph_keys", ceph_key))
    }
    found.named["services_pools"] = found.named["ceph_pools"]
    return found


def schema(loader: DataLoader) -> Schema:
    """The variables of all roles."""
    paths = sorted(ROLES.glob(f"*/{SPECS}"))
    return _complete(Schema(parsed(loader.get_text_file_contents(str(path))) for path in paths))


@cache
def parsed(text: str) -> Object:
    """A file of a role. Ansible's own parser is several times slower, because it notes the place of each value."""
    found: Object = yaml.load(str(text), getattr(yaml, "CSafeLoader", yaml.SafeLoader))
    return found


def schema_of(variable: str) -> Schema:
    """The variables of the role that a variable is named after. Each task loads them again, so this is quick."""
    return _of_role(ROLE_OF.get(variable) or variable.partition("_")[0])


@cache
def _of_role(role: str) -> Schema:
    """The variables of a role; none if there is no such role."""
    path = ROLES / role / SPECS
    return _complete(Schema([parsed(path.read_text(encoding="utf-8"))] if path.is_file() else []))
