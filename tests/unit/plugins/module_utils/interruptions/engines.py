"""The store, two pools, libvirt, the service and the repository over a World. All above them is the real code."""

from __future__ import annotations

import json
import sys
from concurrent.futures import Future
from contextlib import contextmanager, nullcontext, suppress
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime
from types import SimpleNamespace as Names
from xml.etree import ElementTree as ET

import libvirt
from ansible_collections.cairn.hci.plugins.module_utils.base import basics, resource
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.cluster.capacity.model import NodeSize
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha import bell, outcome, rules, stored
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.members import Members
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.table import difference
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.view import RUNNING
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.vm import Vms
from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations import claims, stamps, work
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker import cli
from ansible_collections.cairn.hci.plugins.module_utils.cluster.vms import registry
from ansible_collections.cairn.hci.plugins.module_utils.cluster.volumes import memory
from ansible_collections.cairn.hci.plugins.module_utils.engines import etcd
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt import saved
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools import copying, storage
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.capabilities import CAPABILITIES, Capabilities
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.places import volume_of
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.pool import (
    Pool,
    QemuImage,
    Status,
    Volume,
    VolumeBusy,
    VolumeMissing,
)
from ansible_collections.cairn.hci.plugins.module_utils.engines.store import opener
from ansible_collections.cairn.hci.plugins.module_utils.engines.store.interface import Connection, Outdated, Store
from ansible_collections.cairn.hci.plugins.module_utils.programs.agent import settle, settlers
from ansible_collections.cairn.hci.plugins.module_utils.programs.agent import vm as agent
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup import job
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup.restic import to_point
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup.settings import Settings
from ansible_collections.cairn.hci.plugins.module_utils.verbs.imports import xva
from ansible_collections.cairn.hci.plugins.module_utils.verbs.restore import copied
from ansible_collections.cairn.hci.plugins.module_utils.verbs.snapshot import image

from .world import NODE, Disk, World, volumes_in

PACKAGE = "ansible_collections.cairn.hci.plugins.module_utils."
COPIES = Capabilities("a pool in memory", "file", shared=True, thin=True, snapshots=True, changed_blocks=True)
KINDS = {"copies": COPIES, "linked": replace(COPIES, linked_clones=True)}
SIZE = 1 << 20
# What another system's disks hold.
FOREIGN = 1_000_000
assert settlers.SETTLERS, "the timer imports it late, so `install` would miss it"


class Here:
    world = World("copies")


def packed(generation):
    return generation.to_bytes(8)


class MemoryStore(Store):
    def get(self, table, keys):
        return {key: text for key, text in self.entries(table).items() if key in keys}

    def entries(self, table, prefix=""):
        return {key: text for key, text in Here.world.tables[table].items() if key.startswith(prefix)}

    def revision(self, table):
        return Here.world.revisions[table]

    def put(self, table, records, remove=(), *, if_revision=None):
        world = Here.world
        # A claim ends with its process.
        world.alive() if table == claims.TABLE else world.write(f"store {table}")
        if if_revision not in (None, world.revisions[table]):
            raise Outdated(table)
        world.revisions[table] += 1
        world.tables[table] = {key: text for key, text in world.tables[table].items() if key not in remove} | records

    def drop(self, name):
        Here.world.write(f"drop {name}")
        Here.world.blobs.pop(name, None)

    def read_blob(self, name):
        return Here.world.blobs.get(name)

    def write_blob(self, name, content):
        Here.world.write(f"store {name}")
        Here.world.blobs[name] = content

    def attribute(self, _table, _name, default):
        return default

    def lock(self, _name, _seconds=0):
        return nullcontext()

    def forget_locks(self, _words):
        """There are none."""


class MemoryConnection(Connection):
    open = close = save_secret = secrets = lambda *_given: None

    def blockers(self, down):
        return iter(())

    def cluster_id(self):
        return "own"

    def homes(self):
        return ["vms"]

    def store(self, _home):
        return nullcontext(MemoryStore())


