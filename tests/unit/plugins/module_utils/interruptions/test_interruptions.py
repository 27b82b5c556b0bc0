"""Each operation ends before each of its writes in turn, and then anything else comes.

No guest runs on mixed or outdated disks, no acknowledged write is lost, and nothing is left behind. A failure prints
every write. `make test` tries a seeded share of the points; the marker `slow` has all.
"""

from __future__ import annotations

import copy
import inspect
import json
import textwrap
from contextlib import closing
from dataclasses import replace
from functools import cache
from random import Random

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError, converge
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha import powered_vms, stored, view
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.table import NodeRecord, Record, Table
from ansible_collections.cairn.hci.plugins.module_utils.cluster.health.work import work_problems
from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations import claims, identities, work
from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations.claiming import on_behalf_of
from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations.conflicts import Operation
from ansible_collections.cairn.hci.plugins.module_utils.cluster.vms import registry
from ansible_collections.cairn.hci.plugins.module_utils.cluster.volumes import resuming
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt import arrival
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.names import (
    DEFINITION,
    HELD,
    MEMORY,
    ORIGIN,
    RECORD,
    TRASHED,
    UNFINISHED,
    made_image,
)
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.places import place_of
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.pool import PoolSilent, VolumeBusy
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.storage import Storage
from ansible_collections.cairn.hci.plugins.module_utils.programs.agent import settle, settlers
from ansible_collections.cairn.hci.plugins.module_utils.verbs import templates, volumes
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup.job import VmBackup
from ansible_collections.cairn.hci.plugins.module_utils.verbs.imports.arrival import ArrivingImages
from ansible_collections.cairn.hci.plugins.module_utils.verbs.move_disk import definition
from ansible_collections.cairn.hci.plugins.module_utils.verbs.snapshot.find import VmFinder
from ansible_collections.cairn.hci.plugins.module_utils.verbs.snapshot.records import list_snapshots
from ansible_collections.cairn.hci.plugins.module_utils.verbs.verb import Context
from ansible_collections.cairn.hci.plugins.plugin_utils.runs import library

from tests.unit.vm_table import keys_of

from . import engines
from .engines import KINDS, SIZE, Here, MemoryStore, timer, transition
from .world import NODE, Disk, World, volumes_in

DISKS = ("disk0", "disk1")
SHARE = 0.04
ASKER = Context("somebody", [NODE], [])


@cache
def checked(module, arguments):
    return library.call(module, json.loads(arguments), check_mode=False)


def task(module, **arguments):
    call = checked(module, json.dumps(arguments))
    params = copy.deepcopy(call.params)
    with closing(call.entry.target(params)) as resource:
        converge(resource, params[resource.plural], check_mode=False)


def power(wanted, **more):
    task("vm_power", vms=[{"name": "web1", "power": wanted}], nodes=[NODE], **more)


def disks_in(pool):
    return [{"name": name, "pool": pool} for name in DISKS]


def snapshot(name="new", state="present"):
    task("vm_snapshot", snapshots=[{"vm": "web1", "name": name, "state": state}])


def snapshot_removal():
    snapshot("old", "absent")


def rollback():
    Here.world.asked.append(Here.world.good)
    snapshot("good", "rolled_back")


def snapshot_with_memory():
    task("vm_snapshot", snapshots=[{"vm": "web1", "name": "awake", "memory": True}])


def removal_with_memory():
    snapshot("good", "absent")


def rollback_with_memory():
    rollback()


def clone():
    task("vm_clone", clones=[{"name": "web5", "vm": "web1", "disks": disks_in("a")}])


def rename():
    task("vm_rename", vms=[{"name": "web1", "to": "www1"}], nodes=[NODE])


def move():
    disks = [one | {"image": f"web1.{one['name']}"} for one in disks_in("b")]
    task("vm_disk", vms=[{"name": "web1", "disks": disks}], nodes=[NODE], ceph_secret_uuid="0")


