#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module ceph_flag_info."""

from __future__ import annotations

DOCUMENTATION = r"""
module: ceph_flag_info
short_description: Get the flags of Ceph's OSDs (deprecated)
version_added: 0.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Deprecated, with no date of removal. In new tasks, use M(cairn.hci.ceph_flag) in check mode.
  - Returns the flags that are set for all OSDs, or for those of a node.
extends_documentation_fragment: [cairn.hci._attributes.info, cairn.hci._ceph]
options:
  name:
    description: The flags to look for, by default all that Ceph has, also its own such as C(sortbitwise).
    type: list
    elements: str
seealso:
  - module: cairn.hci.ceph_flag
"""

EXAMPLES = r"""
- name: Find out where noout is set
  cairn.hci.ceph_flag_info:
    name: [noout]
"""

RETURN = r"""
flags:
  description: The flags that are set. C(node) is null for all OSDs.
  returned: success
  type: list
  elements: dict
  sample:
    - {name: noout, node: node2}
"""

from ansible_collections.cairn.hci.plugins.module_utils.ceph.connection import CONNECTION
from ansible_collections.cairn.hci.plugins.module_utils.ceph.flag import CephFlags, flags
from ansible_collections.cairn.hci.plugins.module_utils.deprecated import run_deprecated
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object


class Flags(CephFlags):
    """The flags of the cluster and of all nodes."""

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return all flags that are set, or those named."""
        found = flags(self.cluster.command({"prefix": "osd dump"}))
        names = {item["name"] for item in wanted or []}
        return {identity: flag for identity, flag in found.items() if wanted is None or flag["name"] in names}


def main() -> None:
    """Entry point."""
    run_deprecated("ceph_flag_info", "ceph_flag in check mode", Flags, CONNECTION)


if __name__ == "__main__":
    main()
