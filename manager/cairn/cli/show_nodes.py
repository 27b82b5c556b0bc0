"""What people see of a node's hardware, updates and journal, and of what fills the storage."""

from __future__ import annotations

from rich.console import Group
from rich.table import Table
from rich.text import Text

from cairn import hardware, words
from cairn.cli.show import LISTS, VIEWS, moment, percent, table
from cairn.models import Hardware, Incident, Journal, Occupant, Shell, Updates


def machine(found: Hardware) -> Group:
    """Show a server with its disks and interfaces."""
    server = found.server
    model = "A container" if server.container else f"{server.vendor} {server.model}".strip()
    facts = model, server.serial and f"serial number {server.serial}", server.system, f"kernel {server.kernel}"
    drives = [
        (
            one.device or "absent",
            hardware.kind(one),
            one.model,
            one.serial,
            hardware.health(one.smart),
            percent(one.smart.wear),
            hardware.use(one),
        )
        for one in found.drives
    ]
    reasons = dict.fromkeys(
        f"{one.device or hardware.use(one)}: {one.smart.reason}" for one in found.drives if one.smart.reason
    )
    ports = [
        (one.name, hardware.role(one), hardware.link(one), one.mtu, " ".join(one.addresses)) for one in found.ports
    ]
    return Group(
        Text(", ".join(filter(None, facts)) + "\n"),
        table("Disk,Kind,Model,Serial number,SMART,>Wear,Use", drives),
        *map(Text, (*reasons, "")),
        table("Interface,Kind,Link,>MTU,Addresses", ports),
    )


def updates(found: Updates) -> Group:
    """Show what waits."""
    rows = [(one.name, one.installed, one.available, "security" if one.security else "") for one in found.packages]
    lines = [f"Needs a reboot: {reason}." for reason in found.reboot]
    lines += [f"Still use replaced files: {', '.join(found.services)}."] if found.services else []
    lines += [f"Package lists: {moment(found.checked) or 'never fetched'}."]
    return Group(table("Package,Installed,Available, ", rows) if rows else Text("No update waits."), *map(Text, lines))


def journal(found: Journal) -> Text:
    """Show lines as journalctl does, the oldest first."""
    lines = [f"{one.at.astimezone():%b %d %H:%M:%S} {one.program}: {one.text}" for one in reversed(found.lines)]
    ended = [] if found.complete else ["The search took too long, so older lines may be missing."]
    return Text("\n".join([*ended, *lines]) or "No line matches.")


def incidents(found: list[Incident]) -> Table:
    """Show what has happened."""
    return table("When,What", [(moment(one.at), one.title) for one in found])


def shells(found: list[Shell]) -> Table:
    """Show who had a shell."""
    rows = [(moment(one.opened), one.author, one.node, moment(one.closed), one.ending or "open") for one in found]
    return table("Opened,Who,Node,Closed,End", rows)


def occupants(found: list[Occupant]) -> Table:
    """Show what fills the pools."""
    kinds = {"vm": "VM", "image": "image", "left": "disks without a VM"}
    used = ["not measured" if one.used is None else words.size(one.used) for one in found]
    rows = [
        (
            one.name,
            "detached disk" if one.detached_from else kinds[one.kind],
            text,
            words.size(one.size),
            " ".join(one.pools),
        )
        for one, text in zip(found, used, strict=True)
    ]
    return table("Name,Kind,>Used,>Size,Pools", rows)


def register() -> None:
    """Let `show` know these."""
    VIEWS.update({Hardware: machine, Journal: journal, Updates: updates})
    LISTS.update({Incident: incidents, Occupant: occupants, Shell: shells})
