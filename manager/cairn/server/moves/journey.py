"""Carries the tickets of a move between two clusters, in a thread.

Only the clusters' records say where a VM belongs. So nothing is stored here, and the same order finishes a move that
the manager has lost.
"""

from __future__ import annotations

import json
import logging
import secrets
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from datetime import UTC, datetime
from functools import partial

from ansible_collections.cairn.hci.plugins.module_utils.base.resource import Object, ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations.custody import Stage
from ansible_collections.cairn.hci.plugins.plugin_utils.verbs.courier import RECEIVE, SEND, Courier
from ansible_collections.cairn.hci.plugins.plugin_utils.vm.cloud_init import PRIVATE

from cairn.errors import Conflict, Forbidden, Missing, Refused, Unavailable
from cairn.models import UNDER_WAY, Level, Move, MoveOrder, MoveStep, Order, Problem, Run, RunState
from cairn.server.moves.sides import Side, side_of
from cairn.server.overview import Overview

LOOK_SECONDS = 1.0
# Runs outlive their manager, and a manager whose node is lost starts on another one.
SILENT_SECONDS = 600
INVENTORY_SECONDS = 120
REMEMBERED = 100
TITLES = {SEND: "Send", RECEIVE: "Receive"}
log = logging.getLogger(__name__)
_beginning = threading.Lock()


class Journey:
    """One attempt. Others only read `move`."""

    def __init__(self, move: Move, source: Side, target: Side) -> None:
        self.move, self.order, self.sides = move, move.order, {SEND: source, RECEIVE: target}
        # The variables that the target's inventory gets.
        self.declared: Object = {}

    def travel(self) -> None:
        """Take all steps, and say how it has ended."""
        move, order, state = self.move, self.order, RunState.FAILED
        chosen = order.model_dump(include={"network", "networks", "pool", "pools", "group"}, exclude_defaults=True)
        answers = {name: json.dumps(one) if isinstance(one, dict) else one for name, one in chosen.items()}
        try:
            courier = Courier(order.vm, answers, self._step, order.source, order.to)
            move.result, state = courier.carry(cancel=order.cancel, check=order.check), RunState.DONE
            if not order.check and move.steps[-1].stage == Stage.LEFT:
                self._await_inventories()
        except ResourceError as error:
            move.result = str(error)
        except Exception:
            log.exception("The move of %s has stopped", order.vm)
            move.result = "The manager made a mistake, and its log says more. Move the VM again, which finishes this."
        move.ended, move.state = datetime.now(UTC), state

    def _step(self, verb: str, answers: Object) -> Object | None:
        """Run one step. Return its stage and its ticket; None after a failure."""
        side = self.sides[verb]
        step = MoveStep(cluster=side.name, title=f"{TITLES[verb]} {self.order.vm}")
        self.move.steps = [*self.move.steps, step]
        try:
            order = Order(verb=verb, answers={"vm": self.order.vm} | answers, check=self.order.check)
            # A VM that has been given may be paused until the target hears of it. These steps can be repeated.
            given = not order.check and any(one.stage == Stage.GIVEN for one in self.move.steps)
            run = self._follow(side, _patiently(step, partial(side.start, order)) if given else side.start(order), step)
            step.state, problems = run.state, run.problems
            said = run.handover if run.state == RunState.DONE else None
        except Refused as error:
            step.state, problems, said = RunState.FAILED, error.problems, None
        step.note = ""
        self.move.problems = [*self.move.problems, *(one for one in problems if one not in self.move.problems)]
        if said is None:
            return None
        step.stage, self.declared = said.stage, said.variables or self.declared
        return {"stage": said.stage, "ticket": said.ticket}

    def _follow(self, side: Side, run: Run, step: MoveStep) -> Run:
        """Return a run when it has ended."""
        step.run = run.id
        while run.state in UNDER_WAY:
            # At its start, a run may still wait for the step before it, which has just ended.
            time.sleep(LOOK_SECONDS)
            run = _patiently(step, partial(side.run, run.id))
            doing = [text for one in run.steps[-1:] for text in (one.title, *one.notes[-1:])]
            step.state, step.note = run.state, f"Waits for {run.waits}" if run.waits else ": ".join(doing)
        return run

    def _await_inventories(self) -> None:
        """Each cluster's housekeeper commits its own. Say what they leave to people."""
        vm, (source, target) = self.order.vm, self.sides.values()

        def declares(side: Side) -> bool:
            return any(one.declared for one in side.state().vms if one.name == vm)

        if hidden := [name for name in PRIVATE if self.declared.get(name)]:
            copy = f"copy {' and '.join(hidden)}, which may have passwords, from the history of {source.name}'s"
            self._warn(f"Add {vm} to the inventory of {target.name} on its page, and {copy}.")
        elif not _soon(lambda: declares(target)):
            self._warn(f"The inventory of {target.name} doesn't have {vm} yet; add it on its page there.")
        if not _soon(lambda: not declares(source)):
            self._warn(f"The inventory of {source.name} still has {vm}; remove it on its page there.")

    def _warn(self, text: str) -> None:
        self.move.problems = [*self.move.problems, Problem(text=text, level=Level.WARNING, about=self.order.vm)]


