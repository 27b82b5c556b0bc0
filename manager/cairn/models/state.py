"""The live state of nodes, VMs and storage, from the engines."""

from __future__ import annotations

from datetime import datetime
from enum import StrEnum
from typing import Annotated, Any, Literal

from pydantic import AwareDatetime, BaseModel, BeforeValidator

from cairn.models.problems import Problem
from cairn.words import duration


class NodeState(StrEnum):
    """What a node does."""

    ONLINE = "online"
    DRAINED = "drained"
    ASLEEP = "asleep"  # out of service because of ha_sleep, also while it shuts down or boots
    UNWATCHED = "not watched"
    LOST = "lost"
    SILENT = "does not answer"


class Osd(BaseModel):
    """A disk that stores data."""

    id: int
    up: bool
    size: int
    used: int


class Link(BaseModel):
    """A node's connection to a network."""

    network: str
    interface: str
    speed: int | None = None
    received: float | None = None
    sent: float | None = None


class Bmc(BaseModel):
    """A server's management controller."""

    type: str  # ipmi or redfish
    address: str
    url: str  # where most BMCs have their web interface
    answers: bool | None = None  # to the fence agent; None if Pacemaker doesn't say


class Node(BaseModel):
    """A server."""

    name: str
    state: NodeState
    address: str = ""
    since: datetime | None = None
    cpus: int = 0
    cpu: float | None = None
    memory: int = 0
    room: int = 0  # memory for VMs: without the OSDs' and the reserve
    monitor: bool | None = None  # whether its Ceph monitor or member of etcd is in quorum; None without one
    fenced_by: list[str] = []
    bmc: Bmc | None = None
    osds: list[Osd] = []
    links: list[Link] = []
    seen: datetime | None = None  # its last answer
    witness: bool = False  # it votes, but has neither VMs nor data


class VmState(StrEnum):
    """What a VM does."""

    RUNNING = "running"
    STOPPED = "stopped"
    PAUSED = "paused"
    STARTING = "starting"
    STOPPING = "stopping"
    MIGRATING = "migrating"
    FAILED = "failed"
    UNKNOWN = "unknown"


class Disk(BaseModel):
    """A VM's disk."""

    name: str
    size: int
    used: int | None = None
    pool: str = ""
    read: float | None = None
    written: float | None = None


class Snapshot(BaseModel):
    """All disks of a VM at one moment, in the cluster."""

    name: str
    at: datetime
    kind: str = "manual"  # or hourly, daily, weekly, monthly, rollback: the state before one
    by: str = ""
    reason: str = ""
    clean: bool = False  # the guest's file systems were frozen; otherwise, the disks are as after a power cut
    memory: Annotated[bool, BeforeValidator(bool)] = False  # after a rollback, the guest goes on where it was


class Backup(BaseModel):
    """A VM at one moment, in the repository."""

    id: str
    at: datetime
    new: int = 0  # bytes that it added
    size: int = 0


class Saved(BaseModel):
    """What a VM can be restored or cloned from, the oldest first."""

    snapshots: list[Snapshot] = []
    backups: list[Backup] = []
    due: datetime | None = None  # when the next good backup must exist; None if there are none on a schedule
    failed: bool | None = None  # whether the last attempt to make a backup did; None if there was none
    tested: datetime | None = None  # when a backup was booted the last time
    running: float | None = None  # how much of a backup is done that is being made now, from 0 to 1


class Nic(BaseModel):
    """A VM's network interface."""

    network: str
    mac: str = ""
    address: str = ""
    floating: str = ""  # another address, at which those outside of an isolated network reach it
    groups: list[str] = []  # security groups
    received: float | None = None
    sent: float | None = None


class Mirror(BaseModel):
    """The copy of a VM in the second cluster. Without `due`, nothing is known of it."""

    at: AwareDatetime | None = None  # the moment of the newest complete copy
    due: AwareDatetime | None = None  # when a newer one must have arrived

    def is_late(self, now: datetime) -> bool:
        """Whether a newer copy should have arrived."""
        return self.due is not None and self.due < now

    def age(self, now: datetime) -> str:
        """Say how old the copy is."""
        if not self.at:
            return "no complete copy yet" if self.due else "age of the copy unknown"
        old = f"copy {duration(max((now - self.at).total_seconds(), 0))} old"
        return f"{old}, overdue" if self.is_late(now) else old


class Vm(BaseModel):
    """A virtual machine."""

    name: str
    state: VmState
    node: str = ""
    home: str = ""  # where it goes back when maintenance ends
    vcpus: int = 0
    memory: int = 0
    cpu: float | None = None
    memory_used: int | None = None
    address: str = ""
    isolated: bool = False  # only VMs and nodes reach its address
    since: datetime | None = None
    disks: list[Disk] = []
    nics: list[Nic] = []
    declared: bool = True  # the inventory has it
    groups: list[str] = []  # the inventory's, without "all" and "vms"
    tags: list[str] = []
    notes: str = ""  # plain text
    protected: bool = False  # against a removal, a rollback and a restore over it
    available: bool = True  # the cluster restarts it elsewhere
    waits: list[str] = []  # variables that take effect at its next start
    backup: datetime | None = None  # when the last good one was made
    elsewhere: str = ""  # the other cluster that it belongs to; this one only has copies of its disks
    mirror: Mirror | None = None  # on both sides, if it is copied from one cluster to another


