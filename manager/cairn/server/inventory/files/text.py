"""Changes YAML files as text: only what is asked for moves, so comments, anchors and everybody's style survive.

A path is a tuple of the keys and indexes that lead to a value. Each function returns the one splice that does its job.
"""

from __future__ import annotations

import json
import re
import sys
from dataclasses import dataclass
from typing import Any

import yaml

from cairn.server.inventory.files.document import CannotEdit, Document, Path, is_empty

# A text that begins like this chooses its own marks for templates.
TEMPLATE = re.compile(r"\{[{%#]|\A#jinja2:")
# What YAML takes for a line break, or doesn't allow in a file.
UNPRINTABLE = re.compile("[\x7f-\x9f\u2028\u2029\ufeff\ufffe\uffff]")
NOTHING = re.compile(r"\s*(\{\s*\}|~|null)?")
REST_OF_LINE = re.compile(r"[ \t,]*(#.*|\r)?(\n|\Z)")


@dataclass(frozen=True)
class Splice:
    """A part of a file, and the text that takes its place."""

    start: int
    end: int
    new: str
    entry: Path = ()  # what it adds to a dictionary or takes out, if its neighbours may come or go at the same time


class Encrypted(str):
    """What Ansible Vault has made of a secret."""

    __slots__ = ()


class Dumper(yaml.SafeDumper):
    """Writes values that Ansible takes as they are."""

    def ignore_aliases(self, data: Any) -> bool:
        """Write repeated values again, without anchors."""
        return True


def _represent_text(dumper: yaml.SafeDumper, text: str) -> yaml.Node:
    """A text from a form must never become a template, which could run any command on the manager."""
    if TEMPLATE.search(text):
        return dumper.represent_scalar("!unsafe", text, style='"')
    return dumper.represent_scalar("tag:yaml.org,2002:str", text, style=None if text.isprintable() else '"')


def _represent_node(dumper: yaml.SafeDumper, node: yaml.Node) -> yaml.Node:
    """A value that moves within the inventory stays what it is, such as a template or an encrypted text."""
    if isinstance(node, yaml.MappingNode):
        entries = [(_represent_node(dumper, key), _represent_node(dumper, item)) for key, item in node.value]
        return yaml.MappingNode(node.tag, entries)
    if isinstance(node, yaml.SequenceNode):
        return yaml.SequenceNode(node.tag, [_represent_node(dumper, item) for item in node.value])
    if node.tag.endswith(":null"):
        return dumper.represent_none(None)
    return yaml.ScalarNode(node.tag, node.value, style=None if node.value.isprintable() else '"')


Dumper.add_multi_representer(yaml.Node, _represent_node)
Dumper.add_representer(str, _represent_text)
Dumper.add_representer(Encrypted, lambda dumper, text: dumper.represent_scalar("!vault", str(text), style='"'))


def _tagged(document: Document, value: Any) -> Any:
    """Return a value for a JSON file, in which no text is a template either."""
    if isinstance(value, dict):
        if any(str(name).startswith("__ansible_") for name in value):
            raise CannotEdit(None, "in JSON, Ansible reserves the keys that begin with __ansible_; use another key.")
        return {name: _tagged(document, item) for name, item in value.items()}
    if isinstance(value, Encrypted) and not document.mark:
        return {"__ansible_vault": value}
    if isinstance(value, str) and (isinstance(value, Encrypted) or TEMPLATE.search(value)):
        if document.mark:  # Ansible then reads the file as YAML, without the tags of JSON.
            raise CannotEdit(None, "this text would be misread; save the file without a byte order mark first.")
        return {"__ansible_unsafe": value}
    return [_tagged(document, item) for item in value] if isinstance(value, list) else value


