"""From what people ask for to commits beside the main branch, and the record of what these do."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Sequence
from dataclasses import replace
from datetime import UTC, datetime
from typing import TYPE_CHECKING

from ansible_collections.cairn.hci.plugins.plugin_utils.common.schema import some
from ansible_collections.cairn.hci.plugins.plugin_utils.vm.identity import REUSE

from cairn.errors import Conflict, Forbidden, Refused
from cairn.models import Edit, Effect, Problem, User
from cairn.server.changes import disks, labels, progress
from cairn.server.changes.consequences import consequences
from cairn.server.changes.reach import only_vms
from cairn.server.cluster.news.saved import owner
from cairn.server.inventory.declared import SHARED, Declared
from cairn.server.inventory.files.rename import USERS, check_renamed, referrers, renamed_files
from cairn.server.inventory.git import GitError
from cairn.server.inventory.history import Record, hosts_of
from cairn.server.inventory.inventory import Draft
from cairn.server.inventory.naming import with_names
from cairn.server.inventory.networks.edits import rebased, removal
from cairn.server.inventory.networks.words import foretell
from cairn.server.inventory.protection import check_removals
from cairn.server.inventory.revert import merge, opposite
from cairn.server.inventory.words import coming_back, image_effects, renaming_effects, title_of

if TYPE_CHECKING:
    from cairn.server.inventory.inventory import Inventory

# What a change keeps when it is made again on a later commit.
KEPT = ("id", "author", "at", "check", "overtaken", "strict", "moved", "unforeseen", "finishes", "carried")
EMPTY = ", with empty disks"  # ends a title


def differs(host: str, before: Declared, after: Declared) -> bool:
    """Whether two inventories say something else about a host or group. What all VMs choose from is no VM's own."""
    old, new = before.find(host), after.find(host)
    if old == new or old is None or new is None or host not in after.vms:
        return old != new
    return any(old.get(name) != new.get(name) for name in {*old, *new} - SHARED.keys())


def _title(draft: Draft, there: Sequence[str]) -> str:
    """Return the title of a draft that gives VMs some images which are `there` already."""
    return title_of(draft.edits, draft.before, draft.after, list(map(disks.name_of, there))) if there else draft.title


