"""The page of one VM."""

from __future__ import annotations

import re
from functools import partial
from typing import Any

from ansible_collections.cairn.hci.plugins.module_utils.base.units import format_size, parse_size
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.address_space import default_maximum
from ansible_collections.cairn.hci.plugins.plugin_utils.vm.positions import disk_names
from fastapi import APIRouter
from fastapi.responses import Response

from cairn.errors import Missing, Refused
from cairn.models import ChangeState, Role, Vm, VmState
from cairn.server.access import check_console
from cairn.server.changes.disks import detached
from cairn.server.inventory.declared import first_cd
from cairn.server.inventory.origin import own_interfaces
from cairn.server.references import why_no_snapshot
from cairn.server.web import charts, entries, troubles
from cairn.server.web.fields import vm_fields
from cairn.server.web.items import Item, items_of
from cairn.server.web.live import part
from cairn.server.web.pages.vmlist import status
from cairn.server.web.view import Look, View
from cairn.words import names, number

HOURS = {"3": "3 hours", "24": "1 day", "720": "1 month"}
# What stands on the page itself; the rest is one click away.
SETTINGS = {
    "Flavour": ["vm_flavour"],
    "CPUs": ["vm_vcpus"],
    "Memory": ["vm_memory"],
    "Priority": ["vm_priority"],
    "Starts after": ["vm_start_after"],
    "Nodes": ["vm_nodes", "vm_prefer", "vm_node"],
    "CDs": ["vm_cdroms"],
    "Backups": ["vm_backup", "vm_backup_keep", "vm_backup_test"],
    "Snapshots": ["vm_snapshots"],
    "Protected": ["vm_protected"],
}
OFF = (VmState.STOPPED, VmState.FAILED, VmState.UNKNOWN)
router = APIRouter()


@router.get("/vms/{name}")
def page(view: Look, name: str, hours: str = "3") -> Response:
    """Show a VM."""
    try:
        context = about(view, name, hours)
    except Missing:
        if fate := _fate(view, name):
            raise Missing(f"There is no VM {name}. {fate}") from None
        raise
    return view.page("pages/vm.html", **context)


def _fate(view: View, name: str) -> str:
    """Say who has removed or renamed a VM lately, as far as the user may know."""
    for entry in view.history:
        for edit in entry.change.edits if entry.change and entry.state == ChangeState.APPLIED else ():
            if edit.host == name and edit.new_name:
                return f"{entry.author} has renamed it to {edit.new_name}."
            if edit.host == name and edit.remove:
                return f'{entry.author} has removed it. To undo that, revert "{entry.title}" under Tasks.'
    return ""


def about(view: View, name: str, hours: str = "3") -> dict[str, Any]:
    """Return what the page needs, also below a drawer."""
    return {"vm": view.vm(name), "hours": hours if hours in HOURS else "3"}


def why_not(view: View, vm: Vm, power: str) -> str:
    """Return why a button for a VM's power can't be pressed now; empty if it can."""
    declared = view.parts.inventory.declared().vms
    if vm.elsewhere:
        return f"It belongs to {vm.elsewhere}"
    if power == "running":
        return "" if vm.state in (VmState.STOPPED, VmState.PAUSED, VmState.FAILED) else "It runs already"
    if power == "from_cd":
        return "" if first_cd(declared.get(vm.name, {})) else "It has no CD in its first drive"
    if vm.state == VmState.UNKNOWN and vm.node:
        return "" if power == "powered_off" else "It does not answer"
    if vm.state in OFF:
        return "It is off already" if power in ("stopped", "powered_off") else "It is off"
    return "It is paused already" if (power, vm.state) == ("paused", VmState.PAUSED) else ""


@part("vm")
def lead(view: View, name: str) -> dict[str, Any]:
    """Say what a VM does, with the buttons for what can be done now."""
    if new := _renamed(view, name):
        return {"name": name, "renamed": new}
    vm, declared = view.vm(name), view.parts.inventory.declared().vms.get(name, {})
    busy = entries.under_way(view).get(name)
    trouble = next((one for one in troubles.of(view.state) if one.vm == name), None)
    stale = "It has no second copy that is current" if trouble and not trouble.is_current else ""
    return {
        "vm": vm,
        "status": status(view, vm, {}),
        "busy": busy,
        "halfway": entries.halfway(view, name),
        "image": declared.get("vm_image") or "",
        # Why a button can't be pressed now.
        "why_not": partial(why_not, view, vm),
        "move": "It is off" if vm.state in OFF else stale if vm.available else "It belongs to this node",
        "trouble": trouble,
        "known": bool(vm.node or vm.disks),
        "snapshot": view.way("snapshot", name) if vm.disks else "",
        "no_snapshot": why_no_snapshot(view.parts, vm),
        "backup": back_up(view, vm),
        "export": view.way("export", name) if vm.disks and view.whole else "",
        "editable": bool(declared) and view.may(Role.CHANGE, name),
    }


