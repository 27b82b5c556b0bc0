"""What protects the requests: who asks (guard), where they get (gate), what they see (scope) and do (rights)."""

from __future__ import annotations

import secrets

from fastapi import FastAPI
from starlette.middleware.sessions import SessionMiddleware

from cairn.server.access import openid
from cairn.server.access.gate import admit, admit_request
from cairn.server.access.guard import CurrentUser, address, csrf_token, inside, log_in, log_out, require
from cairn.server.access.headers import SecureHeaders
from cairn.server.access.rights import (
    check_cancel,
    check_change,
    check_console,
    check_edits,
    check_power,
    check_role,
    check_run,
    check_shell,
    check_start,
)
from cairn.server.access.scope import (
    change_for,
    changes_for,
    declared_for,
    diff_for,
    problems_for,
    refusal_for,
    run_for,
    runs_for,
    started_by,
    state_for,
    verbs_for,
)
from cairn.server.access.size import SmallRequests

__all__ = [
    "CurrentUser",
    "address",
    "admit",
    "admit_request",
    "change_for",
    "changes_for",
    "check_cancel",
    "check_change",
    "check_console",
    "check_edits",
    "check_power",
    "check_role",
    "check_run",
    "check_shell",
    "check_start",
    "csrf_token",
    "declared_for",
    "diff_for",
    "inside",
    "log_in",
    "log_out",
    "problems_for",
    "protect",
    "refusal_for",
    "require",
    "run_for",
    "runs_for",
    "started_by",
    "state_for",
    "verbs_for",
]


def protect(app: FastAPI) -> None:
    """Add what protects all pages, and the login by an OpenID provider."""
    app.add_middleware(SmallRequests)
    app.add_middleware(SecureHeaders)
    # This cookie only lasts from the question to the provider until its answer, or the code of a second factor.
    key = secrets.token_urlsafe(32)
    app.add_middleware(SessionMiddleware, key, "__Host-oidc", max_age=600, same_site="lax", https_only=True)
    app.include_router(openid.router)
