"""What a VM can be restored or cloned from: its snapshots and backups."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import date, timedelta
from typing import Any
from urllib.parse import urlencode

from fastapi import APIRouter
from fastapi.responses import Response

from cairn.models import Backup, Saved, Snapshot
from cairn.server.backups.files import may_browse
from cairn.server.web.live import part
from cairn.server.web.pages.drawer import drawer
from cairn.server.web.pages.vm import back_up
from cairn.server.web.view import Look, View
from cairn.words import Clock, count, percent, size

DAYS = 14  # that the row of bars shows
# What people made, or what keeps them from losing something. The others come and go by themselves.
NAMED = ("manual", "rollback")
router = APIRouter()


@dataclass(frozen=True)
class Day:
    """A column of the row."""

    date: date
    backups: Sequence[Backup]
    snapshots: Sequence[Snapshot]
    usual: float  # bytes that a backup adds

    @property
    def large(self) -> bool:
        """Whether its backups took much more than usual, as the first one does."""
        return sum(one.new for one in self.backups) > 4 * self.usual

    def title(self, clock: Clock) -> str:
        """Say when the backups were made, and what they took."""
        last, new = self.backups[-1], sum(one.new for one in self.backups)
        when = f"{clock.date(last.at)}, {clock.at(last.at):%H:%M}"
        what = "Backup" if len(self.backups) == 1 else f"{len(self.backups)} backups, the last one"
        return f"{what} of {when}: {size(new)} new"


def days(saved: Saved, clock: Clock) -> list[Day]:
    """Return the last two weeks."""
    today = clock.at(clock.now).date()
    sizes = sorted(one.new for one in saved.backups)
    usual = sizes[len(sizes) // 2] if sizes else 0
    found = []
    for place in range(DAYS - 1, -1, -1):
        day = today - timedelta(days=place)
        backups = [one for one in saved.backups if clock.at(one.at).date() == day]
        named = [one for one in saved.snapshots if clock.at(one.at).date() == day and one.kind in NAMED]
        found.append(Day(day, backups, named, usual))
    return found


def summary(saved: Saved, clock: Clock) -> str:
    """Say what the row doesn't show."""
    parts = [] if saved.backups else ["No backups yet." if saved.snapshots else "No backups and no snapshots yet."]
    parts += [f"A backup is being made, {percent(saved.running)} % done."] if saved.running is not None else []
    if saved.backups:
        last = saved.backups[-1]
        parts.append(f"A bar is a backup. The last one: {clock.moment(last.at)}, {size(last.new)} new.")
        first = clock.date(saved.backups[0].at)
        parts.append(f"There are {len(saved.backups)}, since {first}." if len(saved.backups) > 1 else "")
        parts.append(f"Last started as a test: {clock.moment(saved.tested)}." if saved.tested else "")
    others = [one for one in saved.snapshots if one.kind not in NAMED]
    parts.append(f"{count(len(others), 'snapshot was', 'snapshots were')} made by schedule." if others else "")
    return " ".join(part for part in parts if part)


@part("points", template="vm/points", minor=True)
def points(view: View, name: str) -> dict[str, Any]:
    """Draw the last two weeks: a bar for each day's backups, and above it the snapshots that people made."""
    vm, saved = view.vm(name), view.parts.cluster.saved(name)
    return {
        "name": name,
        "saved": saved,
        "days": days(saved, view.clock),
        "text": summary(saved, view.clock),
        "backup": back_up(view, vm),
    }


@router.get("/vms/{name}/saved")
def show(view: Look, name: str, day: str = "") -> Response:
    """List all snapshots and backups, or those of one day, with what can be done with each."""
    protected, saved = view.vm(name).protected, view.parts.cluster.saved(name)
    found: list[Snapshot | Backup] = [*saved.snapshots, *saved.backups]
    found.sort(key=lambda one: one.at, reverse=True)
    shown = [one for one in found if day in ("", str(view.clock.at(one.at).date()))]
    rows = [_row(view, name, one) for one in shown]
    return drawer(view, "saved", name, name=name, rows=rows, more=len(found) - len(rows), day=day, protected=protected)


def _row(view: View, name: str, one: Snapshot | Backup) -> dict[str, Any]:
    """Return what the list says about a snapshot or backup, and where its buttons lead."""
    if isinstance(one, Backup):
        source, title = f"backup:{name}@{one.id}", "Backup"
        ways = {"Restore": view.way("restore_over", name, one.id)}
        about = f"{size(one.new)} new"
        files = f"/vms/{name}/backups/{one.id}" if may_browse(view.parts, view.user, name, one.id) else ""
    else:
        files = ""
        source, title = f"{name}@{one.name}", one.name
        ways = {
            "Roll back": view.way("rollback", name, one.name),
            "Make an image": view.way("make_image", name, one.name) if view.whole else "",
            "Remove": view.way("remove_snapshot", name, one.name),
        }
        made = f"by {one.by}" if one.by else one.kind if one.kind not in NAMED else ""
        state = "with memory" if one.memory else "" if one.clean else "as after a power cut"
        about = ", ".join(part for part in (one.reason, made, state) if part)
    copy = f"/new?{urlencode({'source': source})}" if view.creates else ""
    return {"at": one.at, "title": title, "about": about, "copy_from": copy, "files": files, "ways": ways}
