# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The live migrations that are under way, and what the nodes report about them.

A report is a private attribute of its node. So it reaches all nodes, but is not in the CIB and starts no transition.

Private to the collection.
"""

from __future__ import annotations

import json
import time
from collections.abc import Callable, Collection
from xml.etree import ElementTree as ET

from ...base.resource import Object, ResourceError
from . import cib_migrations, cli, moves, progress
from .scope import Scope

ATTRIBUTE = "cairn-migrations"
LOOK_SECONDS = 1.0
# Seconds after which the report of a node with work to do is out of date.
FRESH = 30.0
# The exit codes of cibadmin and of attrd_updater for something that doesn't exist.
NO_SUCH, NO_ATTRIBUTE = 105, 78


def publish(report: Object) -> None:
    """Report the VMs that are `moving` from this node, `postponed` or `resting` after a failure, and its `failures`."""
    text = json.dumps({"time": time.time(), **report}, separators=(",", ":"))
    cli.ask_pacemaker("attrd_updater", "--name", ATTRIBUTE, "--private", "--update", text)


def reports() -> dict[str, Object]:
    """Return the report of each node that has made one."""
    query = ("attrd_updater", "--name", ATTRIBUTE, "--query", "--all", "--output-as=xml")
    found = ET.fromstring(cli.ask_pacemaker(*query, expected=(0, NO_SUCH, NO_ATTRIBUTE))).iter("attribute")
    return {one.get("host", ""): json.loads(one.get("value", "")) for one in found if one.get("value")}


def describe(cib: ET.Element, shown: ET.Element, reported: dict[str, Object]) -> Object:
    """Return the `migrations` that wait or copy, their latest `failures`, and who is `resting` or `draining`."""
    vms, held = moves.vms(cli.resources(shown)), cli.held_vms(shown)
    online = {name for name, node in cli.nodes(shown).items() if node.get("online")}
    reported = {node: report for node, report in reported.items() if node in online}
    fresh = {node for node, report in reported.items() if time.time() - report["time"] < FRESH}
    failures = {vm: one for report in reported.values() for vm, one in report["failures"].items()}
    resting = {vm for node in fresh for vm in reported[node]["resting"] if vm in held}
    found = {}
    # A held VM has no request before the service has noticed it.
    for vm, to in (dict.fromkeys(held.keys() - resting) | cib_migrations.requests(cib)).items():
        node = moves.running_on(vms[vm]) if vm in vms else None
        found[vm] = {"node": node, "to": to, "state": "waiting" if node in fresh or node in (None, to) else "unnoticed"}
        if put_off := reported.get(node or "", {}).get("postponed", {}).get(vm):
            found[vm]["waits"] = put_off["waits"]
    for vm, meta in cib_migrations.overrides(cib).items():
        found[vm] = {"node": meta[cib_migrations.SOURCE], "to": found.get(vm, {}).get("to"), "state": "ending"}
    for node in fresh:
        found |= {vm: {"node": node, **one} for vm, one in reported[node]["moving"].items()}
    for vm, owner in cib_migrations.owners(cib).items():
        found[vm]["owner"] = owner
    draining = sorted(cib_migrations.draining(cib) & online)
    return {"migrations": found, "failures": failures, "resting": sorted(resting - found.keys()), "draining": draining}


def at_present(cib: ET.Element, shown: ET.Element) -> Object:
    """Return the `migrations` that are under way, and a sentence for each held VM that is `stuck` after a failure."""
    if not cib_migrations.has_service(cib) or not (cib_migrations.requests(cib) or cli.held_vms(shown)):
        return {"migrations": {}, "stuck": []}
    found = describe(cib, shown, reports())
    failed = {vm: progress.failure_sentence(vm, one) for vm, one in found["failures"].items()}
    again = "Pacemaker wants it moved, so this is tried again."
    stuck = [f"{failed.get(vm, f'{vm} did not migrate.')} {again}" for vm in found["resting"]]
    return {"migrations": found["migrations"], "stuck": stuck}


def look(since: float | None) -> Object:
    """Return the state of Pacemaker, its VMs and their migrations, and what has failed since a time."""
    cib, shown = cli.query(), cli.monitor()
    vms, failures = moves.vms(cli.resources(shown)), {} if since is None else progress.failures_since(cib, since)
    found = describe(cib, shown, reports()) if cib_migrations.has_service(cib) else {}
    if since is not None:
        failures |= progress.migration_failures(found.get("failures", {}), since)
    quiet = cli.is_ready(cib) and cli.is_idle(shown)
    return {
        "idle": quiet and not (found.get("migrations") or found.get("draining")),
        "quiet": quiet,
        "ready": cli.is_ready(cib),
        "service": cib_migrations.has_service(cib),
        "draining": found.get("draining", []),
        "failed": {
            vm: one for vm, one in found.get("failures", {}).items() if since is not None and one["time"] >= since
        },
        "time": time.time(),
        "vms": vms,
        "migrations": found.get("migrations", {}),
        "offline": sorted(name for name, node in cli.nodes(shown).items() if not node.get("online")),
        "missing": progress.missing_vms(vms, cli.latest_failures(shown)),
        "failures": failures,
    }


def follow(watch: progress.Watch, since: float, seconds: float, each: Callable[[list[str]], None]) -> Object:
    """Look until a watch is over, and return the last state. `each` gets the new lines after every look.

    Raise ResourceError if Pacemaker is busy for `seconds` in which nothing is copied.
    """
    while True:
        state = look(since)
        each(watch.see(state, time.monotonic()))
        if watch.is_over():
            return state
        if watch.waited(time.monotonic()) > seconds:
            raise ResourceError(f"Pacemaker is still busy after {seconds:g} s; see 'crm_mon -1'.", code="busy")
        time.sleep(LOOK_SECONDS)


def await_migrations(
    since: float, seconds: float, say: Callable[[str], None] = lambda _line: None, vms: Collection[str] = ()
) -> list[str]:
    """Wait until nothing moves, or none of `vms`, and return what has gone wrong with migrations since a time."""

    def each(lines: list[str]) -> None:
        for line in lines:
            say(line)

    watch = progress.Watch(time.monotonic(), scope=Scope(vms=vms))
    follow(watch, since, seconds, each)
    return watch.problems(live=True)
