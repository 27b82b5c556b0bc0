"""cairn vmware ..."""

from __future__ import annotations

import json
from typing import Annotated, Any

import typer

from cairn.cli.command import Yes, command
from cairn.cli.config import connect
from cairn.cli.follow import follow
from cairn.cli.show import Answer, say
from cairn.cli.users import secret
from cairn.errors import Refused
from cairn.models import Run, RunState

app = typer.Typer(
    help="VMs of vCenter or ESXi. The password is asked for, or read from the input.", no_args_is_help=True
)
Server = Annotated[str, typer.Argument(metavar="USER@HOST", help="Such as administrator@vsphere.local@vcenter1.")]
Machines = Annotated[
    list[str] | None, typer.Argument(metavar="VM...", help="Names or patterns; '!web3' leaves one out.")
]
Folder = Annotated[str, typer.Option(help="Only the VMs in this folder or below it, such as DC/Web.")]
Fingerprint = Annotated[str, typer.Option(help="The SHA-256 of its certificate, unless the nodes trust that.")]
Networks = Annotated[list[str] | None, typer.Option(metavar="[OLD=]NEW", help="For an old network, or for all others.")]
Pools = Annotated[
    list[str] | None, typer.Option(metavar="[DATASTORE=]POOL", help="For a datastore, or for all others.")
]
Names = Annotated[list[str] | None, typer.Option(metavar="OLD=NEW", help="The name of a new VM.")]
Virtio = Annotated[bool, typer.Option("--virtio", help="Give Linux guests virtio, with virt-v2v.", show_default=False)]
Check = Annotated[bool, typer.Option("--check", help="Only show what it would do.", show_default=False)]


def login(server: str, machines: list[str] | None, folder: str, fingerprint: str) -> dict[str, Any]:
    """Return the answers that both verbs take."""
    chosen = {"machines": ",".join(machines or ()), "folder": folder, "fingerprint": fingerprint}
    return chosen | {"source": f"vmware://{server.removeprefix('vmware://')}", "url_password": secret("Password")}


def mapped(name: str, words: list[str] | None) -> dict[str, str]:
    """Return the answers for words such as lan and DMZ=dmz: the one for all, and the one in the plural."""
    found = {old: new for old, _equals, new in (word.rpartition("=") for word in words or ())}
    return ({name: found.pop("")} if "" in found else {}) | ({f"{name}s": json.dumps(found)} if found else {})


@command(app, "list")
def list_vms(server: Server, machines: Machines = None, *, folder: Folder = "", fingerprint: Fingerprint = "") -> Run:
    """List them, and say why some can't be imported."""
    cairn = connect()
    run = follow(cairn, cairn.start("list_vmware", login(server, machines, folder, fingerprint)))
    return Answer(**dict(run)) if run.state == RunState.DONE else run


@command(app, "import")
def import_vms(
    server: Server,
    machines: Machines = None,
    *,
    folder: Folder = "",
    fingerprint: Fingerprint = "",
    network: Networks = None,
    pool: Pools = None,
    name: Names = None,
    virtio: Virtio = False,
    check: Check = False,
    yes: Yes = False,
) -> Run:
    """Show what they would become. Then shut them down, start them here, and add them to the inventory."""
    if "name" in (names := mapped("name", name)):
        raise Refused("--name takes the old name and the new one, such as --name 'Web Server=web9'.")
    cairn, answers = connect(), login(server, machines, folder, fingerprint)
    answers |= mapped("network", network) | mapped("pool", pool) | names | {"virtio": virtio}
    checked = follow(cairn, cairn.start("import_vmware", answers, check=True))
    if checked.state != RunState.DONE:
        return checked
    if check:
        return Answer(**dict(checked))
    say(checked.table)
    if not yes and not typer.confirm("Shut them down, and import them?", err=True):
        raise Refused("Nothing was changed.")
    return follow(cairn, cairn.start("import_vmware", answers))
