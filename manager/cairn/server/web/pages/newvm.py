"""The form for a new VM: five fields, and the rest in a fold."""

from __future__ import annotations

from typing import Any

from ansible_collections.cairn.hci.plugins.plugin_utils.networks import listed
from fastapi import APIRouter
from fastapi.responses import Response

from cairn.errors import Refused
from cairn.models import Edit, Problem, Role
from cairn.server.access.rights import FROM
from cairn.server.web.copies import Copy, copy_of, free_name
from cairn.server.web.entries import change_of
from cairn.server.web.fields import Field, vm_fields
from cairn.server.web.pages.vmform import fitted
from cairn.server.web.proposals import Answers, propose, read
from cairn.server.web.suggestions import group_of, inherited, next_address
from cairn.server.web.view import Look, View

# CPUs and GiB of memory.
SIZES = {"1": 2, "2": 4, "4": 16}
FIRST = ["ansible_host", "vm_from", "vm_vcpus", "vm_memory", "vm_disks", "vm_nics"]
MORE = [
    "vm_nodes",
    "vm_apart",
    "vm_start_after",
    "vm_priority",
    "vm_user",
    "vm_firmware",
    "vm_vnc",
    "vm_user_data",
]
router = APIRouter()


def _fields(view: View) -> dict[str, Field]:
    return fitted(view, vm_fields(view.parts.settings.collection))


def _copy(view: View, source: str) -> Copy | None:
    """Return what a new VM takes over if its disks are to come from `source`, such as web1@SNAPSHOT."""
    if not source:
        return None
    # First, so that nobody learns which snapshots other people's VMs have.
    match = FROM.fullmatch(source)
    view.vm(match["vm"] if match else "")
    declared, saved = view.parts.inventory.declared(), view.parts.cluster.saved
    return copy_of(source, declared, saved, view.clock, whole=view.whole)


@router.get("/new")
def ask(view: Look, again: str = "", source: str = "") -> Response:
    """Ask what the new VM should be like. `again` is a proposal that was refused; `source` is as in vm_from."""
    groups = _groups(view)
    declared, fields = view.parts.inventory.declared(), _fields(view)
    given = inherited(declared)
    networks = [(name, ", ".join(listed(options.get("cidr")))) for name, options in declared.networks.items()]
    first = (given.get("vm_nics") or [{}])[0].get("network") or next(iter(declared.networks), "")
    before = change_of(view, again).edits[0] if again else Edit(host="")
    copy = _copy(view, source or before.settings.get("vm_from") or "")
    if copy:
        given |= copy.settings
        before = before if again else Edit(host=free_name(copy.vm, declared.order))
        first = (given.get("vm_nics") or [{}])[0].get("network") or first
    given |= before.settings
    context = {
        "name": before.host,
        "copy": copy,
        "groups": groups,
        "images": list(declared.images),
        "shared": group_of(declared, declared.vms, "vm_images") if view.whole else "",
        "image": given.get("vm_image"),
        "sizes": SIZES,
        "networks": networks if view.whole else [],
        "network": first,
        "address": next_address(declared, first),
        "free": max((pool.available for pool in view.state.storage.pools), default=0),
        "more": [fields[name] for name in MORE] if view.whole else [fields["vm_user"], fields["vm_firmware"]],
        "values": ({"vm_vnc": True} if view.whole else {}) | given,
    }
    return view.page("pages/new.html", **context)


def _groups(view: View) -> list[str]:
    """Return the groups in which the user may create VMs."""
    groups = ["vms"] if view.whole else view.user.groups
    view.check(Role.CHANGE, *groups[:1])
    return groups


@router.post("/new")
def create(view: Look, given: Answers) -> Response:
    """Propose the new VM."""
    groups = _groups(view)
    copy = _copy(view, given.get("source", ""))
    group = given.get("group") or (copy.group if copy and (view.whole or copy.group in groups) else groups[0])

    def make() -> list[Edit]:
        name = given.get("name", "").strip()
        if not name:
            raise Refused(Problem(text="The VM needs a name.", field="name"))
        return [Edit(host=name, new=True, group=group, settings=_settings(view, given, copy))]

    notes = {}
    if view.whole:
        address = next_address(view.parts.inventory.declared(), given.get("network", ""))
        notes["note-network"] = f"Gets {address}, the next free address." if address else "Gets an address by DHCP."
    return propose(view, make, ["name"], word="Create", notes=notes)


def _settings(view: View, given: dict[str, str], copy: Copy | None) -> dict[str, Any]:
    """Return the settings that differ from what the VM gets from its groups."""
    declared = view.parts.inventory.declared()
    fields = {name: field for name, field in _fields(view).items() if name in given}
    wanted = ({"vm_from": copy.source} | copy.settings if copy else {}) | read(fields, given)
    if given.get("size") in SIZES:
        wanted |= {"vm_vcpus": int(given["size"]), "vm_memory": f"{SIZES[given['size']]}GiB"}
    if given.get("disk"):
        wanted["vm_disks"] = [{"size": f"{given['disk']}{given.get('disk.unit', 'GiB')}"}]
    network = given.get("network", "")
    if network and view.whole:
        wanted["vm_nics"] = [{"network": network}, *(wanted.get("vm_nics") or [])[1:]]
        wanted["ansible_host"] = next_address(declared, network) or None
    wanted = {name: wanted[name] for name in sorted(wanted, key=lambda name: FIRST.index(name) if name in FIRST else 9)}
    old = {name: field.default for name, field in _fields(view).items()} | inherited(declared)
    return {name: value for name, value in wanted.items() if value is not None and not same(value, old.get(name))}


def same(new: Any, old: Any) -> bool:
    """Whether a value is the inherited one; an item of a list may leave out what has its default."""
    if isinstance(new, list) and isinstance(old, list):
        return len(new) == len(old) and all(same(one, other) for one, other in zip(new, old, strict=True))
    if isinstance(new, dict) and isinstance(old, dict):
        return all(old.get(name) == value for name, value in new.items())
    return bool(new == old)
