"""Gives a VM another name wherever an inventory has it. Only the name's own letters change in a file."""

from __future__ import annotations

import posixpath
import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Any

import yaml

from cairn.errors import Refused
from cairn.models import Edit, Effect, Problem
from cairn.server.inventory.declared import Declared
from cairn.server.inventory.files import ini, text
from cairn.server.inventory.files.document import CannotEdit, Document, name_of, pairs
from cairn.server.inventory.files.edits import BY_HAND, Editor
from cairn.server.inventory.files.layout import EXTENSIONS, is_part
from cairn.server.inventory.files.rules import objection

USERS, BALANCERS = "manager_users", "network_balancers"
# The variables that name VMs, and where in their values. A star is any key. Lists may be anywhere on the way.
NAMING = {"vm_start_after": (), "vm_from": (), USERS: ("vms",), BALANCERS: ("*", "vms")}


@dataclass
class Renaming:
    """The new texts of files; None removes one."""

    files: dict[str, str | None] = field(default_factory=dict)
    warnings: list[Effect] = field(default_factory=list)


def renamed_files(declared: Declared, old: str, new: str) -> Renaming:
    """Return the files in which a VM has another name. Raise Refused if it can't get that name here."""
    if why := _objection(declared, old, new):
        raise Refused(Problem(text=why, about=old, field="new_name"))
    layout, found, in_ini = declared.layout, Renaming(), Editor(declared).ini_hosts
    if old not in layout.hosts and not any(old in hosts for hosts in in_ini.values()):
        raise _refusal(old, f"{old} is in a range, or not written out in the inventory; rename it there.")
    moved = _host_vars(declared, old, new)
    for file in sorted(name for name in layout.names if is_part(name, layout.inventory) or name in moved):
        after = before = layout.read(file)
        if old in in_ini.get(file, ()):
            after = ini.rename(before, old, new)
        elif old in before and file not in in_ini and (document := layout.document(file)):
            hosts = [place.path for place in layout.hosts.get(old, []) if place.file == file]
            try:
                keys = [key for path in hosts for key in _keys(document, path)]
                nodes = {*keys, *_references(document.root, old)}
                after = _written(document, nodes, old, new)
            except CannotEdit as error:
                raise _refusal(old, f"{file}, {error}") from None
            found.warnings += _mentions(file, document, nodes, old)
        if file in moved:
            found.files |= {file: None, moved[file]: after}
        elif after != before:
            found.files[file] = after
    return found


def _refusal(old: str, why: str) -> Refused:
    return Refused(Problem(text=why, about=old))


def _objection(declared: Declared, old: str, new: str) -> str:
    """Return why a VM can't have a name, if so. Raise Missing if there is no such host."""
    objection(Edit(host=old), declared)
    if old not in declared.vms or declared.vms[old]["vm_state"] == "absent":
        return f"{old} is no VM of the cluster, so it can't be renamed."
    if old in declared.groups.get("manager", []):
        return f"{old} is the manager, which can't rename itself; run vm/rename.yml from a clone for that."
    if old in declared.groups.get("storage_vms", []):
        return f"{old} is a storage VM, which can't be renamed."
    if declared.vms[old].get("vm_mirror"):
        return f"{old} is mirrored, and the second cluster would run it under that name; end the mirroring first."
    if new.endswith((".", "-")):
        return f"{new!r} is not a name for a VM; end it with a letter or digit."
    return objection(Edit(host=new, new=True), declared, old)


def _host_vars(declared: Declared, old: str, new: str) -> dict[str, str]:
    """Return the files of a host in host_vars, each with its new name."""
    layout = declared.layout
    before, after = (posixpath.join(layout.folder, "host_vars", name) for name in (old, new))

    def below(base: str) -> list[str]:
        own = {base + extension for extension in EXTENSIONS}
        return [name for name in (*layout.names, *layout.outside) if name in own or name.startswith(f"{base}/")]

    if taken := below(after):
        raise _refusal(old, f"{taken[0]} is there already, and {new} would get its variables; choose another name.")
    if outside := [name for name in below(before) if name in layout.outside]:
        raise _refusal(old, f"{outside[0]} {layout.outside[outside[0]]}, {BY_HAND}")
    return {name: after + name.removeprefix(before) for name in below(before)}


