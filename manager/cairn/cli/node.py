"""cairn node ..."""

from __future__ import annotations

from typing import Annotated

import typer

from cairn.cli import console, show_nodes
from cairn.cli.command import Wait, Yes, command
from cairn.cli.config import connect
from cairn.cli.follow import consent, follow
from cairn.cli.names import NodeName
from cairn.models import Hardware, Incident, Journal, Loss, Newcomer, Node, Occupant, Quota, Run, Shell, Updates

app = typer.Typer(help="Servers of the cluster.", no_args_is_help=True)
show_nodes.register()


def add_to(top: typer.Typer) -> None:
    """Add the commands that concern all nodes together."""

    @command(top, "storage")
    def storage() -> list[Occupant]:
        """List the VMs and images that fill the storage."""
        return connect().occupants()

    @command(top, "quotas")
    def quotas() -> list[Quota]:
        """List the quotas, and what is left of each."""
        return connect().quotas()

    @command(top, "incidents")
    def incidents() -> list[Incident]:
        """List lost nodes, fencings and failovers."""
        return connect().incidents()


@command(app, "list")
def list_all() -> list[Node]:
    """List all nodes."""
    return connect().nodes()


@command(app, "show")
def show(node: NodeName) -> Hardware:
    """Show a node's disks, with their health and OSDs, and its network interfaces."""
    return connect().hardware(node)


@command(app, "updates")
def updates(node: NodeName) -> Updates:
    """List the updates that wait on a node."""
    return connect().updates(node)


@command(app, "journal")
def journal(
    node: NodeName,
    *,
    source: Annotated[str, typer.Option(help="all, kernel, cluster, storage or vms.")] = "all",
    priority: Annotated[int, typer.Option(help="The least urgent one: 3 for errors, 4 for warnings.")] = 7,
    text: Annotated[str, typer.Option(help="Only lines with this text.")] = "",
    lines: int = 200,
) -> Journal:
    """Show the newest lines of a node's journal."""
    return connect().journal(node, source=source, priority=priority, text=text, lines=lines)


@command(app, "shell")
def shell(node: NodeName) -> None:
    """Open a root shell on a node. Ctrl+] ends it."""
    console.shell(connect(), node)


@command(app, "shells")
def shells() -> list[Shell]:
    """List who has opened a shell on which node."""
    return connect().shells()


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


@command(app, "reboot")
def reboot(node: NodeName, *, wait: Wait = True) -> Run:
    """Move all VMs away from a node, reboot it, and move them back."""
    cairn = connect()
    return follow(cairn, cairn.start("reboot", {"node": node}), wait=wait)


@command(app, "undrain")
def undrain(node: NodeName, *, wait: Wait = True) -> Run:
    """Return a node to service, and its VMs to the node."""
    cairn = connect()
    return follow(cairn, cairn.start("undrain", {"node": node}), wait=wait)
