# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How long NFS gives no answer after the loss of the node that has both it and the active metadata server.

Needs a converged lab (INVENTORY), which keeps the client of the type xcpng that this adds. The first node creates a
file twice a second, each time as a new client. Those never return, so the server waits for the whole grace period.
The faults take turns: a loss of power, and a node that falls silent. RUNS is their number.
"""

from __future__ import annotations

import json
import os
import sys
from ipaddress import ip_address
from itertools import pairwise

from _bench import INVENTORY, Bench, ansible

from tests.lab.harness.basics import wait
from tests.lab.harness.cluster import Cluster
from tests.lab.harness.gateways import gather_on

RUNS, LONG = int(os.environ.get("RUNS", "10")), 300
# A server's firmware takes minutes. A node of the lab would boot at once, on the cores that do the failover.
FIRMWARE_SECONDS = 30.0
FAULTS = {"killed": "after a loss of power", "cut": "after a node falls silent"}
LOOP = b"""while sleep 0.5; do
  name=$(date +%s%N)
  timeout 2 nfs-cp /etc/hosts "$1/$name?version=4" >&2 && echo $name $(date +%s.%N)
done"""


def outage(cluster: Cluster, here: str, url: str, node: str, fault: str) -> tuple[float, int]:
    """Let a node fail. Return the longest time between two acknowledged files, and how many of them are lost."""

    def acks() -> dict[str, float]:
        lines = cluster.run(here, "cat /tmp/acks").splitlines()
        return {line.split()[0]: float(line.split()[1]) for line in lines}

    def await_writes() -> None:
        before = len(acks())
        wait(lambda: [] if len(acks()) > before + 5 else ["NFS does not answer"], LONG)

    gather_on(cluster, node)
    unit = "systemd-run --collect -u nfs-writer -p StandardOutput=truncate:/tmp/acks -p StandardError=null"
    cluster.run(here, f"cat > /tmp/writer && {unit} sh /tmp/writer {url}", stdin=LOOP)
    try:
        await_writes()
        if fault == "killed":
            cluster.kill(node)
        else:
            cluster.cable("silent", (node,))
        await_writes()
    finally:
        cluster.on(here, "systemctl stop nfs-writer")
    written, stored = acks(), cluster.run(here, f"nfs-ls '{url}?version=4'").split()
    cluster.heal()
    wait(cluster.ill, LONG)
    return max(then - now for now, then in pairwise(written.values())), len(written.keys() - set(stored))


def main() -> None:
    """Run the benchmark."""
    bench, found = Bench("nfs"), dict[str, list[tuple[float, int]]]()
    with Cluster(INVENTORY, "none") as cluster:
        cluster.locks.close()
        cluster.sampler.close()
        here, node = list(cluster.nodes)[:2]
        own = cluster.nodes[here].address.partition("/")[0]
        address, client = str(ip_address(own) + 9), {"type": "xcpng", "hosts": [own], "quota": "1GiB"}
        variables = {"services_address": address, "services_clients": {"pool": client}}
        ansible("playbooks/site.yml", "--tags", "services", "-e", json.dumps(variables))
        cluster.run(here, "apt-get install -y --no-install-recommends libnfs-utils", seconds=LONG)
        cluster.lab.driver.delay_boot(cluster.nodes[node], FIRMWARE_SECONDS)
        try:
            for number in range(RUNS):
                fault = list(FAULTS)[number % len(FAULTS)]
                found.setdefault(fault, []).append(outage(cluster, here, f"nfs://{address}/pool", node, fault))
                print(f"{number + 1:2} {fault}: {found[fault][-1][0]:.1f} s", file=sys.stderr, flush=True)
        finally:
            cluster.lab.driver.delay_boot(cluster.nodes[node], 0)
    for fault, runs in found.items():
        seconds = [one for one, _lost in runs]
        note = ", ".join(f"{one:.1f}" for one in seconds)
        bench.add(f"longest wait {FAULTS[fault]}", seconds, "s", of=max, target="45 s", note=f"single runs: {note}")
    bench.add("files lost", [float(lost) for runs in found.values() for _one, lost in runs], "", of=sum, target="0")
    bench.finish()


if __name__ == "__main__":
    main()
