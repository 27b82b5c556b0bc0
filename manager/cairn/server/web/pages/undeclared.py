"""Add a VM to the inventory that only the cluster has."""

from __future__ import annotations

from urllib.parse import urlencode

from fastapi import APIRouter
from fastapi.responses import RedirectResponse, Response

from cairn.models import Role
from cairn.server.declaration import declare
from cairn.server.web.view import Look

router = APIRouter()


@router.post("/vms/{name}/declare")
def add(view: Look, name: str) -> Response:
    """Declare a VM as it is. If that may change it, show the prediction first."""
    view.check(Role.CHANGE)
    change, remarks = declare(view.parts, name, view.user)
    said = f"?{urlencode({'said': ' '.join(remarks)})}" if remarks else ""
    return RedirectResponse(f"/changes/{change.id}{said}", 303)
