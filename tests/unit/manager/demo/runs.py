"""The manager's real queue of runs. In place of a playbook, each run takes a few steps on the simulated nodes."""

from __future__ import annotations

import os
import threading
import time
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

from cairn.models import Handover, Run, RunState, Step, User
from cairn.server.inventory import Inventory
from cairn.server.runs import Catalogue, Runs
from cairn.server.runs.active import Active
from cairn.server.runs.folder import Folder, Progress
from cairn.server.runs.past import Past

from . import story
from .nodes import Nodes
from .parts import DemoCluster

STEPS = ["Read the nodes' facts", "Check the inventory", "Create and change the VMs", "Check the cluster"]
WORKING_STEP = STEPS[2]
# Of a move between clusters. A ticket is the name of its stage.
NEXT_STAGE = {"offered": "arriving", "arriving": "given", "given": "arrived", "arrived": "left"}


class DemoPast(Past):
    """The runs of the last days, and then the new ones. Several may begin in one second."""

    def __init__(self, home: Path) -> None:
        super().__init__(home)
        self._ended = story.runs()
        self._order = list(self._ended)

    def place(self, run: Run) -> Folder:
        folder = super().place(run)
        folder.create(run)
        self._order.append(run.id)
        return folder

    def names(self) -> list[str]:
        return self._order[::-1]


class DemoRuns(Runs):
    """Without `step_seconds`, a run has ended when `start` returns."""

    def __init__(self, inventory: Inventory, cluster: DemoCluster, step_seconds: float = 0) -> None:
        super().__init__(inventory.settings, inventory, Catalogue(inventory.settings))
        self.cluster, self.nodes, self.step_seconds = cluster, Nodes(cluster, inventory), step_seconds
        self._past = DemoPast(inventory.settings.home / "runs")

    def adopt(self) -> None:
        """No run has outlived an earlier server."""

    def start(self, verb: str, answers: dict[str, Any], user: User, **about: Any) -> Run:
        run = super().start(verb, answers, user, **about)
        for news in [] if self.step_seconds else self.look():
            for queue in list(self._listeners):
                self._task.get_loop().call_soon_threadsafe(queue.put_nowait, news)
        return run

    def output(self, identity: str) -> str:
        return f"PLAY [{self.get(identity).title}]\n"

    def page(self, identity: str) -> str:
        return f"<h1>{self.get(identity).verb}</h1>"

    def _play(self, active: Active) -> None:
        active.folder.begin()
        active.run.state = RunState.RUNNING
        work = (active.run, active.folder, active.folder.hold())
        if self.step_seconds:
            threading.Thread(target=self._perform, args=work, daemon=True).start()
        else:
            self._perform(*work)

    def _perform(self, run: Run, folder: Folder, alive: int) -> None:
        """Do what the process of a run does."""
        progress = folder.progress()
        try:
            self._await_claims(run, folder, progress)
            progress.problems = self.nodes.refusals(run)
            for title in [] if progress.problems else STEPS:
                if not folder.stop.exists():
                    self._step(run, folder, progress, Step(title=title, state="now"))
            progress.state = RunState.CANCELED if len(progress.steps) < len(STEPS) else RunState.DONE
            progress.state = RunState.REFUSED if progress.problems else progress.state
            progress.ended = datetime.now(UTC)
            folder.write_progress(progress)
        finally:
            os.close(alive)

    def _await_claims(self, run: Run, folder: Folder, progress: Progress) -> None:
        """Wait while somebody else works on one of the VMs."""
        while self.step_seconds and not run.check and not folder.stop.exists():
            claims = [one.describe(vm) for one in self.cluster.claimed for vm in run.about if vm in one.vms]
            if not claims:
                break
            if progress.waits != claims[0]:
                progress.waits = claims[0]
                folder.write_progress(progress)
            time.sleep(self.step_seconds)
        progress.waits = ""

    def _step(self, run: Run, folder: Folder, progress: Progress, step: Step) -> None:
        progress.steps.append(step)
        if self.step_seconds:
            folder.write_progress(progress)
            time.sleep(self.step_seconds)
        step.state, step.seconds = "done", self.step_seconds
        if step.title != WORKING_STEP:
            return
        step.effects = self.nodes.predict(run)
        step.notes = [one.text for one in step.effects] if self.catalogue.verb(run.verb).changes else ["Ceph is well."]
        progress.table = "" if run.check else self.nodes.perform(run)
        if run.verb in ("send", "receive"):
            stage = NEXT_STAGE.get(run.answers.get("ticket", ""), "offered")
            progress.handover = Handover(
                vm=run.answers.get("vm", ""), stage=stage, ticket=stage if stage != "left" else ""
            )
