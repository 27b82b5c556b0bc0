"""Uploads, and the images and VMs that are made of them."""

from __future__ import annotations

from typing import Annotated, Any

from fastapi import APIRouter, Depends, Query, Request
from starlette.requests import ClientDisconnect

from cairn.errors import Refused
from cairn.models import (
    Change,
    Download,
    Image,
    ImportChoices,
    ImportPreview,
    NewImage,
    Problems,
    Role,
    Run,
    Upload,
    User,
)
from cairn.server.access import require
from cairn.server.guests import discard, images, imports
from cairn.server.manager import Parts

Admin = Annotated[User, Depends(require(Role.CHANGE))]
TOO_LARGE: dict[int | str, dict[str, Any]] = {413: {"model": Problems, "description": "Beyond the limit or the room"}}
BYTES = {"requestBody": {"content": {"application/octet-stream": {"schema": {"type": "string", "format": "binary"}}}}}
router = APIRouter(tags=["images"])


@router.get("/images")
def list_images(parts: Parts) -> list[Image]:
    """Return the images and CDs that VMs can use."""
    return images.images(parts)


@router.post("/images", status_code=201)
def add_image(new: NewImage, parts: Parts, user: Admin) -> Change:
    """Propose that an upload becomes an image. Applying the change copies it into Ceph."""
    return parts.changes.propose(images.addition(parts, new.name, new.upload), user)


@router.post("/images/{image}/remove", status_code=201)
def remove_image(image: str, parts: Parts, user: Admin) -> Change:
    """Propose to take an image out of the inventory. It then goes to the trash, unless clones or drives need it."""
    return parts.changes.propose(images.removal(parts, image), user)


@router.get("/room", responses=TOO_LARGE)
def room(parts: Parts, _user: Admin, size: Annotated[int, Query(ge=0, description="Of a file to upload")] = 0) -> int:
    """Return how many bytes the next upload may have, or refuse a size as the upload would."""
    parts.uploads.check_room(size)
    return parts.uploads.room()


@router.get("/uploads")
def list_uploads(parts: Parts) -> list[Upload]:
    """Return the files that the manager keeps, the last one first."""
    return parts.uploads.list()


@router.post("/uploads", status_code=201, responses=TOO_LARGE, openapi_extra=BYTES)
async def receive(
    request: Request, parts: Parts, user: Admin, name: Annotated[str, Query(description="Of the file")]
) -> Upload:
    """Take an ISO, a disk image or an OVA. The request's body is the file itself, and it needs Content-Length."""
    length = request.headers.get("content-length", "")
    if not length.isdecimal() or not int(length):
        raise Refused("The file is empty, or the request has no Content-Length.")
    try:
        return await parts.uploads.receive(name, int(length), request.stream(), user)
    except ClientDisconnect:
        raise Refused("The connection was cut, and nothing was kept.") from None


@router.post("/downloads", status_code=202)
async def download(wanted: Download, parts: Parts, user: Admin) -> Upload:
    """Let the manager fetch such a file. It is an upload, whose state says how far it is."""
    return parts.uploads.download(wanted.url, wanted.checksum, user)


@router.get("/uploads/{upload}")
def show_upload(upload: str, parts: Parts) -> Upload:
    """Return an upload."""
    return parts.uploads.get(upload)


@router.delete("/uploads/{upload}", status_code=204, response_model=None)
def discard_upload(upload: str, parts: Parts, _user: Admin) -> None:
    """Delete an upload, or stop one that is arriving."""
    discard(parts, upload)


@router.post("/uploads/{upload}/preview")
def preview_import(upload: str, choices: ImportChoices, parts: Parts, _user: Admin) -> ImportPreview:
    """Return what an uploaded machine would become, and what is not carried over. Nothing happens."""
    return imports.preview(parts, upload, choices)


@router.post("/uploads/{upload}/import", status_code=202)
def import_vm(upload: str, choices: ImportChoices, parts: Parts, user: Admin) -> Run:
    """Import an uploaded machine. Some seconds after the run, the inventory has the VM."""
    return imports.start(parts, upload, choices, user)
