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

    @property
    def is_from_outside(self) -> bool:
        """Whether the entry only gives rights to a name of the directory or the provider."""
        return not (self.password or self.tokens or self.oidc_subject)

    def accepts(self, subject: object, *, has_directory: bool) -> bool:
        """Whether an account at the provider is this user. Who has another way in needs more than the same name."""
        if self.oidc_subject:
            return subject == self.oidc_subject
        return self.is_from_outside and not (self.ssh_keys or has_directory)

    def logs_in(self, *, has_directory: bool) -> bool:
        """Whether somebody can log in as this user, unlike a program with only tokens or SSH keys."""
        return bool(self.password or self.oidc_subject or (has_directory and self.is_from_outside))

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
