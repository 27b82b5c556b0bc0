"""The form for a new VM: a few fields, and the rest in a fold."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.plugin_utils.cluster import flavours
from ansible_collections.cairn.hci.plugins.plugin_utils.cluster.networks import listed
from ansible_collections.cairn.hci.plugins.plugin_utils.common import ip
from fastapi import APIRouter
from fastapi.responses import Response

from cairn.errors import Forbidden, Refused
from cairn.models import Edit, Problem, Role
from cairn.server.changes.disks import pools_of
from cairn.server.inventory.files.losses import words_in
from cairn.server.inventory.files.rules import objection
from cairn.server.inventory.inherited import Inherited, inherited
from cairn.server.inventory.origin import FROM, UNIQUE
from cairn.server.texts import HIDDEN
from cairn.server.web.copies import Copy, copy_of, free_name
from cairn.server.web.entries import change_of
from cairn.server.web.fields import Field, vm_fields
from cairn.server.web.firstlogin import login, user_of, without_password
from cairn.server.web.pages.vmform import fitted
from cairn.server.web.predicted import Answers
from cairn.server.web.proposals import propose, read
from cairn.server.web.quotas import for_new_vm
from cairn.server.web.sizes import first_choice, first_disk, sizes
from cairn.server.web.view import Look, View

FIRST = ["ansible_host", "vm_from", "vm_image", "vm_flavour", "vm_vcpus", "vm_memory", "vm_disks", "vm_nics"]
MORE = [
    "vm_nodes",
    "vm_apart",
    "vm_start_after",
    "vm_priority",
    "vm_cdroms",
    "vm_firmware",
    "vm_vnc",
    "vm_user_data",
]
# The variables whose mistakes show at a field.
PLACES = {
    "size": ["vm_memory", "vm_vcpus", "vm_flavour"],
    "disk": ["vm_disks"],
    "address": ["ansible_host", "vm_nics"],
    "keys": ["vm_ssh_keys"],
    "vm_user": ["ansible_user"],
}
CD = "cd:"  # begins a system that is installed from a CD
DISK = Field("disk", "size", "Disk")
# What an interface only has in its own network.
LOCAL = (*UNIQUE, "name", "vlan", "vlans", "gateway", "dns", "mtu")
router = APIRouter()


def _fields(view: View, base: Inherited) -> dict[str, Field]:
    fields = fitted(view, vm_fields(view.parts.settings.collection), base.values.get("vm_images"))
    # The operating system chooses one.
    return fields | {"vm_firmware": replace(fields["vm_firmware"], default=base.values.get("vm_firmware"))}


def _more(view: View) -> list[str]:
    """Return the variables in the fold."""
    return MORE if view.whole else ["vm_firmware"]


def _copy(view: View, source: str) -> Copy | None:
    """Return what a new VM takes over if its disks are to come from `source`, such as web1@SNAPSHOT."""
    if not source:
        return None
    # First, so that nobody learns which snapshots other people's VMs have.
    match = FROM.fullmatch(source)
    view.vm(match["vm"] if match else "")
    declared, saved = view.parts.inventory.declared(), view.parts.cluster.saved
    return copy_of(source, declared, saved, view.clock, whole=view.whole)


def _groups(view: View, copy: Copy | None) -> list[str]:
    """Return the groups in which the user may create VMs; the usual one first."""
    groups = ["vms"] if view.whole else view.user.groups
    view.check(Role.CHANGE, *groups[:1])
    if copy and view.whole:
        return [copy.group]
    return sorted(groups, key=lambda group: not copy or group != copy.group)


@router.get("/new")
def ask(view: Look, again: str = "", source: str = "", system: str = "") -> Response:
    """Ask for the new VM. `again` is a proposal that was refused, `source` is as in vm_from, `system` is an image."""
    declared = view.parts.inventory.declared()
    before = change_of(view, again).edits[0] if again else Edit(host="")
    copy = _copy(view, source or before.settings.get("vm_from") or "")
    groups = _groups(view, copy)
    base = inherited(view.parts.inventory, groups[0])
    fields = _fields(view, base)
    values = {**base.values, **(copy.settings if copy else {}), **without_password(before.settings)}
    nic, disk = ((values.get(name) or [{}])[0] for name in ("vm_nics", "vm_disks"))
    networks = [(name, ", ".join(listed(options.get("cidr")))) for name, options in declared.networks.items()]
    network = nic.get("network") or ("" if copy else next(iter(declared.networks), ""))
    free = _free(view, disk)
    context = {
        "name": before.host or (free_name(copy.vm, declared.order) if copy else ""),
        "copy": copy,
        "groups": groups,
        "quotas": for_new_vm(view, groups),
        "fields": fields,
        "image": _system(view, fields, system) or disk.get("image") or values.get("vm_image") or "",
        "user": user_of(values | {"vm_user": None}),
        "sizes": sizes(values),
        "chosen": first_choice(values, fresh=not (copy or again)),
        "disk": (DISK, (again and disk.get("size")) or first_disk(disk.get("size"), free)),
        "pools": _pools(view, disk) if view.whole else {},
        "pool": disk.get("pool"),
        "further": {name: (values.get(name) or [])[1:] for name in ("vm_disks", "vm_nics")},
        "networks": networks if view.whole else [],
        "network": network,
        "address": (nic.get("address") or before.settings["ansible_host"])
        if before.settings.get("ansible_host")
        else "",
        "note": _address_note(base, values | {"vm_nics": [nic | {"network": network}] if network else []}),
        "free": free if view.whole else None,
        "more": [fields[name] for name in _more(view)],
        "values": ({"vm_vnc": True} if view.whole else {}) | flavours.sizes_of(values) | values,
    }
    return view.page("pages/new.html", **context)


def _pools(view: View, disk: dict[str, Any]) -> dict[str, int | None]:
    """Return the pools that a disk can choose, the usual one first, each with its free space."""
    names, state = pools_of(view.declared), view.state
    there = {one.name for one in state.storage.pools} | {one.name for one in state.other_pools}
    return {name: _free(view, {"pool": name}) for name in names if name in {*there, names[0], disk.get("pool")}}


def _free(view: View, disk: dict[str, Any]) -> int | None:
    """Return the free space in the pool of a disk; None if it is unknown. That is the most on any node, or pair."""
    name = disk.get("pool") or pools_of(view.parts.inventory.declared())[0]
    state = view.parts.cluster.state()
    free = [pool.available for pool in state.storage.pools if pool.name == name]
    free += [one.free for one in state.other_pools if one.name == name and one.free is not None]
    nodes = 2 if view.parts.inventory.declared().can(name).paired else 1
    return sorted(free)[-nodes] if len(free) >= nodes else None


def _system(view: View, fields: dict[str, Field], image: str) -> str:
    """Return the choice that stands for an image or a CD; empty if it is neither."""
    if image in fields["vm_image"].choices:
        return image
    return CD + image if view.whole and image in fields["vm_cdroms"].choices else ""


@router.post("/new")
def create(view: Look, given: Answers) -> Response:
    """Propose the new VM."""
    copy = _copy(view, given.get("source", ""))
    groups = _groups(view, copy)
    group = given.get("group") or groups[0]
    view.check(Role.CHANGE, group)
    if copy and "network" in given and not view.whole:
        raise Forbidden("A copy has the networks of its original; only users of the whole cluster may choose others.")
    base, notes = inherited(view.parts.inventory, group), {}

    def make() -> list[Edit]:
        wanted = _wanted(_fields(view, base), base, given, copy)
        wanted |= login({**base.values, **wanted}, given)
        if view.whole:
            wanted |= _address(base, {**base.values, **wanted}, given.get("address", "").strip())
            notes["note-network"] = _address_note(base, {**base.values, **wanted})
        name = given.get("name", "").strip()
        if why := objection(Edit(host=name, new=True, group=group), base.declared) if name else "The VM needs a name.":
            raise Refused(Problem(text=why, about=name, field="name"))
        settings = base.own(dict(sorted(wanted.items(), key=lambda pair: (*FIRST, pair[0]).index(pair[0]))))
        _check_secrets(settings, base)
        return [Edit(host=name, new=True, group=group, settings=settings)]

    known = ["name", "password", *PLACES, *_more(view)]
    return propose(view, given, make, known, word="Create", notes=notes, places=PLACES)


def _wanted(fields: dict[str, Field], base: Inherited, given: dict[str, str], copy: Copy | None) -> dict[str, Any]:
    """Return what the form asks for. Disks and interfaces keep what it doesn't show."""
    wanted = {"vm_from": copy.source} | copy.settings if copy else {}
    for name, value in read({name: field for name, field in fields.items() if name in given}, given).items():
        old = wanted.get(name, base.values.get(name))
        if old is None or not fields[name].shows(old, value):
            wanted[name] = fields[name].nothing if value is None else value
    wanted = {name: value for name, value in wanted.items() if value is not None}
    wanted |= _cds({**base.values, **wanted}, given)
    if size := sizes(base.values).get(given.get("size", "")):
        wanted |= size.settings
    elif "size" in given and base.values.get(flavours.ALL):
        wanted[flavours.CHOICE] = ""
    values = {name: base.declared.lean(name, value) for name, value in {**base.values, **wanted}.items()}
    if "disk" in given:
        wanted["vm_disks"] = _disks(values, read({"disk": DISK}, given)["disk"])
        if given.get("further_disks") == "none":
            wanted["vm_disks"] = wanted["vm_disks"][:1]
        if pool := given.get("pool"):
            wanted["vm_disks"] = _in_pool(wanted["vm_disks"], pool, pools_of(base.declared)[0])
    if "network" in given:
        wanted["vm_nics"] = _nics(values, given["network"])
    return wanted