def backup():
    with Storage({"timeout": 1}) as storage, VmFinder(storage, "vms") as finder:
        VmBackup(finder, engines.Repository(), engines.BACKUPS, engines.nothing).run("web1")


def restore():
    """As restore.yml does it."""
    Here.world.asked.append(Here.world.backups[0]["held"]["disk0"])
    power("stopped")
    task("restored_vm", vms=[{"name": "web1", "point": "00000000", "over": True}])
    power("running")


def restore_as_new():
    task("restored_vm", vms=[{"name": "web6", "vm": "web1", "point": "00000000", "disks": disks_in("a")}])


def import_():
    source = {"pool": "a", "format": "xva", "path": "/old.xva", "offset": 0, "length": SIZE, "data": 8, "copied": True}
    with closing(ArrivingImages({"timeout": 1, "machine": "web7", "xapi": None})) as images:
        converge(images, [source | {"name": f"web7.{name}", "export": name} for name in DISKS], check_mode=False)


def removal():
    """As the role vm does it, with vm_delete_disks."""
    images = [{"pool": pool, "name": f"web1.{name}", "state": "absent"} for pool in "ab" for name in DISKS]
    with on_behalf_of(engines.Wish()):
        task("vm", vms=[{"name": "web1", "state": "absent"}], members=[NODE])
        task("vm_identity", vms=[{"name": "web1", "state": "absent"}])
        task("rbd_image", images=images)


def trash(vm="kept", state="trashed"):
    task("rbd_trash", images=[{"pool": "a", "name": f"{vm}.{name}", "state": state} for name in DISKS], nodes=[NODE])


def return_from_the_trash():
    trash("gone", "restored")


def imaging():
    templates.make_image(ASKER, "web1", "gold")


def flattening():
    templates.flatten(ASKER, ["web1"])


def emptying():
    if problems := volumes.empty_trash(ASKER, "gone").problems:
        raise ResourceError(problems[0].text)


def labelling():
    task("vm_labels", vms=[{"name": "web1", "tags": ["prod"], "groups": ["shop"]}])


# The operations, each with the job that its note names; None if each of its writes leaves everything whole.
OPERATIONS = {
    snapshot: work.Job.SNAPSHOT,
    snapshot_removal: work.Job.SNAPSHOT,
    rollback: work.Job.ROLLBACK,
    snapshot_with_memory: work.Job.SNAPSHOT,
    removal_with_memory: work.Job.SNAPSHOT,
    rollback_with_memory: work.Job.ROLLBACK,
    clone: work.Job.CLONE,
    rename: work.Job.RENAME,
    move: work.Job.MOVE,
    backup: work.Job.BACKUP,
    restore: work.Job.RESTORE,
    restore_as_new: work.Job.RESTORE,
    import_: work.Job.IMPORT,
    removal: work.Job.REMOVE,
    trash: work.Job.TRASH,
    return_from_the_trash: work.Job.TRASH,
    imaging: work.Job.IMAGE,
    flattening: None,
    emptying: None,
    labelling: None,
}


def start():
    power("running")


def shutdown():
    power("stopped")


def failover():
    Here.world.guests.clear()
    engines.autostart()
    transition()


def node_shutdown():
    """Pacemaker stops the VM by itself, which waits for nothing."""
    for name in list(Here.world.guests):
        engines.agent.ask_to_stop(name)
    transition()


def start_without_a_claim():
    """As while the store is silent."""
    for domain in map(engines.look_up, Here.world.guests):
        if domain.guest.paused:
            arrival.resume_guest(domain)
    Here.world.let_guests_write()
    failover()


def interrupted_timer():
    """It gets one write further each time."""
    assert any(map(timer, range(1, 60)))


def timer_of_a_witness():
    """The claim has run out, and a node without the pools is the first to see that."""
    Here.world.tables[claims.TABLE], Here.world.node = {}, "witness"
    timer()
    Here.world.node = NODE


