"""Users, their passwords and second factors, and the logins of programs."""

from __future__ import annotations

from typing import Annotated

from cryptography.hazmat.primitives.serialization import Encoding
from fastapi import APIRouter, Depends, Path, Request
from fastapi.responses import PlainTextResponse, Response

from cairn.errors import Missing
from cairn.models import (
    Account,
    AccountEdit,
    Code,
    Login,
    NewAccount,
    NewFactor,
    NewPassword,
    NewToken,
    Program,
    Proof,
    RecoveryCodes,
    Role,
    Token,
    User,
)
from cairn.server import accounts
from cairn.server.access import CurrentUser, address, require
from cairn.server.access.guard import Owner
from cairn.server.acme import Acme
from cairn.server.api.common import media
from cairn.server.manager import Parts
from cairn.server.people.sessions import fingerprint

BEGIN = "-----BEGIN CERTIFICATE-----"
router = APIRouter(tags=["users"])
Administrator = Annotated[User, Depends(require(Role.CHANGE))]
Name = Annotated[str, Path(examples=["ops2"])]


@router.post("/login", status_code=201)
def login(login: Login, request: Request, parts: Parts) -> NewToken:
    """Exchange a name and password for a token. If a second factor is missing, the problem has the field `code`."""
    person = parts.users.login(login.name, login.password, address(request), login.code)
    return NewToken(token=parts.users.start(person, login, address(request)))


@router.get("/login/authority", response_class=Response, responses=media("text/plain", "The certificate"))
def authority(request: Request, parts: Parts) -> Response:
    """Return the certificate of the server's authority as PEM. Check its fingerprint before you trust it."""
    certificate, acme = parts.settings.certificate, Acme(parts.settings)
    if request.headers.get("host", "").partition(":")[0].lower() in acme.names():
        return PlainTextResponse(acme.chain()[-1].public_bytes(Encoding.PEM))
    if not certificate:
        raise Missing("This server has no certificate.")
    return PlainTextResponse(BEGIN + certificate.read_text(encoding="ascii").split(BEGIN)[-1])


@router.get("/users/me")
def me(user: CurrentUser) -> User:
    """Return who is asking, and what they may do."""
    return user


@router.post("/users/me/password", status_code=204, response_model=None)
def change_password(given: NewPassword, request: Request, parts: Parts, user: Owner) -> None:
    """Change your password. All your other logins and tokens end."""
    accounts.change_password(parts, user, given.password, given.new, address(request))
    parts.users.keep(request.state.secret)


@router.post("/users/me/factor", status_code=201)
def offer_factor(proof: Proof, request: Request, parts: Parts, user: Owner) -> NewFactor:
    """Begin to set up a second factor. It counts when you have confirmed it."""
    issuer = f"cairn {request.url.hostname}"
    return parts.users.offer_factor(user.name, request.state.secret, proof.password, address(request), issuer)


@router.post("/users/me/factor/confirm")
def confirm_factor(given: Code, request: Request, parts: Parts, user: Owner) -> RecoveryCodes:
    """Turn on the second factor with the first code of your app."""
    return RecoveryCodes(codes=parts.users.confirm_factor(user.name, request.state.secret, given.code))


@router.post("/users/me/factor/remove", status_code=204, response_model=None)
def remove_factor(given: Code, parts: Parts, user: Owner) -> None:
    """Turn off your second factor, with a code."""
    parts.users.remove_factor(user.name, given.code)


@router.get("/accounts")
def list_accounts(parts: Parts, _user: Administrator) -> list[Account]:
    """Return the declared users, and those of the directory who have a second factor."""
    return accounts.listed(parts)


@router.post("/accounts", status_code=201)
def add_account(new: NewAccount, parts: Parts, user: Administrator) -> Account:
    """Add a user. It is a commit, and counts at once."""
    return accounts.add(parts, user, new.name, new)


@router.patch("/accounts/{name}")
def change_account(name: Name, edit: AccountEdit, parts: Parts, user: Administrator) -> Account:
    """Change a user. With their password or their rights, their logins end."""
    return accounts.change(parts, user, name, edit)


@router.delete("/accounts/{name}", status_code=204, response_model=None)
def remove_account(name: Name, parts: Parts, user: Administrator) -> None:
    """Remove a user."""
    accounts.remove(parts, user, name)


@router.delete("/accounts/{name}/factor", status_code=204, response_model=None)
def reset_factor(name: Name, parts: Parts, user: Administrator) -> None:
    """Remove the second factor of a user who has lost it."""
    accounts.reset_factor(parts, user, name)


@router.get("/tokens")
def tokens(request: Request, parts: Parts, user: CurrentUser) -> list[Token]:
    """Return where you are logged in."""
    this = fingerprint(request.state.secret)
    return [
        Token(
            id=key[:16],
            program=session.title,
            address=session.address,
            created=session.created,
            used=session.used,
            this=key == this,
            expires=session.end,
            role=session.role,
        )
        for key, session in parts.users.logins(user.name).items()
    ]


@router.post("/tokens", status_code=201)
def create(program: Program, request: Request, parts: Parts, user: CurrentUser) -> NewToken:
    """Create another token for yourself, if you like with an end and a lower role."""
    return NewToken(token=parts.users.another(request.state.secret, program, address(request)))


@router.delete("/tokens/{token}", status_code=204, response_model=None)
def revoke(token: str, request: Request, parts: Parts, user: CurrentUser) -> None:
    """End one of your logins, by its ID, and the tokens that it has created. To log out leaves those."""
    found = [key for key in parts.users.sessions.of(user.name) if key[:16] == token]
    if not found:
        raise Missing(f"You have no login {token}.")
    if found != [fingerprint(request.state.secret)]:
        parts.users.check_unlimited(request.state.secret)
    parts.users.revoke(found[0], request.state.secret)
