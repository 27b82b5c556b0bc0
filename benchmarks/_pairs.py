"""The part of balance.py about VMs with mirrored disks: clusters with pairs, and what hbal and hcheck say of them."""

from __future__ import annotations

import random
import re
import subprocess
import tempfile
import time
from dataclasses import replace
from pathlib import Path
from typing import NamedTuple

from _bench import Bench
from ansible_collections.cairn.hci.plugins.module_utils.cluster.balance.pairs import (
    Pair,
    PairedGroup,
    PairImbalance,
    PairPlanner,
    Space,
    Spaces,
    balancing_pairs,
)
from ansible_collections.cairn.hci.plugins.module_utils.cluster.capacity.failover import Failover
from ansible_collections.cairn.hci.plugins.module_utils.cluster.capacity.model import NodeSize, VmGroup

# Nodes, VMs and the number of clusters of each kind.
COMPARED = ((3, 30, 3), (4, 60, 3), (8, 160, 1))
TIMED = ((5, 60), (16, 320), (32, 1000))
KINDS = ("returned", "grown", "drifted")
# How many clusters hcheck judges, and how full their memory is: some are just short of room, and some just have it.
CHECKED, FULL = 300, (0.4, 0.75)
# GiB of memory, vcpus, and how common the size is; GiB of disks.
SIZES = ((1, 1, 4), (2, 1, 6), (2, 2, 6), (4, 2, 8), (8, 2, 4), (8, 4, 4), (16, 4, 2))
DISKS = (10, 20, 20, 40, 40, 80, 200)
POOL, UUID = "twin", "00000000-0000-0000-0000-000000000001"


class Cluster(NamedTuple):
    """Nodes, VMs, and the MiB of each node's pool."""

    nodes: list[NodeSize]
    paired: list[PairedGroup]
    disk: dict[str, int]

    @property
    def groups(self) -> list[VmGroup]:
        """The VMs."""
        return [one.group for one in self.paired]

    @property
    def spaces(self) -> Spaces:
        """The pool."""
        used = {name: sum(one.disks[0][1] for one in self.paired if name in one.pair) for name in self.disk}
        return {POOL: {name: Space(size, size - used[name]) for name, size in self.disk.items()}}

    def after(self, moves: dict[PairedGroup, Pair]) -> Cluster:
        """Return the cluster with other pairs."""
        return self._replace(paired=[with_pair(one, moves.get(one, one.pair)) for one in self.paired])


def with_pair(one: PairedGroup, pair: Pair) -> PairedGroup:
    """Return a VM on a pair."""
    return replace(one, group=replace(one.group, node=pair.first, among=frozenset(pair)), second=pair.second)


def cluster(count: int, vms: int, kind: str, seed: int, full: float = 0.4) -> Cluster:
    """Return a cluster whose memory and pools are about so full.

    returned: one node has only second copies. grown: a larger node is new. drifted: the pairs are random.
    """
    dice = random.Random(f"{count} {vms} {kind} {seed}")
    sizes, disks = dice.choices(SIZES, [size[2] for size in SIZES], k=vms), dice.choices(DISKS, k=vms)
    old = count - (kind == "grown")
    memory, vcpus = (sum(size[part] for size in sizes) / old for part in (0, 1))
    larger = {f"n{n}": 1.5 if n >= old else 1 for n in range(count)}
    # No node ends up exactly full, which Ganeti takes for too little room.
    nodes = [
        NodeSize(name, int(memory / full * factor) * 1024 + 512, int(4 * vcpus), int(vcpus), name)
        for name, factor in larger.items()
    ]
    disk = {name: int(2 * sum(disks) / old / 0.5 * factor) * 1024 for name, factor in larger.items()}
    weights = {node.name: dice.uniform(0.6, 1.4) for node in nodes[:old]}
    free, space, paired = {node.name: node.memory for node in nodes}, dict(disk), []
    for number, ((gib, cpus, _common), size) in enumerate(zip(sizes, disks, strict=True)):
        able = [name for name in weights if space[name] > size * 1024]
        running = [name for name in able if free[name] > gib * 1024 and (kind, name) != ("returned", "n0")]
        if not running or len(able) < 2:
            continue
        first = dice.choices(running, [weights[name] for name in running])[0]
        second = dice.choice([name for name in able if name != first])
        free[first] -= gib * 1024
        space |= {name: space[name] - size * 1024 for name in (first, second)}
        group = VmGroup((f"vm{number}",), first, gib * 1024, cpus)
        paired.append(
            with_pair(PairedGroup(group, second, ((POOL, size * 1024),), frozenset(disk)), Pair(first, second))
        )
    return Cluster(nodes, paired, disk)


def ganeti(found: Cluster) -> str:
    """Return a cluster in the text format of man 1 htools, with DRBD."""
    lines, spaces = [f"default|{UUID}|preferred||", ""], found.spaces[POOL]
    for node in found.nodes:
        free = node.memory - sum(group.memory for group in found.groups if group.node == node.name)
        role, disk = "M" if node == found.nodes[0] else "N", "|".join(map(str, spaces[node.name]))
        lines.append(f"{node.name}|{node.memory}|0|{free}|{disk}|{node.vcpus}|{role}|{UUID}|1||N|0|0|1.0")
    lines.append("")
    for one in found.paired:
        size = f"{one.group.memory}|{one.disks[0][1]}|{one.group.vcpus}"
        lines.append(f"{one.group.names[0]}|{size}|running|Y|{one.group.node}|{one.second}|drbd||0|-|N")
    policy = "0,0,0,0,0,0|0,0,0,0,0,0;1048576,1024,1048576,8,8,8|drbd|1.0|32.0"
    return "\n".join([*lines, "", "", f"|{policy}", f"default|{policy}\n"])


