"""What the API says. Server, client, console and command line share these words.

Sizes are in bytes, rates in bytes per second, shares from 0 to 1, times in UTC. The names of settings are the
inventory's variables.
"""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime
from enum import StrEnum
from typing import Annotated, Any, Literal

from pydantic import AwareDatetime, BaseModel, Field

from cairn.words import duration, names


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


# -- Live state, from the engines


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
    available: bool = True  # Pacemaker restarts it elsewhere
    waits: list[str] = []  # variables that take effect at its next start
    backup: datetime | None = None  # when the last good one was made
    elsewhere: str = ""  # the other cluster that it belongs to; this one only has copies of its disks
    mirror: Mirror | None = None  # on both sides, if it is copied from one cluster to another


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


class Network(BaseModel):
    """A network that VMs can use."""

    name: str
    ranges: list[str] = []
    nodes: list[str] = []
    isolated: bool = False
    vni: int | None = None
    router: str = ""
    outside: str = ""  # the router's address, and the bridge where it is
    through: str = ""  # the node that the router runs on now


class Interface(BaseModel):
    """A VM's interface in an isolated network, or with security groups."""

    vm: str
    network: str
    addresses: list[str] = []
    floating: str = ""
    groups: list[str] = []


class Group(BaseModel):
    """A security group: what can reach its VMs."""

    name: str
    allows: list[str] = []


class Balancer(BaseModel):
    """A port of an address that VMs share."""

    name: str
    address: str
    vms: list[str] = []


class Networks(BaseModel):
    """The networks, and who may talk to whom."""

    networks: list[Network] = []
    interfaces: list[Interface] = []
    groups: list[Group] = []
    balancers: list[Balancer] = []


class NetworkKind(StrEnum):
    """What the networks consist of."""

    BRIDGE = "bridge"
    ISOLATED = "isolated"
    OVERLAY = "overlay"
    VLAN = "vlan"
    BOND = "bond"
    ROUTER = "router"
    BALANCER = "balancer"
    SECURITY_GROUP = "security-group"


class NetworkPart(BaseModel):
    """A network, something that networks need, or a security group, as the inventory declares it."""

    kind: NetworkKind
    name: str
    options: dict[str, Any] = {}  # on the first of its nodes, without those that have their defaults
    nodes: list[str] = []
    differs: list[str] = []  # the options that aren't the same on all of them
    vms: list[str] = []
    needed_by: list[str] = []  # in words, such as "the router main"


class NetworkEdit(BaseModel, extra="forbid", strict=True):
    """What to change about one of them. Other options stay, and one that is null goes back to its default."""

    kind: NetworkKind = Field(strict=False)
    name: str
    options: dict[str, Any] = {}
    new: bool = False
    remove: bool = False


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


class Smart(BaseModel):
    """What a disk says about its own health."""

    state: Literal["good", "failing", "asleep", "unknown"]
    reason: str = ""  # why no more is known
    errors: int | None = None  # bad sectors, or an SSD's media errors
    wear: float | None = None  # the used share of an SSD's rated life; it may exceed 1
    temperature: int | None = None  # in degrees Celsius
    hours: int | None = None  # for which it has been on


class Drive(BaseModel):
    """A node's disk."""

    device: str
    # A member is behind a RAID controller. The node doesn't see an absent one, which an OSD has had.
    kind: Literal["nvme", "ssd", "hdd", "loop", "member", "absent"]
    paths: list[str] = []  # several with multipath
    transport: str = ""  # such as sata or sas
    size: int = 0
    model: str = ""
    serial: str = ""
    smart: Smart
    osds: list[int] = []  # whose data it has
    databases: list[int] = []  # the OSDs whose databases it has
    mounts: list[str] = []
    empty: bool = False  # it has no partition, file system or volume


