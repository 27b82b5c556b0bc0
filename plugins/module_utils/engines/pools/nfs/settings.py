# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The settings of a pool on NFS, and how they become a mount. Pure.

Private to the collection.
"""

from __future__ import annotations

import re
from pathlib import PurePosixPath
from posixpath import normpath

from ....base.resource import Object
from ....base.units import is_host

# Names the cluster and the pool to which a share belongs.
MARKER = ".cairn-pool"
# The locks of NFS 3 outlast a dead node, and 4.0 may run a request twice.
VERSIONS = ("4.1", "4.2")
# A write waits for its server instead of failing. A node sees at once what another has created, renamed or grown;
# otherwise it could start a VM on a disk that has since been replaced. O_DIRECT doesn't use these caches anyway.
FIXED = ("hard", "actimeo=0", "lookupcache=none", "nosuid", "nodev", "noexec")
# The options of nfs(5) that change neither locks, nor caches, nor what happens to a write.
HARMLESS = (
    *("clientaddr", "max_connect", "nconnect", "nfsvers", "noresvport", "port", "proto", "resvport", "retrans"),
    *("rsize", "tcp", "timeo", "trunkdiscovery", "vers", "wsize", "xprtsec"),
    *("_netdev", "noatime", "nodiratime", "relatime", "rw", "sec=sys", *FIXED),
)
HARMFUL = {
    **dict.fromkeys(("soft", "softerr"), "would lose writes while the server is away"),
    **dict.fromkeys(("nolock", "local_lock"), "would let two nodes write to one disk"),
}


def _option_fault(option: str) -> str:
    key, _equals, value = option.partition("=")
    if not re.fullmatch(r"\w+(=[\w.:]+)?", option, re.ASCII):
        return f"options: {option!r} is not a mount option; give each as an item of the list, such as nconnect=4."
    if key in HARMFUL:
        return f"options: {option} {HARMFUL[key]}; remove it."
    if key in ("vers", "nfsvers") and value not in VERSIONS:
        return f"options: {option} is not supported; use NFS {' or '.join(VERSIONS)}."
    if key in HARMLESS or option in HARMLESS:
        return ""
    return f"options: {option} is not supported; use only {', '.join(HARMLESS)}."


def faults(settings: Object) -> list[str]:
    """Return a sentence for each mistake. It begins with the name of the setting."""
    found = [_option_fault(option) for option in settings.get("options") or []]
    if not is_host(settings.get("server") or ""):
        found.append(f"server: {settings.get('server')!r} is not a name or an address; the export belongs in path.")
    if not re.fullmatch(r"/[\w./@+-]*", settings.get("path") or ""):
        found.append(f"path: {settings.get('path')!r} must begin with /, and have only letters, digits and ./@+-_.")
    return list(filter(None, found))


def source_of(settings: Object) -> str:
    """Return the share as mount(8) names it."""
    server = settings["server"]
    return f"{f'[{server}]' if ':' in server else server}:/{'/'.join(filter(None, settings['path'].split('/')))}"


def overlap(one: Object, other: Object) -> bool:
    """Whether two shares are the same, or one lies inside the other. Two names of one server aren't noticed."""
    first, second = ([own["server"].lower(), *PurePosixPath(normpath(own["path"])).parts[1:]] for own in (one, other))
    return all(mine == theirs for mine, theirs in zip(first, second, strict=False))


def options_of(settings: Object) -> str:
    """Return the mount options. Without a version, the highest of NFS 4 is used."""
    return ",".join(dict.fromkeys((*FIXED, *(settings.get("options") or []))))


def unit_of(folder: str) -> str:
    """Return the name of systemd's unit for a mount point that has only letters, digits, dashes and underscores."""
    return folder.strip("/").replace("-", r"\x2d").replace("/", "-") + ".mount"
