"""The images and CDs, and the uploads that become them."""

from __future__ import annotations

from typing import Any

from fastapi import APIRouter
from fastapi.concurrency import run_in_threadpool
from fastapi.responses import RedirectResponse, Response

from cairn.errors import Missing, Refused
from cairn.models import Edit, Problem, Role, UploadState
from cairn.server.guests import discard, images
from cairn.server.uploads import sha256, web_address
from cairn.server.web.fields import Field
from cairn.server.web.live import part
from cairn.server.web.predicted import Answers
from cairn.server.web.proposals import propose
from cairn.server.web.view import Look, View
from cairn.words import fate, name_from

NAME = Field("name", "text", "Name", "As New VM offers it. It can't be changed later.")
URL = Field("url", "text", "URL", "A node downloads it from there.")
PATH = Field("path", "text", "File", "On the machine that runs site.yml.")
CHECKSUM = Field("checksum", "text", "SHA-256", "Another one is a new version. Existing VMs keep their disks.")
# The pages with the form for a file, by what it is for.
PAGES = {"image": "/images", "import": "/import"}
router = APIRouter()


@router.get("/images")
def index(view: Look) -> Response:
    """List the images, and ask for another."""
    return view.page("pages/images.html")


@part("images")
def listed(view: View) -> dict[str, Any]:
    """Show the images."""
    return {"images": images.images(view.parts)}


@part("uploads")
def waiting(view: View) -> dict[str, Any]:
    """Show the files that are neither an image nor a VM yet."""
    used = {image.get("path") for image in images.entries(view.parts).values()}
    return {"uploads": [one for one in view.parts.uploads.list() if one.problem or one.path not in used]}


def _form(view: View, title: str, fields: list[Field], values: dict[str, Any], **more: Any) -> Response:
    """Answer with a form in the drawer, over the images."""
    context = {"back": "/images", "title": title, "first": fields, "values": values, **more}
    if view.request.headers.get("hx-request"):
        return view.page("drawers/form.html", **context)
    return view.page("pages/images.html", drawer="drawers/form.html", **context)


# -- uploads


@router.post("/uploads")
async def download(view: Look, given: Answers) -> Response:
    """Begin a download. A file from the user's machine goes to the API instead."""
    view.check(Role.CHANGE)
    purpose = "import" if given.get("purpose") == "import" else "image"
    try:
        upload = view.parts.uploads.download(given.get("url", ""), given.get("checksum", ""), view.user)
    except Refused as error:
        context = {"given": given, "at": {one.field: one.text for one in error.problems}}
        return await run_in_threadpool(view.page, f"pages{PAGES[purpose]}.html", **context)
    return RedirectResponse(f"/uploads/{upload.id}?purpose={purpose}", 303)


@router.get("/uploads/{identity}")
def follow(view: Look, identity: str, purpose: str = "") -> Response:
    """Show how far a file is. When it is complete, go on with what it is for."""
    view.check(Role.CHANGE)
    upload, purpose = view.parts.uploads.get(identity), purpose if purpose in PAGES else "image"
    if upload.state != UploadState.READY:
        return view.page("pages/upload.html", upload=upload, purpose=purpose, back=PAGES[purpose])
    machine = upload.kind == "appliance" or (upload.kind == "disk" and purpose == "import")
    goal = f"/import/{upload.id}" if machine else f"/uploads/{upload.id}/image"
    if view.request.headers.get("hx-request"):
        return Response(headers={"HX-Redirect": goal})
    return RedirectResponse(goal, 303)


@router.post("/uploads/{identity}/discard")
def forget(view: Look, identity: str, purpose: str = "") -> Response:
    """Delete a file, or stop its download."""
    view.check(Role.CHANGE)
    discard(view.parts, identity)
    return RedirectResponse(PAGES.get(purpose, "/images"), 303)


@router.get("/uploads/{identity}/image")
def ask_name(view: Look, identity: str) -> Response:
    """Ask for the name of a new image."""
    view.check(Role.CHANGE)
    try:
        upload = view.parts.uploads.ready(identity)
    except Missing:  # This address stays in the browser after the image is added.
        return RedirectResponse("/images", 303)
    what = "a CD, from which VMs can be installed" if upload.kind == "cd" else "a disk, of which new VMs get a copy"
    remarks = [f"It is {what}. Its SHA-256 begins with {upload.checksum.removeprefix('sha256:')[:16]}."]
    return _form(view, f"Add {upload.name}", [NAME], {"name": name_from(upload.name)}, at_once=True, remarks=remarks)


@router.post("/uploads/{identity}/image")
def add(view: Look, identity: str, given: Answers) -> Response:
    """Propose a new image."""
    view.check(Role.CHANGE)
    return propose(view, given, lambda: images.addition(view.parts, given.get("name", "").strip(), identity), ["name"])


# -- images


@router.get("/images/{name}")
def ask(view: Look, name: str) -> Response:
    """Ask where an image comes from."""
    view.check(Role.CHANGE)
    entry = images.entry(view.parts, name)
    return _form(view, f"Image {name}", [URL if entry.get("url") else PATH, CHECKSUM], entry)


@router.post("/images/{name}")
def edit(view: Look, name: str, given: Answers) -> Response:
    """Propose another source or version of an image."""
    view.check(Role.CHANGE)
    old = images.entry(view.parts, name)
    place = "url" if old.get("url") else "path"

    def make() -> list[Edit]:
        typed = {key: given.get(key, "").strip() for key in (place, "checksum")}
        new = {key: text for key, text in typed.items() if text != (old.get(key) or "")}
        if "url" in new:
            web_address(new["url"])
        if "checksum" in new:
            new["checksum"] = sha256(new["checksum"])
        if not typed[place]:
            raise Refused(Problem(text="Say where the image is.", field=place))
        if place == "url" and not typed["checksum"]:
            raise Refused(Problem(text="A URL needs the checksum that is published with the image.", field="checksum"))
        return images.changed(view.parts, name, {key: value for key, value in (old | new).items() if value != ""})

    return propose(view, given, make, [place, "checksum"])


@router.get("/images/{name}/remove")
def ask_removal(view: Look, name: str) -> Response:
    """Show what the removal of an image means."""
    view.check(Role.CHANGE)
    images.entry(view.parts, name)
    remarks = [
        "New VMs can't use it any more.",
        *(fate(one.name, one.needed_by, is_file=one.is_file) for one in images.versions(view.parts, name)),
    ]
    return _form(view, f"Remove the image {name}", [], {}, at_once=True, remarks=remarks)


@router.post("/images/{name}/remove")
def remove(view: Look, name: str, given: Answers) -> Response:
    """Propose to take an image out of the inventory."""
    view.check(Role.CHANGE)
    return propose(view, given, lambda: images.removal(view.parts, name), [], word="Remove")
