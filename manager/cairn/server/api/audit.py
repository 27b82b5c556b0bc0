"""The audit log."""

from __future__ import annotations

from typing import Annotated

from fastapi import APIRouter, Query
from fastapi.responses import Response, StreamingResponse

from cairn.models import AuditExport
from cairn.server.api.people import Administrator
from cairn.server.audit import AuditLog
from cairn.server.audit.export import MEDIA_TYPES, exported
from cairn.server.manager import Parts

FILE = {"content": {kind: {} for kind in MEDIA_TYPES.values()}, "description": "One entry in each line"}
router = APIRouter(tags=["users"])


@router.get("/audit", response_class=Response, responses={200: FILE})
def audit(wanted: Annotated[AuditExport, Query()], parts: Parts, _user: Administrator) -> StreamingResponse:
    """Return the entries of the audit log that match, the last one first; without a limit, all of them."""
    pieces = exported(AuditLog(parts.settings).search(wanted), wanted.format)
    headers = {"Content-Disposition": f'attachment; filename="audit.{wanted.format}"'}
    return StreamingResponse(pieces, headers=headers, media_type=MEDIA_TYPES[wanted.format])
