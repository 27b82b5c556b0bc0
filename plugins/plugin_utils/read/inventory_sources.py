# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the parts of an inventory that Ansible has not read. It only warns about them, and runs with the rest.

Private to the collection.
"""

from __future__ import annotations

import os
import re
from collections.abc import Iterable, Iterator
from contextlib import suppress
from functools import lru_cache
from pathlib import Path
from typing import Any

import yaml
from ansible.inventory.manager import InventoryManager
from ansible.parsing.dataloader import DataLoader

from ...module_utils.base.problem import Problem
from ..common.schema import PREFIXES
from ..internals.inventory import folders_of, is_ignored, loader_of, parsed_files, sources_of
from ..internals.parsers import SECTIONS, ini_fault, yaml_fault
from . import vars_files
from .vars_files import in_file

GROUPS = ("nodes", "vms", "storage_vms", "manager")
YAML = (".yml", ".yaml", ".json")
# Ansible's default, which need not exist.
DEFAULT = "/etc/ansible/hosts"
HEAD = 1 << 20
INI_SECTION = re.compile(r"^\ufeff?\[([^\]\s:]+)(?::(\w+))?\]\s*(?:#.*)?$", re.MULTILINE)
_DYNAMIC = re.compile(r"\A#!|^plugin\s*:", re.MULTILINE)
_INVENTORY = re.compile(
    r"""\b(hosts|vars|children|nodes|vms)["']?\s*:\s*([{#]|$)|\bansible_host\b|\A\$ANSIBLE_VAULT""", re.MULTILINE
)


def files_of(sources: Iterable[str]) -> Iterator[str]:
    """The files that Ansible tries to read for these sources."""
    for source in sources:
        if os.path.isdir(source):
            names = [name for name in sorted(os.listdir(source)) if not is_ignored(name)]
            yield from files_of(os.path.join(source, name) for name in names)
        else:
            yield source


def unread(inventory: InventoryManager) -> list[str]:
    """A sentence with file and line for each part of the inventory that Ansible has left out; none if it is whole."""
    return [one.text for one in unread_parts(inventory)]


def unread_parts(inventory: InventoryManager) -> list[Problem]:
    """The same as records."""
    given, read = sources_of(inventory), set(parsed_files(inventory))
    found: list[Problem] = []
    for file in files_of(given):
        if file in read:
            found += skipped(file, our_groups(inventory))
        elif (file != DEFAULT or os.path.exists(file)) and (file in given or is_inventory(file)) and not is_blank(file):
            found.append(why_unread(file, loader_of(inventory)))
    return [*found, *vars_files.unparsed(folders_of(inventory), inventory, GROUPS)]


def our_groups(inventory: InventoryManager) -> set[str]:
    """The groups whose hosts or variables can reach the cluster."""
    ours = [inventory.groups[name] for name in GROUPS if name in inventory.groups]
    related = {one.name for group in ours for one in (*group.get_ancestors(), *group.get_descendants())}
    return {"all", *GROUPS, *related}


def head(file: str) -> str:
    """The beginning of a file, in whatever encoding; empty if it can't be read."""
    try:
        with open(file, "rb") as opened:
            return opened.read(HEAD).lstrip(b"\xff\xfe").replace(b"\0", b"").decode(errors="replace")
    except OSError:
        return ""


def is_blank(file: str) -> bool:
    """Whether a file has nothing but comments, so that nothing of it can be missing."""
    text = head(file)
    whole = os.path.isfile(file) and os.access(file, os.R_OK) and os.path.getsize(file) <= HEAD
    lines = (line.partition("#")[0].strip("\ufeff \t") for line in text.splitlines())
    return whole and not text.startswith("#!") and all(line in ("", "---", "...", "{}") for line in lines)


def is_inventory(file: str) -> bool:
    """Whether a file in an inventory's folder is meant as a part of it, unlike an image, a playbook or a README."""
    text = head(file)
    if not os.access(file, os.R_OK):
        return os.path.splitext(file)[1] in ("", ".ini", *YAML)
    if text.startswith("#!"):
        return os.access(file, os.X_OK) or "--list" in text
    if os.path.splitext(file)[1].lower() not in ("", ".ini", ".toml", *YAML):
        return bool(INI_SECTION.match(text.lstrip()))
    root = composed(file)
    if isinstance(root, yaml.SequenceNode):
        return any(key.value in ("all", *GROUPS) for item in root.value for key, _value in pairs(item))
    return bool(os.path.splitext(file)[1] or any(one.search(text) for one in (_INVENTORY, _DYNAMIC, INI_SECTION)))