class Port(BaseModel):
    """A node's network interface."""

    name: str
    kind: Literal["port", "bond", "vlan", "bridge", "vxlan"]
    state: Literal["up", "no link", "off"]
    speed: int | None = None
    mtu: int
    mac: str = ""
    master: str = ""  # the bond or bridge that it belongs to
    parent: str = ""  # the interface that a VLAN is on
    vlan: int | None = None
    mode: str = ""  # of a bond
    standby: bool = False  # its bond doesn't use it now
    addresses: list[str] = []
    errors: int = 0  # since the boot


class Server(BaseModel):
    """What kind of machine a node is."""

    vendor: str = ""
    model: str = ""
    serial: str = ""
    firmware: str = ""
    system: str
    kernel: str
    container: bool = False


class Hardware(BaseModel):
    """What a node consists of."""

    server: Server
    drives: list[Drive] = []
    ports: list[Port] = []


class Package(BaseModel):
    """A package with an update."""

    name: str
    installed: str
    available: str
    security: bool = False


class Updates(BaseModel):
    """What waits on a node, according to its package lists."""

    packages: list[Package] = []
    checked: datetime | None = None  # when it last fetched the lists
    reboot: list[str] = []  # why it needs one
    services: list[str] = []  # that still use replaced files


class JournalSearch(BaseModel):
    """Which lines of a node's journal somebody wants."""

    source: Literal["all", "kernel", "cluster", "storage", "vms"] = "all"
    priority: int = Field(default=7, ge=0, le=7, description="The least urgent one: 3 for errors, 4 for warnings")
    text: str = Field(default="", max_length=200, pattern=r"^[^\x00-\x1F\x7F]*$")
    before: float = Field(default=0, ge=0, le=1e10, description="Seconds since 1970; 0 for now")
    lines: int = Field(default=200, ge=1, le=2000)


class JournalLine(BaseModel):
    """A line of a node's journal."""

    at: datetime
    program: str
    priority: int  # as in syslog: 3 is an error, 4 a warning
    text: str


class Journal(BaseModel):
    """Lines of a node's journal, the last one first."""

    lines: list[JournalLine] = []
    complete: bool = True  # False if the search was ended because it took too long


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


# -- The inventory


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
    whole_group: bool = False  # instead, `host` is a group, and the settings are for all in it
    settings: dict[str, Any] = {}
    group: str = "vms"  # for a new host
    new: bool = False
    remove: bool = False
    replaced: bool = False  # the node has a new server
    new_name: str = ""  # the VM is renamed, which is a change of its own

    @property
    def hosts(self) -> list[str]:
        """Its host, with both names if it is renamed."""
        return [self.host, self.new_name] if self.new_name else [self.host]

    def is_power(self) -> bool:
        """Whether it only says if VMs run."""
        return set(self.settings) == {"vm_power"} and not (self.new or self.remove or self.replaced or self.new_name)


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


class VmDetails(Vm):
    """A VM as it is, and as the inventory declares it."""

    settings: dict[str, Any] = {}  # the inventory's variables
    saved: Saved = Saved()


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


# -- Images and uploads


class UploadState(StrEnum):
    """How far an upload is."""

    ARRIVING = "arriving"
    READY = "ready"
    FAILED = "failed"


class Upload(BaseModel):
    """A file that the manager keeps until it is an image or a VM in the cluster."""

    id: str
    name: str
    author: str
    at: datetime
    state: UploadState = UploadState.ARRIVING
    size: int = 0  # 0 while it arrives from a server that doesn't say it
    received: int = 0
    kind: str = ""  # cd, disk, or appliance: a whole machine, such as an OVA
    checksum: str = ""
    path: str = ""  # on the manager
    problem: str = ""  # why it has failed


class Download(BaseModel, extra="forbid", strict=True):
    """A file that the manager should fetch."""

    url: str
    checksum: str = ""  # the SHA-256 that it must have


