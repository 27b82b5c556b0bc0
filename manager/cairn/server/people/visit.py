"""People who come through the manager of another cluster: what that one claims, and how far this one trusts it."""

from __future__ import annotations

import hmac
from base64 import urlsafe_b64decode, urlsafe_b64encode
from collections.abc import Iterator
from contextlib import suppress
from typing import TYPE_CHECKING

from pydantic import BaseModel, Field, ValidationError

from cairn.errors import Forbidden, NotLoggedIn, Refused
from cairn.models import Role, Trust
from cairn.server.people.sessions import fingerprint

if TYPE_CHECKING:
    from cairn.server.inventory import Inventory

START = "visit."  # No secret of a session has a dot.


class Visit(BaseModel):
    """What a manager sends instead of a token. It is one, so that streams find out as usual when a right has ended."""

    secret: str = Field(default="", repr=False)  # of the trust
    name: str = Field(default="", max_length=200, pattern=r"^[^\x00-\x1F\x7F-\x9F]*$")  # empty if it asks for itself
    role: Role = Role.CHANGE  # lower if the person's token there has a role of its own
    factor: bool = False  # the person has a second factor there

    def token(self) -> str:
        """Return it as the value after "Bearer"."""
        return START + urlsafe_b64encode(self.model_dump_json().encode()).decode()


def visit_in(token: str) -> Visit | None:
    """Return what a token claims, if it is that of a manager."""
    try:
        return Visit.model_validate_json(urlsafe_b64decode(token[len(START) :])) if token.startswith(START) else None
    except ValueError:
        return None


def trusts(inventory: Inventory) -> Iterator[Trust]:
    """Yield the clusters that the newest commit trusts. What can't be read trusts nobody."""
    with suppress(Refused):
        for entry in inventory.declared().trusts or []:
            with suppress(ValidationError):
                yield Trust.model_validate(entry)


def trust_for(inventory: Inventory, visit: Visit | None) -> Trust:
    """Return the trust whose secret a manager has shown."""
    if not visit:
        raise NotLoggedIn("This is only for the manager of another cluster.")
    for trust in trusts(inventory):
        if hmac.compare_digest(trust.hash.lower(), fingerprint(visit.secret)):
            return trust
    raise Forbidden("This cluster doesn't trust the manager that you come from. Run 'cairn cluster add' there.")