class MemoryVolume(Volume):
    def __init__(self, pool, name, snapshot):
        super().__init__(pool, name)
        self.disk, self.snapshot = pool.disk(name), snapshot

    def changed(self, what):
        Here.world.write(f"{what} {self.path}")
        return self.disk

    def size(self):
        return self.disk.size

    def grow(self, size):
        self.changed("grow").size = size

    def read(self, _at, _length):
        return packed(self.disk.snapshots[self.snapshot][1] if self.snapshot else self.disk.generation)

    def write(self, _at, data):
        self.changed("fill").generation = int.from_bytes(data)

    def flush(self):
        """There is no cache."""

    def extents(self):
        return [(0, 8)]

    def users(self):
        return Here.world.users(self.path)

    def notes(self):
        return dict(self.disk.notes)

    def set_note(self, key, text):
        self.changed(f"note {key} on").notes[key] = text

    def remove_note(self, key):
        self.changed(f"remove the note {key} of").notes.pop(key, None)

    def snapshots(self):
        return {name: one[0] for name, one in self.disk.snapshots.items()}

    def take_snapshot(self, name):
        disk = self.changed(f"snapshot {name} of")
        disk.snapshots[name] = (Here.world.number(), disk.generation)

    def remove_snapshot(self, name):
        del self.changed(f"remove the snapshot {name} of").snapshots[name]

    def protect(self, snapshot, *, on=True):
        self.changed(f"protect the snapshot {snapshot} of")

    def origin(self):
        return self.disk.parent

    def flatten(self):
        self.changed("flatten").parent = None

    def clones(self, snapshot):
        there = ((pool, *one) for pool, disks in Here.world.pools.items() for one in disks.items())
        return [f"{pool}/{name}" for pool, name, disk in there if disk.parent == f"{self.path}@{snapshot}"]

    def roll_back(self, name):
        self.changed(f"roll back to {name}").generation = self.disk.snapshots[name][1]


class MemoryPool(Pool):
    changes = Names(changed_chunks=lambda disk, *_more: disk | {"size": SIZE, "chunks": [(0, 1, 1)], "full": True})

    def __init__(self, name, settings):
        super().__init__(name, KINDS[settings["kind"]])

    @property
    def there(self):
        return Here.world.pools[self.name]

    def disk(self, name):
        if name not in self.there:
            raise VolumeMissing(f"There is no {self.name}/{name}.")
        return self.there[name]

    def add(self, what, name, disk):
        Here.world.write(f"{what} {self.name}/{name}")
        if name in self.there:
            raise ResourceError(f"{self.name}/{name} exists already.")
        self.there[name] = disk

    def status(self):
        return Status(1 << 40, 1 << 40)

    def volumes(self):
        return {name: disk.identity for name, disk in self.there.items()}

    def create(self, name, size):
        self.add("create", name, Disk(str(Here.world.number()), size))

    def open(self, name, *, snapshot=None, read_only=False, domain=None):
        return nullcontext(MemoryVolume(self, name, snapshot))

    def rename(self, name, to):
        self.add(f"rename {name} to", to, self.disk(name))
        del self.there[name]

    def unused(self, name):
        if self.disk(name) and Here.world.users(f"{self.name}/{name}"):
            raise VolumeBusy(f"{self.name}/{name} is in use.")

    def trash(self, name):
        self.unused(name)
        super().trash(name)

    def remove(self, name):
        self.unused(name)
        Here.world.write(f"delete {self.name}/{name}")
        del self.there[name]

    def qemu_image(self, name, snapshot=None):
        return nullcontext(QemuImage(MemoryVolume(self, name, snapshot)))

    def clone(self, name, origin, size):
        path, _at, snapshot = origin.partition("@")
        parent = Here.world.disk(path)
        self.add("clone", name, Disk(str(Here.world.number()), size, parent.snapshots[snapshot][1], dict(parent.notes)))

    def copy_from(self, source, name):
        own = {"identity": str(Here.world.number()), "notes": source.notes(), "snapshots": dict(source.disk.snapshots)}
        self.add("copy to", name, replace(source.disk, **own))


def missing(code):
    error = libvirt.libvirtError("not found")
    error.err = (code, 0, "not found", 0, "", "", "", 0, 0)
    return error


