#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module selftest_probe."""

from __future__ import annotations

DOCUMENTATION = r"""
module: selftest_probe
short_description: Let a node take part in the self-test
version_added: 1.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - V(listen) starts a process of the user C(nobody) that holds the TCP ports 49152 to 49167 open. It ends with
    V(tidy), or after five minutes. It leaves out ports that are in use, and fails if it gets none.
  - V(probe) asks a BMC, and sends pings and opens connections to other nodes. In each of O(pools), it writes,
    reads and removes a volume.
  - V(tidy) removes the logs of the self-test's guests, and their image.
extends_documentation_fragment: cairn.hci._attributes.info
attributes:
  check_mode:
    description: Does nothing in check mode.
options:
  step:
    description: What to do.
    type: str
    required: true
    choices: [listen, probe, disks, tidy]
  address:
    description: The node's address for live migration.
    type: str
  bmc:
    description: The BMC of another node, as the inventory has it.
    type: dict
    suboptions:
      name: {description: The node., type: str, required: true}
      address: {description: The address of its BMC., type: str, required: true}
      user: {description: The user., type: str, required: true}
      password: {description: The password., type: str, required: true}
  packets:
    description: The addresses to ping, by node.
    type: dict
    default: {}
  size:
    description: The size of a full packet, in bytes.
    type: int
    default: 1500
  migration:
    description: The addresses for live migration to connect to, by node.
    type: dict
    default: {}
  held:
    description: The ports that V(listen) has returned, by node.
    type: dict
    default: {}
  pools:
    description: The pools outside Ceph to try.
    type: list
    elements: str
    default: []
  image:
    description: The file that V(disks) copies.
    type: str
  guests:
    description: The disks that V(disks) makes, each with its C(pool) and C(pair), by guest.
    type: dict
    default: {}
  keep_image:
    description: Whether V(tidy) leaves the guests' image for the next run.
    type: bool
    default: false
  release:
    description: Whether V(tidy) ends the idle server for restores, which locks the repository.
    type: bool
    default: false
"""

EXAMPLES = r"""
- name: Find the largest packet that reaches node2
  cairn.hci.selftest_probe:
    step: probe
    packets: {node2: 10.10.0.2}
    size: 9000
"""

RETURN = r"""
ports:
  description: The ports that are held open.
  returned: by V(listen)
  type: list
  elements: int
found:
  description: What the BMC has answered, and by node the largest packet that was answered and the closed ports.
    Also the result of each pool.
  returned: by V(probe)
  type: dict
  sample: {bmc: null, packets: {node2: 1500}, ports: {node2: [49152]}, pools: []}
errors:
  description: Why a disk could not be made, by guest; empty if it was.
  returned: by V(disks)
  type: dict
tidy:
  description: Always true.
  returned: by V(tidy)
  type: bool
"""

from ansible_collections.cairn.hci.plugins.module_utils.module import run_function
from ansible_collections.cairn.hci.plugins.module_utils.selftest.probe import run_probe

TEXT = {"type": "str", "required": True}
BMC = {"name": TEXT, "address": TEXT, "user": TEXT, "password": TEXT | {"no_log": True}}
OPTIONS = {
    "step": {"type": "str", "required": True, "choices": ["listen", "probe", "disks", "tidy"]},
    "address": {"type": "str"},
    "bmc": {"type": "dict", "options": BMC},
    "packets": {"type": "dict", "default": {}},
    "size": {"type": "int", "default": 1500},
    "migration": {"type": "dict", "default": {}},
    "held": {"type": "dict", "default": {}},
    "pools": {"type": "list", "elements": "str", "default": []},
    "image": {"type": "str"},
    "guests": {"type": "dict", "default": {}},
    "keep_image": {"type": "bool", "default": False},
    "release": {"type": "bool", "default": False},
}


def main() -> None:
    """Entry point."""
    run_function(run_probe, OPTIONS)


if __name__ == "__main__":
    main()
