"""What the audit log learns about a request while it is served. Threads that work for the request share it."""

from __future__ import annotations

from contextvars import ContextVar
from dataclasses import dataclass

from cairn.errors import Refused


@dataclass
class Trail:
    """One request."""

    address: str = ""
    who: str = ""  # proven by a token or a login
    claimed: str = ""  # the user whom a login names, before it has succeeded
    login: bool = False  # it has tried to log in
    refusal: Refused | None = None
    recorded: bool = False  # it writes its own lines

    def begin_login(self, claimed: str) -> None:
        """Note an attempt to log in. It doesn't count who was logged in before."""
        self.login, self.who, self.claimed = True, "", claimed


CURRENT: ContextVar[Trail] = ContextVar("trail")


def trail() -> Trail:
    """Return the trail of the request that is being served; outside of one, a trail that nobody reads."""
    return CURRENT.get(Trail())
