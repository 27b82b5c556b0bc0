# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The fence's mark in etcd: a key for each node. It stops no write, so a BMC or watchdog has to follow."""

from __future__ import annotations

import os
from collections.abc import Collection

from ...engines import etcd

HEAD = f"{etcd.ROOT}/marks/head"
MARKS = f"{etcd.ROOT}/marks/{etcd.RECORDS}"


class Keys:
    """The marks, as mark.Marks describes them. The members of etcd keep them."""

    def __init__(self, seconds: int) -> None:
        """Nothing is asked yet."""
        self._client = etcd.Client(seconds)

    def __enter__(self) -> Keys:
        """Connect."""
        self.connect()
        return self

    def __exit__(self, *_error: object) -> None:
        """Disconnect."""
        self.close()

    def connect(self) -> None:
        """Find a member that is part of a majority."""
        self._client.entry(HEAD)

    def close(self) -> None:
        """Disconnect."""
        self._client.close()

    def keepers(self) -> int:
        """Count the members."""
        return len(etcd.settings()["members"])

    def marked(self, address: str, *, often: bool = False) -> bool:
        """Read the key, which is always cheap. Only a majority answers, so the answer is never outdated."""
        return self._client.entry(MARKS + address) != etcd.MISSING

    def mark(self, address: str, daemons: Collection[str]) -> None:
        """Write the key. It says who has fenced the node."""
        self._client.change(HEAD, [etcd.put(MARKS + address, os.uname().nodename)])

    def lift(self, address: str) -> None:
        """Delete the key."""
        self._client.change(HEAD, [etcd.delete(MARKS + address)])

    def give_up(self, daemons: Collection[str]) -> None:
        """There is nothing to do: etcd has a new leader by the time that Corosync has lost a node."""
