# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The fence's mark in Ceph: an entry of the blocklist for all clients of a node. It also stops their writes."""

from __future__ import annotations

from collections.abc import Collection
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from ...base.basics import FENCE, as_os_error, ask, ceph_client, external_settings, mon_command, rados
from .epochs import Epochs, client_options

# By default, a blocklist entry expires after an hour, but a node may be away for longer.
FOR_EVER = 10 * 365 * 86400.0


def load() -> None:
    """Import librados."""
    rados.load()


def entry(address: str) -> str:
    """The blocklist entry for all clients of an address. Ceph misreads IPv6 without brackets."""
    return f"[{address}]:0/0" if ":" in address else f"{address}:0/0"


class Blocklist:
    """The marks, as mark.Marks describes them. Ceph's monitors keep them."""

    def __init__(self, seconds: int, *, persistent: bool) -> None:
        """Read the configuration."""
        options = {"mon_client_hunt_interval_max_multiple": "1", **client_options()} if persistent else {}
        with as_os_error(rados.Error, rados.TimedOut):
            self._ceph = ceph_client(FENCE, seconds, **options)
        self._epochs = Epochs(self._ceph, seconds)

    def __enter__(self) -> Blocklist:
        """Connect."""
        self.connect()
        return self

    def __exit__(self, *_error: object) -> None:
        """Disconnect."""
        self.close()

    def connect(self) -> None:
        """Connect. librados tries it ten times."""
        with as_os_error(rados.Error, rados.TimedOut):
            self._ceph.connect()

    def close(self) -> None:
        """End the threads and close the files of the client."""
        self._epochs.close()

    def keepers(self) -> int:
        """Count the monitors."""
        with as_os_error(rados.Error, rados.TimedOut):
            return len(self._ceph.conf_get("mon_host").split())

    def _ask(self, **command: Any) -> Any:
        with as_os_error(rados.Error, rados.TimedOut):
            return ask(self._ceph, **command)

    def marked(self, address: str, *, often: bool = False) -> bool:
        """Read the blocklist, if it may have changed."""
        with as_os_error(rados.Error, rados.TimedOut):
            return entry(address) in self._epochs.read(lambda: self._entries(often=often))

    def _entries(self, *, often: bool) -> Collection[str]:
        """An external cluster may have thousands of OSDs, so its whole map is not read often."""
        if not (often and external_settings()):
            return list(self._ask(prefix="osd dump")["blocklist"])
        # As text, because its JSON is invalid in some releases.
        output = mon_command(self._ceph, prefix="osd blocklist ls")
        return [line.partition(" ")[0] for line in output.decode().splitlines()]

    def mark(self, address: str, daemons: Collection[str]) -> None:
        """Blocklist the node's clients and mark its OSDs dead, in parallel, because each takes the monitors a round.

        A storage VM isn't blocklisted: it has no clients that write to disks, and so its OSDs can return by themselves.
        """
        block = {"prefix": "osd blocklist", "blocklistop": "add", "addr": entry(address), "expire": FOR_EVER}
        with ThreadPoolExecutor() as pool:
            first = pool.submit(self._ask, **block)
            self.give_up(daemons)
            first.result()

    def lift(self, address: str) -> None:
        """Remove the entry."""
        self._ask(prefix="osd blocklist", blocklistop="rm", addr=entry(address))

    def give_up(self, daemons: Collection[str]) -> None:
        """Mark OSDs dead."""
        if daemons and (ids := self._osds_at(daemons)):
            self._ask(prefix="osd down", ids=ids, definitely_dead=True)

    def _osds_at(self, addresses: Collection[str]) -> list[str]:
        """The OSDs of a node and its storage VM that are still marked up."""
        hosts, osds = {entry(one).rpartition(":")[0] for one in addresses}, self._ask(prefix="osd dump")["osds"]
        return [str(osd["osd"]) for osd in osds if osd["up"] and osd["public_addr"].rpartition(":")[0] in hosts]
