"""What an edit may ask for, before any file is read."""

from __future__ import annotations

import re
from collections.abc import Iterator

from ansible_collections.cairn.hci.plugins.plugin_utils.cluster import new_vms

from cairn.errors import Missing
from cairn.models import Edit, Problem
from cairn.server.inventory.declared import SHARED, Declared
from cairn.server.inventory.setup import RECEIVERS
from cairn.words import hint

NAME = re.compile(r"[a-z0-9][a-z0-9._-]{0,249}", re.IGNORECASE)
# SSH gets these on its command line, so they must not look like options.
REACHED = {
    "ansible_host": re.compile(r"[a-z0-9:][a-z0-9.:%_-]*", re.IGNORECASE),
    "ansible_user": re.compile(r"[a-z_][a-z0-9._-]*", re.IGNORECASE),
}


def objection(edit: Edit, declared: Declared, renamed: str = "") -> str:
    """Return why an edit can't be about its host, if so. Raise Missing if there is no such host."""
    host = edit.host
    if edit.replaced and (host not in declared.nodes or edit.remove):
        return f"{host} is not a node that stays, so it can't get a new server."
    if not edit.new:
        if host in declared.groups or not declared.variables(host):
            raise Missing(f"The inventory has no VM or node {host}.")
        if edit.group != "vms" and host not in declared.groups.get(edit.group, ()):
            return f"{host} is not in {edit.group}, and `group` is only for a new host; use `join`."
        return ""
    return _objection_to_new(edit, declared, renamed)


def _objection_to_new(edit: Edit, declared: Declared, renamed: str) -> str:
    """Return why there can't be a new host with this name in this group, if so."""
    host = edit.host
    if not NAME.fullmatch(host):
        return f"{host!r} is not a name for a host; use up to 250 letters, digits, dots, hyphens and underscores."
    if host in declared.order or host in declared.groups or host in declared.layout.hosts:
        return f"The inventory has {host} already; choose another name."
    if why := next(new_vms.check_name(host, {*declared.order} - {renamed}), ""):
        return f"{host}: {why}"
    return "" if edit.group in declared.groups else f"The inventory has no group {edit.group}; choose another one."


def check(edit: Edit, declared: Declared) -> list[Problem]:
    """Return what is wrong with an edit before anything is read or written."""
    host = edit.host
    problems = [Problem(text=why, about=host)] if (why := objection(edit, declared)) else []
    node = host in declared.nodes or (edit.new and is_of_nodes(edit.group, declared))
    for name, value in edit.settings.items():
        pattern = REACHED.get(name)
        if pattern:
            if value is not None and not pattern.fullmatch(str(value)):
                problems.append(Problem(text=f"{host}: {name} can't be {value!r}.", about=host, field=name))
        elif name not in declared.specs or name.startswith("vm_") == node or (name in SHARED and not edit.new):
            end = "" if name in declared.specs else hint(name, settings_of(declared, node=node))
            text = f"{host}: {name} is not a setting of a {'node' if node else 'VM'}{end or '.'}"
            problems.append(Problem(text=text, about=host, field=name))
    return problems + _too_little(edit)


def _too_little(edit: Edit) -> list[Problem]:
    """Return that no system starts with the memory. Preflight only refuses that for a VM that doesn't exist."""
    texts = new_vms.check_memory(edit.settings.get("vm_memory"))
    return [Problem(text=f"{edit.host}: {text}", about=edit.host, field="vm_memory") for text in texts]


def settings_of(declared: Declared, *, node: bool) -> list[str]:
    """Return the settings that a single node or VM can have."""
    return [*REACHED, *(name for name in declared.specs if name.startswith("vm_") != node and name not in SHARED)]


def is_of_nodes(group: str, declared: Declared) -> bool:
    """Whether the hosts of a group are nodes."""
    hosts = declared.groups.get(group, [])
    return group == "nodes" or (bool(hosts) and all(host in declared.nodes for host in hosts))


def check_group(edit: Edit, declared: Declared) -> Iterator[Problem]:
    """Yield what is wrong with settings for all hosts of a group."""
    if edit.host not in declared.groups or edit.new or edit.remove or edit.replaced:
        yield Problem(text=f"The inventory has no group {edit.host}.", about=edit.host)
        return
    yield from _too_little(edit)
    hosts = set(declared.groups[edit.host])
    for name in edit.settings:
        there = hosts & (declared.vms if name.startswith("vm_") else declared.nodes).keys()
        there = hosts.intersection(declared.groups.get("manager", [])) if name in RECEIVERS else there
        first = name in SHARED and edit.host in ("vms", "all")  # The images come before the first VM.
        # A VM is removed by its name only.
        if name not in declared.specs or name in ("vm_state", "vm_from") or not (there or first):
            end = "" if name in declared.specs else hint(name, declared.specs)
            text = f"{edit.host}: {name} is not a setting for all of this group{end or '.'}"
            yield Problem(text=text, about=edit.host, field=name)
