"""Three nodes, a store and one mirrored volume with its VM. The nodes run the real rules.py and custody.py.

Pacemaker is at its worst here: it ignores the record, and its fence may lie. Any step may be late, and a write to the
store may succeed although its answer is lost.

One thing is left out, because no two copies could survive it: a disk fails while the record still names as current
another copy that is already stale.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from random import Random
from types import ModuleType
from typing import Any

from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.engines.store.interface import StoreSilent

from tests.unit.roles.fencing.kernel import Kernel

from .drbd import CONSISTENT, OUTDATED, UNKNOWN, UP_TO_DATE, Device, Disk

VOLUME = "fast/web1.disk0"
HEALING_SECONDS = 120
# In place of the number of a QEMU that is starting or ending.
BUSY = -1
# From, what, and for how long.
Fault = tuple[float, str, float]


class Node:
    """A server. For custody.py, it is the `Copy`."""

    def __init__(self, cluster: Cluster, name: str) -> None:
        self.cluster, self.name = cluster, name
        self.disk: Disk | None = None
        self.on = self.frozen = self.locked = self.wrote_as_owner = False
        self.faults: Counter[str] = Counter()
        self.guest = 0  # the number of the QEMU that has the volume open
        self.device = Device(name, self.handler, self.spawn)

    def spawn(self, work: Callable[[], object], after: float = 0) -> Any:
        return self.cluster.kernel.spawn(self, work, after)

    def boot(self) -> None:
        if not self.on and not self.faults["power"]:
            self.on = True
            self.spawn(self.service, self.cluster.random.uniform(0, 2))

    def reset(self) -> None:
        cluster = self.cluster
        cluster.note(f"{self.name} goes off")
        cluster.break_connection(self)
        for task in cluster.kernel.tasks.values():
            if task.node is self and task.alive:
                cluster.kernel.end(task)
        self.on, self.locked, self.guest, self.device = False, False, 0, Device(self.name, self.handler, self.spawn)

    # -- what custody.py needs

    def change(self, rule: Callable[[Any], Any]) -> None:
        cluster = self.cluster
        while True:
            self.ask_store()
            revision, record = cluster.revision, cluster.record
            cluster.delay()
            if (new := rule(record)) is None:
                return
            self.ask_store()
            if swapped := cluster.revision == revision:
                cluster.revision, cluster.record = revision + 1, new
                self.wrote_as_owner = new.owner == self.name
                cluster.note(f"{self.name} writes", new)
                cluster.check_stale_copies()
            self.ask_store()
            if swapped:
                return

    def view(self) -> Any:
        device = self.device
        peer, ahead = device.peer.node if device.connection else "", bool(device.backing and device.backing.ahead)
        return self.cluster.rules.View(
            VOLUME, self.name, peer, device.primary, device.peer_primary, device.disk, device.peer_disk, ahead
        )

    def promote(self) -> None:
        self.cluster.delay()
        self.device.promote()
        self.cluster.note(f"{self.name} is primary")

    def demote(self) -> None:
        self.cluster.delay()
        self.device.demote()

    def disconnect(self) -> None:
        self.cluster.delay()
        self.cluster.break_connection(self)
        self.device.notice_loss()
        self.device.wanted_peer = ""

    # -- the programs around it

    def ask_store(self) -> None:
        self.cluster.delay()
        if self.faults["store"]:
            self.cluster.kernel.sleep(1)
            raise StoreSilent("no majority")

    def handler(self) -> bool:
        custody = self.cluster.custody
        while (verdict := custody.fence_peer(self)) is custody.Verdict.UNDECIDED:
            self.cluster.kernel.sleep(0.5)
        self.cluster.delay()
        self.cluster.note(f"the handler on {self.name} ends", verdict)
        return verdict is custody.Verdict.GRANTED

    @contextmanager
    def turn(self) -> Iterator[None]:
        while self.locked:
            self.cluster.kernel.sleep(0.2)
        self.locked = True
        try:
            yield
        finally:
            self.locked = False

    def service(self) -> None:
        while True:
            with suppress(ResourceError), self.turn():
                self.converge()
                if self.name in self.cluster.record.pair:
                    self.cluster.custody.tend(self)
            self.cluster.kernel.sleep(self.cluster.random.uniform(0.5, 4))

    def converge(self) -> None:
        """Make the disk and DRBD follow the record, as node.py does."""
        cluster, device = self.cluster, self.device
        self.ask_store()
        record = cluster.record
        if self.name not in record.pair:
            if not device.primary:
                device.leave()
                self.disk = None
            return
        if device.primary and not device.connection and self.name not in (record.owner, record.beside, *record.current):
            self.guest = 0
            device.demote()
        if not device.backing and not device.primary:
            device.leave()
        if not device.backing and not self.faults["disk"]:
            if not self.disk:
                self.change(lambda found: cluster.rules.emptied(found, self.name))
                self.disk = Disk()
            alone = record.current == (self.name,) or device.peer_disk == OUTDATED
            if not self.faults["disk"] and (device.connection or not device.primary or alone):
                device.attach(self.disk)
        self.connect(record)

    def connect(self, record: Any) -> None:
        """What the service and DRBD do about the link."""
        cluster, device = self.cluster, self.device
        if device.wanted_peer != record.other(self.name):
            self.disconnect()
            device.wanted_peer = record.other(self.name) if device.backing or device.primary else ""
        peer = cluster.nodes[record.other(self.name)]
        free = not device.connection and not peer.device.connection and not peer.frozen
        named = (device.wanted_peer, peer.device.wanted_peer) == (peer.name, self.name)
        if free and named and not self.faults["link"] and not peer.faults["link"] and device.handshake(peer.device):
            cluster.note(f"{self.name} and {peer.name} connect")
        if device.linked and device.connection and device.connection.source is device and cluster.random.random() < 0.6:
            assert device.backing
            assert device.peer.backing
            cluster.require(device.peer.backing.stale or not device.backing.stale, "a stale copy overwrites the other")
            device.finish_resync()
            cluster.note(f"{peer.name} has caught up")

    def acquire(self, **how: bool) -> bool:
        self.guest = BUSY
        try:
            with self.turn():
                self.cluster.custody.acquire(self, **how)
        except ResourceError as error:
            self.cluster.note(f"{self.name} is refused", error)
            return False
        return True

    def keep(self) -> None:
        """A person chooses this copy, as sides.py does it. The other node makes a blank one."""
        cluster, other = self.cluster, self.cluster.nodes[self.cluster.record.other(self.name)]
        with self.turn(), other.turn():
            cluster.note(f"a person keeps {self.name}")
            assert self.disk
            self.disconnect()
            other.device.leave()
            self.disk.stale, other.disk = False, Disk()
            self.change(lambda record: cluster.rules.chosen(record, self.view()))
            self.device.disk = UP_TO_DATE if self.device.disk == OUTDATED else self.device.disk

    def release(self) -> None:
        self.guest = BUSY
        with self.turn():
            self.cluster.custody.release(self)
        self.guest = 0


class Cluster:
    """One history."""

    def __init__(self, rules: ModuleType, custody: ModuleType, seed: str) -> None:
        self.rules, self.custody, self.seed, self.random, self.kernel = rules, custody, seed, Random(seed), Kernel()
        self.nodes = {name: Node(self, name) for name in "abc"}
        self.record, self.revision = rules.Record.first("a", "b"), 0
        self.lateness = self.random.choice((0.0, 0.05, 0.3))  # how often a step takes seconds
        self.history: list[tuple[float, str, object]] = []
        self.host: Node | None = None  # where Pacemaker has the VM
        self.orders: list[Callable[[], None]] = []
        self.guests = self.starts = self.disk_faults = 0
        self.last_write = self.longest_wait = 0.0
        self.healing = False
        self.endangered = False  # a disk has failed for good, or while it had the only current copy
        for name in "ab":
            self.nodes[name].disk = Disk((0,), state=UP_TO_DATE, stale=False)

    def note(self, text: str, detail: object = "") -> None:
        self.history.append((self.kernel.now, text, detail))

    def require(self, condition: object, finding: str) -> None:
        if not condition:
            lines = [f"{when:8.2f} {text} {detail}" for when, text, detail in self.history]
            lines += [f"at the end: {node.view()}, {node.disk}" for node in self.nodes.values()]
            raise AssertionError("\n".join((f"{finding}, with the seed {self.seed!r}", *lines)))

    def delay(self) -> None:
        late = not self.healing and self.random.random() < self.lateness
        self.kernel.sleep(self.random.random() * (4 if late else 0.01))

    def break_connection(self, node: Node) -> None:
        if node.device.linked and (connection := node.device.connection):
            connection.alive = False
            self.note(f"the connection of {node.name} breaks")
            for end in connection.ends:

                def notice(end: Device = end) -> None:
                    if end.connection is connection:
                        end.notice_loss()

                self.nodes[end.node].spawn(notice, self.random.uniform(0, 5))

    def check_stale_copies(self) -> None:
        """No stale copy could start, if its peer were lost now. Nor could it after a reboot."""
        for node in map(self.nodes.__getitem__, self.record.current):
            if (disk := node.disk) and disk.stale and disk.state == UP_TO_DATE:
                trusted = disk.peer_outdated or node.device.disk == UP_TO_DATE
                state = UP_TO_DATE if trusted else CONSISTENT
                view = self.rules.View(VOLUME, node.name, "", False, False, state, UNKNOWN, disk.ahead)
                self.require(self.rules.refusal(self.record, view), "a stale copy could start")

    # -- the VM

    def write(self, node: Node) -> None:
        """What is acknowledged makes all copies stale that don't get it."""
        if ends := node.device.written():
            self.require(node.guest == self.guests, "two QEMUs write")
            self.require(not any(end.backing.stale for end in ends if end.disk == UP_TO_DATE), "a stale copy is used")
            for other in self.nodes.values():
                if other.disk and other.device not in ends:
                    other.disk.stale = True
            self.check_stale_copies()
            self.longest_wait = max(self.longest_wait, self.kernel.now - (self.last_write or self.kernel.now))
            self.last_write = self.kernel.now

    def run_guest(self, node: Node) -> None:
        self.guests += 1
        node.guest = number = self.guests
        self.note(f"QEMU runs on {node.name}")

        def guest() -> None:
            while node.guest == number:
                self.write(node)
                self.kernel.sleep(self.random.uniform(0.1, 1.5))

        node.spawn(guest)

    def on(self, node: Node, work: Callable[[], object]) -> object:
        """Run an action on a node and wait for it. The result is None if the node goes off."""
        return self.kernel.join(node.spawn(work)) if node.on else None

    def start(self, node: Node) -> None:
        def work() -> None:
            if node.acquire(take_over=True):
                self.host, self.starts = node, self.starts + 1
                self.run_guest(node)
            else:
                node.release()

        if not node.guest:
            self.on(node, work)

    def stop(self) -> None:
        if host := self.host:
            self.note(f"the VM stops on {host.name}")
            self.on(host, host.release)
            self.host = None

    def rest(self) -> None:
        self.stop()
        self.kernel.sleep(self.random.uniform(0, 12))

    def migrate(self, *, by_hand: bool = False) -> None:
        """The VM arrives paused, and runs after the hand-over. `virsh migrate` knows nothing of that."""
        if not (source := self.host) or (target := self.nodes[self.record.other(source.name)]).guest:
            return
        self.note(f"a migration to {target.name} begins")

        def arrive() -> None:
            with suppress(ResourceError):
                if not by_hand:
                    target.change(lambda record: self.rules.handed_over(record, VOLUME, target.name))
                self.host = target
                return self.run_guest(target)
            return target.release()

        source.device.two_primaries = target.device.two_primaries = True
        device = target.device
        if ready := self.on(target, lambda: target.acquire(incoming=True)):
            self.kernel.sleep(self.random.uniform(0, 4))
        if ready and source.guest and target.device is device and (by_hand or self.random.random() < 0.8):
            source.guest, self.host = BUSY, None
            ending = source.spawn(source.release)
            self.on(target, arrive)
            self.kernel.join(ending)
        elif target.device is device:
            self.on(target, target.release)
        source.device.two_primaries = target.device.two_primaries = False

    def pacemaker(self) -> None:
        while True:
            if self.host and not self.host.guest:
                self.host = None
            if self.orders:
                self.orders.pop(0)()
            elif not self.host:
                self.start(self.nodes[self.random.choice(self.record.pair)])
            self.kernel.sleep(self.random.uniform(0.1, 2))

    # -- faults and operations

    def victim(self) -> Node:
        return self.nodes[self.random.choice(self.record.pair)]

    @contextmanager
    def failing(self, kind: str, *nodes: Node) -> Iterator[None]:
        self.note(f"{kind} fails on {', '.join(node.name for node in nodes)}")
        for node in nodes:
            node.faults[kind] += 1
            if kind == "link":
                self.break_connection(node)
            elif kind == "power":
                node.reset()
            elif kind == "disk":
                node.device.detach()
        yield
        self.note(f"{kind} is back on {', '.join(node.name for node in nodes)}")
        for node in nodes:
            node.faults[kind] -= 1
            node.boot()

    def lose_disk(self, seconds: float, *, for_good: bool) -> None:
        node, disks = self.victim(), [self.nodes[name].disk for name in self.record.current]
        if not any(disk and disk.stale for disk in disks):
            self.disk_faults += 1
            with self.failing("disk", node):
                self.endangered |= for_good or self.record.current == (node.name,)
                node.disk = None if for_good else node.disk
                self.kernel.sleep(seconds)

    def reboot(self, seconds: float) -> None:
        """A node without the VM shuts down in order."""
        if not (node := self.victim()).device.primary:
            node.device.leave()
            with self.failing("power", node):
                self.kernel.sleep(seconds)

    def lying_fence(self, seconds: float) -> None:
        """The VM is started anew, although its node is only cut off. That is reset later."""
        if (host := self.host) and not host.device.two_primaries:
            with self.failing("link", host), self.failing("store", host):
                self.host = None
                self.kernel.sleep(seconds)
            self.kernel.sleep(self.random.uniform(0, 8))
            host.reset()
            host.boot()

    def job(self, seconds: float) -> None:
        """A backup or a restore wants the volume, wherever the VM is. On a node, it keeps the VM from starting."""

        def work() -> None:
            # A VM that starts may have taken it from the job before that has heard the store's answer.
            if node.acquire() and not (node.wrote_as_owner and self.record.owner != node.name):
                self.require(not (self.host and self.host.guest > 0), "a job takes the volume from a running VM")
                self.run_guest(node)
                self.kernel.sleep(seconds / 4)
            node.release()

        if not (node := self.victim()).guest and not node.device.primary:
            self.on(node, work)

    def move(self) -> None:
        node, (new,) = self.victim(), self.nodes.keys() - set(self.record.pair)

        def work() -> None:
            with suppress(ResourceError), node.turn():
                self.custody.move(node, new)

        self.on(node, work)

    def suffer(self, kind: str, seconds: float) -> None:
        everybody = list(self.nodes.values())
        if kind in ("link", "store", "power"):
            with self.failing(kind, self.victim()):
                self.kernel.sleep(seconds)
        elif kind in ("second's link", "second's power"):
            second = self.record.other(self.host.name if self.host else self.record.owner)
            with self.failing(kind.split()[1], self.nodes[second]):
                self.kernel.sleep(seconds)
        elif kind in ("no majority", "power cut"):
            with self.failing("store" if kind == "no majority" else "power", *everybody):
                self.kernel.sleep(seconds)
        elif kind == "all links":
            with self.failing("store", *everybody), self.failing("link", *everybody):
                self.kernel.sleep(seconds)
        elif kind in ("disk", "dead disk"):
            self.lose_disk(seconds, for_good=kind == "dead disk")
        elif kind == "virsh migrate":
            self.orders.append(lambda: self.migrate(by_hand=True))
        elif kind in ("migrate", "rest", "move"):
            self.orders.append(getattr(self, kind))
        else:
            {"reboot": self.reboot, "lying fence": self.lying_fence, "job": self.job}[kind](seconds)

    def is_well(self) -> bool:
        pair = [self.nodes[name] for name in self.record.pair]
        current = self.record.is_whole and all(one.device.linked and one.disk and not one.disk.stale for one in pair)
        return bool(current and self.host and self.host.guest and self.host.device.written() and not self.orders)

    def heals(self) -> bool:
        for _second in range(HEALING_SECONDS):
            self.kernel.sleep(1)
            if self.is_well():
                return True
        return False

    def call_a_person(self) -> None:
        """That is only in order if the last current copy has failed, or both disks have failed."""
        refused = all(self.rules.refusal(self.record, self.nodes[name].view()) for name in self.record.pair)
        self.require((self.endangered and refused) or self.disk_faults > 1, "the cluster does not heal")
        pair = [self.nodes[name] for name in self.record.pair]
        if usable := [node for node in pair if node.device.disk in (UP_TO_DATE, CONSISTENT, OUTDATED)]:
            self.stop()
            kept = self.random.choice(usable)
            self.on(kept, kept.keep)
            self.require(self.heals(), "a person's choice does not help")

    def play(self, faults: list[Fault]) -> None:
        """Start the VM, let the faults happen, and wait until it runs on two copies again."""

        def history() -> None:
            self.healing = True
            for node in self.nodes.values():
                node.boot()
            self.kernel.spawn(None, self.pacemaker)
            while not self.is_well():
                self.kernel.sleep(1)
            self.healing, self.starts, self.longest_wait = False, 0, 0
            spawn = self.kernel.spawn
            for task in [spawn(None, lambda one=one: self.suffer(*one[1:]), one[0]) for one in faults]:
                self.kernel.join(task)
            self.healing = True
            if not self.heals():
                self.call_a_person()

        self.kernel.run(history)
