"""cairn vmware ..."""

from __future__ import annotations

import json
from typing import Annotated

import typer

from cairn.cli.command import Yes, agree, command
from cairn.cli.config import connect
from cairn.cli.follow import follow
from cairn.cli.show import Answer, say
from cairn.cli.users import secret
from cairn.models import Run, RunState

app = typer.Typer(
    help="VMs of vCenter or ESXi. The password is asked for, or read from the input.", no_args_is_help=True
)
Server = Annotated[str, typer.Argument(metavar="USER@HOST", help="Such as administrator@vsphere.local@vcenter1.")]
WORDS = "VM... CHOICE=VALUE..."
FILTERS = "Names or patterns such as 'web*' and '!web3', folder=DC/Web, and the fingerprint=DIGITS of the certificate."
CHOICES = "Also network=lan or network=OLD=NEW, pool=vms or pool=DATASTORE=POOL, name=OLD=NEW, and virtio=yes."
Filters = Annotated[list[str] | None, typer.Argument(metavar=WORDS, help=FILTERS)]
Choices = Annotated[list[str] | None, typer.Argument(metavar=WORDS, help=f"{FILTERS} {CHOICES}")]
Check = Annotated[bool, typer.Option("--check", help="Only show what it would do.", show_default=False)]


def answers_of(words: list[str]) -> dict[str, str]:
    """Return what words such as network=lan and network=DMZ=dmz choose. The manager checks them."""
    found: dict[str, str] = {}
    several: dict[str, dict[str, str]] = {}
    for word in words:
        key, _equals, value = word.partition("=")
        old, mapped, new = value.rpartition("=")
        if mapped and key in ("network", "pool", "name"):
            several.setdefault(f"{key}s", {})[old] = new
        else:
            found[key] = value
    return found | {key: json.dumps(value) for key, value in several.items()}


def request(server: str, words: list[str] | None) -> dict[str, str]:
    """Return the answers of a verb, with the password."""
    machines = ",".join(word for word in words or () if "=" not in word)
    found = answers_of([word for word in words or () if "=" in word]) | ({"machines": machines} if machines else {})
    return found | {"source": f"vmware://{server.removeprefix('vmware://')}", "url_password": secret("Password")}


@command(app, "list")
def list_vms(server: Server, words: Filters = None) -> Run:
    """List them, and say why some can't be imported."""
    cairn = connect()
    run = follow(cairn, cairn.start("list_vmware", request(server, words)))
    return Answer(**dict(run)) if run.state == RunState.DONE else run


@command(app, "import")
def import_vms(server: Server, words: Choices = None, *, check: Check = False, yes: Yes = False) -> Run:
    """Show what they would become. Then shut them down, start them here, and add them to the inventory."""
    cairn, answers = connect(), request(server, words)
    checked = follow(cairn, cairn.start("import_vmware", answers, check=True))
    if checked.state != RunState.DONE:
        return checked
    if check:
        return Answer(**dict(checked))
    say(checked.table)
    if not yes:
        agree("Shut them down, and import them?")
    return follow(cairn, cairn.start("import_vmware", answers))