def htool(found: Cluster, *command: str) -> str:
    """Return what one of Ganeti's tools says of idle VMs."""
    with tempfile.TemporaryDirectory() as folder:
        data, load = Path(folder, "data"), Path(folder, "load")
        data.write_text(ganeti(found))
        load.write_text("".join(f"{group.names[0]} 0 0 0 0\n" for group in found.groups))
        words = [*command, f"--text-data={data}", f"--dynu-file={load}"]
        return subprocess.run(words, check=True, capture_output=True, text=True).stdout


def hbal(found: Cluster, *options: str) -> tuple[float, int]:
    """Return hbal's score at the end, in percentage points, and the number of its migrations and copies."""
    text = htool(found, "hbal", *options)
    steps = re.findall(r"^ +\d+\. \S+ +\S+ +=> \S+ +([\d.]+) a=(.*)", text, re.MULTILINE)
    score = steps[-1][0] if steps else re.findall(r"Initial score: ([\d.]+)", text)[0]
    return 100 * float(score), sum(len(actions.split()) for _score, actions in steps)


def hcheck(found: Cluster) -> int:
    """Return the number of nodes that hcheck calls not N+1 happy."""
    text = htool(found, "hcheck", "--no-simulation", "--machine-readable")
    return int(re.findall(r"HCHECK_INIT_CLUSTER_N1_FAIL=(\d+)", text)[0])


def compare(bench: Bench, name: str, clusters: list[Cluster]) -> int:
    """Add the figures for clusters of one size; return the number of those where hbal is better."""
    rows = []
    for found in clusters:
        theirs, steps = hbal(found)
        planner = PairPlanner(found.nodes, found.groups, found.paired, found.spaces)
        moves = balancing_pairs(planner, tolerance=0, most=steps)
        own = sum(len(one.way(pair)) + ({*pair} != {*one.pair}) for one, pair in moves.items())
        rows.append((theirs, hbal(found.after(moves), "--max-length=0")[0], steps, own))
    scores, own_scores, counts, own_counts = map(list, zip(*rows, strict=True))
    against = bench.add(f"{name}: imbalance after hbal", scores, "points", of=sum)
    bench.add(f"{name}: ours with no more steps", own_scores, "points", of=sum, against=against)
    against = bench.add(f"{name}: migrations and copies of hbal", counts, "", of=sum)
    bench.add(f"{name}: our migrations and copies", own_counts, "", of=sum, against=against)
    return sum(ours > theirs + 1e-5 for theirs, ours, *_rest in rows)


def disagreements(bench: Bench) -> int:
    """Add and return the number of clusters of which hcheck says anything else about the room for failovers."""
    dice, wrong, short = random.Random(0), 0, 0
    for seed in range(CHECKED):
        count = dice.randint(2, 8)
        found = cluster(count + 1, 12 * count, dice.choice(KINDS), seed, dice.uniform(*FULL))
        theirs = hcheck(found)
        failover = Failover(found.nodes, found.groups, [group.node for group in found.groups])
        stranded = any(failover.stranded(frozenset([node.name])) for node in found.nodes)
        lacking = PairImbalance(found.nodes, found.groups, found.paired, found.spaces).lacking()
        wrong += (stranded, len(lacking)) != (theirs > 0, theirs)
        short += theirs > 0
    note = f"of {CHECKED}; {short} lack room for a failover"
    bench.add("clusters with pairs where hcheck disagrees", [wrong], "", target="0", note=note)
    return wrong


def seconds(count: int, vms: int) -> tuple[float, str]:
    """Return the processor time of the plan for a cluster that has grown, and what it gains."""
    found, start = cluster(count, vms, "grown", 0), time.process_time()
    moves = balancing_pairs(PairPlanner(found.nodes, found.groups, found.paired, found.spaces))
    taken = time.process_time() - start
    before, after = (
        PairImbalance(one.nodes, one.groups, one.paired, one.spaces) for one in (found, found.after(moves))
    )
    return taken, f"{len(moves)} VMs change, imbalance from {before.value:.1f} to {after.value:.1f}"


def run(bench: Bench) -> int:
    """Add all figures; return the number of clusters where hbal is better, or hcheck disagrees."""
    worse = 0
    for count, vms, seeds in COMPARED:
        clusters = [cluster(count, vms, kind, seed) for kind in KINDS for seed in range(seeds)]
        worse += compare(bench, f"{len(clusters)} clusters of {count} nodes, {vms} VMs with pairs", clusters)
    bench.add("clusters with pairs where hbal is better", [worse], "", target="0")
    for count, vms in TIMED:
        taken, note = seconds(count, vms)
        bench.add(
            f"plan to balance {vms:,} VMs with pairs on {count} nodes (a larger node is new)", [taken], "s", note=note
        )
    return worse + disagreements(bench)
