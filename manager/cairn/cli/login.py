"""cairn login, logout, status, networks."""

from __future__ import annotations

import socket
import ssl
from typing import Annotated

import httpx
import typer

from cairn.cli import users
from cairn.cli.command import agree, command
from cairn.cli.config import Config, connect, load
from cairn.cli.show import say
from cairn.client import Cairn, fingerprint_of
from cairn.errors import NotLoggedIn, Refused, Unavailable
from cairn.models import Networks, State, Token, User

Url = Annotated[str, typer.Argument(metavar="URL", help="The manager's address, such as https://cairn.example.com.")]
Name = Annotated[str, typer.Option("--user", help="Your name; asked for by default.")]
Given = Annotated[str, typer.Option("--token", help="A token that you have, instead of name and password.")]
Fingerprint = Annotated[str, typer.Option(help="Trust the authority with this SHA-256 fingerprint without asking.")]


def add_to(app: typer.Typer) -> None:
    """Add these commands."""
    command(app, "status")(status)
    command(app, "networks")(networks)
    command(app, "login")(login)
    command(app, "logout")(logout)
    command(app, "tokens")(tokens)
    users.add_to(app)


def status() -> State:
    """Show the cluster, and what needs somebody."""
    return connect().state()


def networks() -> Networks:
    """Show the networks, their routers and balancers, and who may talk to whom."""
    return connect().networks()


def login(url: Url, *, user: Name = "", token: Given = "", fingerprint: Fingerprint = "") -> User:
    """Log in to a manager. The login is kept in ~/.config/cairn/config.toml."""
    url = url if "://" in url else f"https://{url}"
    if httpx.URL(url).scheme != "https" and httpx.URL(url).host not in {"localhost", "127.0.0.1"}:
        raise Refused(f"{url} would send your password in clear text. Use https://.")
    config = Config(url=url, certificate=_authority(url, fingerprint))
    password = ""
    if not token:
        name = user or typer.prompt("Name", err=True)
        password = typer.prompt("Password", hide_input=True, err=True)
        with config.connect() as cairn:
            token = log_in(cairn, name, password)
    config.token = token
    with config.connect() as cairn:
        if cairn.me().needs_factor:
            say("This cluster requires a second factor.")
            typer.echo(users.enrol(cairn, password or users.secret("Password")), err=True)
        me = cairn.me()
    config.save()
    return me


def log_in(cairn: Cairn, name: str, password: str) -> str:
    """Return a token. Only who has a second factor is asked for its code."""
    program = f"cairn on {socket.gethostname()}"
    try:
        return cairn.login(name, password, program)
    except NotLoggedIn as error:
        if error.problems[0].field != "code":
            raise
    return cairn.login(name, password, program, typer.prompt("Code", err=True))


def logout() -> None:
    """Make the login of this machine invalid, and forget it."""
    config = load()
    with config.connect() as cairn:
        log_out(cairn)
    config.token = ""
    config.save()


def log_out(cairn: Cairn) -> None:
    """End the login of a client."""
    for token in cairn.tokens():
        if token.this:
            cairn.revoke(token.id)


def tokens() -> list[Token]:
    """List where you are logged in."""
    return connect().tokens()


def _authority(url: str, fingerprint: str) -> str:
    """Return the certificate that the user trusts, or nothing if the system trusts the server's."""
    try:
        httpx.get(url)
        return ""
    except httpx.TransportError as error:
        if "CERTIFICATE_VERIFY_FAILED" not in str(error):
            raise Unavailable(f"{url} does not answer: {error}.") from error
    return as_pem(confirmed_authority(url, fingerprint))


def as_pem(certificate: bytes) -> str:
    """Return a certificate as text."""
    return ssl.DER_cert_to_PEM_cert(certificate)


def confirmed_authority(url: str, fingerprint: str) -> bytes:
    """Return the certificate of a manager's authority in DER, if it has the fingerprint or the user accepts it."""
    try:
        offered = ssl.PEM_cert_to_DER_cert(httpx.get(f"{url}/api/v1/login/authority", verify=False).text)
    except httpx.TransportError as error:
        raise Unavailable(f"{url} does not answer: {error}.") from error
    except (httpx.InvalidURL, ValueError):
        raise Refused(f"{url} is not the manager of a cluster; check the address.") from None
    found = fingerprint_of(offered)
    if fingerprint and fingerprint.replace(":", "").lower() != found:
        raise Refused(f"The authority of {url} has another fingerprint: {found}.")
    if not fingerprint:
        shown = ":".join(found[place : place + 2].upper() for place in range(0, len(found), 2))
        say(f"The authority of {url} is not known here. Its fingerprint:\n\n  {shown}")
        say("\nEach node knows the right one:\n")
        say("  openssl x509 -noout -fingerprint -sha256 -in /etc/pki/CA/cacert.pem\n")
        agree("Trust it?", "Not logged in.")
    return offered
