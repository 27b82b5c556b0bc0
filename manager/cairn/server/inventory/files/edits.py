"""Writes edits into the files of an inventory, each where its value stands."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Callable, Iterator, Sequence
from typing import Any

import yaml
from ansible_collections.cairn.hci.plugins.plugin_utils.renamed import new_name, spellings

from cairn.errors import Missing, Refused
from cairn.models import Edit, Problem
from cairn.server.inventory.declared import Declared
from cairn.server.inventory.files import text
from cairn.server.inventory.files.compare import same_but
from cairn.server.inventory.files.document import CannotEdit, Path
from cairn.server.inventory.files.layout import Place
from cairn.server.inventory.secrets import HIDDEN

NAME = re.compile(r"[a-z0-9][a-z0-9._-]*", re.IGNORECASE)
# SSH gets these on its command line, so they must not look like options.
REACHED = {
    "ansible_host": re.compile(r"[a-z0-9:][a-z0-9.:%_-]*", re.IGNORECASE),
    "ansible_user": re.compile(r"[a-z_][a-z0-9._-]*", re.IGNORECASE),
}


class Editor:
    """Collects the files that change."""

    def __init__(self, declared: Declared) -> None:
        self.declared = declared
        self.layout = declared.layout
        self.files: dict[str, str | None] = {}
        self.touched: defaultdict[str, list[Path]] = defaultdict(list)

    def apply(self, edits: Sequence[Edit]) -> dict[str, str | None]:
        """Return the new texts of the files that change; None removes a file. Raise Refused with all reasons."""
        problems = []
        for edit in edits:
            problems += list((check_group if edit.whole_group else check)(edit, self.declared))
        if sum(edit.replaced for edit in edits) > 1:
            problems.append(Problem(text="Replace one server at a time."))
        if problems:
            raise Refused(*problems)
        for edit in edits:
            if edit.remove:
                self.remove(edit.host)
            elif edit.new:
                self.add(edit)
            else:
                self.update(edit)
        for file, new in self.files.items():
            old = self.layout.read(file) if file in self.layout.names else ""
            if new is not None and not same_but(old, new, self.touched[file]):
                why = "this can't be changed here without changing something else; edit the file."
                raise Refused(f"{file}, line {self.line(file)}: {why}")
        return self.files

    def line(self, file: str) -> int:
        """Return the line of the first change of a file."""
        document, path = self.layout.document(file), self.touched[file][0]
        found = document and (document.pair(path) or document.pair(path[:-1]))
        return found[1].start_mark.line + 1 if found else 1

    def change(self, place: Place, step: str, edit: Callable[[str, Path], str], host: str) -> None:
        """Change one entry of a dictionary."""
        path = (*place.path, step)
        now = self.files.get(place.file)
        if now is None:
            now = self.layout.read(place.file) if place.file in self.layout.names else "---\n"
        try:
            self.files[place.file] = edit(now, path)
        except CannotEdit as error:
            field, comma = step if step != host else "", "," if str(error).startswith("line ") else ":"
            raise Refused(Problem(text=f"{place.file}{comma} {error}", about=host, field=field)) from None
        there = self.layout.document(place.file) if place.file in self.layout.names else None
        self.touched[place.file].append(path if there and there.pair(place.path) else place.path)

    def update(self, edit: Edit) -> None:
        """Change the settings of a host. One that the inventory has under its old name keeps that."""
        written = self.layout.settings(edit.host, self.declared.order.get(edit.host, []))
        for name, value in edit.settings.items():
            for spelling in spellings(name, written) or [name]:
                self.set(edit.host, spelling, value)

    def set(self, host: str, name: str, value: Any) -> None:
        """Change a setting of a host, or return it to its default."""
        there = self.declared.variables(host).get(new_name(name))
        old, new = (self.declared.lean(new_name(name), one) for one in (there, value))
        holding = [place for place in self.layout.own(host) if name in self.layout.keys(place)]
        if value is None:
            if name in self.declared.given.get(host, ()) and name not in self.layout.settings(
                host, self.declared.order[host]
            ):
                why = f"{host}: {name} is set in a part of the inventory that can't be edited here; change it there."
                raise Refused(Problem(text=why, about=host, field=name))
            for place in holding:
                self.change(place, name, text.drop, host)
        elif old == new:
            return
        elif holding:
            self.change(
                holding[-1], name, lambda now, path: keep_secrets(now, text.patch(now, path, old, new), old), host
            )
        else:
            home = self.home(host)
            block = self.is_block(Place(home.file, home.path[:-1]))
            self.change(
                home, name, lambda now, path: keep_secrets(now, text.put(now, path, new, block=block), old), host
            )

    def home(self, host: str) -> Place:
        """Return where a new setting of a host belongs: with its others."""
        own = self.layout.own(host)
        if host in self.declared.groups:
            beside = [Place(one.file, (*one.path[:-1], "vars")) for one in self.layout.members.get(host, [])]
            return [Place(self.layout.sources()[0], (host, "vars")), *beside, *own][-1]
        used = [place for place in own if self.layout.keys(place)]
        ours = [place for place in own if {"vms", "nodes"} & set(place.path)]
        if own:
            return (used or ours or own)[-1]
        if ranges := self.layout.range_of(host):
            return Place(ranges[-1].file, (*ranges[-1].path[:-1], host))
        return Place("/".join(filter(None, [self.layout.folder, "host_vars", f"{host}.yml"])))

    def add(self, edit: Edit) -> None:
        """Add a host to its group, in the style of its neighbours."""
        settings = {name: self.declared.lean(name, value) for name, value in edit.settings.items()}
        settings = {name: value for name, value in settings.items() if value is not None}
        places = sorted(self.layout.members.get(edit.group, []), key=lambda place: len(self.layout.keys(place)))
        place = places[-1] if places else Place(self.layout.sources()[0], (edit.group, "hosts"))
        block = self.is_block(place)
        self.change(place, edit.host, lambda now, path: text.put(now, path, settings or None, block=block), edit.host)

    def is_block(self, place: Place) -> bool:
        """Whether the last host with settings has a line for each."""
        document = self.layout.document(place.file)
        found = document.pair(place.path) if document else None
        hosts = found[1].value if found and isinstance(found[1], yaml.MappingNode) else []
        written = [value for _other, value in hosts if isinstance(value, yaml.MappingNode)]
        return bool(written) and not written[-1].flow_style

    def remove(self, host: str) -> None:
        """Remove a host with its settings."""
        if not self.layout.hosts.get(host):
            raise Refused(Problem(text=f"{host} is not written out in the inventory; remove it there.", about=host))
        for place in self.layout.hosts[host]:
            self.change(Place(place.file, place.path[:-1]), host, text.drop, host)
        for place in self.layout.files("host_vars", host):
            self.files[place.file] = None


def keep_secrets(before: str, after: str, old: Any) -> str:
    """Return an edited text. Raise CannotEdit if what stands for a secret has been written instead of the secret."""
    hidden = {word for word in words_in(old) if HIDDEN in word}
    if any(after.count(word) > before.count(word) for word in hidden):
        raise CannotEdit(None, "this setting contains a secret, so it can't be changed here; edit the file.")
    return after


def words_in(value: Any) -> Iterator[str]:
    """Yield all texts in a value."""
    items = value.values() if isinstance(value, dict) else value if isinstance(value, list) else []
    for item in items:
        yield from words_in(item)
    if isinstance(value, str):
        yield value


def objection(edit: Edit, declared: Declared) -> str:
    """Return why an edit can't be about its host, if so. Raise Missing if there is no such host."""
    host = edit.host
    if edit.replaced and (host not in declared.nodes or edit.remove):
        return f"{host} is not a node that stays, so it can't get a new server."
    if not edit.new:
        if host in declared.groups or not declared.variables(host):
            raise Missing(f"The inventory has no VM or node {host}.")
        return ""
    if not NAME.fullmatch(host):
        return f"{host!r} is not a name for a host; use letters, digits, dots, hyphens and underscores."
    if host in declared.order or host in declared.groups or host in declared.layout.hosts:
        return f"The inventory has {host} already; choose another name."
    return "" if edit.group in declared.groups else f"The inventory has no group {edit.group}; choose another one."


