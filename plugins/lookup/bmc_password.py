# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Choose a password that BMCs accept."""

from __future__ import annotations

DOCUMENTATION = """
name: bmc_password
short_description: Return a new password that the BMCs of all makers accept
version_added: 1.0.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Each call returns another random password, so keep the result in a fact.
"""

EXAMPLES = """
- name: Choose a password for the BMC
  ansible.builtin.set_fact:
    password: "{{ lookup('cairn.hci.bmc_password') }}"
  no_log: true
"""

RETURN = """
_raw:
  description: The password.
  type: list
  elements: str
"""

from typing import Any

from ansible.plugins.lookup import LookupBase

from ..module_utils.engines.node.bmc_user import password


class LookupModule(LookupBase):
    """The lookup bmc_password."""

    def run(self, terms: list[str], variables: dict[str, Any] | None = None, **kwargs: Any) -> list[str]:
        """Return one password."""
        return [password()]
