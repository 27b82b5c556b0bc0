"""The inventory in its git repository."""

from __future__ import annotations

import dataclasses
import threading
from collections import OrderedDict
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass
from functools import cache, cached_property
from pathlib import Path

from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.plugin_utils.cluster.inventory import MOST_HOSTS
from ansible_collections.cairn.hci.plugins.plugin_utils.common.renamed import with_new_names
from ansible_collections.cairn.hci.plugins.plugin_utils.common.schema import some
from ansible_collections.cairn.hci.plugins.plugin_utils.planning.footprint import packed

from cairn.errors import Conflict, Refused
from cairn.limits import FILE_BYTES, flaw, too_large
from cairn.models import AuditKind, AuditResult, Change, Edit, Effect, Problem, Role, User
from cairn.server.audit import AuditLog
from cairn.server.data import open_data
from cairn.server.inventory.declared import Declared, understand
from cairn.server.inventory.diff import diff
from cairn.server.inventory.files.edits import Editor
from cairn.server.inventory.files.entries import Cut, differing
from cairn.server.inventory.files.groups import GroupEditor, missed
from cairn.server.inventory.files.layout import Layout
from cairn.server.inventory.findings import added, check_lines, check_read, findings_in
from cairn.server.inventory.git import Git, GitError
from cairn.server.inventory.history import History, Record
from cairn.server.inventory.networks.words import foretell, network_title
from cairn.server.inventory.outline import Excerpt, Outline, footprints_in, narrowed, outline, texts, updated
from cairn.server.inventory.pushes import compare
from cairn.server.inventory.quotas import Live, exceeded
from cairn.server.inventory.reader import Reader
from cairn.server.inventory.revert import drops_later, merge, opposite
from cairn.server.inventory.secrets import Secrets
from cairn.server.inventory.trees import Trees
from cairn.server.inventory.words import title_of
from cairn.server.settings import Settings
from cairn.server.texts import without_logins
from cairn.values import for_json

KEPT = 16  # commits whose declarations stay in memory


class Overtaken(Conflict):
    """Somebody else has changed the inventory meanwhile."""


@dataclass(frozen=True)
class Draft:
    """Edits that nobody has committed yet."""

    edits: Sequence[Edit]
    files: Mapping[str, str | None]  # their new texts; None removes one
    before: Declared
    after: Declared
    secrets: Secrets
    live: Live
    warnings: Sequence[Effect] = ()

    @property
    def title(self) -> str:
        """What changes, in words."""
        return network_title(self.edits, self.before, self.after) or title_of(self.edits, self.before, self.after)

    @property
    def foretold(self) -> list[Effect]:
        """What will happen to networks and security groups, which needs no look at the nodes."""
        return [] if self.problems else foretell(self.before, self.after)

    @property
    def left(self) -> dict[str, list[str]]:
        """The groups of each VM that is removed."""
        gone = [edit.host for edit in self.edits if edit.remove and edit.host in self.before.vms]
        return {vm: self.before.order[vm] for vm in gone}

    @property
    def mistakes(self) -> list[Problem]:
        """What Ansible and the checks of the variables find afterwards, and didn't before."""
        hosts = [edit.host for edit in self.edits]
        return list(added(self.before.findings, (one.locate(self.edits) for one in self.after.findings), hosts))

    @property
    def problems(self) -> list[Problem]:
        """What is wrong because of the edits. Each of them must have had its effect."""
        problems = self.mistakes
        known = {problem.field for problem in problems}
        for edit in self.edits:
            now = self.after.find(edit.host) or {}
            if edit.new and not (now or problems or edit.whole_group):
                text = f"{edit.host}: the group {edit.group} is not part of vms or nodes; choose another one."
                problems.append(Problem(text=text, about=edit.host))
            if edit.remove and now:
                text = f"{edit.host} is also in a range, or in a part of the inventory that can't be edited here."
                problems.append(Problem(text=f"{text} Remove it there.", about=edit.host))
            for name, value in self.secrets.hide(edit.settings).items():
                if name in now and value is not None and name not in known and self._differ(name, now[name], value):
                    text = (
                        f"{edit.host}: {name} has another value in a part of the inventory that can't be edited here."
                    )
                    problems.append(Problem(text=text, about=edit.host, field=name))
        return [*problems, *missed(self.edits, self.before, self.after), *exceeded(self.before, self.after, self.live)]

    def _differ(self, name: str, one: object, other: object) -> bool:
        """Whether two values of a setting mean something else; 4 and "4" are the same."""
        one, other = self.after.lean(name, one), self.after.lean(name, other)
        return one != other and str(one) != str(other)


