"""A move between two managers with real queues, inventories and housekeepers. The playbooks are played."""

from __future__ import annotations

from contextlib import ExitStack
from datetime import UTC, datetime
from functools import partialmethod
from unittest.mock import Mock

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.command import wait
from cairn.client import Cairn
from cairn.errors import Conflict, Forbidden, Missing, Refused, Unavailable
from cairn.models import Edit, Handover, Move, MoveOrder, MoveStep, Problem, Reach, Role, Run, RunState, Vm, VmState
from cairn.server.guests import housekeeper
from cairn.server.guests.departures import Departures
from cairn.server.moves import journey
from cairn.server.peers import peer
from cairn.server.runs.folder import Folder, Progress

from ..demo.served import await_reach, join, serve
from ..tenants.conftest import Site

VM = "shipping1"
VARIABLES = {"vm_memory": "3GiB", "vm_nics": [{"name": "lan", "network": "lan", "mac": "52:54:00:00:00:07"}]}
# What each ticket leads to.
NEXT = {"": "offered", "offered": "arriving", "arriving": "given", "given": "arrived", "arrived": "left"}
NEXT |= {"kept": "dropped"}


class World:
    """Two clusters. The VM is in east."""

    def __init__(self, sites):
        self.sites, self.failing, self.runs, self.variables = sites, "", [], VARIABLES
        self.place(sites["east"], Vm(name=VM, state=VmState.RUNNING, node="node1"))

    def place(self, site, vm):
        others = [one for one in site.cluster.now.vms if one.name != VM]
        site.cluster.now.vms = [*others, *([vm] if vm else [])]

    def end(self, folder):
        """End a run instead of launching it."""
        name, site = next(one for one in self.sites.items() if one[1].parts.settings.home in folder.path.parents)
        run, now = folder.run(), datetime.now(UTC)
        done = Progress(started=now, ended=now, state=RunState.DONE)
        if run.verb in ("send", "receive"):
            stage = "kept" if run.answers.get("cancel") else NEXT[run.answers.get("ticket", "")]
            self.runs.append((name, stage, run))
            done.handover = Handover(vm=VM, stage=stage, ticket="" if stage in ("left", "dropped") else stage)
            if stage in self.failing.split():
                done.state, done.problems, done.handover = RunState.FAILED, [Problem(text="The link is cut.")], None
            elif stage == "arrived":
                self.place(site, Vm(name=VM, state=VmState.RUNNING, node="node3"))
                done.handover.variables, done.handover.group = self.variables, "shop"
            elif stage == "left":
                self.place(site, Vm(name=VM, state=VmState.STOPPED, available=False))
        folder.write_progress(done)


@pytest.fixture
def world(tmp_path, reader, monkeypatch):
    for module, name in ((peer, "ASK_EVERY_SECONDS"), (journey, "LOOK_SECONDS"), (housekeeper, "LOOK")):
        monkeypatch.setattr(module, name, 0.1)
    sites = {}
    for name in ("east", "west"):
        (tmp_path / name).mkdir()
        site = sites[name] = Site(tmp_path / name, reader)

        def state(*, watching=True, site=site):
            vms = [
                vm.model_copy(update={"declared": vm.name in site.inventory.declared().vms})
                for vm in site.cluster.now.vms
            ]
            return site.cluster.now.model_copy(update={"vms": vms})

        site.cluster.state = state
    found = World(sites)
    monkeypatch.setattr(Folder, "launch", partialmethod(lambda folder, world: world.end(folder), found))
    with ExitStack() as running:
        found.east, found.west = (running.enter_context(serve(one.parts, one.app)) for one in sites.values())
        with found.east.client() as cairn:
            cairn.apply(cairn.propose(Edit(host=VM, new=True, settings=VARIABLES)).id)
        join(found.east, "west", found.west)
        yield found


@pytest.fixture
def east(world):
    return world.east


def moved(world, **order):
    with world.east.client() as cairn:
        move = cairn.start_move(MoveOrder(vm=VM, **order))
        assert wait(lambda: cairn.move(move.id).ended, 300, pause=0.1)
        return cairn.move(move.id)


def having(world):
    return [name for name, site in world.sites.items() if VM in site.inventory.declared().vms]


def test_a_vm_leaves_one_inventory_and_enters_the_other_and_returns(world, cairn):
    code, said = cairn("cluster", "move", VM, "--to", "west", "--network", "lan=office", "--pool", "fast")
    assert (code, said.splitlines()[0]) == (0, f"{VM} has moved to west."), said
    assert [(name, stage, run.author) for name, stage, run in world.runs] == [
        *(("east", "offered", "ops1"), ("west", "arriving", "ops1 via east"), ("east", "given", "ops1")),
        *(("west", "arrived", "ops1 via east"), ("east", "left", "ops1")),
    ]
    assert world.runs[1][2].answers == {"vm": VM, "ticket": "offered", "networks": '{"lan": "office"}', "pool": "fast"}
    assert having(world) == ["west"]
    assert VM in world.west.parts.inventory.declared().groups["shop"]
    with world.east.client() as home:
        (removal,) = (one for one in home.changes() if one.title == f"{VM}: moved to another cluster")
        with pytest.raises(Conflict, match="would run twice"):
            home.revert(removal.id)

    back = moved(world, source="west", to="east")
    assert (back.state, back.problems, having(world)) == (RunState.DONE, [], ["east"])
    # A manager that restarts finds the first move's runs again.
    world.place(world.sites["east"], Vm(name=VM, state=VmState.STOPPED, available=False))
    Departures(world.east.parts).look()
    assert having(world) == ["east"]