class Domain:
    """A copy lags behind a guest that runs, as QEMU's does."""

    def __init__(self, name):
        self.own, self.process = name, Here.world.guests[name]

    @property
    def guest(self):
        if Here.world.guests.get(self.own) is not self.process:
            raise missing(libvirt.VIR_ERR_NO_DOMAIN)
        return self.process

    def changed(self, what):
        Here.world.write(f"{what} {self.own}")
        return self.guest

    def name(self):
        return self.own

    def __getattr__(self, name):
        """libvirt's names are in camel case."""
        return object.__getattribute__(self, name.lower())

    def isactive(self):
        return Here.world.guests.get(self.own) is self.process

    def state(self):
        return [libvirt.VIR_DOMAIN_PAUSED if self.guest.paused else libvirt.VIR_DOMAIN_RUNNING, 0]

    def xmldesc(self, _flags=0):
        root = ET.fromstring(self.guest.text)
        for namespace in self.guest.metadata:
            ET.SubElement(ET.SubElement(root, "metadata"), f"{{{namespace}}}mark")
        if self.guest.copy:
            mirror = ET.SubElement(self.drive(root, self.guest.copy[0]), "mirror", type="file", ready="yes")
            ET.SubElement(mirror, "source", file=self.guest.copy[2])
        return ET.tostring(root, "unicode")

    def drive(self, root, target):
        return root.find(f"devices/disk/target[@dev='{target}']/..")

    def metadata(self, _kind, namespace, _flags):
        if namespace not in self.guest.metadata:
            raise missing(libvirt.VIR_ERR_NO_DOMAIN_METADATA)
        return self.guest.metadata[namespace]

    def setmetadata(self, _kind, text, _prefix, namespace, _flags):
        guest = self.changed("mark" if text else "unmark")
        guest.metadata = {key: one for key, one in (guest.metadata | {namespace: text}).items() if one}

    def suspend(self):
        self.changed("pause").paused = True

    def resume(self):
        self.changed("resume").paused = False

    def shutdown(self):
        self.destroy()

    def destroy(self):
        self.changed("end")
        del Here.world.guests[self.own]

    def info(self):
        return self.state()[0], 1024

    def jobinfo(self):
        return [libvirt.VIR_DOMAIN_JOB_NONE]

    def jobstats(self):
        return {"type": libvirt.VIR_DOMAIN_JOB_NONE}

    def blockinfo(self, _target):
        return SIZE, 8, 8

    def blockcopy(self, target, text, _params, _flags):
        source = ET.fromstring(text).find("source")
        self.changed("copy a disk of").copy = (target, volume_of(source), source.get("file"))

    def blockjobinfo(self, target, _flags):
        if self.guest.copy is None:
            return {}
        old = volume_of(self.drive(ET.fromstring(self.guest.text), target).find("source"))
        Here.world.disk(self.guest.copy[1]).generation = Here.world.disk(old).generation
        return {"cur": 1, "end": 1}

    def blockjobabort(self, target, flags):
        guest = self.changed("switch the disk of" if flags else "end the copy of")
        if flags:
            self.blockjobinfo(target, 0)
            root = ET.fromstring(guest.text)
            self.drive(root, target).find("source").set("file", guest.copy[2])
            guest.text = ET.tostring(root, "unicode")
        guest.copy = None


class BoundDomain(Domain):
    """It stays while it is off."""

    def __init__(self, name):
        self.own = name

    @property
    def process(self):
        return Here.world.guests.get(self.own, False)

    def state(self):
        return super().state() if self.process else [libvirt.VIR_DOMAIN_SHUTOFF, 0]

    def xmldesc(self, flags=0):
        is_live = self.process and not flags & libvirt.VIR_DOMAIN_XML_INACTIVE
        return super().xmldesc() if is_live else Here.world.bound[self.own]

    def connect(self):
        return LIBVIRT

    def createwithflags(self, _flags):
        Here.world.write(f"start {self.own}")
        create(Here.world.bound[self.own])

    def undefineflags(self, _flags):
        Here.world.write(f"undefine {self.own}")
        Here.world.require(not self.process, f"{self.own} loses its definition while it runs")
        Here.world.autostart.discard(self.own)
        del Here.world.bound[self.own]


def define(text):
    Here.world.write(f"define {(name := ET.fromstring(text).findtext('name'))}")
    Here.world.bound[name] = text


def domains(flags=0):
    transient = () if flags == libvirt.VIR_CONNECT_LIST_DOMAINS_PERSISTENT else Here.world.guests
    return list(map(look_up, sorted({*Here.world.bound, *transient})))


def look_up(name):
    if name in Here.world.bound:
        return BoundDomain(name)
    if name not in Here.world.guests:
        raise missing(libvirt.VIR_ERR_NO_DOMAIN)
    return Domain(name)


def create(text):
    if not all(map(Here.world.disk, volumes_in(text))):
        raise libvirt.libvirtError("a disk is missing")
    Here.world.boot(ET.fromstring(text).findtext("name"), text)


LIBVIRT = Names(listAllDomains=domains, lookupByName=look_up, createXML=create, defineXML=define, close=lambda: None)


class SavedMemory:
    """A guest remembers its last write, and must find just that on its disks."""

    def __init__(self, vm):
        self.vm, self.content = vm, b""

    def save(self, domain):
        domain.changed("save the memory of")
        self.content = packed(Here.world.acknowledged)

    def size(self):
        return len(self.content)

    def read(self, _block):
        return [self.content]

    def write(self, blocks):
        self.content = b"".join(blocks)

    def restore(self):
        world = Here.world
        world.write(f"restore {self.vm}")
        create(world.bound.get(self.vm) or registry.read(MemoryStore())[0][self.vm])
        world.require(self.content == packed(world.acknowledged), f"{self.vm} has the memory of other disks")
        world.resumed += 1


