"""What has happened: incidents, shells, and the audit log."""

from __future__ import annotations

from datetime import datetime
from enum import StrEnum
from typing import Literal

from pydantic import AwareDatetime, BaseModel, Field

from cairn.words import names


class IncidentKind(StrEnum):
    """What can happen without anybody asking for it."""

    LOST = "lost"
    FENCED = "fenced"
    FAILOVER = "failover"
    BACK = "back"


class Incident(BaseModel):
    """Something that happened to a node, or to its VMs."""

    id: str
    kind: IncidentKind
    at: datetime
    node: str  # empty for a tenant
    by: str = ""  # the node that did the fencing
    vms: dict[str, str] = {}  # those that were restarted, with their new nodes

    @property
    def title(self) -> str:
        """Who it happened to, and what."""
        if self.kind == IncidentKind.FAILOVER:
            places, cause = names(sorted(set(self.vms.values()))), self.node or "a node"
            return f"{names(sorted(self.vms))}: restarted on {places} after the loss of {cause}"
        what = "back in the cluster" if self.kind == IncidentKind.BACK else self.kind
        return f"{self.node}: {what}" + (f" by {self.by}" if self.by else "")


class Shell(BaseModel):
    """A root shell that somebody has opened on a node."""

    id: str
    node: str
    author: str
    opened: datetime
    closed: datetime | None = None  # also None if the manager was killed meanwhile
    ending: str = ""  # why it has ended; empty while it is open


class AuditKind(StrEnum):
    """What an entry of the audit log is about."""

    LOGIN = "login"
    REQUEST = "request"  # one that does something, or is refused
    CHANGE = "change"  # of the inventory
    TASK = "task"
    CONSOLE = "console"  # of a VM
    SHELL = "shell"


class AuditResult(StrEnum):
    """What came of it. Tasks, consoles and shells have one entry when they start, and one when they end."""

    STARTED = "started"
    DONE = "done"
    REFUSED = "refused"
    FAILED = "failed"
    CANCELED = "canceled"
    INTERRUPTED = "interrupted"


class AuditEntry(BaseModel):
    """A line of the audit log."""

    at: AwareDatetime
    kind: AuditKind
    who: str  # empty if nobody knows
    address: str = ""  # empty if no request of this user is under way
    what: str
    result: AuditResult
    reason: str = ""
    id: str = ""  # of the commit, the run, the console or the shell


class AuditSearch(BaseModel):
    """Which entries of the audit log somebody wants."""

    since: AwareDatetime | None = None
    until: AwareDatetime | None = Field(default=None, description="Only entries before this")
    text: str = Field(default="", max_length=200, description="Words that an entry must all have")
    who: str = Field(default="", max_length=200)
    kind: AuditKind | Literal[""] = ""
    result: AuditResult | Literal[""] = ""
    limit: int | None = Field(default=None, ge=1, le=1 << 62, description="How many at most; by default, all")


class AuditExport(AuditSearch):
    """Entries of the audit log as a file."""

    format: Literal["jsonl", "csv"] = "jsonl"


class Window(BaseModel, extra="forbid", strict=True):
    """The size of a terminal, in characters."""

    columns: int = Field(ge=1, le=65535)
    rows: int = Field(ge=1, le=65535)
