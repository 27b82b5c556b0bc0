"""The way to all that an administrator sets up."""

from __future__ import annotations

from dataclasses import dataclass

from fastapi import APIRouter
from fastapi.responses import Response

from cairn.models import Role
from cairn.server.web.view import Look, View


@dataclass(frozen=True)
class Subject:
    """A page. The search finds it by the words of its sentence."""

    title: str
    path: str
    text: str
    needs_vms: bool = True
    role: Role = Role.LOOK


SUBJECTS = (
    Subject("Backups", "/backups", "Last night's results, the schedule, and the repository on NFS, SFTP, S3 or REST."),
    Subject("Alerts", "/alerts", "Receivers of notifications: e-mail, Slack, Discord, Teams, ntfy, webhooks.", False),
    Subject("Pools", "/pools", "Storage for disks: Ceph, NFS on a NAS, iSCSI on a SAN, local or mirrored.", False),
    Subject("Quotas", "/quotas", "Limits for the VMs, CPUs, memory and disks of a tenant or group."),
    Subject("Images and CDs", "/images", "What new VMs are made from: cloud images, ISO files and uploads."),
    Subject("Networks", "/networks", "Bridges, VLANs, isolated networks, routers, and security groups as firewalls."),
    Subject("Users", "/users", "Who may log in, with which role; tenants and passwords.", False, Role.CHANGE),
    Subject("Audit log", "/audit", "Logins, refusals, changes, tasks, consoles and shells.", False, Role.CHANGE),
)
router = APIRouter()


def subjects(view: View) -> list[Subject]:
    """Return those that the user may open."""
    if not view.whole:
        return [one for one in SUBJECTS if (one.title, one.path) in view.places]
    return [one for one in SUBJECTS if view.may(one.role) and (view.runs_vms or not one.needs_vms)]


@router.get("/setup")
def page(view: Look) -> Response:
    """List what can be set up."""
    return view.page("pages/setup.html", subjects=subjects(view))
