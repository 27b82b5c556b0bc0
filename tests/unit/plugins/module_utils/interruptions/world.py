"""All that a cluster stores and runs, as plain data that can be copied; and the rules that must always hold.

A disk holds one number, its generation. A guest that runs writes the next one to all its disks whenever anybody else
has written something, so two disks of different moments differ.
"""

from __future__ import annotations

import pickle
from collections import defaultdict
from contextlib import contextmanager
from dataclasses import dataclass, field
from xml.etree import ElementTree as ET

from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.names import HELD, TRASHED, split
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.places import volume_of

NODE = "node1"


class Killed(BaseException):
    """The process has ended. No handler of its own can write any more."""


@dataclass
class Disk:
    identity: str
    size: int
    generation: int = 0
    notes: dict = field(default_factory=dict)
    snapshots: dict = field(default_factory=dict)  # name -> ID and generation
    parent: str | None = None


@dataclass
class Guest:
    """A process of QEMU. `copy` is the device and the volume of a copy under way."""

    text: str
    paused: bool = False
    metadata: dict = field(default_factory=dict)
    copy: tuple | None = None


@dataclass
class Process:
    pid: int
    writes_left: float
    writes: list = field(default_factory=list)


def volumes_in(text):
    return [volume_of(source) for source in ET.fromstring(text).iterfind("devices/disk/source")]


class World:
    """There is one VM with a guest, under whatever name."""

    def __init__(self, kind):
        self.kind, self.now, self.numbers = kind, 1_800_000_000.0, 0
        self.tables, self.revisions, self.blobs = defaultdict(dict), defaultdict(int), {}
        self.pools, self.guests, self.backups = {"a": {}, "b": {}}, {}, []
        # The definitions that libvirt keeps of VMs of one node, and which of them start with it.
        self.bound, self.autostart = {}, set()
        # The guest's last acknowledged write, and the older ones to which a person has asked to return.
        self.acknowledged, self.asked = 1, []
        # The VMs whose memory is in a file of the node, and how often one has gone on from there.
        self.files, self.resumed = set(), 0
        self.processes, self.history = [], []
        # What happens instead of the end of a process.
        self.instead = None
        # Where processes run. Only NODE has the pools.
        self.node = NODE

    def copy(self):
        return pickle.loads(pickle.dumps(self))

    def number(self):
        self.numbers += 1
        return self.numbers

    def require(self, condition, otherwise):
        assert condition, "\n".join([otherwise, *self.history])

    @contextmanager
    def process(self, name, writes=float("inf")):
        """Run something that ends before the write after its first `writes`."""
        self.history.append(f"{'  ' * len(self.processes)}{name}")
        self.processes.append(own := Process(self.number(), writes))
        self.now += 1
        try:
            yield own
        except Killed:
            self.history.append(f"{'  ' * len(self.processes)}is killed")
        finally:
            self.processes.pop()
            self.now += 1

    def alive(self):
        if self.processes and self.processes[-1].writes_left < 0:
            raise Killed

    def write(self, what):
        """Call this before each write."""
        self.alive()
        self.let_guests_write()
        if self.processes:
            self.processes[-1].writes_left -= 1
            if self.processes[-1].writes_left < 0 and self.instead:
                self.processes[-1].writes_left = float("inf")
                self.instead()
            self.alive()
            self.processes[-1].writes.append(what)
            self.history.append(f"{'  ' * len(self.processes)}{what}")

    def disk(self, path):
        pool, name = split(path)
        return self.pools[pool].get(name)

    def users(self, path):
        return [name for name, guest in self.guests.items() if path in (*volumes_in(guest.text), *(guest.copy or ()))]

    def let_guests_write(self):
        for name, guest in self.guests.items():
            if not guest.paused:
                disks = [self.disk(path) for path in volumes_in(guest.text)]
                self.require(all(disks), f"{name} has lost a disk while it runs")
                self.require({one.generation for one in disks} == {self.acknowledged}, f"{name} runs on other data")
                self.acknowledged = self.number()
                for disk in disks:
                    disk.generation = self.acknowledged

    def boot(self, name, text):
        found = {self.disk(path).generation for path in volumes_in(text)}
        self.history.append(f"{name} boots with {sorted(found)}")
        self.require(not self.guests, f"{name} runs twice")
        self.require(len(found) == 1, f"{name} runs on mixed disks")
        self.require(found <= {self.acknowledged, *self.asked}, f"{name} runs on outdated disks")
        self.require_kept()
        for older in found - {self.acknowledged}:
            self.asked.remove(older)
        self.acknowledged, self.guests[name] = found.pop(), Guest(text)

    def require_kept(self):
        """Each disk's last write is somewhere: in use, in a snapshot, or in the trash."""
        kept = {
            name.partition(TRASHED)[0].removesuffix(HELD).rpartition(".")[2]
            for there in self.pools.values()
            for name, disk in there.items()
            if self.acknowledged in (disk.generation, *(one[1] for one in disk.snapshots.values()))
        }
        self.require(kept >= {"disk0", "disk1"}, "an acknowledged write is lost")