TIMERS = (timer, interrupted_timer, timer_of_a_witness)
FOLLOWERS = (start, shutdown, failover, node_shutdown, start_without_a_claim, *TIMERS, *OPERATIONS)
# In their worlds, the snapshot `good` has memory. Elsewhere, they would only repeat the others.
REMEMBERING = (removal_with_memory, rollback_with_memory)
FOLLOWERS = tuple(one for one in FOLLOWERS if one not in REMEMBERING)


def run(operation, writes=float("inf")):
    """Return the process, and why it has failed."""
    with Here.world.process(operation.__name__, writes) as process:
        try:
            operation()
        except ResourceError as error:
            Here.world.history.append(f"is refused: {error}")
            return process, str(error)
    return process, ""


def definition_of(kind):
    sources = (f"<source file='{place_of(KINDS[kind], f'a/web1.{name}')}'/>" for name in DISKS)
    disks = "".join(
        f"<disk type='file' device='disk'><driver cache='none'/>{source}<target dev='vd{letter}' bus='virtio'/>"
        f"<alias name='ua-disk-{name}'/></disk>"
        for name, source, letter in zip(DISKS, sources, "ab", strict=True)
    )
    size = "<memory unit='KiB'>1024</memory><vcpu>1</vcpu><os><type>hvm</type></os>"
    return f"<domain type='qemu'><name>web1</name><uuid>1</uuid>{size}<devices>{disks}</devices></domain>"


def new_world(kind, is_running, operation, *, is_bound=False):
    """web1 has a backup and two snapshots, which only a disk that is off takes along, and only between linked pools."""
    world = Here.world = World(kind)
    for name in (f"{vm}.{disk}" for vm in ("web1", "kept") for disk in DISKS):
        world.pools["a"][name] = Disk(str(world.number()), SIZE, world.acknowledged)
    for disk in DISKS:
        world.pools["a"][f"gone.{disk}{TRASHED}1"] = Disk(str(world.number()), SIZE, world.acknowledged)
    for disk in DISKS if operation is flattening else ():
        world.kind, world.pools["a"][f"web1.{disk}"].parent = "linked", "b/base.old.01234567@base"
    table = Table(nodes={NODE: NodeRecord(up=True)}, active=True)
    if is_bound:
        world.bound, world.autostart = {"web1": definition_of(kind)}, {"web1"}
        engines.autostart()
    else:
        registry.write_definitions(MemoryStore(), {"web1": definition_of(kind)}, [])
        table.vms["web1"] = Record(wanted=True)
    world.tables[stored.TABLE] = keys_of(table)
    transition()
    with world.process("beforehand"):
        backup()
        world.good, world.identity = None, identities.of(MemoryStore(), "web1")["identity"]
        if operation is not move or (kind == "linked" and not is_running):
            snapshot("old")
            task("vm_snapshot", snapshots=[{"vm": "web1", "name": "good", "memory": operation in REMEMBERING}])
            world.good = world.disk("a/web1.disk0").snapshots["good"][1]
        world.let_guests_write()
        power("running" if is_running else "stopped")
    world.history.clear()
    return world


def examine(world):
    """Let the timer and a person do their parts, and look at what is left."""
    timer()
    for note in work.notes(MemoryStore()):
        if note.needs_person:
            world.require(world.bound or not world.guests, "a VM runs although its note says that it can't")
            _process, error = run({work.Job.ROLLBACK: rollback, work.Job.RESTORE: restore}[note.job])
            world.require(not error, "repeating it is not enough")
            timer()
    world.require(not work.notes(MemoryStore()), "a note is left behind")
    for guest in world.guests.values():
        world.require(not (guest.paused or guest.metadata or guest.copy), "a guest is left behind")
    world.require(not world.files, "a file with memory is left behind")
    examine_volumes(world)
    world.let_guests_write()
    world.require_kept()
    # Its next start is the proof.
    for name, text in (registry.read(MemoryStore())[0] | world.bound).items():
        world.guests.clear()
        world.require(all(map(world.disk, volumes_in(text))), f"{name} lacks a disk")
        world.boot(name, text)
        world.require(identities.of(MemoryStore(), name).get("identity") == world.identity, f"{name} is another VM")


