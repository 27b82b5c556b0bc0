# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The live migrations that are under way: what the nodes report about them, and the run to which they belong.

A report is a private attribute of its node. So it reaches all nodes, but is not in the CIB and starts no transition.

Private to the collection.
"""

from __future__ import annotations

import fcntl
import json
import time
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from xml.etree import ElementTree as ET

from ansible_collections.cairn.hci.plugins.module_utils.node import lock
from ansible_collections.cairn.hci.plugins.module_utils.pacemaker import cib_migrations, cli, moves, progress
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object, ResourceError

ATTRIBUTE = "cairn-migrations"
# The ID of the lock whose release cancels the requests.
OWNER = Path("/run/cairn/migrations.owner")
# Seconds after which the report of a node with work to do is out of date.
FRESH = 30.0
# The exit codes of cibadmin and of attrd_updater for something that doesn't exist.
NO_SUCH, NO_ATTRIBUTE = 105, 78


def publish(report: Object) -> None:
    """Report the VMs that are `moving` from this node, those that are `resting` after a failure, and its `failures`."""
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
    for vm, meta in cib_migrations.overrides(cib).items():
        found[vm] = {"node": meta[cib_migrations.SOURCE], "to": found.get(vm, {}).get("to"), "state": "ending"}
    for node in fresh:
        found |= {vm: {"node": node, **one} for vm, one in reported[node]["moving"].items()}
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
    return {
        "idle": cli.is_ready(cib) and not (found.get("migrations") or found.get("draining")) and cli.is_idle(shown),
        "time": time.time(),
        "vms": vms,
        "migrations": found.get("migrations", {}),
        "offline": sorted(name for name, node in cli.nodes(shown).items() if not node.get("online")),
        "missing": progress.missing_vms(vms, cli.latest_failures(shown)),
        "failures": failures,
    }


def await_migrations(since: float, seconds: float, say: Callable[[str], None] = lambda _line: None) -> list[str]:
    """Wait until nothing moves, and return what has gone wrong with migrations since a time.

    Raise ResourceError if Pacemaker is busy for `seconds` in which nothing is copied.
    """
    watch = progress.Watch(time.monotonic())
    while True:
        for line in watch.see(look(since), time.monotonic()):
            say(line)
        if watch.is_over():
            return watch.problems(live=True)
        if watch.waited(time.monotonic()) > seconds:
            raise ResourceError(f"Pacemaker is still busy after {seconds:g} s; see 'crm_mon -1'.")
        time.sleep(1)


def lock_holder() -> str | None:
    """Return the ID of the run that has this node's lock; empty if the lock was released, None if that is unknown."""
    with suppress(OSError, ValueError), lock.FILE.open(encoding="utf-8") as file:
        # The file is empty for a moment whenever it is written.
        fcntl.flock(file, fcntl.LOCK_SH)
        return str(json.loads(file.read() or "{}").get("id", ""))
    return None


def cancel_on_exit() -> None:
    """Have this node's service cancel the requests when the run that has the lock ends, however it ends."""
    if holder := lock_holder():
        OWNER.parent.mkdir(exist_ok=True)
        OWNER.write_text(holder, encoding="utf-8")
