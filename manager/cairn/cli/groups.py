"""cairn group ..."""

from __future__ import annotations

from typing import Annotated

import typer

from cairn.cli.command import Wait, Yes, command
from cairn.cli.config import connect
from cairn.cli.follow import consent
from cairn.cli.names import VmNames, check_name, check_vms
from cairn.cli.selection import group_names, selecting
from cairn.cli.show import Members, say
from cairn.models import Edit, Run

app = typer.Typer(help="The inventory's groups of VMs.", no_args_is_help=True)
Name = Annotated[str, typer.Argument(metavar="GROUP", autocompletion=group_names)]


@command(app, "list")
def list_all() -> list[Members]:
    """List the groups with their VMs."""
    return [Members(name=name, vms=vms) for name, vms in connect().groups().items()]


@command(app, "add")
@selecting(optional=True)
def add(name: Name, vms: VmNames, *, yes: Yes = False, wait: Wait = True) -> Run:
    """Create a group, empty or with VMs: cairn group add web web1 web2."""
    cairn = connect()
    members = [Edit(host=vm, join=[name]) for vm in vms]
    return consent(cairn, cairn.propose(Edit(host=name, whole_group=True, new=True), *members), yes=yes, wait=wait)


@command(app, "remove")
def remove(name: Name, *, yes: Yes = False, wait: Wait = True) -> Run:
    """Remove a group that has no settings. Its VMs leave it, and stay as they are."""
    cairn = connect()
    members = [Edit(host=vm, leave=[name]) for vm in cairn.groups().get(name, ())]
    return consent(cairn, cairn.propose(*members, Edit(host=name, whole_group=True, remove=True)), yes=yes, wait=wait)


@command(app, "join")
@selecting()
def join(name: Name, vms: VmNames, *, yes: Yes = False, wait: Wait = True) -> Run | None:
    """Put VMs into a group. They get its settings."""
    cairn = connect()
    members = cairn.groups().get(name, ())
    if edits := [Edit(host=vm, join=[name]) for vm in vms if vm not in members]:
        return consent(cairn, cairn.propose(*edits), yes=yes, wait=wait)
    say(f"All of them are in {name} already.")
    return None


@command(app, "leave")
@selecting()
def leave(name: Name, vms: VmNames, *, yes: Yes = False, wait: Wait = True) -> Run | None:
    """Take VMs out of a group. They lose its settings, and keep their own."""
    cairn = connect()
    known = cairn.groups()
    check_name("group", name, known)
    check_vms(cairn, vms)
    if edits := [Edit(host=vm, leave=[name]) for vm in vms if vm in known[name]]:
        return consent(cairn, cairn.propose(*edits), yes=yes, wait=wait)
    say(f"None of them is in {name}.")
    return None
