# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Have Ceph go on without a node as soon as its BMC says that it is off, long before Corosync has given it up.

Corosync's timeouts exist to tolerate a pause, and a node without power doesn't pause. All of this can be undone; the
fence is left to Pacemaker. It then finds the monitors with a quorum, and the BMC's answer in fence_cairn_bmc.py.
"""

from __future__ import annotations

import threading
import time
from collections.abc import Collection, Mapping
from typing import Any

from ansible_collections.cairn.hci.plugins.module_utils.agent.elections import elect_away_from
from ansible_collections.cairn.hci.plugins.module_utils.agent.fence_cairn_storage import bypass
from ansible_collections.cairn.hci.plugins.module_utils.agent.silence import LOOK, Power
from ansible_collections.cairn.hci.plugins.module_utils.basics import majority, say

# How many nodes ask, and for how many seconds. A BMC has only a few sessions, and the fence needs one of them.
ASKERS, ASKING = 2, 2.0


class Unpowered:
    """The silent nodes, and those of them that are `off`."""

    def __init__(self, name: str, nodes: Mapping[str, Mapping[str, Any]]) -> None:
        """`nodes` are those of the lookout's settings. A node that was never heard is not asked about."""
        self._name, self._nodes = name, nodes
        self._silent = set(nodes)
        self.off: frozenset[str] = frozenset()

    def notice(self, silent: Collection[str]) -> None:
        """Take note of the nodes that are silent now, and ask the BMCs of the new ones."""
        new, self._silent = set(silent) - self._silent, set(silent)
        self.off &= self._silent
        monitors = [name for name, node in self._nodes.items() if node["monitor"]]
        heard = [name for name in monitors if name not in silent]
        # Without most monitors, nothing can be done, and it may be this node that is cut off.
        if self._name in heard[:ASKERS] and len(heard) >= majority(len(monitors)):
            for name in new:
                threading.Thread(target=self._ask, args=(name,), daemon=True).start()

    def _ask(self, name: str) -> None:
        end, power = time.monotonic() + ASKING, Power(name)
        while not power.off():
            if name not in self._silent or time.monotonic() > end:
                return
            time.sleep(LOOK)
        say(f"{name} has no power.")
        self.off |= {name}
        elect_away_from(self._nodes[name]["osds"])
        try:
            bypass([name])
        except (OSError, KeyError) as error:
            say(f"The OSDs of {name} can't be marked down: {error}")
