"""The cluster as it is."""

from __future__ import annotations

import asyncio
import logging
import threading
import time
from collections.abc import AsyncIterator, Mapping, Sequence
from contextlib import suppress
from datetime import UTC, datetime, timedelta
from typing import TYPE_CHECKING, Any, Self

from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations.claims import Entry

from cairn.errors import Conflict, Missing, Unavailable
from cairn.models import (
    Capacity,
    Hardware,
    Incident,
    Journal,
    JournalSearch,
    Level,
    Load,
    Loss,
    Node,
    Occupant,
    Place,
    Problem,
    Saved,
    State,
    StoredImage,
    Updates,
    Vm,
    VmState,
)
from cairn.server.background import cancel, keep
from cairn.server.cluster.alerts import Alerts
from cairn.server.cluster.examination import FRESH, Examinations
from cairn.server.cluster.history import History, recorded
from cairn.server.cluster.news.pacemaker import Status
from cairn.server.cluster.news.watch import OFTEN, PATIENCE, SELDOM, Watch
from cairn.server.cluster.outlook import capacity
from cairn.server.cluster.outlook.affinity import domains, strict
from cairn.server.cluster.outlook.losses import Losses, loss_of
from cairn.server.cluster.outlook.places import Places
from cairn.server.cluster.picture.assemble import assemble
from cairn.server.cluster.picture.incidents import Incidents
from cairn.server.cluster.picture.ledger import Ledger
from cairn.server.cluster.picture.occupants import occupants
from cairn.server.cluster.picture.problems import health, outdated, problems
from cairn.server.cluster.picture.started import Started
from cairn.server.cluster.picture.unused import stored_images
from cairn.server.cluster.prometheus import Prometheus
from cairn.server.cluster.queries import FULL
from cairn.server.cluster.receivers import Receivers
from cairn.server.cluster.screens import Screens, Stream
from cairn.server.cluster.ssh import Ssh
from cairn.server.cluster.tail import tail
from cairn.server.cluster.terminal import Terminal, open_terminal

if TYPE_CHECKING:
    from cairn.server.inventory import Inventory
    from cairn.server.settings import Settings

log = logging.getLogger(__name__)
# Somebody who has asked for the state still looks at it for so many seconds.
ATTENTION = 60
# Nobody plans further ahead than ten years.
FAR = 10 * 365 * 86400
# Seconds to wait for more news after some: events come in groups, figures of all nodes at about the same time.
GATHER, GATHER_FIGURES = 0.05, 1.0


