"""Runs that are played: their steps take half a second, and then the cluster is as they say."""

from __future__ import annotations

import asyncio
import threading
import time
from collections.abc import AsyncIterator
from datetime import UTC, datetime
from typing import Any

from cairn.models import Handover, Run, RunState, Step, User
from cairn.server.runs import Catalogue
from cairn.server.runs.catalogue import hosts_in, title_of

from tests.unit.manager.demo.parts import DemoRuns

from .cluster import PlayedCluster

STEPS = ["Read the nodes' facts", "Check the inventory", "Create and change the VMs", "Check the cluster"]
STAGES = {"": "offered", "offered": "arriving", "arriving": "given", "given": "arrived", "arrived": "left"}
PACE = 0.5  # seconds for each


class PlayedRuns(DemoRuns):
    """Plays each run in a thread."""

    def __init__(self, catalogue: Catalogue, cluster: PlayedCluster) -> None:
        super().__init__(catalogue)
        self.cluster = cluster
        self._happened = 0
        self._runs = {name: run.model_copy(update={"change": ""}) for name, run in self._runs.items()}

    def start(self, verb: str, answers: dict[str, Any], user: User, **more: Any) -> Run:
        chosen, given = self.catalogue.verb(verb), self.catalogue.answers(verb, answers)
        run = Run(
            id=f"r{len(self._runs) + 1}",
            verb=verb,
            title=more.pop("title", "") or title_of(chosen, given),
            author=user.name,
            about=more.pop("about", []) or hosts_in(chosen, given),
            answers=given,
            queued=datetime.now(UTC),
            started=datetime.now(UTC),
            state=RunState.RUNNING,
            **more,
        )
        if claim := self._in_the_way(run):
            run.state, run.started, run.waits = RunState.QUEUED, None, claim
        self._runs[run.id] = run
        if not run.waits:
            threading.Thread(target=self._play, args=(run,), daemon=True).start()
        self._happened += 1
        return run

    def _in_the_way(self, run: Run) -> str:
        """Return the claim that a run has to wait for; those of the demo never end."""
        vms = [] if run.check else run.about
        return next((one.describe(vm) for one in self.cluster.claimed for vm in vms if vm in one.vms), "")

    def cancel(self, run: str, *, now: bool = False) -> Run:
        self._set(self.get(run), state=RunState.CANCELED, waits="", ended=datetime.now(UTC))
        return self.get(run)

    def _play(self, run: Run) -> None:
        found = list(self.cluster.differences(run.commit)) if run.verb == "site" else []
        said = {"effects": found, "notes": [one.text for one in found]}
        for number, title in enumerate(STEPS):
            done = [Step(title=each, seconds=PACE, **(said if place == 2 else {})) for place, each in enumerate(STEPS)]
            self._set(run, steps=[*done[:number], Step(title=title, state="now")])
            time.sleep(PACE)
            if self.get(run.id).state == RunState.CANCELED:
                return
            if number == 2 and (not run.check or run.verb in ("send", "receive")):
                self._do(run)
        self._set(run, state=RunState.DONE, steps=done, ended=datetime.now(UTC))

    def _do(self, run: Run) -> None:
        """Let the cluster be as the run makes it."""
        if run.verb == "site":
            self.cluster.establish(run.commit)
        elif run.verb == "power":
            self.cluster.power(run.answers["vms"], run.answers["power"])
        elif run.verb == "migrate":
            self.cluster.migrate(run.answers["vms"], run.answers.get("to", ""))
        elif run.verb == "import":
            self._set(run, table=self.cluster.import_vm(run.answers["vm"]))
        elif run.verb.endswith("_trash"):
            self.cluster.trash(run.verb, run.answers["id"])
        elif run.verb == "rename":
            self.cluster.rename(run.answers["vm"], run.answers["new_name"])
        elif run.verb in ("send", "receive"):
            self._hand_over(run)
        elif run.verb == "undrain":
            self.cluster.return_node(run.answers["node"])

    def _hand_over(self, run: Run) -> None:
        """Play a step of a move between clusters. Its ticket is the name of its stage."""
        vm, stage = run.answers["vm"], STAGES[run.answers.get("ticket", "")]
        self._set(run, handover=Handover(vm=vm, stage=stage, ticket=stage if stage != "left" else ""))

    def _set(self, run: Run, **fields: Any) -> None:
        self._runs[run.id] = self._runs[run.id].model_copy(update=fields)
        self._happened += 1

    async def updates(self) -> AsyncIterator[Run]:
        seen = self._happened
        while True:
            if self._happened != seen:
                seen = self._happened
                yield list(self._runs.values())[-1]
            await asyncio.sleep(0.1)
