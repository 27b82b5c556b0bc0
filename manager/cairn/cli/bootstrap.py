"""`cairn bootstrap`: the one command that needs no manager, because it makes one."""

from __future__ import annotations

import json
import os
import shutil
from pathlib import Path
from typing import Annotated

import typer

from cairn.cli.command import Yes
from cairn.errors import Refused

# In a clone of the repository. Elsewhere, the collection must be installed.
PLAYBOOK = Path("playbooks/bootstrap.yml")


def bootstrap(
    servers: Annotated[list[str] | None, typer.Argument(help="The addresses of three or more servers.")] = None,
    restore: Annotated[str | None, typer.Option(help="Rebuild a lost manager from the node at this address.")] = None,
    extra: Annotated[list[str] | None, typer.Option("-e", help="A variable of the playbook: name=value.")] = None,
    yes: Yes = False,
) -> None:
    """Make a cluster of new servers, with playbooks/bootstrap.yml."""
    if not shutil.which("ansible-playbook"):
        raise Refused("This needs Ansible; run 'pip install -r requirements.txt' in a clone of cairn.hci.")
    addresses = " ".join(servers or []).replace(",", " ").split()
    given = {"servers": addresses, "restore": restore, "confirm": yes}
    words = [str(PLAYBOOK) if PLAYBOOK.exists() else "cairn.hci.bootstrap", f"--forks={max(25, len(addresses))}"]
    for variables in (json.dumps({name: value for name, value in given.items() if value}), *(extra or [])):
        words += ["-e", variables]
    os.execvp("ansible-playbook", ["ansible-playbook", *words])
