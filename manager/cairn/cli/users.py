"""cairn user ..., cairn token ..., cairn factor ... and cairn password."""

from __future__ import annotations

import sys
from typing import Annotated, Any

import typer

from cairn.cli.command import Yes, agree, command
from cairn.cli.config import connect
from cairn.cli.show import say
from cairn.client import Cairn
from cairn.errors import Refused
from cairn.models import Account, AccountEdit, NewAccount, Role

users = typer.Typer(help="Who may log in. Each change is a commit, and counts at once.", no_args_is_help=True)
tokens = typer.Typer(help="Your tokens for programs.", no_args_is_help=True)
factor = typer.Typer(help="Your second factor: codes from an app (TOTP).", no_args_is_help=True)

Name = Annotated[str, typer.Argument(metavar="NAME")]
Rank = Annotated[Role | None, typer.Option(help="look, operate or change.", show_default=False)]
Vms = Annotated[list[str] | None, typer.Option("--vm", help="A tenant: only this VM or group; can be repeated.")]
Keys = Annotated[list[str] | None, typer.Option("--ssh-key", help="A public key for the inventory; can be repeated.")]
Ask = Annotated[bool | None, typer.Option("--password/--no-password", help="Ask for a password, or set none.")]
Days = Annotated[int | None, typer.Option(min=1, max=3650, help="Until it expires; by default, 90 after its last use.")]


def add_to(app: typer.Typer) -> None:
    """Add these commands."""
    app.add_typer(tokens, name="token")
    command(app, "password")(change_password)
    app.add_typer(factor, name="factor")
    app.add_typer(users, name="user")


def secret(question: str, *, twice: bool = False) -> str:
    """Ask without showing the answer. A script pipes in one line for each question."""
    if sys.stdin.isatty():
        return str(typer.prompt(question, hide_input=True, confirmation_prompt=twice, err=True))
    if line := sys.stdin.readline().rstrip("\r\n"):
        return line
    raise Refused(f"{question}: the input has no line for it.")


def _given(role: Role | None, vms: list[str] | None, keys: list[str] | None, password: bool | None) -> dict[str, Any]:
    typed = secret("New password", twice=True) if password else None if password is None else ""
    found = {
        "role": role,
        "vms": vms or None,
        "ssh_keys": list(filter(None, keys)) if keys else None,
        "password": typed,
    }
    return {name: value for name, value in found.items() if value is not None}


@command(users, "list")
def list_users() -> list[Account]:
    """List the users."""
    return connect().accounts()


@command(users, "add")
def add(name: Name, *, role: Rank = None, vm: Vms = None, ssh_key: Keys = None, password: Ask = True) -> Account:
    """Add a user, by default with the role look. One of the directory or the OpenID provider needs no password."""
    return connect().add_account(NewAccount(name=name, **_given(role, vm, ssh_key, password)))


@command(users, "edit")
def edit(name: Name, *, role: Rank = None, vm: Vms = None, ssh_key: Keys = None, password: Ask = None) -> Account:
    """Change what you name about a user. --vm all lifts the limit, and --ssh-key '' removes all keys."""
    given = _given(role, vm, ssh_key, password) | ({"vms": None} if vm == ["all"] else {})
    return connect().change_account(name, AccountEdit(**given))


@command(users, "remove")
def remove(name: Name, *, yes: Yes = False) -> None:
    """Remove a user, and end their logins."""
    if not yes:
        agree(f"Remove {name}?")
    connect().remove_account(name)


@command(users, "reset-factor")
def reset_factor(name: Name) -> None:
    """Remove the second factor of a user who has lost it."""
    connect().reset_factor(name)


def change_password() -> None:
    """Change your password. All your other logins and tokens end."""
    connect().change_password(secret("Password"), secret("New password", twice=True))


@command(tokens, "create")
def create(program: Annotated[str, typer.Argument(metavar="PROGRAM")], *, days: Days = None, role: Rank = None) -> str:
    """Print a new token. It is not shown again."""
    return connect().create_token(program, days, role)


@command(tokens, "revoke")
def revoke(token: Annotated[str, typer.Argument(metavar="ID")]) -> None:
    """End a login that cairn tokens lists."""
    connect().revoke(token)


@command(factor, "add")
def add_factor() -> str:
    """Set up a second factor, and print the recovery codes."""
    return enrol(connect(), secret("Password"))


def enrol(cairn: Cairn, password: str) -> str:
    """Ask for an app's first code, and return the recovery codes."""
    offer = cairn.offer_factor(password)
    say(f"Give your app this key:\n\n  {offer.secret}\n")
    codes = cairn.confirm_factor(typer.prompt("The code that it shows", err=True))
    say("Each of these works once instead of a code. They are not shown again.")
    return "\n".join(codes)


@command(factor, "remove")
def remove_factor() -> None:
    """Turn off your second factor."""
    connect().remove_factor(secret("Code"))
