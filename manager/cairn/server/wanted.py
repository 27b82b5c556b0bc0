"""Brings the cluster into a wanted state, by one change. Asking again changes nothing, or finishes what has failed."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass

from ansible_collections.cairn.hci.plugins.plugin_utils.vm.labels import VARIABLES as LABELS

from cairn.errors import Conflict, Forbidden, Missing, Refused
from cairn.limits import EDITS
from cairn.models import Change, ChangeState, Difference, Edit, Fate, Outcome, Problem, Role, RunState, User, Wanted
from cairn.server.access import change_for, check_edits, check_role, declared_for
from cairn.server.access.rights import may_change
from cairn.server.changes import progress
from cairn.server.changes.commits import LOOK_SECONDS, PREDICTION_TIMEOUT_SECONDS
from cairn.server.changes.drafts import differs
from cairn.server.changes.wanted import VM, Comparison, check_unique, tagged
from cairn.server.inventory import Declared, Overtaken
from cairn.server.inventory.findings import Quoted
from cairn.server.inventory.history import Record, hosts_of
from cairn.server.inventory.inherited import like_original
from cairn.server.inventory.networks.kinds import KINDS
from cairn.server.inventory.networks.parts import differences
from cairn.server.manager import Manager

Subject = tuple[str, str]  # the kind and the name of an object
POWER = "vm_power"
OF_NETWORKS = {kind.variable for kind in KINDS.values()}
UNFINISHED = (ChangeState.APPLYING, ChangeState.FAILED, ChangeState.READY, ChangeState.CHECKING)


@dataclass(frozen=True)
class Request:
    """What one user wants. `condition` raises Refused for an inventory to which that doesn't apply."""

    parts: Manager
    user: User
    wanted: Wanted
    condition: Callable[[Declared], None] = lambda _declared: None

    def fulfil(self, *, check: bool) -> Outcome:
        """Apply what it takes, or with `check` only propose it."""
        parts, user = self.parts, self.user
        # Also if nothing changes: that answer confirms a guess at a secret.
        check_role(parts.users, user if self.wanted.networks else user.model_copy(update={"vms": None}), Role.CHANGE)
        check_unique(self.wanted)
        parts.inventory.notice_pushes()
        parts.changes.withdrawals.settle()
        declared = parts.inventory.declared()
        found = Comparison(parts.inventory, declared_for(user, declared))
        self.condition(found.declared)
        found.add_networks(self.wanted.networks)
        found.add_vms(self.wanted.vms)
        self._check_strangers(found.objects, declared)
        earlier = list(self._unfinished(found))
        changes = [self._change(found.edits, declared, check=check)] if found.edits else []
        changed = bool(changes) or any(one.state != ChangeState.APPLYING for one in earlier)
        changes += [one if check else self._resume(one) for one in earlier]
        return Outcome(changed=changed, objects=found.objects, changes=changes)

    def _check_strangers(self, objects: Sequence[Difference], declared: Declared) -> None:
        """Refuse a VM that only the cluster has. It is neither absent, nor may it get the disks of a new one."""
        for one in (one for one in objects if one.kind == VM and one.name not in declared.vms):
            if (self.user.vms is None or one.fate == Fate.CREATED) and self.parts.inventory.live.undeclared(one.name):
                text = f"The cluster has a VM {one.name} that the inventory lacks; declare it, or choose another name."
                raise Conflict(Problem(text=text, about=one.name))

    def _seen(self, change: str) -> Change:
        if seen := change_for(self.user, self.parts.changes.get(change)):
            return seen
        raise Conflict("A change that also concerns the VMs of others is not finished. Ask who runs the cluster.")

    # -- the new change

    def _change(self, edits: Sequence[Edit], declared: Declared, *, check: bool) -> Change:
        """Propose edits, wait for their prediction, and apply them. A change that is refused is forgotten."""
        parts, user = self.parts, self.user
        if len(edits) > EDITS:
            raise Refused(f"This changes {len(edits):,} VMs, and the limit is {EDITS:,}; make several requests.")
        homeless = [one.host for one in edits if one.new and not one.whole_group and one.group not in user.groups]
        if homeless and user.vms is not None:
            raise Forbidden(f"You have no VM {homeless[0]}. To create it, name one of your groups in its groups.")
        check_edits(parts.users, user, edits)
        change = parts.changes.propose([like_original(parts.inventory, edit) for edit in edits], user)
        try:
            base = parts.inventory.declared(parts.inventory.history.get(change.id).base)
            if change.state != ChangeState.FAILED and any(_differs(one.host, declared, base) for one in edits):
                raise Overtaken("Somebody else has changed the same meanwhile; ask again.")
            change = self._predicted(change)
            if not check:
                parts.changes.apply(change.id, user)
        except Refused:
            with suppress(Conflict):  # The inventory has it.
                parts.changes.discard(change.id)
            self.condition(declared_for(user, parts.inventory.declared()))
            raise
        return self._seen(change.id)

    def _predicted(self, change: Change) -> Change:
        """Return a change with its prediction, if that comes in time. Raise Refused if it finds a problem."""
        deadline = time.monotonic() + PREDICTION_TIMEOUT_SECONDS
        while change.state == ChangeState.CHECKING and time.monotonic() < deadline:
            time.sleep(LOOK_SECONDS)
            change = self.parts.changes.get(change.id)
        if change.state == ChangeState.REFUSED:
            why = change.problems or [Problem(text=f"{change.title}: its check was stopped; ask again.")]
            raise Quoted(*why, hosts=[edit.host for edit in change.edits])
        return change

    # -- earlier changes

    def _unfinished(self, found: Comparison) -> Iterator[Change]:
        """Yield the changes that the cluster still lacks of objects which the inventory has as they are wanted."""
        users, named = self.parts.users, {(one.kind, one.name) for one in found.objects}
        edited = {(one.kind, one.name) for one in found.objects if one.fate not in (Fate.UNCHANGED, Fate.PROTECTED)}
        is_plain = all(one.settings.keys() <= {POWER, *LABELS} and not (one.new or one.remove) for one in found.edits)
        for record in self._latest_open():
            removed = {(VM, vm) for vm in self._removed_by_tags(record)}
            subjects = self._subjects(record)
            # The new change does the rest of an earlier one, unless it only starts, stops or labels VMs.
            finished = set() if is_plain and not progress.is_plain(record) else edited
            if subjects.isdisjoint((named | removed) - finished):
                continue
            # For a tenant, the VMs of others don't exist.
            own = any(name in (self.user.vms or ()) for _kind, name in subjects & named)
            if not (own or change_for(self.user, record.as_change())):
                continue
            if self.parts.changes.get(record.id).state not in UNFINISHED:
                continue
            change = self._seen(record.id)
            is_asked = subjects <= named | removed and not record.pushed
            if change.state != ChangeState.APPLYING and not (is_asked and may_change(users, self.user, change)):
                text = f'The inventory has the change {change.id} ("{change.title}"), but the cluster doesn\'t yet.'
                raise Conflict(f"{text} It does more than this request may, so it must be applied or reverted first.")
            yield change

    def _latest_open(self) -> Iterator[Record]:
        """Yield the changes that are the last one of a host, and whose run has not ended well."""
        powered = {vm.name for vm in self.wanted.vms if POWER in vm.settings}
        seen: set[tuple[str, str]] = set()
        for record in (one for one in self.parts.inventory.history.list() if one.merged and not one.users):
            labelled = {(host, "labels") for host, _variable in _parts(record)}
            if progress.how(record)[0] == "power":  # It only counts if the power is asked for.
                hosts = {(host, POWER) for host in hosts_of(record) if host in powered}
            else:
                hosts = labelled if progress.is_plain(record) else _parts(record)
                seen |= set() if progress.is_plain(record) else labelled
            is_last = not hosts <= seen
            seen |= hosts | {(edit.host, POWER) for edit in record.edits if POWER in edit.settings}
            if is_last and not record.applied and not self._has_run(record):
                yield record

    def _has_run(self, record: Record) -> bool:
        try:
            return bool(record.run) and self.parts.runs.get(record.run).state == RunState.DONE
        except Missing:  # Somebody has tidied up.
            return True

    def _subjects(self, record: Record) -> set[Subject]:
        """Return the objects that a change concerns."""
        found = {(VM, host) for host, variable in _parts(record) if not variable}
        if any(variable for _host, variable in _parts(record)):
            before, after = map(self.parts.inventory.declared, (record.base, record.commit))
            found |= {(one.kind.name, one.name) for one in differences(before, after)}
        return found

    def _removed_by_tags(self, record: Record) -> set[str]:
        """Return the VMs that a change removes, and that the wanted tags have selected before it."""
        selections = [vm.tags for vm in self.wanted.vms if vm.tags]
        gone = {edit.host for edit in record.edits if edit.remove and selections}
        before = self.parts.inventory.declared(record.base) if gone else None
        return {vm for tags in selections for vm in tagged(before, tags) if vm in gone} if before else set()

    def _resume(self, change: Change) -> Change:
        """Apply a change again, unless it is under way."""
        if (change := self._seen(change.id)).state in UNFINISHED and change.state != ChangeState.APPLYING:
            self.parts.changes.apply(change.id, self.user)
        return self._seen(change.id)


def _differs(host: str, before: Declared, after: Declared) -> bool:
    return differs(host, before, after) or before.order.get(host) != after.order.get(host)


def _parts(record: Record) -> set[tuple[str, str]]:
    """Return the hosts of a change, each with its variables for networks, or else with an empty one."""
    edits = (one for one in record.edits if not (one.whole_group and one.regroups))
    return {(host, name) for one in edits for host in one.hosts for name in OF_NETWORKS & set(one.settings) or [""]}
