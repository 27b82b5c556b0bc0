"""The state that somebody wants, and what it takes to get there."""

from __future__ import annotations

from enum import StrEnum
from typing import Any, Literal, Self

from pydantic import BaseModel, Field, model_validator

from cairn.models.changes import Change
from cairn.models.networks import NetworkKind

Presence = Literal["present", "absent"]


class VmWish(BaseModel, extra="forbid", strict=True):
    """How a VM should be. Other settings stay, and one that is null goes back to its default."""

    settings: dict[str, Any] = {}
    groups: list[str] | None = None  # all that it is in; null leaves them alone


class WantedVm(VmWish):
    """A VM that should exist or not; or all VMs with some tags, which should not."""

    name: str = ""
    tags: list[str] = []  # a VM must have each of them
    state: Presence = "present"
    delete_disks: bool = False

    @model_validator(mode="after")
    def _is_clear(self) -> Self:
        if bool(self.name) == bool(self.tags):
            raise ValueError("give either a name or tags")
        if self.tags and self.state != "absent":
            raise ValueError("tags only select VMs for the state absent; a VM gets its tags from the setting vm_tags")
        return self


class NetworkWish(BaseModel, extra="forbid", strict=True):
    """How a network or security group should be. Other options stay, and one that is null goes back to its default."""

    options: dict[str, Any] = {}


class WantedNetwork(NetworkWish):
    """A network, something that networks need, or a security group, which should exist or not."""

    kind: NetworkKind = Field(strict=False)
    name: str
    state: Presence = "present"


class Wanted(BaseModel, extra="forbid", strict=True):
    """What should exist, and what should not. All that it doesn't name stays as it is."""

    vms: list[WantedVm] = []
    networks: list[WantedNetwork] = []


class Fate(StrEnum):
    """What the inventory does to one object."""

    UNCHANGED = "unchanged"
    CREATED = "created"
    CHANGED = "changed"
    REMOVED = "removed"
    PROTECTED = "protected"  # its tags select it for removal, but it stays


class Difference(BaseModel):
    """How one object differs from what is wanted. The values are only those that change, without secrets."""

    kind: NetworkKind | Literal["vm"] = "vm"
    name: str
    fate: Fate
    before: dict[str, Any] = {}
    after: dict[str, Any] = {}


class Outcome(BaseModel):
    """What it takes to reach a wanted state. That is reached when all its changes are applied."""

    changed: bool
    objects: list[Difference]
    changes: list[Change]  # at most one new one, and then earlier ones that have failed or are still under way
