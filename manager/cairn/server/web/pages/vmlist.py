"""The list of VMs: useful with 3 and with 1,000."""

from __future__ import annotations

from typing import Annotated, Any
from urllib.parse import parse_qsl, urlencode

from ansible_collections.cairn.hci.plugins.plugin_utils.vm.labels import COMMON_GROUPS
from fastapi import APIRouter, Query
from fastapi.responses import RedirectResponse, Response
from pydantic import BaseModel

from cairn.errors import Missing, Refused
from cairn.models import Role, Vm, VmState
from cairn.server.inventory.files.groups import ROLES
from cairn.server.labels import labelled, selected
from cairn.server.web.entries import under_way
from cairn.server.web.entry import Entry
from cairn.server.web.live import part
from cairn.server.web.view import Look, View
from cairn.sorting import KEYS, OFF, WELL, ordered
from cairn.words import matches

PAGE = 50  # VMs on a page
# What the list can be limited to: address -> title.
CHOICES = {"running": "Running", "off": "Off", "trouble": "In trouble", "waits": "Waits for a restart"}
# The columns, and how a first click sorts them.
COLUMNS = {
    "name": "VM",
    "state": "State",
    "node": "Node",
    "-cpu": "CPU",
    "-memory": "Memory",
    "-disks": "Disks",
    "-network": "Network",
    "address": "Address",
}
# What can be done with a selection: a state of the power, or a verb.
POWER = {"running": "Start", "stopped": "Stop", "restarted": "Restart"}
VERBS = {"migrate": "Migrate", "snapshot": "Snapshot", "backup": "Back up"}
LABELS = {"tags": "Tags", "groups": "Groups"}
FILTERS = ("text", "state", "node", "tag", "group", "sort")
UNFILTERED = {"address": "vms", "choices": CHOICES, "columns": COLUMNS, **dict.fromkeys(FILTERS, "")}
router = APIRouter()


def known(view: View, only: set[str] | None = None) -> list[Vm]:
    """Return all VMs or `only` some, also those that are declared but were never created."""
    there = {vm.name: vm for vm in view.state.vms if only is None or vm.name in only}
    new = (view.declared.vms.keys() if only is None else view.declared.vms.keys() & only) - there.keys()
    vms = [*there.values(), *(Vm(name=name, state=VmState.UNKNOWN) for name in new)]
    return ordered(labelled(vm, view.declared) for vm in vms)


def is_found(vm: Vm, text: str) -> bool:
    """Whether a search finds a VM."""
    return matches(text, vm.name, vm.address, vm.node, *vm.groups, *vm.tags, vm.notes)


def chosen(vm: Vm, choice: str) -> bool:
    """Whether a VM is in a part of the list."""
    if choice == "waits":
        return bool(vm.waits)
    if choice == "trouble":
        return vm.state not in WELL
    return not choice or ((vm.state in OFF) == (choice == "off") and vm.state in WELL)


def status(view: View, vm: Vm, busy: dict[str, Entry]) -> tuple[str, str]:
    """Say in a few words what a VM does, and how urgent that is."""
    if vm.name in busy:
        entry = busy[vm.name]
        return f"{entry.what(vm.name)}, {entry.result}", "running"
    if vm.state == VmState.UNKNOWN:
        return ("does not answer", "warn") if vm.node else ("not created yet", "")
    if vm.state == VmState.STOPPED:
        return stopped(view, vm)
    if vm.waits:
        return f"{vm.state}, waits for a restart", "warn"
    if not vm.declared:
        return f"{vm.state}, not in the inventory", "warn"
    return str(vm.state), "bad" if vm.state == VmState.FAILED else ""


def stopped(view: View, vm: Vm) -> tuple[str, str]:
    """Say why a VM is off."""
    if vm.elsewhere:
        return f"runs in {vm.elsewhere}, copied here", ""
    wanted = view.parts.inventory.declared().vms.get(vm.name, {}).get("vm_power", "running")
    return ("off, on purpose", "") if wanted == "stopped" else ("off", "warn")


