# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The queue of a night: every node takes the next VM that is due until none is left.

A lock in the store says who works on a VM. It is free a minute after its node has died, and the next node takes over.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import fcntl
import os
import time
import traceback
from collections.abc import Callable
from contextlib import suppress

from ...base.command import say
from ...base.resource import Object, ResourceError
from ...cluster.health.backups import is_damaged
from ...cluster.operations import identities
from ...cluster.operations.claims import Busy
from ...engines.pools.storage import Storage
from ...engines.store.interface import Taken
from ...engines.store.opener import is_admin, options_here
from ..snapshot.find import VmFinder
from . import cluster_files, leftovers, owners, records, room, undeclared, upkeep
from .job import VmBackup
from .restic import FULL, LOCKED, RepositoryFault, Restic
from .schedule import DAILY, NEVER, UPKEEP, due, is_due, proof_due, upkeep_due
from .served import is_readable
from .settings import Settings, read_settings

CONNECTION = options_here(60)
# One job per node, whoever starts it.
ONE = "/run/cairn-backup.lock"
# Seconds between two reports of the progress.
REPORTS = 5
# Seconds until the next attempt if the repository is locked.
LOCK_SECONDS = 15
# Seconds between two attempts at VMs that another operation has, and how many before the timer takes over.
BUSY_SECONDS, BUSY_ROUNDS = 10, 60
IN_USE = "a restore, a backup or another program is using the repository"


