"""The last backup of each VM, and the form that says where backups go."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from datetime import datetime
from typing import Any

from ansible_collections.cairn.hci.plugins.module_utils.cluster.health.codes import BACKUPS
from ansible_collections.cairn.hci.plugins.module_utils.cluster.health.vms import is_temporary
from fastapi import APIRouter
from fastapi.responses import Response

from cairn.errors import Refused
from cairn.models import Problem, Saved
from cairn.server.inventory.setup import Keys
from cairn.server.web.fields import Field
from cairn.server.web.live import part
from cairn.server.web.setup_forms import SetupForm, setup_form
from cairn.server.web.view import Look, View
from cairn.words import natural, percent

MOST_ROWS = 100  # unless somebody wants all
LEVELS = ("bad", "warn", "", "quiet")  # the classes of results, the worst first
router = APIRouter()


class Pem(Field):
    """A key or certificate, whose lines are one text."""

    def read(self, text: str, unit: str = "") -> Any:
        """Return the text, with the line breaks that its programs expect."""
        return "".join(f"{line}\n" for line in super().read(text, unit) or ()) or None


class PasswordAgain(Field):
    """With a typo in the password, the copy that somebody keeps of it would open no backup."""

    def answer(self, given: Mapping[str, str]) -> Any:
        """Refuse two passwords that differ."""
        if given.get(self.name, "") != given.get("backup_password", ""):
            raise Refused(Problem(text="Type the same password in both fields.", field=self.name))


FIRST = (
    Field(
        "backup_repository",
        "text",
        "Repository",
        "Outside this cluster: nfs:host:/path, sftp:user@host:/path, rest:https://host:8000/path/ or "
        "s3:https://host/bucket/path. It is created if it doesn't exist.",
    ),
    Field(
        "backup_password",
        "secret",
        "Password",
        "Keep a copy outside this cluster, or the backups are lost with it. A repository keeps its first password.",
    ),
    PasswordAgain("again", "secret", "Password, again"),
    Field("backup_window", "text", "Backups start between", "Such as 22:00-06:00, in the nodes' local time."),
)
MORE = (
    Field("backup_environment", "yaml", "Login for S3 or REST", "Lines such as AWS_ACCESS_KEY_ID: its value."),
    Pem("backup_ssh_key", "lines", "Private key for SFTP", "By default, each node uses root's own key."),
    Pem("backup_certificate", "lines", "Authority of the server", "Its certificate, if Debian doesn't know it."),
    Field("backup_append_only", "bool", "Nodes can only add", "Then the server must remove old backups.", False),
    Field("backup_rate", "text", "A node reads per second", "Such as 100MiB; 0 means no limit."),
    Field("backup_check_days", "integer", "Nights for a full check", "All data is read back within so many."),
)


@dataclass(frozen=True)
class Row:
    """What has become of the last backup of a VM."""

    vm: str
    saved: Saved
    level: str
    result: str


def result(saved: Saved, schedule: str, now: datetime) -> tuple[str, str]:
    """Return the class and the words for the last attempt to back a VM up."""
    if saved.running is not None:
        return "", f"being made, {percent(saved.running)} %"
    if schedule == "never":
        return "quiet", "not backed up"
    if saved.failed:
        return "bad", "failed"
    if saved.due and saved.due < now:
        return "bad", "late"
    return ("", "done") if saved.backups else ("warn", "none yet")


@router.get("/backups")
def page(view: Look) -> Response:
    """Show the backups."""
    return view.page("pages/backups.html")


@part("backups", every=5)
def results(view: View, show: str = "") -> dict[str, Any]:
    """List the last backup of each VM, the worst first."""
    node, rows = next(iter(view.declared.nodes.values()), {}), []
    storage = view.declared.groups.get("storage_vms", [])
    others = {
        vm.name: {"vm_state": "present", "vm_backup": "daily"} for vm in view.state.vms if not is_temporary(vm.name)
    }
    for name, vm in {**others, **view.declared.vms}.items():
        if vm["vm_state"] != "absent" and name not in storage:
            saved, schedule = (
                view.parts.cluster.saved(name),
                vm["vm_backup"] if node.get("backup_repository") else "never",
            )
            rows.append(Row(name, saved, *result(saved, schedule, view.now)))
    rows.sort(key=lambda row: (LEVELS.index(row.level), natural(row.vm)))
    return {
        "node": node,
        "rows": rows,
        "most": None if show else MOST_ROWS,
        "problems": [one for one in view.state.problems if one.page.startswith(BACKUPS)],
    }


@setup_form(router, "/backups/repository")
def repository(_view: View) -> SetupForm:
    """Ask where backups go, and with which password."""
    return SetupForm("Where backups go", (), FIRST, MORE, {"again": ()})


@setup_form(router, "/backups/off")
def off(_view: View) -> SetupForm:
    """Stop all backups."""
    remark = (
        "The backups that there are stay in the repository, but the cluster forgets it and its password. "
        "Keep both, or you can't restore them."
    )
    gone: dict[Keys, None] = dict.fromkeys([("backup_repository",), ("backup_password",)])
    return SetupForm("Turn backups off", (), fixed=gone, word="Turn off", remarks=[remark])
