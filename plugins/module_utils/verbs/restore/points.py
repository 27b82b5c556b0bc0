# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which backups a VM has, and which variables it had in the inventory: `cairn-backup points VM [ID or time]`.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import json
import re
from contextlib import suppress
from datetime import UTC, datetime

from ...base.command import say
from ...base.resource import Object, ResourceError
from ...cluster.operations import identities
from ...cluster.operations.records import Record
from ...engines.store.interface import Store, StoreSilent
from ...engines.store.opener import open_store
from ..backup import owners
from ..backup.restic import INDEX_SECONDS, Restic
from ..backup.settings import read_settings

ID = re.compile(r"[0-9a-f]{8,64}")


def choose(points: list[Object], vm: str, wanted: str | None) -> Object:
    """Return the backup with this ID, or the newest one up to this time; without either, the newest. Pure."""
    if not points:
        raise ResourceError(
            f"The repository has no backup of {vm}; name another VM. To create one without a backup, set vm_from: '' "
            "for it in the inventory, and vm_from: backup for the others instead of -e vm_from=backup."
        )
    if not wanted:
        return points[-1]
    if ID.fullmatch(wanted):
        found = [point for point in points if point["id"][:8] == wanted[:8]]
    else:
        limit = last_moment(wanted)
        found = [point for point in points if datetime.fromisoformat(point["at"]) <= limit]
    if not found:
        raise ResourceError(
            f"{vm} has no backup {wanted}; the oldest one is {points[0]['id']} of {points[0]['at'][:16]}."
        )
    return found[-1]


def find(restic: Restic, store: Store | None, vm: str, wanted: str | None) -> Object:
    """Return a backup of the VM that has a name now, or had it last. An ID also finds one of an earlier VM."""
    record = identities.of(store, vm) if store else Record()
    related = owners.Catalogue(restic.by_name()).related(vm, record)
    own = related if ID.fullmatch(wanted or "") else owners.own(related, record)
    if related and not own:
        raise ResourceError(
            f"{vm} has no backup yet, only an earlier VM with its name has. To restore one of those, give its ID; see "
            f"'cairn-backup points {vm}'."
        )
    return choose(own, vm, wanted)


def find_here(restic: Restic, vm: str, wanted: str | None) -> Object:
    """The same with this node's store. An ID can do without, if that doesn't answer."""
    try:
        with open_store() as store:
            return find(restic, store, vm, wanted)
    except StoreSilent:
        if not ID.fullmatch(wanted or ""):
            raise
        return find(restic, None, vm, wanted)


def listing(restic: Restic, vm: str) -> list[Object]:
    """Return the backups of all VMs that have had a name. `own` tells those of the present one, if that is known."""
    record = Record()
    with suppress(StoreSilent), open_store() as store:
        record = identities.of(store, vm) if store else record
    related = owners.Catalogue(restic.by_name()).related(vm, record)
    return [one | {"own": bool(owners.own([one], record)) if "identity" in record else None} for one in related]


def last_moment(text: str) -> datetime:
    """Return the end of a day, or a time; in UTC unless it has a time zone."""
    try:
        time = datetime.fromisoformat(f"{text}T23:59:59" if re.fullmatch(r"\d{4}-\d\d-\d\d", text) else text)
    except ValueError as error:
        raise ResourceError(f"{text!r} is neither the ID of a backup nor a time such as 2026-12-24T18:00.") from error
    return time if time.tzinfo else time.replace(tzinfo=UTC)


def read_variables(restic: Restic, ident: str) -> Object:
    """Return the variables that a VM had in the inventory when it was backed up."""
    hosts = json.loads(restic.run("dump", ident, "/inventory.yml", seconds=INDEX_SECONDS))["vms"]["hosts"]
    return dict(next(iter(hosts.values())) or {})


def main(arguments: list[str]) -> int:
    """Print all backups of a VM, oldest first, or one with the VM's variables, as JSON."""
    restic = Restic(read_settings(), reader=True)
    if not arguments:
        raise SystemExit("usage: cairn-backup points VM [ID or time, or 'newest']")
    if len(arguments) > 1:
        point = find_here(restic, arguments[0], None if arguments[1] == "newest" else arguments[1])
        say(json.dumps(point | {"variables": read_variables(restic, point["id"])}))
    else:
        say(json.dumps(listing(restic, arguments[0]), indent=2))
    return 0
