"""Who may log in, for those who may change everything."""

from __future__ import annotations

from fastapi import APIRouter
from fastapi.responses import RedirectResponse, Response

from cairn.errors import Conflict, Refused
from cairn.models import AccountEdit, Problem, Role
from cairn.server import accounts
from cairn.server.acme import Acme
from cairn.server.web.predicted import Answers
from cairn.server.web.view import Look, View

router = APIRouter()
ROLES = {
    Role.LOOK: "look: sees, and changes nothing",
    Role.OPERATE: "operate: also starts, stops and moves VMs",
    Role.CHANGE: "change: also changes the inventory",
}


def _page(view: View, name: str = "", given: dict[str, str] | None = None, error: Refused | None = None) -> Response:
    """Show all users and the form for a new one, or the form of one. What was typed stays, but for the password."""
    view.check(Role.CHANGE)
    users, acme = view.parts.users, Acme(view.parts.settings)
    account = accounts.one_of(view.parts, name) if name else None
    values = {"name": "", "role": "look", "vms": "", "ssh_keys": "", "version": ""}
    if account:
        values |= {
            "role": account.role or "",
            "vms": " ".join(account.vms or []),
            "ssh_keys": "\n".join(account.ssh_keys),
            "version": accounts.version(account),
        }
    answer = view.page(
        "pages/user.html" if account else "pages/users.html",
        account=account,
        accounts=accounts.listed(view.parts),
        values=values | {key: value for key, value in (given or {}).items() if key in values},
        problems=error.problems if error else [],
        roles=ROLES,
        directory=users.directory,
        oidc=users.people.oidc,
        acme=acme if view.parts.settings.acme.exists() else None,
    )
    answer.status_code = error.status if error else 200
    return answer


def _edit(given: dict[str, str]) -> AccountEdit:
    """Return what a form asks for. Without a new password, the old one stays."""
    if given.get("role") not in ROLES:
        raise Refused(Problem(text="Choose a role from the list.", field="role"))
    edit = AccountEdit(
        role=Role(given["role"]),
        vms=given.get("vms", "").replace(",", " ").split() or None,
        ssh_keys=[line.strip() for line in given.get("ssh_keys", "").splitlines() if line.strip()],
    )
    if given.get("password"):
        edit.password = given["password"]
    return edit


@router.get("/users")
@router.get("/users/{name}")
def show(view: Look, name: str = "") -> Response:
    """Show all users, or one."""
    return _page(view, name)


@router.post("/users")
def add(view: Look, given: Answers) -> Response:
    """Add a user."""
    view.check(Role.CHANGE)
    users = view.parts.users
    try:
        edit = _edit(given)
        if not (edit.password or edit.ssh_keys or users.directory or users.people.oidc):
            raise Refused(Problem(text="Without a password, this user could not log in.", field="password"))
        accounts.add(view.parts, view.user, given.get("name", "").strip(), edit)
    except Refused as error:
        return _page(view, "", given, error)
    return RedirectResponse("/users", 303)


@router.post("/users/{name}")
def change(view: Look, name: str, given: Answers) -> Response:
    """Change a user."""
    view.check(Role.CHANGE)
    try:
        edit = _edit(given)
        if edit.vms is None and accounts.one_of(view.parts, name).vms == []:
            edit.vms = []  # The field was empty before, and meant no VM.
        accounts.change(view.parts, view.user, name, edit, given.get("version", ""))
    except Conflict as error:
        return _page(view, name, None, error)
    except Refused as error:
        return _page(view, name, given, error)
    return RedirectResponse("/users", 303)


@router.post("/users/{name}/remove")
def remove(view: Look, name: str) -> Response:
    """Remove a user."""
    view.check(Role.CHANGE)
    try:
        accounts.remove(view.parts, view.user, name)
    except Refused as error:
        return _page(view, name, None, error)
    return RedirectResponse("/users", 303)


@router.post("/users/{name}/factor/remove")
def reset_factor(view: Look, name: str) -> Response:
    """Remove the second factor of a user who has lost it."""
    view.check(Role.CHANGE)
    accounts.reset_factor(view.parts, view.user, name)
    return RedirectResponse("/users", 303)
