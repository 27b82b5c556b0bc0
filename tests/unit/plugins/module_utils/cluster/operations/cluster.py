"""The simulated cluster: nodes, processes, VMs, and a small service. It fails as soon as an invariant is broken."""

from __future__ import annotations

import json
from collections import defaultdict
from random import Random
from types import SimpleNamespace as Names

from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.table import Record
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.names import RECORD
from ansible_collections.cairn.hci.plugins.module_utils.programs.agent import vm as agent
from ansible_collections.cairn.hci.plugins.module_utils.verbs.migrate.journal import SWITCHED
from ansible_collections.cairn.hci.plugins.module_utils.verbs.migrate.transfer import Transfer

from tests.unit.roles.fencing.kernel import Kernel

from .guests import RUNNING, Guest, here, let_run, nothing
from .surroundings import Event, Image

FIRST_SNAPSHOT = "good"


class Node:
    def __init__(self, name):
        self.name, self.alive, self.frozen, self.cut_off_until = name, True, False, 0.0
        self.units, self.records = {}, {}
        # For other nodes, until when its libvirt's answers don't reach them.
        self.deaf_until = {}


class Process:
    """To the kernel, it is the node of its threads. `fault` strikes after some of its `steps`, or of its `changes`."""

    def __init__(self, cluster, host, kind, vms):
        self.cluster, self.host, self.kind, self.vms = cluster, host, kind, vms
        self.pid, self.threads, self.watchers = next(cluster.kernel.numbers), [], []
        self.alive, self.stopped, self.succeeded, self.losing = True, False, False, False
        self.fault, self.steps, self.changes = None, 0, 0
        # Whether it was stopped after it had last confirmed its claim. No lease can keep its next write away.
        self.held_up = False

    frozen = property(lambda self: self.stopped or self.host.frozen)

    def thread(self, work):
        self.threads.append(self.cluster.kernel.spawn(self, work))
        return self.threads[-1]

    def step(self, seconds=0.0):
        self.steps -= 1
        if self.steps == 0 and self.alive:
            self.fault(self)
        self.cluster.kernel.sleep(seconds or 0.04 * self.cluster.random.random())

    def loses_answer(self):
        lost, self.losing = self.losing, False
        return lost

    def kill(self):
        self.alive = False
        for one in (*self.threads, *self.watchers):
            self.cluster.kernel.end(one)


