# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Takes over the launchers of a node whose library had its programs in other packages, as in the releases 1.x.

Pacemaker may start a launcher at any moment, and would restart a VM whose agent fails. The roles write new launchers
only after the library has been switched, or never in a run with --tags.

Private to the collection.
"""

from __future__ import annotations

import re
from pathlib import Path

from ...base import library
from ...base.config_file import write_atomically

PLACES = ("usr/local/lib/cairn/*.py", "usr/local/*bin/cairn*", "usr/sbin/fence_cairn_*")
# A program or a package of the releases 1.x, and where it is now.
MOVED = {
    "agent.mirrored": "programs.agent.drbd_service",
    "agent": "programs.agent",
    "command_line": "programs.command_line",
    "schedule": "programs.schedule",
    "migrate.service": "programs.vms.service",
    "mirror": "verbs.second_cluster",
    "relocation": "verbs.move_to_cluster",
}
PACKAGE = library.INSIDE.replace("/", ".")
IMPORT = re.compile(rf"^from {PACKAGE}\.({'|'.join(MOVED)})((?:\.\w+)?) import main$", re.MULTILINE)


def for_both(found: re.Match[str]) -> str:
    """Return an import that finds the program before and after the switch."""
    moved = f"from {PACKAGE}.{MOVED[found[1]]}{found[2]} import main"
    return f"try:\n    {moved}\nexcept ModuleNotFoundError:\n    {found[0]}"


def take_over(root: Path) -> None:
    """Let each launcher of a moved program work with the current library, and with this one."""
    for path in (path for pattern in PLACES for path in root.glob(pattern) if path.is_file()):
        text, count = IMPORT.subn(for_both, path.read_text(encoding="utf-8", errors="replace"))
        if count:
            write_atomically(path, text.encode(), path.stat().st_mode & 0o777)
