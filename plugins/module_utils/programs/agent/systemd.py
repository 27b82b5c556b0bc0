# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tell systemd about the state of a service with Type=notify."""

from __future__ import annotations

import os
import re
import socket


def notify(state: str) -> None:
    """Notify systemd (sd_notify(3))."""
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as link:
        link.connect(re.sub("^@", "\0", os.environ["NOTIFY_SOCKET"]))
        link.send(state.encode())
