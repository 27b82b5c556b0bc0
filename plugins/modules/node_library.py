#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module node_library."""

from __future__ import annotations

DOCUMENTATION = r"""
module: node_library
short_description: Install the collection's library on a node
version_added: 1.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Installs the code of the node's programs in a folder below C(/usr/local/lib/cairn/library), compiles it, and then
    switches the link C(current) there. Programs that run keep their version.
  - Files that were changed by hand are repaired.
  - Versions before the previous one are removed, unless a process uses them.
extends_documentation_fragment: cairn.hci._attributes
options:
  digest:
    description: The name of the version. The action plugin sets it.
    type: str
  code:
    description: The packed files. The action plugin sets it.
    type: str
"""

EXAMPLES = r"""
- name: Install the library
  cairn.hci.node_library:
"""

RETURN = r"""
library:
  description: The digest of the code.
  returned: success
  type: str
  sample: 5c1f0e7d9a3b2c48
"""

from ansible_collections.cairn.hci.plugins.module_utils import calls
from ansible_collections.cairn.hci.plugins.module_utils.module import Entry, run
from ansible_collections.cairn.hci.plugins.module_utils.node.versions import install


def main() -> None:
    """Entry point. The result doesn't repeat the code."""
    run(Entry(calls.act, install, {"digest": {"type": "str"}, "code": {"type": "str"}}, repeated=("digest",)))


if __name__ == "__main__":
    main()
