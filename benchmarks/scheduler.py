"""Measure how long Pacemaker's scheduler thinks about our CIB, which adds to every failover. Needs no lab.

Fails unless exactly the VMs of a lost node would restart.
"""

from __future__ import annotations

import re
import subprocess
import sys
import tempfile
from pathlib import Path

from _bench import Bench

from tests.unit.plugins.module_utils.pacemaker.simulator import simulated, tool

SIZES = ((3, 30), (16, 300), (32, 300), (100, 300), (100, 1000))


def main() -> None:
    """Run the benchmark."""
    bench = Bench("scheduler")
    for nodes, vms in SIZES:
        with tempfile.TemporaryDirectory() as folder:
            cluster = simulated(Path(folder), {f"vm{number}": {} for number in range(vms)}, nodes=nodes)
            # Beyond 16 nodes, the first has connections to remote nodes, and the last is one.
            for node in ("node1", f"node{nodes}"):
                if cluster.loss(node).keys() != cluster.on(node):
                    sys.exit(f"Of {nodes} nodes, the loss of {node} would not restart exactly its VMs.")
            text = subprocess.check_output((tool("crm_simulate"), "--profile", folder), text=True)
            seconds = [float(one) for one in re.findall(r"([\d.]+) secs", text)]
            note = f"CIB: {cluster.file.stat().st_size >> 20} MiB"
            bench.add(f"Pacemaker's scheduler with {nodes} nodes and {vms:,} VMs", seconds, "s", note=note)
    bench.finish()


if __name__ == "__main__":
    main()
