"""cairn tasks, cairn changes ... and cairn runs ..."""

from __future__ import annotations

from typing import Annotated

import typer

from cairn.cli.command import Wait, Yes, command
from cairn.cli.config import connect
from cairn.cli.follow import advise, consent, follow
from cairn.cli.names import ChangeName, RunName, check_name, vm_names
from cairn.client import Cairn
from cairn.errors import Forbidden
from cairn.models import Change, Run, Task

changes = typer.Typer(help="Changes of the inventory.", no_args_is_help=True)
EmptyDisks = Annotated[
    bool, typer.Option("--empty-disks", help="Instead of those that have left the trash.", show_default=False)
]
runs = typer.Typer(help="Runs of playbooks.", no_args_is_help=True)
OfVm = Annotated[str, typer.Option("--vm", help="Only those of this VM.", autocompletion=vm_names)]
Ended = Annotated[int, typer.Option(min=1, help="How many of those that have ended.")]


def add_to(top: typer.Typer) -> None:
    """Add these commands."""

    @command(top, "tasks")
    def tasks(*, vm: OfVm = "", limit: Ended = 20) -> list[Task]:
        """List what runs, what waits and for what, and what has ended."""
        cairn = connect()
        found = cairn.tasks(vm, limit)
        if vm and not found:
            cairn.vm(vm)  # It may be a typo.
        return found

    top.add_typer(changes, name="changes")
    top.add_typer(runs, name="runs")


@command(changes, "list")
def list_changes() -> list[Change]:
    """List the latest changes."""
    return connect().changes()


@command(changes, "show")
def show_change(change: ChangeName) -> Change:
    """Show the diff of a change, and what it will do or did."""
    return connect().change(change)


@command(changes, "apply")
def apply(change: ChangeName, *, yes: Yes = False, wait: Wait = True) -> Run:
    """Apply a change that was proposed."""
    cairn = connect()
    return consent(cairn, cairn.change(change), yes=yes, wait=wait)


@command(changes, "revert")
def revert(change: ChangeName, *, empty_disks: EmptyDisks = False, yes: Yes = False, wait: Wait = True) -> Run:
    """Propose the way back, and apply it."""
    cairn = connect()
    return consent(cairn, cairn.revert(change, empty_disks=empty_disks), yes=yes, wait=wait)


@command(changes, "discard")
def discard(change: ChangeName) -> None:
    """Forget a change that wasn't applied."""
    connect().discard(change)


@command(runs, "list")
def list_runs(*, who: str = "", text: str = "") -> list[Run]:
    """List the latest runs, also those that only predict."""
    cairn = connect()
    found = cairn.runs(text=text, who=who)
    if who and not found and not cairn.runs(who=who, limit=1):
        check_name("user", who, users(cairn))
    return found


def users(cairn: Cairn) -> list[str]:
    """Return the users, as far as the one who asks may know them."""
    try:
        return [one.name for one in cairn.accounts()]
    except Forbidden:
        return [cairn.me().name]


@command(runs, "show")
def show_run(run: RunName, *, wait: Wait = False) -> Run:
    """Show the steps of a run."""
    cairn = connect()
    return follow(cairn, cairn.run(run), wait=wait)


@command(runs, "output")
def output(run: RunName) -> str:
    """Print what Ansible has printed."""
    return connect().output(run)


@command(runs, "cancel", cancels=True)
def cancel(run: RunName) -> Run:
    """Cancel a run that waits, or stop one after its current step. Running it again finishes the work."""
    cairn = connect()
    found = cairn.cancel(run)
    advise(cairn, found)
    return found