def examine_volumes(world):
    own, memories = {}, {}
    for pool, there in world.pools.items():
        for name, disk in there.items():
            world.require(not name.endswith((HELD, UNFINISHED)), f"{pool}/{name} is left behind")
            if made_image(name):
                world.require(disk.generation and list(disk.snapshots) == ["base"], "an image is not complete")
            elif name.endswith(MEMORY):
                memories[name.partition(".")[0]] = set(disk.snapshots)
            elif TRASHED not in name:
                own.setdefault(name.partition(".")[0], []).append((name.partition(".")[2], disk))
    with Storage({"timeout": 1}) as storage:
        snapshots = list_snapshots(storage)
    for vm, disks in own.items():
        world.require(sorted(name for name, _disk in disks) == list(DISKS), f"{vm} has too many disks, or too few")
        world.require(len({disk.generation for _name, disk in disks}) == 1, f"{vm} has mixed disks")
        recorded = {one["name"] for one in snapshots.get(vm, [])}
        world.require(not any(name.startswith("image-") for name in recorded), "an image's snapshot is left behind")
        for name in {name for _name, disk in disks for name in disk.snapshots}:
            held = {disk.snapshots.get(name, (0, None))[1] for _name, disk in disks}
            world.require(name in recorded and len(held) == 1, f"half of the snapshot {name} of {vm} is left behind")
        awake = {one["name"] for one in snapshots.get(vm, []) if "memory" in one}
        # The disks that a restore or a move has put into the trash still have their records.
        is_replaced = any(name.startswith((f"{vm}.disk0{TRASHED}", f"{vm}.disk0{HELD}")) for name in world.pools["a"])
        world.require(is_replaced or memories.get(vm) == (awake or None), f"the memory of {vm} is lost or left behind")
        keys = {key for _name, disk in disks for key in disk.notes if key.startswith((RECORD, DEFINITION))}
        world.require(len(keys) == 2 * len(recorded), f"a record of a snapshot of {vm} is left behind")
        world.require(all(one["complete"] for one in snapshots.get(vm, [])), f"{vm} has an incomplete snapshot")


def interrupt(operation, kind, is_running, share=1.0, *, is_bound=False):
    """Return the number of points, and of the histories that were tried."""
    before = new_world(kind, is_running, operation, is_bound=is_bound)
    random = Random(f"{operation.__name__} {kind} {is_running}")
    followers = [one for one in FOLLOWERS if not (is_bound and one is removal)]
    Here.world = before.copy()
    whole, error = run(operation)
    Here.world.require(not error and whole.writes, "it fails without an interruption")
    examine(Here.world)
    tried, jobs = 0, set()
    for point in range(len(whole.writes)):
        interrupted = Here.world = before.copy()
        run(operation, point)
        jobs |= {note.job for note in claims.interrupted(MemoryStore())}
        for follower in (one for one in followers if random.random() < share):
            world = Here.world = interrupted.copy()
            _process, error = run(follower)
            world.require(
                not error or follower is not {rollback_with_memory: rollback}.get(operation, operation),
                "repeating it is not enough",
            )
            examine(world)
            tried += 1
    assert OPERATIONS[operation] in (jobs or {None}), "it has no note"
    return len(whole.writes), tried


@pytest.fixture(autouse=True)
def _simulated(monkeypatch):
    engines.install(monkeypatch)


STATES = [(kind, is_running) for kind in KINDS for is_running in (True, False)]


@pytest.mark.parametrize("operation", OPERATIONS)
def test_some_points(operation):
    assert sum(interrupt(operation, *state, SHARE if OPERATIONS[operation] else 0.2)[1] for state in STATES[::3])


