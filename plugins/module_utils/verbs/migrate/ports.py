# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The ports of a migrating guest in isolated networks.

Private to the collection.
"""

from __future__ import annotations

import shlex
from collections.abc import Sequence
from pathlib import Path
from xml.etree import ElementTree as ET

from ...base.command import run, say, wait
from ...base.resource import ResourceError

# Only in a cluster with isolated networks: the environment in which ovn-nbctl reaches OVN's databases.
OVN = Path("/etc/default/ovn-nbctl")
PATIENCE = 5.0


def ports_of(xml: str) -> list[str]:
    """Return the ports of a domain's interfaces in isolated networks."""
    found = ET.fromstring(xml).iterfind("devices/interface/virtualport[@type='openvswitch']/parameters")
    return [one.get("interfaceid", "") for one in found]


def share_ports(names: Sequence[str], *nodes: str) -> None:
    """Prepare ports for a migration from one node to another. Without nodes, end that.

    Otherwise, both nodes claim the ports in turn during the whole migration. Shared, the target gets the packets when
    the guest is there, which QEMU announces. A guest without its network is still better than none, so errors are only
    logged.
    """
    if not names or not OVN.exists():
        return
    environment = dict(word.split("=", 1) for word in shlex.split(OVN.read_text(encoding="utf-8"), comments=True))
    verb, options = "remove", ["options", "requested-chassis", "activation-strategy"]
    if nodes:
        verb = "set"
        options = [f'options:requested-chassis="{",".join(nodes)}"', "options:activation-strategy=rarp"]
    # Any member of the databases will do, also while they elect a leader.
    command = ["ovn-nbctl", "--no-leader-only", f"--timeout={PATIENCE:g}", *(["--wait=sb"] if nodes else [])]
    for name in names:
        command += ["--", "--if-exists", verb, "Logical_Switch_Port", name, *options]

    def is_done() -> bool:
        try:
            run(*command, environment=environment)
        except ResourceError as error:
            say(error, problem=True)
            return False
        return True

    wait(is_done, 3 * PATIENCE)