class Drafts:
    """Writes changes. None of this needs a lock, because the main branch stays where it is."""

    def __init__(self, inventory: Inventory) -> None:
        self.inventory, self.history = inventory, inventory.history
        # The images in the pools; None if that is not known. The application asks the live cluster.
        self.stored: Callable[[], Collection[str] | None] = lambda: None
        # The same for the trash.
        self.trash: Callable[[], Collection[str]] = tuple

    def edit(
        self,
        edits: Sequence[Edit],
        user: User,
        title: str | None = None,
        base: str | None = None,
        *,
        moved: bool = False,
    ) -> Record:
        """Return the change that makes some edits. A VM that has `moved` to another cluster is protected there."""
        if any(edit.new_name for edit in edits):
            return self._rename(edits, user, title, base)
        draft = self.inventory.draft(edits, base)
        if not draft.files and any(edit.leave for edit in edits) and draft.problems:
            raise Refused(*draft.problems)
        if not moved:
            check_removals(draft.edits, draft.before, draft.after)
        stored, known = self.stored() or (), [edit.host for edit in draft.edits if edit.host in draft.before.vms]
        known += [edit.host for edit in draft.edits if edit.new and draft.after.vms.get(edit.host, {}).get(REUSE)]
        back = [image for image in disks.leaving(draft.after, draft.before, known, stored) if image in stored]
        record = self._record(draft, title or _title(draft, back), user)
        record.foretold += disks.reused(back)
        return record

    def foretell_push(self, record: Record) -> list[Effect]:
        """Return what a push does as far as the inventory tells."""
        before, after = (self.inventory.declared(commit) for commit in (record.base, record.commit))
        stored, known = self.stored() or (), [host for host in hosts_of(record) if host in before.vms]
        back = [image for image in disks.leaving(after, before, known, stored) if image in stored]
        return [*foretell(before, after), *consequences(before, after), *disks.reused(back)]

    def renew(self, record: Record, head: str, user: User) -> Record:
        """Return the same change, made on a later commit."""
        if record.reverts:  # Its edits don't say all that it takes back.
            new = self.revert(self.history.get(record.reverts), user, empty_disks=record.empty_disks)
        else:
            before, now = (self.inventory.declared(commit) for commit in (record.base, head))
            same = not any(differs(host, before, now) for host in hosts_of(record))
            title = record.title if same else None
            new = self.edit(rebased(record.edits, before, now), user, title, head, moved=record.moved)
        return new.model_copy(update={name: getattr(record, name) for name in KEPT})

    def _record(self, draft: Draft, title: str | None, user: User, *, pushed: bool = False) -> Record:
        title, before, after = title or draft.title, draft.before, draft.after
        commit, through = self._write(draft, title, user, pushed=pushed)
        record = Record(
            id=commit[:12],
            title=title,
            author=user.name,
            at=datetime.now(UTC),
            edits=list(draft.edits),
            base=before.commit,
            commit=commit,
            through=through,
            diff=self.inventory.diff(before.commit, commit),
            problems=draft.problems,
            warnings=list(draft.warnings),
            foretold=[*draft.foretold, *image_effects(draft.edits, before, after)],
            pushed=pushed,
            trashed=self._trashed(draft.edits, through or commit),
            left=draft.left,
        )
        record.foretold += [] if record.problems else consequences(before, after)
        hosts = hosts_of(record)
        record.of_vms = "tags" in progress.how(record)[2] and only_vms(record.edits, before, after)
        record.of_nodes = before.nodes != after.nodes
        if not pushed:
            members = [vm for edit in draft.edits if edit.whole_group for vm in after.groups.get(edit.host, [])]
            storage = after.groups.get("storage_vms", []) if record.of_nodes else []
            record.concerns = [*hosts, *(vm for vm in members if differs(vm, before, after)), *storage]
        if not record.problems:
            labels.examine(record, before, after)
        record.of_vms = record.of_vms and not record.spreads
        return record

    def _trashed(self, edits: Sequence[Edit], commit: str) -> list[str]:
        """Return the VMs of some edits that a commit removes together with their disks."""
        vms = self.inventory.declared(commit).vms
        own = {edit.host: vms[edit.host] for edit in edits if edit.host in vms}
        return [name for name, vm in own.items() if vm["vm_state"] == "absent" and vm["vm_delete_disks"]]

    def _write(self, draft: Draft, title: str, user: User, *, pushed: bool) -> tuple[str, str]:
        """Commit a draft. A VM whose lines go is removed first, which needs a commit that says so."""
        for edit in draft.edits:
            gone = edit.remove or edit.settings.get("vm_state") == "absent"
            if gone and edit.host in draft.before.groups.get("manager", []):
                text = f"{edit.host} is the manager, which can't remove itself; run site.yml from a clone for that."
                raise Refused(Problem(text=text, about=edit.host))
        removed = [edit for edit in draft.edits if edit.remove and edit.host in draft.before.vms]
        present = [edit for edit in removed if draft.before.vms[edit.host]["vm_state"] == "present"]
        if not present:
            return self.inventory.write(draft, title, user), ""
        if pushed:
            return self._write_files(draft, present, title, user)
        others = [edit for edit in draft.edits if not edit.remove]
        absent = [Edit(host=edit.host, settings={"vm_state": "absent", **edit.settings}) for edit in present]
        through = self.inventory.commit([*others, *absent], title, user, draft.before.commit)
        rest = [edit for edit in draft.edits if edit.remove]
        return self.inventory.commit(rest, title, user, through), through

    def _write_files(self, draft: Draft, removed: Sequence[Edit], title: str, user: User) -> tuple[str, str]:
        """Do the same for a draft that its edits don't describe: its files are the end, and the way adds the VMs."""
        inventory, end = self.inventory, draft.after.layout
        absent = [Edit(host=edit.host, new=True, settings={"vm_state": "absent"}) for edit in removed]
        lines = inventory.draft(absent, inventory.write(draft, title, user)).files
        through = inventory.write(inventory.draft_files([], {**draft.files, **lines}, draft.before.commit), title, user)
        files = {name: end.read(name) if name in end.names else None for name in lines}
        return inventory.write(inventory.draft_files([], files, through), title, user), through

    # -- another name

    def _rename(self, edits: Sequence[Edit], user: User, title: str | None, base: str | None) -> Record:
        old, new, before = edits[0].host, edits[0].new_name, self.inventory.declared(base)
        edit = Edit(host=old, new_name=new)
        if [one.model_dump() for one in edits] != [edit.model_dump()]:
            raise Refused(Problem(text="Rename one VM at a time, and change nothing else with it.", field="new_name"))
        found, others = renamed_files(before, old, new), referrers(before, old)
        if user.vms is not None and not others.keys() <= set(user.vms):
            why = f"Something that doesn't belong to you refers to {old} by its name. Ask who runs the cluster."
            raise Forbidden(Problem(text=why, about=old))
        draft = self.inventory.draft_files([edit], found.files, before.commit)
        check_renamed(before, draft.after, old, new)
        # Its diff may show what tenants must not see, and only who may edit all of that may apply it.
        beyond = bool(others) and user.vms is None
        record = self._record(replace(draft, warnings=found.warnings), title, user, pushed=beyond)
        record.foretold = list(renaming_effects(old, new, before, draft.after, others))
        record.concerns, record.left = [old, new], {old: before.order[old]}
        record.rights, record.strict = USERS in others.values(), True
        return record

    # -- the way back

    def revert(self, record: Record, user: User, *, empty_disks: bool = False, begun: bool = True) -> Record:
        """Return the change that takes another one back. Raise Refused if later changes are in the way."""
        if renamed := [Edit(host=edit.new_name, new_name=edit.host) for edit in record.edits if edit.new_name]:
            return self._rename(renamed, user, None, None).model_copy(update={"reverts": record.id})
        now = self.inventory.declared()
        if taken := [edit.host for edit in record.edits if edit.remove and edit.host in now.vms]:
            raise Conflict(f"There is another {taken[0]} now, so this one can't come back; rename that one first.")
        draft = self._push_back(record) if record.pushed else self._edits_back(record, user)
        check_removals(draft.edits, draft.before, draft.after)
        there, lost = self._images(record, draft, begun=begun)
        # What can still come back does, unless that is all: then people don't want it.
        trash = self.trash() if empty_disks else lost
        empty = [image for image in lost if image not in trash] or (lost if empty_disks else [])
        back = [image for image in lost if image not in empty]
        title = coming_back(_title(draft, [*there, *back])) + (EMPTY if empty else "")
        returning = [vm for vm in dict.fromkeys(map(owner, [*there, *back])) if not disks.images_of(draft.before, vm)]
        new = self._record(self._reusing(draft, returning, user), title, user, pushed=record.pushed)
        new.reverts, new.empty_disks, new.restores = record.id, empty_disks, back
        new.foretold += [*disks.reused(there), *disks.restored(new.restores), *disks.emptied(empty)]
        new.problems += self._objections(record, new, returning)
        new.strict = bool(new.restores)
        return new

    def _reusing(self, draft: Draft, vms: Sequence[str], user: User) -> Draft:
        """Return a draft in which VMs ask for their old disks. No run gives them those otherwise."""
        asking = [Edit(host=vm, settings={REUSE: True}) for vm in vms if not draft.after.vms[vm][REUSE]]
        if not asking:
            return draft
        lines = self.inventory.draft(asking, self.inventory.write(draft, draft.title, user)).files
        return self.inventory.draft_files(draft.edits, {**draft.files, **lines}, draft.before.commit)

    def _edits_back(self, record: Record, user: User) -> Draft:
        before, after, now = map(self.inventory.declared, (record.base, record.commit, None))
        if edits := removal(record.edits, before, after, now):
            return self.inventory.draft(edits, now.commit)
        # A VM that comes back by an edit must be the tenant's again.
        own = {vm: group for vm, groups in record.left.items() for group in groups if group in user.groups}
        edits = [edit.model_copy(update={"group": own.get(edit.host, edit.group)}) for edit in record.edits]
        draft = self.inventory.way_back(record.model_copy(update={"edits": edits}))
        named = [with_names(edit, draft.before, draft.after, disks.pools_of(now)[0]) for edit in draft.edits]
        return draft if named == list(draft.edits) else self.inventory.draft(named, now.commit)

    def _push_back(self, record: Record) -> Draft:
        """Return all of a push taken back, or refuse: its edits may be a small part of it."""
        head = self.inventory.head()
        try:
            files = merge(self.inventory.git, head, record)
        except GitError:
            text = f"{record.title}: the same lines have changed since; revert the later change first, or push."
            raise Conflict(text) from None
        return self.inventory.draft_files(
            list(opposite(record.edits, self.inventory.declared(record.base))), files, head
        )

    def _images(self, record: Record, draft: Draft, *, begun: bool) -> tuple[list[str], list[str]]:
        """Return the images that VMs get again: those that are in their pools, and those that are no longer."""
        hosts, stored = hosts_of(record), self.stored()
        trashed = (record.trashed or self._trashed(record.edits, record.commit)) if begun or stored is None else []
        back = disks.leaving(draft.after, draft.before, hosts, stored)
        # When they were taken away, Ceph may have known better than the settings which there are.
        known = {owner(image) for image in record.images}
        vms = {owner(image) for image in back}
        back = [one for one in back if owner(one) not in known] + [one for one in record.images if owner(one) in vms]
        # What is known about the pools may be older than the removal.
        there = [image for image in back if owner(image) not in trashed and (stored is None or image in stored)]
        return there, [image for image in back if image not in there]

    def _objections(self, record: Record, new: Record, returning: Sequence[str]) -> Iterator[Problem]:
        """Yield why images can't come back from the trash, or VMs to their images."""
        vms = list(dict.fromkeys(map(owner, new.restores)))
        if vms and not new.of_vms:
            text = f"The disks of {some(vms)} can't leave the trash together with the rest of this change."
            yield Problem(text=f"{text} Restore them on the page Storage, and push the way back.", about=some(vms))
        for vm in dict.fromkeys([*vms, *returning]):
            later = [one for one in self.history.list(vm) if one.merged and one.at > record.at and not one.reverts]
            if any(edit.new or edit.new_name == vm for one in later for edit in one.edits if vm in edit.hosts):
                text = f"There was another {vm} since, whose disks would be taken for these."
                yield Problem(text=f"{text} Restore the right ones on the page Storage, and add the VM.", about=vm)
