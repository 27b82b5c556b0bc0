"""The audit log."""

from __future__ import annotations

from datetime import datetime
from typing import Annotated, Any
from urllib.parse import urlencode

from fastapi import APIRouter, Query
from fastapi.responses import Response
from pydantic import BeforeValidator

from cairn.errors import Refused
from cairn.models import AuditKind, AuditResult, AuditSearch, Role
from cairn.server.audit import AuditLog
from cairn.server.web.view import Look, View

PAGE = 100  # lines
router = APIRouter()
# A form also sends its empty fields.
Time = Annotated[datetime | None, BeforeValidator(lambda text: text or None)]


class Asked(AuditSearch):
    """The form. Its times are those of the user's clock."""

    since: Time = None
    until: Time = None
    before: Time = None  # where the last page has ended


@router.get("/audit")
def page(view: Look, asked: Annotated[Asked, Query()]) -> Response:
    """Show the latest entries that match."""
    view.check(Role.CHANGE)
    since, until, before = (_with_zone(view, one) for one in (asked.since, asked.until, asked.before))
    wanted = asked.model_copy(update={"since": since, "until": until, "before": None, "limit": None})
    shown = wanted.model_copy(update={"until": before or until, "limit": PAGE + 1})
    found = list(AuditLog(view.parts.settings).search(shown))
    context: dict[str, Any] = {
        "entries": found[:PAGE],
        "search": wanted,
        "query": urlencode(wanted.model_dump(mode="json", exclude_defaults=True)),
        "older": found[PAGE - 1].at.isoformat() if len(found) > PAGE else "",
        "is_first": not before,
    }
    return view.page("pages/audit.html", kinds=list(AuditKind), results=list(AuditResult), **context)


def _with_zone(view: View, moment: datetime | None) -> datetime | None:
    if moment and not 1970 < moment.year < 9999:
        raise Refused(f"The year {moment.year} is out of range; choose another time.")
    return moment and (moment if moment.tzinfo else moment.replace(tzinfo=view.clock.zone)).astimezone(view.clock.zone)
