# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The command cairn-backup: snapshots, backups and restores on this node."""

from __future__ import annotations

import sys
from importlib import import_module

from ansible_collections.cairn.hci.plugins.module_utils.resource import ResourceError

CODE = "ansible_collections.cairn.hci.plugins.module_utils."
# The module of each command; its main() takes the arguments and returns the exit status.
COMMANDS = {
    "damaged": "backup.damaged",
    "fetch": "restore.fetch",
    "files": "restore.files",
    "forget": "backup.forget",
    "night": "backup.night",
    "points": "restore.points",
    "proof": "restore.proof",
    "release": "backup.release",
    "repository": "backup.repository",
    "restic": "backup.by_hand",
    "serve": "restore.server",
    "snapshots": "backup.snapshots",
}


def main() -> object:
    """Entry point. Return the exit status, or what is wrong."""
    if len(sys.argv) < 2 or sys.argv[1] not in COMMANDS:
        return f"usage: cairn-backup COMMAND [ARGUMENT...]\ncommands: {', '.join(COMMANDS)}"
    try:
        return import_module(CODE + COMMANDS[sys.argv[1]]).main(sys.argv[2:])
    except ResourceError as error:
        return str(error)
