"""Cuts a YAML inventory into the entries of its hosts, so that nobody has to parse all of them to change one.

In an excerpt, a comment and empty lines stand in place of the entries that are left out. So each line keeps its number.
"""

from __future__ import annotations

import re
import sys
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from itertools import groupby, takewhile
from typing import NamedTuple

import yaml

from cairn.server.inventory.files.document import LOADER, CannotEdit, Document, Path, is_empty, name_of, pairs, parse

MARK = "# left out of this excerpt: "
GAP = re.compile(rf"^({MARK}\d+)$", re.MULTILINE)
# More entries than a diff shows lines around a change.
NEIGHBOURS = 4


class Part(NamedTuple):
    """Whole lines of a file: the entry of a host, or what stands between two."""

    text: str
    host: str = ""
    group: Path = ()  # where its group's hosts are
    has_settings: bool = False


@dataclass(frozen=True)
class Cut:
    """A file in parts. Its versions share those that are the same."""

    parts: tuple[Part, ...]
    uncut: frozenset[str]  # the hosts with an entry that is no part, because it shares a line, or has an anchor
    anchored: frozenset[str]  # those whose settings others may refer to

    def __str__(self) -> str:
        """Return the whole file."""
        return "".join([part.text for part in self.parts])

    def excerpt(self, hidden: Callable[[Part], bool]) -> Shortened:
        """Return the file without some entries."""
        texts, gaps = list[str](), dict[str, tuple[Part, ...]]()
        for gone, group in groupby(self.parts, lambda part: bool(part.host) and hidden(part)):
            parts = tuple(group)
            text = "".join([part.text for part in parts])
            if gone:
                mark = f"{MARK}{len(gaps)}"
                gaps[mark], text = parts, mark + "\n" * text.count("\n")
            texts.append(text)
        return Shortened("".join(texts), gaps)


class Shortened(NamedTuple):
    """The excerpt of a file, and the entries that each of its comments stands for."""

    text: str
    gaps: dict[str, tuple[Part, ...]]

    def restore(self, edited: str) -> Cut | None:
        """Return the whole file with the changes of its excerpt; None unless all that was left out has its place."""
        if (found := cut(edited, is_excerpt=True)) is None:
            return None
        parts, left = list[Part](), dict(self.gaps)
        for part in found.parts:
            first, *rest = [part.text] if part.host else GAP.split(part.text)
            parts += [part._replace(text=first)] if first else []
            for mark, text in zip(rest[::2], rest[1::2], strict=True):
                gap = left.pop(mark, ())
                lines = "\n" * "".join([one.text for one in gap]).count("\n")
                if not gap or not text.startswith(lines):
                    return None
                parts += [*gap, Part(text.removeprefix(lines))] if text != lines else gap
        return None if left else Cut(tuple(parts), found.uncut, found.anchored)


def cut(text: str, *, is_excerpt: bool = False) -> Cut | None:
    """Return a file in parts; None unless it is YAML that plainly lists its groups and hosts."""
    if text.startswith("#!") or (MARK in text and not is_excerpt):
        return None
    try:
        document = parse(text)
        anchors = _anchors(document)
        entries = sorted(_entries(document.root, (), anchors), key=lambda one: one[1].start_mark.index)
        extents = [_extent(document, key, value) for _group, key, value, _is_block in entries]
    except (CannotEdit, yaml.YAMLError):
        return None
    parts, uncut, anchored, done = list[Part](), set[str](), set[str](), 0
    for (group, key, value, is_block), (start, end) in zip(entries, extents, strict=True):
        host = name_of(key)
        if any(start <= anchor < end for anchor in anchors):
            anchored.add(host)
        if host in anchored or not (is_block and document.begins_line(key.start_mark.index)):
            uncut.add(host)
            continue
        parts += [Part(document.text[done:start])] if start > done else []
        parts.append(Part(sys.intern(document.text[start:end]), host, group, isinstance(value, yaml.MappingNode)))
        done = end
    parts += [Part(document.text[done:])] if document.text[done:] else []
    return None if document.mark else Cut(tuple(parts), frozenset(uncut), frozenset(anchored))


def _anchors(document: Document) -> list[int]:
    """Return where the values with an anchor begin."""
    events = yaml.parse(document.text, LOADER) if "&" in document.text else ()
    values = (one for one in events if isinstance(one, yaml.ScalarEvent | yaml.CollectionStartEvent))
    return [one.start_mark.index for one in values if one.anchor and one.start_mark]


def _plain(node: yaml.Node | None, anchors: list[int]) -> list[tuple[yaml.Node, yaml.Node]]:
    """Return the pairs of a dictionary. Raise CannotEdit if it is none, or is shared with another place."""
    if node is None or is_empty(node):
        return []
    shared = node.start_mark.index in anchors or any(key.value == "<<" for key, _value in pairs(node))
    if shared or not node.tag.endswith(":map"):
        raise CannotEdit(node, "this is no plain dictionary.")
    return pairs(node)


def _entries(
    groups: yaml.Node | None, path: Path, anchors: list[int]
) -> Iterator[tuple[Path, yaml.Node, yaml.Node, bool]]:
    """Yield the hosts of some groups: where each is, its name, its settings, and whether it is in a block."""
    for name, group in _plain(groups, anchors):
        for section, node in _plain(group, anchors):
            here = (*path, name_of(name), name_of(section))
            if section.value == "children":
                yield from _entries(node, here, anchors)
            elif section.value == "hosts":
                is_block = isinstance(node, yaml.MappingNode) and not node.flow_style
                yield from ((here, key, value, is_block) for key, value in _plain(node, anchors))


def _extent(document: Document, key: yaml.Node, value: yaml.Node) -> tuple[int, int]:
    """Return where the lines of an entry begin and end. Raise CannotEdit if that can't be told."""
    end = document.text.find("\n", document.span(key, value)[1])
    return document.blank_start(key.start_mark.index), len(document.text) if end < 0 else end + 1


def differing(old: Cut, new: Cut) -> tuple[str, str]:
    """Return excerpts of two versions of a file that have the same diff as the whole ones."""
    first, last = (
        max(0, len(list(takewhile(bool, map(Part.__eq__, old.parts[::step], new.parts[::step])))) - NEIGHBOURS)
        for step in (1, -1)
    )

    def shortened(whole: Cut) -> str:
        shown = {id(part) for part in whole.parts[first : max(0, len(whole.parts) - last)]}
        # An alias may be the only sign that the value of its anchor is a secret.
        return whole.excerpt(lambda part: id(part) not in shown and "*" not in part.text).text

    last = min(last, max(0, min(len(old.parts), len(new.parts)) - first - 2 * NEIGHBOURS))
    return shortened(old), shortened(new)
