# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tell systemd about the state of a service with Type=notify."""

from __future__ import annotations

import os
import re
import socket


def notify(state: str) -> None:
    """Notify systemd if it listens (sd_notify(3)). In an upgrade, a program gets its new code before its new unit."""
    if address := os.environ.get("NOTIFY_SOCKET"):
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as link:
            link.connect(re.sub("^@", "\0", address))
            link.send(state.encode())
