# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks the files from which AWX has imported a job's inventory.

A job gets hosts and values from AWX's database. What the import has skipped or misread only shows in the project.

Private to the collection.
"""

from __future__ import annotations

from ansible.errors import AnsibleError
from ansible.inventory.manager import InventoryManager
from ansible.parsing.dataloader import DataLoader
from ansible.vars.hostvars import HostVars
from ansible.vars.manager import VariableManager
from ansible_collections.cairn.hci.plugins.plugin_utils.cluster.inventory import or_none
from ansible_collections.cairn.hci.plugins.plugin_utils.common.schema import Problems
from ansible_collections.cairn.hci.plugins.plugin_utils.common.specs import schema
from ansible_collections.cairn.hci.plugins.plugin_utils.read import duplicates
from ansible_collections.cairn.hci.plugins.plugin_utils.read.host_variables import HostVariables, templates
from ansible_collections.cairn.hci.plugins.plugin_utils.read.inventory_sources import (
    GROUPS,
    files_of,
    is_inventory,
    is_static,
    unread,
)
from ansible_collections.cairn.hci.plugins.plugin_utils.read.literals import Literals


def check(source: str, loader: DataLoader) -> list[str]:
    """The sentences about a file or folder. Scripts and plugins are not run: a job lacks their credentials."""
    files = [file for file in files_of([source]) if is_static(file) and is_inventory(file)]
    try:
        inventory = InventoryManager(loader, sources=files, parse=bool(files))
        return unread(inventory) or _misread(inventory, files, loader)
    except AnsibleError as error:
        return [f"{source}: {' '.join(str(error).split())}"]


def _misread(inventory: InventoryManager, files: list[str], loader: DataLoader) -> list[str]:
    """Find hosts that are defined twice, and numbers that are not what their text says."""
    problems, known, literals = Problems(), schema(loader), Literals(loader)
    duplicates.check(files, problems)
    hostvars, groups = HostVars(inventory, VariableManager(loader, inventory), loader), inventory.get_groups_dict()
    for host in dict.fromkeys(host for group in GROUPS for host in groups.get(group, [])):
        for name, value in HostVariables(hostvars, host).written.items():
            if name in known.options and or_none(templates, name, value) is not None:
                found = literals.check(name, name, known.spec(name), value)
                problems.extend(host, (one.text for one in found if one.certain))
    return problems.sentences()
