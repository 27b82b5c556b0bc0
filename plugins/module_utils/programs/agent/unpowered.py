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

from ...base.basics import majority, say
from .elections import elect_away_from
from .fence_cairn_storage import bypass
from .silence import LOOK, Power

# How many nodes ask, and for how many seconds. A BMC has only a few sessions, and the fence needs one of them.
ASKERS, ASKING = 2, 2.0
# The most BMCs that a node asks at a time. Each question is a process; further nodes are left to Corosync.
AT_ONCE = 4


class Unpowered:
    """The silent nodes, and those of them that are `off`."""

    def __init__(self, name: str, nodes: Mapping[str, Mapping[str, Any]]) -> None:
        """`nodes` are those of the lookout's settings. A node that was never heard is not asked about."""
        self._name, self._nodes = name, nodes
        self._silent = set(nodes)
        self._threads: dict[str, threading.Thread] = {}
        self.off: frozenset[str] = frozenset()

    def notice(self, silent: Collection[str]) -> None:
        """Take note of the nodes that are silent now, and ask the BMCs of the new ones."""
        new, self._silent = set(silent) - self._silent, set(silent)
        self.off &= self._silent
        monitors = [name for name, node in self._nodes.items() if node["monitor"]]
        heard = [name for name in monitors if name not in silent]
        # Without most monitors, nothing can be done, and it may be this node that is cut off.
        if self._name in heard[:ASKERS] and len(heard) >= majority(len(monitors)):
            self._threads = {name: thread for name, thread in self._threads.items() if thread.is_alive()}
            for name in sorted(new - self._threads.keys())[: AT_ONCE - len(self._threads)]:
                self._threads[name] = threading.Thread(target=self._attend, args=(name,), daemon=True)
                self._threads[name].start()

    def _is_off(self, name: str) -> bool:
        """Return only when the BMC has answered, so that a node that stutters doesn't use up its sessions."""
        end, power = time.monotonic() + ASKING, Power(name)
        while not power.off(again=(again := name in self._silent and time.monotonic() < end)):
            if not (again or power.asked()):
                return False
            time.sleep(LOOK)
        return name in self._silent

    def _attend(self, name: str) -> None:
        try:
            if self._is_off(name):
                say(f"{name} has no power.")
                self.off |= {name}
                elect_away_from(self._nodes[name]["osds"])
                bypass([name])
        except (OSError, KeyError) as error:
            say(f"{name} is silent, but its OSDs stay up until Corosync gives it up: {error}")
