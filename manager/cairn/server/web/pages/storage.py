"""The page of the storage."""

from __future__ import annotations

from contextlib import suppress
from typing import Any

from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.names import made_image
from fastapi import APIRouter
from fastapi.responses import Response

from cairn.errors import Missing, Unavailable
from cairn.models import Role
from cairn.server.access import verbs_for
from cairn.server.guests import images
from cairn.server.web import troubles
from cairn.server.web.live import part
from cairn.server.web.view import Look, View

MOST = 15  # rows of a table, unless somebody wants all
# The verbs for one image, and whether that is in the trash.
VERBS = {"move_to_trash": False, "restore_from_trash": True, "delete_from_trash": True}
router = APIRouter()


@router.get("/storage")
def storage(view: Look, show: str = "") -> Response:
    """Show the storage."""
    return view.page("pages/storage.html", show="all" if show == "all" else "")


@router.get("/storage/confirm")
def confirm(view: Look, verb: str = "", image: str = "", identity: str = "") -> Response:
    """Ask for consent to what a verb does to exactly one image, which is given as pool/name."""
    view.check(Role.CHANGE)
    there = view.parts.cluster.stored_images()
    found = [one for one in there if (one.path, one.id, bool(one.trashed)) == (image, identity, VERBS.get(verb))]
    if not found:
        raise Missing("This image is not there any more; look at the storage again.")
    context = {
        "back": "/storage",
        "verb": verb,
        "image": found[0],
        "taken": image in (view.parts.cluster.stored() or ()),
    }
    if view.request.headers.get("hx-request"):
        return view.page("drawers/stored.html", **context)
    return view.page("pages/storage.html", show="", drawer="drawers/stored.html", **context)


@router.get("/storage/empty")
def empty(view: Look, vm: str = "") -> Response:
    """Ask for consent to delete what the trash has now: all of it, or the volumes of one VM."""
    view.check(Role.CHANGE)
    there = [one for one in view.parts.cluster.stored_images() if one.trashed]
    found = [one for one in there if not vm or (one.kind, one.owner) == ("disk", vm)]
    if not found:
        raise Missing("The trash has nothing of that any more; look at the storage again.")
    up_to = max(one.trashed for one in found if one.trashed).isoformat()
    context = {"back": "/storage", "owner": vm, "doomed": found, "up_to": up_to}
    if view.request.headers.get("hx-request"):
        return view.page("drawers/empty.html", **context)
    return view.page("pages/storage.html", show="", drawer="drawers/empty.html", **context)


@part("unused", every=2)
def unused(view: View, show: str = "") -> dict[str, Any]:
    """Show the detached disks, the images and CDs, and the trash."""
    there = view.parts.cluster.stored_images()
    bases = [one for one in there if one.kind == "image" and not one.trashed]
    days = [str(node.get("libvirt_trash_days")) for node in view.declared.nodes.values()]
    return {
        "expiry": min((int(one) for one in days if one.isdecimal() and int(one)), default=0),
        "detached": [one for one in there if one.kind == "disk" and not one.trashed],
        "bases": bases,
        "current": {one.name for one in bases if images.is_current(view.parts, one.name)},
        "made": {one.name for one in bases if made_image(one.name)},
        "named": {one.name: one.vms for one in images.images(view.parts)},
        "trash": [one for one in there if one.trashed],
        "vms": {vm.name for vm in view.state.vms},
        "most": None if show else MOST,
    }


@part("storage")
def ceph(view: View) -> dict[str, Any]:
    """Say how the storage is, and when it will be full."""
    verbs = [verb for verb in verbs_for(view.user, view.parts) if verb.about == "disk"]
    full = None
    with suppress(Unavailable):
        full = view.parts.cluster.capacity(4 << 30, 2).storage_full
    return {"storage": view.state.storage, "nodes": view.state.nodes, "verbs": verbs, "full": full} | copies(view)


@part("pools")
def pools(view: View) -> dict[str, Any]:
    """Show pools and OSDs."""
    replaces = any(verb.name == "replace_disk" for verb in verbs_for(view.user, view.parts))
    return {"storage": view.state.storage, "nodes": view.state.nodes, "replaces": replaces}


@part("copies")
def copies(view: View) -> dict[str, Any]:
    """Show the VMs in mirrored pools that don't have two equal copies."""
    return {"troubles": troubles.of(view.state)}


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
