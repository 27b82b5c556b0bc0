"""cairn run VERB: a command for each verb of the manager's catalogue."""

from __future__ import annotations

from collections.abc import Callable
from inspect import Parameter
from typing import Annotated, Any

import typer

from cairn.cli.command import Wait, Yes, agree, command, declare
from cairn.cli.config import connect
from cairn.cli.follow import follow
from cairn.cli.names import node_names, vm_names
from cairn.cli.selection import Groups, Tags, chosen
from cairn.cli.show import Answer
from cairn.models import Question, Role, Run, RunState, Verb

Check = Annotated[bool, typer.Option("--check", help="Only predict what it would change.", show_default=False)]
COMPLETE: dict[str, Callable[[str], list[str]]] = {
    "node": node_names,
    "nodes": node_names,
    "vm": vm_names,
    "vms": vm_names,
}


def build(verbs: list[Verb]) -> typer.Typer:
    """Return the commands for all verbs."""
    app = typer.Typer(help="Everything that an operator does. Separate several names by commas.", no_args_is_help=True)
    for verb in verbs:
        command(app, verb.name, help=f"{verb.title}. {verb.help}", short_help=verb.title)(_function(verb))
    return app


def _function(verb: Verb) -> Callable[..., Run]:
    """Return a function whose parameters are the verb's questions."""
    several = next((question.name for question in verb.questions if question.type == "vms"), "")

    def start(*, only_check: bool, assume_yes: bool, follow_run: bool, **answers: Any) -> Run:
        cairn, tags, groups = connect(), answers.pop("by_tag", None), answers.pop("by_group", None)
        given = {name.removesuffix("_"): answer for name, answer in answers.items() if answer is not None}
        if tags or groups:
            given[several] = chosen(cairn, given.get(several, "").replace(",", " ").split(), tags, groups)
        if verb.danger and not (only_check or assume_yes):
            agree(f"{verb.title}. {verb.help} Go on?")
        run = follow(cairn, cairn.start(verb.name, given, check=only_check), wait=follow_run)
        said = run.table or any(step.notes for step in run.steps)
        return run if verb.role != Role.LOOK or run.state != RunState.DONE or not said else Answer(**dict(run))

    own: dict[str, tuple[Any, Any]] = {"by_tag": (Tags, None), "by_group": (Groups, None)} if several else {}
    own |= {"only_check": (Check, False), "assume_yes": (Yes, False), "follow_run": (Wait, True)}
    flags = [Parameter(name, Parameter.KEYWORD_ONLY, annotation=kind, default=on) for name, (kind, on) in own.items()]
    declare(start, [*map(_parameter, verb.questions), *flags])
    return start


def _parameter(question: Question) -> Parameter:
    """Return an option of the command line. The server checks the answer."""
    name = f"--{question.name.replace('_', '-')}"
    text = " ".join(part for part in (f"{question.title}.", question.help) if part)
    if question.choices:
        text += f" One of {', '.join(question.choices)}."
    if question.default is not None:
        text += f" Default: {question.default}."
    option = typer.Option(
        f"{name}/--no-{name[2:]}" if question.type == "bool" else name,
        help=text,
        autocompletion=COMPLETE.get(question.type),
        show_default=False,
    )
    # An option that isn't given stays None, and the playbook's default counts.
    annotation = Annotated[bool | None, option] if question.type == "bool" else Annotated[str | None, option]
    # No parameter can be called `from`.
    return Parameter(f"{question.name}_", Parameter.KEYWORD_ONLY, default=None, annotation=annotation)
