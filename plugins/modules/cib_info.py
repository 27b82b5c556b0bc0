#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module cib_info."""

from __future__ import annotations

DOCUMENTATION = r"""
module: cib_info
short_description: Get elements of Pacemaker's configuration (deprecated)
version_added: 0.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Deprecated, with no date of removal. In new tasks, use M(cairn.hci.ha_info), or M(cairn.hci.cib) in check mode.
  - Returns elements of Pacemaker's CIB as XML. Values that may be secret are replaced with stars.
extends_documentation_fragment: cairn.hci._attributes.info
options:
  name:
    description: The ids of the elements (C(nodes/NAME) of entries of nodes), by default all.
    type: list
    elements: str
  timeout:
    description: How long to wait for a quorum, in seconds.
    type: int
    default: 120
seealso:
  - module: cairn.hci.cib
"""

EXAMPLES = r"""
- name: Get the whole configuration
  cairn.hci.cib_info:
  register: cib
"""

RETURN = r"""
elements:
  description: The elements that exist, with section and XML.
  returned: success
  type: list
  elements: dict
  sample:
    - {name: cairn-off-node1, section: constraints, xml: '<rsc_location id="cairn-off-node1" .../>'}
"""

from ansible_collections.cairn.hci.plugins.module_utils.deprecated import masked, run_deprecated
from ansible_collections.cairn.hci.plugins.module_utils.pacemaker import cli
from ansible_collections.cairn.hci.plugins.module_utils.pacemaker.cib_element import CibElements, by_id, element_text
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object


class Elements(CibElements):
    """The elements, without the secrets of devices that were added by hand."""

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return all elements, or those named."""
        cib = cli.query()
        for pair in cib.iterfind(".//nvpair[@value]"):
            pair.set("value", masked(pair.get("name", ""), pair.attrib["value"]))
        found = by_id(cib)
        names = found if wanted is None else [item["name"] for item in wanted if item["name"] in found]
        return {name: {"name": name, "section": found[name][0], "xml": element_text(found[name][1])} for name in names}


def main() -> None:
    """Entry point."""
    run_deprecated("cib_info", "ha_info, or cib in check mode", Elements, {"timeout": {"type": "int", "default": 120}})


if __name__ == "__main__":
    main()
