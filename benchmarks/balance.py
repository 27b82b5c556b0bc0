"""Compare the planner of balance.yml with Ganeti's hbal on the same clusters, and time it on large ones.

Needs no lab. The data is scaled so that hbal minimizes the same sum as we do, and hbal rates both results.
"""

from __future__ import annotations

import cProfile
import random
import re
import subprocess
import sys
import tempfile
import time
from dataclasses import replace
from pathlib import Path

import _pairs
from _bench import Bench
from ansible_collections.cairn.hci.plugins.module_utils.cluster.balance.imbalance import Imbalance
from ansible_collections.cairn.hci.plugins.module_utils.cluster.balance.planner import TOLERANCE, balancing_moves
from ansible_collections.cairn.hci.plugins.module_utils.cluster.capacity.model import ApartLabel, NodeSize, VmGroup

# Nodes, VMs and the number of clusters of each kind. hbal needs hours for the large ones.
COMPARED = ((3, 30, 5), (5, 100, 3), (16, 320, 1))
LARGE = ((32, 1000), (100, 3000), (100, 10000))
SECONDS = 5
# How the cluster got out of balance.
KINDS = {"returned": "one node is empty", "grown": "a third of the nodes is new", "drifted": "placed at random"}
# GiB, vcpus, and how common the size is.
SIZES = ((1, 1, 4), (2, 1, 6), (2, 2, 6), (4, 2, 8), (8, 2, 4), (8, 4, 4), (4, 8, 1), (16, 4, 2), (32, 8, 1))
Cluster = tuple[list[NodeSize], list[VmGroup]]