class Image(BaseModel):
    """An entry of vm_images."""

    name: str
    kind: str = ""  # cd or disk; empty if its file's name doesn't say
    source: str = ""  # its URL or path
    uploaded: bool = False
    checksum: str = ""
    stored: bool | None = None  # whether Ceph has it; None if Ceph has not said
    vms: list[str] = []  # those whose settings name it


class NewImage(BaseModel, extra="forbid", strict=True):
    """An upload that should become an image."""

    name: str
    upload: str


class ImportChoices(BaseModel, extra="forbid", strict=True):
    """What an uploaded machine should become. What is empty stays as the old machine has it."""

    vm: str
    network: str = ""  # for all interfaces
    networks: dict[str, str] = {}  # old name -> new name
    memory: str = ""
    vcpus: int | None = None
    firmware: Literal["", "bios", "uefi"] = ""
    bus: Literal["", "virtio", "scsi", "sata"] = ""


class ImportPreview(BaseModel):
    """What an import would make of a machine."""

    settings: dict[str, Any]  # the inventory's variables
    notes: list[str]  # a sentence for each thing that is not carried over


# -- Verbs and runs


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


# -- People


class Role(StrEnum):
    """What a user may do; each includes the one before."""

    LOOK = "look"
    OPERATE = "operate"
    CHANGE = "change"


class User(BaseModel):
    """Who is asking."""

    name: str
    role: Role
    vms: list[str] | None = None  # only these VMs; None means all
    groups: list[str] = []  # in which a user of some VMs may create others
    via: str = ""  # the cluster through whose manager they come; `name` then ends with that, as in "bob via east"
    needs_factor: bool = False  # this login can do nothing but set up the second factor that is required


class Account(BaseModel):
    """A user, as those see them who may change everything."""

    name: str
    role: Role | None  # None for a user of the directory, whose groups decide
    vms: list[str] | None = None  # only these VMs and groups of VMs; None means all
    ssh_keys: list[str] = []  # for the inventory's repository
    has_password: bool = False
    has_factor: bool = False

    @property
    def way_in(self) -> str:
        """How they log in, in words."""
        first = "password" if self.has_password else "directory, OpenID or token" if self.role else "directory"
        return first + " and second factor" * self.has_factor


class AccountEdit(BaseModel, extra="forbid"):
    """What to change about a user. What is left out stays as it is."""

    role: Role = Role.LOOK
    vms: list[str] | None = Field(default=None, min_length=1)
    ssh_keys: list[str] = []
    password: str = ""  # empty for a user of the directory or the OpenID provider


class NewAccount(AccountEdit):
    """A user to add."""

    name: str


class Proof(BaseModel, extra="forbid", strict=True):
    """Your password, for what a login alone isn't enough."""

    password: str


class NewPassword(Proof):
    """Your password, and the one that replaces it."""

    new: str


class Code(BaseModel, extra="forbid", strict=True):
    """What your app shows now, or a recovery code."""

    code: str


class NewFactor(BaseModel):
    """The secret for an app that makes codes (TOTP), shown only once."""

    secret: str
    uri: str  # the same for a QR code


class RecoveryCodes(BaseModel):
    """Each works once instead of a code of the app. They are shown only once."""

    codes: list[str]


class Program(BaseModel, extra="forbid", strict=True):
    """What will use a token."""

    program: str = "API"
    days: int | None = Field(default=None, ge=1, le=3650)  # until it expires; by default, 90 days after its last use
    role: Role | None = Field(default=None, strict=False)  # a lower one than yours


class Login(Program):
    """A name and a password, in exchange for a token."""

    name: str
    password: str
    code: str = ""  # if you have a second factor


class Token(BaseModel):
    """A login that still holds, of a browser or a program."""

    id: str
    program: str
    address: str = ""
    created: datetime
    used: datetime
    this: bool = False  # it is the one of this request
    expires: datetime | None = None  # at the latest
    role: Role | None = None  # if it is limited to one


class NewToken(BaseModel):
    """A token, shown only once."""

    token: str


# -- Several clusters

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
