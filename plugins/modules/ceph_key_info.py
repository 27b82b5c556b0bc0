#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module ceph_key_info."""

from __future__ import annotations

DOCUMENTATION = r"""
module: ceph_key_info
short_description: Return information about the keys of Ceph clients
version_added: 0.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Returns keys with their capabilities, and optionally their secrets.
extends_documentation_fragment:
  - cairn.hci._attributes.info
  - cairn.hci._ceph
options:
  name:
    description: Names of the keys to return. Names that do not exist are ignored. By default, all are returned.
    type: list
    elements: str
  with_secret:
    description: Whether to return the secrets. If enabled, set C(no_log) on the task.
    type: bool
    default: false
seealso:
  - module: cairn.hci.ceph_key
"""

EXAMPLES = r"""
- name: Get the capabilities of the client that the hypervisors use
  cairn.hci.ceph_key_info:
    name: client.libvirt
"""

RETURN = r"""
ceph_keys:
  description: Keys that exist.
  returned: success
  type: list
  elements: dict
  sample:
    - {name: client.libvirt, caps: {mon: profile rbd, osd: profile rbd pool=vms}, file: null}
"""

from ..module_utils.base.module import listing, run
from ..module_utils.engines.ceph.connection import CONNECTION
from ..module_utils.engines.ceph.key import CephKey

ENTRY = listing(CephKey, {**CONNECTION, "with_secret": {"type": "bool", "default": False, "no_log": False}})


def main() -> None:
    """Entry point."""
    run(ENTRY)


if __name__ == "__main__":
    main()
