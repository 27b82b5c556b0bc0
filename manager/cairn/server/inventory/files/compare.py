"""Proves that an edit has changed nothing but what was asked for."""

from __future__ import annotations

import json
from collections import defaultdict
from collections.abc import Collection
from functools import lru_cache
from typing import Any

import yaml

from cairn.server.inventory.files.document import BOM, LOADER, NO_UTF8, CannotEdit, Path, parse
from cairn.values import for_json


class _Loader(LOADER):
    """Loads YAML with any tags."""


def _construct(loader: Any, node: yaml.Node) -> Any:
    """Keep what Ansible gives a meaning, such as !vault and !unsafe."""
    if isinstance(node, yaml.ScalarNode):
        return (node.tag, node.value)
    if isinstance(node, yaml.MappingNode):
        return (node.tag, loader.construct_mapping(node, deep=True))
    return (node.tag, loader.construct_sequence(node, deep=True))


def _number(loader: Any, node: yaml.Node) -> Any:
    """Keep NaN as a word, because as a number it differs from itself."""
    return for_json(loader.construct_yaml_float(node))


def _object(found: dict[str, Any]) -> Any:
    """Return what Ansible's tags in JSON stand for like those of YAML."""
    tags = (name for name in ("unsafe", "vault") if f"__ansible_{name}" in found)
    return next(((f"!{name}", found[f"__ansible_{name}"]) for name in tags), found)


_Loader.add_constructor(None, _construct)
_Loader.add_constructor("tag:yaml.org,2002:float", _number)


@lru_cache(maxsize=4)
def load(text: str) -> Any:
    """Return what a file means. Nobody changes it. Raise CannotEdit if it means nothing."""
    if parse(text).is_json:
        return json.loads(text.removeprefix(BOM), object_hook=_object, parse_constant=str)
    try:
        return yaml.load(NO_UTF8.sub("\ufffd", text), _Loader)
    except (yaml.YAMLError, TypeError, ValueError, LookupError, AttributeError) as error:  # such as February 30
        raise CannotEdit(None, "a value in it can't be read.") from error


def same_but(old: str, new: str, paths: Collection[Path]) -> bool:
    """Whether two files mean the same, apart from what is at these paths. JSON must still be JSON."""
    try:
        before, after = (without(load(text), paths) or None for text in (old, new))
    except CannotEdit:
        return False
    return bool(before == after) and parse(new).is_json >= parse(old).is_json


def without(data: Any, paths: Collection[Path]) -> Any:
    """Return a copy without what is at some paths. Data that is shared by an anchor stays as it is elsewhere."""
    if () in paths:
        return None
    if not isinstance(data, dict):
        return data
    below = defaultdict(set)
    for path in paths:
        below[path[0]].add(path[1:])
    left = {name: without(item, below[str(name)]) if str(name) in below else item for name, item in data.items()}
    return {name: item for name, item in left.items() if item or str(name) not in below}
