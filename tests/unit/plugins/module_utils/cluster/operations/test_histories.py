"""Operations that overlap, and faults, in seeded histories of a simulated cluster.

The code is the real one: claims, stamps, snapshots with their unit and their timer, rollbacks, exports' snapshots,
power, and Transfer. No VM runs twice, none is left paused or frozen, none is changed by another's task, and all tasks
end. A failure prints the seed and the history. HISTORIES=50 in the environment runs 50 times as many.
"""

from __future__ import annotations

import inspect
import json
import os
import textwrap
from contextlib import closing
from functools import partial

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import converge
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.powered_vms import PoweredVms
from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations import claims, records, stamps, work
from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations.conflicts import Operation
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt import arrival, release
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.power import Guest
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.names import RECORD
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup.snapshots import keep_schedule
from ansible_collections.cairn.hci.plugins.module_utils.verbs.export import held_still
from ansible_collections.cairn.hci.plugins.module_utils.verbs.migrate.transfer import Transfer
from ansible_collections.cairn.hci.plugins.module_utils.verbs.snapshot import still
from ansible_collections.cairn.hci.plugins.module_utils.verbs.snapshot.resource import VmSnapshots
from ansible_collections.cairn.hci.plugins.module_utils.verbs.snapshot.rollback import power_of

from . import surroundings
from .cluster import FIRST_SNAPSHOT, Cluster
from .guests import RUNNING, Connection, here
from .surroundings import Finder, Record

SCALE = int(os.environ.get("HISTORIES", "1"))
PARAMS = {"pool": "vms", "nodes": [], "storage_vms": [], "by": "", "shutdown_timeout": 120, "uri": "qemu:///system"}
POWERS = ("running", "stopped", "paused", "restarted", "powered_off", "reset")
# Seconds in which all tasks must have ended.
DEADLINE = 600
SETTLE_SECONDS = 15


def apply(kind, *items):
    with closing(kind(dict(PARAMS))) as resource:
        converge(resource, list(items), check_mode=False)


# -- what people and timers do


def snapshot(vm):
    apply(VmSnapshots, {"vm": vm.name, "name": f"s{here().pid}", "reason": "", "state": "present"})


def rollback(vm):
    apply(VmSnapshots, {"vm": vm.name, "name": FIRST_SNAPSHOT, "reason": "", "state": "rolled_back"})


def schedule(vm):
    keep_schedule(Finder(), vm.name, {"hourly": 1})


def export(vm):
    finder = Finder()
    with claims.claim({vm.name: Operation.EXPORT}), held_still(finder, finder.get(vm.name)):
        here().step(vm.cluster.draw(0, 4))


def change(vm):
    """A task of the manager that has all VMs, and then finds that a disk must move."""
    with claims.claim(dict.fromkeys(vm.cluster.vms, Operation.CHANGE)):
        here().step(vm.cluster.draw(0, 1))
        with claims.claim({vm.name: Operation.MOVE}):
            vm.use_disks("its disks move")
            migrates = any(guest.job == "out" for guest in vm.guests.values())
            vm.cluster.require(vm.cluster.claims_may_be_lost or not migrates, "another's task meets a migration")
            vm.owner = here()
            here().step(vm.cluster.draw(0, 3))
            vm.owner = None


def switch(vm, wanted):
    apply(PoweredVms, {"name": vm.name, "power": wanted})
    if wanted == "paused" and (guest := vm.guests.get(vm.home)):
        guest.wanted_paused |= guest.state != RUNNING


OTHERS = {one.__name__: one for one in (snapshot, rollback, schedule, export, change)}


def begin(cluster, kind, vm):
    """Start an operation; return its process, or None if it is pointless."""
    nodes = [node for node in cluster.nodes.values() if node.alive]
    if kind == "migrate":
        if vm.transfer or vm.off or vm.pending or vm.home not in nodes:
            return None
        target = cluster.random.choice([node for node in nodes if node is not vm.home])
        return vm.serve(vm.home, Record(vm.name, target.name))
    vm.was_paused |= kind == "paused"
    task = partial(switch, vm, kind) if kind in POWERS else partial(OTHERS[kind], vm)
    return cluster.start(cluster.random.choice(nodes), kind, [vm.name], task)


# -- faults, each of which strikes before some step of a process


def silence(nodes, process):
    cluster, seconds = process.cluster, process.cluster.draw(5, 45)
    cluster.note(f"Ceph is silent to {len(nodes)} nodes for {seconds:.0f} s")
    for node in nodes:
        node.cut_off_until = cluster.kernel.now + seconds


