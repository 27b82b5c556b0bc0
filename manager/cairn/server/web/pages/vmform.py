"""The forms for a VM's settings, disks and networks."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from ansible_collections.cairn.hci.plugins.module_utils.base.units import format_size, parse_size
from ansible_collections.cairn.hci.plugins.plugin_utils.common import ip
from ansible_collections.cairn.hci.plugins.plugin_utils.vm.positions import disk_names
from fastapi import APIRouter
from fastapi.responses import Response

from cairn.errors import Missing, Refused, Unavailable
from cairn.models import Edit, Problem, Role
from cairn.server.changes.disks import part, pools_of
from cairn.server.cluster.news.saved import owner
from cairn.server.guests.images import kinds_of
from cairn.server.guests.images import made as made_images
from cairn.server.inventory.inherited import set_by_groups
from cairn.server.web.entries import change_of
from cairn.server.web.fields import Field, label, vm_fields
from cairn.server.web.items import Item, items_of, with_disk, with_nic
from cairn.server.web.pages.drawer import drawer
from cairn.server.web.pages.vm import SETTINGS, detached_disks
from cairn.server.web.predicted import Answers
from cairn.server.web.proposals import changed, propose, read
from cairn.server.web.quotas import with_quotas
from cairn.server.web.view import Look, View
from cairn.words import size

# What the form of a disk or network shows first; the rest is one click away.
FIRST = {"vm_disks": ["size"], "vm_nics": ["network", "address", "vlan"]}
ITEMS = {"vm_disks": "disk", "vm_nics": "network card"}
FATES = {"keep": "Keep them in the pool", "delete": "Move them to the trash"}
DISKS = Field("disks", "choice", "Its disks", default="keep", choices=list(FATES), titles=FATES)
NEW_NAME = Field("new_name", "text", "New name", required=True)
DETACHED = {
    "vm_disks": "Its data stays in the pool, and you can attach it again. Unmount it in the VM first.",
    "vm_nics": "The other network cards keep their addresses.",
}
PLUGGING = "A copy without cloud-init has the name and the addresses of its original. Change them on its screen first."
NEW_DISK = "10GiB"
router = APIRouter()


def check(view: View, name: str) -> dict[str, Any]:
    """Return the settings of a VM that the user may change."""
    view.check(Role.CHANGE, name)
    declared = view.declared.vms
    if name not in declared:
        raise Missing(f"The inventory has no VM {name}.")
    return declared[name]


def fitted(view: View, fields: dict[str, Field], images: Mapping[str, Any] | None = None) -> dict[str, Field]:
    """Offer what there is: networks, images, nodes and pools."""
    declared, state = view.declared, view.state
    systems, cds = kinds_of(declared, images or declared.images)
    systems += [name for name in made_images(view.parts) if name not in systems]
    made = {one.name for one in state.storage.pools} | {one.name for one in state.other_pools}
    there = {
        "network": list(declared.networks),
        "image": systems,
        "vm_node": [node.name for node in state.nodes],
        "pool": [name for name in pools_of(declared) if name in made],
    }
    fit = {name: replace(fields[name], type="choice", choices=there[name]) for name in fields if there.get(name)}
    for name, kind, choices in (("vm_image", "choice", systems), ("vm_cdroms", "slots", cds)):
        fit |= {name: replace(fields[name], type=kind, choices=choices)} if name in fields else {}
    return fields | fit


@router.get("/vms/{name}/settings")
def index(view: Look, name: str) -> Response:
    """List all settings of a VM, and where each is set."""
    view.vm(name)
    declared = view.declared
    found = [
        each.model_copy(update={"value": declared.lean(each.name, each.value)}) for each in declared.settings(name)
    ]
    fields = vm_fields(view.parts.settings.collection)
    shown = [(fields[each.name], each) for each in found if each.name in fields]
    shown.sort(key=lambda pair: (pair[1].default, pair[0].label.lower()))
    return drawer(view, "settings", name, name=name, settings=shown)


def _fields(view: View, vm: str, names: str) -> dict[str, Field]:
    known = vm_fields(view.parts.settings.collection)
    flavours = ["", *(check(view, vm).get("vm_flavours") or {})]
    known = known | {"vm_flavour": replace(known["vm_flavour"], type="choice", choices=flavours)}
    if unknown := [name for name in names.split(",") if name not in known]:
        raise Missing(f"{unknown[0]} is not a setting of a VM.")
    return fitted(view, {name: known[name] for name in names.split(",")})


def _written(view: View, name: str) -> dict[str, Any]:
    """Return the settings of a VM as people write them."""
    return {key: view.parts.inventory.declared().lean(key, value) for key, value in check(view, name).items()}


def asked(view: View, again: str) -> dict[str, Any]:
    """Return what a change that was refused had asked for, to edit it and try again."""
    return change_of(view, again).edits[0].settings if again else {}


@router.get("/vms/{name}/settings/{names}")
def ask(view: Look, name: str, names: str, again: str = "") -> Response:
    """Ask for new values of some settings."""
    values, fields = _written(view, name) | asked(view, again), with_quotas(view, name, _fields(view, name, names))
    title = next((title for title, own in SETTINGS.items() if own == list(fields)), ", ".join(map(label, fields)))
    context = {
        "at_once": bool(again),
        "title": f"{name}: {title[0].lower() + title[1:] if title[:2].istitle() else title}",
        "first": list(fields.values()),
        "values": values,
    }
    return drawer(view, "form", name, **context)


@router.post("/vms/{name}/settings/{names}")
def edit(view: Look, name: str, names: str, given: Answers) -> Response:
    """Propose new values."""
    before, fields = _written(view, name), _fields(view, name, names)

    def make() -> list[Edit]:
        settings = _emptied(view, name, changed(read(fields, given), before, fields), fields)
        return [Edit(host=name, settings=settings)] if settings else []

    return propose(view, given, make, list(fields))


def _emptied(view: View, name: str, settings: dict[str, Any], fields: dict[str, Field]) -> dict[str, Any]:
    """Return the settings with which an emptied field stays empty, although a group sets it."""
    declared = view.parts.inventory.declared()
    groups = set_by_groups(declared, name)
    found = {key: fields[key].nothing if value is None and key in groups else value for key, value in settings.items()}
    for each in declared.settings(name):
        if each.group and each.name in found and found[each.name] is None:
            text = f"{label(each.name)}: the group {each.group} sets it; enter a value, or change it for all of them."
            raise Refused(Problem(text=text, field=each.name))
    if "vm_image" in found and not found["vm_image"] and not declared.vms[name]["vm_disks"]:
        # Its disk would go with the image.
        found.setdefault("vm_disks", [{"name": "disk0"} | _size(view, name, "disk0")])
    return found


def _size(view: View, name: str, disk: str) -> dict[str, str]:
    """Return the size that a disk has in the cluster."""
    found = next((one.size for one in view.vm(name).disks if one.name == disk), 0)
    return {"size": format_size(found)} if found else {}


def _item(view: View, name: str, variable: str, place: str) -> tuple[int, Item, Item, dict[str, Field]]:
    """Return the place of a disk or network of a VM, its options, what its form shows, and its fields."""
    check(view, name)
    items = items_of(view.parts.inventory.declared(), name, variable) if variable in ITEMS else []
    if variable not in ITEMS or (place != "new" and not (place.isdecimal() and int(place) < len(items))):
        raise Missing(f"{name} has nothing of this kind.")
    fields = fitted(view, vm_fields(view.parts.settings.collection)[variable].options)
    if place == "new":
        return len(items), {}, {}, fields
    at = int(place)
    return (
        at,
        items[at],
        (_size(view, name, disk_names(items)[at]) if variable == "vm_disks" else {}) | items[at],
        fields,
    )


def _called(variable: str, place: str, item: Item) -> str:
    """Return the name of a disk or network."""
    return str(item.get("name") or (f"disk{place}" if variable == "vm_disks" else item.get("network", "network")))


def _suggested(view: View, name: str, variable: str) -> Item:
    """Return what the form for a new disk or network begins with."""
    if variable == "vm_disks":
        return {"size": NEW_DISK}
    declared = view.declared
    used = [nic.get("network") for nic in declared.vms[name]["vm_nics"]]
    network = min(declared.networks, key=used.count, default="")
    return {"network": network, "address": None if used else ip.address(declared.vms[name].get("ansible_host"))}


@router.get("/vms/{name}/items/{variable}/{place}")
def ask_item(view: Look, name: str, variable: str, place: str, whole: bool = False) -> Response:
    """Ask for new values of a disk or network, or for a new one. The `whole` form has no fold."""
    _at, _item_itself, shown, fields = _item(view, name, variable, place)
    fields = with_quotas(view, name, fields)
    new, first = place == "new", list(fields) if whole else FIRST[variable]
    context = {
        "title": f"{name}: {f'new {ITEMS[variable]}' if new else _called(variable, place, shown)}",
        "at_once": new,
        "first": [fields[key] for key in first],
        "more": [field for key, field in fields.items() if key not in first],
        "values": _suggested(view, name, variable) if new else shown,
    }
    if new and variable == "vm_disks":
        context["offers"] = {f"/vms/{name}/disks/{disk}/attach": disk for disk in detached_disks(view, name)}
    return drawer(view, "form", name, **context)


@router.post("/vms/{name}/items/{variable}/{place}")
def edit_item(view: Look, name: str, variable: str, place: str, given: Answers) -> Response:
    """Propose a change of one disk or network."""
    at, item, shown, fields = _item(view, name, variable, place)
    declared = view.parts.inventory.declared()
    places: dict[str, list[str]] = {}

    def make() -> list[Edit]:
        typed = changed(read(fields, given), shown, fields)
        places[next(iter(typed), FIRST[variable][0])] = [variable, "ansible_host"]
        if typed.get("size") and place != "new":
            _check_growth(view, name, _called(variable, place, item | typed), typed["size"])
        wanted = declared.lean(variable, item | typed)
        if variable == "vm_nics":
            settings = with_nic(declared, name, at, wanted)
        else:
            settings = with_disk(declared, name, at, wanted, _used(view, name, wanted) if place == "new" else ())
        return [Edit(host=name, settings=settings)] if settings else []

    return propose(view, given, make, list(fields), places=places)


def _used(view: View, name: str, new: Item) -> set[str]:
    """Return the names that a new disk must not get by itself. Refuse one that would not be new."""
    if not new.get("size") and not new.get("image"):
        raise Refused(Problem(text="A new disk needs a size.", field="size"))
    if view.parts.cluster.stored() is None:
        raise Unavailable(f"It is not known yet whether {name} has detached disks; try again in a minute.")
    detached = detached_disks(view, name)
    if new.get("name") in detached:
        text = f"{new['name']} is a detached disk, with its data. Attach it instead, or choose another name."
        raise Refused(Problem(text=text, field="name"))
    # Also those in the trash, which may come back, and those of which Ceph has not told yet.
    earlier = [image for record in view.parts.inventory.history.list(name) if record.merged for image in record.images]
    return {*detached, *(part(image) for image in earlier if owner(image) == name)}


def _detached(view: View, name: str, disk: str) -> tuple[Item, dict[str, Field]]:
    """Return a detached disk as the inventory would have it, and the fields of its form."""
    check(view, name)
    if not (pool := detached_disks(view, name).get(disk)):
        raise Missing(f"{name} has no detached disk {disk}.")
    item = {"name": disk} | ({} if pool == pools_of(view.parts.inventory.declared())[0] else {"pool": pool})
    if known := view.parts.cluster.size(f"{pool}/{name}.{disk}"):
        item["size"] = format_size(known)
    options = vm_fields(view.parts.settings.collection)["vm_disks"].options
    return item, {key: options[key] for key in ("size", "bus")}


@router.get("/vms/{name}/disks/{disk}/attach")
def ask_attaching(view: Look, name: str, disk: str) -> Response:
    """Show what it would mean to give a VM one of its detached disks again."""
    item, fields = _detached(view, name, disk)
    fields = with_quotas(view, name, fields)
    context = {"title": f"{name}: attach {disk}", "at_once": True, "first": list(fields.values()), "values": item}
    return drawer(view, "form", name, **context)


@router.post("/vms/{name}/disks/{disk}/attach")
def attach(view: Look, name: str, disk: str, given: Answers) -> Response:
    """Propose to give a VM one of its detached disks again."""
    (item, fields), declared = _detached(view, name, disk), view.parts.inventory.declared()

    def make() -> list[Edit]:
        wanted = declared.lean("vm_disks", item | changed(read(fields, given), item, fields))
        return [Edit(host=name, settings=with_disk(declared, name, len(items_of(declared, name, "vm_disks")), wanted))]

    return propose(view, given, make, list(fields), word="Attach", places={"size": ["vm_disks"]})


def _check_growth(view: View, name: str, disk: str, wanted: str) -> None:
    """Refuse a size that is less than the disk has."""
    now = next((one.size for one in view.vm(name).disks if one.name == disk), 0)
    if parse_size(wanted) < now:
        raise Refused(Problem(text=f"{disk} has {size(now)} already, and a disk never shrinks.", field="size"))


@router.get("/vms/{name}/items/{variable}/{place}/detach")
def ask_detaching(view: Look, name: str, variable: str, place: int) -> Response:
    """Show what it would mean to take a disk or network from a VM."""
    title = f"{name}: detach {_called(variable, str(place), _item(view, name, variable, str(place))[1])}"
    return drawer(view, "form", name, title=title, remarks=[DETACHED[variable]], at_once=True, first=[], values={})


@router.post("/vms/{name}/items/{variable}/{place}/detach")
def detach(view: Look, name: str, variable: str, place: int, given: Answers) -> Response:
    """Propose to take a disk or network from a VM."""
    _item(view, name, variable, str(place))
    declared, change = view.parts.inventory.declared(), with_disk if variable == "vm_disks" else with_nic

    def make() -> list[Edit]:
        return [Edit(host=name, settings=change(declared, name, place, None))]

    return propose(view, given, make, [], word="Detach")


def _plugged(view: View, name: str, place: int) -> list[Item]:
    """Return the network cards of a VM, with the cable of one plugged in."""
    nics = _written(view, name)["vm_nics"] or []
    if not 0 <= place < len(nics):
        raise Missing(f"{name} has no such network card.")
    return [nic | {"link": True} if at == place else nic for at, nic in enumerate(nics)]


@router.get("/vms/{name}/cables/{place}/plug")
def ask_plugging(view: Look, name: str, place: int) -> Response:
    """Show what it would mean to plug in the cable of a network card."""
    title = f"{name}: plug in {_called('vm_nics', str(place), _plugged(view, name, place)[place])}"
    return drawer(view, "form", name, title=title, remarks=[PLUGGING], at_once=True, first=[], values={})


@router.post("/vms/{name}/cables/{place}/plug")
def plug(view: Look, name: str, place: int, given: Answers) -> Response:
    """Propose to plug in the cable of a network card."""
    edits = [Edit(host=name, settings={"vm_nics": _plugged(view, name, place)})]
    return propose(view, given, lambda: edits, [], word="Plug in")


@router.get("/vms/{name}/rename")
def ask_name(view: Look, name: str) -> Response:
    """Ask for another name."""
    check(view, name)
    return drawer(view, "form", name, title=f"{name}: rename", first=[NEW_NAME], values={"new_name": name})


@router.post("/vms/{name}/rename")
def rename(view: Look, name: str, given: Answers) -> Response:
    """Propose another name."""
    check(view, name)
    new = given.get("new_name", "").strip()
    edits = [] if new in ("", name) else [Edit(host=name, new_name=new)]
    return propose(view, given, lambda: edits, ["new_name"], word="Rename")


@router.get("/vms/{name}/remove")
def ask_removal(view: Look, name: str) -> Response:
    """Show what the removal of a VM would mean."""
    values = {"disks": "delete" if check(view, name)["vm_delete_disks"] else "keep"}
    return drawer(view, "form", name, title=f"{name}: remove", at_once=True, first=[DISKS], values=values)


@router.post("/vms/{name}/remove")
def remove(view: Look, name: str, given: Answers) -> Response:
    """Propose to remove a VM."""
    delete = given.get("disks") == "delete"
    settings = {"vm_delete_disks": delete} if delete != check(view, name)["vm_delete_disks"] else {}
    return propose(view, given, lambda: [Edit(host=name, remove=True, settings=settings)], [], word="Remove")
