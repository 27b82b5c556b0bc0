"""Where alerts go, and the button that tests it."""

from __future__ import annotations

from fastapi import APIRouter
from fastapi.responses import RedirectResponse, Response

from cairn.errors import Conflict, Unavailable
from cairn.models import DeliveryCode, Role
from cairn.server.web.view import Look, View

router = APIRouter()


def _page(view: View, refusal: str = "") -> Response:
    known = view.parts.cluster.receivers
    try:
        receivers, silent = known.all(), False
    except Unavailable as error:
        receivers, silent, refusal = [], True, str(error)
    last = [found for one in receivers if (found := known.last.get(one.setting)) and found.to == one.to]
    return view.page(
        "pages/alerts.html",
        receivers=receivers,
        last={one.setting: one for one in last},
        failed=[one.setting for one in last if one.code != DeliveryCode.TAKEN],
        silent=silent,
        refusal=refusal,
    )


@router.get("/alerts")
def show(view: Look) -> Response:
    """Show the receivers, each with the result of the last test."""
    return _page(view)


@router.post("/alerts/test")
def send_test(view: Look) -> Response:
    """Send a test, and show what has become of it."""
    view.check(Role.OPERATE)
    try:
        view.parts.cluster.receivers.test(view.user.name)
    except (Conflict, Unavailable) as error:
        return _page(view, str(error))
    return RedirectResponse("/alerts", 303)
