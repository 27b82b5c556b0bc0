# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Hide the LUNs of SAN pools, and the volumes of mirrored pools, from the node's own LVM. Pure.

It would activate a foreign group on them, change ours without the cluster's lock, and hang while the SAN is away or a
volume is frozen, also when it starts an OSD.

Private to the collection.
"""

from __future__ import annotations

import re

from ....base.resource import ResourceError

MAIN, LOCAL = "/etc/lvm/lvm.conf", "/etc/lvm/lvmlocal.conf"
RULES = "/etc/udev/rules.d/62-cairn-luns.rules"
BEGIN, END = "# Written by cairn.hci, to hide the devices of its pools.\n", "# End of cairn.hci.\n"
# The devices that mirrored/drbd.py numbers.
DRBD = '"r|^/dev/drbd1[1-4][0-9][0-9][0-9]$|"'
THEIRS = "# From lvm.conf:"
BLOCK = re.compile(f"{re.escape(BEGIN)}.*?{re.escape(END)}", re.DOTALL)
STRING = r'"(?:\\.|[^"\\])*"'


def pattern(wwid: str) -> str:
    """Return what rejects a LUN."""
    return f'"r|{wwid}$|"'


def target_pattern(target: str) -> str:
    """Return what rejects all LUNs of an iSCSI target."""
    return f'"r|-iscsi-{target}-lun-|"'


def filter_in(text: str) -> list[str] | None:
    """Return the patterns of global_filter in a file, as they are written; None if it has no such setting."""
    bare = re.sub(f"({STRING})|#.*", lambda match: match[1] or "", text)
    found = re.search(rf"\bglobal_filter\s*=\s*({STRING}|\[(?:\s|,|{STRING})*\])", bare)
    return re.findall(STRING, found[1]) if found else None


def written(local: str) -> list[str]:
    """Return our patterns in lvmlocal.conf."""
    block = BLOCK.search(local)
    return re.findall(STRING, block[0].partition(THEIRS)[0]) if block else []


def rules(ours: list[str]) -> str:
    """Return udev's rules for the same LUNs. In Debian 12, LVM activates a device before it has the filtered names."""
    lines = ["# Written by cairn.hci, so that nothing is activated or assembled from the LUNs of SAN pools."]
    for inner in (one.removeprefix('"r|').removesuffix('|"') for one in ours):
        lun = f'ENV{{DM_UUID}}=="mpath-{inner[:-1]}"' if inner.endswith("$") else f'ENV{{ID_PATH}}=="*{inner}*"'
        lines.append(f'SUBSYSTEM=="block", {lun}, ENV{{ID_FS_TYPE}}!="mpath_member", ENV{{ID_FS_TYPE}}=""')
    return "\n".join([*lines, ""])


def hiding(ours: list[str], main: str, local: str) -> str:
    """Return the text of lvmlocal.conf that begins the filter with `ours`, and keeps all that the two files say."""
    rest = BLOCK.sub("", local)
    theirs = filter_in(rest)
    if theirs is None:
        kept = filter_in(main) or []
        # At the end, this says nothing, but would accept a LUN by another of its names.
        if kept[-1:] in (['"a|.*|"'], ['"a/.*/"']):
            kept.pop()
        lines = "".join(
            f"\t\t{line}\n" for line in (*(f"{one}," for one in ours), THEIRS, *(f"{one}," for one in kept))
        )
        newline = "\n" if rest and not rest.endswith("\n") else ""
        return f"{rest}{newline}{BEGIN}devices {{\n\tglobal_filter = [\n{lines}\t]\n}}\n{END}"
    if missing := [one for one in ours if one not in theirs]:
        raise ResourceError(f"{LOCAL} has its own global_filter; begin it with {', '.join(missing)}.")
    return rest
