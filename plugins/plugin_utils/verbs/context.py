# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Makes the Run for the checks from what Ansible gives to a plugin.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible.template import Templar, trust_as_template

from ..internals.inventory import manager_of
from ..read.host_variables import plain
from .run import Run


def run_of(variables: Mapping[str, Any], templar: Templar) -> Run:
    """Return the run. A variable whose template is undefined counts as null."""
    if "ansible_limit" in variables and (inventory := manager_of(variables["hostvars"])):
        hosts = inventory.get_hosts("all", ignore_restrictions=True)
        variables = {**variables, "_limited_to": [host.name for host in hosts]}
    return Run(variables, lambda name: plain(templar.evaluate_expression(trust_as_template(f"{name} | default(none)"))))
