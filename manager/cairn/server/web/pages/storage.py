"""The page of the storage."""

from __future__ import annotations

from contextlib import suppress
from typing import Any

from fastapi import APIRouter
from fastapi.responses import Response

from cairn.errors import Unavailable
from cairn.server.access import verbs_for
from cairn.server.web.live import part
from cairn.server.web.view import Look, View

MOST = 15  # occupants, unless somebody wants all
router = APIRouter()


@router.get("/storage")
def storage(view: Look, show: str = "") -> Response:
    """Show the storage."""
    return view.page("pages/storage.html", show="all" if show == "all" else "")


@part("storage")
def ceph(view: View) -> dict[str, Any]:
    """Say how the storage is, and when it will be full."""
    verbs = [verb for verb in verbs_for(view.user, view.parts) if verb.about == "disk"]
    full = None
    with suppress(Unavailable):
        full = view.parts.cluster.capacity(4 << 30, 2).storage_full
    return {"storage": view.state.storage, "nodes": view.state.nodes, "verbs": verbs, "full": full}


@part("pools")
def pools(view: View) -> dict[str, Any]:
    """Show pools and OSDs."""
    replaces = any(verb.name == "replace_disk" for verb in verbs_for(view.user, view.parts))
    return {"storage": view.state.storage, "nodes": view.state.nodes, "replaces": replaces}


@part("occupants", every=10)
def occupants(view: View, show: str = "") -> dict[str, Any]:
    """Say what fills the pools, and who keeps them busy."""
    found = view.parts.cluster.occupants()
    used, own = sum(one.used or 0 for one in found), {pool for one in found for pool in one.pools}
    stored = sum(pool.stored for pool in view.state.storage.pools if pool.name in own)
    shown = found if show else found[:MOST]
    return {
        "shown": shown,
        "more": found[len(shown) :],
        "whole": max(stored, used),
        "rest": max(stored - used, 0),
        "busy": {
            vm.name: sum((disk.read or 0) + (disk.written or 0) for disk in vm.disks)
            for vm in view.state.vms
            if vm.node
        },
    }
