# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Ports for the guests in isolated networks: with a MAC address, but without an IP address, a name or a group.

Private to the collection.
"""

from __future__ import annotations

import os
from collections.abc import Mapping
from itertools import chain

from ...base.command import run
from ...engines.ovn import database
from ...engines.ovn.port import port_name

MARK = "external_ids:cairn-selftest=true"


def nbctl(*words: str) -> str:
    """Run commands on the northbound database, in one transaction."""
    members, files = database.read_environment()
    options = (f"--db={','.join(members[database.NORTHBOUND])}", f"--timeout={database.PATIENCE}")
    return run("ovn-nbctl", *options, *chain(*files.items()), *words)


def add_ports(networks: Mapping[str, str]) -> None:
    """Add a port for each MAC address to its network."""
    for mac, network in networks.items():
        port = port_name(mac)
        nbctl(
            *("--", "--may-exist", "lsp-add", network, port),
            *("--", "lsp-set-addresses", port, mac),
            *("--", "lsp-set-port-security", port, mac),
            *("--", "set", "Logical_Switch_Port", port, MARK),
        )


def remove_ports() -> None:
    """Remove the ports of all runs."""
    if os.path.exists(database.SETTINGS):
        for port in nbctl("--bare", "--columns=_uuid", "find", "Logical_Switch_Port", MARK).split():
            nbctl("--if-exists", "lsp-del", port)
