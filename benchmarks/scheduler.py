"""Measure how long Pacemaker's scheduler thinks about the loss of a node, which adds to every failover. Needs no lab.

It is compared with the CIB of release 1.1.0, whose VMs refer to a template. SIZES="100x3000" chooses other numbers of
nodes and VMs. Fails unless exactly the VMs of a lost node would restart.
"""

from __future__ import annotations

import os
import re
import subprocess
import sys
import tempfile
from pathlib import Path
from xml.etree import ElementTree

from _bench import Bench
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker.cib import merge
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker.cib_vms import vm_elements

from tests.unit.plugins.module_utils.cluster.pacemaker.simulator import Cluster, planned, tool

SIZES = os.environ.get("SIZES", "3x30 16x300 32x300 100x300 100x1000")
# Nodes times VMs; beyond that, each further decision takes minutes.
CHECKED_UP_TO = 100_000


def seconds(cluster: Cluster) -> list[float]:
    """Return the processor time of the scheduler."""
    ElementTree.ElementTree(cluster.cib).write(cluster.file)
    text = subprocess.check_output((tool("crm_simulate"), "--profile", cluster.file.parent), text=True)
    return [float(one) for one in re.findall(r"([\d.]+) secs", text)]


def measure(bench: Bench, folder: Path, nodes: int, vms: int) -> None:
    """Measure a cluster of one size."""
    names = [f"vm{number}" for number in range(vms)]
    cluster = Cluster(planned(folder, {name: {} for name in names}, nodes), folder, spread=True)
    # Beyond 16 nodes, the first has connections to remote nodes, and the last is one.
    for node in ("node1", f"node{nodes}") if nodes * vms <= CHECKED_UP_TO else ():
        if cluster.loss(node).keys() != cluster.on(node):
            sys.exit(f"Of {nodes} nodes, the loss of {node} would not restart exactly its VMs.")
    cluster.forget("node1")
    cluster.state("node1").attrib |= {"in_ccm": "false", "crmd": "offline"}
    metric = f"Pacemaker's scheduler with {nodes} nodes and {vms:,} VMs"
    now = bench.add(metric, seconds(cluster), "s", note=f"CIB: {cluster.file.stat().st_size >> 20} MiB")
    cluster.cib = merge(cluster.cib, vm_elements(cluster.plan["ha_vms"]), ())
    target = "0.25" if (nodes, vms) == (100, 1000) else ""
    ratios = [now["value"] / before for before in seconds(cluster)]
    bench.add(f"{metric}, against release 1.1.0", ratios, "times as long", target=target)


def main() -> None:
    """Run the benchmark."""
    bench = Bench("scheduler")
    for size in SIZES.split():
        with tempfile.TemporaryDirectory() as folder:
            measure(bench, Path(folder), *map(int, size.split("x")))
    bench.finish()


if __name__ == "__main__":
    main()
