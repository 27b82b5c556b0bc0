"""The way from the console to Grafana, which has a port of its own."""

from __future__ import annotations

from string import punctuation
from urllib.parse import quote

from fastapi import APIRouter
from fastapi.responses import Response

from cairn.errors import Missing
from cairn.server.access import inside
from cairn.server.web.view import Look

router = APIRouter()


@router.get("/grafana")
def leave(view: Look, to: str = "/d/cairn-hci") -> Response:
    """Go on to a page of Grafana; by default, to our dashboard."""
    port = view.parts.settings.grafana_port
    if not port:
        raise Missing("This manager runs no Grafana. The variable monitoring_grafana turns it on.")
    address = str(view.request.base_url.replace(port=port, path="")) + quote(inside(to), safe=punctuation)
    answer = view.page("pages/grafana.html", address=address)
    # After the login's form, browsers follow no redirect to another origin (form-action).
    answer.headers["Refresh"] = f"0; url={address}"
    return answer