def _cds(values: dict[str, Any], given: dict[str, str]) -> dict[str, Any]:
    """Return the settings for the CD to install from, which comes first, and for the drivers of Windows."""
    system = given.get("vm_image", "")
    first = [system.removeprefix(CD)] if system.startswith(CD) else []
    drivers = [given["drivers"]] if given.get("drivers") and values.get("vm_os") == "windows" else []
    others = [name for name in values.get("vm_cdroms") or [] if name not in (*first, *drivers)]
    cds = list(dict.fromkeys(filter(None, [*first, *others, *drivers])))
    return ({"vm_image": ""} if first else {}) | ({"vm_cdroms": cds} if first or drivers else {})


def _disks(values: dict[str, Any], size: str | None) -> list[dict[str, Any]]:
    """Return the disks of a VM whose first one has this size, and the chosen system."""
    first, *others = values.get("vm_disks") or [{}]
    first = {key: value for key, value in first.items() if key != "image" or value == values.get("vm_image")}
    if size and not DISK.shows(first.get("size"), size):
        first["size"] = size
    if not first.get("size") and not values.get("vm_image"):
        raise Refused(Problem(text="An empty disk needs a size.", field="disk"))
    return [first, *others] if first or others else []


def _in_pool(disks: list[dict[str, Any]], pool: str, usual: str) -> list[dict[str, Any]]:
    """Return the disks of a VM whose first one is in this pool."""
    first, *others = disks or [{}]
    if pool == (first.get("pool") or usual):
        return disks
    first = {key: value for key, value in first.items() if key != "pool"}
    return [first if pool == usual else first | {"pool": pool}, *others]


