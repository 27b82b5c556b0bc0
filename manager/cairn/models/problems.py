"""Problems, quotas, and the delivery of alerts."""

from __future__ import annotations

from datetime import datetime
from enum import StrEnum

from pydantic import BaseModel


class Level(StrEnum):
    """How urgent a problem is."""

    WARNING = "warning"  # needs you soon
    ERROR = "error"  # needs you now


class Problem(BaseModel):
    """One sentence that says what is wrong and what to do."""

    text: str
    level: Level = Level.ERROR
    about: str = ""  # the node, VM or disk that it concerns
    field: str = ""  # the variable that it concerns
    page: str = ""  # the page of the handbook that helps, such as maintenance/drain
    key: str = ""  # stays the same while the problem lasts; for acknowledging it
    acknowledged: str = ""  # by whom
    since: datetime | None = None


class Problems(BaseModel):
    """The answer to a request that can't be fulfilled."""

    problems: list[Problem]


class Allowance(BaseModel):
    """One limit of a quota. What exists may take more than it allows."""

    limit: int
    used: int
    left: int


class Quota(BaseModel):
    """What the VMs of a group or of a tenant may take together. What it lacks is unlimited."""

    name: str  # of the group or tenant
    vms: Allowance | None = None
    cpus: Allowance | None = None
    memory: Allowance | None = None
    disks: dict[str, Allowance] = {}  # by pool


class Receiver(BaseModel):
    """Somebody who gets the alerts."""

    kind: str  # mail, slack, discord, teams, ntfy or webhook
    to: str  # the recipients of a mail; of a URL, which is a secret, only the server
    setting: str  # where the inventory has it, such as monitoring_slack[0]


class DeliveryCode(StrEnum):
    """Whether a receiver has taken a message, or why not."""

    TAKEN = "taken"
    UNREACHABLE = "unreachable"
    SILENT = "silent"
    TLS = "tls"
    LOGIN = "login"
    ADDRESS = "address"
    REFUSED = "refused"
    BUSY = "busy"
    FAILED = "failed"  # for another reason


class Delivery(Receiver):
    """What has become of a test at one receiver."""

    at: datetime
    code: DeliveryCode
    text: str
