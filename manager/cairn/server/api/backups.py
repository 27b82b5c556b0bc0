"""Files from backups and exports, and the backups of VMs that are gone."""

from __future__ import annotations

from typing import Annotated

from fastapi import APIRouter, Path, Query, Response

from cairn.models import FileEntry, FileList, FormerVm
from cairn.server.access import CurrentUser
from cairn.server.api.common import VmName, media
from cairn.server.backups import files
from cairn.server.backups.exports import Export
from cairn.server.manager import Parts

BackupId = Annotated[str, Path(description="Its ID", examples=["a90c7d1d"])]
Inside = Annotated[str, Query(description="It begins with a file system, such as /disk0.1/etc")]
BYTES = media("application/octet-stream", "A file to save")
router = APIRouter(tags=["backups"])


@router.get("/vms/{vm}/backups/{backup}/files")
def list_files(vm: VmName, backup: BackupId, parts: Parts, user: CurrentUser, path: Inside = "/") -> FileList:
    """Return what a folder in a backup has; for /, its file systems. The first answer takes a while."""
    return files.listing(parts, user, vm, backup, path)


@router.get("/vms/{vm}/backups/{backup}/content", response_class=Response, responses=BYTES)
def download_file(vm: VmName, backup: BackupId, parts: Parts, user: CurrentUser, path: Inside = "/") -> Response:
    """Send a file of a backup, or a folder as a tar archive. If that fails halfway, the connection is cut."""
    return files.download(parts, user, vm, backup, path)


@router.get("/backups/former")
def former_vms(parts: Parts) -> list[FormerVm]:
    """Return the backups that never expire, because their VMs are gone. The verb delete_backups deletes them."""
    return files.former(parts)


@router.get("/runs/{run}/files")
def list_exported(run: str, parts: Parts, user: CurrentUser) -> list[FileEntry]:
    """Return the files that an export has written."""
    return Export(parts, user, run).files()


@router.get("/runs/{run}/files/{name}", response_class=Response, responses=BYTES)
def download_exported(run: str, name: str, parts: Parts, user: CurrentUser) -> Response:
    """Send one of the files of an export."""
    return Export(parts, user, run).download(name)
