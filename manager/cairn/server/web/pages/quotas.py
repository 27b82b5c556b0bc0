"""The quotas with what is used of them, and their forms. A tenant sees their own."""

from __future__ import annotations

from typing import Any

from ansible_collections.cairn.hci.plugins.plugin_utils.capacity.quotas import VARIABLE, tenants_of
from fastapi import APIRouter
from fastapi.responses import Response

from cairn.errors import Missing
from cairn.server.access.scope import quotas_for
from cairn.server.changes.disks import pools_of
from cairn.server.inventory.quotas import quotas_in
from cairn.server.inventory.setup import Keys
from cairn.server.web.fields import Field
from cairn.server.web.live import part
from cairn.server.web.setup_forms import SetupForm, removal, setup_form
from cairn.server.web.view import Look, View

REMARKS = ("An empty field is no limit. Stopped VMs count, too.", "Only new VMs and growth are refused.")
router = APIRouter()


@router.get("/quotas")
def page(view: Look) -> Response:
    """Show the quotas."""
    return view.page("pages/quotas.html")


@part("quotas", every=2)
def listed(view: View) -> dict[str, Any]:
    """List each quota with its use."""
    return {"quotas": quotas_for(view.user, view.parts)}


def _limits(view: View) -> dict[str, Any]:
    """Return the fields of a quota, and where those of the pools lead."""
    pools = {f"disks{number}": pool for number, pool in enumerate(pools_of(view.declared))}
    keys: dict[str, Keys] = {name: ("disks", pool) for name, pool in pools.items()}
    disks = [Field(name, "text", f"Disks in {pool}", "Such as 500GiB; 0 allows none.") for name, pool in pools.items()]
    memory = Field("memory", "text", "Memory", "Such as 64GiB.")
    first = [Field("vms", "integer", "VMs"), Field("cpus", "integer", "CPUs"), memory, *disks]
    return {"first": first, "keys": keys, "remarks": REMARKS}


def _keys(view: View, name: str) -> Keys:
    if name not in (one.name for one in quotas_in(view.declared)):
        raise Missing(f"There is no quota for {name}.")
    return VARIABLE, name


@setup_form(router, "/quotas/new")
def create(view: View) -> SetupForm:
    """Ask for a new quota, for a tenant or a group of VMs that has none."""
    declared, taken = view.declared, [one.name for one in quotas_in(view.declared)]
    titles = {name: f"{name} (tenant)" for name in tenants_of(declared.users or [])}
    groups = [name for name, hosts in declared.groups.items() if set(hosts) <= declared.vms.keys()]
    titles |= {name: f"{name} (group)" for name in groups if name not in ("ungrouped", "manager", "storage_vms")}
    name = Field("name", "choice", "For", choices=sorted(titles.keys() - taken), titles=titles, required=True)
    fixed: dict[Keys, Any] = {(VARIABLE, ""): {}}
    return SetupForm("New quota", (VARIABLE,), name=name, taken=taken, fixed=fixed, word="Create", **_limits(view))


@setup_form(router, "/quotas/of/{name}")
def change(view: View, name: str) -> SetupForm:
    """Ask for other limits."""
    return SetupForm(f"Quota of {name}", _keys(view, name), **_limits(view))


@setup_form(router, "/quotas/of/{name}/remove")
def remove(view: View, name: str) -> SetupForm:
    """Show what the removal would mean."""
    return removal(f"Quota of {name}", _keys(view, name), "Its VMs may then take all that the cluster has.")
