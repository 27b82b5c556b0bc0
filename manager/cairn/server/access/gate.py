"""Which addresses a tenant gets to. Each request and each part of a page passes here, and what isn't listed is closed.

What an open address shows must come through `scope`, and what it changes through `rights`.
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from typing import Annotated

from fastapi import Depends
from fastapi.requests import HTTPConnection

from cairn.errors import Forbidden
from cairn.models import User
from cairn.server.access.guard import PUBLIC, check_intent
from cairn.server.access.scope import check_vm

CLOSED = "Only users of the whole cluster may see this. You see your own VMs."
# What would outlast the trust or reach a third cluster, for those who come through another manager.
NOT_FOR_VISITORS = re.compile(r"\w+ (/api/v1)?/(clusters|grafana|logout|me|moves|tokens|trusts|users/me/.*)(/.*)?")
ONLY_DIRECTLY = "This can't be done through another manager. Log in to this cluster's own."

# The first value in these addresses names VMs or a group, which must be the tenant's. A part is called by its name.
OF_OWN_VMS = {
    "GET /api/v1/load/{name}",
    "GET /api/v1/settings/{host}",
    "GET /api/v1/vms/{vm}",
    "GET /api/v1/vms/{vm}/backups/{backup}/content",
    "GET /api/v1/vms/{vm}/backups/{backup}/files",
    "SOCKET /api/v1/vms/{vm}/screen",
    "SOCKET /api/v1/vms/{vm}/serial",
    "GET /groups/{group}/settings/{name}",
    "POST /groups/{group}/settings/{name}",
    "GET /vms/{name}",
    "GET /vms/{name}/backups/{backup}",
    "GET /vms/{name}/cables/{place}/plug",
    "POST /vms/{name}/cables/{place}/plug",
    "GET /vms/{name}/console",
    "GET /vms/{name}/console/{kind}",
    "GET /vms/{name}/disks/{disk}/attach",
    "POST /vms/{name}/disks/{disk}/attach",
    "GET /vms/{name}/items/{variable}/{place}",
    "POST /vms/{name}/items/{variable}/{place}",
    "GET /vms/{name}/items/{variable}/{place}/detach",
    "POST /vms/{name}/items/{variable}/{place}/detach",
    "GET /vms/{name}/power/{power}",
    "POST /vms/{name}/power/{power}",
    "GET /vms/{name}/remove",
    "POST /vms/{name}/remove",
    "GET /vms/{name}/rename",
    "POST /vms/{name}/rename",
    "GET /vms/{name}/saved",
    "GET /vms/{name}/settings",
    "GET /vms/{name}/settings/{names}",
    "POST /vms/{name}/settings/{names}",
    "GET /vms/{name}/tags",
    "POST /vms/{name}/tags",
    *(f"PART {name}" for name in ("connect", "disks", "load", "nics", "points", "screen", "settings", "tasks", "vm")),
}
# These have something for each user.
FOR_EVERYBODY = {
    # The VMs
    "GET /api/v1/disks",
    "GET /api/v1/events",
    "GET /api/v1/groups",
    "GET /api/v1/problems",
    "GET /api/v1/quotas",
    "GET /api/v1/settings",
    "GET /api/v1/state",
    "GET /api/v1/tags",
    "GET /api/v1/vms",
    "PUT /api/v1/vms/{vm}",
    "DELETE /api/v1/vms/{vm}",
    "POST /api/v1/wanted",
    "POST /api/v1/power",
    "GET /",
    "GET /new",
    "POST /new",
    "GET /quotas",
    "GET /search",
    "GET /selection",
    "GET /vms",
    *(f"PART {name}" for name in ("alarms", "clock", "quotas", "vms")),
    # Changes, runs and the history
    "GET /api/v1/changes",
    "POST /api/v1/changes",
    "GET /api/v1/changes/{change}",
    "DELETE /api/v1/changes/{change}",
    "POST /api/v1/changes/{change}/apply",
    "POST /api/v1/changes/{change}/revert",
    "GET /api/v1/incidents",
    "GET /api/v1/runs",
    "POST /api/v1/runs",
    "GET /api/v1/runs/{run}",
    "DELETE /api/v1/runs/{run}",
    "GET /api/v1/tasks",
    "GET /api/v1/verbs",
    "GET /changes/{identity}",
    "POST /changes/{identity}/apply",
    "POST /changes/{identity}/discard",
    "POST /changes/{identity}/revert",
    "GET /do",
    "GET /do/{name}",
    "POST /do/{name}",
    "GET /history",
    "GET /history/{identity}",
    "GET /runs/{identity}",
    "POST /runs/{identity}/stop",
    *(f"PART {name}" for name in ("buttons", "change", "events", "job", "jobs", "mistakes")),
    # All clusters. Each other one decides for itself.
    "GET /api/v1/clusters",
    "GET /api/v1/search",
    "GET /clusters",
    "GET /clusters/vms",
    *(f"{way} /clusters/{{cluster}}/{{path:path}}" for way in ("GET", "POST", "PUT", "PATCH", "DELETE", "SOCKET")),
    *(f"PART {name}" for name in ("clusters", "everywhere")),
    # The user's own account
    "GET /api/v1/tokens",
    "POST /api/v1/tokens",
    "DELETE /api/v1/tokens/{token}",
    "GET /api/v1/users/me",
    "POST /api/v1/users/me/factor",
    "POST /api/v1/users/me/factor/confirm",
    "POST /api/v1/users/me/factor/remove",
    "POST /api/v1/users/me/password",
    "POST /logout",
    "GET /me",
    "POST /me/factor",
    "POST /me/factor/confirm",
    "POST /me/factor/remove",
    "POST /me/password",
    "POST /me/tokens",
    "POST /me/tokens/{key}/end",
    # The handbook, and the two ways to the parts
    "GET /handbook/{name:path}",
    "GET /live",
    "GET /parts/{address:path}",
}


def admit(user: User, address: str, values: Iterable[object]) -> None:
    """Refuse a tenant an address, such as "GET /vms/{name}", with the values in it."""
    if user.via and NOT_FOR_VISITORS.fullmatch(address):
        raise Forbidden(ONLY_DIRECTLY)
    if user.vms is None or address in FOR_EVERYBODY:
        return
    if address not in OF_OWN_VMS:
        raise Forbidden(CLOSED)
    for vm in str(next(iter(values))).split(","):
        check_vm(user, vm)


def admit_request(connection: HTTPConnection, _other: Annotated[None, Depends(check_intent)]) -> None:
    """Refuse a request before its route sees it."""
    scope = connection.scope
    if not scope["path"].startswith(PUBLIC):
        address = f"{scope.get('method', 'SOCKET')} {scope['route'].path}"
        admit(connection.state.user, address, connection.path_params.values())