@contextmanager
def saved_memory(_connection, vm, _size):
    Here.world.write(f"make a file for {vm}")
    Here.world.files.add(vm)
    try:
        yield SavedMemory(vm)
    finally:
        discard(None, vm)


def discard(_connection, vm):
    Here.world.write(f"delete the file of {vm}")
    Here.world.files.discard(vm)


def transition():
    """The node's service stops and starts VMs, and says so."""
    world, before = Here.world, stored.read(MemoryStore())
    table = before.copy()
    wanted = [name for name, vm in table.vms.items() if vm.wanted]
    for name in [name for name in world.guests if name not in wanted and name not in world.bound]:
        with world.process(f"the service stops {name}"):
            agent.ask_to_stop(name)
    for name in [name for name in wanted if name not in world.guests]:
        with world.process(f"the service starts {name}"):
            try:
                agent.start(name, 0)
            except (agent.Failure, libvirt.libvirtError) as error:
                world.history.append(f"which fails: {error}")
    for name in before.vms:
        if name in world.guests:
            table.set(name, node=NODE)
        elif table.vms[name].node:
            rules.let_go(table, name)
    with world.process("the service reports"):
        if any(change := difference(before, table)):
            MemoryStore().put(stored.TABLE, *change)
        running = {name: (table.vms[name].turn, RUNNING) for name in table.on(NODE)}
        world.tables[stored.REPORTS] = {NODE: json.dumps({"vms": running})}


def autostart():
    """The node boots. libvirt reads no note."""
    for name in Here.world.autostart:
        with suppress(libvirt.libvirtError):
            create(Here.world.bound[name])


def await_powers(running, _seconds):
    transition()
    if late := [name for name, on in running.items() if on != (name in Here.world.guests)]:
        raise ResourceError(f"{late[0]} is not {'running' if running[late[0]] else 'stopped'}")
    return {}


class Repository:
    repository = "memory"

    def __init__(self, *_settings, **_options):
        pass

    def by_name(self):
        return {"web1": [one["snapshot"] for one in Here.world.backups]}

    def manifest(self, point):
        return json.loads(Here.world.backups[int(point, 16)]["files"]["manifest.json"])

    def refuse_foreign(self, *_cluster):
        """There is only one."""


def save(_restic, content, _parent, _report):
    world, manifest = Here.world, content.manifest
    held = {one["folder"]: world.disk(one["image"]).snapshots[manifest["snapshot"]][1] for one in manifest["disks"]}
    world.write("save the backup")
    world.require(len(set(held.values())) == 1, "a backup has mixed disks")
    tags = ["vm", *(f"{key}={manifest[key]}" for key in ("number", "identity"))]
    snapshot = {"short_id": f"{len(world.backups):08x}", "time": manifest["at"], "hostname": "web1", "tags": tags}
    world.backups.append({"snapshot": snapshot, "files": content.files, "held": held})
    return to_point(snapshot)


def fetched(url, _chunks):
    point, folder = url.split("/")[-2:]
    yield 0, packed(Here.world.backups[int(point, 16)]["held"][folder])


def timer(writes=float("inf")):
    """One run of cairn-settle.timer. Return whether it has got to its end."""
    token = opener.OPEN.set(None)
    with Here.world.process("the timer", writes) as process:
        settle.settle_all(MemoryStore())
    opener.OPEN.reset(token)
    return process.writes_left >= 0


def sleep(seconds):
    """Whoever waits sees the timer run."""
    Here.world.now += max(seconds, 15)
    if not claims.SETTLING.get():
        timer()


def done(function, *arguments):
    future = Future()
    try:
        future.set_result(function(*arguments))
    except ResourceError as error:
        future.set_exception(error)
    return future


class Time(datetime):
    @classmethod
    def now(cls, tz=UTC):
        return datetime.fromtimestamp(Here.world.now, tz)


def now():
    Here.world.now += 0.001
    return Here.world.now


@dataclass(frozen=True)
class Wish(stamps.Wish):
    as_of: float = field(default_factory=now)
    run: str = field(default_factory=lambda: str(Here.world.number()))


@dataclass(frozen=True)
class Note(work.Note):
    process: int = field(default_factory=lambda: Here.world.processes[-1].pid)
    since: float = field(default_factory=now)


def nothing(*_given, **_more):
    """In place of what needs systemd, or only prints."""