class VmDetails(Vm):
    """A VM as it is, and as the inventory declares it."""

    settings: dict[str, Any] = {}  # the inventory's variables
    saved: Saved = Saved()


class Pool(BaseModel):
    """A Ceph pool."""

    name: str
    copies: int
    stored: int
    available: int


class CopyTrouble(BaseModel):
    """A disk in a mirrored pool that doesn't have two equal copies."""

    vm: str
    condition: Literal["lost", "split", "resync", "single", "stranded", "different"]
    behind: str = ""  # the node whose copy is missing or catching up
    unsynced: int = 0  # the bytes that are still to be copied, or that differ


class OtherPool(BaseModel):
    """A pool outside Ceph."""

    name: str
    kind: str
    node: str = ""  # only for a local pool
    size: int | None = None  # None if no node can reach it
    free: int | None = None
    errors: dict[str, str] = {}  # why it does not answer, by node
    degraded: dict[str, str] = {}  # by node: a fault that it survives, such as a lost path
    troubles: list[CopyTrouble] = []  # of a mirrored pool, as this node sees them


class Storage(BaseModel):
    """Ceph. In a cluster without it: etcd, and the room of all other pools together."""

    answers: bool = True
    external: bool = False  # others run it; size and usage are those of their whole cluster
    health: str = ""
    checks: list[str] = []
    size: int = 0
    used: int = 0
    pools: list[Pool] = []
    recovery: str = ""  # a sentence while data is copied


class State(BaseModel):
    """The whole cluster at one moment."""

    at: datetime
    quorum: bool = False
    busy: bool = False
    nodes: list[Node] = []
    vms: list[Vm] = []
    store: Literal["Ceph", "etcd"] = "Ceph"  # what has the cluster's records
    storage: Storage = Storage()
    other_pools: list[OtherPool] = []
    problems: list[Problem] = []
    health: int = 100  # percent
    routers: dict[str, str] | None = None  # of isolated networks, with their nodes; None if OVN doesn't answer


class Loss(BaseModel):
    """What would happen if a node were lost now."""

    node: str
    restarts: dict[str, str] = {}  # VM -> node
    off: list[str] = []
    wanted: int = 0
    there: int = 0


class Place(BaseModel):
    """Whether a VM may run on a node, and if not, why."""

    node: str
    possible: bool
    text: str


class Load(BaseModel):
    """How busy a node or VM was: values at equal distances, up to now. None where nothing is known."""

    start: datetime
    step: int  # seconds
    # cpu (a share), memory (bytes), read, written, received, sent (bytes per second). With monitoring: reads, writes
    # (per second), read_latency, write_latency (seconds) and cpu_wait (a share); of a node disk_wait and memory_wait
    # (shares), of a VM queue (requests).
    values: dict[str, list[float | None]] = {}


class Occupant(BaseModel):
    """What takes room in the pools: one copy, without snapshots."""

    name: str
    kind: Literal["vm", "image", "left"]  # an image for new VMs; or disks that no VM has any more
    pools: list[str] = []
    size: int = 0
    used: int | None = None  # None until it is measured
    detached_from: str = ""  # the VM that is still there, if this is one of its former disks


class StoredImage(BaseModel):
    """An image in a pool that is no disk of a VM now: a detached disk, a base image or CD, or one in the trash."""

    pool: str
    name: str  # in its pool
    id: str = ""  # the trash may have several with one name; empty while it is unknown
    kind: Literal["disk", "image"] = "disk"
    owner: str = ""  # the VM that a disk is named after, or the name of an image in vm_images
    size: int = 0
    trashed: datetime | None = None  # since when it is in the trash, which nothing empties by itself
    kept_until: datetime | None = None  # it can't be deleted from the trash before
    clones: list[str] = []  # the images that need it, also those in the trash
    drives: list[str] = []  # the VMs that have it as a CD
    is_file: bool = False  # a base image of a cluster without Ceph, which is deleted instead of going to the trash

    @property
    def path(self) -> str:
        """Its pool and name, as Ceph writes them."""
        return f"{self.pool}/{self.name}"

    @property
    def needed_by(self) -> list[str]:
        """What keeps it in its pool."""
        return [*self.drives, *self.clones]


class Capacity(BaseModel):
    """How many more VMs of a size fit."""

    vms: int  # so that all survive the loss of any node
    without_reserve: int
    storage_full: datetime | None = None  # at today's pace
