"""Users, and how they log in."""

from __future__ import annotations

from datetime import datetime
from enum import StrEnum

from pydantic import BaseModel, Field


class Role(StrEnum):
    """What a user may do; each includes the one before."""

    LOOK = "look"
    OPERATE = "operate"
    CHANGE = "change"


class User(BaseModel):
    """Who is asking."""

    name: str
    role: Role
    vms: list[str] | None = None  # only these VMs; None means all
    groups: list[str] = []  # in which a user of some VMs may create others
    via: str = ""  # the cluster through whose manager they come; `name` then ends with that, as in "bob via east"
    needs_factor: bool = False  # this login can do nothing but set up the second factor that is required


class Account(BaseModel):
    """A user, as those see them who may change everything."""

    name: str
    role: Role | None  # None for a user of the directory, whose groups decide
    vms: list[str] | None = None  # only these VMs and groups of VMs; None means all
    ssh_keys: list[str] = []  # for the inventory's repository
    has_password: bool = False
    has_factor: bool = False

    @property
    def way_in(self) -> str:
        """How they log in, in words."""
        first = "password" if self.has_password else "directory, OpenID or token" if self.role else "directory"
        return first + " and second factor" * self.has_factor


class AccountEdit(BaseModel, extra="forbid"):
    """What to change about a user. What is left out stays as it is."""

    role: Role = Role.LOOK
    vms: list[str] | None = Field(default=None, min_length=1)
    ssh_keys: list[str] = []
    password: str = ""  # empty for a user of the directory or the OpenID provider


class NewAccount(AccountEdit):
    """A user to add."""

    name: str


class Proof(BaseModel, extra="forbid", strict=True):
    """Your password, for what a login alone isn't enough."""

    password: str


class NewPassword(Proof):
    """Your password, and the one that replaces it."""

    new: str


class Code(BaseModel, extra="forbid", strict=True):
    """What your app shows now, or a recovery code."""

    code: str


class NewFactor(BaseModel):
    """The secret for an app that makes codes (TOTP), shown only once."""

    secret: str
    uri: str  # the same for a QR code


class RecoveryCodes(BaseModel):
    """Each works once instead of a code of the app. They are shown only once."""

    codes: list[str]


class Program(BaseModel, extra="forbid", strict=True):
    """What will use a token."""

    program: str = "API"
    days: int | None = Field(default=None, ge=1, le=3650)  # until it expires; by default, 90 days after its last use
    role: Role | None = Field(default=None, strict=False)  # a lower one than yours


class Login(Program):
    """A name and a password, in exchange for a token."""

    name: str
    password: str
    code: str = ""  # if you have a second factor


class Token(BaseModel):
    """A login that still holds, of a browser or a program."""

    id: str
    program: str
    address: str = ""
    created: datetime
    used: datetime
    this: bool = False  # it is the one of this request
    expires: datetime | None = None  # at the latest
    role: Role | None = None  # if it is limited to one


class NewToken(BaseModel):
    """A token, shown only once."""

    token: str
