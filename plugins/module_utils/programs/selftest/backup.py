# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Backs the main guest up into the cluster's repository, and restores it as another guest.

The guest is in no node's settings and in no record of backups, so no schedule, retention or alert knows of it.

Private to the collection.
"""

from __future__ import annotations

import json
import re
import subprocess
from collections.abc import Iterator, Sequence
from threading import Timer

from ...base.command import wait
from ...base.resource import Object
from ...base.units import human
from ...engines.pools.names import PROOF
from ...engines.pools.storage import Storage
from ...engines.store.interface import Store
from ...verbs.backup.job import VmBackup
from ...verbs.backup.restic import (
    FIRST_SECONDS,
    FULL,
    INDEX_SECONDS,
    LOCKED,
    RepositoryFault,
    Restic,
    explain,
    without_login,
)
from ...verbs.backup.settings import Settings, read_settings
from ...verbs.restore import fetch
from ...verbs.restore.vms import RestoredVms
from . import journal
from .agent import Records
from .apply import apply
from .guests import Guests
from .results import HELD, Fault, skip_part, skipped
from .snapshots import timed

# How restic reports a write that it will repeat for 15 minutes, and how many of them show that it is no accident.
REFUSED_WRITE, REFUSALS = re.compile(r"Save\(<"), 3
# restic needs the repository alone to remove a backup. Other backups may take hours, so the next run tries again.
LOCK_SECONDS = 60
ALERTS_PAGE = "docs/handbook/recovery/backup-alerts.md"


def write_fault(repository: str, said: Sequence[str]) -> Fault:
    """Return why a repository that can be read has not taken a tiny backup, from restic's errors. Pure."""
    what, text = f"The backup store {without_login(repository)}", without_login("".join(said))
    last = next((line for line in reversed(text.splitlines()) if REFUSED_WRITE.search(line)), "")
    if explain(text) == FULL:
        return Fault(
            "store_full", f"{what} refuses writes, because it is full.", "Make room there, or raise its quota."
        )
    if "already locked" in text:
        remedy = "Run this again when the nightly prune of the repository has ended."
        return Fault("store_locked", f"{what} takes no backup now, because {LOCKED}.", remedy)
    why = re.sub(r"^.*?(retrying after [^:]+|failed): ", "", last) or " ".join(text.split())[-300:] or "no answer"
    remedy = "Let the nodes write there: check its permissions, its free space, and that it isn't mounted read-only."
    return Fault("store_refuses_writes", f"{what} can be read, but refuses writes ({why}).", remedy)


def probe_writing(restic: Restic, name: str) -> None:
    """Store one small file under a guest's name. Raise Fault at the first sign that this fails."""
    pipes = {"stdin": subprocess.DEVNULL, "stdout": subprocess.DEVNULL, "stderr": subprocess.PIPE}
    said = []
    with restic.popen("backup", "--host", name, "--tag", "selftest", "/etc/debian_version", **pipes) as process:
        timer = Timer(INDEX_SECONDS, process.kill)
        timer.start()
        for line in process.stderr or ():
            said.append(line)
            if len(REFUSED_WRITE.findall("".join(said))) >= REFUSALS:
                process.kill()
                break
        timer.cancel()
    if process.returncode:
        raise write_fault(restic.repository, said)


def back_up(guests: Guests, settings: Settings) -> str:
    """Make the backup that the nightly job would make, after finding out whether the store can be used."""
    finder, name, restic = guests.finder, guests.main, Restic(settings)
    try:
        Restic(settings, reader=True).run("cat", "config", seconds=FIRST_SECONDS)
        journal.note_run(finder.store, guests.plan["run"], backups=True)
        probe_writing(restic, name)
        points = VmBackup(finder, restic, settings, lambda _done, _size: None).run(name)
    except RepositoryFault as error:
        raise Fault("store_unusable", str(error), f"Repair it as {ALERTS_PAGE} says.") from error
    return f"{human(points[-1]['new'])} stored" if points[-1]["new"] else "stored"


def restore_guest(guests: Guests, before: Records) -> str:
    """Start a guest from the backup, and in Ceph complete its disk while it runs."""
    name, store = guests.new_copy("restored"), guests.finder.store
    disks = guests.disks_of_copy(name)
    apply(RestoredVms, [{"name": name, "vm": guests.main, "point": None, "over": False, "disks": disks}])
    agent, path = guests.copy_agent(name), f"{guests.pool}/{name}.disk0"
    if not guests.disk(name):
        with store.lock(f"restore/{path}", fetch.PATIENCE):
            fetch.copy(guests.finder.storage, store, path)
    return agent.expect(before)


def check_backup(guests: Guests, _earlier: Sequence[Object]) -> Iterator[Object]:
    """Yield the results of backup and restore."""
    if why := guests.out_of_reach():
        yield from skip_part("backup", "out_of_reach", why)
        return
    settings, before = read_settings(), guests.main_agent().records()
    made = timed("backup", lambda: back_up(guests, settings))
    if made["code"] == "store_locked":
        yield from skip_part("backup", made["code"], f"{made['text']} {made['remedy']}")
        return
    yield made
    if made["state"] != HELD:
        yield skipped("restore", "", "no_backup", "There is no backup.")
        return
    yield timed("restore", lambda: restore_guest(guests, before))
    guests.remove([guests.name("restored")])


def others_restore(storage: Storage, store: Store) -> bool:
    """Whether a VM, or the test of a backup, reads its disks from the repository."""
    tested = any(image.startswith(PROOF) for _pool, images in storage.homes() for image in images)
    return tested or bool(fetch.records(store))


def forget_backups(name: str) -> str:
    """Remove the backups of a guest; return the code of the reason if they stay."""
    settings = read_settings()
    found = settings.repository and Restic(settings, reader=True).run("snapshots", "--json", "--host", name)
    ids = [one["id"] for one in json.loads(found or "[]") or []]
    if not ids or settings.append_only:
        return "append_only" if ids else ""
    restic = Restic(settings)

    def is_forgotten() -> bool:
        try:
            restic.run("forget", *ids)
        except RepositoryFault as error:
            if error.reason != LOCKED:
                raise
            # Only removes the locks of dead programs.
            restic.run("unlock")
            return False
        return True

    return "" if wait(is_forgotten, LOCK_SECONDS, pause=5) else "store_locked"