def hang(process):
    process.cluster.note("the guest agent hangs")
    process.cluster.vms[process.vms[0]].hangs_until = process.cluster.kernel.now + process.cluster.draw(5, 70)


def stop(process):
    process.held_up = True
    process.cluster.hold(process, "stopped", process.cluster.draw(22, 70))


def some_node(process):
    return process.cluster.random.choice([process.host, *process.cluster.nodes.values()])


FAULTS = {
    "killed": lambda process: (process.cluster.note("is killed"), process.kill()),
    "node lost": lambda process: process.cluster.lose(some_node(process)),
    "own node lost": lambda process: process.cluster.lose(process.host),
    # One that stays frozen is fenced, and so lost.
    "node frozen": lambda process: process.cluster.hold(some_node(process), "frozen", process.cluster.draw(1, 8)),
    "answer lost": lambda process: setattr(process, "losing", True),
    "agent hangs": hang,
    "store silent": lambda process: silence(process.cluster.nodes.values(), process),
    "cut off": lambda process: silence([process.host], process),
    "stopped": stop,
}
# After these, a process may work without its claim.
CLAIM_LOST = {"store silent", "cut off", "stopped", "answer lost"}


def play(cluster, kinds, faults, victim=None):
    """Run operations, most of them on one VM, then let the cluster come to rest, and look at it."""
    random, kernel = cluster.random, cluster.kernel
    cluster.claims_may_be_lost = cluster.claims_are_lost or not CLAIM_LOST.isdisjoint(faults)
    victims, said = [random.randrange(len(kinds)) if victim is None else victim for _fault in faults], {}
    for number, kind in enumerate(kinds):
        vm = cluster.vms["web1" if random.random() < 0.9 else "db1"]
        if process := begin(cluster, kind, vm):
            cluster.tasks.append(process)
            if kind in POWERS:
                said[vm.name] = process
            if number in victims:
                process.fault = FAULTS[faults[victims.index(number)]]
                if random.random() < 0.5:
                    process.steps = random.randint(1, 70 if kind == "rollback" else 35)
                else:
                    process.changes = random.randint(1, 4)
        kernel.sleep(random.choice((cluster.draw(0.3, 1), cluster.draw(0.3, 4))))
    come_to_rest(cluster)
    for vm in cluster.vms.values():
        examine(cluster, vm)
        # A fault may end an operation halfway, and a power-off may cross any.
        if not faults and (last := said.get(vm.name)) is None:
            cluster.require(vm.home, f"another's task has left {vm.name} off")
        elif not faults and last.succeeded:
            off = last.kind in {"stopped", "powered_off"}
            cluster.require(off != bool(vm.home), f"another's task has undone '{last.kind}' of {vm.name}")


def come_to_rest(cluster):
    kernel, vms = cluster.kernel, cluster.vms.values()

    def busy():
        return any(task.alive for task in cluster.tasks) or any(vm.transfer or vm.pending for vm in vms)

    deadline, due = kernel.now + DEADLINE, kernel.now + SETTLE_SECONDS
    while busy() or any(vm.driver and vm.driver.alive for vm in vms):
        cluster.require(kernel.now < deadline, "deadlock")
        kernel.sleep(2)
        if kernel.now > due:
            due = settle(cluster) + SETTLE_SECONDS
    kernel.sleep(max(3, *(vm.hangs_until + 3 - kernel.now for vm in vms)))
    if any(guest.note for vm in vms for guest in vm.guests.values()):
        # The units have had their time.
        for process in cluster.processes.values():
            process.kill()
        kernel.sleep(release.LIMIT + 10)
        for node in (node for node in cluster.nodes.values() if node.alive):
            cluster.start(node, "timer", list(cluster.vms), lambda: still.release_forgotten(Connection("qemu:")))
        kernel.sleep(10)
    for _round in range(8):
        if left := [note for note in notes(cluster) if not note.needs_person]:
            kernel.sleep(settle(cluster) + SETTLE_SECONDS - kernel.now)
    waiting = {note.vm for note in notes(cluster) if note.needs_person}
    cluster.require(all(note.vm in waiting for note in left), "interrupted work is not settled")
    if cluster.tables[claims.TABLE]:
        kernel.sleep(50)
        node = next(node for node in cluster.nodes.values() if node.alive)
        last = cluster.start(node, "last", [], claim_all)
        kernel.join(last.threads[0], claims.LEASE_SECONDS)
        cluster.require(last.succeeded, "deadlock: a claim has outlived its holder")


def notes(cluster):
    return [note for vm, record in cluster.tables[records.TABLE].items() for note in work.notes_in(vm, record)]


