"""Adds hosts to an inventory in INI format, and removes them. Their settings are written to host_vars."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Sequence

SECTION = re.compile(r"^[ \t]*\[([^:\]\s]+)(:\w+)?\][ \t]*(?:#.*)?\r?$", re.MULTILINE)
HOST = re.compile(r"\s*([^\s#;]\S*?)(?::\d+)?(?:\s|$)")


def is_ini(file: str, text: str) -> bool:
    """Whether a file that isn't YAML has sections, and is neither TOML nor a script."""
    return bool(SECTION.search(text)) and not file.endswith(".toml") and not text.startswith("#!")


def _read(text: str) -> Iterator[tuple[str, str, str]]:
    """Yield each line with the section that it is in, such as "vms" or "vms:vars", and the host that it names."""
    section = "ungrouped"
    for line in text.split("\n"):
        if title := SECTION.match(line):
            section = title[1] + (title[2] or "").removesuffix(":hosts")
        host = None if title or ":" in section else HOST.match(line)
        yield line, section, host[1] if host else ""


def hosts(text: str) -> set[str]:
    """Return the hosts that have a line."""
    return {host for _line, _section, host in _read(text) if host}


def groups(text: str) -> set[str]:
    """Return the groups that have a section."""
    return {found[1] for found in SECTION.finditer(text)}


def drop(text: str, names: Collection[str]) -> str:
    """Remove the lines of hosts."""
    return "\n".join(line for line, _section, host in _read(text) if host not in names)


def add(text: str, group: str, names: Sequence[str]) -> str:
    """Add hosts after the last one of their group."""
    end = "\r" if "\r\n" in text else ""
    found = list(_read(text if text.endswith("\n") else f"{text}{end}\n"))
    lines, new = [line for line, _section, _host in found], [name + end for name in names]
    own = [n for n, (line, section, host) in enumerate(found) if section == group and (host or SECTION.match(line))]
    if not own:
        return "\n".join([*lines[:-1], end, f"[{group}]{end}", *new, ""])
    return "\n".join([*lines[: own[-1] + 1], *new, *lines[own[-1] + 1 :]])


def leave(text: str, group: str, name: str) -> str:
    """Take a host out of a group. Its line goes to the group vms, with its variables."""
    found = list(_read(text))
    own = [line.strip() for line, section, host in found if (section, host) == (group, name)]
    rest = "\n".join(line for line, section, host in found if (section, host) != (group, name))
    is_listed = any((section, host) == ("vms", name) for _line, section, host in found)
    moving = [line for line in own if line != name or not is_listed]
    return add(rest, "vms", moving) if moving else rest


def drop_group(text: str, group: str) -> str:
    """Remove a group that has no hosts."""
    return "\n".join(
        line
        for line, section, _host in _read(text)
        if not (SECTION.match(line) if section == group else section.endswith(":children") and line.strip() == group)
    )


def rename(text: str, old: str, new: str) -> str:
    """Give a host another name in each of its lines."""
    return "\n".join(line.replace(old, new, 1) if host == old else line for line, _section, host in _read(text))