def _renamed(view: View, name: str) -> str:
    """Return the name that a VM has now, if nothing has its old one any more."""
    if name in view.declared.vms or any(vm.name == name for vm in view.state.vms):
        return ""
    edits = (edit for record in view.parts.inventory.history.list(name) if record.merged for edit in record.edits)
    new = next((edit.new_name for edit in edits if edit.host == name), "")
    return new if new in view.declared.vms else ""


def _has_repository(view: View) -> bool:
    return any(node.get("backup_repository") for node in view.parts.inventory.declared().nodes.values())


def back_up(view: View, vm: Vm) -> str:
    """Return the address of the form that backs a VM up; empty if that is not possible, or not for this user."""
    return view.way("backup", vm.name) if vm.declared and vm.disks and (_has_repository(view) or vm.backup) else ""


@part("load", every=15, minor=True)
def load(view: View, name: str, hours: str = "3") -> dict[str, Any]:
    """Draw how busy a VM was."""
    return {"page": f"/vms/{name}", "part": f"load/{name}"} | drawn(view, name, hours, view.vm(name).memory)


def drawn(view: View, name: str, hours: str, memory: int) -> dict[str, Any]:
    """Draw the load of a node or VM, with what happened to it."""
    hours = hours if hours in HOURS else "3"
    history = view.parts.cluster.load(name, int(hours))
    context: dict[str, Any] = {"hours": hours, "ranges": HOURS, "charts": []}
    if not history or not any(history.values.values()):
        return context
    done = [entry for entry in view.history if name in entry.about]
    happened = [(one.run.ended, one.what(name)) for one in done if one.run and one.run.ended and not one.run.check]
    happened += [(one.at, one.what(name)) for one in done if not one.run and not one.change]
    marks = charts.moments(history, happened, view.clock)
    context["diagnosis"] = charts.diagnosis(history, memory)
    return context | {"charts": charts.charts(history, memory), "moments": marks, "begin": history.start}


@part("disks", minor=True)
def disks(view: View, name: str) -> dict[str, Any]:
    """List a VM's disks with what the inventory says about them."""
    declared = items_of(view.parts.inventory.declared(), name, "vm_disks")
    there = view.vm(name).disks
    wanted = list(zip(disk_names(declared), declared, strict=True))
    loose = {disk: pool for disk, pool in detached_disks(view, name).items() if all(disk != one.name for one in there)}
    return _paired(view, name, [(disk.name, disk) for disk in there], wanted) | {"detached": loose}


def detached_disks(view: View, name: str) -> dict[str, str]:
    """Return the disks that a VM no longer has, and whose data is still there, each with its pool."""
    declared = view.parts.inventory.declared()
    return detached(declared, name, view.parts.cluster.stored() or ()) if name in declared.vms else {}


@part("nics", minor=True)
def nics(view: View, name: str) -> dict[str, Any]:
    """List a VM's network interfaces."""
    declared = items_of(view.parts.inventory.declared(), name, "vm_nics")
    there = view.vm(name).nics
    own = own_interfaces(view.parts.inventory.declared(), name) if view.may(Role.CHANGE, name) else []
    return _paired(
        view, name, [(nic.network, nic) for nic in there], [(nic.get("network", ""), nic) for nic in declared]
    ) | {"unplugged": [place for place, nic in enumerate(own) if nic.get("link") is False]}


def spaced(text: Any) -> str:
    """Write a size of the inventory as in a sentence: 16 GiB."""
    return re.sub(r"(?<=\d)\s*(?=[A-Za-z])", " ", str(text))


def _most(values: dict[str, Any]) -> str:
    """Return how much memory a VM can have without a restart; as a rule four times as much as now."""
    if values["vm_memory_max"]:
        return spaced(values["vm_memory_max"])
    memory = parse_size(values["vm_memory"])
    if default_maximum(memory) != 4 * memory:
        return spaced(format_size(default_maximum(memory)))
    return re.sub(r"[\d.]+", lambda found: number(4 * float(found[0])), spaced(values["vm_memory"]))