class Vm:
    """`guests` are its QEMU processes by node; `off`, `home` and `pending` are what the table says."""

    def __init__(self, cluster, name, home):
        random = cluster.random
        self.cluster, self.name, self.has_agent = cluster, name, random.random() < 0.5
        self.images = [f"{name}.disk{number}" for number in range(random.choice((1, 2, 2, 2)))]
        self.guests, self.home, self.off, self.pending = {home: Guest(1)}, home, False, None
        self.last_moment, self.hangs_until, self.was_paused = 1, 0.0, False
        # The node that it has last left by a migration, that migration, and the process that needs its disks alone.
        self.left = self.transfer = self.owner = None
        # For each rollback that has begun, whether another process has used the disks since.
        self.driver, self.overtaken = None, {}
        for image in self.images:
            cluster.images[image] = Image(self)
            cluster.images[image].snapshots[FIRST_SNAPSHOT] = 0
        record = {"vm": name, "kind": "manual", "taken": True, "disks": [f"vms/{one}" for one in self.images]}
        cluster.images[self.images[0]].notes[RECORD + FIRST_SNAPSHOT] = json.dumps(record)

    def touch(self, what):
        process = here()
        process.changes -= 1
        process.steps = self.cluster.random.randint(1, 3) if process.changes == 0 else process.steps
        if process.kind == "rollback":
            self.overtaken.setdefault(process, False)
        self.cluster.note(f"{self.name}: {what}")
        self.cluster.require(self.name in here().vms, f"another's task changes {self.name}")

    def use_disks(self, what, *, alone=False):
        self.touch(what)
        if self.owner not in (None, here()) and self.owner.alive and not self.cluster.claims_may_be_lost:
            self.cluster.require(False, f"another's task uses the disks of {self.name}")
        if not here().held_up:
            self.cluster.require(not self.overtaken.get(here()), "another's task has overtaken a rollback")
        if here().fault is None:
            self.overtaken |= dict.fromkeys(self.overtaken.keys() - {here()}, True)
        if alone and not here().held_up:
            running = any(guest.state == RUNNING for guest in self.guests.values())
            self.cluster.require(not running, f"another's task changes the disks under {self.name}")

    def moment(self):
        """Return the state of the disks, which stays the same while the guest can't write."""
        for guest in self.guests.values():
            if guest.state == RUNNING and not guest.frozen:
                guest.moment = next(self.cluster.kernel.numbers)
            self.last_moment = max(self.last_moment, guest.moment)
        return self.last_moment

    def end(self, node, guest):
        if self.guests.get(node) is guest:
            self.moment()
            del self.guests[node]
            self.wake()

    # -- the table, and the starts and stops of cairn-migrate.service

    def record(self):
        return Record(wanted=not self.off, node=self.home.name if self.home else "", evicted=self.pending or "")

    def wake(self):
        if self.driver is None or not self.driver.alive:
            self.driver = self.cluster.kernel.spawn(None, self.drive, self.cluster.draw(0.1, 1))

    def drive(self):
        while True:
            if self.transfer and self.off:
                self.transfer.cancel("the VM is being stopped")
            if self.home and self.off and self.home in self.guests:
                self.stop()
            elif self.transfer:
                return
            elif self.home and self.home not in self.guests:
                self.home = None
            elif self.home or not (self.adopt() or self.start()):
                return

    def as_agent(self, node, work):
        kernel = self.cluster.kernel
        kernel.join(self.cluster.start(node, "agent", [self.name], work).threads[0], 5)

    def stop(self):
        self.pending, node = "Stopping", self.home
        guest = self.guests[node]
        self.as_agent(node, lambda: agent.ask_to_stop(self.name))
        for _second in range(6):
            if self.guests.get(node) is guest:
                self.cluster.kernel.sleep(1)
        self.end(node, guest)
        self.pending = None

    def adopt(self):
        """Find a guest whose source was lost just after starting it."""
        for node, guest in self.guests.items():
            if guest.state == RUNNING or not guest.marked:
                self.home, guest.marked = node, False
        return self.home

    def start(self):
        if self.off or any(image not in self.cluster.images for image in self.images):
            return False
        node = self.cluster.random.choice([one for one in self.cluster.nodes.values() if one.alive])
        self.cluster.note(f"{self.name}: starts on {node.name}")
        self.guests[node], self.home, self.left = Guest(0), node, None
        let_run(self, self.guests[node])
        return True

    # -- its migrations

    def migrate(self, record, *, begun=False):
        settings = {"address": "", "uri": f"qemu+tls://{record.to}/system", "pause_ms": 300, "streams": 1}
        self.transfer = transfer = Transfer(record, settings)
        transfer.run(begun=begun)
        if record.stage == SWITCHED:
            here().step(self.cluster.draw(0.1, 2))
            self.home, self.left = self.cluster.nodes[record.to], None
            if guest := self.guests.get(self.home):
                guest.marked &= guest.state != RUNNING
        record.remove()
        self.transfer = None
        self.wake()
        self.cluster.kernel.sleep(1)

    def serve(self, node, record, *, begun=False):
        """Start the service; systemd starts it again after a kill, and it follows what it had begun."""
        self.transfer = Names(cancel=nothing)
        process = self.cluster.start(node, "service", [self.name], lambda: self.migrate(record, begun=begun))
        ended = Event()
        process.watchers.append(ended)

        def restart():
            ended.wait()
            if not process.succeeded:
                self.cluster.kernel.sleep(self.cluster.draw(0.2, 3))
                self.transfer = None
                if node.alive and self.name in node.records:
                    self.cluster.tasks.append(self.serve(node, node.records[self.name], begun=True))
                self.wake()

        self.cluster.kernel.spawn(None, restart)
        return process


class Cluster:
    def __init__(self, seed):
        self.seed, self.random, self.kernel = seed, Random(seed), Kernel()
        self.draw, self.history = self.random.uniform, []
        self.nodes = {name: Node(name) for name in ("node1", "node2", "node3")}
        self.tables, self.images, self.processes, self.tasks = defaultdict(dict), {}, {}, []
        self.vms = {name: Vm(self, name, self.random.choice(list(self.nodes.values()))) for name in ("db1", "web1")}
        self.copy_seconds, self.last_answer_is_lost, self.claims_are_lost = (1, 2, 5), False, False
        self.claims_may_be_lost = self.writes_are_slow = False

    def note(self, text):
        process = here()
        self.history.append((self.kernel.now, process and f"{process.kind} {process.pid}", text))

    def require(self, condition, otherwise):
        if not condition:
            lines = (f"{when - 1000:7.2f} {who or ''}: {text}" for when, who, text in self.history[-80:])
            raise AssertionError("\n".join([f"{otherwise} (seed {self.seed!r})", *lines]))

    def start(self, node, kind, vms, work):
        process = Process(self, node, kind, vms)
        self.processes[process.pid] = process

        def main():
            self.note(f"begins for {', '.join(vms)} on {node.name}")
            try:
                work()
                process.succeeded = True
            except ResourceError as error:
                self.note(f"fails: {error}")
            self.note("ends")
            process.kill()

        process.thread(main)
        return process

    def lose(self, node):
        """The node dies, and is fenced. One at most."""
        if all(one.alive for one in self.nodes.values()):
            self.note(f"{node.name} is lost")
            node.alive = node.frozen = False
            for process in self.processes.values():
                if process.host is node:
                    process.kill()
            for vm in self.vms.values():
                if node in vm.guests:
                    vm.end(node, vm.guests[node])

    def hold(self, thing, flag, seconds):
        """Freeze a node or stop a process for a while."""

        def go_on():
            setattr(thing, flag, False)
            self.kernel.thaw()

        self.note(f"{flag} for {seconds:.0f} s")
        setattr(thing, flag, True)
        self.kernel.spawn(None, go_on, seconds)
