# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Hands a wanted state to the manager, which compares it, and waits for the change.

Private to the collection.
"""

from __future__ import annotations

import time

from ..base.resource import Object, ResourceError, given
from ..engines.manager import AWAY, CONFLICT, Manager

# The manager waits for a prediction, and maybe for a second one.
ANSWER_TIMEOUT_SECONDS = 120
FIRST_LOOK_SECONDS = 0.1
LONGEST_LOOK_SECONDS = 2
UNDER_WAY = ("checking", "applying")
APPLIED = ("applied", "waits for a restart")


def wanted_of(params: Object) -> Object:
    """Return the request for a task. Its own options are the defaults of those in its lists."""
    shared = given(**{name: params[name] for name in ("state", "groups", "delete_disks")})
    single = [{"name": params["name"]}] if params["name"] is not None else []
    vms = [
        shared | given(**vm) | {"settings": (params["settings"] or {}) | (vm.get("settings") or {})}
        for vm in (*single, *(params["vms"] or ()))
    ]
    if params["tags"] is not None:
        if params["state"] != "absent" or not params["tags"]:
            raise ResourceError("tags selects VMs to remove: give at least one, and state=absent. vm_tags sets tags.")
        vms.append({"tags": params["tags"], "state": "absent", "delete_disks": params["delete_disks"]})
    return {"vms": vms, "networks": [{"state": params["state"]} | given(**one) for one in params["networks"] or ()]}


def diff_of(objects: list[Object]) -> Object:
    """Return Ansible's diff: only what changes, by object."""
    found: Object = {"before": {}, "after": {}}
    for one in (one for one in objects if one["fate"] in ("created", "changed", "removed")):
        for side, lacking in (("before", "created"), ("after", "removed")):
            state = {} if one["fate"] == "changed" else {"state": "absent" if one["fate"] == lacking else "present"}
            found[side][f"{one['kind']} {one['name']}"] = state | one[side]
    return found


def ended(manager: Manager, change: Object, states: tuple[str, ...], deadline: float) -> Object:
    """Return a change when it has left some states. The manager may be away meanwhile: its own VM can move."""
    pause = FIRST_LOOK_SECONDS
    while change["state"] in states:
        if time.monotonic() > deadline:
            raise ResourceError(f"{change['title']}: the manager is still at it; run this again, or raise timeout.")
        time.sleep(pause)
        pause = min(pause * 1.05, LONGEST_LOOK_SECONDS)
        try:
            change = manager.ask("GET", f"changes/{change['id']}")
        except ResourceError as error:
            if error.code != AWAY:
                raise
    return change


def forget(manager: Manager, change: Object) -> None:
    """Discard a change that was only proposed. One that the inventory has stays."""
    try:
        manager.ask("DELETE", f"changes/{change['id']}")
    except ResourceError as error:
        if error.code != CONFLICT:
            raise


def establish(params: Object, check_mode: bool) -> Object:
    """The work of the module."""
    manager, deadline = Manager(params["url"], params["token"], params["ca"]), time.monotonic() + params["timeout"]
    path = "wanted?check=true" if check_mode else "wanted"
    outcome = manager.ask("POST", path, wanted_of(params), ANSWER_TIMEOUT_SECONDS)
    changes = [ended(manager, one, ("checking",) if check_mode else UNDER_WAY, deadline) for one in outcome["changes"]]
    for change in changes if check_mode else ():
        forget(manager, change)
    effects = [effect for change in changes for effect in change["effects"]]
    protected = [one["name"] for one in outcome["objects"] if one["fate"] == "protected"]
    result = {
        "changed": outcome["changed"],
        "diff": diff_of(outcome["objects"]),
        "objects": outcome["objects"],
        "protected": protected,
        "changes": [change["id"] for change in changes],
        "effects": [effect["text"] for effect in effects],
        "warnings": [
            *(f"{vm} stays, because it has vm_protected." for vm in protected),
            *(effect["text"] for effect in effects if effect["warning"]),
        ],
    }
    bad = [one for one in changes if (one["state"] == "refused" if check_mode else one["state"] not in APPLIED)]
    if not bad:
        return result
    lines = [
        line for one in bad for line in (f"{one['title']}: {one['state']}.", *(x["text"] for x in one["problems"]))
    ]
    changed = not check_mode and any(one["state"] in (*APPLIED, "failed") for one in changes)
    return result | {"failed": True, "changed": changed, "msg": "\n".join(lines)}
