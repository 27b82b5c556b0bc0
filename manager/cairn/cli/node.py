"""cairn node ..."""

from __future__ import annotations

import typer

from cairn.cli.command import Wait, Yes, command
from cairn.cli.config import connect
from cairn.cli.follow import consent, follow
from cairn.cli.names import NodeName
from cairn.models import Loss, Newcomer, Node, Run

app = typer.Typer(help="Servers of the cluster.", no_args_is_help=True)


@command(app, "list")
def list_all() -> list[Node]:
    """List all nodes."""
    return connect().nodes()


@command(app, "waiting")
def waiting() -> list[Newcomer]:
    """List the servers that have booted the installer from the manager."""
    return connect().newcomers()


@command(app, "confirm")
def confirm(address: str, host_key: str, *, name: str = "", yes: Yes = False, wait: Wait = True) -> Run:
    """Make such a server a node, or replace the lost node of its address or name. Read the host key on its screen."""
    cairn = connect()
    return consent(cairn, cairn.propose(cairn.accept(address, host_key, name).edit), yes=yes, wait=wait)


@command(app, "loss")
def loss(node: NodeName) -> Loss:
    """Show what would happen if a node were lost now."""
    return connect().loss(node)


@command(app, "drain")
def drain(node: NodeName, *, wait: Wait = True) -> Run:
    """Move all VMs away from a node, for maintenance."""
    cairn = connect()
    return follow(cairn, cairn.start("drain", {"node": node}), wait=wait)


@command(app, "undrain")
def undrain(node: NodeName, *, wait: Wait = True) -> Run:
    """Return a node to service, and its VMs to the node."""
    cairn = connect()
    return follow(cairn, cairn.start("undrain", {"node": node}), wait=wait)
