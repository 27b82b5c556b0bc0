"""The list of VMs: useful with 3 and with 1,000."""

from __future__ import annotations

from typing import Any
from urllib.parse import urlencode

from fastapi import APIRouter
from fastapi.responses import Response

from cairn.models import Vm, VmState
from cairn.server.web.entries import under_way
from cairn.server.web.entry import Entry
from cairn.server.web.live import part
from cairn.server.web.view import Look, View
from cairn.words import matches, natural

PAGE = 50  # VMs on a page
OFF = {VmState.STOPPED, VmState.PAUSED}
WELL = {*OFF, VmState.RUNNING, VmState.STARTING, VmState.STOPPING, VmState.MIGRATING}
# What the list can be limited to: address -> title.
CHOICES = {"running": "Running", "off": "Off", "trouble": "In trouble", "waits": "Waits for a restart"}
UNFILTERED = {"address": "vms", "text": "", "state": "", "choices": CHOICES}
router = APIRouter()


def known(view: View) -> list[Vm]:
    """Return all VMs, also those that are declared but were never created."""
    there = {vm.name for vm in view.state.vms}
    new = [name for name in view.parts.inventory.declared().vms if name not in there and view.sees(name)]
    return sorted([*view.state.vms, *(Vm(name=name, state=VmState.UNKNOWN) for name in new)], key=order)


def order(vm: Vm) -> Any:
    """Sort by name, as people do."""
    return natural(vm.name)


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


@router.get("/vms")
def index(view: Look, text: str = "", state: str = "", node: str = "", page: str = "1") -> Response:
    """List the VMs."""
    query = {"text": text, "state": state, "node": node, "page": page if page != "1" else ""}
    address = "vms?" + urlencode({name: value for name, value in query.items() if value})
    return view.page("pages/vms.html", address=address.removesuffix("?"), **query, choices=CHOICES)


@part("vms")
def table(view: View, text: str = "", state: str = "", node: str = "", page: str = "1") -> dict[str, Any]:
    """Fill in one page of the list."""
    vms = known(view)
    found = [
        vm for vm in vms if chosen(vm, state) and node in ("", vm.node) and matches(text, vm.name, vm.address, vm.node)
    ]
    last = max(-(-len(found) // PAGE), 1)
    number = min(max(int(page) if page.isdecimal() else 1, 1), last)
    query = {name: value for name, value in {"text": text, "state": state, "node": node}.items() if value}
    busy = under_way(view)
    shown = found[(number - 1) * PAGE : number * PAGE]
    return {
        "rows": [(vm, *status(view, vm, busy)) for vm in shown],
        "first": (number - 1) * PAGE + 1,
        "found": len(found),
        "all": len(vms),
        "only": node if not (text or state) else "",
        "before": urlencode(query | {"page": number - 1}) if number > 1 else "",
        "after": urlencode(query | {"page": number + 1}) if number < last else "",
    }
