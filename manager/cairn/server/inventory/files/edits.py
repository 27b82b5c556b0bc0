"""Writes edits into the files of an inventory, each where its value stands."""

from __future__ import annotations

import posixpath
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from functools import cache, cached_property
from typing import Any

import yaml
from ansible_collections.cairn.hci.plugins.plugin_utils.common.renamed import new_name, spellings

from cairn.errors import Refused
from cairn.models import Edit, Effect, Problem
from cairn.server.inventory.declared import IMPLYING, Declared, implied
from cairn.server.inventory.files import ini, losses
from cairn.server.inventory.files.compare import same_but
from cairn.server.inventory.files.document import Path, is_empty, pairs
from cairn.server.inventory.files.layout import EXTENSIONS, Place, is_source
from cairn.server.inventory.files.rules import check, check_group
from cairn.server.inventory.files.steps import Step, Stuck, patch, take
from cairn.server.inventory.secrets import VAULT

BY_HAND = "so it can't be changed here; edit the file."


class Editor:
    """Collects what changes in each file, and then writes all of it at once."""

    def __init__(self, declared: Declared) -> None:
        self.declared = declared
        self.layout = declared.layout
        self.warnings: list[Effect] = []
        self.steps: defaultdict[str, list[Step]] = defaultdict(list)
        self.touched: defaultdict[str, dict[Path, Problem]] = defaultdict(dict)  # with the host and field of each
        self.joining: defaultdict[tuple[str, str], list[str]] = defaultdict(list)  # for each INI file and group
        self.leaving: set[str] = set()
        self.is_block = cache(self._is_block)
        self.members = cache(self._members)

    def apply(self, edits: Sequence[Edit]) -> dict[str, str | None]:
        """Return the new texts of the files that change; None removes a file. Raise Refused with all reasons."""
        problems = []
        for edit in edits:
            problems += list((check_group if edit.whole_group else check)(edit, self.declared))
        if sum(edit.replaced for edit in edits) > 1:
            problems.append(Problem(text="Replace one server at a time."))
        if problems:
            raise Refused(*problems)
        for edit in merged(edits):
            (self.remove if edit.remove else self.add if edit.new else self.update)(edit)
        gone = dict.fromkeys(place.file for host in self.leaving for place in self.layout.files("host_vars", host))
        return {file: self.write(file) for file in self.steps} | dict(self.write_ini()) | gone

    def write(self, file: str) -> str:
        """Return a file after its steps, if nothing else has changed in it."""
        old = self.layout.read(file) if file in self.layout.names else "---\n"
        try:
            new = take(old, self.steps[file])
        except Stuck as error:
            path, touched = error.step.path, self.touched[file]
            whose = next(touched[path[:length]] for length in range(len(path), 0, -1) if path[:length] in touched)
            comma = "," if error.has_line else ":"
            raise Refused(whose.model_copy(update={"text": f"{file}{comma} {error}"})) from None
        if not same_but(old, new, self.touched[file]):
            why = "this can't be changed here without changing something else; edit the file."
            raise Refused(f"{file}, line {self.line(file)}: {why}")
        return new

    def write_ini(self) -> Iterator[tuple[str, str]]:
        """Yield the INI files whose hosts change, with their new texts."""
        for file, hosts in self.ini_hosts.items():
            new = old = self.layout.read(file)
            for (other, group), names in self.joining.items():
                new = ini.add(new, group, names) if other == file else new
            new = ini.drop(new, hosts & self.leaving)
            if new != old:
                yield file, new

    @cached_property
    def ini_hosts(self) -> dict[str, set[str]]:
        """The inventory's files in INI format, with their hosts."""
        texts = {file: self.layout.read(file) for file in self.layout.sources() if not self.is_yaml(file)}
        return {file: ini.hosts(text) for file, text in texts.items() if ini.is_ini(file, text)}

    def is_yaml(self, file: str) -> bool:
        """Whether a file is a dictionary in YAML or JSON, or empty."""
        document = self.layout.document(file)
        root = document.root if document else None
        return bool(document) and (root is None or is_empty(root) or isinstance(root, yaml.MappingNode))

    def line(self, file: str) -> int:
        """Return the line of the first change of a file."""
        document, path = self.layout.document(file), next(iter(self.touched[file]))
        found = document and (document.pair(path) or document.pair(path[:-1]))
        return found[1].start_mark.line + 1 if found else 1

    def change(self, place: Place, key: str, host: str, steps: Iterable[Step], old: Any = None) -> None:
        """Note the steps that change one entry of a dictionary, which has meant `old`."""
        file, field, steps = place.file, key if key != host else "", list(steps)
        document = self.layout.document(file)
        lost = losses.stand_in(document, steps, old)
        if why := self.why_not(file) or (lost and f"{file}: this setting contains {lost}, {BY_HAND}"):
            raise Refused(Problem(text=why, about=host, field=field))
        for rest in dict.fromkeys(losses.warnings(document, steps)):
            self.warnings.append(Effect(text=f"{host}: {key}: {file}, {rest}", about=host, warning=True))
        self.steps[file] += steps
        self.touched[file][*place.path, key] = Problem(text="", about=host, field=field)

    def why_not(self, file: str) -> str:
        """Return why a file can't be written, if so. A new one must not take the place of one that isn't in git."""
        if file in self.layout.names:
            kind = "is encrypted" if self.layout.read(file).startswith(VAULT) else "is neither YAML nor JSON"
            return "" if self.is_yaml(file) else f"{file} {kind}, {BY_HAND}"
        base = posixpath.splitext(file)[0]
        for name, what in self.layout.outside.items():
            if name == file or name.startswith(f"{base}/") or name in {base + extension for extension in EXTENSIONS}:
                return f"{name} {what}, {BY_HAND}"
        return ""

    def update(self, edit: Edit) -> None:
        """Change the settings of a host. One that the inventory has under its old name keeps that."""
        written = self.layout.settings(edit.host, self.declared.order.get(edit.host, []))
        for name, value in edit.settings.items():
            for spelling in spellings(name, written) or [name]:
                if value is None:
                    self.reset(edit.host, spelling, visible=spelling in written)
                else:
                    self.set(edit.host, spelling, value, pinned=self.may_shift(edit, name))

    def may_shift(self, edit: Edit, name: str) -> bool:
        """Whether the rest of an edit may change a value that a VM gets from its groups, flavour or system."""
        if edit.regroups or edit.host not in self.declared.vms or not IMPLYING & (edit.settings.keys() - {name}):
            return edit.regroups
        now, given, specs = self.declared.vms[edit.host], self.declared.given[edit.host], self.declared.specs
        values = {key: value if key in given else specs.get(key, {}).get("default") for key, value in now.items()}
        values |= {key: str(edit.settings[key] or "") for key in IMPLYING & edit.settings.keys()}
        return bool(implied(values, given).get(name) != now.get(name))

    def holding(self, host: str, name: str) -> list[Place]:
        """Return the places that set a variable for a host alone."""
        return [place for place in self.layout.own(host) if name in self.layout.keys(place)]

    def reset(self, host: str, name: str, *, visible: bool) -> None:
        """Return a setting of a host to its default."""
        if name in self.declared.given.get(host, ()) and not visible:
            why = f"{host}: {name} is set in a part of the inventory that can't be edited here; change it there."
            raise Refused(Problem(text=why, about=host, field=name))
        for place in self.holding(host, name):
            self.change(place, name, host, [Step("drop", (*place.path, name))])

    def set(self, host: str, name: str, value: Any, *, pinned: bool = False) -> None:
        """Change a setting of a host. A `pinned` one is also written if the host only inherits the value."""
        there = self.declared.variables(host).get(new_name(name))
        old, new = (self.declared.lean(new_name(name), one) for one in (there, value))
        holding = self.holding(host, name)
        if old == new and (holding or not pinned):
            return
        if holding and (document := self.layout.document(holding[-1].file)):
            self.change(holding[-1], name, host, patch(document, (*holding[-1].path, name), old, new), old)
        else:
            home = self.home(host)
            step = Step("put", (*home.path, name), new, self.is_block(Place(home.file, home.path[:-1])))
            self.change(home, name, host, [step], old)

    def home(self, host: str) -> Place:
        """Return where a new setting of a host or group belongs: with its others."""
        own = [place for place in self.layout.own(host) if self.is_yaml(place.file)]
        if host in self.declared.groups:
            beside = [Place(one.file, (*one.path[:-1], "vars")) for one in self.layout.members.get(host, [])]
            first = [Place(file, (host, "vars")) for file in self.yaml_sources[:1] if not self.ini_hosts]
            return [self.file_for("group_vars", host), *first, *beside, *own][-1]
        used = [place for place in own if self.layout.keys(place)]
        ours = [place for place in own if {"vms", "nodes"} & set(place.path)]
        if own:
            return (used or ours or own)[-1]
        if ranges := self.layout.range_of(host):
            return Place(ranges[-1].file, (*ranges[-1].path[:-1], host))
        return self.file_for("host_vars", host)

    def file_for(self, kind: str, name: str) -> Place:
        """Return the file in host_vars or group_vars for more variables. It may not be there yet."""
        there, base = self.layout.files(kind, name), posixpath.join(self.layout.folder, kind, name)
        plain = [place for place in there if self.is_yaml(place.file)]
        if there and not plain and there[0].file.startswith(f"{base}/"):
            return Place(f"{base}/vars.yml")
        return [Place(f"{base}.yml"), *there, *plain][-1]

    @cached_property
    def yaml_sources(self) -> list[str]:
        """The files that can take a group. One that configures an inventory plugin can't."""
        named = [file for file in self.layout.sources() if posixpath.splitext(file)[1] in EXTENSIONS]
        return [file for file in named if self.is_yaml(file) and "plugin" not in self.layout.keys(Place(file))]

    def add(self, edit: Edit) -> None:
        """Add a host to its group, in the style of its neighbours."""
        settings = {name: self.declared.lean(name, value) for name, value in edit.settings.items()}
        settings = {name: value for name, value in settings.items() if value is not None}
        place = self.members(edit.group)
        if place.file not in self.ini_hosts:
            step = Step("put", (*place.path, edit.host), settings or None, self.is_block(place))
            self.change(place, edit.host, edit.host, [step])
            return
        self.joining[place.file, edit.group].append(edit.host)
        for name, value in settings.items():
            self.change(self.file_for("host_vars", edit.host), name, edit.host, [Step("put", (name,), value)])

    def _members(self, group: str) -> Place:
        """Return where the new hosts of a group go: where most of its others are, or else beside its settings."""
        if places := self.layout.members.get(group):
            return max(reversed(places), key=lambda one: len(self.layout.keys(one)) + self.layout.left_out.get(one, 0))
        if entries := [one for one in self.layout.entries_of(group) if self.is_unshared(one)]:
            entry = max(entries, key=lambda one: len(self.layout.keys(one)))
            return Place(entry.file, (*entry.path, "hosts"))
        having = [file for file in self.ini_hosts if group in ini.groups(self.layout.read(file))]
        outside = [file for file in self.layout.outside if is_source(file, self.layout.inventory)]
        files = [*having, *self.yaml_sources, *self.ini_hosts, *self.layout.sources(), *outside, self.layout.inventory]
        return Place(files[0], (group, "hosts"))

    def is_unshared(self, group: Place) -> bool:
        """Whether the entry of a group has no anchor, and is no reference, so that no other group gets its hosts."""
        document = self.layout.document(group.file)
        found = document.pair(group.path) if document else None
        return bool(document and found and not document.text.startswith("&", found[1].start_mark.index))

    def _is_block(self, place: Place) -> bool:
        """Whether the last host with settings has a line for each."""
        document = self.layout.document(place.file)
        found = document.pair(place.path) if document else None
        written = [value for _other, value in pairs(found[1] if found else None) if isinstance(value, yaml.MappingNode)]
        return bool(written) and not written[-1].flow_style

    def remove(self, edit: Edit) -> None:
        """Remove a host with its settings."""
        host, places = edit.host, self.layout.hosts.get(edit.host, [])
        if not places and not any(host in hosts for hosts in self.ini_hosts.values()):
            raise Refused(Problem(text=f"{host} is not written out in the inventory; remove it there.", about=host))
        for place in places:
            self.change(Place(place.file, place.path[:-1]), host, host, [Step("drop", place.path)])
        self.leaving.add(host)


def merged(edits: Iterable[Edit]) -> list[Edit]:
    """Return one edit for each host. Of two values for a setting, the later one counts."""
    found: dict[str, Edit] = {}
    for edit in edits:
        if first := found.get(edit.host):
            both = {"settings": first.settings | edit.settings, "remove": first.remove or edit.remove}
            found[edit.host] = first.model_copy(update=both)
        else:
            found[edit.host] = edit
    return list(found.values())
