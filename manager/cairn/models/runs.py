"""Verbs, and their runs."""

from __future__ import annotations

from datetime import datetime
from enum import StrEnum
from typing import Any, Literal

from pydantic import BaseModel, Field

from cairn.models.changes import Effect
from cairn.models.problems import Problem


class Question(BaseModel):
    """What a verb asks for."""

    name: str  # the playbook's variable
    title: str
    # text, integer, bool, choice, node, nodes, vm, vms, osd, secret; a snapshot or point (a backup) of the VM
    type: str = "text"
    required: bool = False
    default: Any = None
    choices: list[str] = []
    help: str = ""
    advanced: bool = False
    own: bool = False  # it only concerns the VM, so whoever has some VMs only may answer it, too
    label: bool = False  # the text names a new snapshot
    instead: str = ""  # what the title of a run says if there is no answer


class Verb(BaseModel):
    """Something that an operator does: a playbook and its questions."""

    name: str
    title: str
    playbook: str
    help: str = ""
    page: str = ""
    about: str = "cluster"  # cluster, node, vm or disk
    role: str = "operate"  # who may: look, operate or change
    questions: list[Question] = []
    whole: bool = False  # only for users of the whole cluster, for example because it creates VMs that belong to nobody
    needs: Literal["", "ceph", "pairs", "vms"] = ""  # only offered with Ceph, with a mirrored pool, or where VMs run
    changes: bool = True  # takes the cluster's lock
    danger: bool = False
    done: str = ""  # its title in the history, with the questions' names in braces
    button: str = ""  # in the console; by default, the first word of the title


class Order(BaseModel, extra="forbid", strict=True):
    """What somebody wants to run."""

    verb: str
    answers: dict[str, Any] = {}
    check: bool = False  # only predict what it would change


class Power(BaseModel, extra="forbid", strict=True):
    """Which VMs to start, stop, pause, restart, power off or reset."""

    vms: list[str] = Field(min_length=1)
    state: Literal["running", "stopped", "paused", "restarted", "from_cd", "powered_off", "reset"]


class RunState(StrEnum):
    """How far a run is."""

    QUEUED = "queued"
    RUNNING = "running"
    DONE = "done"
    FAILED = "failed"
    REFUSED = "refused"
    CANCELED = "canceled"
    INTERRUPTED = "interrupted"


UNDER_WAY = {RunState.QUEUED, RunState.RUNNING}


class Step(BaseModel):
    """A task of a run that did something."""

    title: str
    state: str = "done"  # now, done, failed
    seconds: float = 0
    notes: list[str] = []
    effects: list[Effect] = []


class Handover(BaseModel):
    """What a step of a move between clusters ends with."""

    vm: str
    stage: str
    ticket: str = ""  # for the next step, in the other cluster
    variables: dict[str, Any] = {}  # of a VM that has arrived, and that the inventory lacks
    group: str = "vms"


class Run(BaseModel):
    """One run of a playbook."""

    id: str
    verb: str
    title: str
    author: str
    about: list[str] = []  # the VMs and nodes that it concerns
    answers: dict[str, Any] = {}
    state: RunState = RunState.QUEUED
    queued: datetime
    started: datetime | None = None
    ended: datetime | None = None
    commit: str = ""
    change: str = ""
    check: bool = False
    direct: bool = Field(default=False, description="Whether the steps of the VMs are done, and needed no playbook")
    steps: list[Step] = []
    problems: list[Problem] = []
    table: str = Field(default="", description="What a run ends with: a plan, a report or the cluster")
    page: bool = Field(default=False, description="Whether the run has written a page to keep, as the self-test does")
    upkeep: bool = Field(default=False, description="Whether it only updates what follows from changed VMs or users")
    waits: str = ""  # for what, such as "the migration of web1 (alice, on node2)"; it can be cancelled meanwhile
    handover: Handover | None = None
    touched: bool = Field(default=False, description="Whether it has changed something, or may have")
    unforeseen: list[Effect] = Field(default=[], description="What it was refused for: its prediction lacked these")


class Task(BaseModel):
    """What is done to the cluster: by a run of the manager, or by a node for somebody else. Never a prediction."""

    title: str
    author: str
    about: list[str] = []  # the VMs and nodes that it concerns
    state: RunState  # queued whenever it waits, also on a node
    queued: datetime
    started: datetime | None = None
    ended: datetime | None = None
    waits: str = ""  # for what
    step: str = ""  # what it does now
    problems: list[Problem] = []
    run: str = ""  # which has its steps, and can be cancelled; empty if the manager has not started it
    change: str = ""  # that the run applies
    node: str = ""  # that does it, if there is no run
