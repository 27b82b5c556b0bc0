"""The command cairn.

Exit codes: 0 done, 1 failed, 2 wrong usage, 3 refused, 4 the manager can't be reached, 5 not logged in or not allowed.
"""

from __future__ import annotations

import os
import sys
from typing import Annotated

import typer

from cairn import __version__
from cairn.cli import alerts, changes, images, login, network, node, trash, verbs, vm, vmware
from cairn.cli.bootstrap import bootstrap
from cairn.cli.command import explain
from cairn.cli.config import connect
from cairn.errors import Refused


def show_version(asked: bool) -> None:
    """Print the version and end, if that was asked for."""
    if asked:
        typer.echo(f"cairn {__version__}")
        raise typer.Exit


Version = Annotated[bool, typer.Option("--version", help="Show the version.", callback=show_version, is_eager=True)]


def options(_version: Version = False) -> None:
    """Look at a cairn.hci cluster, and change it."""


def build(words: list[str]) -> typer.Typer:
    """Return the command. The manager is only asked for its verbs if the user's words need them."""
    app = typer.Typer(callback=options, no_args_is_help=True, pretty_exceptions_enable=False)
    app.command()(bootstrap)
    login.add_to(app)
    app.add_typer(vm.app, name="vm")
    app.add_typer(vmware.app, name="vmware")
    app.add_typer(images.app, name="image")
    app.add_typer(trash.app, name="trash")
    app.add_typer(node.app, name="node")
    app.add_typer(network.app, name="network")
    node.add_to(app)
    changes.add_to(app)
    app.add_typer(alerts.app, name="alerts")
    known = connect().verbs() if "run" in words else []
    app.add_typer(verbs.build(known), name="run")
    return app


def main() -> None:
    """Run the command line."""
    # While the shell completes a command, its words are in the environment.
    completing = " ".join(os.environ.get(name, "") for name in ("COMP_WORDS", "_TYPER_COMPLETE_ARGS"))
    try:
        build([*sys.argv[1:2], *completing.split()[1:2]])()
    except Refused as error:
        sys.exit(explain(error))
