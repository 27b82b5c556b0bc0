"""The quotas."""

from __future__ import annotations

from fastapi import APIRouter

from cairn.models import Quota
from cairn.server.access import CurrentUser
from cairn.server.access.scope import quotas_for
from cairn.server.manager import Parts

router = APIRouter(tags=["inventory"])


@router.get("/quotas")
def quotas(parts: Parts, user: CurrentUser) -> list[Quota]:
    """Return the quotas, and what is left of each. A tenant gets those that count none but the tenant's VMs."""
    return quotas_for(user, parts)
