"""Moves the main branch to changes. Each is checked again against the inventory that it is committed to."""

from __future__ import annotations

import threading
import time
from collections.abc import Callable
from contextlib import ExitStack, nullcontext, suppress
from datetime import UTC, datetime
from typing import TYPE_CHECKING

from cairn.errors import Conflict, Forbidden, Refused, Unavailable
from cairn.models import UNDER_WAY, Problem, Role, Run, RunState, User
from cairn.server.changes import disks, progress, room
from cairn.server.changes.drafts import Drafts, differs
from cairn.server.inventory.findings import Quoted
from cairn.server.inventory.history import OWN, Record, hosts_of
from cairn.server.inventory.inventory import Overtaken

if TYPE_CHECKING:
    from cairn.server.people.roster import Roster

# How long a request waits for a prediction, which is less than a client waits for its answer.
PREDICTION_TIMEOUT_SECONDS = 25
LOOK_SECONDS = 0.05
# How often others may be faster. Only pushes, users, and starts and stops can be.
ATTEMPTS = 20


class Commits:
    """Nobody waits for another one's prediction, unless both changes take room."""

    def __init__(
        self, drafts: Drafts, check: Callable[[Record, User], Record], run: Callable[[str], Run | None]
    ) -> None:
        """`check` begins the prediction of a change and saves it, and `run` returns a run."""
        self.drafts, self.inventory, self.history = drafts, drafts.inventory, drafts.history
        self._check, self._run = check, run
        # The users that count. The application has them.
        self.roster: Roster | None = None
        # Git decides who is first. These only spare the others work that would be in vain.
        self._rebasing, self._taking_room = threading.Lock(), threading.Lock()

    def merge(self, record: Record, user: User, why: str) -> Record:
        """Make a change part of the main branch. Raise Refused if people have to look at it again."""
        head = self.inventory.head()
        # It was cut off right there.
        if not record.withdrawn and head != record.base and self.inventory.git.contains(head, record.commit):
            return self._merged(record)
        deadline, power = time.monotonic() + PREDICTION_TIMEOUT_SECONDS, progress.how(record)[0] == "power"
        takes = set() if power else self._takes(record)
        with ExitStack() as turn:
            if takes and self._taking_room.acquire(timeout=PREDICTION_TIMEOUT_SECONDS):
                turn.callback(self._taking_room.release)
            for _attempt in range(ATTEMPTS):
                self._await_prediction(record, deadline)
                with nullcontext() if power else self._rebasing:  # A stop doesn't wait for Ansible.
                    check, record = record.check, self._rebased(record, takes, user)
                    if record.check == check:
                        record = self._prepared(record, why)
                        with suppress(Overtaken):
                            self.inventory.advance(record.commit, record.base, OWN + record.id, user)
                            return self._merged(record)
        raise Overtaken("Others keep changing the inventory; apply the change again.")

    def _merged(self, record: Record) -> Record:
        return self.history.save(record.model_copy(update={"merged": True, "overtaken": False}))

    def _takes(self, record: Record) -> set[str]:
        before, after = (self.inventory.declared(commit) for commit in (record.base, record.commit))
        return room.taken(before, after, record.concerns)

    def _await_prediction(self, record: Record, deadline: float) -> None:
        """Raise Refused unless a change that needs its prediction gets a good one in time."""
        while record.strict and (check := self._run(record.check)) and check.state != RunState.DONE:
            if check.state not in UNDER_WAY:
                why = check.problems or [Problem(text=f"{record.title}: its check was stopped; propose it again.")]
                raise Quoted(*why, hosts=hosts_of(record))
            if time.monotonic() > deadline:
                raise Conflict(f"{record.title}: this is still being checked; apply it when its prediction is there.")
            time.sleep(LOOK_SECONDS)

    def _rebased(self, record: Record, takes: set[str], user: User) -> Record:
        """Return a change on the newest commit; with a new check, if the old one may no longer hold."""
        if (head := self.inventory.head()) == record.base:
            return record
        hosts = hosts_of(record)
        try:
            new = self.drafts.renew(record, head, user)
        except (Unavailable, Forbidden):
            raise
        except Refused as error:
            self.history.save(record.model_copy(update={"problems": error.problems}))
            raise
        if new.problems:
            raise Quoted(*self.history.save(new).problems, hosts=hosts)
        before, now = (self.inventory.declared(commit) for commit in (record.base, new.base))
        touched = [host for host in hosts if differs(host, before, now)] if progress.how(new)[0] != "power" else []
        if touched or (new.restores, new.rights) != (record.restores, record.rights):
            self._check(new.model_copy(update={"overtaken": True, "strict": True}), user)
            host = (touched or hosts)[0]
            who = next(iter(self.inventory.log(host, limit=1)), None) if touched else None
            text = f"{who.author} has changed {host} meanwhile ({who.title})" if who else f"{host} has changed"
            raise Overtaken(f"{text}; look at the change again.")
        if not {one.text for one in new.foretold} <= {one.text for one in record.foretold}:
            self._check(new.model_copy(update={"overtaken": True, "strict": True}), user)
            raise Overtaken(f"{new.title}: after other changes, this would do more; look at the change again.")
        if takes and takes & room.taken(before, now):
            return self._check(new.model_copy(update={"strict": True}), user)
        return new

    def _prepared(self, record: Record, why: str) -> Record:
        """Write down all that a new server needs if this one is killed right after the commit."""
        before, live = self.inventory.declared(record.base), self.inventory.live
        # With these, the inventory follows what the cluster has already.
        follows = record.moved or (
            record.edits and all(edit.new and live.undeclared(edit.host) for edit in record.edits)
        )
        record = record.model_copy(update={"since": datetime.now(UTC), "tentative": not follows})
        if why:
            author = User(name=record.author, role=Role.CHANGE)
            commit = self.inventory.explain(record.commit, f"{record.title}\n\n{why}", author)
            record = record.model_copy(update={"commit": commit, "why": why})
        if not any(edit.new_name for edit in record.edits):
            after, stored = self.inventory.declared(record.commit), self.drafts.stored()
            record = record.model_copy(update={"images": disks.leaving(before, after, hosts_of(record), stored)})
        elif self.roster:
            self._pass_rights(record, self.roster)
        return self.history.save(record)

    def _pass_rights(self, record: Record, roster: Roster) -> None:
        """Let the users who have a VM by its name have it under the new one at once."""
        vm, users = record.edits[0].host, roster.now().users
        if record.rights or any(vm in (one.vms or []) for one in users):
            if roster.declared(record.base) != users:
                text = f"Users have {vm} by its name, and the inventory has other users than the manager."
                raise Conflict(f"{text} Apply the change that was pushed, or push yours.")
            roster.supersede()
