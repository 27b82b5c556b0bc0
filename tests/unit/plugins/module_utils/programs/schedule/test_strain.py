"""Balancing all the time, on a simulated cluster whose guests are as busy as a test says."""

from __future__ import annotations

import random
from dataclasses import replace
from itertools import pairwise

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha import balance
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.view import read_view
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.load import NodeLoad
from ansible_collections.cairn.hci.plugins.module_utils.programs.schedule import move, strain

from ...cluster.ha.conftest import build

FIXTURES = (build,)
SETTINGS = move.DEFAULTS | {"threshold": 15}
EVEN = {f"vm{number}": f"node{number % 3 + 1}" for number in range(9)}


@pytest.fixture
def watched(build, monkeypatch, tmp_path):
    """Return a function that looks twice a minute, and returns the ways of the VMs. `busy` has the loads."""
    monkeypatch.setattr(strain, "FILE", tmp_path / "imbalance.json")
    monkeypatch.setattr(move, "balance_settings", lambda _cib: SETTINGS)
    monkeypatch.setattr(move, "unrest", lambda: iter(()))

    def watch(at, busy, minutes, terms=None):
        cluster, look = build({name: (terms or {}).get(name, {}) for name in at}, at), [0]

        def measure(nodes, _seconds):
            places, now = cluster.table.places(), busy(look[0] / 2)
            return {node: NodeLoad(4, {vm: now.get(vm, 0) for vm in places if places[vm] == node}) for node in nodes}

        def later():
            view = read_view()
            return replace(view, now=view.now + 30 * look[0])

        monkeypatch.setattr(move, "measure_load", measure)
        for module in (move, balance):
            monkeypatch.setattr(module, "read_view", later)
        ways = {name: [node] for name, node in at.items()}
        for look[0] in range(2 * minutes):
            if move.is_strained(None):
                move.relieve(None)
            for name, node in cluster.table.places().items():
                ways[name] += [node] if node != ways[name][-1] else []
        assert not cluster.starts
        return {name: way for name, way in ways.items() if len(way) > 1}

    return watch


def on_node1(_minute):
    return dict.fromkeys(("vm0", "vm3", "vm6"), 1)


@pytest.mark.parametrize(("minutes", "moves"), [(9, False), (11, True)])
def test_an_imbalance_must_last_for_the_hold_time(watched, minutes, moves):
    assert bool(watched(EVEN, on_node1, minutes)) == moves


def test_bursts_move_nothing(watched):
    assert watched(EVEN, lambda minute: on_node1(minute) if minute % 9 else {}, 40) == {}


def test_a_load_that_wanders_from_node_to_node_moves_nothing(watched):
    assert watched(EVEN, lambda minute: {vm: 1 for vm in EVEN if EVEN[vm] == f"node{minute // 2 % 3 + 1:g}"}, 40) == {}


def test_an_exception_stays(watched):
    assert (
        watched(EVEN, on_node1, 11, {name: {"balance": False} for name in ("vm0", "vm3")})
        .keys()
        .isdisjoint({"vm0", "vm3"})
    )


@pytest.mark.parametrize("seed", range(3))
def test_under_loads_that_wander_slowly_no_vm_moves_twice_in_a_day(watched, seed):
    def busy(minute):
        return dict.fromkeys(random.Random(f"{seed} {minute // 15}").sample(sorted(EVEN), 3), 1.3)

    ways = watched(dict.fromkeys(EVEN, "node1"), busy, 90)
    assert {len(way) for way in ways.values()} == {2}


def test_a_vm_never_goes_back(watched, monkeypatch):
    monkeypatch.setattr(balance, "REST_SECONDS", 0)
    ways = watched(EVEN, lambda minute: dict.fromkeys(random.Random(minute // 12).sample(sorted(EVEN), 3), 1.3), 180)
    assert any(len(way) > 2 for way in ways.values())
    assert not any(there == back[::-1] for way in ways.values() for there, back in pairwise(pairwise(way)))
