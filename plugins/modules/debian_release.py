#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module debian_release."""

from __future__ import annotations

DOCUMENTATION = r"""
module: debian_release
short_description: Check and download the upgrade to Debian's next release
version_added: 1.0.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Rehearses the upgrade with a copy of the node's package sources, also in check mode, and downloads the packages.
    Installs nothing, and leaves C(/etc/apt) alone; C(playbooks/upgrade.yml) does the rest.
  - The package lists of the new release are cached in C(/var/cache/cairn-upgrade), also in check mode.
  - Fails if a source doesn't have the release, a package is on hold or would be lost, or a file system is too full.
extends_documentation_fragment: cairn.hci._attributes
options:
  name: &name
    description: Code name of the release. Nothing is done on a node that runs it.
    type: str
    choices: [trixie]
  add: &add
    description: Packages to install with the upgrade.
    type: list
    elements: str
    default: []
  keep: &keep
    description: Packages that the upgrade must not remove.
    type: list
    elements: str
    default: []
  releases:
    description: The options above as a list, as in all modules. Mutually exclusive with O(name).
    type: list
    elements: dict
    suboptions:
      name:
        <<: *name
        required: true
      add: *add
      keep: *keep
  timeout:
    description: Seconds that apt may take for each step.
    type: int
    default: 3600
"""

EXAMPLES = r"""
- name: Download Debian 13
  cairn.hci.debian_release:
    name: trixie
    add: [ceph-volume]
    keep: [ceph-osd, pacemaker]
"""

RETURN = r"""
releases:
  description: The release that is C(running). If it is the older one, also what the upgrade will do to packages.
  returned: success
  type: list
  elements: dict
  sample:
    - {name: trixie, running: bookworm, downloaded: true, upgraded: 612, removed: [libssl3], new_ceph: [18]}
"""

from ansible_collections.cairn.hci.plugins.module_utils.module import run_module
from ansible_collections.cairn.hci.plugins.module_utils.node.release import RELEASES, DebianRelease

PACKAGES = {"type": "list", "elements": "str", "default": []}
OPTIONS = {"name": {"type": "str", "required": True, "choices": list(RELEASES)}, "add": PACKAGES, "keep": PACKAGES}


def main() -> None:
    """Entry point."""
    run_module(DebianRelease, OPTIONS, {"timeout": {"type": "int", "default": 3600}})


if __name__ == "__main__":
    main()
