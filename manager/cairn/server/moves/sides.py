"""What a move asks of a cluster, as one user: of the manager's own, or of another one through its API."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Protocol, TypeVar
from urllib.parse import quote

from cairn.errors import Refused, Unavailable
from cairn.models import Networks, Order, Reach, Run, State, Verb
from cairn.server.access import check_run, verbs_for
from cairn.server.overview import Overview
from cairn.server.references import check_names

T = TypeVar("T")


class Side(Protocol):
    """A cluster. All methods may raise Refused."""

    @property
    def name(self) -> str:
        """What this manager calls it."""

    def state(self) -> State:
        """Return its VMs and pools."""

    def networks(self) -> list[str]:
        """Return the networks that VMs can use."""

    def verbs(self) -> list[Verb]:
        """Return what the user may run."""

    def start(self, order: Order) -> Run:
        """Start a run."""

    def run(self, identity: str) -> Run:
        """Return a run."""


@dataclass(frozen=True)
class _Own(Side):
    overview: Overview

    @property
    def name(self) -> str:
        return self.overview.own_name

    def state(self) -> State:
        return self.overview.parts.cluster.state()

    def networks(self) -> list[str]:
        return list(self.overview.parts.inventory.declared().networks)

    def verbs(self) -> list[Verb]:
        return verbs_for(self.overview.user, self.overview.parts)

    def start(self, order: Order) -> Run:
        parts, user = self.overview.parts, self.overview.user
        verb, answers = parts.catalogue.verb(order.verb), parts.catalogue.answers(order.verb, order.answers)
        check_run(parts, user, verb, answers)
        check_names(parts, user, verb, answers)
        return parts.runs.start(order.verb, order.answers, user, check=order.check)

    def run(self, identity: str) -> Run:
        return self.overview.parts.runs.get(identity)


@dataclass(frozen=True)
class _Other(Side):
    overview: Overview
    known_as: str

    @property
    def name(self) -> str:
        return self.known_as

    def _call(self, kind: type[T], path: str, order: Order | None = None) -> T:
        peer = self.overview.parts.peers.all.get(self.name)
        if peer and peer.reach in (Reach.REFUSES, Reach.OLDER):  # Waiting would not help.
            raise Refused(f"{self.name}: {peer.why}")
        if peer is None or peer.reach != Reach.ANSWERS:
            raise Unavailable(f"{self.name}: {peer.why if peer else 'It has been removed.'}")
        return peer.call(self.overview.visit, kind, path, order)

    def state(self) -> State:
        return self._call(State, "state")

    def networks(self) -> list[str]:
        return [one.name for one in self._call(Networks, "networks").networks]

    def verbs(self) -> list[Verb]:
        return self._call(list[Verb], "verbs")

    def start(self, order: Order) -> Run:
        return self._call(Run, "runs", order)

    def run(self, identity: str) -> Run:
        return self._call(Run, f"runs/{quote(identity, safe='')}")


def side_of(overview: Overview, name: str) -> Side:
    """Return a cluster; without a name, the manager's own. Raise Missing."""
    return _Own(overview) if name in ("", overview.own_name) else _Other(overview, overview.peer(name).name)
