"""Images and uploads."""

from __future__ import annotations

from datetime import datetime
from enum import StrEnum
from typing import Any, Literal

from pydantic import BaseModel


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
    """An entry of vm_images, or an image that was made of a VM."""

    name: str
    kind: str = ""  # cd or disk; empty if its file's name doesn't say
    source: str = ""  # its URL or path
    uploaded: bool = False
    made: bool = False  # of a VM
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
