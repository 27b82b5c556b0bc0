"""All that belongs to another cluster has its address below /clusters/NAME. Pure."""

from __future__ import annotations

import re
from urllib.parse import quote, unquote

PREFIX = re.compile(r"/clusters/[^/]+(?=/)")
# All that an address may have, without the backslash and white space, which browsers turn into something else.
KEPT = "!#$%&()*+,/:;=?@[]~"


def prefix_of(path: str) -> str:
    """Return the beginning of a path that names another cluster; empty if it is about this one."""
    found = PREFIX.match(path)
    return found[0] if found else ""


def without_prefix(path: str) -> str:
    """Return a path as the cluster that it is about knows it."""
    return path.removeprefix(prefix_of(path))


def below(prefix: str, address: str) -> str:
    """Return an address of another cluster as one of this manager. Whatever it is, it stays below the prefix."""
    safe = quote(address, safe=KEPT, errors="replace")
    if safe[:1] in ("", "#", "?"):
        return safe
    steps = unquote(re.split("[?#]", safe)[0]).split("/")
    return prefix + (safe if safe.startswith("/") and ".." not in steps else "/")
