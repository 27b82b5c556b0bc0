"""Puts the simulated cluster in place of the operating system, Ceph, libvirt, Pacemaker and the table of the VMs.

Whatever the real code calls then acts for the process that runs.
"""

from __future__ import annotations

import json
import math
from contextlib import contextmanager, nullcontext
from dataclasses import dataclass, field
from datetime import UTC, datetime
from functools import partial
from types import SimpleNamespace as Names

from ansible_collections.cairn.hci.plugins.module_utils.base import basics, command
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha import powered_vms
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.members import Members
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.table import Table
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.view import RUNNING
from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations import claiming, claims, stamps, work
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt import connection, release
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools import storage
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.ceph import pool as ceph_pool
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.ceph import volume as ceph_volume
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.names import HELD, RECORD
from ansible_collections.cairn.hci.plugins.module_utils.engines.store.interface import Outdated, StoreSilent
from ansible_collections.cairn.hci.plugins.module_utils.engines.store.opener import TIMEOUT_SECONDS
from ansible_collections.cairn.hci.plugins.module_utils.programs.agent import settle
from ansible_collections.cairn.hci.plugins.module_utils.programs.agent import vm as agent
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup import snapshots
from ansible_collections.cairn.hci.plugins.module_utils.verbs.migrate import journal, transfer
from ansible_collections.cairn.hci.plugins.module_utils.verbs.snapshot import find, resource, rollback, still, take
from greenlet import getcurrent

from .guests import LIBVIRT, Connection, Error, Status, definition, here, nothing

STORAGE = storage.Storage


def kernel():
    return getcurrent().kernel


def now():
    return getcurrent().kernel.now


class Event:
    """To the kernel, it is a task that ends when it is set."""

    alive, waiter, result = True, None, True

    def set(self):
        kernel().end(self)

    def is_set(self):
        return not self.alive

    def wait(self, seconds=math.inf):
        kernel().join(self, seconds)
        return not self.alive


class Thread:
    def __init__(self, target, args=(), **_options):
        self.work, self.task = partial(target, *args), None

    def start(self):
        self.task = here().thread(self.work)

    def is_alive(self):
        return self.task.alive

    def join(self, seconds=math.inf):
        kernel().join(self.task, seconds)


class Future:
    def __init__(self, function, *arguments):
        self.value, self.result = function(*arguments), lambda: self.value


def in_turn(function, items):
    """The order of a set differs between runs, and that of a history must not."""
    found = {item: function(item) for item in sorted(items)} if isinstance(items, set) else None
    return [found[item] if found else function(item) for item in items]


class Store:
    """A write that times out may have been made."""

    def __init__(self, seconds):
        self.seconds, self.tables = seconds, here().cluster.tables
        if here().cluster.claims_are_lost:
            self.tables = self.tables | {claims.TABLE: {}}

    def reach(self):
        here().step()
        if (delay := here().host.cut_off_until - now()) > 0:
            kernel().sleep(min(delay, self.seconds))
            if delay > self.seconds:
                raise StoreSilent("Ceph is silent")

    def read(self, table, keys=None):
        self.reach()
        here().held_up &= table != claims.LOST
        return {key: value for key, value in self.tables[table].items() if keys is None or key in keys}

    def write(self, table, put, remove=()):
        self.reach()
        self.change(table, put, remove)

    def change(self, table, put, remove):
        self.tables[table] |= put
        for key in remove:
            self.tables[table].pop(key, None)
        if here().loses_answer():
            raise StoreSilent("the answer was lost")

    def revision(self, table):
        return self.tables["revisions"].get(table, 0)

    def put(self, table, texts, remove, if_revision):
        self.reach()
        if if_revision != self.revision(table):
            raise Outdated(table)
        self.tables["revisions"][table] = if_revision + 1
        self.change(table, {key: json.loads(text) for key, text in texts.items()}, remove)


@contextmanager
def open_store(seconds=TIMEOUT_SECONDS):
    opened = Store(seconds)
    opened.reach()
    yield opened


