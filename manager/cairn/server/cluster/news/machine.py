"""What a node has said last."""

from __future__ import annotations

import copy
import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from datetime import UTC, datetime
from typing import Any

from cairn.models import VmState
from cairn.server.cluster.news.domains import Domain, Domains
from cairn.server.cluster.news.rates import Rates
from cairn.server.cluster.news.volumes import FILES, Listing, listings

MEGABIT = 125_000  # bytes


@dataclass(frozen=True)
class Interface:
    """A network interface of a node, with bytes per second."""

    master: str = ""  # the bridge or bond that it belongs to
    speed: int | None = None
    received: float | None = None
    sent: float | None = None


@dataclass
class Machine:
    """A node, as it describes itself. Each value is replaced as a whole, so others can read it at any time."""

    name: str
    answers: bool | None = None  # None before the first attempt
    seen: datetime | None = None
    cpus: int = 0
    cpu: float | None = None
    memory: int = 0
    memory_used: int | None = None
    booted: datetime | None = None
    interfaces: Mapping[str, Interface] = field(default_factory=dict)
    pacemaker: bool = False  # whether it runs
    libvirt: bool | None = None  # whether it answers
    domains: Mapping[str, Domain] = field(default_factory=dict)
    current: bool = False  # whether the domains are those of now
    # For each VM that runs here now: when the node said so first and last, by the manager's monotonic clock.
    running: Mapping[str, tuple[float, float]] = field(default_factory=dict)
    addresses: Mapping[str, list[str]] = field(default_factory=dict)  # of all VMs in isolated networks
    causes: Sequence[dict[str, Any]] = ()  # the links and disks that it finds at fault
    pooled: Mapping[str, Mapping[str, str]] = field(default_factory=dict)  # from pools, by VM and interface
    rules: Mapping[str, str] = field(default_factory=dict)  # whether those of nftables are loaded, by their names
    evpn_down: Sequence[str] | None = ()  # the other ends of its sessions that are down; None if FRR doesn't answer
    pools: Mapping[str, dict[str, Any]] = field(default_factory=dict)  # those outside Ceph, as it sees them
    listings: Mapping[str, Listing] = field(default_factory=dict)  # of these; they stay while it doesn't answer
    unheard: Mapping[str, str] = field(default_factory=dict)  # its readers that have failed or hang, with the reason

    def __post_init__(self) -> None:
        """Begin to count."""
        self._domains = Domains(self.name)
        self._rates = Rates()

    def without_outdated(self) -> Machine:
        """Return the node without the figures that it has not reported lately."""
        found = copy.copy(self)
        if "machine" in self.unheard:
            found.cpu, found.memory_used, found.interfaces, found.causes = None, None, {}, ()
        if "domains" in self.unheard:
            found.current, found.running = False, {}
            found.domains = {name: one.without_load(VmState.UNKNOWN) for name, one in self.domains.items()}
        elif not self.current:
            found.domains = {name: one.without_load(one.vm.state) for name, one in self.domains.items()}
        return found

    def hear(self, news: Mapping[str, Any] | None) -> bool:
        """Take what the node says, None if the connection has ended. Return whether something has happened."""
        before = self._noticeable()
        self.answers = news is not None
        if news is None:
            self.current, self.causes, self.running, self.rules, self.pools = False, (), {}, {}, {}
            self.unheard = {}
        else:
            self.seen = datetime.now(UTC)
            if "machine" in news:
                self._take_figures(news["at"], news["machine"])
            if "domains" in news:
                self._take_domains(news)
            self.unheard = news.get("unheard", self.unheard)
            self.addresses = news.get("addresses", self.addresses)
            self.pooled = news.get("pooled", self.pooled)
            self.rules = news.get("rules", self.rules)
            self.evpn_down = news.get("evpn_down", self.evpn_down)
            if "pools" in news:
                self.pools = news["pools"]
                self.listings = {pool: one for pool, one in self.listings.items() if pool in (*self.pools, FILES)}
            if fresh := listings(news, self.pools, time.monotonic()):
                self.listings = {**self.listings, **fresh}
        return before != self._noticeable()

    def _noticeable(self) -> tuple[object, ...]:
        """Return all whose change means that something has happened."""
        faults = self.causes, self.rules, [(one["error"], one.get("degraded")) for one in self.pools.values()]
        addresses, answers = (self.addresses, self.pooled), (self.answers, self.libvirt, self.current, self.unheard)
        return answers, addresses, faults, self.evpn_down, events(self.domains)

    def _take_domains(self, news: Mapping[str, Any]) -> None:
        """Take the domains, or that libvirt doesn't answer; then, the last ones stay."""
        self.libvirt = self.current = news["domains"] is not None
        self._domains.learn(news.get("definitions", {}))
        if self.libvirt:
            self.domains = self._domains.read(news["at"], news["domains"])
        now, first = time.monotonic(), {name: times[0] for name, times in self.running.items()}
        names = [name for name, one in self.domains.items() if self.current and one.vm.state == VmState.RUNNING]
        self.running = {name: (first.get(name, now), now) for name in names}

    def _take_figures(self, at: float, found: Mapping[str, Any]) -> None:
        """Take the figures of the machine."""
        busy, total = (self._rates.rate(name, at, found[name]) for name in ("busy", "time"))
        self.cpu = busy / total if busy is not None and total else None
        self.cpus, self.memory = found["cpus"], found["memory"]
        self.memory_used = found["memory"] - found["available"]
        self.pacemaker = found["pacemaker"]
        self.causes = tuple(found.get("causes", ()))
        self.booted = datetime.fromtimestamp(found["booted"], UTC)
        self.interfaces = {name: self._interface(at, name, one) for name, one in found["links"].items()}

    def _interface(self, at: float, name: str, found: Mapping[str, Any]) -> Interface:
        """Return an interface. One without a link has the speed -1."""
        received, sent = (self._rates.rate(f"{name}/{way}", at, found[way]) for way in ("received", "sent"))
        speed = found.get("speed", 0)
        return Interface(found["master"], speed * MEGABIT if speed > 0 else None, received, sent)


def events(domains: Mapping[str, Domain]) -> dict[str, Any]:
    """Return what changes only when something happens to a VM."""
    return {
        name: (one.vm.state, one.arrives, one.stays_paused, one.vm.memory, one.vm.vcpus, one.vm.waits)
        for name, one in domains.items()
    }
