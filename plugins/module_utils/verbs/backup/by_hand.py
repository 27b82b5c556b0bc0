# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs restic with the repository and the credentials of this node: `cairn-backup restic ARGUMENT...`.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

from contextlib import suppress

from .restic import Restic
from .settings import read_settings


def main(arguments: list[str]) -> int:
    """Return restic's exit status."""
    with Restic(read_settings()).popen(*arguments) as process:
        while True:
            # restic gets the interrupt, too, and must live to remove its lock.
            with suppress(KeyboardInterrupt):
                return process.wait()