def settle(cluster):
    """Let the timer of a node look for interrupted work, and return the time."""
    if cluster.tables[records.TABLE]:
        node = cluster.random.choice([node for node in cluster.nodes.values() if node.alive])
        cluster.start(node, "settle", list(cluster.vms), surroundings.timer)
    return cluster.kernel.now


def claim_all():
    with claims.claim(dict.fromkeys(here().cluster.vms, Operation.STOP)):
        pass


def examine(cluster, vm):
    if guest := vm.guests.get(vm.home):
        cluster.require(guest.state == RUNNING or guest.wanted_paused, f"{vm.name} is left paused")
        cluster.require(not guest.frozen or guest.wanted_paused, f"{vm.name} is left frozen")
    disks = [image for image in cluster.images.values() if image.vm is vm]
    for key, text in (pair for disk in disks for pair in disk.notes.items() if pair[0].startswith(RECORD)):
        moments = {disk.snapshots.get(key.removeprefix(RECORD)) for disk in disks} - {None}
        torn = json.loads(text)["taken"] and len(moments) > 1
        cluster.require(not torn or cluster.claims_may_be_lost, f"another's task has torn {key} of {vm.name}")


KINDS = (*POWERS, *("snapshot", "migrate") * 3, "rollback", "rollback", "schedule", "export", "change")


def crowd(cluster):
    """Anything at once, without a fault."""
    play(cluster, cluster.random.choices(KINDS, k=cluster.random.randint(2, 4)), [])


def anything(cluster):
    """Anything at once, with any fault."""
    random = cluster.random
    cluster.last_answer_is_lost = random.random() < 0.3
    play(cluster, random.choices(KINDS, k=random.randint(2, 3)), random.sample(list(FAULTS), random.choice((1, 1, 2))))


def snapshot_meets_copy(cluster):
    """Snapshots and a migration whose last answer is mostly lost, while claims get lost."""
    random = cluster.random
    cluster.last_answer_is_lost, cluster.copy_seconds = random.random() < 0.7, (2, 2, 5, 80)
    kinds = random.sample(["snapshot", "migrate", random.choice(("snapshot", "running", "stopped"))], 3)
    play(cluster, kinds, random.sample(("killed", "stopped", "cut off", "agent hangs", "node lost"), 2))


def no_claims(cluster):
    """The same if no claim is of any use."""
    cluster.claims_are_lost = True
    snapshot_meets_copy(cluster)


def snapshot_is_lost(cluster):
    """A snapshot ends halfway, and others meet what it has left."""
    random = cluster.random
    cluster.last_answer_is_lost = random.random() < 0.5
    later = random.choices(("paused", "running", "rollback", "snapshot", "migrate"), k=2)
    play(cluster, ["snapshot", *later], [random.choice(("killed", "agent hangs", *["own node lost"] * 4))], victim=0)


def rollback_is_held_up(cluster):
    """A rollback stands still for so long that others take its VM."""
    play(
        cluster,
        ["rollback", cluster.random.choice(("rollback", "running", "change", "snapshot"))],
        ["stopped"],
        victim=0,
    )


def wider_claims(cluster):
    """Tasks that have a claim ask for another."""
    play(cluster, cluster.random.choices(("export", "change"), k=3), [])


def power_meets_rollback(cluster):
    """What switches a VM off and on again meets people who switch it."""
    random = cluster.random
    play(cluster, [random.choice(("rollback", "restarted")), *random.choices(POWERS, k=random.choice((1, 1, 2)))], [])


def power_off_meets_snapshot(cluster):
    """A power-off doesn't wait for a snapshot. The service may begin to shut the guest down before it."""
    cluster.writes_are_slow = True
    play(cluster, ["snapshot", "powered_off"], [])


def power_off_in_a_list(cluster):
    """A power-off doesn't wait, even if the rest of its request does."""
    db1, web1 = cluster.vms.values()
    cluster.copy_seconds = (20,)
    cluster.tasks.append(begin(cluster, "migrate", web1))
    cluster.kernel.sleep(1)
    request = ({"name": "web1", "power": "paused"}, {"name": "db1", "power": "powered_off"})
    cluster.tasks.append(cluster.start(db1.home, "paused", ["db1", "web1"], partial(apply, PoweredVms, *request)))
    cluster.kernel.sleep(10)
    cluster.require(not db1.guests, "the power-off waits")
    come_to_rest(cluster)
    cluster.require(web1.guests[web1.home].state != RUNNING, "the rest of the request is forgotten")


