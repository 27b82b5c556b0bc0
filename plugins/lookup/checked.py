# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read a variable the way preflight does."""

from __future__ import annotations

DOCUMENTATION = """
name: checked
short_description: Read a variable of this collection, checked and converted
version_added: 1.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Returns the value that M(cairn.hci.preflight) works with. It has the type of its option, however it was written in
    YAML, in INI or with C(-e), and the defaults of its suboptions. Suboptions without a value are left out.
  - Fails with preflight's sentence if the value is wrong. The roles read all their variables with it.
options:
  _terms:
    description: The names of the variables.
    type: list
    elements: str
    required: true
  default:
    description: The value if the variable is not set, instead of its documented default, or null if it has none.
    type: raw
  host:
    description: The host whose variable is meant. By default, it is that of the task.
    type: str
  hosts:
    description: Several hosts. The result is a dictionary with the value of each.
    type: list
    elements: str
  strict:
    description: If false, a wrong value counts as not set. This is for tasks that run before preflight reports it.
    type: bool
    default: true
"""

EXAMPLES = """
- name: Show whether this node is a witness, even if the inventory has "false" in quotes
  ansible.builtin.debug:
    msg: "{{ lookup('cairn.hci.checked', 'ha_witness') }}"
"""

RETURN = """
_raw:
  description: The value of each variable.
  type: list
  elements: raw
"""

from typing import Any

from ansible.errors import AnsibleLookupError
from ansible.plugins.lookup import LookupBase

from ..plugin_utils.common.specs import schema_of
from ..plugin_utils.read.checked import checked
from ..plugin_utils.read.host_variables import HostVariables


class LookupModule(LookupBase):
    """The lookup checked."""

    def run(self, terms: list[str], variables: Any = None, **kwargs: Any) -> list[Any]:
        """Return the values."""
        if unknown := [name for name in terms if name not in schema_of(name).options]:
            raise AnsibleLookupError(f"{unknown[0]} is not a variable of cairn.hci; correct the name.")

        if "hosts" in kwargs:
            hosts = {str(host): HostVariables(variables["hostvars"], host) for host in kwargs["hosts"]}
            return [
                {host: checked(name, own.written, own.value, kwargs) for host, own in hosts.items()} for name in terms
            ]
        if "host" in kwargs:
            one = HostVariables(variables["hostvars"], kwargs["host"])
            return [checked(name, one.written, one.value, kwargs) for name in terms]
        return [checked(name, variables, lambda key: self._templar.template(variables[key]), kwargs) for name in terms]
