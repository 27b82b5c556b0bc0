"""All clusters as one user may see them, and this one as the managers that it trusts may show it."""

from __future__ import annotations

from dataclasses import dataclass
from functools import cached_property

from cairn import __version__
from cairn.errors import Missing
from cairn.models import ClusterOverview, ListedVm, Reach, State, Trust, User
from cairn.server.access import state_for
from cairn.server.labels import with_labels
from cairn.server.manager import Manager
from cairn.server.peers import Peer
from cairn.server.peers.glance import Glance, Sight, listed, summary
from cairn.server.peers.peer import Seen
from cairn.server.people.visit import Visit
from cairn.sorting import ordered
from cairn.words import matches

NOT_ADMITTED = "It doesn't let you in from here. It needs a user with your name, and a trust that includes you."


@dataclass(frozen=True)
class Overview:
    """Nothing here asks another cluster."""

    parts: Manager
    user: User
    secret: str  # of the user's login

    @cached_property
    def visit(self) -> Visit:
        """What this manager says about the user to another one."""
        return self.parts.users.visit(self.user, self.secret)

    @cached_property
    def peers(self) -> dict[str, tuple[Peer, Seen | None]]:
        """The other clusters. A tenant only knows of those that let them in, and a trust leads to no third cluster."""
        there = {} if self.user.via else self.parts.peers.all
        found = {name: (peer, peer.seen_by(self.visit)) for name, peer in there.items()}
        return {name: (peer, seen) for name, (peer, seen) in found.items() if seen or self.user.vms is None}

    @cached_property
    def state(self) -> State:
        """The manager's own cluster."""
        return state_for(self.user, self.parts.cluster.state())

    @property
    def own_name(self) -> str:
        """The name of the manager's own cluster."""
        return self.parts.peers.own_name

    def peer(self, name: str) -> Peer:
        """Return another cluster."""
        if name in self.peers:
            return self.peers[name][0]
        if name == self.own_name:
            raise Missing(f"{name} is this manager's own cluster; leave out its name.")
        raise Missing(f"There is no cluster {name}; 'cairn cluster list' shows them.")

    def clusters(self) -> list[ClusterOverview]:
        """Return all clusters, the manager's own first."""
        own = ClusterOverview(
            name=self.own_name, own=True, version=__version__, seen=self.state.at, summary=summary(self.state)
        )
        return [own, *(_described(peer, seen) for peer, seen in self.peers.values())]

    def own_vms(self, text: str) -> list[ListedVm]:
        """Return the VMs of the manager's own cluster that match a search."""
        name, vms = self.own_name, with_labels(self.state, self.parts.inventory).vms
        found = (vm for vm in vms if matches(text, vm.name, vm.address, vm.node, name, *vm.groups, *vm.tags))
        return [listed(vm, name) for vm in ordered(found)]

    def other_vms(self, text: str) -> list[ListedVm]:
        """Return those of the other clusters."""
        return [vm for _peer, seen in self.peers.values() if seen for vm in seen.find(text)]

    def mirrored(self) -> list[ListedVm]:
        """Return the mirrored VMs, each followed by its copy."""
        own = [listed(vm, self.own_name) for vm in self.state.vms if vm.mirror]
        others = [vm for _peer, seen in self.peers.values() if seen for vm in seen.mirrored]
        return sorted([*own, *others], key=lambda vm: (vm.name, bool(vm.elsewhere)))


def _described(peer: Peer, seen: Seen | None) -> ClusterOverview:
    return ClusterOverview(
        name=peer.name,
        url=peer.address.url,
        reach=peer.reach,
        why=NOT_ADMITTED if peer.reach == Reach.ANSWERS and not seen else peer.why,
        version=peer.version,
        seen=peer.answered,
        summary=seen.summary if seen else None,
    )


def glance(parts: Manager, trust: Trust) -> Glance:
    """Return this cluster as each user sees it whom a trust includes. Those with the same VMs share a sight."""
    state, sights = with_labels(parts.cluster.state(watching=False), parts.inventory), dict[object, Sight]()
    for person in parts.users.people.users:
        if trust.includes(person.name) and (user := parts.users.named(person.name)):
            key = None if person.vms is None else tuple(person.vms)
            if key not in sights:
                seen = state_for(user, state)
                sights[key] = Sight(users={}, summary=summary(seen), vms=[listed(vm) for vm in ordered(seen.vms)])
            sights[key].users[person.name] = parts.users.factors.has(person.name)
    return Glance(version=__version__, sights=list(sights.values()))