def test_a_failed_copy_is_ended_in_both_clusters(world):
    world.failing = "given"
    move = moved(world, to="west")
    assert (move.state, [one.text for one in move.problems]) == (RunState.FAILED, ["The link is cut."])
    assert move.result.startswith(f"{VM} stays in east.")
    assert [stage for _name, stage, _run in world.runs[-2:]] == ["kept", "dropped"]
    assert having(world) == ["east"]


def test_user_data_is_left_to_a_person(world):
    world.variables = VARIABLES | {"vm_user_data": True}
    move = moved(world, to="west")
    assert (move.state, having(world)) == (RunState.DONE, [])
    assert "copy vm_user_data" in move.problems[0].text


def test_it_needs_the_right_in_both_clusters(world):
    with world.east.client() as home, world.west.client() as there:
        for order, error in (
            (MoveOrder(vm=VM, to="north"), Missing),
            (MoveOrder(vm=VM, to="east"), Refused),
            (MoveOrder(vm="nobody", to="west"), Missing),
        ):
            with pytest.raises(error):
                home.start_move(order)
        there.give_trust(there.trusts()[0].model_copy(update={"role": Role.OPERATE}))
        with pytest.raises(Forbidden, match="the whole of west"):
            home.start_move(MoveOrder(vm=VM, to="west"))
    assert world.runs == []


def test_a_check_changes_nothing_and_only_its_author_sees_a_move(world):
    move, users = moved(world, to="west", check=True), world.east.parts.users
    assert (move.state, [run.check for *_other, run in world.runs]) == (RunState.DONE, [True, True])
    with world.east.client(users.start(users.person("audit1"), "test")) as viewer, pytest.raises(Missing):
        viewer.move(move.id)


@pytest.mark.parametrize(("trusts", "state"), [(True, RunState.DONE), (False, RunState.FAILED)])
def test_a_silent_target_is_waited_for_after_the_copy(world, monkeypatch, trusts, state):
    west = world.east.parts.peers.all["west"]

    async def ask(*arguments, answer=west.ask):
        if world.runs and world.runs[-1][1] == "given":
            raise Unavailable("Its manager does not answer.")
        return await answer(*arguments)

    with world.east.client() as home, world.west.client() as there:
        with monkeypatch.context() as silence:
            silence.setattr(west, "ask", ask)
            move = home.start_move(MoveOrder(vm=VM, to="west"))
            assert wait(lambda: any("west: Its manager" in one.note for one in home.move(move.id).steps), 60, pause=0.1)
            await_reach(world.east, "west", Reach.UNREACHABLE)
            if not trusts:
                there.take_trust_back("east")
        assert wait(lambda: home.move(move.id).ended, 120, pause=0.1)
        assert home.move(move.id).state == state


def test_a_problem_of_several_steps_is_said_once(world):
    world.failing = "arriving dropped"
    assert [one.text for one in moved(world, to="west").problems] == ["The link is cut."]


def test_the_form_says_what_is_in_the_way(world, browse):
    browser, order = browse(), MoveOrder(vm=VM, source="east", to="west")
    assert "has a VM web1 already" in browser.get("/moves/new?vm=web1").text
    assert "already" not in browser.get(f"/moves/new?vm={VM}").text
    with world.west.client() as there:
        there.give_trust(there.trusts()[0].model_copy(update={"role": Role.LOOK}))
    assert "for the whole of west" in browser.get(f"/moves/new?vm={VM}").text
    world.east.parts.moves["m1"] = Move(id="m1", order=order, author="ops1", started=datetime.now(UTC))
    assert browser.get(f"/moves/new?vm={VM}").headers["location"] == "/moves/m1"


def test_the_chosen_cluster_is_the_source(world, cairn):
    assert cairn("--cluster", "west", "cluster", "list")[0] == 0
    assert VM in cairn("--cluster", "west", "cluster", "vms")[1]
    assert cairn("--cluster", "west", "cluster", "move", "web1", "--to", "east", "--check")[0] == 0
    assert [name for name, *_other in world.runs] == ["west", "east"]


@pytest.mark.parametrize(
    ("end", "sentence"), [(KeyboardInterrupt(), "The move goes on"), (Unavailable("Gone."), "same command again")]
)
def test_the_command_says_what_it_waits_for_and_leaves_behind(cairn, monkeypatch, end, sentence):
    step = MoveStep(cluster="west", title="Receive", note="Waits for a backup")
    move = Move(id="m1", order=MoveOrder(vm=VM, to="west"), author="ops1", started=datetime.now(UTC), steps=[step])
    monkeypatch.setattr(Cairn, "start_move", Mock(return_value=move))
    monkeypatch.setattr(Cairn, "move", Mock(side_effect=[move, move, end]))
    code, said = cairn("cluster", "move", VM, "--to", "west")
    assert (bool(code), said.count(step.note), sentence in said) == (True, 1, True), said


def test_a_move_does_not_wait_for_its_own_step(monkeypatch):
    step, notes = MoveStep(cluster="east", title="Send"), []
    run = Run(id="r1", verb="send", title="Send", author="ops1", queued=datetime.now(UTC), waits="the step before")
    side = Mock(**{"run.return_value": run.model_copy(update={"state": RunState.DONE, "waits": ""})})
    monkeypatch.setattr(journey, "time", Mock(sleep=lambda _seconds: notes.append(step.note), monotonic=lambda: 0))
    journey.Journey(Mock(), side, side)._follow(side, run, step)
    assert notes == [""]
