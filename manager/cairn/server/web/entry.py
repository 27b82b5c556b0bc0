"""A line of the history: a change of the inventory, or a run that declares nothing. Pure."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import UTC, datetime
from urllib.parse import urlencode

from cairn.models import UNDER_WAY, Change, ChangeState, Problem, Run, RunState
from cairn.server.changes.effects import ADDRESSES
from cairn.server.inventory.networks.kinds import VARIABLES
from cairn.server.runs.shortcut import RESTORING
from cairn.tenses import tensed, title_now
from cairn.words import duration

# What people read instead of the state's name, if that is not clear enough.
RESULTS: dict[str, str] = {
    ChangeState.CHECKING: "being checked",
    ChangeState.READY: "not applied",
    ChangeState.APPLIED: "done",
    RunState.QUEUED: "waits",
    RunState.CANCELED: "cancelled",
}
WORKING = {ChangeState.APPLYING, *UNDER_WAY}
BAD = {ChangeState.REFUSED, ChangeState.FAILED, RunState.INTERRUPTED}
# Somebody has only thought about it, so it is no line unless it is searched for.
UNDECIDED = {ChangeState.CHECKING, ChangeState.READY}
OPEN = {*UNDECIDED, ChangeState.OVERTAKEN}
VERDICTS: dict[str, str] = {
    ChangeState.REFUSED: "Refused. Nothing was changed.",
    ChangeState.FAILED: "Failed. What was done until then stays.",
    ChangeState.OVERTAKEN: "Somebody else has changed the same meanwhile. Look again.",
    ChangeState.WAITING: "Done, but it waits for a restart.",
    ChangeState.REVERTED: "Done, and reverted since.",
    ChangeState.DISCARDED: "Discarded. Nothing was changed.",
    ChangeState.READY: "Not applied yet.",
    RunState.CANCELED: "Cancelled. What was done until then stays.",
    RunState.INTERRUPTED: "Interrupted. What was done until then stays.",
}
# What the history's filter finds: title -> states.
FILTERS: dict[str, set[str]] = {
    "Not done": {*BAD, ChangeState.OVERTAKEN, RunState.CANCELED},
    "Not applied": {*UNDECIDED},
    "Waits for a restart": {ChangeState.WAITING},
}


@dataclass(frozen=True)
class Entry:
    """A line of the history."""

    change: Change | None
    run: Run | None

    @property
    def id(self) -> str:
        """Its address below /history."""
        return self.change.id if self.change else self.run.id if self.run else ""

    @property
    def title(self) -> str:
        """The objects, and what happened to them."""
        if self.run and self.predicts:
            return f"{title_now(self.run)} (prediction)"
        if self.change and not self.change.users:
            return tensed(self.change.title, self.state)
        return self.change.title if self.change else title_now(self.run) if self.run else ""

    @property
    def predicts(self) -> bool:
        """Whether it is a run that only says what it would do."""
        return not self.change and self.run is not None and self.run.check

    @property
    def lacks_disks(self) -> bool:
        """Whether it is refused because disks can't come back from the trash."""
        return self.run is not None and any((one.title, one.state) == (RESTORING, "failed") for one in self.run.steps)

    @property
    def waits(self) -> str:
        """For what its run waits, if that is known."""
        return self.run.waits if self.run and self.run.state in UNDER_WAY else ""

    def what(self, name: str) -> str:
        """Return what happens to a VM, without its name."""
        return self.title.removeprefix(f"{name}: ")

    @property
    def author(self) -> str:
        """Who did it."""
        return self.change.author if self.change else self.run.author if self.run else ""

    @property
    def at(self) -> datetime:
        """When it was asked for."""
        if self.change:
            return self.change.at
        return self.run.queued if self.run else datetime.now(UTC)

    @property
    def state(self) -> str:
        """How far it is; a run knows better than its change while it works, or if it was cancelled."""
        if not self.run:
            return self.change.state if self.change else ""
        if self.change and self.change.state == ChangeState.WITHDRAWN:
            return RunState.CANCELED if self.run.state in UNDER_WAY else self.run.state
        known = ChangeState.FAILED if self.run.state == RunState.CANCELED else ChangeState.APPLYING
        if self.change and self.change.state != known:
            return self.change.state
        return RunState.QUEUED if self.waits else self.run.state

    @property
    def result(self) -> str:
        """How far it is, in words."""
        if self.state == RunState.RUNNING and self.run:
            return f"step {len(self.run.steps)}" if self.run.steps else "begins"
        if self.state == RunState.DONE and self.predicts:
            return "predicted"
        return RESULTS.get(self.state, str(self.state))

    @property
    def kind(self) -> str:
        """The class of the result."""
        return "running" if self.state in WORKING else "bad" if self.state in BAD else ""

    @property
    def seconds(self) -> float | None:
        """How long it took, or has taken so far."""
        if not self.run or not self.run.started:
            return None
        return ((self.run.ended or datetime.now(UTC)) - self.run.started).total_seconds()

    @property
    def open(self) -> bool:
        """Whether somebody still has to decide about it."""
        return bool(self.change) and self.state in OPEN

    @property
    def retry(self) -> str:
        """The address of the form that can correct it; empty if it was made without one."""
        edits = self.change.edits if self.change else []
        if self.change and edits and all(edit.settings and edit.settings.keys() <= VARIABLES for edit in edits):
            return f"/networks/again/{self.change.id}"
        if not self.change or len(edits) != 1 or edits[0].remove or not edits[0].settings:
            return ""
        if not edits[0].new and "ansible_host" in edits[0].settings and edits[0].settings.keys() <= ADDRESSES:
            return f"/vms/{edits[0].host}/items/vm_nics/0"
        if edits[0].whole_group and not all(name.startswith("vm_") for name in edits[0].settings):
            return ""
        place = "groups" if edits[0].whole_group else "vms"
        form = "/new" if edits[0].new else f"/{place}/{edits[0].host}/settings/{','.join(edits[0].settings)}"
        return f"{form}?again={self.change.id}"

    @property
    def again(self) -> str:
        """The address of its verb's form, with the same answers."""
        if not self.run:
            return ""
        lists = {name: ",".join(map(str, one)) for name, one in self.run.answers.items() if isinstance(one, list)}
        return f"/do/{self.run.verb}?{urlencode(self.run.answers | lists)}"

    @property
    def differs(self) -> bool:
        """Whether its run has changed something, or would."""
        return self.run is not None and any(step.notes for step in self.run.steps)

    @property
    def grows(self) -> bool:
        """Whether it enlarges a disk, which nothing takes back."""
        return bool(self.change and any(one.field == "size" and not one.undoable for one in self.change.effects))

    @property
    def problems(self) -> list[Problem]:
        """What went wrong."""
        return self.change.problems if self.change else self.run.problems if self.run else []

    @property
    def verdict(self) -> str:
        """The first sentence about it."""
        took = f" in {duration(self.seconds)}" if self.seconds is not None else ""
        if self.kind == "running":
            return f"Waits for {self.waits}" if self.waits else self.result[:1].upper() + self.result[1:]
        if self.predicts and self.state != RunState.REFUSED:
            return f"{self.result.capitalize()}{took}. A prediction changes nothing."
        if said := self._why_nothing_changed():
            return said
        if self.state == RunState.CANCELED and self.run and self.run.verb == "backup":
            return "No longer followed. The nodes finish the backup."
        if self.state in (RunState.DONE, ChangeState.APPLIED):
            return f"Done{took}."
        return VERDICTS.get(self.state) or f"{self.result.capitalize()}."

    def _why_nothing_changed(self) -> str:
        """Return the verdict on a run that has ended before its first step; empty for others."""
        if self.change and self.change.state == ChangeState.WITHDRAWN:
            return f"{self.result.capitalize()}. Nothing was changed, and the inventory is without this change again."
        if self.state == ChangeState.OVERTAKEN and self.run and not self.run.check:
            return "Nothing was changed, because it would have done more than was predicted. Look again."
        return (
            "Cancelled before it began." if self.state == RunState.CANCELED and self.run and not self.run.steps else ""
        )

    def progress(self, usual: float | None) -> int:
        """How far it is in percent, if it takes as long as usual."""
        if self.kind != "running":
            return 100
        return min(round(100 * (self.seconds or 0) / usual), 95) if usual else 5 * bool(self.seconds)

    @property
    def about(self) -> list[str]:
        """The VMs and nodes that it concerns."""
        if not self.change:
            return self.run.about if self.run else []
        undecided = self.change.state in {*OPEN, ChangeState.REFUSED, ChangeState.DISCARDED}
        return [edit.host if undecided else edit.hosts[-1] for edit in self.change.edits]

    @property
    def commit(self) -> str:
        """The commit that it made."""
        return self.change.commit[:7] if self.change and self.state not in BAD else ""