def write(document: Document, value: Any) -> str:
    """Return a value in one line, as it may stand anywhere in a file."""
    if document.is_json:
        whole = json.dumps(_tagged(document, value), ensure_ascii=False)
        return UNPRINTABLE.sub(lambda found: f"\\u{ord(found[0]):04x}", whole)
    whole = yaml.dump(
        [value], Dumper=Dumper, default_flow_style=True, sort_keys=False, allow_unicode=True, width=sys.maxsize
    )
    return whole.strip()[1:-1]


def _entry(document: Document, key: str | int, value: Any) -> str:
    return write(document, {key: value})[1:-1]


def put(document: Document, path: Path, value: Any, *, block: bool = False) -> Splice:
    """Set the value at a path. With `block`, a new dictionary has a line for each key."""
    document.check(path)
    if len(path) == 1 and (document.root is None or is_empty(document.root)):
        text = document.text
        separator = "" if not text or text.endswith("\n") else document.newline
        lines = _lines(document, {path[0]: value}, "").removeprefix(document.newline)
        return Splice(len(text), len(text), f"{separator}{lines}{document.newline}")
    above = document.pair(path[:-1])
    if above is None:
        return put(document, path[:-1], {path[-1]: value}, block=block)
    key, parent = above
    if document.is_alias(key, parent):
        start, end = document.span(key, parent)
        return Splice(start, end, f"{{<<: {document.text[start:end]}, {_entry(document, path[-1], value)}}}")
    found = document.pair(path)
    if found:
        filled = _is_listing(path[-1], value) and _fill(document, path, value)
        return filled or _overwrite(document, *found, write(document, value))
    return _put_new(document, above, path, value, block=block)


def _put_new(
    document: Document, above: tuple[yaml.Node | None, yaml.Node], path: Path, value: Any, *, block: bool
) -> Splice:
    """Add a key to a dictionary, which may be empty or null."""
    (key, parent), first = above, {path[-1]: value}
    needs_lines = len(path) > 1 and (_is_listing(path[-2], first) or (block and is_empty(parent)))
    if needs_lines and (filled := _fill(document, path[:-1], first)):
        return filled
    if is_empty(parent):
        return _overwrite(document, key, parent, write(document, first))
    if not isinstance(parent, yaml.MappingNode):
        raise CannotEdit(parent, "this is no dictionary.")
    return _insert(document, parent, path, value, block)


def _overwrite(document: Document, key: yaml.Node | None, node: yaml.Node, new: str) -> Splice:
    start, end = document.span(key, node)
    if isinstance(node, yaml.CollectionNode) and not node.flow_style and key and not document.is_alias(key, node):
        start = document.text.index(":", key.end_mark.index) + 1
    before = document.text[start - 1 : start]
    return Splice(start, end, new if not start or before.isspace() or before in ("[", "{") else f" {new}")


def _is_listing(key: str | int, value: Any) -> bool:
    """Whether a value has named things, such as hosts or images. Each needs a line, or their changes would conflict."""
    if not value or not isinstance(value, dict):
        return False
    return key == "hosts" or all(isinstance(item, dict) for item in value.values())


def _fill(document: Document, path: Path, value: dict[Any, Any]) -> Splice | None:
    """Give an empty entry, such as "web1:" or "hosts: {}", a line for each value; None if it can't have lines."""
    found, holder = document.pair(path), document.pair(path[:-1])
    if not found or not found[0] or not holder or not isinstance(holder[1], yaml.MappingNode) or holder[1].flow_style:
        return None
    start, end = document.span(*found)
    if not NOTHING.fullmatch(document.text, start, end):
        return None
    lines = _lines(document, value, " " * (found[0].start_mark.column + 2))
    return Splice(
        document.blank_start(start), document.line_end(end), document.text[end : document.line_end(end)] + lines
    )


def _lines(document: Document, value: dict[Any, Any], indent: str, *, block: bool = False) -> str:
    """Return a line for each key. With `block`, a dictionary among the values has one for each of its keys, too."""
    lines = []
    for name, item in value.items():
        if _is_listing(name, item) or (block and isinstance(item, dict) and item):
            lines.append(f"{write(document, name)}:{_lines(document, item, indent + '  ')}")
        else:
            lines.append(_entry(document, name, item))
    return "".join(f"{document.newline}{indent}{line}" for line in lines)


