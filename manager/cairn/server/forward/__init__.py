"""Passes all below /clusters/NAME on to that cluster's manager, and trusts nothing in its answers."""

from __future__ import annotations

from fastapi import APIRouter

from cairn.server.forward import requests, sockets

router = APIRouter(include_in_schema=False)
for part in (requests, sockets):
    router.include_router(part.router)
