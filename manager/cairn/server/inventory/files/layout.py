"""Where an inventory has the variables of its hosts and groups, with Ansible's order of precedence."""

from __future__ import annotations

import posixpath
import re
from collections import defaultdict
from collections.abc import Callable, Collection, Iterator, Mapping
from dataclasses import dataclass, field
from functools import cached_property
from typing import Any

import yaml

from cairn.server.inventory.files.compare import load
from cairn.server.inventory.files.document import CannotEdit, Document, Path, name_of, pairs, parse
from cairn.server.texts import HIDDEN
from cairn.values import for_json

# Ansible takes these for something else than a part of an inventory folder.
IGNORED = (".bak", ".cfg", ".md", ".orig", ".pyc", ".pyo", ".retry", ".rpm", ".rst", ".swp", ".txt", "~")
VARIABLES = ("group_vars", "host_vars")
EXTENSIONS = ("", ".yml", ".yaml", ".json")
RANGE = re.compile(r"\[[0-9a-zA-Z]+:[0-9a-zA-Z]+(:[0-9]+)?\]")


@dataclass(frozen=True)
class Place:
    """A dictionary in a file, such as the variables of a host."""

    file: str
    path: Path = ()
    group: str = ""  # whose variables they are, if not a host's


class Listed:
    """The hosts and groups in an inventory's own files."""

    def __init__(self) -> None:
        self.hosts: dict[str, list[Place]] = defaultdict(list)
        self.members: dict[str, list[Place]] = defaultdict(list)
        self.variables: dict[str, list[Place]] = defaultdict(list)
        self.groups: dict[str, list[Place]] = defaultdict(list)

    def add_group(self, document: Document, group: Place, node: yaml.Node) -> None:
        """Note a group with its hosts and children."""
        file, path, name = group.file, group.path, str(group.path[-1])
        self.groups[name].append(group)
        for part, found in (("hosts", self.members), ("vars", self.variables)):
            if document.entries(node, part):
                found[name].append(Place(file, (*path, part), name))
        for _other, hosts in document.entries(node, "hosts"):
            for host, _other in pairs(hosts):
                self.hosts[name_of(host)].append(Place(file, (*path, "hosts", name_of(host))))
        for _other, children in document.entries(node, "children"):
            for child, value in pairs(children):
                self.add_group(document, Place(file, (*path, "children", name_of(child))), value)


