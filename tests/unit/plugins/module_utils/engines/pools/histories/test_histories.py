"""The rules of mirrored pools in seeded histories of a simulated cluster.

In each history, no stale copy is used or overwrites the other, no two QEMUs write, and the cluster heals by itself
unless its last current copy fails. Then it heals once a person has chosen a copy. A failure prints the seed and the
history. HISTORIES=50 in the environment runs 50 times as many.
"""

from __future__ import annotations

import os
import sys
from collections.abc import Callable
from pathlib import Path
from types import ModuleType
from unittest.mock import patch

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools import drbd

from .cluster import Cluster

SCALE = int(os.environ.get("HISTORIES", "1"))
OUTAGES = ("link", "link", "store", "no majority", "all links")
LOSSES = ("power", "power", "power cut", "reboot", "lying fence")
DISKS = ("disk", "disk", "dead disk")
WORK = ("migrate", "migrate", "rest", "move", "job")
History = Callable[[Cluster], None]


def mix(cluster: Cluster, *groups: tuple[str, ...]) -> None:
    """One fault of each group, overlapping."""
    random = cluster.random
    span = random.choice((3, 10, 25))
    cluster.play([(random.uniform(0, span), random.choice(kinds), random.uniform(0, span)) for kinds in groups])


def outages(cluster: Cluster) -> None:
    """What passes by itself restarts nothing."""
    mix(cluster, *[OUTAGES] * cluster.random.randint(1, 4))
    cluster.require(not cluster.starts, "an outage restarts the VM")


def second_lost(cluster: Cluster) -> None:
    """The VM waits only until DRBD has noticed, and the handler has written."""
    cluster.lateness = 0
    cluster.play([(1, cluster.random.choice(("second's link", "second's power")), 20)])
    cluster.require(not cluster.starts and cluster.longest_wait < 10, "the VM waits for its second node")


def by_hand(cluster: Cluster) -> None:
    """The ownership follows a migration that nobody has told the pool about."""
    cluster.lateness = 0
    cluster.play([(1, "virsh migrate", 0), (15, "second's link", 20)])
    cluster.require(not cluster.starts and cluster.longest_wait < 10, "the VM waits for its second node")


def flapping(cluster: Cluster) -> None:
    """The link fails again just when the record is about to have both copies."""
    random, cluster.lateness = cluster.random, 0.3
    cluster.play([(random.uniform(0, 60), "link", random.uniform(0, 3)) for _cut in range(8)])
    cluster.require(not cluster.starts, "an outage restarts the VM")


def rivals(cluster: Cluster) -> None:
    """Both nodes want a volume that nobody has."""
    random, cluster.lateness = cluster.random, 0.3
    wishes = [(random.uniform(2, 14), kind, 4) for kind in ("job", "job", "job", "job", "link")]
    cluster.play([(0, "rest", 0), *wishes])


def stop_and_link(cluster: Cluster) -> None:
    """The link fails while the VM stops, and is still out when it starts again."""
    cluster.lateness = 0.6
    cluster.play([(0, "rest", 0), (cluster.random.uniform(0, 3), "link", 30)])


def return_and_disk(cluster: Cluster) -> None:
    """A disk fails when the second node has caught up, but the record may not say so yet."""
    random = cluster.random
    cluster.play([(0, "link", 8), (random.uniform(8, 18), "disk", 5), (random.uniform(12, 25), "power cut", 5)])


def reboot_and_disk(cluster: Cluster) -> None:
    """A disk fails for a moment when the second node has left in order, but the record may not say so yet."""
    cluster.play([(0, "reboot", 8), (cluster.random.uniform(0, 1), "disk", 3)])


def move_and_disk(cluster: Cluster) -> None:
    cluster.play([(0, "move", 0), (cluster.random.uniform(0, 6), "disk", 3), (8, cluster.random.choice(LOSSES), 3)])


def losses(cluster: Cluster) -> None:
    mix(cluster, OUTAGES, OUTAGES, LOSSES, LOSSES + WORK)


def disks(cluster: Cluster) -> None:
    mix(cluster, DISKS, LOSSES, OUTAGES, DISKS + OUTAGES + WORK)


def work(cluster: Cluster) -> None:
    mix(cluster, WORK, WORK, OUTAGES, WORK + LOSSES)


def anything(cluster: Cluster) -> None:
    mix(cluster, *[OUTAGES + LOSSES + DISKS + WORK] * cluster.random.randint(2, 9))


HISTORIES = {
    outages: 200,
    second_lost: 50,
    by_hand: 50,
    flapping: 200,
    rivals: 300,
    stop_and_link: 300,
    return_and_disk: 300,
    reboot_and_disk: 300,
    move_and_disk: 300,
    losses: 400,
    disks: 500,
    work: 400,
    anything: 500,
}


