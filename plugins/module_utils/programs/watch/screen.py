# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Connects the manager with the screen of a VM, by VNC over standard input and output."""

from __future__ import annotations

import os
import socket
import sys
import threading

from ...base.basics import libvirt


def screen(name: str) -> None:
    """Connect with a VM, wherever its VNC listens, and without a password: the manager has checked who asks."""
    domain = libvirt.open("qemu:///system").lookupByName(name)
    with socket.socket(fileno=domain.openGraphicsFD(0, libvirt.VIR_DOMAIN_OPEN_GRAPHICS_SKIPAUTH)) as display:

        def listen() -> None:
            while data := os.read(0, 65536):
                display.sendall(data)
            os._exit(0)

        threading.Thread(target=listen, daemon=True).start()
        while data := display.recv(65536):
            sys.stdout.buffer.write(data)
            sys.stdout.buffer.flush()


if __name__ == "__main__":
    screen(sys.argv[-1])
