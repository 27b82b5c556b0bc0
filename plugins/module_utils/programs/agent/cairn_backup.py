# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The command cairn-backup: snapshots, backups and restores on this node."""

from __future__ import annotations

import sys
from importlib import import_module

from ...base.resource import ResourceError

CODE = "ansible_collections.cairn.hci.plugins.module_utils."
# The module of each command; its main() takes the arguments and returns the exit status.
COMMANDS = {
    "browse": "verbs.restore.browse",
    "damaged": "verbs.backup.damaged",
    "fetch": "verbs.restore.fetch",
    "files": "verbs.restore.files",
    "forget": "verbs.backup.forget",
    "night": "verbs.backup.night",
    "points": "verbs.restore.points",
    "proof": "verbs.restore.proof",
    "release": "verbs.backup.release",
    "repository": "verbs.backup.repository",
    "restic": "verbs.backup.by_hand",
    "serve": "verbs.restore.server",
    "snapshots": "verbs.backup.snapshots",
}


def main() -> object:
    """Entry point. Return the exit status, or what is wrong."""
    if len(sys.argv) < 2 or sys.argv[1] not in COMMANDS:
        return f"usage: cairn-backup COMMAND [ARGUMENT...]\ncommands: {', '.join(COMMANDS)}"
    try:
        return import_module(CODE + COMMANDS[sys.argv[1]]).main(sys.argv[2:])
    except ResourceError as error:
        return str(error)
