# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The way to tell the manager something, with one JSON object a line, and to take its orders."""

from __future__ import annotations

import json
import math
import os
import sys
import threading
import time
import traceback
from collections.abc import Callable
from typing import Any

from ...base.basics import say
from ...engines.store.opener import has_ceph

# A reader that has worked for so long without a pause hangs.
HANGS_SECONDS = 75.0
# A reader that has failed begins again after the first of these, and is trusted again after the second.
RETRY_SECONDS = 3.0
RECOVERY_SECONDS = 15.0
CHECK_SECONDS = 2.0


class Bell(threading.Event):
    """Ends the pause of one reader, and knows how that reader is."""

    def __init__(self, patience: float) -> None:
        """`patience`: the seconds that the reader may work without a pause."""
        super().__init__()
        self.patience = patience
        self.due = time.monotonic() + patience
        self.error = ""
        self.failed = -math.inf

    def wait(self, timeout: float | None = None) -> bool:
        """Make a pause."""
        self.due = math.inf
        rang = super().wait(timeout)
        self.due = time.monotonic() + self.patience
        return rang

    def fault(self) -> str:
        """Return why the reader's last news may be outdated; empty if it works."""
        now = time.monotonic()
        return self.error if now < self.failed + RECOVERY_SECONDS else "it gets no answer" if now > self.due else ""


class Watcher:
    """What the manager wants to know, and the way to tell it."""

    def __init__(self) -> None:
        # `every`: seconds between figures; `cluster`: whether this node also reports about Pacemaker and the store.
        self.orders: dict[str, Any] = {"every": 30.0, "cluster": False}
        self.voice = threading.Lock()
        self.bells: dict[str, Bell] = {}

    @property
    def every(self) -> float:
        """Seconds between figures."""
        return float(self.orders["every"])

    @property
    def pace(self) -> float:
        """Seconds between looks for changes: one while somebody watches."""
        return 1 if self.every < 10 else self.every

    @property
    def cluster(self) -> bool:
        """Whether this node reports about the whole cluster."""
        return bool(self.orders["cluster"])

    @property
    def ceph(self) -> bool:
        """Whether it reports about the cluster, and that has Ceph. A new node learns that while it is watched."""
        return self.cluster and has_ceph()

    @property
    def etcd(self) -> bool:
        """Whether it reports about the cluster, and that has etcd."""
        return self.cluster and not has_ceph()

    def say(self, **news: Any) -> None:
        """Tell the manager. Without it, there is nothing left to do."""
        line = json.dumps({"at": time.monotonic(), **news}, separators=(",", ":"))
        try:
            with self.voice:
                say(line)
        except OSError:
            os._exit(0)

    def start(self, watch: Callable[[Watcher, threading.Event], None], patience: float = HANGS_SECONDS) -> None:
        """Watch something in a thread of its own, so that no engine waits for another one that hangs."""
        bell = self.bells[watch.__name__] = Bell(patience)

        def keep_watching() -> None:
            while True:
                try:
                    watch(self, bell)
                except Exception as error:
                    if bell.fault() != (text := f"{type(error).__name__}: {error}"):
                        self.say(traceback=traceback.format_exc())
                    bell.error, bell.failed = text, time.monotonic()
                pause(bell, RETRY_SECONDS)

        threading.Thread(target=keep_watching, daemon=True).start()

    def listen(self) -> None:
        """Take orders until the connection ends."""
        for line in sys.stdin.buffer:
            self.orders = json.loads(line)
            for bell in self.bells.values():
                bell.set()
        os._exit(0)


def readers(watcher: Watcher, bell: threading.Event) -> None:
    """Report the readers that have failed or hang, each with the reason."""
    told = None
    while True:
        found = {name: fault for name, one in list(watcher.bells.items()) if (fault := one.fault())}
        if found != told:
            watcher.say(unheard=found)
            told = found
        pause(bell, CHECK_SECONDS)


def pause(bell: threading.Event, seconds: float) -> bool:
    """Wait, but not if there is something to do. Return whether there is."""
    rang = bell.wait(seconds)
    bell.clear()
    return rang
