#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module ceph_release."""

from __future__ import annotations

DOCUMENTATION = r"""
module: ceph_release
short_description: Finish an upgrade of Ceph
version_added: 1.0.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Sets C(require-osd-release), which enables the features of a release and locks older OSDs out. It can't be undone.
  - Fails if an OSD, even one that is down, last ran an older release. Does nothing if a newer one is required.
extends_documentation_fragment: [cairn.hci._attributes, cairn.hci._ceph]
options:
  name: &name
    description: Name of the release, such as V(reef).
    type: str
  releases:
    description: The option above as a list, as in all modules. Mutually exclusive with O(name).
    type: list
    elements: dict
    suboptions:
      name:
        <<: *name
        required: true
"""

EXAMPLES = r"""
- name: Require Ceph 18
  cairn.hci.ceph_release:
    name: reef
"""

RETURN = r"""
releases:
  description: The release that is C(required) now, and the one of each OSD.
  returned: success
  type: list
  elements: dict
  sample:
    - {name: reef, required: reef, osds: {osd.0: reef}, changed: true}
"""

from ansible_collections.cairn.hci.plugins.module_utils.ceph.connection import CONNECTION
from ansible_collections.cairn.hci.plugins.module_utils.ceph.release import CephRelease
from ansible_collections.cairn.hci.plugins.module_utils.module import run_module


def main() -> None:
    """Entry point."""
    run_module(CephRelease, {"name": {"type": "str", "required": True}}, CONNECTION)


if __name__ == "__main__":
    main()