def _counts(numbers: Any) -> str:
    """Write how many backups or snapshots of each kind are kept: 7 daily and 4 weekly."""
    kinds = numbers.items() if isinstance(numbers, dict) else ()
    return names([f"{amount} {kind}" for kind, amount in kinds if amount], 5) or "none"


def _paired(view: View, name: str, there: list[tuple[str, Any]], declared: list[tuple[str, Item]]) -> dict[str, Any]:
    """Pair what a VM has with the declared item of the same key, and its place; None if there is none."""
    left, rows = dict(enumerate(declared)), []
    for key, item in there:
        place = next((place for place, (other, _item) in left.items() if other == key), None)
        rows.append((item, {} if place is None else left.pop(place)[1], place))
    editable = name in view.parts.inventory.declared().vms and view.may(Role.CHANGE, name)
    return {"items": rows, "name": name, "editable": editable}


@part("screen", every=5, minor=True)
def screen(view: View, name: str) -> dict[str, Any]:
    """Show the last lines of the serial console."""
    view.vm(name)
    try:
        check_console(view.parts, view.user, name)
        return {"text": view.parts.cluster.tail(name)}
    except Refused as error:
        return {"text": str(error)}


@part("places", minor=True)
def places(view: View, name: str) -> dict[str, Any]:
    """Say on which nodes a VM may run, and why not on the others."""
    created = any(vm.name == name for vm in view.state.vms)
    return {"vm": view.vm(name), "places": view.parts.cluster.places(name) if created else []}


@part("settings", minor=True)
def settings(view: View, name: str) -> dict[str, Any]:
    """Show the most important settings."""
    declared = view.declared
    if name not in declared.vms:
        return {"name": view.vm(name).name, "settings": []}
    values, fields = declared.vms[name], vm_fields(view.parts.settings.collection)
    get = {key: values.get(key, field.default) for key, field in fields.items()}
    lower = [vm for vm, other in declared.vms.items() if other.get("vm_priority", 0) < get["vm_priority"]]
    nodes = f"Only {get['vm_node']}" if get["vm_node"] else names(get["vm_pair"] or get["vm_nodes"]) or "All"
    prefer = f", {names(get['vm_prefer'])} preferred" if get["vm_prefer"] else ""
    has_pair = view.parts.inventory.declared().has_pair(name) and not (get["vm_node"] or get["vm_pair"])
    texts = {
        "Flavour": (get["vm_flavour"] or "none", ""),
        "CPUs": (get["vm_vcpus"], f"up to {get['vm_vcpus_max'] or max(4, 2 * get['vm_vcpus'])} without a restart"),
        "Memory": (spaced(get["vm_memory"]), f"up to {_most(get)} without a restart"),
        "Priority": (get["vm_priority"], f"kept running before {names(lower)}" if lower else ""),
        "Starts after": (names(get["vm_start_after"]) or "nothing", ""),
        "Nodes": (nodes + prefer, "but it runs only on the two that have its copies" if has_pair else ""),
        "CDs": (names([one for one in get["vm_cdroms"] if one]) or "none", ""),
        "Backups": (get["vm_backup"], "" if get["vm_backup"] == "never" else f"keeps {_counts(get['vm_backup_keep'])}"),
        "Snapshots": (_counts(get["vm_snapshots"]) + " by schedule", ""),
        "Protected": ("yes", "against removal, rollback and restore") if get["vm_protected"] else ("no", ""),
    }
    if not _has_repository(view):
        texts["Backups"] = ("none", "the cluster has no repository for them")
    offered = dict.fromkeys(("CDs", "Backups", "Snapshots"), view.whole) | {"Flavour": bool(values.get("vm_flavours"))}
    offered["Snapshots"] &= not why_no_snapshot(view.parts, view.vm(name))
    shown = [pair for pair in SETTINGS.items() if offered.get(pair[0], True)]
    places = [(each.file, each.line) for each in declared.settings(name) if each.file and not each.group]
    return {
        "name": name,
        "vm": view.vm(name),
        "settings": [(title, *texts[title], ",".join(variables)) for title, variables in shown],
        "place": min(places, default=None),
        "last": next(iter(view.parts.inventory.log(name, limit=1)), None),
    }