class Shown(BaseModel):
    """Which VMs the list has, and in which order."""

    text: str = ""
    state: str = ""
    node: str = ""
    tag: str = ""
    group: str = ""
    sort: str = ""
    page: str = "1"

    def query(self, **more: str) -> str:
        """Return it for an address; with another filter or order, from the first page."""
        return urlencode(self.model_copy(update={"page": "1"} | more).model_dump(exclude_defaults=True))

    def of(self, view: View) -> list[Vm]:
        """Return the VMs of all pages."""
        tags, groups = self.tag.split(), self.group.split()
        vms = known(view, selected(view.parts.inventory.declared(), tags, groups) if tags or groups else None)
        found = [vm for vm in vms if chosen(vm, self.state) and self.node in ("", vm.node)]
        return ordered((vm for vm in found if is_found(vm, self.text)), self.sort)


@router.get("/vms")
def index(view: Look, shown: Annotated[Shown, Query()]) -> Response:
    """List the VMs."""
    address = f"vms?{shown.query(page=shown.page)}".removesuffix("?")
    return view.page("pages/vms.html", **UNFILTERED | shown.model_dump() | {"address": address})


@router.get("/selection")
def selection(view: Look, do: str = "", vms: Annotated[list[str] | None, Query()] = None, every: str = "") -> Response:
    """Go on to the form that does something with the VMs that were ticked, or with `every` one that a query finds."""
    if do not in POWER | VERBS | LABELS:
        raise Missing("This can't be done with several VMs.")
    if every:
        vms = [vm.name for vm in Shown.model_validate(dict(parse_qsl(every))).of(view)]
    if not vms:
        raise Refused("No VM is selected; tick some in the list first.")
    named = ",".join(view.vm(name).name for name in vms)
    if do in LABELS:
        return RedirectResponse(f"/vms/{named}/{do}", 303)
    return RedirectResponse(f"/vms/{named}/power/{do}" if do in POWER else f"/do/{do}?{urlencode({'vms': named})}", 303)


def _headings(shown: Shown) -> list[tuple[str, str, str]]:
    """Return the title of each column, the query that sorts by it, and how the list is sorted by it now."""
    found = []
    for first, title in COLUMNS.items():
        key = first.removeprefix("-")
        now = {key: "ascending", f"-{key}": "descending"}.get(shown.sort or "name", "")
        then = {"ascending": f"-{key}", "descending": key}.get(now, first)
        found.append((title, shown.query(sort=then), now))
    return found


def _actions(view: View, vms: list[Vm]) -> dict[str, str]:
    """Return what the user may do with a selection."""
    if not any(view.may(Role.OPERATE, vm.name) for vm in vms):
        return {}
    offered = POWER | VERBS | (LABELS if any(view.may(Role.CHANGE, vm.name) for vm in vms) else {})
    return {do: title for do, title in offered.items() if view.whole or do not in ("migrate", "groups")}


def _empty_groups(view: View) -> list[str]:
    """Return the groups without VMs, for those who may remove them."""
    groups = view.declared.groups if view.whole and view.may(Role.CHANGE) else {}
    return [name for name, hosts in groups.items() if not hosts and name not in (*COMMON_GROUPS, *ROLES)]


@part("vms")
def table(view: View, **query: str) -> dict[str, Any]:
    """Fill in one page of the list."""
    shown, busy = Shown.model_validate(query), under_way(view)
    found = shown.of(view)
    last = max(-(-len(found) // PAGE), 1)
    number = min(max(int(shown.page) if shown.page.isdecimal() else 1, 1), last)
    rows = found[(number - 1) * PAGE : number * PAGE]
    return {
        "rows": [(vm, *status(view, vm, busy), KEYS["disks"](vm), KEYS["network"](vm)) for vm in rows],
        "headings": _headings(shown),
        "actions": _actions(view, rows),
        "first": (number - 1) * PAGE + 1,
        "found": len(found),
        "all": len(view.declared.vms) + sum(vm.name not in view.declared.vms for vm in view.state.vms),
        "every": shown.query(sort="") if len(found) > len(rows) else "",
        "empty_groups": _empty_groups(view),
        "only": shown.node if not (shown.text or shown.state or shown.tag or shown.group) else "",
        "before": f"/vms?{shown.query(page=str(number - 1))}" if number > 1 else "",
        "after": f"/vms?{shown.query(page=str(number + 1))}" if number < last else "",
    }
