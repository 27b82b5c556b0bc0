"""Whatever fails and whenever: the VM never runs twice, loses no write, and repeating the command finishes its move."""

from __future__ import annotations

import random

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations import custody
from ansible_collections.cairn.hci.plugins.module_utils.verbs.move_to_cluster import send

from .world import FAULTS, HARMLESS, RUNNING, VM, World

pytest.importorskip("libvirt")


def finish(world):
    """Repeat the command until it succeeds; without a further fault, the next run must, or the one after a cancel."""
    spare = 2
    while not world.move():
        spare -= not world.faults or world.steps > max(world.faults)
        assert spare >= 0, f"repeating doesn't finish the move: {world.said}"
    assert (world.source.guest, world.source.disk, world.source.managed) == (None, None, False)
    assert (world.target.guest, world.target.disk, world.target.managed) == (RUNNING, world.written, True)


def steps_of_a_move(patch):
    world = World(patch, {})
    assert world.move()
    return world.steps


def test_a_move_there_and_back_restarts_nothing(monkeypatch):
    world = World(monkeypatch, {})
    for _way in range(3):
        assert world.move()
        assert (world.source.guest, world.target.guest, world.restarts) == (None, RUNNING, 0)
        world.turn()


def test_the_floating_address_is_withdrawn_once_the_vm_runs_elsewhere(monkeypatch):
    world, withdrawn = World(monkeypatch, {}), []
    monkeypatch.setattr(send, "withdraw_floating", lambda vms: withdrawn.append((vms, world.target.guest)))
    assert world.move()
    assert withdrawn == [([VM], RUNNING)]


@pytest.mark.parametrize("fault", FAULTS)
def test_a_fault_at_any_step(monkeypatch, fault):
    count = steps_of_a_move(monkeypatch)
    assert count > 50
    for step in range(1, count + 1):
        with monkeypatch.context() as patch:
            world = World(patch, {step: fault})
            finish(world)
            assert world.restarts <= (fault not in HARMLESS), f"a needless restart after step {step}"


@pytest.mark.parametrize("first", range(0, 400, 100))
def test_histories_of_faults_on_the_way_there_and_back(monkeypatch, first):
    count = steps_of_a_move(monkeypatch)
    for seed in range(first, first + 100):
        chance = random.Random(seed)
        # They come in bursts, because the moment of the decision is short.
        bursts = [chance.randrange(1, 3 * count) for _burst in range(chance.randint(1, 5))]
        faults = {at + chance.randrange(8): chance.choice(FAULTS) for at in bursts for _one in range(3)}
        with monkeypatch.context() as patch:
            world = World(patch, faults)
            try:
                finish(world)
                world.turn()
                finish(world)
            except AssertionError as error:
                pytest.fail(f"seed {seed}, faults {sorted(faults.items())}: {error}")


@pytest.mark.parametrize(
    ("rule", "instead", "fault"),
    [
        ("refuse_start", lambda _store, _vm: "", "source"),
        ("give", lambda _store, _ticket: True, "guest"),
    ],
)
def test_the_simulation_notices_a_missing_rule(monkeypatch, rule, instead, fault):
    count = steps_of_a_move(monkeypatch)
    monkeypatch.setattr(custody, rule, instead)

    def try_all():
        for step in range(1, count + 1):
            finish(World(monkeypatch, {step: fault}))

    with pytest.raises(AssertionError, match=r"it runs twice|writes are lost"):
        try_all()


def given_and_unheard(monkeypatch):
    """Return a world whose link failed just after the source had given the VM."""
    for step in range(1, steps_of_a_move(monkeypatch)):
        world = World(monkeypatch, {step: "link"})
        waiting = world.play("receive", {"ticket": world.play("send", {})["ticket"]})
        if world.play("send", {"ticket": waiting["ticket"]}):
            return world
    raise AssertionError("the VM is never given")


def test_the_source_takes_a_vm_back_that_the_target_has_dropped(monkeypatch):
    world = given_and_unheard(monkeypatch)
    assert world.play("send", {"cancel": True})["stage"] == "given"
    dropped = world.play("receive", {})
    assert world.play("send", {"ticket": dropped["ticket"]})["stage"] == "kept"
    world.source.fail_over()
    assert (world.source.guest, world.target.guest, world.target.disk) == (RUNNING, None, None)


def test_the_source_does_without_a_lost_target_only_by_its_name(monkeypatch):
    world = given_and_unheard(monkeypatch)
    assert world.play("send", {"lost": "another"}) is None
    assert f"{VM} has moved to the cluster of node" in custody.refuse_start(world.source.records, VM)
    assert world.play("send", {"lost": "node"})["stage"] == "kept"
    world.source.fail_over()
    assert world.source.guest == RUNNING