def _keys(document: Document, path: tuple[str | int, ...]) -> list[yaml.Node]:
    """Return the key of a host in one of its groups."""
    document.check(path)
    key, _value = document.pair(path) or (None, None)
    return [key] if key else []


def _references(node: yaml.Node | None, old: str) -> Iterator[yaml.Node]:
    """Yield the values by which variables name a VM, wherever a file sets them."""
    for key, value in pairs(node):
        variable = name_of(key)
        if variable in NAMING:
            names = _at(value, NAMING[variable])
            yield from (one for one in names if one.value.partition("@" if variable == "vm_from" else "\0")[0] == old)
        elif not variable.startswith("vm_") or variable == old:  # What a guest gets is none of our variables.
            yield from _references(value, old)


def _at(node: yaml.Node, way: tuple[str, ...]) -> Iterator[yaml.Node]:
    """Yield the texts at the end of a way through a value."""
    if isinstance(node, yaml.SequenceNode):
        for item in node.value:
            yield from _at(item, way)
    elif isinstance(node, yaml.ScalarNode) and not way:
        yield node
    for key, value in pairs(node) if way else []:
        if key.value == "<<" or way[0] in ("*", name_of(key)):
            yield from _at(value, way if key.value == "<<" else way[1:])


def _written(document: Document, nodes: set[yaml.Node], old: str, new: str) -> str:
    """Return a file with another name at the beginning of some texts. Their quotes, tags and anchors stay."""
    content = document.text
    for node in sorted(nodes, key=lambda one: -one.start_mark.index):
        quote = getattr(node, "style", None) or ""
        start, end = node.end_mark.index - len(node.value) - 2 * len(quote), node.end_mark.index
        if quote not in ("", "'", '"') or content[start:end] != f"{quote}{node.value}{quote}":
            raise CannotEdit(node, f"{old} is written in an unusual way, {BY_HAND}")
        value = new + node.value.removeprefix(old)
        # Without quotes, a name such as 100 or no would be no text.
        content = content[:start] + (f"{quote}{value}{quote}" if quote else text.write(document, value)) + content[end:]
    return document.mark + content


def _mentions(file: str, document: Document, renamed: set[yaml.Node], old: str) -> Iterator[Effect]:
    """Yield a warning for each line in which other keys or values have the name, such as a template."""
    word, lines, seen = re.compile(rf"(?<![\w-]){re.escape(old)}(?![\w-])"), set(), set(renamed)
    left = [document.root] if document.root else []
    while left:
        node = left.pop()
        if node not in seen:
            seen.add(node)
            if isinstance(node, yaml.ScalarNode):
                lines |= {node.start_mark.line + 1} if word.search(node.value) else set()
            else:
                left += [one for pair in pairs(node) for one in pair] or node.value
    for line in sorted(lines):
        yield Effect(text=f"{file}, line {line} mentions {old}, and stays as it is.", about=old, warning=True)


def referrers(declared: Declared, vm: str) -> dict[str, str]:
    """Return the hosts and users whose variables name a VM, each with the variable."""
    found = {}
    for name, values in declared.vms.items():
        if vm in (values.get("vm_start_after") or []):
            found[name] = "vm_start_after"
        elif str(values.get("vm_from")).partition("@")[0] == vm:
            found[name] = "vm_from"
    for name, values in declared.nodes.items():
        balancers: dict[str, Any] = values.get(BALANCERS) or {}
        if any(vm in ((one or {}).get("vms") or []) for one in balancers.values()):
            found[name] = BALANCERS
    return found | {f"the user {one['name']}": USERS for one in declared.users or [] if vm in (one.get("vms") or [])}


def check_renamed(before: Declared, after: Declared, old: str, new: str) -> None:
    """Raise Refused unless Ansible, too, finds the new name wherever the old one was."""
    if any(old in hosts for hosts in after.groups.values()) or after.order.get(new) != before.order[old]:
        why = f"{old} is also in a range, or in a part of the inventory that can't be edited here; rename it there."
        raise _refusal(old, why)
    if lost := sorted(before.given[old] - after.given[new] - {"ansible_host"}):
        raise _refusal(old, f"{old}: {lost[0]} is set in a part of the inventory that can't be edited here.")
    for host, variable in referrers(after, old).items():
        why = f"{variable} of {host} names {old} in a template, an encrypted value or an INI file, {BY_HAND}"
        raise _refusal(old, why)
