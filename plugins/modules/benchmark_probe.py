#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module benchmark_probe."""

from __future__ import annotations

DOCUMENTATION = r"""
module: benchmark_probe
short_description: Let a node take part in a benchmark of the network
version_added: 1.0.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Starts a process of the user C(nobody) that sends and receives for M(cairn.hci.benchmark). It listens on the last
    free TCP port from 49152 to 49215.
  - The process ends with the benchmark, or after five minutes if none begins. Check mode starts none.
extends_documentation_fragment: cairn.hci._attributes.info
options:
  addresses:
    description:
      - The node's IP address by the name of each network. One that repeats is skipped.
      - A host name, or an address that the node doesn't have, stands for that of the link with the default route.
    type: dict
    required: true
  token:
    description: A random text for this run, which keeps strangers out. It is sent unencrypted.
    type: str
    required: true
"""

EXAMPLES = r"""
- name: Start the probe
  cairn.hci.benchmark_probe:
    addresses: {storage: 10.10.0.1}
    token: "{{ token }}"
  register: probe
"""

RETURN = r"""
endpoints:
  description: Where the probe listens, by network.
  returned: success
  type: dict
  sample: {storage: {address: 10.10.0.1, port: 49215, interface: eno2 at 10000 Mbit/s}}
"""

from ansible_collections.cairn.hci.plugins.module_utils.benchmark.probe import start_probe
from ansible_collections.cairn.hci.plugins.module_utils.module import run_function

OPTIONS = {
    "addresses": {"type": "dict", "required": True},
    "token": {"type": "str", "required": True, "no_log": True},
}


def main() -> None:
    """Entry point."""
    run_function(start_probe, OPTIONS)


if __name__ == "__main__":
    main()
