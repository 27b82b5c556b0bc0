"""What all commands have in common: `--json`, output, errors and exit codes."""

from __future__ import annotations

import functools
import inspect
import json
from collections.abc import Callable
from contextlib import suppress
from inspect import Parameter, Signature
from typing import Annotated, Any

import typer
from pydantic_core import to_jsonable_python

from cairn.cli.show import out, say, show
from cairn.errors import Forbidden, NotLoggedIn, Refused, Unavailable
from cairn.models import Delivery, DeliveryCode, Move, Run, RunState

FAILED, REFUSED, UNREACHABLE, FORBIDDEN = 1, 3, 4, 5  # 0 is done, 2 wrong usage
ERRORS: dict[type[Refused], int] = {Unavailable: UNREACHABLE, Forbidden: FORBIDDEN, NotLoggedIn: FORBIDDEN}
ENDS = {
    RunState.FAILED: FAILED,
    RunState.INTERRUPTED: FAILED,
    RunState.CANCELED: FAILED,
    RunState.REFUSED: REFUSED,
}

Yes = Annotated[bool, typer.Option("--yes", "-y", help="Don't ask.", show_default=False)]
Wait = Annotated[bool, typer.Option(" /--no-wait", help="Don't wait for the end.", show_default=False)]
AsJson = Annotated[bool, typer.Option("--json", help="Print JSON for programs.", show_default=False)]


def command(
    app: typer.Typer, name: str, *, cancels: bool = False, **more: Any
) -> Callable[[Callable[..., Any]], Callable[..., Any]]:
    """Add a command. Its result is printed, as a table or as JSON. Unless it `cancels`, a run must end well."""

    def add(function: Callable[..., Any]) -> Callable[..., Any]:
        @functools.wraps(function)
        def run(*args: Any, as_json: bool = False, **kwargs: Any) -> None:
            result = function(*args, **kwargs)
            if as_json:
                out.out(json.dumps(to_jsonable_python(result), indent=2, ensure_ascii=False))
            elif result is not None:
                show(result)
            if isinstance(result, Run | Move) and result.state in ENDS and not cancels:
                raise typer.Exit(ENDS[result.state])
            several = result if isinstance(result, list) else []
            if any(isinstance(one, Delivery) and one.code != DeliveryCode.TAKEN for one in several):
                raise typer.Exit(FAILED)

        signature = inspect.signature(function, eval_str=True)
        option = Parameter("as_json", Parameter.KEYWORD_ONLY, default=False, annotation=AsJson)
        declare(run, [*signature.parameters.values(), option])
        app.command(name, **more)(run)
        return function

    return add


def declare(function: Callable[..., Any], parameters: list[Parameter]) -> None:
    """Give a function other parameters. Typer reads both its signature and its annotations."""
    vars(function)["__signature__"] = Signature(parameters)
    function.__annotations__ = {one.name: one.annotation for one in parameters}


def agree(question: str, otherwise: str = "Nothing was changed.") -> None:
    """Raise Refused unless the user says yes. Ctrl-C and the end of the input mean no."""
    with suppress(typer.Abort):
        if typer.confirm(question, err=True):
            return
    raise Refused(otherwise)


def explain(error: Refused) -> int:
    """Print what went wrong, and return the exit code."""
    for problem in error.problems:
        say(problem.text, "red")
    return next((code for kind, code in ERRORS.items() if isinstance(error, kind)), REFUSED)