class Image:
    def __init__(self, vm):
        self.vm, self.notes, self.snapshots = vm, {}, {}
        self.metadata_get, self.is_protected_snap = self.notes.__getitem__, nothing
        self.mirror_image_get_info = lambda: {"state": 0}

    def metadata_set(self, key, value):
        here().step()
        self.notes[key] = value

    def metadata_remove(self, key):
        here().step()
        del self.notes[key]

    def list_snaps(self):
        return [{"name": name, "id": 1} for name in self.snapshots]

    def create_snap(self, name):
        here().step(self.vm.cluster.draw(0.1, 1))
        self.vm.use_disks(f"snapshot {name}")
        self.snapshots[name] = self.vm.moment()

    def remove_snap(self, name):
        self.vm.touch(f"remove {name}")
        del self.snapshots[name]

    def rollback_to_snap(self, name):
        self.vm.use_disks(f"rollback to {name}", alone=True)
        here().step(self.vm.cluster.draw(0.1, 1.5))


@contextmanager
def open_image(_pools, path, **_options):
    here().step()
    if (image := here().cluster.images.get(path.removeprefix("vms/"))) is None:
        raise ResourceError(f"Image {path} does not exist")
    yield image


def rename(_pool, before, after):
    here().step()
    images = here().cluster.images
    if before not in images:
        raise ResourceError(f"Image {before} does not exist")
    images[after] = images.pop(before)
    images[after].vm.touch(f"rename to {after}")
    images[after].vm.wake()


class Pools(dict):
    names, rbd = frozenset(["vms"]), Names(RBD=lambda: Names(rename=rename), RBD_MIRROR_IMAGE_ENABLED=1)
    explained, await_owner, close = nullcontext, nothing, nothing
    cluster = Names(pool_names=list)

    def images(self, _pool):
        return here().cluster.images


def opened(_options=None):
    found = STORAGE()
    found._ceph = Pools(vms=None)
    return found


def list_snapshots(_pools, vms):
    here().step()
    cluster, found = here().cluster, {}
    for name in vms:
        disks = [cluster.images.get(one) or cluster.images[one + HELD] for one in cluster.vms[name].images]
        for key, text in disks[0].notes.items():
            if (short := key.removeprefix(RECORD)) != key:
                one = json.loads(text) | {"name": short}
                complete = one["taken"] and all(short in disk.snapshots for disk in disks)
                found.setdefault(name, []).append(one | {"complete": complete})
    return found


class Finder(find.VmFinder):
    def __init__(self, *_cluster):
        super().__init__(opened(), "vms", here().cluster.nodes)

    @property
    def store(self):
        return Store(TIMEOUT_SECONDS)

    def _registered(self):
        return {name: definition(vm) for name, vm in here().cluster.vms.items()}

    def _homes(self):
        vms, nodes = read_table().vms, here().cluster.nodes
        return {name: one.node or None for name, one in vms.items()}, {n for n in nodes if nodes[n].alive}


class Record(journal.Record):
    def save(self):
        here().host.records[self.name] = Record(**vars(self))

    def remove(self):
        here().host.records.pop(self.name, None)

    def exists(self):
        return self.name in here().host.records


def read_table(_store=None):
    here().step()
    return Table({name: vm.record() for name, vm in here().cluster.vms.items()}, active=True)


def read_members():
    """A lost node counts as online for as long as it has VMs."""
    return Members({name: {"online": True} for name in here().cluster.nodes}, {})


def reports(_store):
    return {node: {"vms": dict.fromkeys(here().cluster.vms, (0, RUNNING))} for node in here().cluster.nodes}


def switch(running):
    here().step()
    for name in sorted(running):
        vm = here().cluster.vms[name]
        vm.touch("the table: start" if running[name] else "the table: stop")
        vm.off = not running[name]
        vm.wake()
    if here().cluster.writes_are_slow:
        here().step(here().cluster.draw(0, 1))


def await_powers(running, _seconds):
    vms = here().cluster.vms

    def settled():
        return all(not vms[name].pending and vms[name].off != bool(vms[name].home) for name in running)

    command.wait(settled, 40)
    if late := sorted(name for name in running if running[name] != bool(vms[name].home)):
        raise ResourceError(f"{late[0]} is not {'running' if running[late[0]] else 'stopped'}")
    return {}


