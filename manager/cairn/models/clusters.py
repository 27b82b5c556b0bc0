"""Several clusters in one console, and moves between them."""

from __future__ import annotations

from datetime import datetime
from enum import StrEnum
from typing import Annotated

from pydantic import BaseModel, Field

from cairn.models.people import Role
from cairn.models.problems import Level, Problem
from cairn.models.runs import RunState
from cairn.models.state import Mirror

CLUSTER_NAME = r"[a-zA-Z0-9][a-zA-Z0-9._-]{0,62}"
_HOST = r"([a-zA-Z0-9]([a-zA-Z0-9.-]{0,250}[a-zA-Z0-9])?|\[[0-9a-fA-F:]{2,39}\])"
Amount = Annotated[int, Field(ge=0, le=1 << 62)]


class ClusterAddress(BaseModel, extra="forbid", strict=True):
    """Where the manager of another cluster is."""

    url: str = Field(pattern=f"^https://{_HOST}(:[1-9][0-9]{{0,4}})?/?$", examples=["https://192.0.2.10"])
    fingerprint: str = Field(pattern="^([0-9a-fA-F]{2}:?){32}$", description="The SHA-256 of its authority")
    known_as: str = Field(default="", pattern=f"^({CLUSTER_NAME})?$", description="What it calls this cluster")


class Introduction(BaseModel):
    """What the other cluster needs to recognize this manager."""

    hash: str


class Parting(BaseModel):
    """What has become of the trust of a cluster that was removed."""

    trust_ended: bool  # Otherwise, it must be taken back there.


class Trust(BaseModel, extra="forbid"):
    """Another cluster, through whose manager the users of this one may come."""

    name: str = Field(pattern=f"^{CLUSTER_NAME}$")
    hash: str = Field(pattern="^[0-9a-fA-F]{64}$", description="The SHA-256 of that manager's secret")
    role: Role = Field(default=Role.LOOK, description="The most that they may do")
    users: list[str] | None = Field(default=None, description="Only these; by default, all")

    def includes(self, user: str) -> bool:
        """Whether a user may come."""
        return self.users is None or user in self.users


class Reach(StrEnum):
    """Whether a cluster can be used from here."""

    ANSWERS = "answers"
    UNKNOWN = "not asked yet"
    UNREACHABLE = "unreachable"
    OLDER = "older"
    REFUSES = "no trust"


class Summary(BaseModel):
    """The health and the room of a cluster. A tenant's only counts their VMs."""

    health: Amount = 100
    problems: list[Problem] = []
    nodes: Amount = 0
    nodes_up: Amount = 0
    vms: Amount = 0
    running: Amount = 0
    memory: Amount = 0  # for VMs, on the nodes that are in service
    memory_used: Amount = 0  # by the VMs that run
    storage: Amount = 0
    storage_used: Amount = 0


class ClusterOverview(BaseModel):
    """One of the clusters that a manager shows."""

    name: str
    own: bool = False  # it is the manager's own
    url: str = ""  # of another one's console
    reach: Reach = Reach.ANSWERS
    why: str = ""  # a sentence, if it can't be used from here, or not fully
    version: str = ""  # of its manager
    seen: datetime | None = None  # its last answer
    summary: Summary | None = None  # from that answer; None if there is none, or it doesn't let you in

    @property
    def level(self) -> Level | None:
        """How urgently it needs somebody."""
        levels = {one.level for one in self.summary.problems} if self.summary else set()
        if Level.ERROR in levels or self.reach == Reach.UNREACHABLE:
            return Level.ERROR
        return Level.WARNING if levels or self.reach != Reach.ANSWERS else None


class ListedVm(BaseModel):
    """A VM in the list of all clusters. The fields are those of `Vm`."""

    cluster: str = ""
    name: str
    state: str
    node: str = ""
    vcpus: Amount = 0
    memory: Amount = 0
    address: str = ""
    groups: list[str] = []
    tags: list[str] = []
    elsewhere: str = ""
    mirror: Mirror | None = None


class MoveOrder(BaseModel, extra="forbid", strict=True):
    """A running VM should move to another cluster. Its networks and pools keep their names unless this has others."""

    vm: str = Field(min_length=1, max_length=200)
    to: str
    source: str = ""  # by default, the manager's own cluster
    network: str = ""  # for all interfaces that `networks` leaves out
    networks: dict[str, str] = {}  # the new one for each old one
    pool: str = ""
    pools: dict[str, str] = {}
    group: str = ""  # of the other inventory
    check: bool = False  # only ask both clusters
    cancel: bool = False  # delete the copy of an unfinished move instead


class MoveStep(BaseModel):
    """One run of a move, in one of its clusters."""

    cluster: str
    title: str
    run: str = ""
    state: RunState = RunState.QUEUED
    note: str = ""  # what it does now
    stage: str = ""  # that it has reached


class Move(BaseModel):
    """An attempt to move a VM to another cluster. The same order finishes one that has failed."""

    id: str
    order: MoveOrder
    author: str
    state: RunState = RunState.RUNNING
    started: datetime
    ended: datetime | None = None
    steps: list[MoveStep] = []
    problems: list[Problem] = []
    result: str = ""  # a sentence