def load(mutation: tuple[str, ...] = ()) -> list[ModuleType]:
    """Return rules.py and custody.py. `mutation` is the name of one, a piece of its source, and what replaces that."""
    found = []
    with patch.dict(sys.modules), patch.dict(vars(drbd)):
        for name in ("rules", "custody"):
            path = Path(str(drbd.__file__)).with_name(f"{name}.py")
            source = path.read_text()
            if mutation and mutation[0] == name:
                assert source.count(mutation[1]) == 1, "the mutation no longer fits the source"
                source = source.replace(mutation[1], mutation[2])
            module = ModuleType(f"{drbd.__name__}.{name}")
            module.__package__ = drbd.__name__
            vars(drbd)[name] = sys.modules[module.__name__] = module
            exec(compile(source, path, "exec"), vars(module))
            found.append(module)
    return found


def run(history: History, programs: list[ModuleType], scale: int = SCALE) -> None:
    for seed in range(scale * HISTORIES[history]):
        history(Cluster(programs[0], programs[1], f"{history.__name__} {seed}"))


@pytest.mark.parametrize("history", HISTORIES)
def test_histories(history: History) -> None:
    run(history, load())


STALE = "a stale copy|two QEMUs"
MUTATIONS = {
    "a copy starts that is not current": (
        ("rules", "if view.node not in record.current:", "if False:"),
        losses,
        STALE,
    ),
    "the handler writes nothing": (
        ("custody", "return rules.claimed(record, view)", "return rules.claimed(record, view) and None"),
        losses,
        STALE,
    ),
    "the handler goes on without a majority": (
        ("custody", "if copy.view().peer else Verdict.UNDECIDED", "if copy.view().peer else Verdict.GRANTED"),
        losses,
        STALE,
    ),
    "an equal record is not written": (
        ("custody", "rules.claimed(record, view)", "None if (new := rules.claimed(record, view)) == record else new"),
        flapping,
        STALE,
    ),
    "DRBD is asked before the record is read": (
        (
            "custody",
            "copy.change(lambda record: rules.tended(record, copy.view()))",
            "view = copy.view()\n    copy.change(lambda record: rules.tended(record, view))",
        ),
        flapping,
        STALE,
    ),
    "anybody restores the second copy": (
        (
            "rules",
            "    if view.node != record.owner:\n        return None",
            "    if view.node != record.owner:\n"
            "        return replace(record, current=record.pair) if _in_sync(record, view) else None",
        ),
        flapping,
        STALE,
    ),
    "anybody claims": (
        ("rules", "    if view.node != record.owner:\n        raise", "    if False:\n        raise"),
        losses,
        STALE,
    ),
    "a copy starts that has not met its peer": (
        ("rules", "record.is_whole or not view.ahead", "not record.is_whole and not view.ahead"),
        disks,
        STALE,
    ),
    "being named alone is enough": (
        ("rules", "record.is_whole or not view.ahead", "record.is_whole"),
        return_and_disk,
        STALE,
    ),
    "a blank copy stays current": (
        ("rules", "    # It may have written alone without", "    return record\n    #"),
        disks,
        STALE,
    ),
    "meeting a blank copy makes one current": (
        ("rules", " and set(good) & set(record.current)", ""),
        disks,
        STALE,
    ),
    "the pair changes while connected": (("custody", "    copy.disconnect()\n", ""), move_and_disk, STALE),
    "a job takes over": (("rules", " and not take_over)", " and False)"), work, "a job takes"),
    "the owner is not confirmed": (
        ("rules", "if view.node not in (record.owner, record.beside):", "if False:"),
        rivals,
        STALE + "|a job takes",
    ),
    "the ownership stays with the source": (
        ("rules", "if not view.primary and (record.beside or", "if False and (record.beside or"),
        by_hand,
        "the VM waits",
    ),
    "a release puts the peer back": (
        ("rules", "if found.is_whole and not record.is_whole else", "if False else"),
        stop_and_link,
        "does not heal",
    ),
    "a choice leaves the current copies as they are": (
        ("rules", "current=(view.node,), writing=view.primary", "writing=view.primary"),
        disks,
        "choice does not help",
    ),
}


@pytest.mark.parametrize(("mutation", "history", "finding"), MUTATIONS.values(), ids=MUTATIONS)
def test_the_histories_find_a_mistake(mutation: tuple[str, ...], history: History, finding: str) -> None:
    programs = load(mutation)
    with pytest.raises(AssertionError, match=f"^.*({finding})"):
        run(history, programs, 3)