def understood(edit: Edit) -> Edit:
    """Return an edit with today's names, in the types of JSON. Raise Refused for a value that can't be written."""
    for name, value in edit.settings.items():
        if why := flaw(value):
            raise Refused(Problem(text=f"{edit.host}: {name} {why}.", about=edit.host, field=name))
    try:
        return edit.model_copy(update={"settings": for_json(with_new_names(edit.settings))})
    except ResourceError as error:
        raise Refused(str(error)) from None


def check_sizes(files: Mapping[str, str | None]) -> None:
    """Raise Refused for a file that nobody could push any more."""
    for name, text in files.items():
        if text and len(text.encode(errors="surrogateescape")) > FILE_BYTES:
            raise Refused(f"With this change, {too_large(name)}")


def edited(before: Declared, edits: Sequence[Edit]) -> tuple[dict[str, str | None], list[Effect], Outline | None]:
    """Return the files that edits change, and the editor's warnings. If an excerpt was enough, also their outline."""
    if before.outline and before.outline.allows(edits):
        short = before.outline.for_editor(edits)
        editor = Editor(dataclasses.replace(before, layout=narrowed(before.layout, short)))
        written = editor.apply(edits)
        if known := before.outline.after(short, written):
            return texts({name: known.files[name] for name in written}), editor.warnings, known
    editor = GroupEditor(before)
    return editor.apply(edits), editor.warnings, None


def record_commit(settings: Settings, git: Git, commit: str, who: str) -> None:
    """Tell the audit log that the main branch has moved to a commit."""
    title = git.text("log", "-1", "--format=%s", commit)
    AuditLog(settings).record(AuditKind.CHANGE, who, title, AuditResult.DONE, id=commit[:12])


