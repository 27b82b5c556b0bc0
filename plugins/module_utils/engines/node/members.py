# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The members of the cluster, as site.yml has noted them on each node, with or without Pacemaker.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import json
from dataclasses import dataclass
from pathlib import Path

from ...base.resource import NotInstalled

# Written by the role libvirt.
SETTINGS = Path("/usr/local/lib/cairn/command.json")


@dataclass(frozen=True)
class Members:
    """The names of the nodes, of those with a monitor, and of the storage VMs with their nodes."""

    nodes: list[str]
    monitors: list[str]
    storage_vms: dict[str, str]


def members() -> Members:
    """Return what site.yml has noted on this node."""
    try:
        found = json.loads(SETTINGS.read_bytes())
    except FileNotFoundError as error:
        raise NotInstalled("This node is not in a cluster yet; run site.yml first.") from error
    return Members(found["nodes"], found["monitors"], found["storage_vms"])
