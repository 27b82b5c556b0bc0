# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Makes the calls of several modules in one process, on behalf of a run or a task.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import time
from collections.abc import Mapping
from contextlib import nullcontext, suppress
from dataclasses import replace
from typing import Any

from ...base import calls
from ...base.resource import Object, ResourceError
from ...engines.store.interface import StoreSilent
from ...engines.store.opener import open_store
from . import stamps
from .claiming import TOUCHED, on_behalf_of, say_spared
from .claims import claim
from .conflicts import Operation

DEFINING = ("vm", "domain")


def wish_of(params: Object) -> stamps.Wish:
    """Return as of when the steps are wanted. A caller that doesn't know this node's clock tells their `age`."""
    as_of = time.time() - params["age"] if params["as_of"] is None else params["as_of"]
    return replace(stamps.Wish(), as_of=as_of, commit=params["commit"] or "")


def refuse_outdated(wish: stamps.Wish, vms: Mapping[str, Operation]) -> bool:
    """Stamp the VMs of a task, even if it finds nothing to do. Return whether newer wishes have all of them."""
    with open_store() as store:
        newer = stamps.stamp(store, wish, stamps.SETTINGS, vms) if store else {}
    say_spared(newer)
    if newer and newer.keys() != vms.keys():
        raise ResourceError(f"Nothing was changed, because {min(newer)} has changed meanwhile; apply this again.")
    return bool(newer)


def of_note(module: str, objects: Any) -> Any:
    """Leave out the VMs about which there is nothing to say: Ansible copies a result several times for each node."""
    return [vm for vm in objects if vm["changed"] or "restart_required" in vm] if module in DEFINING else objects


def make_calls(steps: list[Object], check_mode: bool) -> Object:
    """Return what the steps have done, up to the first that fails."""
    found: Object = {"changed": False, "diff": [], "objects": {}, "said": [], "warnings": []}
    for step, call in zip(steps, calls.prepare([step | {"check_mode": check_mode} for step in steps]), strict=True):
        result = call()
        found["warnings"] += result["warnings"]
        found["said"] += result.get("moved", [])
        if result.get("failed"):
            return found | {key: result[key] for key in ("failed", "msg", "problems") if key in result}
        found["changed"] |= result["changed"]
        if result["changed"] and "diff" in result:
            found["diff"].append({"module": step["module"]} | result["diff"])
        if step["returns"]:
            found["objects"][step["module"]] = of_note(step["module"], result[step["returns"]])
    return found


def perform(params: Object, check_mode: bool) -> Object:
    """Return the result of the module vm_steps. A task has its VMs from its first step to its last."""
    wish, only = wish_of(params), {vm: Operation(name) for vm, name in (params["only"] or {}).items()}
    with on_behalf_of(wish, only or None), nullcontext() if check_mode else claim(only, by=wish.by):
        result: Object = {"failed": True}
        try:
            outdated = bool(only) and not check_mode and refuse_outdated(wish, only)
            result = make_calls([] if outdated else params["steps"], check_mode)
        finally:
            # What a task has half changed must stay as it is: an older run would take that back.
            if result.get("failed") and params["untouched"] and not (check_mode or TOUCHED.get()):
                with suppress(StoreSilent), open_store(stamps.HURRY_SECONDS) as store:
                    if store:
                        stamps.withdraw(store, wish)
        return result
