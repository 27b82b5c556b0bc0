# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The way to tell the manager something, with one JSON object a line, and to take its orders."""

from __future__ import annotations

import json
import os
import sys
import threading
import time
from collections.abc import Callable
from typing import Any

from ansible_collections.cairn.hci.plugins.module_utils.basics import say
from ansible_collections.cairn.hci.plugins.module_utils.store.opener import has_ceph


class Watcher:
    """What the manager wants to know, and the way to tell it."""

    def __init__(self) -> None:
        # `every`: seconds between figures; `cluster`: whether this node also reports about Pacemaker and the store.
        self.orders: dict[str, Any] = {"every": 30.0, "cluster": False}
        self.voice = threading.Lock()
        self.bells: list[threading.Event] = []

    @property
    def every(self) -> float:
        """Seconds between figures."""
        return float(self.orders["every"])

    @property
    def cluster(self) -> bool:
        """Whether this node reports about the whole cluster."""
        return bool(self.orders["cluster"])

    @property
    def ceph(self) -> bool:
        """Whether it reports about the cluster, and that has Ceph. A new node learns that while it is watched."""
        return self.cluster and has_ceph()

    def say(self, **news: Any) -> None:
        """Tell the manager. Without it, there is nothing left to do."""
        line = json.dumps({"at": time.monotonic(), **news}, separators=(",", ":"))
        try:
            with self.voice:
                say(line)
        except OSError:
            os._exit(0)

    def start(self, watch: Callable[[Watcher, threading.Event], None]) -> None:
        """Watch something in a thread of its own, so that no engine waits for another one that hangs."""
        bell = threading.Event()
        self.bells.append(bell)
        threading.Thread(target=watch, args=(self, bell), daemon=True).start()

    def listen(self) -> None:
        """Take orders until the connection ends."""
        for line in sys.stdin.buffer:
            self.orders = json.loads(line)
            for bell in self.bells:
                bell.set()
        os._exit(0)


def pause(bell: threading.Event, seconds: float) -> bool:
    """Wait, but not if there is something to do. Return whether there is."""
    rang = bell.wait(seconds)
    bell.clear()
    return rang