def _nics(values: dict[str, Any], network: str) -> list[dict[str, Any]]:
    """Return the interfaces of a VM whose first one is in this network."""
    first, *others = values.get("vm_nics") or [{}]
    if first.get("network") != network:
        first = {key: value for key, value in first.items() if key not in LOCAL} | {"network": network}
    return [first, *others] if network else []


def _address(base: Inherited, values: dict[str, Any], text: str) -> dict[str, Any]:
    """Return the settings with which a new VM has the address that somebody has typed, if any."""
    if not text:
        return {"ansible_host": None}
    nics = base.declared.lean("vm_nics", values.get("vm_nics") or [])
    if not nics:
        raise Refused(Problem(text="A VM without a network can't have an address.", field="address"))
    try:
        found: dict[str, Any] = {"ansible_host": str(ip.interface(text, "Address").ip)}
    except ResourceError as error:
        raise Refused(Problem(text=str(error), field="address")) from None
    if "/" in text or nics[0].get("address"):
        found["vm_nics"] = [nics[0] | {"address": text}, *nics[1:]]
    return found


def _address_note(base: Inherited, values: dict[str, Any]) -> str:
    """Return a sentence about the address of a new VM."""
    nic = (values.get("vm_nics") or [{}])[0]
    if not nic:
        return "Has no network."
    if not values.get("vm_image"):
        return "Its own system sets the address."
    address, pool = nic.get("address") or values.get("ansible_host"), base.declared.pool_of(nic)
    if address not in (None, "dhcp", "pool"):
        return f"Gets {address}."
    if pool and address != "dhcp":
        return f"Gets a free address from {', '.join(pool)}, and keeps it."
    return "Gets an address by DHCP."


def _check_secrets(settings: dict[str, Any], base: Inherited) -> None:
    """Refuse to write the word that stands for a secret of the group."""
    for name, value in settings.items():
        if {word for word in words_in(base.values.get(name)) if HIDDEN in word} & set(words_in(value)):
            text = f"{name} has a secret that the form doesn't show; leave it as it is, or replace the word {HIDDEN}."
            raise Refused(Problem(text=text, field=name))