class Cluster:
    """Knows the nodes and VMs as they are. It works while it is used as a context manager."""

    def __init__(self, settings: Settings, inventory: Inventory) -> None:
        self.settings, self.inventory = settings, inventory
        self.receivers = Receivers(settings.alertmanager)
        self._state = State(at=datetime.now(UTC))
        self._asked = self._listeners = 0.0
        self._version = 0
        self._complete = threading.Event()

    async def __aenter__(self) -> Self:
        """Start to watch."""
        self._loop = asyncio.get_running_loop()
        self._ssh = Ssh(self.settings.ssh)
        self._published = asyncio.Condition()
        self._happened, self._moved = asyncio.Event(), asyncio.Event()
        self._watch = Watch(self._ssh, self.inventory, self._changed)
        self._screens = Screens(self._ssh)
        self._examinations = Examinations(self._ssh)
        self._losses = Losses(self._changed)
        self._history = History()
        self._prometheus = Prometheus(self.settings.prometheus)
        self._ledger = Ledger(self.settings.home / "acknowledged.json")
        self._started = Started(self.settings.home / "started.json")
        self._incidents = Incidents(self.settings.home / "incidents.json")
        self._alerts: list[Problem] = []
        work = self._watch.run, self._losses.run, self._publish, self._follow_alerts
        self._tasks = [keep(one) for one in work]
        return self

    async def __aexit__(self, *_other: object) -> None:
        """Stop to watch."""
        for task in self._tasks:
            await cancel(task)
        await self._screens.close()
        self._ssh.close()

    def login(self, address: str) -> list[str]:
        """Return the beginning of a command line that reaches a node over the connection that watches it."""
        return self._ssh.command(address)

    def list_volumes(self) -> None:
        """Learn soon what a task has done in the pools outside Ceph."""
        if self._complete.is_set():
            self._loop.call_soon_threadsafe(self._watch.list_volumes)

    def _changed(self, happened: bool) -> None:
        """Note that there is something new."""
        self._moved.set()
        if happened:
            self._happened.set()

    async def _publish(self) -> None:
        """Assemble the state whenever there is something new: events at once, figures together."""
        while True:
            await self._moved.wait()
            with suppress(TimeoutError):
                async with asyncio.timeout(GATHER_FIGURES):
                    await self._happened.wait()
                await asyncio.sleep(GATHER)
            self._moved.clear()
            self._happened.clear()
            self._attend()
            if not self._complete.is_set() and not self._watch.complete:
                continue
            try:
                self._losses.learn(self._watch.known.pacemaker)
                self._state = await asyncio.to_thread(self._assemble)
            except Exception:
                log.exception("The cluster's state can't be assembled")
                self._state = outdated(self._state)
            self._complete.set()
            async with self._published:
                self._version += 1
                self._published.notify_all()

    def _assemble(self) -> State:
        """Return the newest state."""
        known, now = self._watch.known.without_outdated(self._watch.speaker), datetime.now(UTC)
        state = self._started.mark(assemble(known, now, self._state), known)
        found = problems(known, state, list(self._losses.known.values())) + self._alerts
        found = self._ledger.enter(sorted(found, key=lambda one: one.level != Level.ERROR), now)
        self._incidents.note(state, known)
        self._history.note(state, {name: machine.memory_used for name, machine in known.machines.items()})
        return state.model_copy(update={"problems": found, "health": health(found)})

    async def _follow_alerts(self) -> None:
        """Ask Alertmanager now and then."""
        alerts = Alerts(self.settings.alertmanager)
        while True:
            found = await asyncio.to_thread(alerts.problems)
            if found != self._alerts:
                self._alerts = found
                self._changed(True)
            await asyncio.sleep(SELDOM)

    def _attend(self) -> None:
        """Let the nodes report more often while somebody watches."""
        watched = self._listeners > 0 or time.monotonic() < self._asked + ATTENTION
        every = OFTEN if watched else SELDOM
        if every != self._watch.every:
            self._watch.order(every)

    def state(self, *, watching: bool = True) -> State:
        """Return the state of the cluster. Just after the start, this takes some seconds. See `updates`."""
        if watching:
            self._asked = time.monotonic()
            if self._watch.every != OFTEN:
                self._loop.call_soon_threadsafe(self._attend)
        self._complete.wait(PATIENCE)
        return self._state

    async def updates(self, *, watching: bool = True) -> AsyncIterator[State]:
        """Yield the state now and after each change. Who isn't `watching` gets the figures less often."""
        seen = 0
        self._listeners += watching
        try:
            while True:
                async with self._published:
                    while self._version == seen:
                        await self._published.wait()
                seen = self._version
                yield self._state
        finally:
            self._listeners -= watching

    def acknowledge(self, key: str, user: str) -> None:
        """Note who takes care of a problem; nobody if the name is empty."""
        self._ledger.acknowledge(key, user)
        self._loop.call_soon_threadsafe(self._changed, True)

    def definition(self, vm: str) -> Mapping[str, Any] | None:
        """Return what a VM consists of at its next start, as the module `domain` names it."""
        known = self._watch.known
        domains = [machine.domains[vm] for machine in known.machines.values() if vm in machine.domains]
        there = [known.registry.get(vm), *(one.stored or one.definition for one in domains)]
        return next((one.options for one in there if one), None)

    def claims(self) -> Sequence[Entry]:
        """Return what the nodes do to VMs, or wait to do, the oldest first."""
        self.state()  # The nodes look more often while somebody watches.
        return self._watch.known.claims

    # -- what if

    def _pacemaker(self) -> Status:
        """Return what Pacemaker says."""
        self._complete.wait(PATIENCE)
        if status := self._watch.known.pacemaker:
            return status
        raise Unavailable("Pacemaker does not answer.")

    def without(self, node: str) -> Loss:
        """Return what would happen if a node were lost now."""
        status = self._pacemaker()
        if node not in status.nodes:
            raise Missing(f"The cluster has no node {node}.")
        return loss_of(status, node)

    def places(self, vm: str) -> list[Place]:
        """Return for each node whether a VM may run there."""
        status = self._pacemaker()
        found = next((one for one in self._state.vms if one.name == vm), None)
        if not found:
            raise Missing(f"There is no VM {vm}.")
        loss = loss_of(status, found.node) if found.node in status.nodes else None
        return list(Places(self._watch.known, status, found).all(loss))

    def capacity(self, memory: int, vcpus: int) -> Capacity:
        """Return how many more VMs of a size fit, with one disk each."""
        known, room = self._watch.known, self._pacemaker().outlook
        free = capacity.Free(room, strict(known), domains(known), capacity.nodes_for_pairs(known))
        most, plain = free.most(memory, vcpus)
        seconds = self._prometheus.value(FULL)
        full = datetime.now(UTC) + timedelta(seconds=seconds) if seconds and 0 < seconds < FAR else None
        return Capacity(vms=most, without_reserve=plain, storage_full=full)

    # -- the past

    def load(self, name: str, hours: int = 3) -> Load:
        """Return how busy a node or VM was. Without Prometheus, that is known for three hours at most."""
        now, node = datetime.now(UTC), any(one.name == name for one in self._state.nodes)
        found = recorded(self._prometheus, name, hours, now, node=node)
        return found if found.values else self._history.load(name, now)

    def incidents(self) -> list[Incident]:
        """Return what has happened to nodes and their VMs, the last one first."""
        return self._incidents.memory.incidents

    # -- on demand

    def occupants(self) -> list[Occupant]:
        """Return what fills the pools."""
        self._complete.wait(PATIENCE)
        return occupants(self._watch.known, self._state.vms)

    def stored_images(self) -> list[StoredImage]:
        """Return the detached disks, the base images and CDs, and the trash."""
        self._complete.wait(PATIENCE)
        return stored_images(self._watch.known, self._state.vms)

    def _node(self, name: str) -> Node:
        """Return a node that can be asked."""
        self._complete.wait(PATIENCE)
        found = next((one for one in self._state.nodes if one.name == name), None)
        if not found:
            raise Missing(f"There is no node {name}.")
        machine = self._watch.known.machines.get(name)
        if not machine or not machine.answers:
            raise Unavailable(f"{name} does not answer, so it can't be asked.")
        return found

    def _examine(self, node: Node, question: str, arguments: dict[str, Any], fresh: float = FRESH) -> Any:
        """Return what a node answers."""
        asking = self._examinations.ask(node.name, node.address or node.name, question, arguments, fresh)
        return asyncio.run_coroutine_threadsafe(asking, self._loop).result()

    def hardware(self, name: str) -> Hardware:
        """Return a node's disks and interfaces."""
        node = self._node(name)
        return Hardware.model_validate(self._examine(node, "hardware", {"osds": [osd.id for osd in node.osds]}))

    def waiting_updates(self, name: str) -> Updates:
        """Return the updates that wait on a node."""
        return Updates.model_validate(self._examine(self._node(name), "updates", {}))

    def journal(self, name: str, search: JournalSearch) -> Journal:
        """Return the newest lines of a node's journal."""
        return Journal.model_validate(self._examine(self._node(name), "journal", search.model_dump(), 0))

    # -- snapshots and backups

    def saved(self, vm: str) -> Saved:
        """Return what a VM can be restored or cloned from."""
        return self._watch.known.saved.of(vm)

    def stored(self) -> frozenset[str] | None:
        """Return the images in all pools, as pool/name; None if Ceph has not said yet."""
        return self._watch.known.saved.stored

    def size(self, image: str) -> int:
        """Return the size of an image, which is written as pool/name; 0 if Ceph has not said yet."""
        return self._watch.known.images.get(image, (0, None))[0]

    def has_remains(self, vm: str) -> bool:
        """Whether there are disks or backups of a VM with this name, which a new one could ask for."""
        self._complete.wait(PATIENCE)
        if self._watch.known.saved.disks is None:
            raise Unavailable(f"It is not known yet whether an earlier {vm} has left disks; try again in a minute.")
        return self._watch.known.saved.has(vm)

    # -- consoles

    def _find(self, vm: str) -> tuple[Vm, str]:
        """Return a VM that runs, and the address of its node."""
        found = next((one for one in self._state.vms if one.name == vm), None)
        if not found:
            raise Missing(f"There is no VM {vm}.")
        if not found.node or found.state in (VmState.STOPPED, VmState.FAILED):
            raise Conflict(f"{vm} is {found.state}, so it has no console.")
        node = next(one for one in self._state.nodes if one.name == found.node)
        return found, node.address or node.name

    async def screen(self, vm: str) -> Stream:
        """Connect with a VM's screen, by VNC."""
        found, address = self._find(vm)
        domain = self._watch.known.machines[found.node].domains.get(vm)
        if domain and domain.definition and not domain.definition.options["vnc"]:
            remedy = "it gets one at its next start" if "vm_vnc" in found.waits else "set vm_vnc: true, and restart it"
            raise Conflict(f"{vm} has no screen; {remedy}. It has a serial console, too.")
        return await self._screens.screen(address, vm)

    async def serial(self, vm: str) -> Stream:
        """Join a VM's serial console, which all its viewers share."""
        return await self._screens.serial(self._find(vm)[1], vm)

    async def shell(self, name: str) -> Terminal:
        """Open a root shell on a node, even if the cluster has lost it."""
        nodes = (await asyncio.to_thread(self.state, watching=False)).nodes
        found = next((one for one in nodes if one.name == name), None)
        if not found:
            raise Missing(f"There is no node {name}.")
        return await open_terminal(self._ssh, name, found.address or name)

    def tail(self, vm: str) -> str:
        """Return the last lines of a VM's serial console."""
        return asyncio.run_coroutine_threadsafe(tail(self._ssh, self._find(vm)[1], vm), self._loop).result()