@pytest.mark.slow
@pytest.mark.parametrize("state", STATES, ids=str)
@pytest.mark.parametrize("operation", OPERATIONS)
def test_all_points(operation, state, record_property):
    points, histories = interrupt(operation, *state)
    record_property("points", points)
    assert histories == points * len(FOLLOWERS)


@pytest.mark.parametrize("share", [SHARE, pytest.param(1.0, marks=pytest.mark.slow)])
@pytest.mark.parametrize("operation", [move, rollback, rollback_with_memory, rename, restore])
def test_a_vm_of_one_node(operation, share):
    """Its failover is the reboot of its node."""
    for is_running in (True, False):
        assert interrupt(operation, "copies", is_running, share, is_bound=True)[1]


@pytest.mark.parametrize(
    "operation",
    [move, rollback, rename, snapshot, clone, backup, restore, imaging, snapshot_with_memory, rollback_with_memory],
)
def test_a_failover_while_it_goes_on(operation):
    """The VM's node is lost before each write, and the operation runs on another one."""
    before = new_world("copies", True, operation)
    Here.world = before.copy()
    for point in range(len(run(operation)[0].writes)):
        world = Here.world = before.copy()
        world.instead = failover
        run(operation, point)
        examine(world)


@pytest.mark.parametrize("operation", OPERATIONS)
def test_a_node_without_the_pools_leaves_their_volumes_to_others(operation):
    before = new_world("copies", True, operation)
    Here.world = before.copy()
    for point in range(len(run(operation)[0].writes)):
        world = Here.world = before.copy()
        run(operation, point)
        timer_of_a_witness()
        world.require(not any(note.problem for note in work.notes(MemoryStore())), "it holds up those that wait")
        examine(world)


def half(operation, last_write):
    """Return a world in which an operation has ended after a write."""
    before = new_world("copies", True, operation)
    Here.world = before.copy()
    point = next(number for number, text in enumerate(run(operation)[0].writes) if text.startswith(last_write))
    Here.world = before
    run(operation, point + 1)
    return before


def problems():
    return [(one.level, one.text) for one in work_problems(note.shown() for note in claims.interrupted(MemoryStore()))]


@pytest.mark.parametrize("other", [start, rename, clone, backup, snapshot, move, removal])
def test_a_half_rollback_is_named_and_refuses_others(other):
    half(rollback, "roll back")
    timer()
    ((level, text),) = problems()
    assert (level, text.endswith("it can't start; repeat the rollback.")) == ("error", True)
    process, error = run(other)
    assert (error, set(process.writes) - {"store cairn.stamps"}) == (text, set())


def test_a_guest_goes_on_by_itself_on_the_disk_that_it_has_switched_to():
    world = half(move, "switch the disk")
    assert [level for level, _text in problems()] == ["warning"]
    timer()
    (guest,) = world.guests.values()
    assert (guest.paused, volumes_in(guest.text)[0], problems()) == (False, "b/web1.disk0", [])
    assert volumes_in(registry.read(MemoryStore())[0]["web1"]) == volumes_in(guest.text)


@pytest.mark.parametrize("operation", [rollback, rename])
def test_a_vm_gets_its_power_back_when_pacemaker_answers_again(monkeypatch, operation):
    def silent():
        raise ResourceError("Pacemaker does not answer.")

    world = half(operation, f"store {stored.TABLE}")
    with monkeypatch.context() as patch:
        for module in (powered_vms, view):
            patch.setattr(module, "read_members", silent)
        timer()
    timer()
    assert (list(world.guests), problems()) == (["web1"], [])


def test_who_waits_outlasts_an_attempt_that_fails(monkeypatch):
    """Ceph counts a lost node as a user of an image for longer than its claim lasts."""
    errors, remove = [VolumeBusy("It is in use.")], engines.MemoryPool.remove

    def busy_once(pool, name):
        if errors:
            raise errors.pop()
        remove(pool, name)

    half(import_, "create")
    monkeypatch.setattr(engines.MemoryPool, "remove", busy_once)
    assert (run(import_)[1], errors) == ("", [])


