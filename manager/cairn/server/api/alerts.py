"""Where alerts go, and a test of that."""

from __future__ import annotations

from typing import Annotated

from fastapi import APIRouter, Depends

from cairn.models import Delivery, Receiver, Role, User
from cairn.server.access import require
from cairn.server.manager import Parts

router = APIRouter(tags=["alerts"])


@router.get("/alerts/receivers")
def receivers(parts: Parts) -> list[Receiver]:
    """Return who gets the alerts, without the secret parts of their addresses."""
    return parts.cluster.receivers.all()


@router.post("/alerts/test")
def send_test(parts: Parts, user: Annotated[User, Depends(require(Role.OPERATE))]) -> list[Delivery]:
    """Send a test to all receivers, and return whether each has taken it. This takes up to 15 seconds."""
    return parts.cluster.receivers.test(user.name)
