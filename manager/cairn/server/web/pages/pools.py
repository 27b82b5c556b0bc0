"""The pools that the inventory declares, and their forms."""

from __future__ import annotations

from typing import Any

from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.capabilities import CAPABILITIES, CEPH
from fastapi import APIRouter
from fastapi.responses import Response

from cairn.errors import Missing
from cairn.server.changes.disks import pools_of
from cairn.server.inventory.setup import Keys
from cairn.server.web.fields import Field
from cairn.server.web.live import part
from cairn.server.web.setup_forms import SetupForm, removal, setup_form
from cairn.server.web.view import Look, View

NAME = Field("name", "text", "Name", "Small letters, digits and hyphens. It can't be changed later.")
DEVICES = Field(
    "devices", "lines", "Disks", "Paths or patterns in /dev/disk/by-id, one in each line. They must be empty."
)
ISCSI = (
    Field("portals", "names", "iSCSI addresses", "One for each path. Leave all of iSCSI empty for Fibre Channel."),
    Field(
        "target",
        "text",
        "iSCSI target",
        "Such as iqn.2026-01.com.example:vms. If each address has its own, write those as ADDRESS/TARGET.",
    ),
    Field("user", "text", "CHAP user"),
    Field("password", "secret", "CHAP password"),
)
# What each kind is called, what it is, and its fields.
KINDS: dict[str, tuple[str, str, tuple[Field, ...]]] = {
    CEPH: (
        "Ceph",
        "On the disks that Ceph has, or on one class of them.",
        (
            Field(
                "device_class", "text", "Class of disks", "Such as ssd or hdd. If one pool has a class, all need one."
            ),
            Field("size", "integer", "Copies", "Empty means those of the cluster, usually 3."),
            Field("erasure", "text", "Erasure coding", "Such as 4+2, for archives. It can't be changed later."),
            Field("quota", "text", "Size, at most", "Such as 2TiB. Empty means no limit."),
        ),
    ),
    "nfs": (
        "NFS",
        "Files on a share of a NAS.",
        (
            Field("server", "text", "Server", "Its name or address."),
            Field("path", "text", "Share", "Its path on the server, such as /srv/vms."),
        ),
    ),
    "san": (
        "SAN",
        "LUNs that all nodes reach by iSCSI or Fibre Channel.",
        (Field("wwids", "lines", "LUNs", "The WWIDs of multipath -ll, one in each line. They must be empty."), *ISCSI),
    ),
    "mirrored": ("Mirrored", "The nodes' own disks, with a second copy of each VM on another node.", (DEVICES,)),
    "local": ("Local", "The nodes' own disks. A VM goes down with its node.", (DEVICES,)),
}
WITHIN: dict[str, Keys] = {one.name: ("iscsi", one.name) for one in ISCSI}
FENCING = "ha_storage_fencing"
SWITCHED_OFF = (
    f"This also sets {FENCING}: with, because a lost node could go on writing to such a pool. Then no VM starts "
    "elsewhere before a BMC or a watchdog has switched its node off."
)
router = APIRouter()


def declared_pools(view: View) -> dict[str, dict[str, Any]]:
    """Return the options of each pool with its kind; those of the first node that has it."""
    found: dict[str, dict[str, Any]] = {}
    for node in view.declared.nodes.values():
        ceph = node.get("ceph_pools") if view.declared.store.takes("ceph_pools") else None
        own = {name: {**(options or {}), "kind": CEPH} for name, options in (ceph or {}).items()}
        for name, options in (own | (node.get("storage_pools") or {})).items():
            if options and options.get("kind") in KINDS and options.get("state") != "absent":
                found.setdefault(name, options)
    return found


def _variable(kind: str) -> str:
    return "ceph_pools" if kind == CEPH else "storage_pools"


def _kind_of(view: View, name: str) -> str:
    if found := declared_pools(view).get(name):
        return str(found["kind"])
    raise Missing(f"The inventory has no pool {name}.")


@router.get("/pools")
def page(view: Look) -> Response:
    """Show the pools."""
    return view.page("pages/pools.html")


@part("declared-pools", template="pools/pools")
def listed(view: View) -> dict[str, Any]:
    """List the pools, and the kinds that the cluster can have."""
    return {
        "pools": declared_pools(view),
        "usual": next(iter(pools_of(view.declared)), ""),
        "kinds": {kind: one for kind, one in KINDS.items() if view.declared.store.takes(_variable(kind))},
    }


@setup_form(router, "/pools/new/{kind}")
def create(view: View, kind: str) -> SetupForm:
    """Ask for a new pool. Without Ceph, the disks that name no pool stay in the one that they are in."""
    if kind not in KINDS:
        raise Missing(f"There are no pools of the kind {kind}.")
    (title, _about, fields), variable, there = KINDS[kind], _variable(kind), list(declared_pools(view))
    fixed: dict[Keys, Any] = {(variable, ""): {} if kind == CEPH else {"kind": kind}}
    if view.declared.store.takes("storage_default_pool") and len(there) == 1:
        fixed["storage_default_pool",] = there[0]
    can, fencing = CAPABILITIES[kind], {node.get(FENCING) for node in view.declared.nodes.values()}
    if view.declared.store.home.fences and not (can.local or can.fences) and fencing != {"with"}:
        fixed[FENCING,] = "with"
    remarks = [SWITCHED_OFF] if (FENCING,) in fixed else []
    return SetupForm(f"New pool: {title}", (variable,), fields, (), WITHIN, NAME, there, fixed, "Create", remarks)


@setup_form(router, "/pools/of/{name}")
def change(view: View, name: str) -> SetupForm:
    """Ask for other options."""
    kind = _kind_of(view, name)
    return SetupForm(f"Pool {name}", (_variable(kind), name), KINDS[kind][2], keys=WITHIN)


@setup_form(router, "/pools/of/{name}/remove")
def remove(view: View, name: str) -> SetupForm:
    """Show what the removal would mean. Ceph keeps a pool that the inventory only leaves out."""
    remark = "A pool that still has disks, also in its trash, is refused."
    if _kind_of(view, name) == CEPH:
        return removal(f"Pool {name}", ("ceph_pools", name, "state"), remark, "absent")
    return removal(f"Pool {name}", ("storage_pools", name), remark)