@pytest.mark.parametrize("lost", DISKS)
def test_a_restore_replaces_a_lost_local_disk(monkeypatch, lost):
    world = new_world("copies", False, restore)
    for kinds in (KINDS, engines.CAPABILITIES):
        monkeypatch.setitem(kinds, "copies", replace(engines.COPIES, shared=False))
    world.pools["b"][f"copy.{lost}"] = world.pools["a"].pop(f"web1.{lost}")
    assert (run(restore)[1], list(world.guests)) == ("", ["web1"])


def test_what_can_not_be_settled_says_why_and_can_be_forgotten(monkeypatch):
    def silent(*_given):
        raise PoolSilent("a does not answer.")

    world = half(import_, "create")
    monkeypatch.setattr(engines.MemoryPool, "remove", silent)
    timer()
    text = "The import of web7 was interrupted, and can't be finished or undone yet: a does not answer."
    assert (problems(), run(import_)[1]) == ([("error", text)], text)
    with world.process("a person"):
        settle.forget(MemoryStore(), "web7")
        with pytest.raises(ResourceError, match="web7 has no interrupted work"):
            settle.forget(MemoryStore(), "web7")


@pytest.mark.parametrize("operation", [move, import_, clone])
def test_the_timer_leaves_work_alone_that_goes_on(operation):
    before = new_world("copies", True, operation)
    Here.world = before.copy()
    writes = run(operation)[0].writes
    for point in range(len(writes)):
        Here.world = before.copy()
        Here.world.instead = timer
        process, error = run(operation, point)
        assert (len(process.writes), error) == (len(writes), "")


def test_an_image_has_the_moment_of_its_snapshot_and_never_changes():
    world = new_world("linked", True, imaging)
    with world.process("a person"):
        for check, changed in ((True, True), (False, True), (False, False)):
            assert templates.make_image(replace(ASKER, check=check), "web1", "gold", "good").changed == changed
        assert not templates.make_image(ASKER, "web1", "gold").changed
    assert world.disk("b/base.gold.ffffffff").generation == world.good
    examine(world)


def test_the_snapshot_of_a_clone_goes_when_nothing_needs_it():
    world = new_world("linked", True, flattening)
    with world.process("a person"):
        for name in DISKS:
            disk, origin = world.disk(f"a/web1.{name}"), f"a/kept.{name}@clone-web1"
            disk.parent = disk.notes[ORIGIN] = origin
            world.disk(f"a/kept.{name}").snapshots["clone-web1"] = (1, 1)
        record = {"vm": "kept", "reason": "web1 is its clone", "disks": [f"a/kept.{name}" for name in DISKS]}
        world.disk("a/kept.disk0").notes[f"{RECORD}clone-web1"] = json.dumps(record)
        other = world.pools["b"]["other.disk0"] = Disk("other", SIZE, parent="a/kept.disk0@clone-web1")
        assert templates.flatten(replace(ASKER, check=True), ["web1"]).changed
        assert world.disk("a/web1.disk0").parent
        assert [templates.flatten(ASKER, ["web1"]).changed for _time in range(2)] == [True, False]
        assert (world.disk("a/web1.disk1").parent, len(world.disk("a/kept.disk0").snapshots)) == (None, 1)
        other.parent = None
        assert templates.flatten(ASKER, ["web1"]).changed
        assert (world.disk("a/kept.disk0").snapshots, world.disk("a/kept.disk0").notes) == ({}, {})