class Os:
    path = Names(exists=lambda path: any(path == f"/proc/{one.pid}" for one in Here.world.processes))
    environ = Names(get=nothing)
    uname = staticmethod(lambda: Names(nodename=Here.world.node))
    getpid = staticmethod(lambda: Here.world.processes[-1].pid if Here.world.processes else 0)


SETTINGS = {"pool": "vms", "registry": "cairn.vms", "nodes": {NODE: {}}}
MEMBERS = Members({NODE: {"online": True, "unclean": False}}, {NODE: NodeSize(NODE, 1 << 40, 64, 0, NODE)})
BACKUPS = Settings("vms", [NODE], "memory", "secret", {"web1": {"backup": "daily"}}, False, "22:00-06:00", 0, {})
# Each module gets those that it has a name for.
SURROUNDINGS = {
    "time": Names(time=now, monotonic=now, sleep=sleep, gmtime=nothing, strftime=nothing),
    "datetime": Time,
    "os": Os,
    "Thread": lambda **_target: Names(start=nothing, join=nothing),
    "ThreadPoolExecutor": lambda *_number, **_more: nullcontext(Names(map=map, submit=done)),
    "Wish": Wish,
    "Note": Note,
    "write_all": lambda writes: [write() for write in writes],
    **dict.fromkeys(("connect", "connect_to"), lambda *_uri: LIBVIRT),
    "cluster_settings": lambda _pools: ("vms", [NODE]),
    "read_members": lambda: MEMBERS,
    "read_settings": lambda: BACKUPS,
    "Restic": Repository,
    "inspect": Names(getsource=nothing),
    **dict.fromkeys(("run", "say"), nothing),
}
WHOLE_PACKAGES = (
    *(f"cluster.{name}" for name in ("operations", "ha")),
    *(f"verbs.{name}." for name in ("snapshot", "move_disk", "imports", "restore", "trash", "backup")),
    *(f"verbs.{name}" for name in ("export", "identities")),
    "programs.agent.settle",
)
SINGLE_FILES = (
    "base.command",
    "engines.pools.names",
    "cluster.volumes.creation",
    "engines.libvirt.release",
    "engines.libvirt.connection",
)


def listed_pools():
    return {pool: {"kind": Here.world.kind, "elsewhere": Here.world.node != NODE} for pool in Here.world.pools}


def convert(source, target, _what):
    target.file.write(0, source.file.read(0, 8))


def install(monkeypatch):
    """Put these engines below the real code."""
    for name, module in list(sys.modules.items()):
        short = name.removeprefix(PACKAGE)
        if short != name and (short.startswith(WHOLE_PACKAGES) or short in SINGLE_FILES):
            for key in SURROUNDINGS.keys() & vars(module).keys():
                monkeypatch.setattr(module, key, SURROUNDINGS[key])
    for kind, can in KINDS.items():
        monkeypatch.setitem(CAPABILITIES, kind, can)
        monkeypatch.setitem(storage.KINDS, kind, MemoryPool)
    replaced = {
        storage: {"_listed": listed_pools},
        etcd: {"in_use": lambda: True},
        basics: {"settings": lambda: SETTINGS},
        opener: {
            "EtcdConnection": lambda _seconds: MemoryConnection(),
            "options_here": lambda _seconds: {"timeout": 1},
        },
        settlers: {"members": lambda: Names(nodes=[NODE]), "options_here": lambda _seconds: {"timeout": 1}},
        cli: {"wait_ready": nothing},
        bell: {"ring": lambda _nodes: transition()},
        outcome: {"await_powers": await_powers},
        agent: {
            "settings": lambda: SETTINGS,
            "records_in_etcd": lambda _home, table, keys: MemoryStore().get(table, keys),
            "connect": lambda _until: LIBVIRT,
            "try_with": lambda name, action: action(look_up(name)),
        },
        copying: {"measure": lambda source: (source.file.size(), 8), "convert": convert},
        job: {"store": save},
        saved: {"saved_memory": saved_memory, "discard": discard},
        memory: {"options_here": lambda _seconds: {"timeout": 1}},
        image: {"pool_of_images": lambda finder: finder.storage["b"]},
        copied: {"fetched": fetched},
        xva: {"read_blocks": lambda disks, _xapi: ((one["export"], 0, packed(FOREIGN)) for one in disks)},
        Vms: {"processors": {}, "wanted_cpus": {}, "find_closed": lambda *_vm: {}},
        claims: {"HELD": []},
        resource: {"WARNINGS": []},
    }
    for module, names in replaced.items():
        for name, value in names.items():
            monkeypatch.setattr(module, name, value)
