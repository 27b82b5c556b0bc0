#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module migration_info."""

from __future__ import annotations

DOCUMENTATION = r"""
module: migration_info
short_description: Get the migrations that have not been cleared (deprecated)
version_added: 0.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Deprecated, with no date of removal. In new tasks, use M(cairn.hci.ha_info).
  - Returns the migrations that M(cairn.hci.migration) has begun and that have not been removed.
extends_documentation_fragment: cairn.hci._attributes.info
options:
  name:
    description: The virtual machines to return, by default all.
    type: list
    elements: str
  timeout:
    description: How long to wait for Pacemaker's quorum, in seconds.
    type: int
    default: 30
seealso:
  - module: cairn.hci.migration
"""

EXAMPLES = r"""
- name: Find what an interrupted run has left
  cairn.hci.migration_info:
"""

RETURN = r"""
migrations:
  description: The migrations.
  returned: success
  type: list
  elements: dict
  sample:
    - {name: web1, node: node1, to: node3}
"""

from ansible_collections.cairn.hci.plugins.module_utils.deprecated import run_deprecated
from ansible_collections.cairn.hci.plugins.module_utils.pacemaker import cli, moves
from ansible_collections.cairn.hci.plugins.module_utils.pacemaker.migration import Migrations
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object


class Begun(Migrations):
    """The migrations that have begun."""

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return those of the named VMs, or of all."""
        if wanted is None:
            wanted = [{"name": vm} for _id, vm, _node in moves.pulls(cli.query(), moves.MOVED)]
        return super().read(wanted)


def main() -> None:
    """Entry point."""
    run_deprecated("migration_info", "ha_info", Begun, {"timeout": {"type": "int", "default": 30}})


if __name__ == "__main__":
    main()
