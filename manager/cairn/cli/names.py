"""Names that the shell completes."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable
from typing import Annotated

import typer

from cairn.cli.config import connect
from cairn.client import Cairn
from cairn.errors import Missing, Refused
from cairn.words import hint


def complete(names: Callable[[Cairn], Iterable[str]]) -> Callable[[str], list[str]]:
    """Return a function that completes names which the manager knows."""

    def matching(incomplete: str) -> list[str]:
        try:
            return [name for name in names(connect()) if name.startswith(incomplete)]
        except Refused:
            return []

    return matching


def check_name(kind: str, name: str, known: Collection[str]) -> None:
    """Raise Missing for a filter with an unknown name, because its empty list would look like an answer."""
    if name not in known:
        raise Missing(f"There is no {kind} {name}{hint(name, known) or '.'}")


def check_vms(cairn: Cairn, vms: Iterable[str]) -> None:
    """Raise Missing for an unknown VM, because "nothing to do" would look like an answer."""
    there = {vm.name for vm in cairn.vms()}
    for vm in vms:
        check_name("VM", vm, there)


def setting_names(ctx: typer.Context, incomplete: str) -> list[str]:
    """Complete SETTING= for a VM, or for the kind of network that the command has."""
    kind = ctx.params.get("kind", "vm")
    return complete(lambda cairn: [f"{name}=" for name in cairn.setting_names().get(kind, [])])(incomplete)


vm_names = complete(lambda cairn: [vm.name for vm in cairn.vms()])
node_names = complete(lambda cairn: [node.name for node in cairn.nodes()])
change_names = complete(lambda cairn: [change.id for change in cairn.changes(20)])
run_names = complete(lambda cairn: [run.id for run in cairn.runs(limit=20)])

VmName = Annotated[str, typer.Argument(metavar="VM", autocompletion=vm_names)]
VmNames = Annotated[list[str], typer.Argument(metavar="VM...", autocompletion=vm_names)]
NodeName = Annotated[str, typer.Argument(metavar="NODE", autocompletion=node_names)]
ChangeName = Annotated[str, typer.Argument(metavar="CHANGE", autocompletion=change_names)]
RunName = Annotated[str, typer.Argument(metavar="RUN", autocompletion=run_names)]
