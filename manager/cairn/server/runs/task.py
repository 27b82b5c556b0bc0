"""One task that calls the nodes itself. It tells its recorder what Ansible would."""

from __future__ import annotations

import os
import time
from collections.abc import Iterable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime
from typing import Any

from ansible_collections.cairn.hci.plugins.module_utils.base.resource import NotInstalled, Object
from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations import stamps
from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations.claims import WAITS_FOR
from ansible_collections.cairn.hci.plugins.plugin_utils.read.host_variables import plain
from ansible_collections.cairn.hci.plugins.plugin_utils.runs import library

from cairn.server.runs.differences import STEPS, vms_in
from cairn.server.runs.nodes import Nodes
from cairn.server.runs.shortcut import Shortcut
from cairn.server.runs.steps import Recorder

SILENT = "{} gave no answer. Do this again, which finishes the work."
# A node that fails with one of these has changed nothing, and another one may be able to do it.
UNABLE = {"not_installed", "pool_elsewhere", "quorum"}


class Uncertain(Exception):
    """Only a playbook can tell, or do it."""


class Later(Uncertain):
    """A run that changes nodes may be in the way. The task begins once more when it has its turn among those."""


class Failed(Exception):
    """The task has failed, and its progress says why."""


def codes_of(result: Object) -> set[str]:
    """Return the codes of a result's problems."""
    return {one["code"] for one in result.get("problems", ())}


def checked(module: str, arguments: Object, *, check: bool) -> library.Call:
    """Return the call of a module. Raise Uncertain if only Ansible can make it."""
    if call := library.call(module, plain(arguments), check_mode=check):
        return call
    raise Uncertain(f"{module} needs Ansible")


class Task:
    """Makes calls, and records what they do."""

    def __init__(self, order: Shortcut) -> None:
        self.order, self.recorder = order, Recorder(order.folder)
        self.nodes = Nodes(order.logins, {stamps.RUN: order.folder.name, stamps.BY: order.author})

    def tell(self, kind: str, stdout: str = "", **data: Any) -> None:
        """Record an event."""
        now = datetime.now(UTC).isoformat()
        self.recorder.take({"event": kind, "created": now, "pid": os.getpid(), "stdout": stdout, "event_data": data})

    def begin(self, name: str) -> None:
        """Begin a step, unless somebody has stopped the task."""
        if self.recorder.folder.stop.exists():
            raise KeyboardInterrupt
        self.tell("playbook_on_task_start", name=name)

    def says(self, line: str) -> None:
        """Show what a call waits for, or how far it is. Such a call ends at once if somebody stops the task."""
        if line and self.recorder.folder.stop.exists():
            raise KeyboardInterrupt
        progress = self.recorder.progress
        before = (progress.waits, list(progress.steps[-1].notes))
        progress.waits = line.removeprefix(WAITS_FOR) if line.startswith(WAITS_FOR) else ""
        if line and not progress.waits:
            progress.steps[-1].notes = [line]
        if (progress.waits, progress.steps[-1].notes) != before:
            self.recorder.folder.write_progress(progress)

    def refuse(self, text: str, problems: Sequence[Object] = ()) -> Failed:
        """Record that the task is refused, and return the exception that ends it."""
        self.tell("runner_on_failed", task_action="preflight", res={"msg": text, "problems": list(problems)})
        return Failed()

    def call(
        self, nodes: Iterable[str], steps: list[Object], only: Mapping[str, str] | None = None, *, check: bool = False
    ) -> tuple[str, Object]:
        """Have the first node that can make some steps. Return that node, and its result."""
        unable = None
        for node in nodes:
            given = {"steps": steps, "age": time.time() - self.order.as_of, "commit": self.order.commit, "only": only}
            given["untouched"] = not self.recorder.changed
            call = checked(STEPS, given, check=check or self.order.check)
            self.recorder.calling = not call.check_mode
            result = self.nodes.call(node, call, self.says)
            self.recorder.calling = False
            self.recorder.progress.waits, self.recorder.progress.steps[-1].notes = "", []
            if result is None:
                continue
            if result.get("changed") or UNABLE.isdisjoint(codes_of(result)):
                return node, result or {"failed": True, "msg": SILENT.format(node)}
            unable = unable or (node, result)
        if unable is None:
            raise Uncertain("no node answers with this library")
        return unable

    def record(self, node: str, result: Object) -> Object:
        """Record a result, and return it. Raise Failed if it is a failure."""
        # A new VM comes with the reason for its node.
        said = [*result.get("said", ()), *(vm["placement"] for vm in vms_in(result, STEPS) if "placement" in vm)]
        shown = "\n".join(["changed", *said]) if result.get("changed") or result.get("warnings") or said else ""
        self.tell("runner_on_ok", shown, task_action=STEPS, host=node, res=result | {"msg": said})
        if result.get("failed"):
            self.tell("runner_on_failed", task_action=STEPS, host=node, res=result)
            raise Failed
        return result

    def perform(self, name: str, nodes: Iterable[str], steps: list[Object], only: Object | None = None) -> Object:
        """Make and record one step of the task."""
        self.begin(name)
        return self.record(*self.call(nodes, steps, only))

    def perform_on_all(self, name: str, nodes: Sequence[str], module: str, arguments: Object) -> None:
        """Make and record one step that some nodes do at the same time. It must succeed on each."""
        self.begin(name)
        call = checked(module, arguments, check=self.order.check)
        self.recorder.calling = not call.check_mode
        with ThreadPoolExecutor(len(nodes)) as pool:
            results = list(pool.map(lambda node: self.nodes.call(node, call, lambda _line: None), nodes))
        if any(result is None or NotInstalled.code in codes_of(result) for result in results):
            raise Uncertain(f"a node can't do {module}")
        self.recorder.calling = False
        found = [one or {"failed": True, "msg": SILENT.format(node)} for node, one in zip(nodes, results, strict=True)]
        for node, result in sorted(zip(nodes, found, strict=True), key=lambda pair: bool(pair[1].get("failed"))):
            self.record(node, result)
