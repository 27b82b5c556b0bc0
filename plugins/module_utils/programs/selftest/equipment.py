# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a node is made of, for the page to share: only what all servers of its kind have in common.

Private to the collection.
"""

from __future__ import annotations

import re
from pathlib import Path

from ...base.command import output
from ...base.resource import Object
from ...engines.node.system import read_text
from ..watch.examine import MEGABIT, interfaces, server

PACKAGES = ("ceph-common", "corosync", "etcd-server", "libvirt0", "pacemaker-common", "qemu-system-x86")


def equipment() -> Object:
    """Return the models of the server and its processor, its cards' speeds in Mbit/s, and versions of packages."""
    board, processor = server(), re.search(r"(?m)^model name\s*: (.*)", read_text(Path("/proc/cpuinfo")))
    listed = output("dpkg-query", "--show", "--showformat=${db:Status-Status} ${Package} ${Version}\\n")
    installed = (line.split()[1:] for line in listed.splitlines() if line.startswith("installed "))
    return {
        "model": f"{board.get('vendor', '')} {board.get('model', '')}".strip(),
        "processor": processor[1] if processor else "",
        "speeds": [one["speed"] // MEGABIT for one in interfaces() if one["kind"] == "port" and one["speed"]],
        "packages": {name: version for name, version in installed if name in PACKAGES},
    }
