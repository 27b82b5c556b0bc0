"""Draw faults, their lengths and their overlaps from a seed, and say which VMs they may restart. Pure."""

from __future__ import annotations

import math
import random
from collections.abc import Sequence
from dataclasses import dataclass
from typing import NamedTuple

# The seconds of a fault that passes by itself, and of one that lasts.
SHORT, LONG = (1.0, 7.0), (20.0, 45.0)
# The faults of an episode, and how often each number is drawn.
TOGETHER = {1: 4, 2: 4, 3: 2}
# Faults that are closer than these seconds count as one, because the cluster hasn't recovered in between.
RECOVERY = 10.0
# ha_silence_seconds. A node that has stepped aside, or has had several faults, needs a second of it to come back.
PAUSE = 8
# The seconds before a fault in which the migration and the backup are requested, so that it hits each of their phases.
LEAD = 5.0


class Kind(NamedTuple):
    """A kind of fault: the nodes that it hits, and the seconds for which it must restart none of their VMs.

    `alone` applies unless another fault is near. Then `combined` does, for the time of them all.
    """

    nodes: int
    alone: float = math.inf
    combined: float = math.inf


KINDS = {
    "power": Kind(1, 0, 0),
    "silent": Kind(1, PAUSE, PAUSE - 1),
    "storage_link": Kind(1, PAUSE, PAUSE - 1),
    "deaf": Kind(1, PAUSE, PAUSE - 1),
    "mtu": Kind(1, PAUSE, PAUSE - 1),
    "pair": Kind(2, PAUSE - 1, PAUSE - 1),
    "pair_storage": Kind(2, combined=PAUSE - 1),
    "one_way": Kind(2, combined=PAUSE - 1),
    "management_link": Kind(1),
    "switch": Kind(0),
    "frozen_osd": Kind(1),
    "hanging_disk": Kind(1),
    "killed_osd": Kind(1),
    "frozen_monitor": Kind(1),
    "killed_libvirtd": Kind(1),
}


@dataclass(frozen=True)
class Fault:
    """A fault, with its times in seconds since the episode began."""

    kind: str
    nodes: tuple[str, ...]
    start: float
    seconds: float

    @property
    def end(self) -> float:
        """When it is repaired."""
        return self.start + self.seconds

    def __str__(self) -> str:
        """Describe it."""
        return f"{' '.join((self.kind, *self.nodes))} at {self.start:.1f} for {self.seconds:.1f} s"


@dataclass(frozen=True)
class Episode:
    """Faults after which the cluster must heal, and the VMs that are migrated and backed up meanwhile."""

    faults: tuple[Fault, ...]
    migrates: str
    backs_up: str
    # The node that requests both, and when.
    asks: str
    at: float

    def __str__(self) -> str:
        """Describe it."""
        work = f"at {self.at:.1f}, {self.asks} has {self.migrates} migrated and {self.backs_up} backed up"
        return "; ".join([*map(str, self.faults), work])


def draw(seed: int, count: int, nodes: Sequence[str], guests: Sequence[str]) -> list[Episode]:
    """Return episodes with `count` faults in all. A larger count only adds to those of a smaller one."""
    dice, episodes = random.Random(seed), []
    while count > 0:
        (together,) = dice.choices(list(TOGETHER), list(TOGETHER.values()))
        faults: list[Fault] = []
        for _number in range(together):
            kind = dice.choice(list(KINDS))
            # The next one begins during the last, or just after it.
            start = dice.uniform(faults[-1].start, faults[-1].end + 3) if faults else dice.uniform(0, LEAD)
            seconds = dice.uniform(*dice.choice((SHORT, LONG)))
            faults.append(Fault(kind, tuple(dice.sample(nodes, KINDS[kind].nodes)), round(start, 1), round(seconds, 1)))
        at = round(max(0.0, dice.choice(faults).start - dice.uniform(0, LEAD)), 1)
        episodes.append(
            Episode(tuple(faults[:count]), dice.choice(guests), dice.choice(guests), dice.choice(nodes), at)
        )
        count -= together
    return episodes


def chains(faults: Sequence[Fault]) -> list[list[Fault]]:
    """Group the faults between which the cluster can't recover."""
    groups: list[list[Fault]] = []
    for fault in sorted(faults, key=lambda one: one.start):
        if not groups or fault.start > max(one.end for one in groups[-1]) + RECOVERY:
            groups.append([])
        groups[-1].append(fault)
    return groups


def excused(faults: Sequence[Fault]) -> set[str]:
    """Return the nodes whose VMs these faults may restart."""
    found: set[str] = set()
    for chain in chains(faults):
        span = max(fault.end for fault in chain) - chain[0].start
        for fault in chain:
            kind = KINDS[fault.kind]
            if round(span, 1) > (kind.alone if len(chain) == 1 else kind.combined):
                found.update(fault.nodes)
    return found
