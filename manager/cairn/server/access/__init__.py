"""What protects the requests: logins, rights, and what a tenant may see."""

from __future__ import annotations

import secrets

from fastapi import FastAPI
from starlette.middleware.sessions import SessionMiddleware

from cairn.server.access import openid
from cairn.server.access.guard import CurrentUser, address, check_intent, csrf_token, inside, log_in, log_out, require
from cairn.server.access.headers import SecureHeaders
from cairn.server.access.rights import (
    check_change,
    check_console,
    check_edits,
    check_power,
    check_role,
    check_run,
    check_shell,
    check_start,
    check_vm,
)
from cairn.server.access.scope import change_for, diff_for, run_for, state_for, verbs_for
from cairn.server.access.size import SmallRequests

__all__ = [
    "CurrentUser",
    "address",
    "change_for",
    "check_change",
    "check_console",
    "check_edits",
    "check_intent",
    "check_power",
    "check_role",
    "check_run",
    "check_shell",
    "check_start",
    "check_vm",
    "csrf_token",
    "diff_for",
    "inside",
    "log_in",
    "log_out",
    "protect",
    "require",
    "run_for",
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
