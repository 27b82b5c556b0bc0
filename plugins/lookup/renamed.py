# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read a variable that has been renamed."""

from __future__ import annotations

DOCUMENTATION = """
name: renamed
short_description: Read a variable under its new or its old name
version_added: 1.0.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Warns if the old name is used, and fails if the two names have different values.
  - C(docs/handbook/glossary.md) lists the old names. They work until cairn.hci 2.0.
options:
  _terms:
    description: The new names.
    type: list
    elements: str
    required: true
  default:
    description: The value if the variable is unset or an empty string, like an unanswered question of a survey.
    type: raw
"""

EXAMPLES = """
- name: Show leave_vms, or else leave_domains
  ansible.builtin.debug:
    msg: "{{ lookup('cairn.hci.renamed', 'leave_vms', default=false) }}"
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
from ansible.utils.display import Display
from ansible_collections.cairn.hci.plugins.module_utils.resource import ResourceError
from ansible_collections.cairn.hci.plugins.plugin_utils.common.renamed import rename_warnings, spellings, with_new_names


class LookupModule(LookupBase):
    """The lookup renamed."""

    def run(self, terms: list[str], variables: dict[str, Any] | None = None, **kwargs: Any) -> list[Any]:
        """Return the values."""
        known = variables or {}
        given = {name: self._templar.template(known[name]) for term in terms for name in spellings(term, known)}
        for sentence in rename_warnings(given):
            Display().warning(sentence)
        try:
            found = with_new_names(given)
        except ResourceError as error:
            raise AnsibleLookupError(str(error)) from None
        return [kwargs.get("default") if found.get(term) in (None, "") else found[term] for term in terms]
