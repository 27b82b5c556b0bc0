# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What is behind `hostvars`: the inventory, its files, and the variables as they are written.

Private to the collection.
"""

from __future__ import annotations

import os
from collections.abc import Iterable, Mapping
from functools import cache
from typing import Any

from ansible.inventory import manager
from ansible.inventory.manager import InventoryManager
from ansible.parsing.dataloader import DataLoader
from ansible.utils.path import unfrackpath
from ansible.vars.hostvars import HostVars, HostVarsVars

from .access import required

# A run with a part of the inventory would do harm, so none starts without this check.
IS_WHOLE = "check that it has read the whole inventory"
IN_AWX = "read the inventory's files in a job of AWX"


def manager_of(hostvars: Mapping[str, Any]) -> InventoryManager | None:
    """The inventory behind `hostvars`; None if they are a plain dictionary."""
    return required(hostvars, "_inventory", IS_WHOLE) if isinstance(hostvars, HostVars) else None


def loader_of(owner: Mapping[str, Any] | InventoryManager) -> DataLoader:
    """The loader of `hostvars` or of an inventory, which has the passwords of vaults."""
    ours = isinstance(owner, (HostVars, InventoryManager))
    return required(owner, "_loader", "read the inventory's files") if ours else DataLoader()


def extra_variables(hostvars: Mapping[str, Any]) -> Mapping[str, Any] | None:
    """The variables that were given with -e; None if that is unknown."""
    return getattr(getattr(hostvars, "_variable_manager", None), "extra_vars", None)


def as_written(variables: Mapping[str, Any]) -> Mapping[str, Any]:
    """The variables of a host before templating."""
    templating = isinstance(variables, HostVarsVars)
    return required(variables, "_vars", "check the variables of a host") if templating else variables


def remember_hosts(hostvars: Any) -> None:
    """For a process in which no variable changes: Ansible would copy all facts of a host for each look at it."""
    if hasattr(hostvars, "raw_get"):
        hostvars.raw_get = cache(hostvars.raw_get)


def sources_of(inventory: InventoryManager) -> list[str]:
    """The files and folders that were given with -i."""
    given = required(inventory, "_sources", IS_WHOLE)
    return [unfrackpath(one, follow=False) for one in given if one and "," not in one]


def read_again(hostvars: Mapping[str, Any], source: str | None, without: Iterable[str]) -> dict[str, list[str]]:
    """Replace the run's inventory with a file or folder, if one is given, except some hosts. Return the groups."""
    inventory = required(hostvars, "_inventory", IN_AWX)
    if source:
        required(inventory, "_sources", IN_AWX)
        inventory._sources = [source]
        inventory.refresh_inventory()
    for host in filter(None, map(inventory.hosts.get, without)):
        required(inventory, "_inventory", IN_AWX).remove_host(host)
    inventory.reconcile_inventory()
    return dict(inventory.get_groups_dict())


def set_facts(hostvars: Mapping[str, Any], host: str, facts: dict[str, Any]) -> None:
    """Do what set_fact does, also for a host that the limit leaves out."""
    required(hostvars, "_variable_manager", IN_AWX).set_nonpersistent_facts(host, facts)


def folders_of(inventory: InventoryManager) -> list[str]:
    """The folders in which Ansible looks for group_vars and host_vars."""
    return sorted({one if os.path.isdir(one) else os.path.dirname(one) for one in sources_of(inventory)})


def parsed_files(inventory: InventoryManager) -> list[str]:
    """The files that Ansible has read to their end."""
    return list(filter(None, required(required(inventory, "_inventory", IS_WHOLE), "processed_sources", IS_WHOLE)))


def is_ignored(name: str) -> bool:
    """Whether Ansible passes over a file of this name in an inventory's folder."""
    return bool(required(manager, "IGNORED", IS_WHOLE).search(os.fsencode(name)))
