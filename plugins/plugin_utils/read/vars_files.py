# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the files in group_vars and host_vars that Ansible can't parse, or passes over.

Private to the collection.
"""

from __future__ import annotations

import os
import re
from collections.abc import Container, Iterable, Iterator, Mapping
from pathlib import Path

from ansible.errors import AnsibleParserError
from ansible.inventory.manager import InventoryManager
from ansible.parsing.dataloader import DataLoader
from ansible.parsing.vault import is_encrypted_file

from ...module_utils.base.problem import Problem
from ..internals.inventory import loader_of
from ..internals.places import place_of

FOLDER = re.compile(r"(group|host)s?[-_. ]?vars?", re.IGNORECASE)
ENDINGS = (".yml", ".yaml", ".json")
# The code of a mistake in a line of a file.
SYNTAX = "syntax"


def in_file(file: str, line: int | None, text: str) -> Problem:
    """Why a file of the inventory is not read to its end."""
    return Problem(SYNTAX if line else "unread", text=f"{file}{f', line {line}' if line else ''}: {text}")


def unparsed(folders: Iterable[str], inventory: InventoryManager, groups: Iterable[str]) -> Iterator[Problem]:
    """Name each faulty file for the hosts of these groups. Within a task, Ansible's own error names no file."""
    hosts = {host for name in groups if name in inventory.groups for host in inventory.groups[name].get_hosts()}
    names = {"host": {host.name for host in hosts}, "group": {one.name for host in hosts for one in host.get_groups()}}
    for folder in folders:
        for kind, there in names.items():
            place = Path(folder, f"{kind}_vars")
            for name in sorted({name for path in place.glob("*") for name in (path.name, path.stem)} & there):
                for file in loader_of(inventory).find_vars_files(str(place), name):
                    yield from _fault(file, loader_of(inventory))


def _fault(file: str, loader: DataLoader) -> Iterator[Problem]:
    """Name what is wrong with a file of variables. An encrypted one is left to the run that has its password."""
    try:
        with open(file, "rb") as opened:
            if is_encrypted_file(opened):
                return
        found = loader.load_from_file(file, cache="all", unsafe=True, trusted_as_template=True)
    except OSError as error:
        yield in_file(file, None, f"these variables can't be read ({error.strerror}); correct the file's permissions.")
    except AnsibleParserError as error:
        line = place_of(error.obj).line or None
        reason = "it is not UTF-8" if "'utf-8' codec" in str(error) else " ".join(str(error).split()).rstrip(".")
        yield in_file(file, line, f"Ansible can't parse these variables ({reason}); correct them.")
    else:
        if found and not isinstance(found, Mapping):
            text = "these variables are not a dictionary; write each as 'name: value', without '-' or '='."
            yield in_file(file, None, text)


def passed_over(folders: Iterable[str], inventory: InventoryManager, known: Container[str]) -> Iterator[str]:
    """Find our variables in files that Ansible doesn't read."""
    names = {"group": inventory.groups, "host": inventory.hosts}
    for place in (one for folder in folders for one in sorted(Path(folder).glob("*"))):
        if not (match := FOLDER.fullmatch(place.name)):
            continue
        kind = match[1].lower()
        for path in sorted(place.glob("[!.]*")):
            name = path.name if path.name in names[kind] or path.suffix not in ENDINGS else path.stem
            if place.name != f"{kind}_vars":
                fault = f"Ansible only reads the folder {kind}_vars; rename the folder"
            elif name not in names[kind]:
                fault = f"is the file of no {kind} in the inventory; rename or remove it"
            elif (first := _first(place, name)) != path:
                fault = f"Ansible only reads {first.name} beside it; join the two"
            else:
                continue
            if ours := _our_variable(path, known):
                yield f"{path} sets {ours}, but {fault}."


def _first(place: Path, name: str) -> Path:
    """The one file or folder that Ansible reads for a group or host."""
    return next(filter(os.path.lexists, (place / f"{name}{ending}" for ending in ("", *ENDINGS))))


def _our_variable(path: Path, known: Container[str]) -> str | None:
    """The first of our variables in a file or folder."""
    files = [one for one in (path, *sorted(path.glob("*"))) if one.is_file() and os.access(one, os.R_OK)]
    lines = (line for one in files for line in one.read_text("utf-8-sig", "replace").splitlines())
    return next((key for line in lines if (key := line.partition(":")[0]) in known), None)
