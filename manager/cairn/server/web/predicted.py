"""Binds Apply to what is on the screen.

Each prediction comes with a seal of the fields that it was made from. Apply sends the fields as they are at the click,
together with that seal, and is refused unless both fit. The server keeps nothing, so tabs don't disturb each other.
"""

from __future__ import annotations

import json
from collections.abc import Mapping
from hashlib import sha256
from typing import Annotated, Any

from fastapi import Depends, Request
from fastapi.responses import RedirectResponse, Response

from cairn.errors import Conflict
from cairn.server.web.view import View

SEAL = "seal"
PROPOSAL = "proposal"  # the change whose prediction a form shows
NO_FIELDS = {"csrf_token", "why", SEAL, PROPOSAL}
CHANGED = "Nothing was done, because the fields had changed since the prediction. Read the new one, and try again."


async def _answers(request: Request) -> dict[str, str]:
    return {name: value for name, value in (await request.form()).items() if isinstance(value, str)}


Answers = Annotated[dict[str, str], Depends(_answers)]


def fields_in(given: Mapping[str, str]) -> dict[str, str]:
    """Return the answers on which a prediction depends."""
    return {name: value for name, value in given.items() if name not in NO_FIELDS}


def seal_of(subject: str, fields: Mapping[str, Any]) -> str:
    """Return the seal of a prediction. It stands for passwords, too, so it belongs into no address and no file."""
    return sha256(json.dumps([subject, fields], sort_keys=True).encode()).hexdigest()


def check_seal(subject: str, fields: Mapping[str, Any], given: Mapping[str, str]) -> None:
    """Refuse fields that aren't those of the prediction on the screen."""
    if given.get(SEAL) != seal_of(subject, fields):
        raise Conflict(CHANGED)


def leave_for(view: View, path: str) -> Response:
    """Send the browser to another page, and not only its drawer."""
    if "hx-request" in view.request.headers:
        return Response(headers={"HX-Redirect": path})
    return RedirectResponse(path, 303)
