#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module benchmark."""

from __future__ import annotations

DOCUMENTATION = r"""
module: benchmark
short_description: Find slow disks and links in a cluster that is in use
version_added: 1.0.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Measures the paths between nodes, the disks of OSDs and a pool, one at a time and in short bursts.
  - Compares each with its peers, and with its own first five good runs, which the object C(cairn.benchmark) keeps.
  - Stops as soon as a monitor is down or, with O(storage), Ceph is degraded or nearly full.
extends_documentation_fragment: [cairn.hci._attributes, cairn.hci._ceph]
attributes:
  check_mode:
    support: partial
    details: Returns what would be measured, without figures. It needs a cluster.
  diff_mode:
    support: none
  idempotent:
    support: partial
    details: Each run measures again. It reports a change if it saves figures.
options:
  probes:
    description: The endpoints of the probes that C(playbooks/benchmark.yml) starts, by node.
    type: dict
    default: {}
  token:
    description: The token of the probes.
    type: str
  storage:
    description: Whether to measure disks and the pool.
    type: bool
    default: true
  nodes:
    description: The nodes whose disks are measured.
    type: list
    elements: str
    default: []
  pool:
    description: The pool that is measured, and that keeps the earlier figures. By default, that of the VMs.
    type: str
  factor:
    description: How many times worse than earlier, or than its peers, a figure must be to count as slow.
    type: float
    default: 2
  accept:
    description:
      - OSDs (V(osd.3)), nodes (for their paths), networks or V(pool), whose earlier figures are replaced with these.
      - If they are slower than their peers now, they are no longer compared with them.
    type: list
    elements: str
    default: []
"""

EXAMPLES = r"""
- name: Measure all disks
  cairn.hci.benchmark:
    nodes: "{{ groups['nodes'] }}"
  register: measured
"""

RETURN = r"""
benchmark:
  description:
    - C(findings) has a sentence for everything that is slow, or could not be measured.
    - The C(kind) of a result is V(path) (with C(network), C(from) and C(to)), V(disk) or V(pool).
    - The figure C(latency) is in seconds; C(rate), C(write) and C(read) are in bytes per second.
  returned: success
  type: dict
  sample:
    findings: []
    notes: []
    results:
      - kind: disk
        name: disk of osd.0 on node1 (sdb)
        osd: 0
        node: node1
        device: sdb
        slow: false
        error: null
        figures:
          write: {now: 410000000, earlier: null, peers: 420000000, slow: false}
          latency: {now: 0.0004, earlier: null, peers: 0.0004, slow: false}
"""

from ..module_utils.base.module import run_function
from ..module_utils.engines.store.opener import CONNECTION
from ..module_utils.verbs.benchmark.run import run_benchmark

OPTIONS = {
    "probes": {"type": "dict", "default": {}},
    "token": {"type": "str", "no_log": True},
    "storage": {"type": "bool", "default": True},
    "nodes": {"type": "list", "elements": "str", "default": []},
    "pool": {"type": "str"},
    "factor": {"type": "float", "default": 2},
    "accept": {"type": "list", "elements": "str", "default": []},
}


def main() -> None:
    """Entry point."""
    run_function(run_benchmark, OPTIONS | CONNECTION)


if __name__ == "__main__":
    main()
