# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What Ansible has not read of the inventory."""

from __future__ import annotations

DOCUMENTATION = """
name: unread_inventory
short_description: Say which parts of the inventory Ansible has not read
version_added: 1.1.0
author: The cairn.hci authors (@cairn-hci)
description:
  - After a mistake in an inventory, Ansible warns and runs with what it has read so far. This lookup returns a sentence
    with file and line for each such mistake, and for hosts and variables that Ansible skips because of their place.
  - A job of AWX only gets what AWX has imported. If the variable C(awx_inventory_source) has the path of the inventory
    in the project, those files are checked, too, and also for hosts that are defined twice and numbers such as 0100.
  - If the inventory is whole and the collection is installed, it warns of the settings that C(ansible.cfg) lacks.
"""

EXAMPLES = """
- name: Fail if a part of the inventory is missing
  ansible.builtin.assert:
    that: query('cairn.hci.unread_inventory') == []
"""

RETURN = """
_raw:
  description: The sentences; none if the inventory was read whole.
  type: list
  elements: str
"""

from typing import Any

from ansible.plugins.lookup import LookupBase
from ansible_collections.cairn.hci.plugins.plugin_utils import awx_project
from ansible_collections.cairn.hci.plugins.plugin_utils.ansible_settings import advise
from ansible_collections.cairn.hci.plugins.plugin_utils.inventory_sources import unread


class LookupModule(LookupBase):
    """Ansible's entry point."""

    def run(self, terms: list[str], variables: Any = None, **kwargs: Any) -> list[str]:
        """Return the sentences."""
        found = unread(variables["hostvars"]._inventory)
        if source := self._templar.template(variables.get("awx_inventory_source")):
            found += awx_project.check(str(source), self._loader)
        if not found:
            advise(variables)
        return found