def service_is_killed(cluster):
    """The copy goes on, and so does its claim."""
    cluster.copy_seconds = (10, 30)
    play(cluster, ["migrate", cluster.random.choice(("paused", "change", "snapshot"))], ["killed"], victim=0)


HISTORIES = {
    crowd: 600,
    anything: 700,
    snapshot_meets_copy: 250,
    no_claims: 250,
    snapshot_is_lost: 250,
    rollback_is_held_up: 100,
    service_is_killed: 60,
    wider_claims: 50,
    power_meets_rollback: 500,
    power_off_meets_snapshot: 200,
    power_off_in_a_list: 10,
}


def run(history):
    for seed in range(SCALE * HISTORIES[history]):
        cluster = Cluster(f"{history.__name__} {seed}")
        cluster.kernel.run(partial(history, cluster))


@pytest.fixture(autouse=True)
def _simulated(monkeypatch):
    surroundings.install(monkeypatch)
    monkeypatch.setattr(claims, "HELD", [])


@pytest.mark.parametrize("history", HISTORIES)
def test_histories(history):
    run(history)


# Each has a function, a piece of its source, and what replaces that.
RESUMES_COPIES = (release.let_go, "if paused and (", "if False and (")
IGNORES_THE_NOTE = (release.let_go, ") != unit:", ") == 0:")
MIGRATES_WHAT_IS_STILL = (Transfer._await_turn, "not read_note(domain) or", "True or")
SNAPS_WHAT_MIGRATES = (arrival.is_migrating, "return NAMESPACE", "return False\n    NAMESPACE")
KEEPS_LOOKING = (release.guard, " is not None:", ":")
NEEDS_NO_NOTE = (still.Stillness._guard, "self._release()\n        raise", "pass")
IS_NOT_SETTLED = (still.release_now, "if vm.domain is not None", "if False")
# The histories, what they must find, and the mistakes. Several layers keep a copy from running, so it takes several.
MUTATIONS = [
    (no_claims, "runs twice", RESUMES_COPIES, IGNORES_THE_NOTE, KEEPS_LOOKING, SNAPS_WHAT_MIGRATES, NEEDS_NO_NOTE),
    (snapshot_is_lost, "runs twice", IS_NOT_SETTLED, RESUMES_COPIES, MIGRATES_WHAT_IS_STILL),
    (crowd, "another's task", (claims.obstacle, "return holder(own) or", "return None and")),
    (crowd, "another's task", (claims.is_covered, "return any(", "return operation == 'migration' or any(")),
    (anything, "deadlock", (claims.Claim._others, "> limit", "> 9999")),
    (service_is_killed, "another's task", (claims.Claim._others, " and not goes_on", "")),
    (service_is_killed, "another's task", (claims.Claim.attempt, " and not follows", "")),
    (wider_claims, "deadlock", (claims.is_deadlock, "in reached\n", "in ()\n")),
    (rollback_is_held_up, "overtaken", (claims.Claim._tidy, "if lost:", "if False:")),
    (snapshot_is_lost, "left paused", IS_NOT_SETTLED, (release.release_overdue, "in commands", "== THAW")),
    (snapshot_is_lost, "left frozen", IS_NOT_SETTLED, (release.release_overdue, "in commands", "== RESUME")),
    (snapshot_is_lost, "left paused", IS_NOT_SETTLED, (power_of, "Guest(vm.domain).is_kept_still()", "False")),
    (snapshot_is_lost, "ends the pause", IS_NOT_SETTLED, (Guest.hold, "write_note(self.domain, RESUME, None)", "pass")),
    (power_meets_rollback, "undone", (stamps.switched_off, "!= one", "== 0")),
    (power_meets_rollback, "undone", (PoweredVms.plan, " and name not in self.turning", "")),
    (power_off_meets_snapshot, "torn", (still.Stillness._release, "held = False", "pass")),
]


@pytest.mark.parametrize("mutation", MUTATIONS, ids=lambda one: f"{one[-1][0].__name__}: {one[1]}")
def test_the_histories_find_a_mistake(monkeypatch, mutation):
    history, finding, *mistakes = mutation
    sources = {}
    for function, piece, replacement in mistakes:
        source, made = sources.get(function) or textwrap.dedent(inspect.getsource(function)), {}
        assert source.count(piece) == 1, "the mutation no longer fits the source"
        sources[function] = source.replace(piece, replacement)
        exec(sources[function], function.__globals__, made)
        monkeypatch.setattr(function, "__code__", made[function.__name__].__code__)
    with pytest.raises(AssertionError, match=f"^.*{finding}"):
        run(history)
