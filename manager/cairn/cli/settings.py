"""SETTING=VALUE on the command line."""

from __future__ import annotations

import re
from typing import Any

import yaml

from cairn.errors import Refused
from cairn.limits import check_yaml, flaw
from cairn.values import for_json

DECIMAL = re.compile(r"[-+]?(0|[1-9][0-9_]{0,30})(\.[0-9]+)?")


class Loader(yaml.SafeLoader):
    """Keeps as text what YAML would turn into something else, such as 0100, 52:54:00:12:34:56 or a date."""


def _number(loader: Loader, node: yaml.ScalarNode) -> Any:
    if not DECIMAL.fullmatch(node.value):
        return node.value
    return loader.construct_yaml_float(node) if "." in node.value else loader.construct_yaml_int(node)


Loader.add_constructor("tag:yaml.org,2002:int", _number)
Loader.add_constructor("tag:yaml.org,2002:float", _number)
Loader.add_constructor("tag:yaml.org,2002:timestamp", lambda _loader, node: node.value)


def read(settings: list[str]) -> dict[str, Any]:
    """Read settings as YAML, like the inventory. An empty value returns to the default."""
    if wrong := [text for text in settings if "=" not in text]:
        raise Refused(f"{wrong[0]}: write SETTING=VALUE, for example vm_memory=8GiB.")
    return {name: _value(name, text) for name, _other, text in (setting.partition("=") for setting in settings)}


def _value(name: str, text: str) -> Any:
    if name == "vm_notes":  # Prose is rarely valid YAML.
        return text or None
    return parse(name, text)


def parse(name: str, text: str) -> Any:
    """Return the value of a setting, or of a file."""
    try:
        check_yaml(yaml.parse(text, Loader))
        value = yaml.load(text, Loader)
    except yaml.YAMLError as error:
        raise Refused(f"{name}: this is not YAML: {error}.") from error
    if value is None and text.lstrip().startswith("#"):
        raise Refused(f"{name}: YAML takes this value for a comment; put it in quotes, as in {name}='\"#1\"'.")
    if why := flaw(value):
        raise Refused(f"{name} {why}.")
    return for_json(value)