def check(edit: Edit, declared: Declared) -> list[Problem]:
    """Return what is wrong with an edit before anything is read or written."""
    host = edit.host
    problems = [Problem(text=why, about=host)] if (why := objection(edit, declared)) else []
    node = host in declared.nodes or (edit.new and is_of_nodes(edit.group, declared))
    for name, value in edit.settings.items():
        pattern = REACHED.get(name)
        if pattern:
            if value is not None and not pattern.fullmatch(str(value)):
                problems.append(Problem(text=f"{host}: {name} can't be {value!r}.", about=host, field=name))
        elif name not in declared.specs or name.startswith("vm_") == node or name == "vm_images":
            kind = "node" if node else "VM"
            problems.append(Problem(text=f"{host}: {name} is not a setting of a {kind}.", about=host, field=name))
    return problems


def is_of_nodes(group: str, declared: Declared) -> bool:
    """Whether the hosts of a group are nodes."""
    hosts = set(declared.groups.get(group, []))
    return group == "nodes" or bool(hosts and hosts <= declared.nodes.keys())


def check_group(edit: Edit, declared: Declared) -> Iterator[Problem]:
    """Yield what is wrong with settings for all hosts of a group."""
    if edit.host not in declared.groups or edit.new or edit.remove or edit.replaced:
        yield Problem(text=f"The inventory has no group {edit.host}.", about=edit.host)
        return
    hosts = set(declared.groups[edit.host])
    for name in edit.settings:
        there = hosts & (declared.vms if name.startswith("vm_") else declared.nodes).keys()
        # A VM is removed by its name only.
        if name not in declared.specs or name in ("vm_state", "vm_from") or not there:
            text = f"{edit.host}: {name} is not a setting for all of this group."
            yield Problem(text=text, about=edit.host, field=name)
