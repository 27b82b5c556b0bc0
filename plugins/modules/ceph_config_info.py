#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module ceph_config_info."""

from __future__ import annotations

DOCUMENTATION = r"""
module: ceph_config_info
short_description: Get the options in Ceph's configuration database (deprecated)
version_added: 0.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Deprecated, with no date of removal. In new tasks, use M(cairn.hci.ceph_config) in check mode.
  - Returns the options that are set, by section. Values that may be secret are replaced with stars.
extends_documentation_fragment:
  - cairn.hci._attributes.info
  - cairn.hci._ceph
options:
  name:
    description: The sections to return, with their mask; all by default.
    type: list
    elements: str
seealso:
  - module: cairn.hci.ceph_config
"""

EXAMPLES = r"""
- name: Get all options that are set
  cairn.hci.ceph_config_info:
"""

RETURN = r"""
sections:
  description: Each section with the options that are set in it, as the cluster writes them.
  returned: success
  type: list
  elements: dict
  sample:
    - {name: osd, options: {osd_memory_target: "4294967296"}}
"""

from ansible_collections.cairn.hci.plugins.module_utils.ceph.config import CephConfig, sections
from ansible_collections.cairn.hci.plugins.module_utils.ceph.connection import CONNECTION
from ansible_collections.cairn.hci.plugins.module_utils.deprecated import masked, run_deprecated
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object


class Sections(CephConfig):
    """The sections, without their secrets."""

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return all sections, or those named."""
        dump = self.cluster.command({"prefix": "config dump"})
        found = sections([one | {"value": masked(one["name"], one["value"])} for one in dump])
        names = found if wanted is None else [item["name"] for item in wanted]
        return {name: found[name] for name in names if name in found}


def main() -> None:
    """Entry point."""
    run_deprecated("ceph_config_info", "ceph_config in check mode", Sections, CONNECTION)


if __name__ == "__main__":
    main()