class Night:
    """The work of this node."""

    def __init__(self, settings: Settings, finder: VmFinder) -> None:
        """Use a connected finder of VMs."""
        self.settings, self.finder = undeclared.included(settings, finder), finder
        self.restic = Restic(self.settings)
        self.store = finder.store
        # What this run has tried, or others are working on.
        self.seen: set[str] = set()
        # The request that each VM had at its turn. Another one gives it a further turn.
        self.requests: dict[str, str] = {}
        # The VMs that another operation had.
        self.postponed: set[str] = set()
        self.rounds = BUSY_ROUNDS
        self.ended = False
        # How often it waits for a lock of the repository that is not this cluster's.
        self.patience = 120
        # The repository's backups, once they are listed.
        self.listed: owners.Catalogue | None = None

    def run(self) -> int:
        """Do all that is due. Return 1 if something failed."""
        owners.follow(self.store)
        self.expect()
        self.make_room()
        failed = 0
        while not self.ended and (found := self.next_or_postponed()):
            name, wanted = found
            self.seen.add(name)
            self.requests[name] = wanted
            # Before the lock, which would keep the right node away.
            if self.is_elsewhere(name):
                continue
            with suppress(Taken), self.store.lock(f"backup/{name}"):
                # Another node may just have done it.
                if found == self.next(name):
                    failed |= not self.attempt(name, wanted)
        return int(failed)

    def is_elsewhere(self, name: str) -> bool:
        """Whether only another node can read the disks of a VM. If that can't be told, the attempt will say why."""
        if name in self.settings.vms and self.finder.storage.capabilities:
            with suppress(ResourceError):
                return not is_readable(self.finder, self.finder.get(name))
        return False

    def next_or_postponed(self) -> tuple[str, str] | None:
        """Return what to do next. Postponed VMs are tried again before the upkeep, which may take hours."""
        found = self.next()
        if self.postponed and self.rounds and (found is None or found[0] == records.REPOSITORY):
            time.sleep(BUSY_SECONDS)
            self.seen, self.postponed, self.rounds = self.seen - self.postponed, set(), self.rounds - 1
            return self.next()
        return found

    def expect(self) -> None:
        """Write down when a new VM must have its first backup, and that one without a schedule needs none."""
        there, now = records.read_backups(self.store), records.current_time()
        often = {name: vm["backup"] for name, vm in self.settings.vms.items()}
        changed = {}
        for name in (there.keys() | often.keys()) - {name for name in there if "/" in name}:
            record, first = there.get(name, {}), due(often.get(name, NEVER), now)
            if bool(first) != bool(record.get("due")):
                changed[name] = record | {"due": first}
        # At once, so that no other node has written a record since.
        if changed:
            self.store.write(records.OBJECT, changed)
        if changed.keys() - self.settings.scheduled():
            leftovers.release_snapshots(self.finder.storage, self.store, self.settings)

    def make_room(self) -> None:
        """Do without a cache that doesn't fit, and write down what this node lacks."""
        check = records.read_backups(self.store).get(records.REPOSITORY, {})
        self.restic = room.fitting(self.restic, check.get("cache", 0))
        own = os.uname().nodename.partition(".")[0]
        nodes = [node.partition(".")[0] for node in self.settings.nodes]
        records.note_shortages(self.store, nodes, own, room.shortages(self.restic, check))

    def next(self, only: str | None = None) -> tuple[str, str] | None:
        """Return what to do next, and the request for it: first what is wanted now, then what has waited longest."""
        there, wanted = records.read_backups(self.store), records.read_requests(self.store)
        often = {name: vm["backup"] for name, vm in self.settings.vms.items()}
        if is_admin():
            often[records.CLUSTER] = DAILY
        # They wait until their disks are complete.
        often |= {name: NEVER for name in records.being_restored(self.store) if name in often}
        now = records.current_time().astimezone()
        done = self.seen - {name for name, at in wanted.items() if self.requests.get(name, at) != at}
        waiting = [
            name
            for name, how_often in often.items()
            if (name == only or (only is None and name not in done))
            and (name in wanted or is_due(how_often, there.get(name, {}), self.settings.window, now))
        ]
        if waiting:
            name = min(waiting, key=lambda name: (name not in wanted, there.get(name, {}).get("at") or "", name))
            return name, wanted.get(name, "")
        # The check and the removal of old data come last: they take long, and the removal needs the repository alone.
        last = records.REPOSITORY
        backups = [there.get(name, {}) for name, how_often in often.items() if how_often != NEVER]
        busy = any(record.get("running") for record in backups)
        idle = not busy and only in {None, last} and (only == last or last not in self.seen)
        return (last, "") if idle and upkeep_due(there.get(last, {}), backups, self.settings.window, now) else None

    def attempt(self, name: str, wanted: str) -> bool:
        """Do one thing, and write down how it went. Return whether it is well."""
        started = records.current_time()
        record = records.read_backups(self.store).get(name, {}) | {"tried": records.iso_time(started)}
        latest = due(self.settings.vms.get(name, {"backup": DAILY})["backup"], started)
        if name == records.REPOSITORY:
            latest, record["postponed"] = records.iso_time(started + UPKEEP), ""
        record.setdefault("due", latest)
        record.pop("waits", None)
        try:
            record |= self.action(name)(name, record)
            record |= {"at": records.iso_time(started), "problem": "", "due": latest}
        except Busy as busy:
            # Its request stays, and it counts neither as a failure nor as an attempt.
            before = records.read_backups(self.store).get(name, {})
            records.write_backup(self.store, name, before | {"running": None, "waits": busy.reason})
            self.postponed.add(name)
            say(f"{name}: postponed; it waits for {busy.reason}")
            return True
        except RepositoryFault as error:
            self.listed = None
            if error.reason == LOCKED and name != records.REPOSITORY and self.wait_for_lock(name):
                return True
            record |= self.give_up(name, record, error.reason)
        except ResourceError as error:
            record["problem"] = str(error)
        except Exception as error:
            # The other VMs must not miss their backups because of it.
            traceback.print_exc()
            record["problem"] = (
                f"unexpected error: {error!r}; 'journalctl -u cairn-backup' on {os.uname().nodename} has more"
            )
        failures = record.get("failures", 0) + 1 if record["problem"] else 0
        record |= {"running": None, "failures": failures, "tried": records.iso_time(records.current_time())}
        records.write_backup(self.store, name, record)
        if wanted:
            records.answer_request(self.store, name, wanted)
        say(f"{name}: {record['problem'] or ('postponed' if record.get('postponed') else 'done')}")
        return not record["problem"]

    def give_up(self, name: str, record: Object, reason: str) -> Object:
        """Leave what the repository can't do now to a later start of the service, and return the record's news."""
        if reason == LOCKED and name == records.REPOSITORY:
            return {"postponed": IN_USE, "problem": record["problem"] if is_damaged(record) else ""}
        # The others would fail, too. The next start of the service tries one of them.
        self.ended = reason != FULL or name == records.REPOSITORY
        # Only the removal of old backups helps, and that would wait for them for ever.
        self.seen |= {records.CLUSTER, *self.settings.vms}
        return {"problem": f"the repository can't be used: {reason}"}

    def wait_for_lock(self, name: str) -> bool:
        """Wait a little, and have a VM tried again. Return False if this node has waited long enough.

        It waits as long as another node removes old data. Any other lock is a stranger's, or that of a dead node.
        """
        with suppress(Taken), self.store.lock(f"backup/{records.REPOSITORY}"):
            self.patience -= 1
        if self.patience < 0:
            return False
        self.seen.discard(name)
        self.restic.clear_locks()
        time.sleep(LOCK_SECONDS)
        return True

    def action(self, name: str) -> Callable[[str, Object], Object]:
        """Return what to do for a key of the records."""
        if name == records.CLUSTER:
            return lambda _name, _record: cluster_files.back_up_cluster(self.restic, self.finder.storage, self.store)
        if name == records.REPOSITORY:
            return self.look_after
        return self.back_up

    def look_after(self, _name: str, record: Object) -> Object:
        """Check the repository, and remove what is no longer needed."""
        leftovers.release_snapshots(self.finder.storage, self.store, self.settings)
        self.restic.clear_locks()
        self.restic.refuse_foreign(self.finder.storage.connection.cluster_id())
        upkeep.look_after(self.restic, self.store, record)
        return record

    def points(self, name: str, record: Object) -> list[Object]:
        """Return the related backups. A list opens those of all VMs, so it serves until a record differs from it."""
        noted, vm = [point["id"] for point in record.get("points", [])], identities.of(self.store, name)
        if self.listed is None or [one["id"] for one in owners.own(self.listed.related(name, vm), vm)] != noted:
            self.listed = owners.Catalogue(self.restic.by_name())
        return self.listed.related(name, vm)

    def back_up(self, name: str, record: Object) -> Object:
        """Back up a VM."""
        running: Object = {"node": os.uname().nodename, "since": record["tried"], "done": 0, "size": 0}
        next_report = 0.0

        def report(done: int, size: int) -> None:
            nonlocal next_report
            if time.monotonic() > next_report:
                next_report = time.monotonic() + REPORTS
                records.write_backup(self.store, name, record | {"running": running | {"done": done, "size": size}})

        report(0, 0)
        requested = name in records.read_requests(self.store)
        job = VmBackup(self.finder, self.restic, self.settings, report)
        points = job.run(name, requested=requested, points=self.points(name, record))
        # From its first backup on, so that a VM that no node can ever test is reported, too.
        first = proof_due(self.settings.vms[name].get("test", ""), records.current_time())
        return {
            "identity": job.record["identity"],
            "points": records.merge_points(record.get("points", []), points),
            "test_due": first and (record.get("test_due") or first),
        }


def main(_arguments: list[str]) -> int:
    """Do what is due, unless this node is already at it."""
    with open(ONE, "w", encoding="ascii") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            return 0
        try:
            settings = read_settings()
            with Storage(CONNECTION) as storage, VmFinder(storage, settings.pool, settings.nodes) as finder:
                return Night(settings, finder).run()
        except ResourceError as error:
            say(error, problem=True)
            return 1