class Inventory:
    """Reads, edits and commits. People push to the same repository."""

    def __init__(self, settings: Settings) -> None:
        open_data(settings.home)
        self.settings = settings
        self.git = Git(settings.home / "inventory.git")
        self.git.create()
        self.reader = Reader(settings)
        self.live = Live()  # The application asks the cluster.
        self._trees = Trees(settings.home, self.git)
        self._known: OrderedDict[str, Declared] = OrderedDict()
        self._lock = threading.Lock()
        self._reading = threading.Lock()

    @cached_property
    def history(self) -> History:
        """The changes, which the hook of a push must leave alone."""
        return History(self.settings.home / "changes", self.git)

    @cached_property
    def secrets(self) -> Secrets:
        """What must never be shown."""
        return Secrets(self.reader.specs())

    def head(self) -> str:
        """Return the newest commit. Raise Refused if the repository is empty."""
        if found := self.git.head():
            return found
        raise Refused("The manager has no inventory yet; run site.yml, which copies yours, or push it.")

    def latest(self, commit: str) -> str:
        """Return the commit to run for an older one: a run that waited, or is repeated, must not undo later changes."""
        head = self.head()
        if head == commit or not self.git.contains(head, commit):
            return commit
        # To remove a VM, its lines are needed once more.
        removal = next((one for one in self.history.list() if one.through == commit), None)
        if removal is None or removal.commit == head:
            return commit if removal else head
        gone = [edit for edit in removal.edits if edit.remove]
        draft = self.way_back(removal.model_copy(update={"base": commit, "edits": gone}))
        return self.write(draft, removal.title, User(name=removal.author, role=Role.CHANGE))

    def tree(self, commit: str) -> Path:
        """Return a folder with the files of a commit, to run playbooks from. Raise Refused if a line is unreadable."""
        check_lines(self.declared(commit).findings)
        return self._trees.get(self.git.commit(commit))

    def excerpt(self, commit: str, vms: Collection[str]) -> Excerpt | None:
        """Return what the plan of some VMs needs of a commit, which takes no checkout; None if it needs the `tree`."""
        declared = self.declared(commit)
        if (known := declared.outline) is None:
            return None
        shown = known.needed(vms)
        return Excerpt(
            tree=str(self._trees.get(known.root)),
            files=known.excerpt(shown, declared.layout),
            others=packed(item for item in known.vms.items() if item[0] not in shown),
            whole=texts(known.files),
            inventory=self.settings.inventory,
            more=[str(self.settings.connection)] if self.settings.connection else [],
        )

    def declared(self, commit: str | None = None) -> Declared:
        """Return what a commit declares; the newest one by default."""
        if commit and (found := self._recall(commit)):
            return found
        name = self.git.commit(commit) if commit else self.head()
        if found := self._recall(name):
            return found
        with self._reading:  # Whoever asks for the same meanwhile gets it, too.
            return self._recall(name) or self._remember(self._read(name, {}))

    def doubts(self, commit: str) -> list[str]:
        """Return preflight's warnings about a commit. Raise Refused if it can't be read."""
        answer = self.reader.read(self._trees.get(commit), {})
        check_read(findings_in(answer))
        return list(answer["warnings"])

    def _recall(self, commit: str) -> Declared | None:
        with self._lock:
            if commit in self._known:
                self._known.move_to_end(commit)
            return self._known.get(commit)

    def _remember(self, declared: Declared) -> Declared:
        with self._lock:
            self._known[declared.commit] = declared
            while len(self._known) > KEPT:
                self._known.popitem(last=False)
        return declared

    def _layout(self, commit: str, files: Mapping[str, Cut | str | None]) -> Layout:
        """Return where a commit has its variables, with `files` in place of its own."""
        there = self.git.files(commit)
        names = {name for name, blob in there.items() if blob.is_file} | files.keys()

        @cache  # An edit asks for the same file many times.
        def read(name: str) -> str:
            new = files.get(name)
            return self.git.read(there[name]).decode(errors="surrogateescape") if new is None else str(new)

        gone = {name for name, text in files.items() if text is None}
        outside = dict.fromkeys(self._trees.others(), "is not in git, because it is large or has a private key")
        outside |= {name: "is a link" for name, blob in there.items() if not blob.is_file}
        return Layout(names - gone, read, self.settings.inventory, outside)

    def _read(self, commit: str, files: Mapping[str, str | None]) -> Declared:
        """Return what a commit declares, with `files` in place of its own."""
        try:
            answer = self.reader.read(self._trees.get(commit), files)
        except Refused as error:
            answer = {"errors": [{"text": one.text} for one in error.problems]}
        answer = {"hosts": {}, "groups": {}} | answer
        found = understand(answer, commit, self._layout(commit, files), self.reader.specs(), findings_in(answer))
        if known := outline(answer, commit, files, found.layout):
            found = dataclasses.replace(found, outline=known, layout=self._layout(commit, known.files))
        with self._lock:
            latest = next(reversed(self._known.values()), None)
        return found.sharing(latest) if latest else found

    def _read_vms(self, before: Declared, edits: Sequence[Edit], known: Outline) -> Declared | None:
        """Return what is declared after edits of VMs, with the files of `known`; None unless an excerpt can tell."""
        names, layout = {edit.host for edit in edits}, self._layout(known.root, known.files)
        shown, needed = set[str](), known.needed(names) | names
        while not needed <= shown:  # An edit may tie a VM to others.
            shown |= needed
            answer = self.reader.read(self._trees.get(known.root), known.excerpt(shown, layout))
            if "footprints" not in answer:
                return None
            known = dataclasses.replace(known, vms=updated(known.vms, footprints_in(answer), names))
            needed = known.needed(names)
        expected = shown - {edit.host for edit in edits if edit.remove}
        if answer["problems"] or answer["footprints"].keys() != expected or len(known.vms) > MOST_HOSTS["vms"]:
            return None
        own = answer | {"hosts": {name: host for name, host in answer["hosts"].items() if name in names}}
        return before.with_vms(names, understand(own, before.commit, layout, before.specs, []), known)

    # -- edits

    def draft(self, edits: Sequence[Edit], base: str | None = None) -> Draft:
        """Return edits as they would be written. Raise Refused if that's impossible."""
        edits = [understood(edit) for edit in edits]
        before = self.declared(base)
        check_read(before.findings)
        files, warnings, known = edited(before, [self._sealed(edit) for edit in edits])
        check_sizes(files)
        after = None
        if files and all(before.is_power(edit) for edit in edits):  # A stop shouldn't wait for Ansible.
            layout = self._layout(known.root, known.files) if known else self._layout(before.commit, files)
            after = before.with_power(edits, layout, known)
        elif files and known:
            after = self._read_vms(before, edits, known)
        after = after or self.draft_files(edits, files, before.commit).after
        return Draft(edits, files, before, after, self.secrets, self.live, warnings)

    def _sealed(self, edit: Edit) -> Edit:
        """Return an edit of nodes or the manager with its secrets encrypted, if the manager has a password for that."""
        own = {name: value for name, value in edit.settings.items() if not name.startswith("vm_")}
        sealed = self.secrets.sealed("", own, self.reader.encrypt) if self.reader.has_vault else {}
        return edit.model_copy(update={"settings": edit.settings | sealed})

    def draft_files(self, edits: Sequence[Edit], files: Mapping[str, str | None], base: str | None = None) -> Draft:
        """Return new texts of files as a draft. Raise Refused if the inventory could then not be read."""
        check_sizes(files)
        before = self.declared(base)
        after = self._read(before.commit, files) if files else before
        check_read(after.findings)
        return Draft(edits, files, before, after, self.secrets, self.live)

    def way_back(self, record: Record) -> Draft:
        """Return the opposite of a change. Raise Refused if later changes are in the way."""
        edits = list(opposite(record.edits, self.declared(record.base)))
        if any(edit.remove and not edit.whole_group for edit in edits):  # A VM goes before its lines do.
            return self.draft(edits)
        try:
            return self.draft_files(edits, merge(self.git, self.head(), record))
        except GitError:
            if not edits or drops_later(edits, self.declared(record.commit), self.declared()):
                text = f"{record.title}: the same lines have changed since; revert the later change first."
                raise Refused(text) from None
            return self.draft(edits)

    def preview(self, edits: Sequence[Edit]) -> tuple[str, list[Problem]]:
        """Return the diff of edits, and what is wrong with them. Nothing is written."""
        try:
            draft = self.draft(edits)
        except Refused as error:
            return "", error.problems
        return self._compare(draft.before, draft.after, draft.files), draft.problems

    def commit(self, edits: Sequence[Edit], title: str, user: User, base: str) -> str:
        """Commit edits beside the main branch, and return the commit."""
        return self.write(self.draft(edits, base), title, user)

    def write(self, draft: Draft, title: str, user: User) -> str:
        """Commit a draft beside the main branch."""
        if not draft.files:
            again = ' Choose "Replace a server" under Maintenance.' * any(edit.replaced for edit in draft.edits)
            raise Refused(f"This is what the inventory says already.{again}")
        content = {
            name: None if text is None else text.encode(errors="surrogateescape") for name, text in draft.files.items()
        }
        commit = self.git.write(draft.before.commit, content, title or draft.title, user.name, self._trees.scratch())
        self._remember(dataclasses.replace(draft.after, commit=commit))
        return commit

    def explain(self, commit: str, message: str, user: User) -> str:
        """Return the same commit with another message, also beside the main branch."""
        new = self.git.reword(commit, message, user.name)
        self._remember(dataclasses.replace(self.declared(commit), commit=new))
        return new

    def advance(self, commit: str, base: str, why: str, user: User) -> None:
        """Make a commit the newest one. Raise Overtaken if the newest one isn't its base any more."""
        if not self.git.move(commit, base, why, user.name):
            raise Overtaken("Somebody else has changed the inventory meanwhile; look at the change again.")
        record_commit(self.settings, self.git, commit, user.name)

    def diff(self, old: str, new: str) -> str:
        """Return the difference between two commits, without secrets."""
        before, after = self.git.files(old), self.git.files(new)
        names = {name for name in before.keys() | after.keys() if before.get(name) != after.get(name)}
        return self._compare(self.declared(old), self.declared(new), names)

    def _compare(self, old: Declared, new: Declared, names: Iterable[str]) -> str:
        lines: list[str] = []
        cuts = [one.outline.cuts if one.outline else {} for one in (old, new)]
        for name in sorted(names):
            before, after = (
                differing(cuts[0][name], cuts[1][name])
                if all(name in one for one in cuts)
                else (one.layout.read(name) if name in one.layout.names else None for one in (old, new))
            )
            lines += diff(name, before, after, self.secrets)
        return "\n".join(lines)

    # -- the past

    def notice_pushes(self) -> None:
        """Make a change of each push since the last look."""
        self.history.notice(self._describe_push)

    def _describe_push(self, old: str, new: str) -> tuple[str, list[Edit], str]:
        """Return the title of a push, the edits that would have done the same, and its diff."""
        subjects = self.git.text("log", "--format=%s", f"{old}..{new}").splitlines()
        edits = list(compare(self.declared(old), self.declared(new)))
        hosts = some([edit.host for edit in edits]) or "no host changes"
        title = subjects[0] if len(subjects) == 1 else f"{len(subjects)} changes pushed with git: {hosts}"
        return title, edits, self.diff(old, new)

    def log(self, host: str = "", limit: int = 100) -> list[Change]:
        """Return the latest changes that the main branch has, of a host or of all; the last one first."""
        self.notice_pushes()
        return [self.public(record.as_change()) for record in self.history.list(host) if record.merged][:limit]

    def public(self, change: Change) -> Change:
        """Return a change without the secrets in its edits, and without the logins in its URLs."""
        edits = [edit.model_copy(update={"settings": self.secrets.hide(edit.settings)}) for edit in change.edits]
        return without_logins(change.model_copy(update={"edits": edits}))