def systemd(*words, **_options):
    process = here()
    process.step()
    if words[0] == "systemctl":
        process.host.units.pop(words[-1]).kill()
        return
    seconds, _pid, _program, *arguments = words[words.index(still.GUARD) + 2 :]
    ended = Event()
    process.watchers.append(ended)

    def unit():
        ended.wait(int(seconds))
        release.guard(*arguments)

    process.host.units[arguments[2]] = process.cluster.start(process.host, "unit", process.vms, unit)


def within(_seconds, call):
    try:
        return call()
    except Error:
        return None


@dataclass(frozen=True)
class Wish(stamps.Wish):
    as_of: float = field(default_factory=now)
    run: str = field(default_factory=lambda: str(next(kernel().numbers)))


@dataclass(frozen=True)
class Note(work.Note):
    node: str = field(default_factory=lambda: here().host.name)
    process: int = field(default_factory=lambda: here().pid)
    since: float = field(default_factory=now)


def settle_note(note):
    {work.Job.SNAPSHOT: take.settle, work.Job.ROLLBACK: rollback.settle}[note.job](Finder(), note)
    return True


def timer():
    with open_store() as store:
        settle.settle_all(store)


CLOCK = Names(time=now, monotonic=now, sleep=lambda seconds: kernel().sleep(seconds))
CLOCK.gmtime = CLOCK.strftime = nothing
# Each module gets those that it has a name for.
SURROUNDINGS = {
    "time": CLOCK,
    "utc_time": lambda: datetime.fromtimestamp(now(), UTC).isoformat(),
    "os": Names(
        getpid=lambda: here().pid,
        uname=lambda: Names(nodename=here().host.name),
        cpu_count=nothing,
        environ={},
        path=Names(exists=lambda path: here().cluster.processes[int(path.removeprefix("/proc/"))].alive),
    ),
    "uuid": Names(uuid4=lambda: Names(hex=f"{next(kernel().numbers):08}")),
    "asdict": lambda entry: dict(vars(entry)),
    "Thread": Thread,
    "Event": Event,
    "ThreadPoolExecutor": lambda *_number: nullcontext(Names(map=in_turn, submit=Future)),
    "open_store": open_store,
    "Wish": Wish,
    "Note": Note,
    "import_module": lambda _name: Names(settle=settle_note),
    "libvirt": LIBVIRT,
    "_libvirt": lambda: LIBVIRT,
    "import_library": lambda *_names: LIBVIRT,
    "connect": lambda uri, *_seconds: connect(uri),
    "connect_to": lambda node: connect(f"qemu+tls://{node}/system"),
    "within": within,
    "Status": Status,
    "link": Names(speed_to=lambda _address: 1000, sever=nothing),
    "ports_of": lambda _xml: [],
    "Storage": opened,
    "VmFinder": Finder,
    "cluster_settings": lambda _pools: ("vms", []),
    "open_image": open_image,
    "list_snapshots": list_snapshots,
    "owner_answers": lambda *_image: True,
    "watchers": lambda image: [{"client": "qemu", "address": node.name} for node in image.vm.guests],
    "read_members": read_members,
    "stored": Names(opened=open_store, read=read_table, reports=reports),
    "orders": Names(switch=switch),
    "unrecorded": Names(note_off=lambda vm, _node: switch({vm: False})),
    "outcome": Names(await_powers=await_powers),
    "inspect": Names(getsource=nothing),
    **dict.fromkeys(("share_ports", "refuse_unfinished", "check_clones", "say", "warn", "tell"), nothing),
    # Nothing in the simulation needs faster polls.
    **dict.fromkeys(("LOOK", "GLANCE", "LOOK_SECONDS"), 0.5),
}
MODULES = (agent, basics, claiming, claims, command, connection, find, powered_vms, release, resource, rollback)
MODULES += (ceph_pool, ceph_volume, storage, snapshots, settle, stamps, still, take, transfer, work)


def connect(uri):
    try:
        return Connection(uri)
    except Error as error:
        raise ResourceError(str(error)) from error


def install(monkeypatch):
    for module in MODULES:
        for name in SURROUNDINGS.keys() & vars(module).keys():
            monkeypatch.setattr(module, name, SURROUNDINGS[name])
    monkeypatch.setattr(still, "run", systemd)
    monkeypatch.setattr(take, "wait", lambda futures, _seconds: (futures, ()))
