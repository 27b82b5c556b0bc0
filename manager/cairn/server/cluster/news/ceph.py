"""What Ceph says."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ansible_collections.cairn.hci.plugins.module_utils.base.problem import PAST
from ansible_collections.cairn.hci.plugins.module_utils.cluster.health.ceph import PLAIN, level_of
from ansible_collections.cairn.hci.plugins.module_utils.engines.ceph import health
from ansible_collections.cairn.hci.plugins.module_utils.engines.ceph.progress import copying

from cairn.models import Osd, Pool, Storage


@dataclass(frozen=True)
class Ceph:
    """What one answer of Ceph says, with the details of an earlier one."""

    status: Mapping[str, Any]
    osds: Sequence[Mapping[str, Any]] = ()  # each with its host
    pools: Sequence[Mapping[str, Any]] = ()
    monitors: frozenset[str] = frozenset()

    def failing(self) -> tuple[list[str], list[str]]:
        """Return the health checks as "NAME: summary", and the names of those that Ceph calls errors."""
        return health.checks(self.status["health"]), health.errors(self.status["health"])

    def learn(self, news: Mapping[str, Any]) -> Ceph:
        """Return what is known after some news."""
        osds, pools, monitors = self.osds, self.pools, self.monitors
        if news.get("osds"):
            osds = health.osd_usage([*news["osds"]["nodes"], *news["osds"].get("stray", [])])
        if news.get("pools") and news.get("usage"):
            pools = health.pool_usage(news["pools"], news["usage"]["pools"])
        if news.get("monitors"):
            monitors = frozenset(one["name"] for one in news["monitors"]["mons"])
        return Ceph(news["status"], osds, pools, monitors)

    @property
    def events(self) -> list[Any]:
        """What changes only when something happens."""
        return [self.status["health"], self.status["quorum_names"], self.osds, self.monitors]

    @property
    def checks(self) -> dict[str, str]:
        """What Ceph complains about now, by the name of the check."""
        found = self.status["health"]["checks"]
        return {
            name: PLAIN.get(name, one["summary"]["message"]) for name, one in found.items() if level_of(name) != PAST
        }

    def has_monitor(self, node: str) -> bool | None:
        """Whether a node's monitor is in quorum; None if it has none."""
        return node in self.status["quorum_names"] if node in self.monitors else None

    def osds_of(self, node: str) -> list[Osd]:
        """The OSDs of a node."""
        return [
            Osd(id=one["id"], up=one["up"], size=one["size"], used=one["used"])
            for one in self.osds
            if one["host"] == node
        ]

    def storage(self) -> Storage:
        """The storage as a whole."""
        usage = self.status["pgmap"]
        return Storage(
            health=self.status["health"]["status"],
            checks=list(self.checks.values()),
            size=usage["bytes_total"],
            used=usage["bytes_used"],
            pools=[
                Pool(name=one["name"], copies=one["size"], stored=one["stored"], available=one["available"])
                for one in self.pools
            ],
            recovery="".join(copying(dict(usage))),
        )
