"""The command cairn.

Exit codes: 0 done, 1 failed, 2 wrong usage, 3 refused, 4 the manager can't be reached, 5 not logged in or not allowed.
"""

from __future__ import annotations

import os
import sys
from typing import Annotated

import typer

from cairn import __version__
from cairn.cli import (
    alerts,
    backups,
    changes,
    clusters,
    groups,
    images,
    login,
    network,
    node,
    trash,
    verbs,
    vm,
    vmware,
    wanted,
)
from cairn.cli.audit import audit
from cairn.cli.bootstrap import bootstrap
from cairn.cli.command import explain
from cairn.cli.config import CLUSTER, connect
from cairn.errors import Refused


def show_version(asked: bool) -> None:
    """Print the version and end, if that was asked for."""
    if asked:
        typer.echo(f"cairn {__version__}")
        raise typer.Exit


Version = Annotated[bool, typer.Option("--version", help="Show the version.", callback=show_version, is_eager=True)]
Cluster = Annotated[str, typer.Option("--cluster", metavar="NAME", help="Another cluster that the manager shows.")]


def options(_version: Version = False, _cluster: Cluster = "") -> None:
    """Look at a cairn.hci cluster, and change it."""


def choose_cluster(words: list[str]) -> list[str]:
    """Return the words after --cluster. It counts before they are parsed, because verbs and names depend on it."""
    while words and words[0].partition("=")[0] == "--cluster":
        name, *words = [words[0].partition("=")[2], *words[1:]] if "=" in words[0] else words[1:] or [""]
        os.environ[CLUSTER] = name
    return words


def build(words: list[str]) -> typer.Typer:
    """Return the command. The manager is only asked for its verbs if the user's words need them."""
    app = typer.Typer(callback=options, no_args_is_help=True, pretty_exceptions_enable=False)
    app.command()(bootstrap)
    login.add_to(app)
    app.add_typer(vm.app, name="vm")
    app.add_typer(groups.app, name="group")
    app.add_typer(vmware.app, name="vmware")
    app.add_typer(images.app, name="image")
    app.add_typer(backups.app, name="backup")
    app.add_typer(trash.app, name="trash")
    app.add_typer(node.app, name="node")
    app.add_typer(network.app, name="network")
    node.add_to(app)
    changes.add_to(app)
    wanted.add_to(app)
    app.command()(audit)
    app.add_typer(alerts.app, name="alerts")
    app.add_typer(clusters.app, name="cluster")
    known = connect().verbs() if "run" in words else []
    app.add_typer(verbs.build(known), name="run")
    return app


def main() -> None:
    """Run the command line."""
    # While the shell completes a command, its words are in the environment.
    completing = " ".join(os.environ.get(name, "") for name in ("COMP_WORDS", "_TYPER_COMPLETE_ARGS"))
    try:
        build([*choose_cluster(sys.argv[1:])[:1], *choose_cluster(completing.split()[1:])[:1]])()
    except Refused as error:
        sys.exit(explain(error))
