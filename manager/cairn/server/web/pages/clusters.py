"""The pages of all clusters together."""

from __future__ import annotations

from typing import Any
from urllib.parse import urlencode

from fastapi import APIRouter
from fastapi.responses import Response

from cairn.server.web.live import part
from cairn.server.web.pages.vmlist import PAGE
from cairn.server.web.view import Look, View

MOST_MIRRORED = 20
router = APIRouter()


@router.get("/clusters")
def front(view: Look) -> Response:
    """Show the health, room and problems of all clusters."""
    return view.page("pages/clusters.html")


@part("clusters", personal=True)
def clusters(view: View) -> dict[str, Any]:
    """Sum up each cluster, and list the first mirrored VMs."""
    mirrored = view.overview.mirrored()
    return {
        "clusters": view.overview.clusters(),
        "mistakes": view.parts.peers.mistakes if view.whole else [],
        "mirrored": mirrored[:MOST_MIRRORED],
        "more": len(mirrored) - MOST_MIRRORED,
    }


@router.get("/clusters/vms")
def index(view: Look, text: str = "", only: str = "", page: str = "1") -> Response:
    """List the VMs of all clusters."""
    address = f"everywhere?{urlencode({'text': text, 'only': only, 'page': page})}"
    return view.page("pages/everywhere.html", text=text, only=only, address=address)


@part("everywhere", personal=True)
def table(view: View, text: str = "", only: str = "", page: str = "1") -> dict[str, Any]:
    """Fill in one page of that list."""
    found = [*view.overview.own_vms(text), *view.overview.other_vms(text)]
    if only == "mirrored":
        found = sorted((vm for vm in found if vm.mirror), key=lambda vm: (vm.name, bool(vm.elsewhere)))
    last = max(-(-len(found) // PAGE), 1)
    number = min(max(int(page) if page.isdecimal() else 1, 1), last)
    way = f"/clusters/vms?{urlencode({'text': text, 'only': only})}&page="
    return {
        "vms": found[(number - 1) * PAGE : number * PAGE],
        "first": (number - 1) * PAGE + 1,
        "found": len(found),
        "before": f"{way}{number - 1}" if number > 1 else "",
        "after": f"{way}{number + 1}" if number < last else "",
    }
