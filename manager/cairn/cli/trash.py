"""cairn trash ..."""

from __future__ import annotations

from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from typing import Annotated

import typer
from rich.table import Table

from cairn import words
from cairn.cli.command import Wait, Yes, agree, command
from cairn.cli.config import connect
from cairn.cli.follow import follow, is_seen
from cairn.cli.names import complete
from cairn.cli.show import LISTS, moment, table
from cairn.client import Cairn
from cairn.errors import Missing, Refused
from cairn.models import Run, RunState, StoredImage

app = typer.Typer(help="The trash, detached disks and unused images.", no_args_is_help=True)
Name = Annotated[
    str,
    typer.Argument(
        metavar="IMAGE",
        help="Such as web1.disk1 or vms/web1.disk1.",
        autocompletion=complete(lambda cairn: [one.name for one in cairn.stored_images()]),
    ),
]
Identity = Annotated[str, typer.Option("--id", help="Which one, if several have this name.")]


def rows(found: list[StoredImage]) -> Table:
    """Show images in the trash, or else in their pools."""
    own = [(one.path, one.id, one.owner, words.size(one.size)) for one in found]
    if found[0].trashed:
        times = [(moment(one.trashed), moment(one.kept_until)) for one in found]
        return table("=Image,ID,Of,>Size,Since,Kept until", [a + b for a, b in zip(own, times, strict=True)])
    needs = [(words.names(one.needed_by),) for one in found]
    return table("=Image,ID,Of,>Size,Needed by", [a + b for a, b in zip(own, needs, strict=True)])


LISTS[StoredImage] = rows


def find(cairn: Cairn, name: str, identity: str, *, trashed: bool) -> StoredImage:
    """Return the one image that is meant."""
    there = [one for one in cairn.stored_images() if bool(one.trashed) == trashed]
    found = [one for one in there if name in (one.name, one.path) and identity in ("", one.id)]
    if not found:
        which = f"{name} with the ID {identity}" if identity else name
        where = "in the trash; see 'cairn trash list'" if trashed else "detached; see 'cairn trash unused'"
        raise Missing(f"{which} is not {where}.")
    if len({one.path for one in found}) > 1 and not all(one.id for one in found):
        raise Refused(f"Several pools have {name}; name one of {', '.join(sorted({one.path for one in found}))}.")
    if trashed and len(found) > 1 and not found[0].id:
        raise Refused(f"Several images are called {name}, and their IDs are unknown here; trash.yml shows them.")
    if len(found) > 1:
        raise Refused(f"Several images are called {name}; add --id with one of {', '.join(one.id for one in found)}.")
    return found[0]


def move(cairn: Cairn, image: StoredImage, start: Callable[[StoredImage], Run], *, wait: bool) -> Run:
    """Move an image into the trash or out of it, and wait until the manager lists it where it is now."""

    def namesakes() -> set[tuple[str, datetime | None]]:
        return {(one.id, one.trashed) for one in cairn.stored_images() if one.path == image.path}

    def has_moved() -> bool:
        now = namesakes()
        # What leaves the trash may be in no list afterwards, and a file has no trash.
        return (image.id, image.trashed) not in now and bool(image.trashed or image.is_file or now - before)

    before = namesakes()
    run = follow(cairn, start(image), wait=wait)
    if wait and run.state == RunState.DONE:
        is_seen(has_moved)
    return run


@command(app, "list")
def list_trash() -> list[StoredImage]:
    """List the trash."""
    return [one for one in connect().stored_images() if one.trashed]


@command(app, "unused")
def unused() -> list[StoredImage]:
    """List the detached disks, and the images and CDs in the pools."""
    return [one for one in connect().stored_images() if not one.trashed]


@command(app, "add")
def add(image: Name, *, identity: Identity = "", yes: Yes = False, wait: Wait = True) -> Run:
    """Move a detached disk or an unused image to the trash. Without Ceph, an image is deleted instead."""
    cairn = connect()
    found = find(cairn, image, identity, trashed=False)
    if found.is_file and not yes:
        agree(f"Without Ceph, images have no trash. Delete {found.name} from all nodes?")
    return move(cairn, found, cairn.move_to_trash, wait=wait)


@command(app, "restore")
def restore(image: Name, *, identity: Identity = "", wait: Wait = True) -> Run:
    """Return an image from the trash to its pool."""
    cairn = connect()
    return move(cairn, find(cairn, image, identity, trashed=True), cairn.restore_from_trash, wait=wait)


@command(app, "delete")
def delete(image: Name, *, identity: Identity = "", yes: Yes = False, wait: Wait = True) -> Run:
    """Delete an image in the trash for good. --yes needs --id."""
    cairn = connect()
    found = find(cairn, image, identity, trashed=True)
    if not found.id:
        raise Refused(f"The ID of {found.path} is unknown here; use trash.yml and delete_from_trash.yml.")
    if yes and not identity:
        raise Refused(f"Without a question, name exactly what may be deleted: add --id {found.id}.")
    what = f"{found.path} ({words.size(found.size)}, in the trash since {moment(found.trashed)}, ID {found.id})"
    if not yes:
        agree(f"Delete {what} for good?")
    return move(cairn, found, cairn.delete_from_trash, wait=wait)


@command(app, "empty")
def empty(
    vms: Annotated[list[str] | None, typer.Argument(metavar="[VM]...", help="Only what these VMs have left.")] = None,
    *,
    older_than: Annotated[int, typer.Option(min=0, max=36500, metavar="DAYS", help="Only what is so old.")] = 0,
    everything: Annotated[bool, typer.Option("--all", help="The whole trash.")] = False,
    yes: Yes = False,
    wait: Wait = True,
) -> Run:
    """Delete for good what some VMs have in the trash, what is old, or all of it."""
    if everything == bool(vms or older_than):
        raise Refused("Name VMs or --older-than for a part of the trash, or else --all for all of it.")
    cairn = connect()
    answers = {"vms": ",".join(vms or ()), "older_than": older_than, "everything": everything}
    if not yes:
        limit = datetime.now(UTC) - timedelta(days=older_than)
        own = [one for one in cairn.stored_images() if not vms or (one.kind == "disk" and one.owner in vms)]
        found = [one for one in own if one.trashed and (not older_than or one.trashed <= limit)]
        if not found:
            raise Missing("The trash has nothing of that; see 'cairn trash list'.")
        size = words.size(sum(one.size for one in found))
        agree(f"Delete {words.names([one.path for one in found], 20)} ({size}) for good?")
        answers["up_to"] = max(one.trashed for one in found if one.trashed).isoformat()
    return follow(cairn, cairn.start("empty_trash", answers), wait=wait)
