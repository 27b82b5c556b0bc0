"""cairn apply FILE"""

from __future__ import annotations

from contextlib import suppress
from typing import Annotated

import typer
from pydantic import ValidationError

from cairn.cli.command import ENDS, Yes, command
from cairn.cli.config import connect
from cairn.cli.follow import consent, follow, predict
from cairn.cli.settings import parse
from cairn.cli.show import change as show_change
from cairn.cli.show import err, say
from cairn.client import Cairn
from cairn.errors import Conflict, Refused
from cairn.limits import REQUEST_BYTES
from cairn.models import Change, ChangeState, Outcome, Wanted

File = Annotated[typer.FileBinaryRead, typer.Argument(metavar="FILE", help="YAML with vms and networks; - for stdin.")]
Check = Annotated[bool, typer.Option("--check", help="Only show what would change.", show_default=False)]


def add_to(top: typer.Typer) -> None:
    """Add the command."""

    @command(top, "apply")
    def apply(file: File, *, check: Check = False, yes: Yes = False) -> Outcome:
        """Make VMs, networks and security groups as a file says. A second time, this changes nothing."""
        wanted = read(getattr(file, "name", "stdin"), file.read(REQUEST_BYTES + 1))
        cairn = connect()
        outcome = cairn.establish(wanted, check=True)
        outcome.changes = [preview(cairn, one) if check else carry_out(cairn, one, yes=yes) for one in outcome.changes]
        if check and outcome.changed:
            say("This was only a prediction.", "yellow")
        return outcome


def read(name: str, content: bytes) -> Wanted:
    """Return the wanted state in a file."""
    if len(content) > REQUEST_BYTES:
        raise Refused(f"{name} is larger than {REQUEST_BYTES >> 20} MiB; split it.")
    try:
        found = parse(name, content.decode())
        if not isinstance(found, dict):
            raise Refused(f"{name} must have the key vms or networks, each with a list.")
        return Wanted.model_validate(found)
    except UnicodeDecodeError:
        raise Refused(f"{name} is not a text in UTF-8.") from None
    except ValidationError as error:
        raise Refused(*(f"{name}: {'.'.join(map(str, x['loc']))}: {x['msg']}." for x in error.errors())) from None


def preview(cairn: Cairn, change: Change) -> Change:
    """Show what a change would do, and forget it."""
    change = predict(cairn, change)
    err.print(show_change(change))
    with suppress(Conflict):  # The inventory has it already.
        cairn.discard(change.id)
    if change.state == ChangeState.REFUSED:
        raise Refused("Nothing was changed.")
    return change


def carry_out(cairn: Cairn, change: Change, *, yes: bool) -> Change:
    """Apply a change if the user agrees, or wait for one that is under way. End the command unless that succeeds."""
    change = cairn.change(change.id)
    if change.state in (ChangeState.APPLIED, ChangeState.WAITING):
        return change
    under_way = change.state == ChangeState.APPLYING
    run = follow(cairn, cairn.run(change.run)) if under_way else consent(cairn, change, yes=yes, wait=True)
    if run.state in ENDS:
        for problem in run.problems:
            say(problem.text, "red")
        say(f"{run.title}: {run.state}.", "red")
        raise typer.Exit(ENDS[run.state])
    return cairn.change(change.id)
