"""cairn backup ..., and cairn runs download."""

from __future__ import annotations

from pathlib import Path
from typing import Annotated

import typer
from rich.console import Group
from rich.table import Table

from cairn import words
from cairn.cli.changes import runs
from cairn.cli.command import Wait, Yes, agree, command
from cairn.cli.config import connect
from cairn.cli.follow import follow
from cairn.cli.names import RunName, VmName
from cairn.cli.show import LISTS, VIEWS, moment, printable, table
from cairn.client import Cairn
from cairn.errors import Missing, Refused
from cairn.models import FileList, FormerVm, Run

app = typer.Typer(help="Files in backups, and the backups of removed VMs.", no_args_is_help=True)
Inside = Annotated[str, typer.Argument(metavar="PATH", help="It begins with a file system, such as /disk0.1/etc.")]
Identity = Annotated[str, typer.Option("--id", help="Which backup; by default, the newest.")]
Identities = Annotated[list[str] | None, typer.Option("--id", help="Only this backup; can be repeated.")]
Target = Annotated[Path, typer.Option("--to", help="The folder to save in.", exists=True, file_okay=False)]


def entries(found: FileList) -> Group:
    """Show a folder. A guest has chosen its names."""
    rows = [
        (
            printable(one.name),
            printable(one.about) or one.kind,
            words.file_size(one.size) if one.size else "",
            moment(one.changed),
        )
        for one in found.entries
    ]
    return Group(table("=Name,Type,>Size,Changed", rows), *([f"and {found.more} more"] if found.more else []))


def former_vms(found: list[FormerVm]) -> Table:
    """Show the backups of removed VMs."""
    rows = [(printable(vm.name), one.id, moment(one.at), words.size(one.size)) for vm in found for one in vm.backups]
    return table("=VM,ID,Made,>Size", rows)


VIEWS[FileList] = entries
LISTS[FormerVm] = former_vms


def chosen(cairn: Cairn, vm: str, identity: str) -> str:
    """Return the ID of the backup that is meant."""
    if identity:
        return identity
    if backups := cairn.vm(vm).saved.backups:
        return backups[-1].id
    raise Missing(f"{vm} has no backup yet.")


@command(app, "files")
def list_files(vm: VmName, path: Inside = "/", *, identity: Identity = "") -> FileList:
    """List a folder in a backup; without a path, its file systems."""
    cairn = connect()
    return cairn.backup_files(vm, chosen(cairn, vm, identity), path)


@command(app, "get")
def get(vm: VmName, path: Inside, *, identity: Identity = "", to: Target = Path()) -> str:
    """Save a file from a backup, or a folder as a tar archive."""
    cairn = connect()
    return str(cairn.save_from_backup(vm, chosen(cairn, vm, identity), path, to))


@command(app, "former")
def former() -> list[FormerVm]:
    """List the backups that never expire, because their VMs are gone or no longer backed up."""
    return connect().former_vms()


@command(app, "delete")
def delete(vm: str, *, identities: Identities = None, yes: Yes = False, wait: Wait = True) -> Run:
    """Delete such backups for good. --yes needs --id."""
    cairn = connect()
    there = [one.id for found in cairn.former_vms() if found.name == vm for one in found.backups]
    if not there or not set(identities or ()) <= set(there):
        raise Missing(f"These are no backups of a removed VM {vm}; see 'cairn backup former'.")
    if yes and not identities:
        raise Refused(f"Without a question, name exactly what may be deleted: add --id {' --id '.join(there)}.")
    if not yes:
        agree(f"Delete {words.count(len(identities or there), 'backup')} of {vm} for good?")
    return follow(cairn, cairn.delete_backups(vm, identities or there), wait=wait)


@command(runs, "download")
def download(run: RunName, *, to: Target = Path()) -> str:
    """Save the files of an export."""
    cairn = connect()
    if not (files := cairn.exported(run)):
        raise Missing("The files of this export are no longer there.")
    return "\n".join(str(cairn.save_exported(run, one.name, to)) for one in files)
