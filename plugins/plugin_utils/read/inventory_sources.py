# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the parts of an inventory that Ansible has not read. It only warns about them, and runs with the rest.

Ansible has no public interface for this, so this file uses its inventory plugins from within.

Private to the collection.
"""

from __future__ import annotations

import os
import re
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from functools import lru_cache
from pathlib import Path
from typing import Any

import yaml
from ansible._internal._datatag._tags import Origin
from ansible.inventory.data import InventoryData
from ansible.inventory.manager import IGNORED, InventoryManager
from ansible.parsing.dataloader import DataLoader
from ansible.plugins.inventory.ini import InventoryModule as IniPlugin
from ansible.plugins.inventory.yaml import InventoryModule as YamlPlugin
from ansible.utils.path import unfrackpath
from ansible_collections.cairn.hci.plugins.module_utils.problem import Problem
from ansible_collections.cairn.hci.plugins.plugin_utils.common.schema import PREFIXES
from ansible_collections.cairn.hci.plugins.plugin_utils.read import vars_files
from ansible_collections.cairn.hci.plugins.plugin_utils.read.vars_files import in_file

GROUPS = ("nodes", "vms", "storage_vms", "manager")
SECTIONS = ("hosts", "vars", "children")
YAML = (".yml", ".yaml", ".json")
# Ansible's default, which need not exist.
DEFAULT = "/etc/ansible/hosts"
HEAD = 1 << 20
INI_SECTION = re.compile(r"^\ufeff?\[([^\]\s:]+)(?::(\w+))?\]\s*(?:#.*)?$", re.MULTILINE)
_DYNAMIC = re.compile(r"\A#!|^plugin\s*:", re.MULTILINE)
_INVENTORY = re.compile(
    r"""\b(hosts|vars|children|nodes|vms)["']?\s*:\s*([{#]|$)|\bansible_host\b|\A\$ANSIBLE_VAULT""", re.MULTILINE
)


def manager_of(hostvars: Mapping[str, Any]) -> InventoryManager | None:
    """The inventory behind `hostvars`; None if they are a plain dictionary."""
    return getattr(hostvars, "_inventory", None)


def files_of(sources: Iterable[str]) -> Iterator[str]:
    """The files that Ansible tries to read for these sources."""
    for source in sources:
        if os.path.isdir(source):
            names = [name for name in sorted(os.listdir(source)) if not IGNORED.search(os.fsencode(name))]
            yield from files_of(os.path.join(source, name) for name in names)
        else:
            yield source


def sources_of(inventory: InventoryManager) -> list[str]:
    """The files and folders that were given with -i."""
    return [unfrackpath(one, follow=False) for one in inventory._sources if one and "," not in one]


def folders_of(inventory: InventoryManager) -> list[str]:
    """The folders in which Ansible looks for group_vars and host_vars."""
    return sorted({one if os.path.isdir(one) else os.path.dirname(one) for one in sources_of(inventory)})


def unread(inventory: InventoryManager) -> list[str]:
    """A sentence with file and line for each part of the inventory that Ansible has left out; none if it is whole."""
    return [one.text for one in unread_parts(inventory)]


def unread_parts(inventory: InventoryManager) -> list[Problem]:
    """The same as records."""
    given, read = sources_of(inventory), set(inventory._inventory.processed_sources)
    found: list[Problem] = []
    for file in files_of(given):
        if file in read:
            found += skipped(file, our_groups(inventory))
        elif (file != DEFAULT or os.path.exists(file)) and (file in given or is_inventory(file)) and not is_blank(file):
            found.append(why_unread(file, inventory._loader))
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


class _Yaml(YamlPlugin):
    """Ansible's reader of YAML inventories, which remembers the group or host that it has come to."""

    at: Any = None

    def _parse_group(self, group: Any, group_data: Any) -> Any:
        sections = group_data.items() if isinstance(group_data, Mapping) else ()
        wrong = (
            key for key, value in sections if key in SECTIONS and not isinstance(value, (Mapping, str, type(None)))
        )
        self.at = next(wrong, group)
        return super()._parse_group(group, group_data)

    def _parse_host(self, host_pattern: Any) -> Any:
        self.at = host_pattern
        return super()._parse_host(host_pattern)


def _yaml_fault(file: str, loader: DataLoader) -> tuple[int | None, str]:
    """The line at which Ansible gives up on a YAML inventory, and why."""
    plugin = _Yaml()
    plugin.inventory = InventoryData()
    try:
        groups = loader.load_from_file(file, cache="none")
        if not isinstance(groups, Mapping):
            return 1, "it is not a dictionary of groups"
        for name, group in groups.items():
            plugin._parse_group(name, group)
    except Exception as error:  # As Ansible does: its plugins raise whatever happens.
        places = [getattr(error, "obj", None), plugin.at]
        origins = [one if isinstance(one, Origin) else Origin.get_tag(one) for one in places]
        reason = str(error)
        if reason.startswith("Invalid data from file"):
            reason = f"the variables of {plugin.at} are not a dictionary, such as {{ansible_host: 192.0.2.1}}"
        return next((one.line_num for one in origins if one and one.line_num), None), reason
    return None, ""


def _ini_fault(file: str, loader: DataLoader) -> tuple[int | None, str]:
    """The line at which Ansible gives up on an INI inventory, and why."""
    plugin = IniPlugin()
    plugin.inventory, plugin._origin = InventoryData(), Origin(path=file, line_num=0)
    text = ""
    try:
        text = loader.get_text_file_contents(file)
        plugin._parse(text.splitlines())
    except Exception as error:  # As Ansible does: its plugins raise whatever happens.
        if text.startswith("\ufeff["):
            return 1, "it begins with a byte order mark, so save it as UTF-8 without one"
        # The rest quotes the line, which may have a password.
        return plugin._origin.line_num, re.sub(r", got: .*| '.*'(?=: No )", "", str(error))
    return None, ""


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
        line, reason = (_ini_fault if is_ini(file) else _yaml_fault)(file, loader)
        encoding = _encoding_fault(file)
        line, reason = encoding if encoding[0] and (line or 0) <= encoding[0] else (line, reason)
    reason = " ".join(reason.split()).rstrip(".") or "see its warning"
    text = f"Ansible can't parse this inventory ({reason}), and would run with only a part of it; correct it."
    return in_file(file, line, text)
