"""How server and client say no: with one sentence for each reason."""

from __future__ import annotations

from cairn.models import Problem

CLOSED_BY_REFUSAL = 4000  # plus the status of a refusal: the code with which that closes a WebSocket


class Refused(Exception):
    """A request that can't be fulfilled. The API answers with the problems, and a form shows each at its field."""

    status = 422  # of the API's answer

    def __init__(self, *problems: Problem | str) -> None:
        self.problems = [Problem(text=one) if isinstance(one, str) else one for one in problems]
        super().__init__(" ".join(one.text for one in self.problems))


class NotLoggedIn(Refused):
    """Nobody knows who is asking."""

    status = 401


class Forbidden(Refused):
    """Something that this user may not do."""

    status = 403


class Missing(Refused):
    """Something that doesn't exist, such as a VM, a run or a change."""

    status = 404


class Conflict(Refused):
    """Somebody else was faster, or it's too late for this."""

    status = 409


class Stale(Refused):
    """An object no longer has the ETag that the request depends on."""

    status = 412


class TooLarge(Refused):
    """An upload beyond the limit, or beyond the free space."""

    status = 413


class TooMany(Refused):
    """Too many attempts."""

    status = 429


class Unavailable(Refused):
    """The cluster, an engine or the manager does not answer."""

    status = 503
