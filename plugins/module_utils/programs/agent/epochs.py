# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read Ceph's map of the OSDs only when it has changed.

The monitors write each command to their audit log, and agree on that line. But they tell a client the number of the
latest map without one, and only while they have a quorum (handle_get_version in Ceph's mon/Monitor.cc). librados keeps
that number to itself, except for a counter on the client's admin socket.
"""

from __future__ import annotations

import errno
import json
import os
import threading
from collections.abc import Callable
from pathlib import Path
from typing import Any

from .admin_socket import ask_own


def client_options() -> dict[str, str]:
    """The options that give a client an admin socket, in a folder that systemd removes with its service."""
    folder = os.environ.get("RUNTIME_DIRECTORY")
    return {"admin_socket": f"{folder}/$cctid.asok"} if folder else {}


class Epochs:
    """What one client of librados has last read from the map."""

    def __init__(self, ceph: Any, seconds: float) -> None:
        """The monitors have so many seconds to answer."""
        self.ceph, self._seconds = ceph, seconds
        self._waiting: threading.Thread | None = None
        self._epoch: int | None = None
        self._answer: Any = None

    def _catch_up(self) -> None:
        """Return when the client has the map that is the latest now. librados has no timeout for that."""
        errors: list[int] = []
        # An earlier question only says what was the latest then.
        if self._waiting:
            self._waiting.join(self._seconds)
        if not (self._waiting and self._waiting.is_alive()):
            self._waiting = threading.Thread(
                target=lambda: errors.append(self.ceph.wait_for_latest_osdmap()), daemon=True
            )
            self._waiting.start()
            self._waiting.join(self._seconds)
        if errors != [0]:
            raise TimeoutError(errno.ETIMEDOUT, "the monitors do not answer")

    def _latest(self) -> int | None:
        """A number that changes with the map, or None if the client doesn't tell."""
        if not (client_options() and (path := self.ceph.conf_get("admin_socket"))):
            return None
        self._catch_up()
        try:
            counters = json.loads(ask_own(Path(path), "perf dump", logger="objecter", counter="map_epoch"))
            return int(counters["objecter"]["map_epoch"])
        except (OSError, ValueError, KeyError):
            return None

    def read(self, command: Callable[[], Any]) -> Any:
        """Return what a command that reads the map would answer now. It must be the same command each time."""
        epoch = self._latest()
        if epoch is None or epoch != self._epoch:
            self._answer = command()
            self._epoch = epoch
        return self._answer

    def close(self) -> None:
        """Shut the client down, which would crash during a question. This may hang."""
        if self._waiting:
            self._waiting.join()
        self.ceph.shutdown()
