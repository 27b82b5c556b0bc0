# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The tags of VMs. Only vCenter has them, and only in its REST API.

Private to the collection.
"""

from __future__ import annotations

import json
from base64 import b64encode
from collections.abc import Mapping, Sequence
from contextlib import closing, suppress
from http import HTTPStatus
from http.client import HTTPException
from typing import Any
from urllib.parse import quote

from ...base.command import excerpt
from ...base.resource import Object, ResourceError
from .api import PAGE, Vsphere

ROOT = "/rest/com/vmware/cis"
ATTACHED = "tagging/tag-association?~action=list-attached-tags-on-objects"
FAULTS = (OSError, HTTPException, ValueError, LookupError, TypeError, ResourceError)


def _ask(server: Vsphere, method: str, path: str, headers: Mapping[str, str], body: Object | None = None) -> Any:
    """Return the value in the answer to one request."""
    with closing(server.connection()) as connection:
        connection.request(
            method,
            f"{ROOT}/{path}",
            json.dumps(body) if body else None,
            {"Content-Type": "application/json", **headers},
        )
        answer = connection.getresponse()
        if answer.status != HTTPStatus.OK:
            raise ResourceError(f"HTTP {answer.status}")
        return json.loads(answer.read() or b"{}").get("value")


def _read(server: Vsphere, identities: Sequence[str]) -> dict[str, list[str]]:
    """Return the names of each VM's tags. That takes a request for each tag, but none for each VM."""
    login = b64encode(f"{server.login['user']}:{server.login['password']}".encode()).decode()
    session = {"vmware-api-session-id": _ask(server, "POST", "session", {"Authorization": f"Basic {login}"})}
    try:
        attached: dict[str, list[str]] = {}
        for start in range(0, len(identities), PAGE):
            vms = [{"type": "VirtualMachine", "id": one} for one in identities[start : start + PAGE]]
            found = _ask(server, "POST", ATTACHED, session, {"object_ids": vms}) or ()
            attached |= {one["object_id"]["id"]: one["tag_ids"] or [] for one in found}
        used = {tag for tags in attached.values() for tag in tags}
        names = {tag: _ask(server, "GET", f"tagging/tag/id:{quote(tag, safe=':')}", session)["name"] for tag in used}
        return {vm: sorted(names[tag] for tag in tags) for vm, tags in attached.items()}
    finally:
        # A session that can't be ended expires.
        with suppress(*FAULTS):
            _ask(server, "DELETE", "session", session)


def with_tags(server: Vsphere, machines: list[Object]) -> list[Object]:
    """Return machines with their tags. If these can't be read, a note says so, and the import goes on."""
    if not machines or server.content.about.apiType != "VirtualCenter":
        return machines
    try:
        tags = _read(server, [one["id"] for one in machines])
    except FAULTS as error:
        note = f"Its tags are not carried over, because {server.host} doesn't tell them ({excerpt(error)})."
        return [one | {"notes": [*one["notes"], note]} for one in machines]
    return [one | ({"tags": tags[one["id"]]} if tags.get(one["id"]) else {}) for one in machines]