def cluster(count: int, vms: int, kind: str, seed: int) -> Cluster:
    """Return a cluster that is half full, in which a fifth of the VMs are pairs that must run apart.

    returned: one node is empty. grown: a third of the nodes is empty, and has more memory. drifted: at random.
    """
    dice = random.Random(f"{count} {vms} {kind} {seed}")
    sizes = dice.choices(SIZES, [size[2] for size in SIZES], k=vms)
    memory, vcpus = (2 * sum(size[part] for size in sizes) // count for part in (0, 1))
    used = count - {"returned": 1, "grown": count // 3, "drifted": 0}[kind]
    larger = [1.5 if kind == "grown" and number >= used else 1 for number in range(count)]
    nodes = [NodeSize(f"n{n}", int(memory * larger[n]) * 1024, vcpus, vcpus // 3, f"n{n}") for n in range(count)]
    weights = [dice.uniform(0.4, 1.6) for _node in range(used)]
    free = {node.name: (node.memory, node.vcpus) for node in nodes[:used]}
    groups: list[VmGroup] = []
    for number, (gib, cpus, _common) in enumerate(sizes):
        apart = (ApartLabel(f"pair{number // 2}"),) if number < vms // 5 else ()
        banned = groups[-1].node if apart and number % 2 else None
        able = [name != banned and left[0] >= gib * 1024 and left[1] >= cpus for name, left in free.items()]
        node = dice.choices(list(free), [weight * ok for weight, ok in zip(weights, able, strict=True)])[0]
        free[node] = free[node][0] - gib * 1024, free[node][1] - cpus
        groups.append(VmGroup((f"vm{number}",), node, gib * 1024, cpus, cpus * dice.betavariate(1, 4), apart=apart))
    return nodes, groups


def ganeti(nodes: list[NodeSize], groups: list[VmGroup]) -> str:
    """Return a cluster in the text format of man 1 htools, with shared storage."""
    uuid = "00000000-0000-0000-0000-000000000001"
    lines = [f"default|{uuid}|preferred||", ""]
    for node in nodes:
        free = node.memory - sum(group.memory for group in groups if group.node == node.name)
        role = "M" if node == nodes[0] else "N"
        lines.append(f"{node.name}|{node.memory}|0|{free}|1|1|{node.vcpus}|{role}|{uuid}|1||N|0|0|1.0")
    lines.append("")
    for group in groups:
        tags = ",".join(f"apart:{label.name}" for label in group.apart)
        lines.append(f"{group.names[0]}|{group.memory}|0|{group.vcpus}|running|Y|{group.node}||rbd|{tags}|0|-|N")
    sizes = "0,0,0,0,0,0|0,0,0,0,0,0;1048576,1024,1,8,8,8"
    return "\n".join(
        [*lines, "", "htools:iextags:apart", "", f"|{sizes}|rbd|1.0|32.0", f"default|{sizes}|rbd|1.0|32.0\n"]
    )


def hbal(nodes: list[NodeSize], groups: list[VmGroup], *options: str) -> tuple[float, int]:
    """Return hbal's score at the end, in percentage points, and the number of its migrations."""
    with tempfile.TemporaryDirectory() as folder:
        data, load = Path(folder, "data"), Path(folder, "load")
        data.write_text(ganeti(nodes, groups))
        load.write_text("".join(f"{group.names[0]} {group.load / nodes[0].cpus:.12f} 0 0 0\n" for group in groups))
        command = ["hbal", f"--text-data={data}", f"--dynu-file={load}", *options]
        text = subprocess.run(command, check=True, capture_output=True, text=True).stdout
    scores = re.findall(r"^ +\d+\. \S+ +\S+ +=> \S+ +([\d.]+)", text, re.MULTILINE)
    initial = re.findall(r"Initial score: ([\d.]+)", text)
    return 100 * float((scores or initial)[-1]), len(scores)


def moved(groups: list[VmGroup], moves: dict[VmGroup, str]) -> list[VmGroup]:
    """Return the VMs after the migrations."""
    return [replace(group, node=moves.get(group, group.node)) for group in groups]


def compare(bench: Bench, name: str, clusters: list[Cluster]) -> int:
    """Add the figures for clusters of one size; return the number of those where hbal is better."""
    rows = []
    for nodes, groups in clusters:
        theirs, count = hbal(nodes, groups)
        as_many = balancing_moves(nodes, groups, tolerance=0, most=count)
        as_even = balancing_moves(nodes, groups, tolerance=theirs + 1e-5)
        ours = hbal(nodes, moved(groups, as_many), "--max-length=0")[0]
        enough = Imbalance(nodes, moved(groups, as_even)).value <= theirs + 1e-5
        rows.append((theirs, ours, count, len(as_even if enough else as_many)))
    scores, own_scores, counts, own_counts = map(list, zip(*rows, strict=True))
    against = bench.add(f"{name}: imbalance after hbal", scores, "points", of=sum)
    bench.add(f"{name}: ours with no more migrations", own_scores, "points", of=sum, against=against)
    against = bench.add(f"{name}: migrations of hbal", counts, "", of=sum)
    bench.add(f"{name}: ours for no more imbalance", own_counts, "", of=sum, against=against)
    return sum(ours > theirs + 1e-5 or own > count for theirs, ours, count, own in rows)


def calls(nodes: list[NodeSize], groups: list[VmGroup]) -> float:
    """Return the millions of function calls that a plan takes. Unlike its time, they don't depend on the machine."""
    with cProfile.Profile() as profile:
        balancing_moves(nodes, groups)
    return sum(entry.callcount for entry in profile.getstats()) / 1e6


def main() -> None:
    """Run the benchmark; fail if hbal is ever better, hcheck disagrees, or a plan takes too much processor time."""
    bench, worse, slowest = Bench("balance"), [], 0.0
    for count, vms, seeds in COMPARED:
        clusters = [cluster(count, vms, kind, seed) for kind in KINDS for seed in range(seeds)]
        worse.append(compare(bench, f"{len(clusters)} clusters of {count} nodes, {vms} VMs", clusters))
    bench.add("clusters where hbal is better", [sum(worse)], "", target="0")
    for count, vms in LARGE:
        for kind, cause in KINDS.items():
            nodes, groups = cluster(count, vms, kind, 0)
            start = time.process_time()
            moves = balancing_moves(nodes, groups)
            seconds = time.process_time() - start
            slowest = max(slowest, seconds)
            before, after = (Imbalance(nodes, one).value for one in (groups, moved(groups, moves)))
            if after > TOLERANCE:
                sys.exit(f"{count} nodes, {vms} VMs, {kind}: the plan leaves an imbalance of {after:.1f}")
            note = f"{len(moves)} migrations, imbalance from {before:.1f} to {after:.1f}"
            metric = f"plan to balance {vms:,} VMs on {count} nodes ({cause})"
            bench.add(metric, [seconds], "s", target=f"{SECONDS} s", note=note)
    work = [calls(*cluster(count, vms, kind, 0)) for count, vms in LARGE for kind in KINDS]
    bench.add("most function calls for a plan", work, "million", of=max)
    with_pairs = _pairs.run(bench)
    bench.finish()
    total = len(KINDS) * sum(seeds for _count, _vms, seeds in COMPARED)
    print(f"hbal is better on {sum(worse)} of {total} clusters; up to {vms} VMs on {count} nodes in {slowest:.1f} s")
    sys.exit(any(worse) or with_pairs > 0 or slowest > SECONDS)


if __name__ == "__main__":
    main()