@pytest.mark.parametrize("is_bound", [False, True])
@pytest.mark.parametrize("is_running", [False, True])
def test_a_guest_goes_on_from_its_memory_once(is_running, is_bound):
    world = new_world("copies", is_running, rollback_with_memory, is_bound=is_bound)
    assert (run(rollback)[1], list(world.guests), world.resumed) == ("", ["web1"], 1)
    run(failover)
    assert (list(world.guests), world.resumed) == (["web1"], 1)
    examine(world)


def test_other_hardware_gets_only_the_disks_back():
    def without_memory():
        Here.world.asked.append(world.good)
        task("vm_snapshot", snapshots=[{"vm": "web1", "name": "good", "state": "rolled_back", "memory": False}])

    world = new_world("copies", True, rollback_with_memory)
    registry.write_definitions(MemoryStore(), {"web1": definition_of("copies").replace(">1024<", ">2048<")}, [])
    process, error = run(rollback)
    assert ("hardware or networks have changed" in error, process.writes) == (True, [])
    assert (run(without_memory)[1], list(world.guests), world.resumed) == ("", ["web1"], 0)


def test_a_guest_whose_memory_is_damaged_boots_and_the_rollback_says_so():
    world = new_world("copies", True, rollback_with_memory)
    world.disk(f"a/web1.{MEMORY}").snapshots["good"] = (1, 999)
    assert "are rolled back, but it has not got its memory back: Image a/web1.cairn-memory@good" in run(rollback)[1]
    assert (list(world.guests), world.resumed) == (["web1"], 0)
    examine(world)


def test_the_memory_of_a_paused_guest_is_not_saved():
    world = new_world("copies", True, snapshot_with_memory)
    world.guests["web1"].paused = True
    process, error = run(snapshot_with_memory)
    assert ("it is paused" in error, process.writes) == (True, [])


def test_each_job_and_each_operation_is_tried():
    assert set(OPERATIONS.values()) - {None} == set(work.Job) == settlers.SETTLERS.keys()
    # A new operation goes above, or here with the tests that end it at any moment.
    elsewhere = {
        Operation.CHANGE: "each of its writes leaves a whole VM, and the next run plans from there",
        Operation.EXPORT: "it only reads a snapshot",
        **dict.fromkeys((Operation.PURGE, Operation.FLATTEN), "above, without a note"),
        Operation.MIGRATE: "operations/test_histories.py",
        Operation.MIRROR: "mirror/ and relocation/ have histories of both clusters",
        **dict.fromkeys((Operation.START, Operation.STOP, Operation.POWER_OFF, Operation.FAILOVER), "one write"),
    }
    assert set(Operation) - elsewhere.keys() <= set(work.Job)


# The operation, what the test must find, and a function with a piece of its source and what replaces that.
MUTATIONS = [
    (rollback_with_memory, "memory of other disks", resuming._take, "WAITING: None, ", ""),
    (move, "mixed disks", arrival.is_switching, "return bool(", "return False and bool("),
    (move, "mixed disks", engines.agent.ask_to_stop, "if SWITCHING in", "if False and SWITCHING in"),
    (move, "a note is left", engines.agent.permitted, "newer or xml", "xml"),
    (move, "a note is left", definition.settle_guest, " or new in places_in(live)", ""),
    (rename, "disks|left behind", work.obstacle, "return max(", "return None and max("),
    (import_, "is left behind", engines.settlers.creation.settle, "if not is_complete", "if False and not is_complete"),
]


@pytest.mark.slow
@pytest.mark.parametrize("mutation", MUTATIONS, ids=lambda one: one[2].__name__)
def test_it_finds_a_mistake(monkeypatch, mutation):
    operation, finding, function, piece, replacement = mutation
    source, made = textwrap.dedent(inspect.getsource(function)), {}
    assert source.count(piece) == 1, "the mutation no longer fits the source"
    exec(source.replace(piece, replacement), function.__globals__, made)
    monkeypatch.setattr(function, "__code__", made[function.__name__].__code__)
    with pytest.raises(AssertionError, match=f"^.*({finding})"):
        interrupt(operation, "copies", True)
