"""VMs by their names, or by --tag and --group."""

from __future__ import annotations

import functools
import inspect
from collections.abc import Callable, Sequence
from inspect import Parameter
from typing import Annotated, Any, TypeVar

import typer

from cairn.cli.command import declare
from cairn.cli.config import connect
from cairn.cli.names import check_name, complete, vm_names
from cairn.cli.show import say
from cairn.client import Cairn
from cairn.errors import Missing, Refused
from cairn.models import Vm
from cairn.words import names

T = TypeVar("T")
tag_names = complete(lambda cairn: cairn.tags())
group_names = complete(lambda cairn: cairn.groups())

Vms = Annotated[list[str] | None, typer.Argument(metavar="[VM]...", autocompletion=vm_names, show_default=False)]
Tags = Annotated[
    list[str] | None,
    typer.Option(
        "--tag", metavar="TAG", help="The VMs with this tag. If repeated, with all.", autocompletion=tag_names
    ),
]
Groups = Annotated[
    list[str] | None,
    typer.Option(
        "--group", metavar="GROUP", help="The VMs in this group. If repeated, in all.", autocompletion=group_names
    ),
]


def matching(cairn: Cairn, tags: list[str] | None, groups: list[str] | None) -> list[Vm]:
    """Return the VMs that have all tags and are in all groups. Raise Missing for one that doesn't exist."""
    if found := cairn.vms(tags or (), groups or ()):
        return found
    for kind, given, known in (("tag", tags, cairn.tags), ("group", groups, cairn.groups)):
        for name in given or ():
            check_name(kind, name, known())
    return []


def chosen(
    cairn: Cairn, vms: Sequence[str], tags: list[str] | None, groups: list[str] | None, *, spare: bool = False
) -> list[str]:
    """Return the named VMs, and those that match, unless they are protected and to `spare`.

    It is never none, which some verbs take for all.
    """
    if not (vms or tags or groups):
        raise typer.BadParameter("Name a VM, or give --tag or --group.")
    found = matching(cairn, tags, groups) if tags or groups else []
    if (tags or groups) and not found:
        raise Missing(f"No VM matches {' and '.join([*(tags or ()), *(groups or ())])}.")
    kept = [vm.name for vm in found if spare and vm.protected and vm.name not in vms]
    if kept:
        say(f"Protected, and left alone: {names(kept)}.", "yellow")
    if own := [*vms, *(vm.name for vm in found if vm.name not in kept)]:
        return list(dict.fromkeys(own))
    raise Refused("Nothing was changed.")


def selecting(*, optional: bool = False, spare: bool = False) -> Callable[[Callable[..., T]], Callable[..., T]]:
    """Let a command get its parameter `vms` by --tag and --group, too."""

    def add(function: Callable[..., T]) -> Callable[..., T]:
        signature = inspect.signature(function, eval_str=True)

        @functools.wraps(function)
        def run(*args: Any, tag: list[str] | None = None, group: list[str] | None = None, **kwargs: Any) -> T:
            given = signature.bind(*args, **kwargs).arguments
            vms = given["vms"] or []
            if tag or group or not (vms or optional):
                vms = chosen(connect(), vms, tag, group, spare=spare)
            return function(**given | {"vms": vms})

        own = signature.parameters.values()
        first = [one.replace(annotation=Vms, default=None) if one.name == "vms" else one for one in own]
        options = {"tag": Tags, "group": Groups}.items()
        declare(
            run,
            [
                *first,
                *(Parameter(name, Parameter.KEYWORD_ONLY, default=None, annotation=kind) for name, kind in options),
            ],
        )
        return run

    return add
