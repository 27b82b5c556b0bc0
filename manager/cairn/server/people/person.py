"""The users as the inventory declares them in `manager_users` and `manager_oidc`."""

from __future__ import annotations

import hashlib
import re

from pydantic import BaseModel

from cairn.models import Role

# Of a new user, or one of the directory.
NAME = re.compile(r"[a-zA-Z0-9][\w.@-]{0,99}", re.ASCII)
RANK = list(Role)


class DeclaredToken(BaseModel):
    """A token for a program, such as a CI job."""

    name: str
    hash: str  # SHA-256, in hexadecimal digits


class Person(BaseModel):
    """A user."""

    name: str
    password: str = ""  # a hash; without one the user needs a token, an SSH key, the directory or the OpenID provider
    role: Role = Role.LOOK
    vms: list[str] | None = None  # VMs and groups of VMs; None means all
    ssh_keys: list[str] = []  # for the inventory's repository
    tokens: list[DeclaredToken] = []
    oidc_subject: str = ""  # the claim sub of the only account at the provider that is this user

    def accepts(self, subject: object) -> bool:
        """Whether an account at the provider with this user's name is this user. A local one needs more than a name."""
        return subject == self.oidc_subject if self.oidc_subject else not (self.password or self.tokens)

    def stamp(self) -> str:
        """Change whenever the user has to log in again."""
        rights = self.model_dump_json(include={"name", "password", "role", "vms"})
        return hashlib.sha256((rights + self.oidc_subject).encode()).hexdigest()


class OpenId(BaseModel):
    """An OpenID Connect provider."""

    issuer: str
    client_id: str
    client_secret: str
    title: str = "OpenID"  # on the login page's button
    scope: str = "openid profile email"
    name_claim: str = "preferred_username"
    role_claim: str = ""  # without one, only users of `manager_users` get in
    roles: dict[str, Role] = {}  # value of the claim -> role


class People(BaseModel):
    """The file that the role `manager` writes."""

    users: list[Person] = []
    oidc: OpenId | None = None

    def called(self, name: str) -> Person | None:
        """Return the user with a name, or else one whose name differs only in upper and lower case."""
        alike = [one for one in self.users if one.name.lower() == name.lower()]
        return next((one for one in alike if one.name == name), alike[0] if alike else None)
