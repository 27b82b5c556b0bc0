# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Ends the backups in QEMU whose process was killed: `cairn-backup release`, after each run of the service.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

from ...base.command import say
from ...engines.libvirt.pull import end_forgotten


def main(_arguments: list[str]) -> int:
    """Say which they were."""
    for name in end_forgotten():
        say(f"{name}: its interrupted backup has been ended")
    return 0