def _insert(document: Document, parent: yaml.MappingNode, path: Path, value: Any, block: bool) -> Splice:
    """Add a key to a dictionary, after the others."""
    entry = _entry(document, path[-1], value)
    if not parent.value:
        return Splice(parent.end_mark.index - 1, parent.end_mark.index - 1, entry)
    last, end = parent.value[-1][0].start_mark.index, document.span(*parent.value[-1])[1]
    if parent.flow_style:
        indent = document.text[document.blank_start(last) : last]
        space = document.newline + indent if document.is_json and document.begins_line(last) else " "
        return Splice(end, end, f",{space}{entry}", path)
    end = document.line_end(end)
    indent = " " * parent.value[0][0].start_mark.column
    return Splice(end, end, _lines(document, {path[-1]: value}, indent, block=block), path)


def drop(document: Document, path: Path) -> Splice | None:
    """Remove what is at a path, if anything. Comments above it stay, because they may be about what follows."""
    document.check(path)
    above, found = document.pair(path[:-1]), document.pair(path)
    if above is None or found is None:
        return None
    parent = above[1]
    if document.is_alias(*above) or not isinstance(parent, yaml.CollectionNode):
        raise CannotEdit(found[1], "this is shared with other places.")
    alone = document.begins_line(parent.start_mark.index)
    if len(parent.value) == 1 and (parent.flow_style or isinstance(parent, yaml.SequenceNode) or not alone):
        return _overwrite(document, *above, "[]" if isinstance(parent, yaml.SequenceNode) else "{}")
    number = path[-1] if isinstance(path[-1], int) else document.numbers(parent, path[-1])[-1]
    return Splice(*_gap(document, parent, number), "", path)


def _whole(document: Document, parent: yaml.CollectionNode, number: int) -> tuple[int, int]:
    """Return where an entry begins and ends: a key with its value, or an item with its dash."""
    child = parent.value[number]
    if isinstance(parent, yaml.MappingNode):
        return child[0].start_mark.index, document.span(*child)[1]
    earlier = parent.value[number - 1].end_mark.index if number else 0
    if child.start_mark.index < max(parent.start_mark.index, earlier):
        raise CannotEdit(parent, "this list has a reference in it.")
    start, end = document.span(None, child)
    return (start if parent.flow_style else document.text.rindex("-", 0, start)), end


def _gap(document: Document, parent: yaml.CollectionNode, number: int) -> tuple[int, int]:
    """Return what to cut out for an entry: its lines if it has them to itself, else up to its neighbour."""
    start, end = _whole(document, parent, number)
    rest = REST_OF_LINE.match(document.text, end)
    if rest and document.begins_line(start) and not document.is_json:  # JSON allows no comma after the last entry.
        return document.blank_start(start), rest.end()
    if number + 1 < len(parent.value):
        return start, _whole(document, parent, number + 1)[0]
    return _whole(document, parent, number - 1)[1], end


def add(document: Document, path: Path, value: Any) -> Splice:
    """Insert an item into a list that has others. The path ends with the number that the item gets."""
    found, number, item = document.pair(path[:-1]), int(path[-1]), write(document, value)
    if not found or not isinstance(found[1], yaml.SequenceNode) or not found[1].value:
        return put(document, path[:-1], [value])
    node = found[1]
    indent = document.newline + " " * node.start_mark.column
    if number < len(node.value):
        start = _whole(document, node, number)[0]
        return Splice(start, start, f"{item}, " if node.flow_style else f"- {item}{indent}")
    end = _whole(document, node, len(node.value) - 1)[1]
    end = end if node.flow_style else document.line_end(end)
    return Splice(end, end, f", {item}" if node.flow_style else f"{indent}- {item}")
