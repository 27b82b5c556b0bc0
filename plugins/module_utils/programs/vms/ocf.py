# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The entry of the resource agent in agent.py. Pacemaker asks for its description before each verdict, so VMs wait."""

from __future__ import annotations

import importlib
import sys

META_DATA = """\
<?xml version="1.0"?>
<resource-agent name="vms" version="2.0.0">
<version>1.1</version>
<longdesc lang="en">Stands for the highly available VMs of the node in its name, vms-NODE. There, it lets
cairn-migrate.service run them. On another node, it gives them to the other nodes.</longdesc>
<shortdesc lang="en">The virtual machines of a node of a cairn.hci cluster</shortdesc>
<parameters/>
<actions>
<action name="start" timeout="30s"/>
<action name="stop" timeout="60s"/>
<action name="monitor" depth="0" timeout="60s" interval="10s"/>
<action name="meta-data" timeout="5s"/>
<action name="validate-all" timeout="5s"/>
</actions>
</resource-agent>"""


def main() -> int:
    """Describe the agent, or load it and carry out an action."""
    action = sys.argv[1] if len(sys.argv) > 1 else ""
    if action == "meta-data":
        sys.stdout.write(f"{META_DATA}\n")
    if action in ("meta-data", "validate-all"):
        return 0
    return int(importlib.import_module(f"{__package__}.agent").act(action))