def _patiently(step: MoveStep, ask: Callable[[], Run]) -> Run:
    """Ask a manager until it answers, or has been silent for too long."""
    end = time.monotonic() + SILENT_SECONDS
    while True:
        try:
            return ask()
        except Unavailable as error:
            if end < time.monotonic():
                raise
            step.note = f"Waits for {error}"
        time.sleep(LOOK_SECONDS)


def _soon(holds: Callable[[], bool]) -> bool:
    end = time.monotonic() + INVENTORY_SECONDS
    while time.monotonic() < end:
        with suppress(Refused):
            if holds():
                return True
        time.sleep(LOOK_SECONDS)
    return False


def check_rights(source: Side, target: Side) -> None:
    """Raise Refused unless the user may take all steps in both clusters."""
    if source.name == target.name:
        raise Refused(Problem(text=f"The VM is in {source.name}; choose another cluster.", field="to"))
    for side, verb in ((source, SEND), (target, RECEIVE)):
        if all(one.name != verb for one in side.verbs()):
            raise Forbidden(f"A move needs the role 'change' for the whole of {side.name}, also through its trust.")


def begin(overview: Overview, order: MoveOrder) -> Move:
    """Begin a move, or finish one. Raise Refused."""
    source, target = side_of(overview, order.source), side_of(overview, order.to)
    check_rights(source, target)
    if all(vm.name != order.vm for vm in source.state().vms):
        raise Missing(Problem(text=f"{source.name} has no VM {order.vm}.", field="vm"))
    order = order.model_copy(update={"source": source.name, "to": target.name})
    move = Move(id=secrets.token_hex(6), order=order, author=overview.user.name, started=datetime.now(UTC))
    with _beginning:
        known = overview.parts.moves
        going = (one for one in known.values() if one.state in UNDER_WAY and not (one.order.check or order.check))
        if other := next((one for one in going if (one.order.vm, one.order.source) == (order.vm, order.source)), None):
            raise Conflict(f"{other.author} is moving {order.vm} to {other.order.to}; wait for that.")
        for identity in [key for key, one in known.items() if one.ended][:-REMEMBERED]:
            del known[identity]
        known[move.id] = move
    threading.Thread(target=Journey(move, source, target).travel, name=f"move of {order.vm}", daemon=True).start()
    return move


def moves_of(overview: Overview) -> list[Move]:
    """Return the user's moves, the last one first. Others may have no right to what the other cluster says in them."""
    return [one for one in reversed(list(overview.parts.moves.values())) if one.author == overview.user.name]


def find(overview: Overview, identity: str) -> Move:
    """Return one of them."""
    if found := next((one for one in moves_of(overview) if one.id == identity), None):
        return found
    raise Missing(
        "You have begun no such move since the manager has started. Its steps are among the tasks of both clusters, "
        "and moving the VM again finishes it."
    )
