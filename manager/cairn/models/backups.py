"""The files in backups and of exports, and the backups of VMs that are gone."""

from __future__ import annotations

from datetime import datetime
from typing import Literal

from pydantic import BaseModel, Field

from cairn.models.state import Backup


class FileEntry(BaseModel):
    """A file or folder. A volume is a file system of a guest, and `about` its type."""

    name: str
    kind: Literal["volume", "folder", "file", "link", "other"] = "file"
    size: int = Field(0, ge=0)
    changed: datetime | None = None
    about: str = ""


class FileList(BaseModel):
    """What a folder in a backup has. If its path `is_file`, that is the only entry."""

    entries: list[FileEntry]
    more: int = 0  # how many are left out, because there are too many
    is_file: bool = False


class FormerVm(BaseModel):
    """The backups under a name that never expire, because their VM is gone or gets no more; the oldest first."""

    name: str
    backups: list[Backup]
