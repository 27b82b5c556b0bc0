"""Creates and removes groups of VMs, and lets VMs join and leave them."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from functools import cached_property

from ansible_collections.cairn.hci.plugins.plugin_utils.vm.labels import COMMON_GROUPS

from cairn.errors import Refused
from cairn.models import Edit, Problem
from cairn.server.inventory.declared import Declared
from cairn.server.inventory.files import ini
from cairn.server.inventory.files.document import name_of, pairs
from cairn.server.inventory.files.edits import BY_HAND, Editor
from cairn.server.inventory.files.layout import Place
from cairn.server.inventory.files.steps import Step
from cairn.words import hint

# Ansible warns of any other.
NAME = re.compile(r"[a-z_][a-z0-9_]{0,63}", re.IGNORECASE)
# These say what a host is.
ROLES = ("nodes", "manager", "storage_vms")


def groups_of_vms(declared: Declared) -> list[str]:
    """Return the groups that VMs can join and leave."""
    own = (name for name, hosts in declared.groups.items() if all(host in declared.vms for host in hosts))
    return sorted(name for name in own if name not in (*COMMON_GROUPS, *ROLES))


def missed(edits: Sequence[Edit], before: Declared, after: Declared) -> Iterator[Problem]:
    """Yield where the groups are not as the edits want them, or where that has done more than regrouping."""
    for edit in (edit for edit in edits if edit.join or edit.leave):
        host, had, has = edit.host, before.order.get(edit.host, []), after.order.get(edit.host, [])
        texts = [f"{host} can't join {group} here; edit the file." for group in edit.join if group not in has]
        texts += [
            f"{host} is also in {group} through a range or another group; leave that one, or edit the file."
            for group in edit.leave
            if group in has
        ]
        if any((role in had) != (role in has) for role in ROLES):
            texts.append(f"That would change what {host} is for the cluster; edit the file.")
        old, new = (one.vms.get(host, {}).get("vm_state") for one in (before, after))
        if old != new and not edit.new and "vm_state" not in edit.settings:
            texts.append(f"That would change vm_state of {host}, but a VM is only created or removed by its name.")
        yield from (Problem(text=text, about=host) for text in texts)


class GroupEditor(Editor):
    """An editor that also knows the edits which regroup."""

    def __init__(self, declared: Declared) -> None:
        super().__init__(declared)
        self.created: list[str] = []
        self.removed: list[str] = []
        self.moved: set[tuple[str, str]] = set()  # the hosts and settings that are written with an entry that moves
        self.ini_leaving: list[tuple[str, str]] = []  # each host after its group

    @cached_property
    def known(self) -> list[str]:
        """The groups that VMs can join and leave."""
        return groups_of_vms(self.declared)

    def apply(self, edits: Sequence[Edit]) -> dict[str, str | None]:
        """Return the new texts of the files that change. Raise Refused with all reasons."""
        own = [edit for edit in edits if edit.regroups]
        self.created = list(dict.fromkeys(edit.host for edit in own if edit.whole_group and edit.new))
        self.removed = list(dict.fromkeys(edit.host for edit in own if edit.whole_group and edit.remove))
        joins = list(dict.fromkeys((group, edit.host) for edit in own for group in edit.join))
        leaves = list(dict.fromkeys((group, edit.host) for edit in own for group in edit.leave))
        problems = [one for edit in own for one in self.objections(edit, joins, leaves)]
        if problems:
            raise Refused(*{one.text: one for one in problems}.values())
        for group in self.created:
            self.create(group, is_empty=all(group != other for other, _host in joins))
        for group, host in joins:
            if group not in self.declared.order.get(host, ()):
                self.join(group, host)
        for host in dict.fromkeys(host for _group, host in leaves):
            wanted = {name: value for edit in edits if edit.host == host for name, value in edit.settings.items()}
            self.leave(host, [group for group, other in leaves if other == host], wanted)
        for group in self.removed:
            for entry in self.layout.entries_of(group):
                self.change(Place(entry.file, entry.path[:-1]), group, group, [Step("drop", entry.path)])
        return super().apply([edit for edit in edits if not (edit.regroups and edit.whole_group)])

    def objections(
        self, edit: Edit, joins: Sequence[tuple[str, str]], leaves: Sequence[tuple[str, str]]
    ) -> Iterator[Problem]:
        """Yield what is wrong with an edit. `joins` and `leaves` are those of the whole change."""
        host = edit.host
        if edit.whole_group:
            if edit.settings or edit.join or edit.leave or (edit.new and edit.remove):
                why = f"Create or remove the group {host} by an edit that does nothing else."
            else:
                why = self.why_not_new(host) if edit.new else self.why_not_gone(host, joins, leaves)
            yield from [Problem(text=why, about=host, field="group")] if why else []
            return
        if edit.remove or not (edit.new or host in self.declared.vms):
            yield Problem(text=f"The inventory has no VM {host} that stays, so it has no groups.", about=host)
        for field, groups in (("join", edit.join), ("leave", edit.leave)):
            texts = [self.why_unknown(group) for group in groups if group not in self.created]
            yield from (Problem(text=text, about=host, field=field) for text in texts if text)
        for group in (group for group in edit.join if (group, host) in leaves):
            yield Problem(text=f"{host} can't both join and leave {group}.", about=host, field="leave")

    def why_unknown(self, group: str) -> str:
        """Return why a group is none for VMs to choose, if so."""
        if group not in self.declared.groups:
            return f"The inventory has no group {group}{hint(group, self.known) or '; create it first.'}"
        return "" if group in self.known else f"The group {group} belongs to the cluster itself; choose another one."

    def why_not_new(self, group: str) -> str:
        """Return why there can't be a new group with this name, if so."""
        if not NAME.fullmatch(group):
            return f"{group!r} is not a name for a group; use up to 64 letters, digits and _, and no digit first."
        taken = {*self.declared.groups, *self.declared.groups.get("all", ()), *COMMON_GROUPS, *ROLES}
        return f"The inventory has {group} already; choose another name." if group in taken else ""

    def why_not_gone(self, group: str, joins: Sequence[tuple[str, str]], leaves: Sequence[tuple[str, str]]) -> str:
        """Return why a group can't be removed, if so."""
        if why := self.why_unknown(group):
            return why
        staying = set(self.declared.groups[group]) - {host for other, host in leaves if other == group}
        faults = {
            "still has VMs; let them leave it first": staying or any(other == group for other, _host in joins),
            "has settings; return them to their defaults first": self.declared.find(group),
            "has other groups in it; edit the file": any(
                "children" in self.layout.keys(entry) for entry in self.layout.entries_of(group)
            ),
            "gives users their rights; take it from them first": any(
                group in (user.get("vms") or ()) for user in self.declared.users or ()
            ),
        }
        return next((f"The group {group} {text}." for text, found in faults.items() if found), "")

    def create(self, group: str, *, is_empty: bool) -> None:
        """Add a group below vms, so that it can get new VMs, and its settings count more."""
        home = self.members("vms")
        if home.file in self.ini_hosts:
            self.joining[home.file, "vms:children"].append(group)
            self.joining[home.file, group] = []
            return
        children = Place(home.file, (*home.path[:-1], "children"))
        self.change(children, group, group, [Step("put", (*children.path, group), {})])
        if is_empty:
            self.change(Place(home.file), group, group, [Step("put", (group,), {"hosts": {}})])

    def join(self, group: str, host: str) -> None:
        """Add a VM to a group. Its settings stay where they are."""
        place = Place(self.members("vms").file, (group, "hosts")) if group in self.created else self.members(group)
        if place.file in self.ini_hosts:
            self.joining[place.file, group].append(host)
        else:
            self.change(place, host, host, [Step("put", (*place.path, host))])

    def update(self, edit: Edit) -> None:
        """Change the settings of a host that haven't moved."""
        rest = {name: value for name, value in edit.settings.items() if (edit.host, name) not in self.moved}
        super().update(edit.model_copy(update={"settings": rest}))

    def leave(self, host: str, groups: Sequence[str], wanted: Mapping[str, object]) -> None:
        """Take a VM out of groups. It is then in vms itself, with the settings of their entries, or `wanted` ones."""
        self.ini_leaving += [(group, host) for group in groups]
        entries = self.layout.hosts.get(host, [])
        old = [entry for entry in entries if entry.path[-3] in groups]
        settings = {name: value for entry in old for name, value in self.written(entry).items()}
        for name in (name for name in wanted if old and all(place in old for place in self.holding(host, name))):
            self.moved.add((host, name))
            settings[name] = self.declared.lean(name, wanted[name])
        settings = {name: value for name, value in settings.items() if value is not None}
        for entry in (entry for entry in old if entry.path[-3] not in self.removed):
            self.change(Place(entry.file, entry.path[:-1]), host, host, [Step("drop", entry.path)])
        home = next((entry for entry in entries if entry.path[-3] == "vms"), None)
        place = home or self.members("vms")
        document = self.layout.document(place.file)
        if old and (place.file in self.ini_hosts or (settings and document and document.is_json)):
            raise Refused(
                Problem(text=f"The entry of {host} would have to move to {place.file}, {BY_HAND}", about=host)
            )
        if home:
            for name, value in settings.items():
                self.change(home, name, host, [Step("put", (*home.path, name), value)])
        elif old:
            self.change(place, host, host, [Step("put", (*place.path, host), settings or None, self.is_block(place))])

    def written(self, entry: Place) -> dict[str, object]:
        """Return the settings in an entry as they are written, with their templates and tags."""
        document = self.layout.document(entry.file)
        found = document.pair(entry.path) if document else None
        settings: dict[str, object] = {name_of(key): value for key, value in pairs(found[1] if found else None)}
        if "<<" in settings or (settings and document and document.is_json):
            host = str(entry.path[-1])
            text = f"{entry.file} has the settings of {host} in {entry.path[-3]}, as JSON or with <<, {BY_HAND}"
            raise Refused(Problem(text=text, about=host))
        return settings

    def write_ini(self) -> Iterator[tuple[str, str]]:
        """Yield the INI files whose hosts or groups change, with their new texts."""
        written = dict(super().write_ini())
        for file in self.ini_hosts:
            text = written.get(file, self.layout.read(file))
            for group, host in self.ini_leaving:
                text = ini.leave(text, group, host)
            for group in self.removed:
                text = ini.drop_group(text, group)
            if text != self.layout.read(file):
                yield file, text