@dataclass
class Layout:
    """The files of an inventory. `read` returns the text of one."""

    names: Collection[str]
    read: Callable[[str], str]
    inventory: str
    outside: Mapping[str, str] = field(default_factory=dict)  # the files that aren't in git, with what they are
    left_out: Mapping[Place, int] = field(default_factory=dict)  # how many of a group's hosts an excerpt lacks

    @cached_property
    def _listed(self) -> Listed:
        """Parse the inventory's own files, which takes long if they are large."""
        found = Listed()
        for file in self.sources():
            if document := self.document(file):
                for key, value in pairs(document.root):
                    found.add_group(document, Place(file, (name_of(key),)), value)
        return found

    @property
    def hosts(self) -> dict[str, list[Place]]:
        """The entries of each host."""
        return self._listed.hosts

    @property
    def members(self) -> dict[str, list[Place]]:
        """Where each group lists its hosts."""
        return self._listed.members

    def entries_of(self, group: str) -> list[Place]:
        """Return the places that name a group."""
        return self._listed.groups.get(group, [])

    def sources(self) -> list[str]:
        """Return the inventory's file, or those in its folder."""
        return self._sources

    @cached_property
    def _sources(self) -> list[str]:
        return sorted(name for name in self.names if is_source(name, self.inventory))

    @property
    def folder(self) -> str:
        """The folder that has group_vars and host_vars."""
        is_file = self.inventory in self.names or self.inventory in self.outside
        return posixpath.dirname(self.inventory) if is_file else self.inventory.strip("/.")

    def document(self, file: str) -> Document | None:
        """Return a file with its positions; None if it isn't there or isn't YAML."""
        if file not in self.names:
            return None
        try:
            return parse(self.read(file))
        except CannotEdit:
            return None

    @cached_property
    def _folders(self) -> dict[str, list[str]]:
        """The files in each folder and below it, without hidden ones."""
        found = defaultdict(list)
        for name in sorted(name for name in self.names if "/." not in name):
            for slash in re.finditer("/", name):
                found[name[: slash.start()]].append(name)
        return found

    def files(self, kind: str, name: str) -> list[Place]:
        """Return the files in host_vars or group_vars, the most important one last."""
        group = name if kind == "group_vars" else ""
        base = posixpath.join(self.folder, kind, name)
        if folder := self._folders.get(base):
            return [Place(file, (), group) for file in folder if posixpath.splitext(file)[1] in EXTENSIONS]
        return [Place(base + extension, (), group) for extension in EXTENSIONS if base + extension in self.names][:1]

    def own(self, host: str) -> list[Place]:
        """Return all places that may set variables for a host or a group alone, the most important one last."""
        if (host in self._listed.groups or self.files("group_vars", host)) and host not in self.hosts:
            return [*self._listed.variables.get(host, []), *self.files("group_vars", host)]
        return [*self.hosts.get(host, []), *self.files("host_vars", host)]

    def values(self, place: Place) -> dict[str, Any]:
        """Return what a place sets. What Ansible only reads while it runs, such as an encrypted value, is a secret."""
        try:
            found = load(self.read(place.file))
        except CannotEdit:
            return {}
        for step in place.path:
            found = found.get(step) if isinstance(found, dict) else None
        return {str(name): plain(value) for name, value in found.items()} if isinstance(found, dict) else {}

    def range_of(self, host: str) -> list[Place]:
        """Return the places that define a host by a range, such as web[1:3]."""
        return [place for pattern, places in self._ranges if pattern.fullmatch(host) for place in places]

    @cached_property
    def _ranges(self) -> list[tuple[re.Pattern[str], list[Place]]]:
        return [
            (re.compile("[0-9a-zA-Z]+".join(map(re.escape, _parts(pattern)))), places)
            for pattern, places in self.hosts.items()
            if RANGE.search(pattern)
        ]

    def keys(self, place: Place) -> dict[str, int]:
        """Return the variables that a place sets, with their lines."""
        document = self.document(place.file)
        found = document.pair(place.path) if document else None
        return dict(_keys(found[1])) if found else {}

    def settings(self, host: str, groups: list[str]) -> dict[str, tuple[Place, int]]:
        """Return where each variable of a host is set. Ansible has sorted its groups."""
        places = [place for group in groups for place in self._listed.variables.get(group, [])]
        places += [place for group in groups for place in self.files("group_vars", group)]
        places += [*self.range_of(host), *self.own(host)]
        return {name: (place, line) for place in places for name, line in self.keys(place).items()}


def is_source(name: str, inventory: str) -> bool:
    """Whether Ansible reads hosts and groups from a file: it is the inventory, or in its folder or one below."""
    folder = inventory.strip("/.")
    if name == inventory or (folder and not name.startswith(f"{folder}/")):
        return name == inventory
    parts = name.removeprefix(f"{folder}/").split("/")
    return not any(part in (*VARIABLES, "vars_plugins") or part[0] == "." or part.endswith(IGNORED) for part in parts)


def is_part(name: str, inventory: str) -> bool:
    """Whether Ansible reads hosts or variables from a file."""
    variables = not set(VARIABLES).isdisjoint(name.split("/")) and "/." not in name
    return is_source(name, inventory) or (variables and posixpath.splitext(name)[1] in EXTENSIONS)


def plain(value: Any) -> Any:
    """Return a value without tags of Ansible in it. See `compare.load`."""
    if isinstance(value, tuple):
        return value[1] if value[0] == "!unsafe" else HIDDEN
    if isinstance(value, dict):
        return {str(name): plain(item) for name, item in value.items()}
    return [plain(item) for item in value] if isinstance(value, list) else for_json(value)


def _parts(pattern: str) -> list[str]:
    return RANGE.sub("\0", pattern).split("\0")


def _keys(node: yaml.Node) -> Iterator[tuple[str, int]]:
    """Yield the keys of a dictionary; first those that it merges from others."""
    for key, value in pairs(node):
        if key.value == "<<":
            for other in value.value if isinstance(value, yaml.SequenceNode) else [value]:
                yield from _keys(other)
    yield from ((name_of(key), key.start_mark.line + 1) for key, _other in pairs(node) if key.value != "<<")
