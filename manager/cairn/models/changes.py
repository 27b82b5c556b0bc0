"""Changes of the inventory, and their effects."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from datetime import datetime
from enum import StrEnum
from typing import Any

from pydantic import BaseModel, Field

from cairn.models.problems import Problem


class Setting(BaseModel):
    """A variable of a host, where it is set and whether it can be edited."""

    name: str
    value: Any = None
    default: bool = False
    file: str = ""
    line: int = 0
    group: str = ""  # the group that sets it, if not the host itself
    editable: bool = True
    reason: str = ""


class Edit(BaseModel):
    """What to change in the inventory. A setting that is null goes back to its default."""

    host: str  # a VM or node
    whole_group: bool = False  # instead, `host` is a group, and the settings are for all in it; or it is new, or goes
    settings: dict[str, Any] = {}
    group: str = "vms"  # for a new host
    new: bool = False
    remove: bool = False
    replaced: bool = False  # the node has a new server
    new_name: str = ""  # the VM is renamed, which is a change of its own
    join: list[str] = []  # the groups that the VM joins
    leave: list[str] = []  # those that it leaves; it keeps its own settings

    @property
    def regroups(self) -> bool:
        """Whether a VM joins or leaves groups, or a group is created or removed."""
        return bool(self.join or self.leave) or (self.whole_group and (self.new or self.remove))

    @property
    def hosts(self) -> list[str]:
        """Its host, with both names if it is renamed."""
        return [self.host, self.new_name] if self.new_name else [self.host]

    def is_power(self) -> bool:
        """Whether it only says if VMs run."""
        more = self.new or self.remove or self.replaced or self.new_name or self.regroups
        return set(self.settings) == {"vm_power"} and not more


def retagged(had: Mapping[str, Sequence[str]], add: Collection[str], remove: Collection[str]) -> list[Edit]:
    """Return the edits that give VMs some tags and take others away. `had` has the tags of each so far."""
    wanted = {vm: [tag for tag in dict.fromkeys([*tags, *add]) if tag not in remove] for vm, tags in had.items()}
    return [Edit(host=vm, settings={"vm_tags": tags}) for vm, tags in wanted.items() if {*tags} != {*had[vm]}]


class Newcomer(BaseModel):
    """A server that has booted the installer from the manager."""

    address: str
    host_key: str  # the fingerprint that it reports; its screen shows the true one
    node: str = ""  # the lost node that has this address


class Acceptance(BaseModel, extra="forbid", strict=True):
    """The host key that somebody has read on a new server's screen."""

    host_key: str
    name: str = ""  # of the new node, or of the lost one that it replaces; by default, that at its address or the next


class Offer(BaseModel):
    """What the inventory should say about a new server or an undeclared VM, and what the manager remarks on it."""

    edit: Edit
    remarks: list[str]


class Proposal(BaseModel, extra="forbid", strict=True):
    """What somebody wants to change."""

    edits: Sequence[Edit] = Field(min_length=1)
    # In the history, also on other people's terminals; the default names the hosts and their settings.
    title: str = Field("", max_length=200, pattern=r"^[^\x00-\x1F\x7F-\x9F]*$")


class EffectCode(StrEnum):
    """What happens to an object, or to one of its fields."""

    CREATED = "created"
    CHANGED = "changed"
    REMOVED = "removed"
    RESTARTED = "restarted"
    UNCHANGED = "unchanged"
    FILE = "file"  # one on a node is written or removed
    MESSAGE = "message"  # only its text says what


class Restart(StrEnum):
    """Whether an effect needs a restart of its VM."""

    NO = "no"
    NOW = "now"  # the run restarts the VM
    LATER = "later"  # it waits for the VM's next start


class Effect(BaseModel):
    """One thing that a change will do or did. The text is for people, and the other fields are for programs."""

    text: str
    about: str = ""  # the VM or node
    warning: bool = False
    code: EffectCode = EffectCode.MESSAGE
    kind: str = ""  # of the object, such as VM or rbd image
    item: str = ""  # the object, such as web1 or vms/web1.disk0
    field: str = ""  # as its module calls it, such as memory
    before: Any = None  # null if there was none, or if it is long or secret
    after: Any = None
    restart: Restart = Restart.NO
    undoable: bool = True  # reverting the change takes it back


class ChangeState(StrEnum):
    """How far a change is."""

    CHECKING = "checking"
    READY = "ready"
    REFUSED = "refused"
    OVERTAKEN = "overtaken"
    APPLYING = "applying"
    APPLIED = "applied"
    FAILED = "failed"
    WAITING = "waits for a restart"
    REVERTED = "reverted"
    DISCARDED = "discarded"
    WITHDRAWN = "withdrawn"  # its run was cancelled or refused before its first step, so the inventory is without it


class Change(BaseModel):
    """A change of the inventory, from its proposal to the way back."""

    id: str
    title: str
    author: str
    at: datetime
    why: str = ""  # in the words of who applied it
    state: ChangeState
    edits: list[Edit] = []
    pushed: bool = False  # it came by git, or takes such a change back: it may change more than its edits say
    users: bool = False  # it changes the manager's users or clusters, counts at once, and can't be reverted
    reverts: str = ""  # the change that it takes back
    restores: list[str] = []  # the images that it takes out of the trash, as pool/name
    diff: str = ""
    effects: list[Effect] = []
    problems: list[Problem] = []
    commit: str = ""
    run: str = ""  # the run that applies it, or checks it
