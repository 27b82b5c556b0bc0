"""The networks of guests, and their changes."""

from __future__ import annotations

from enum import StrEnum
from typing import Any

from pydantic import BaseModel, Field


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
