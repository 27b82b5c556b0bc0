"""cairn image ... and cairn vm import"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Annotated

import typer
import yaml
from pydantic import ValidationError
from rich.progress import BarColumn, DownloadColumn, Progress, TimeRemainingColumn, TransferSpeedColumn

from cairn.cli import vm
from cairn.cli.command import Wait, Yes, agree, command
from cairn.cli.config import connect
from cairn.cli.follow import consent, follow, is_seen
from cairn.cli.names import complete
from cairn.cli.show import err, say
from cairn.client import Cairn
from cairn.errors import Refused
from cairn.models import Image, ImportChoices, Run, RunState, StoredImage, Upload
from cairn.words import fate, name_from

app = typer.Typer(help="Images and CDs for VMs.", no_args_is_help=True)
Source = Annotated[str, typer.Argument(metavar="SOURCE", help="A file on this machine, a URL, or the ID of an upload.")]
Checksum = Annotated[str, typer.Option(help="The SHA-256 that the file must have.")]
Name = Annotated[str, typer.Option(help="The default follows from the name of the file.")]
ImageName = Annotated[
    str, typer.Argument(metavar="IMAGE", autocompletion=complete(lambda cairn: [one.name for one in cairn.images()]))
]


def bring(cairn: Cairn, source: str, checksum: str) -> Upload:
    """Get a file to the manager, and show the progress."""
    if known := next((one for one in cairn.uploads() if one.id == source), None):
        return known
    columns = (BarColumn(), DownloadColumn(binary_units=True), TransferSpeedColumn(), TimeRemainingColumn())
    with Progress(*columns, console=err, transient=True, disable=not err.is_terminal) as progress:
        task = progress.add_task("")

        def tell(done: int, size: int) -> None:
            progress.update(task, completed=done, total=size or None)

        if "://" in source:
            found = cairn.download(source, checksum, tell)
        else:
            try:
                found = cairn.upload(Path(source), tell)
            except OSError as error:
                raise Refused(f"{source} can't be read: {error.strerror}.") from None
            if checksum and checksum.lower().removeprefix("sha256:") != found.checksum.removeprefix("sha256:"):
                cairn.discard_upload(found.id)
                raise Refused(f"{source} has the checksum {found.checksum}, not {checksum}; check both.")
    return found


def offer_again(upload: Upload) -> None:
    """Say that a file need not be sent again."""
    say(f"The manager keeps {upload.name}. To try again, name the upload {upload.id} instead of the file.")


@contextmanager
def kept(upload: Upload) -> Iterator[None]:
    """Offer an upload again if what is made of it is refused."""
    try:
        yield
    except Refused:
        offer_again(upload)
        raise


@command(app, "list")
def list_images() -> list[Image]:
    """List the images and CDs."""
    return connect().images()


@command(app, "add")
def add(source: Source, *, name: Name = "", checksum: Checksum = "", yes: Yes = False, wait: Wait = True) -> Run:
    """Upload an ISO or a disk image, and add it to the inventory."""
    cairn = connect()
    upload = bring(cairn, source, checksum)
    with kept(upload):
        return consent(cairn, cairn.add_image(name or name_from(upload.name), upload.id), yes=yes, wait=wait)


@command(app, "remove")
def remove(image: ImageName, *, yes: Yes = False, wait: Wait = True) -> Run:
    """Take an image out of the inventory, and move it to the trash unless clones or drives need it."""
    cairn = connect()

    def versions() -> list[StoredImage]:
        return [one for one in cairn.stored_images() if (one.kind, one.owner, one.trashed) == ("image", image, None)]

    change = cairn.remove_image(image)
    for one in versions():
        say(fate(one.name, one.needed_by, is_file=one.is_file), "yellow" if one.needed_by else "")
    run = consent(cairn, change, yes=yes, wait=wait)
    if wait and run.state == RunState.DONE and not is_seen(lambda: all(one.needed_by for one in versions())):
        for path in (one.path for one in versions() if not one.needed_by):
            say(f"{path} is still in its pool; 'cairn trash add {path}' says why.", "yellow")
    return run


@command(app, "uploads")
def uploads() -> list[Upload]:
    """List the files that wait on the manager."""
    return connect().uploads()


@command(app, "discard")
def discard(upload: str) -> None:
    """Delete such a file, or stop its download."""
    connect().discard_upload(upload)


def choices_of(name: str, words: list[str]) -> ImportChoices:
    """Return what words such as memory=4GiB choose."""
    given: dict[str, object] = {"vm": name}
    networks = {}
    for word in words:
        key, _equals, value = word.partition("=")
        old, mapped, new = value.rpartition("=")
        if key == "network" and mapped:
            networks[old] = new
        else:
            given[key] = value
    try:
        return ImportChoices.model_validate(given | {"networks": networks}, strict=False)
    except ValidationError as error:
        raise Refused(*(f"{one['loc'][0]}: {one['msg']}." for one in error.errors())) from None


Choices = Annotated[
    list[str] | None,
    typer.Argument(
        metavar="CHOICE=VALUE...",
        help="network=lan, or network=OLD=NEW for each old one; memory, vcpus, firmware and bus, if not the old ones.",
    ),
]


@command(vm.app, "import")
def import_vm(name: str, source: Source, choices: Choices = None, *, yes: Yes = False) -> Run:
    """Import an OVA, an XVA or a disk image, and add the VM to the inventory."""
    cairn, chosen = connect(), choices_of(name, choices or [])
    upload = bring(cairn, source, "")
    with kept(upload):
        preview = cairn.preview_import(upload.id, chosen)
        say(yaml.safe_dump({name: preview.settings}, sort_keys=False))
        for note in preview.notes:
            say(note, "yellow")
        if not yes:
            agree("Import?")
        run = follow(cairn, cairn.import_vm(upload.id, chosen))
    if run.state != RunState.DONE:
        offer_again(upload)
    elif not is_seen(lambda: any(one.name == name and one.declared for one in cairn.vms())):
        say(f"The inventory doesn't have {name} yet; 'cairn vm declare {name}' adds it.", "yellow")
    return run
