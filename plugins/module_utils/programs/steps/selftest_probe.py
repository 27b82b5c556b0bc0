# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Let a node take part in the self-test. Check mode does nothing."""

from __future__ import annotations

from ...base.module import acting
from ..selftest.probe import run_probe

TEXT = {"type": "str", "required": True}
BMC = {"name": TEXT, "address": TEXT, "user": TEXT, "password": TEXT | {"no_log": True}}
OPTIONS = {
    "step": {"type": "str", "required": True, "choices": ["listen", "probe", "disks", "tidy", "describe"]},
    # For listen: this node's address for live migration.
    "address": {"type": "str"},
    # For probe: the BMC of another node. By node: what to ping, where to connect, and the ports that listen has
    # returned.
    "bmc": {"type": "dict", "options": BMC},
    "packets": {"type": "dict", "default": {}},
    "size": {"type": "int", "default": 1500},
    "migration": {"type": "dict", "default": {}},
    "held": {"type": "dict", "default": {}},
    "pools": {"type": "list", "elements": "str", "default": []},
    # For disks: the file to copy, and the pool and pair of each guest's disk.
    "image": {"type": "str"},
    "guests": {"type": "dict", "default": {}},
    # For tidy.
    "keep_image": {"type": "bool", "default": False},
    # End the idle server for restores, which locks the repository.
    "release": {"type": "bool", "default": False},
}
ENTRY = acting(run_probe, OPTIONS)
