# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Talk to a Ceph process on this node through its admin socket. That needs no quorum and no key."""

from __future__ import annotations

import json
import socket
from pathlib import Path

ADMIN_SECONDS = 10.0


def ask_own(admin_socket: Path, command: str, **arguments: object) -> str:
    """Run a command, and return its output without the size (4 bytes)."""
    with socket.socket(socket.AF_UNIX) as connection:
        connection.settimeout(ADMIN_SECONDS)
        connection.connect(str(admin_socket))
        connection.sendall(json.dumps({"prefix": command, "format": "json", **arguments}).encode() + b"\0")
        return connection.makefile("rb").read()[4:].decode()
