"""Everything that is known about the cluster at one moment."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from ansible_collections.cairn.hci.plugins.module_utils.base.resource import Object
from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations.claims import Entry
from ansible_collections.cairn.hci.plugins.plugin_utils.cluster.store import StoreKind, store_kind

from cairn.server.cluster.news.ceph import Ceph
from cairn.server.cluster.news.domains import Definition
from cairn.server.cluster.news.machine import Machine
from cairn.server.cluster.news.pacemaker import Status
from cairn.server.cluster.news.saved import Archive

# What is unknown while a reader on the speaker (module_utils/programs/watch) has failed or hangs.
OUTDATED = {"pacemaker": "pacemaker", "ceph": "ceph", "members": "etcd", "routers": "routers"}


@dataclass(frozen=True)
class Known:
    """What nodes, engines and the inventory say."""

    machines: Mapping[str, Machine] = field(default_factory=dict)
    nodes: Mapping[str, Mapping[str, Any]] = field(default_factory=dict)  # the inventory's, with their variables
    vms: Mapping[str, Mapping[str, Any]] = field(default_factory=dict)
    groups: Mapping[str, list[str]] = field(default_factory=dict)  # the inventory's, with their hosts
    pacemaker: Status | None = None
    fencings: Sequence[Mapping[str, str]] = ()  # that Pacemaker remembers, as crm_mon shows them
    ceph: Ceph | None = None
    etcd: Mapping[str, list[str]] | None = None  # without Ceph: its members, those in quorum, and its alarms
    registry: Mapping[str, Definition] = field(default_factory=dict)  # how VMs start next time
    refusal: str = ""  # why there is no inventory
    claims: Sequence[Entry] = ()  # on VMs, the oldest first
    interrupted: Sequence[Object] = ()  # the notes of work on VMs that nobody is doing
    saved: Archive = field(default_factory=Archive)
    routers: dict[str, str] | None = None  # of isolated networks, with their nodes; None if OVN does not answer
    images: Mapping[str, tuple[int, int | None]] = field(default_factory=dict)  # pool/name -> size and bytes used
    unheard: frozenset[str] = frozenset()  # the fields that are None because their reader fails, not their engine

    def without_outdated(self, speaker: str) -> Known:
        """Return all this without what has not been heard lately. The `speaker` reports about the whole cluster."""
        machines = {name: one.without_outdated() for name, one in self.machines.items()}
        unheard = machines[speaker].unheard if speaker in machines else {}
        unknown: dict[str, Any] = {OUTDATED[reader]: None for reader in OUTDATED.keys() & unheard.keys()}
        return replace(self, machines=machines, unheard=frozenset(unknown), **unknown)

    @property
    def store(self) -> StoreKind:
        """The store of the inventory. Preflight refuses one that differs from its cluster in that."""
        return store_kind([node.get for node in self.nodes.values()])
