"""Where an inventory has the variables of its hosts and groups, with Ansible's order of precedence."""

from __future__ import annotations

import posixpath
import re
from collections import defaultdict
from collections.abc import Callable, Collection, Iterator
from dataclasses import dataclass, field
from typing import Any

import yaml

from cairn.server.inventory.files.compare import load
from cairn.server.inventory.files.document import CannotEdit, Document, Path, entries, parse
from cairn.server.inventory.secrets import HIDDEN

# Ansible takes these for something else than a part of an inventory folder.
IGNORED = (".bak", ".cfg", ".ini", ".md", ".orig", ".pyc", ".retry", ".rst", ".swp", ".txt", "~")
EXTENSIONS = ("", ".yml", ".yaml", ".json")
RANGE = re.compile(r"\[[0-9a-zA-Z]+:[0-9a-zA-Z]+(:[0-9]+)?\]")


@dataclass(frozen=True)
class Place:
    """A dictionary in a file, such as the variables of a host."""

    file: str
    path: Path = ()
    group: str = ""  # whose variables they are, if not a host's


@dataclass
class Layout:
    """The files of an inventory. `read` returns the text of one."""

    names: Collection[str]
    read: Callable[[str], str]
    inventory: str
    hosts: dict[str, list[Place]] = field(default_factory=lambda: defaultdict(list))
    members: dict[str, list[Place]] = field(default_factory=lambda: defaultdict(list))
    variables: dict[str, list[Place]] = field(default_factory=lambda: defaultdict(list))
    groups: set[str] = field(default_factory=set)

    def __post_init__(self) -> None:
        """Find hosts and groups in the inventory's own files."""
        for file in self.sources():
            document = self.document(file)
            if document and isinstance(document.root, yaml.MappingNode):
                for key, value in document.root.value:
                    self._add_group(file, (), key, value)

    def sources(self) -> list[str]:
        """Return the inventory's file, or those in its folder."""
        if self.inventory in self.names:
            return [self.inventory]
        inside = [name for name in self.names if posixpath.dirname(name) == self.folder]
        return sorted(name for name in inside if not name.endswith(IGNORED) and posixpath.basename(name)[0] != ".")

    @property
    def folder(self) -> str:
        """The folder that has group_vars and host_vars."""
        return posixpath.dirname(self.inventory) if self.inventory in self.names else self.inventory.strip("/.")

    def document(self, file: str) -> Document | None:
        """Return a file with its positions; None if it isn't there or isn't YAML."""
        if file not in self.names:
            return None
        try:
            return parse(self.read(file))
        except CannotEdit:
            return None

    def _add_group(self, file: str, above: Path, key: yaml.Node, node: yaml.Node) -> None:
        path = (*above, key.value)
        self.groups.add(key.value)
        for name, found in (("hosts", self.members), ("vars", self.variables)):
            if entries(node, name):
                found[key.value].append(Place(file, (*path, name), key.value))
        for _other, hosts in entries(node, "hosts"):
            for host, _other in hosts.value if isinstance(hosts, yaml.MappingNode) else []:
                self.hosts[host.value].append(Place(file, (*path, "hosts", host.value)))
        for _other, children in entries(node, "children"):
            for child, value in children.value if isinstance(children, yaml.MappingNode) else []:
                self._add_group(file, (*path, "children"), child, value)

    def files(self, kind: str, name: str) -> list[Place]:
        """Return the files in host_vars or group_vars, the most important one last."""
        group = name if kind == "group_vars" else ""
        base = posixpath.join(self.folder, kind, name)
        folder = sorted(file for file in self.names if file.startswith(f"{base}/") and "/." not in file)
        if folder:
            return [Place(file, (), group) for file in folder if posixpath.splitext(file)[1] in EXTENSIONS]
        return [Place(base + extension, (), group) for extension in EXTENSIONS if base + extension in self.names][:1]

    def own(self, host: str) -> list[Place]:
        """Return all places that may set variables for a host or a group alone, the most important one last."""
        if host in self.groups and host not in self.hosts:
            return [*self.variables.get(host, []), *self.files("group_vars", host)]
        return [*self.hosts.get(host, []), *self.files("host_vars", host)]

    def values(self, place: Place) -> dict[str, Any]:
        """Return what a place sets. What Ansible only reads while it runs, such as an encrypted value, is a secret."""
        found = load(self.read(place.file)) if self.document(place.file) else None
        for step in place.path:
            found = found.get(step) if isinstance(found, dict) else None
        return {str(name): plain(value) for name, value in found.items()} if isinstance(found, dict) else {}

    def range_of(self, host: str) -> list[Place]:
        """Return the places that define a host by a range, such as web[1:3]."""
        return [
            place
            for pattern, places in self.hosts.items()
            if RANGE.search(pattern) and re.fullmatch("[0-9a-zA-Z]+".join(map(re.escape, _parts(pattern))), host)
            for place in places
        ]

    def keys(self, place: Place) -> dict[str, int]:
        """Return the variables that a place sets, with their lines."""
        document = self.document(place.file)
        found = document.pair(place.path) if document else None
        return dict(_keys(found[1])) if found else {}

    def settings(self, host: str, groups: list[str]) -> dict[str, tuple[Place, int]]:
        """Return where each variable of a host is set. Ansible has sorted its groups."""
        places = [place for group in groups for place in self.variables.get(group, [])]
        places += [place for group in groups for place in self.files("group_vars", group)]
        places += [*self.range_of(host), *self.own(host)]
        return {name: (place, line) for place in places for name, line in self.keys(place).items()}


def plain(value: Any) -> Any:
    """Return a value without tags of Ansible in it. See `compare.load`."""
    if isinstance(value, tuple):
        return value[1] if value[0] == "!unsafe" else HIDDEN
    if isinstance(value, dict):
        return {name: plain(item) for name, item in value.items()}
    return [plain(item) for item in value] if isinstance(value, list) else value


def _parts(pattern: str) -> list[str]:
    return RANGE.sub("\0", pattern).split("\0")


def _keys(node: yaml.Node) -> Iterator[tuple[str, int]]:
    """Yield the keys of a dictionary; first those that it merges from others."""
    pairs = node.value if isinstance(node, yaml.MappingNode) else []
    for key, value in pairs:
        if key.value == "<<":
            for other in value.value if isinstance(value, yaml.SequenceNode) else [value]:
                yield from _keys(other)
    yield from ((key.value, key.start_mark.line + 1) for key, _other in pairs if key.value != "<<")
