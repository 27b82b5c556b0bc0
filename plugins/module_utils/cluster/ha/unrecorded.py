# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Lets a VM be switched off while the store is silent. Its node learns from Pacemaker that this was no crash.

Private to the collection. It runs on the nodes without Ansible.
"""

from __future__ import annotations

import time

from ...base.command import output
from ..pacemaker import cli

ATTRIBUTE = "cairn-off-{}"


def note_off(vm: str, node: str) -> None:
    """Tell the node of a VM that it should stay off."""
    name = ATTRIBUTE.format(vm)
    cli.ask_pacemaker("attrd_updater", "--name", name, "--node", node, "--private", "--update", f"{time.time():.0f}")


def noted_off(vm: str, since: float) -> bool:
    """Whether somebody has said so about a VM on this node, since a time."""
    value = output("attrd_updater", "--name", ATTRIBUTE.format(vm), "--query").rpartition('value="')[2].rstrip('"\n')
    return value.isdecimal() and int(value) >= since