def is_ini(file: str) -> bool:
    """Whether a file is meant as INI rather than YAML."""
    ending, text = os.path.splitext(file)[1], head(file)
    return ending not in (".toml", *YAML) and bool(ending or INI_SECTION.search(text)) and not text.startswith("#!")


def is_static(file: str) -> bool:
    """Whether a file lists its hosts, unlike a script or the settings of a plugin."""
    return not _DYNAMIC.search(head(file)) and not file.endswith(".toml")


def composed(file: str) -> Any:
    """The nodes of a YAML file, which know their lines; None for any other file."""
    with suppress(OSError, UnicodeDecodeError, yaml.YAMLError):
        if is_static(file) and not is_ini(file):
            return _composed(Path(file).read_text(encoding="utf-8"))
    return None


@lru_cache(maxsize=16)
def _composed(text: str) -> Any:
    """Several checks read the same files."""
    return yaml.compose(text, getattr(yaml, "CSafeLoader", yaml.SafeLoader))


def pairs(node: Any) -> list[tuple[Any, Any]]:
    """The plain keys of a YAML mapping with their values; none for any other node."""
    found = node.value if isinstance(node, yaml.MappingNode) else []
    return [(key, value) for key, value in found if isinstance(key, yaml.ScalarNode) and key.value != "<<"]


def skipped(file: str, ours: set[str]) -> Iterator[Problem]:
    """Find what Ansible skips in a YAML inventory because it stands in the wrong place."""
    groups, seen = pairs(composed(file)), set()
    lines = Path(file).read_text(encoding="utf-8").split("\n") if groups else []
    for name, group in groups:
        if id(group) in seen:
            continue
        seen.add(id(group))
        if name.value in GROUPS and not isinstance(group, yaml.MappingNode) and not group.tag.endswith(":null"):
            text = f"Ansible skips the group {name.value}, which is not a dictionary"
            yield in_file(file, name.start_mark.line + 1, f"{text}; list its hosts below 'hosts:', each as 'NAME:'.")
        for key, value in pairs(group):
            groups += pairs(value) if key.value == "children" else []
            anchor = lines[value.start_mark.line : value.start_mark.line + 1]
            anchored = "".join(anchor)[value.start_mark.column :].startswith("&")
            remark = value.tag.endswith(":str") and not key.value.startswith(PREFIXES) and "=" not in value.value
            if name.value in ours and key.value not in SECTIONS and not (anchored or remark or _is_login(key)):
                text = f"Ansible skips {key.value} in the group {name.value}"
                remedy = "move it below 'hosts:', 'vars:' or 'children:', or remove it."
                yield in_file(file, key.start_mark.line + 1, f"{text}; {remedy}")


def _is_login(key: Any) -> bool:
    """Whether a key says how to log in. Without it, a run fails by itself or doesn't need it."""
    return bool(key.value.startswith("ansible_"))


def _encoding_fault(file: str) -> tuple[int | None, str]:
    """The first line of a file that is not UTF-8."""
    try:
        Path(file).read_bytes().decode()
    except UnicodeDecodeError as error:
        return error.object.count(b"\n", 0, error.start) + 1, "it is not UTF-8"
    return None, ""


def why_unread(file: str, loader: DataLoader) -> Problem:
    """What is wrong with a file that Ansible could not read to its end."""
    if not os.path.exists(file):
        return in_file(file, None, "this inventory does not exist; correct the path.")
    if not os.access(file, os.R_OK):
        return in_file(file, None, "this inventory can't be read; correct its permissions.")
    if (ending := os.path.splitext(file)[1]) not in YAML and ending.lower() in YAML:
        return in_file(
            file, None, f"Ansible doesn't read this inventory as YAML; write {ending.lower()} in lower case."
        )
    line, reason = None, ""
    if is_static(file):
        line, reason = (ini_fault if is_ini(file) else yaml_fault)(file, loader)
        encoding = _encoding_fault(file)
        line, reason = encoding if encoding[0] and (line or 0) <= encoding[0] else (line, reason)
    reason = " ".join(reason.split()).rstrip(".") or "see its warning"
    text = f"Ansible can't parse this inventory ({reason}), and would run with only a part of it; correct it."
    return in_file(file, line, text)
