"""The faults that a seed draws, and the restarts that they excuse."""

from __future__ import annotations

import pytest

from tests.lab.harness.drawing import KINDS, Fault, draw, excused

NODES, GUESTS = ["a", "b", "c"], ["web", "db"]


def faults(seed, count):
    return [fault for episode in draw(seed, count, NODES, GUESTS) for fault in episode.faults]


def test_a_seed_draws_the_same_faults_however_many():
    assert [len(faults(1, count)) for count in range(8)] == list(range(8))
    assert faults(1, 100)[:37] == faults(1, 37) != faults(2, 37)


def test_all_kinds_lengths_and_overlaps_are_drawn():
    episodes, drawn = draw(3, 300, NODES, GUESTS), faults(3, 300)
    assert {(fault.kind, fault.seconds > 10) for fault in drawn} == {(kind, long) for kind in KINDS for long in (0, 1)}
    assert all(len(set(fault.nodes)) == KINDS[fault.kind].nodes for fault in drawn)
    assert {len(episode.faults) for episode in episodes} == {1, 2, 3}
    assert {one.faults[1].start < one.faults[0].end for one in episodes if one.faults[1:]} == {True, False}


@pytest.mark.parametrize(
    ("given", "nodes"),
    [
        ([("power", "a", 0, 1)], "a"),
        ([("silent", "a", 0, 8)], ""),
        ([("silent", "a", 0, 20)], "a"),
        ([("silent", "a", 0, 5), ("deaf", "a", 6, 5)], "a"),
        ([("silent", "a", 0, 5), ("deaf", "a", 16, 5)], ""),
        ([("pair", "ab", 0, 30)], "ab"),
        ([("pair_storage", "ab", 0, 45)], ""),
        ([("pair_storage", "ab", 0, 45), ("frozen_osd", "c", 5, 5)], "ab"),
        ([("frozen_osd", "a", 0, 45), ("switch", "", 3, 45), ("hanging_disk", "b", 9, 45)], ""),
        ([("power", "c", 0, 30), ("frozen_monitor", "a", 3, 45)], "c"),
    ],
)
def test_only_the_loss_of_a_node_or_its_storage_excuses_a_restart(given, nodes):
    assert excused([Fault(kind, tuple(names), start, seconds) for kind, names, start, seconds in given]) == set(nodes)
