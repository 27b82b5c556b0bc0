"""What a node reports on request: its hardware, updates and journal."""

from __future__ import annotations

from datetime import datetime
from typing import Literal

from pydantic import BaseModel, Field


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
