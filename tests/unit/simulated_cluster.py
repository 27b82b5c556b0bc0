"""A cluster with its table in memory: the real services and resource agents, on simulated nodes and in virtual time.

The store, libvirt and Pacemaker are models. That of Pacemaker does what cluster/pacemaker/test_verdicts.py finds with
the real scheduler. A call may take time, during which everything else goes on, and its process may die meanwhile.
"""

from __future__ import annotations

import copy
import heapq
import itertools
import random
import time
from collections import Counter, defaultdict
from contextlib import nullcontext, suppress
from functools import lru_cache, partial
from types import SimpleNamespace
from xml.etree.ElementTree import Element, SubElement

from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.cluster.capacity.model import NodeSize
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha import (
    bell,
    members,
    migration,
    orders,
    outcome,
    ownership,
    rules,
    stored,
    table,
    underway,
)
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.table import Record, Terms
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.view import View
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker import cli
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker.attributes import in_standby, set_attribute
from ansible_collections.cairn.hci.plugins.module_utils.cluster.state import pacemaker as state
from ansible_collections.cairn.hci.plugins.module_utils.engines.store.interface import Outdated, StoreSilent
from ansible_collections.cairn.hci.plugins.module_utils.programs.agent import roster
from ansible_collections.cairn.hci.plugins.module_utils.programs.agent.roster import Guest
from ansible_collections.cairn.hci.plugins.module_utils.programs.vms import agent, service, verdicts
from ansible_collections.cairn.hci.plugins.module_utils.programs.vms.machine import SHUT_DOWN
from ansible_collections.cairn.hci.plugins.module_utils.verbs.migrate import journal

from .store import MemoryStore

GIB = 2**30
NODES = ("node1", "node2", "node3")
# Whoever has seen no change looks ever more seldom, so that an hour of waiting costs a few rounds.
BACK_OFF = 4
LONGEST_PAUSE = 900.0
MOST_EVENTS = 20_000
# As in the resource vms-NODE.
MIGRATION_THRESHOLD = 3
# Records never change, and all nodes read the same ones.
RECORD_OF = lru_cache(4096)(table._record_of)


class Killed(BaseException):
    """The process has ended during a call."""


class Process:
    """Something that runs on a node, until it is killed or the node loses its power."""

    def __init__(self, node):
        self.node, self.boot, self.killed = node, node.boots, False

    @property
    def lives(self):
        return not self.killed and self.node.powered and self.boot == self.node.boots


class Loop:
    """Calls `step` again and again. That returns the seconds until its next look."""

    def __init__(self, cluster, process, step):
        self.cluster, self.process, self.step = cluster, process, step
        self.due, self.working, self.pause, self.seen = None, False, 0.0, -1
        self.wake(0.1)

    def wake(self, seconds=0.01):
        due = self.cluster.clock + seconds
        if self.due is None or due < self.due:
            self.due = due
            if not self.working:
                self.cluster.later(seconds, partial(self.look, due), self.process)

    def look(self, due):
        if due != self.due or self.working:
            return
        cluster, self.due, self.working = self.cluster, None, True
        is_calm, self.seen = self.seen == cluster.changes, cluster.changes
        try:
            pause = self.step()
        finally:
            self.working = False
        self.pause = min(self.pause * BACK_OFF, LONGEST_PAUSE) if is_calm else pause
        woken, self.due = self.due, None
        self.wake(self.pause if woken is None else max(woken - cluster.clock, 0.01))


class Store(MemoryStore):
    """It may be silent, and a write that has timed out may still arrive."""

    def __init__(self, cluster):
        super().__init__()
        self.cluster, self.tables, self.silent = cluster, defaultdict(dict), set()

    def answer(self, risk=0.0):
        self.cluster.call(risk)
        if self.cluster.here.name in self.silent:
            raise StoreSilent("The store does not answer.")

    def get(self, table, keys):
        self.answer()
        return {key: self.tables[table][key] for key in keys if key in self.tables[table]}

    def entries(self, table, prefix=""):
        self.answer(0.01)
        return {key: text for key, text in self.tables[table].items() if key.startswith(prefix)}

    def revision(self, table):
        self.answer(0.01)
        return self.writes[table]

    def put(self, table, records, remove=(), *, if_revision=None):
        cluster, write = self.cluster, partial(self.write_now, table, records, remove, if_revision)
        self.answer(0.1 if table == stored.TABLE else 0)
        if table == stored.TABLE and cluster.happens(0.05):
            cluster.log("has a write that times out")
            cluster.later(cluster.random.choice((0, 1, 5, 20)), write)
            raise StoreSilent("The store does not answer.")
        if not write():
            raise Outdated(table)
        cluster.call(0.05 if table == stored.TABLE else 0)

    def write_now(self, table, records, remove, if_revision):
        if if_revision not in (None, self.writes[table]):
            return False
        self.writes[table] += 1
        self.tables[table].update(records)
        for key in remove:
            self.tables[table].pop(key, None)
        if table == stored.TABLE:
            self.cluster.log("writes", records)
        self.cluster.stir()
        return True


class Copy:
    """What libvirt does in a migration. It goes on without the service."""

    def __init__(self, source, name, target):
        self.source, self.name, self.target, self.cluster = source, name, target, source.cluster
        self.to, self.stage, self.why, self.watcher = target.name, journal.COPYING, "", None
        self.is_over = self.is_committed = False
        self.guest, self.pid = source.guests[name].pid, None
        if not self.reaches() or (name in target.guests and not target.guests[name].is_copy):
            self.end(f"{target.name} refuses the connection")
            return
        self.pid = target.create(name, is_copy=True)
        self.cluster.later(self.cluster.about(2), self.complete)

    def reaches(self):
        return self.source.is_linked and self.target.is_linked

    def has_copy(self):
        return self.name in self.target.guests and self.target.guests[self.name].pid == self.pid

    def is_sound(self):
        guest = self.source.guests.get(self.name)
        return self.reaches() and self.has_copy() and guest is not None and guest.pid == self.guest

    def complete(self):
        cluster = self.cluster
        if self.is_over:
            return
        if self.name in cluster.endless and self.is_sound():
            cluster.later(1, self.complete)
        elif not self.is_sound() or self.name in cluster.immovable or cluster.happens(cluster.failing_copies):
            # An incomplete copy ends by itself.
            self.discard()
            self.end("the copy has failed")
        else:
            cluster.later(cluster.about(0.3), self.commit)

    def commit(self):
        if self.is_over:
            return
        if self.is_sound():
            self.is_committed = True
            self.source.remove(self.name, "has migrated")
        self.end("" if self.is_committed else "the copy has failed")

    def discard(self):
        if self.has_copy() and self.target.guests[self.name].is_copy:
            self.target.remove(self.name, "is discarded")

    def end(self, why):
        self.is_over, self.why = True, why
        if self.watcher:
            self.watcher()


class Signal:
    """An Event for which nobody blocks."""

    def __init__(self, then):
        self.then, self.value = then, False

    def is_set(self):
        return self.value

    def set(self):
        if not self.value:
            self.value = True
            self.then()


class Transfer:
    """The phases of verbs/migrate/transfer.py."""

    CLEANUP_SECONDS = 0.3

    def __init__(self, machine, name, to, begun=None):
        self.machine, self.host, self.cluster, self.copy = machine, machine.host, machine.cluster, begun
        stage = begun.stage if begun else journal.COPYING
        self.record = SimpleNamespace(name=name, to=to, stage=stage, remove=lambda: self.host.copies.pop(name, None))
        self.why, self.waits, self.is_ready, self.pace = "", "", False, SimpleNamespace(progress={})
        self.done, self.turn, self.has_switched = Signal(machine.wake), Signal(self.soon), False
        if begun:
            begun.watcher, self.turn.value = self.soon, True
        self.soon()

    def soon(self):
        self.cluster.later(self.cluster.about(0.2), self.go_on, self.machine)

    def cancel(self, why):
        if not self.why:
            self.why = why
            self.soon()

    def state(self):
        return "waiting" if (self.waits or not self.turn.is_set()) and not self.done.is_set() else self.record.stage

    def go_on(self):
        if self.done.is_set() or self.has_switched:
            return
        if self.copy is None:
            self.begin()
        elif self.copy.is_committed:
            self.has_switched, self.why = True, ""
            self.record.stage = self.copy.stage = journal.SWITCHED
            self.cluster.call(0.2)
            self.admit(attempts=4)
        elif self.copy.is_over or self.why:
            self.why = self.why or self.copy.why
            self.copy.end(self.why)
            self.record.remove()
            if self.copy.reaches():
                self.copy.discard()
            self.done.set()

    def begin(self):
        name = self.record.name
        self.waits = "" if self.why else self.cluster.claimed.get(name, "")
        if self.waits:
            self.cluster.stir()
            self.cluster.later(1, self.go_on, self.machine)
        elif self.why or name not in self.host.guests or self.host.guests[name].is_copy:
            self.why = self.why or "it is not running"
            self.done.set()
        elif self.turn.is_set():
            self.copy = self.host.copies[name] = Copy(self.host, name, self.cluster.nodes[self.record.to])
            self.copy.watcher = self.soon
            self.soon()
        else:
            self.is_ready = True
            self.machine.wake()

    def admit(self, attempts):
        name, target = self.record.name, self.copy.target
        if self.copy.reaches():
            if name in target.guests:
                target.admit(name)
                self.cluster.call(0.3)
            else:
                self.why = f"it was lost on {target.name} at the moment of the switch, and restarts"
        elif attempts:
            self.cluster.later(5, partial(self.admit, attempts - 1), self.machine)
            return
        self.cluster.later(self.cluster.about(self.CLEANUP_SECONDS), self.done.set, self.machine)


class Machine(Process):
    """In place of programs/vms/machine.py, for one process of the service."""

    starts_at_once = 4

    def __init__(self, host):
        super().__init__(host)
        self.host, self.cluster, self.node = host, host.cluster, host.name
        self.service = service.Service(self)
        self.loop = Loop(self.cluster, self, self.round)

    @property
    def lives(self):
        return not self.killed and self.host.powered and self.boot == self.host.boots

    def round(self):
        """One pass of service.main, and of the keeper's thread."""
        own, store = self.service, self.cluster.store
        try:
            is_busy, own.complaint = own.round(store), ""
        except ResourceError as error:
            own.complain(error)
            with suppress(ResourceError):
                own.alone()
            return service.CALM_PAUSE
        if own.keeper.is_due:
            with suppress(ResourceError):
                own.keeper.round(store)
        return 2 * service.BUSY_PAUSE if is_busy else service.CALM_PAUSE

    def now(self):
        return self.cluster.now()

    def clock(self):
        return self.cluster.clock

    def say(self, text):
        self.cluster.log("says", text)

    def wake(self):
        self.loop.wake()

    def beside(self, work):
        done = []

        def run():
            work()
            done.append(True)
            self.wake()

        if work != self.service.chores.clear_failures:
            self.cluster.later(self.cluster.about(0.5), run, self)
        elif self.host.failures:
            self.cluster.later(0.1, work, self)
        return lambda: bool(done)

    def permit(self):
        return self.host.files.get(roster.PERMIT, "")

    def entries(self):
        return dict(self.host.entries)

    def save(self, name, entry):
        self.cluster.call(0.03)
        self.host.entries.pop(name, None)
        self.host.entries |= {name: entry} if entry else {}

    def ended_owners(self):
        return self.cluster.ended_owners()

    def members(self):
        return self.cluster.pacemaker.members()

    def set_standby(self, *, standby):
        self.cluster.pacemaker.members()
        self.cluster.standby(self.node, on=standby)

    def failed_resources(self):
        return set(self.host.failures)

    def clear_failures(self, node):
        self.cluster.pacemaker.clean_up(self.cluster.nodes[node], self.host)

    def retire_former_agent(self):
        self.host.has_former_agent = False

    def guests(self):
        return dict(self.host.guests)

    def is_foreign(self, _name, guest):
        return guest.is_defined

    def ignore(self, pids):
        self.host.files[roster.IGNORED] = " ".join(map(str, pids))

    def is_occupied(self):
        return bool(roster.occupants())

    def power_fails(self):
        return False

    def start_seconds(self):
        return 300.0

    def drain_restarts(self):
        return self.cluster.drain_restarts

    def start(self, name, _entry):
        cluster = self.cluster
        if {name, (name, self.node)} & cluster.broken or cluster.happens(cluster.failing_starts):
            return "QEMU: it cannot start"
        if name not in self.host.guests or self.host.guests[name].is_copy:
            if why := cluster.on_start(name, self.node):
                return why
            cluster.starts.append((name, self.node))
            self.host.create(name)
        return ""

    def admit(self, name):
        if name in self.host.guests:
            self.host.admit(name)

    def end(self, name, guest):
        if (now := self.host.guests.get(name)) and now.pid == guest.pid:
            if not now.is_copy:
                self.cluster.stops.append((name, self.node))
                self.cluster.on_stop(name, self.node)
            self.host.remove(name, "is stopped")

    def stop(self, name, guest, _entry):
        self.end(name, guest)

    def needs_tending(self, _guest, _entry):
        return False

    def inquest(self, name, _entry):
        return False, SHUT_DOWN if self.host.last_words.get(name) == SHUT_DOWN else "its process has ended"

    def transfer(self, name, to):
        return Transfer(self, name, to)

    def unfinished_transfers(self):
        return [Transfer(self, name, one.to, one) for name, one in self.host.copies.items()]

    def waiting_copies(self):
        since = self.host.created
        return {name for name, one in self.host.guests.items() if self.clock() > since[one.pid] + journal.WAITED}

    def discard_copy(self, name):
        if name in self.host.guests and self.host.guests[name].is_copy:
            self.host.remove(name, "is discarded")

    def end_elsewhere(self, name, node):
        other = self.cluster.nodes[node]
        if self.host.is_linked and other.is_linked and name in other.guests:
            other.remove(name, "is ended by its source")


class Node:
    """A server, and what Pacemaker knows about it and its resource."""

    def __init__(self, cluster, name, memory):
        self.cluster, self.name, self.size = cluster, name, NodeSize(name, memory, 64, 0, name)
        self.powered, self.boots, self.frozen, self.cut_off = False, 0, False, False
        self.guests, self.entries, self.files, self.copies, self.last_words, self.created = {}, {}, {}, {}, {}, {}
        self.machine, self.dead_since, self.has_former_agent = None, 0.0, True
        # What a frozen node has yet to do.
        self.postponed = []
        self.online = self.unclean = self.standby = self.shutdown = False
        # The boot that has joined, where its resource runs, and whether that can't be stopped, or must be.
        self.joined, self.at, self.blocked, self.failed = 0, None, False, False
        # The resources that have failed here, and those that must be probed.
        self.failures, self.unprobed = Counter(), False

    @property
    def is_linked(self):
        return self.powered and not (self.frozen or self.cut_off)

    def power_on(self):
        if not self.powered:
            self.cluster.log("switches on", self.name)
            self.powered, self.boots = True, self.boots + 1
            self.start_service()

    def power_off(self):
        self.cluster.log("switches off", self.name)
        for name in list(self.guests):
            self.remove(name, "loses its power")
        self.powered = self.frozen = False
        self.entries, self.files, self.copies, self.postponed, self.machine = {}, {}, {}, [], None
        self.cluster.stir()

    def start_service(self):
        if self.powered and self.machine is None:
            self.machine = Machine(self)
            self.cluster.stir()

    def kill_service(self):
        if self.machine:
            self.cluster.log("kills the service of", self.name)
            self.machine.killed, self.machine, self.dead_since = True, None, self.cluster.clock
            self.cluster.stir()

    def thaw(self):
        self.frozen = False
        while self.postponed:
            self.cluster.later(0, *self.postponed.pop(0))
        self.cluster.stir()

    def create(self, name, *, is_copy=False):
        pid = next(self.cluster.numbers)
        self.created[pid] = self.cluster.clock
        self.guests[name] = Guest(pid, "paused", "migration", is_marked=True, is_defined=False)
        self.cluster.log("creates a process for", (name, self.name))
        if not is_copy:
            self.admit(name)
        return pid

    def admit(self, name):
        self.guests[name] = self.guests[name]._replace(state="running", is_marked=False)
        self.cluster.log("runs", (name, self.name))
        self.cluster.stir()
        places = [
            one.name for one in self.cluster.nodes.values() if name in one.guests and not one.guests[name].is_copy
        ]
        assert len(places) == 1, f"{name} runs twice, on {' and '.join(places)}"

    def remove(self, name, why):
        del self.guests[name]
        self.last_words[name] = why
        self.cluster.log(why, (name, self.name))
        self.cluster.stir()


class Pacemaker:
    """Its verdicts about nodes. It runs the real agent."""

    def __init__(self, cluster):
        self.cluster, self.nodes = cluster, list(cluster.nodes.values())
        self.quorum, self.maintenance, self.is_probing, self.migrations = True, False, False, 2
        self.patches, self.electing = 0, False
        self.loop, self.fencing = Loop(cluster, None, self.plan), Loop(cluster, None, self.count)
        self.cib = Element("cib", {"have-quorum": "1", "dc-uuid": "1"})
        entries = SubElement(SubElement(self.cib, "configuration"), "nodes")
        for number, node in enumerate(self.nodes, 1):
            SubElement(entries, "node", id=str(number), uname=node.name)

    def members(self):
        """What the node that asks is told."""
        here = self.cluster.here
        if here.joined != here.boots:
            raise ResourceError("Pacemaker does not answer.")
        nodes = {
            one.name: {
                "online": one.online,
                "standby": one.standby,
                "unclean": one.unclean,
                "shutdown": one.shutdown,
                "maintenance": self.maintenance,
                "failed": one.at is one and (one.blocked or one.failed),
            }
            for one in self.nodes
        }
        sizes, quorum = {one.name: one.size for one in self.nodes}, self.quorum and not (here.unclean or self.electing)
        found = members.Members(
            nodes, sizes, quorum, self.maintenance, frozenset(nodes), self.migrations, self.cib, self.electing
        )
        self.cluster.call(0.01)
        return found

    def shown(self):
        """What crm_mon shows of the nodes."""
        found = Element("pacemaker-result")
        entries = SubElement(found, "nodes")
        for node in self.nodes:
            states = {key: str(getattr(node, key)).lower() for key in ("online", "standby", "unclean", "shutdown")}
            SubElement(entries, "node", states, name=node.name)
        return found

    def patch(self, _before, after):
        self.cib, self.patches = after, self.patches + 1
        self.follow()

    def set_attribute(self, *arguments):
        self.cib = copy.deepcopy(self.cib)
        set_attribute(self.cib, *arguments)
        self.follow()

    def follow(self):
        for node in self.nodes:
            node.standby = in_standby(self.cib, node.name)
        self.cluster.stir()

    def count(self):
        """Find out who is a member. With a quorum, a node that was lost is fenced before it may join again."""
        cluster = self.cluster
        for node in self.nodes:
            node.shutdown &= node.joined == node.boots
            if node.online and not (node.is_linked and node.joined == node.boots):
                cluster.log("misses", node.name)
                node.online, node.unclean = False, True
                cluster.later(cluster.about(4), partial(self.fence, node))
                cluster.stir()
            elif not node.online and node.is_linked and not (node.unclean and self.quorum):
                cluster.log("is joined by", node.name)
                node.online, node.unclean, node.unprobed = True, False, True
                if node.joined != node.boots:
                    node.joined, node.failures, node.blocked = node.boots, Counter(), False
                cluster.stir()
        self.quorum = 2 * sum(one.online for one in self.nodes) > len(self.nodes)
        return 1.0

    def fence(self, node):
        if node.unclean and not self.quorum:
            self.cluster.later(5, partial(self.fence, node))
        elif node.unclean:
            self.cluster.log("fences", node.name)
            self.leave(node, reboots=node.powered)

    def leave(self, node, *, reboots):
        node.power_off()
        node.online = node.unclean = node.shutdown = node.blocked = False
        for one in (one for one in self.nodes if one.at is node):
            one.at, one.failed = None, False
        if reboots and self.cluster.reboots:
            self.cluster.later(self.cluster.random.choice((0.1, 2, 30)), node.power_on)

    def act(self, action, home, there):
        """Return the agent's exit code; None if its node is lost."""
        cluster, found = self.cluster, []
        actions, self.is_probing = agent.AT_HOME if home is there else agent.ELSEWHERE, action == "probe"
        if there.is_linked and there.joined == there.boots:
            cluster.run_on(Process(there), lambda: found.append(actions.get(action, actions["monitor"])(home.name)))
        if found and (action != "monitor" or found[0]):
            cluster.log(f"has the result {found[0]} of a {action} of", (home.name, there.name))
            cluster.stir()
        return found[0] if found and there.online else None

    def clean_up(self, home, there):
        if not there.online:
            raise ResourceError("Pacemaker does not answer.")
        self.cluster.log("clears the failures of", home.name)
        del there.failures[home.name]
        if home is there:
            home.blocked, home.unprobed = False, not home.shutdown
        if home.at is there:
            home.at, home.failed = None, False
        self.cluster.stir()

    def plan(self):
        for home in self.nodes:
            if home.unprobed and home.online and (code := self.act("probe", home, home)) is not None:
                home.unprobed = False
                if code == agent.SUCCESS or home.at is home:
                    home.at = home if code == agent.SUCCESS else None
        for home in () if self.maintenance else self.nodes:
            if not (home.unclean or home.blocked or (home.online and home.unprobed)):
                self.steer(home)
        for node in self.nodes:
            if node.shutdown and node.online and not any(one.at is node for one in self.nodes):
                assert all(one.is_copy for one in node.guests.values()), f"{node.name} shuts down with guests"
                self.leave(node, reboots=True)
        return 1.0

    def steer(self, home):
        def takes(node):
            is_banned = node.failures[home.name] >= MIGRATION_THRESHOLD
            return node.online and not (node.standby or node.shutdown or is_banned)

        at = home.at
        wanted = next((node for node in (home, at, *self.nodes) if node and takes(node)), None)
        if at is None:
            if wanted and self.quorum:
                # An action whose node is lost may have had its effect.
                home.at = wanted
                code = self.act("start", home, wanted)
                home.failed = home.at is wanted and code != agent.SUCCESS
                wanted.failures += Counter({home.name: home.failed})
        elif not at.online:
            return
        elif home.failed or (at is not wanted and (self.quorum or at.shutdown)):
            if (code := self.act("stop", home, at)) == agent.SUCCESS:
                home.at, home.failed = None, False
            elif code is not None:
                home.blocked, at.failures[home.name] = True, MIGRATION_THRESHOLD
        elif at is home and self.act("monitor", home, home):
            home.failed = True
            home.failures[home.name] += 1


class Inline:
    """A ThreadPoolExecutor without a thread."""

    def submit(self, work):
        return SimpleNamespace(result=lru_cache(work))


class SimulatedCluster:
    """It goes on whenever `run` is called, or the code under test waits for the table."""

    def __init__(self, names=NODES, memory=4 * GIB, seed=0, *, active=True):
        self.random, self.numbers = random.Random(seed), itertools.count(1)
        self.clock, self.queue, self.changes, self.events = 1000.0, [], 0, []
        self.now = lambda: self.clock
        # How likely calls are disturbed, and by what; see `call`.
        self.risk, self.disturb, self.is_nested = 0.0, lambda _node: None, False
        self.failing_starts = self.failing_copies = 0.0
        # VMs that can't start, also as (VM, node); whose copies fail or don't end; and that others work on.
        self.broken, self.immovable, self.endless, self.claimed = set(), set(), set(), {}
        self.drain_restarts, self.reboots, self.ended_owners = False, False, set
        # The VMs that services have started and stopped, each with its node.
        self.starts, self.stops = [], []
        self.on_start = self.on_stop = lambda _vm, _node: None
        # What happens when the code under test waits: one for each wait.
        self.meanwhile = []
        self.before_waits = lambda: None
        self.store, self.nodes = Store(self), {name: Node(self, name, memory) for name in names}
        self.pacemaker = Pacemaker(self)
        self.process, self.here = None, self.nodes[names[0]]
        for node in self.nodes.values():
            node.power_on()
        self.change(lambda now: setattr(now, "active", active))

    # -- time

    def later(self, seconds, work, process=None):
        heapq.heappush(self.queue, (self.clock + seconds, next(self.numbers), work, process))

    def run(self, seconds=60):
        end, queue = self.clock + seconds, self.queue
        while queue and queue[0][0] <= end:
            due, number, work, process = heapq.heappop(queue)
            assert number < MOST_EVENTS, "the cluster stays busy"
            self.clock = max(self.clock, due)
            if process is None:
                work()
            elif process.lives:
                self.run_on(process, work)
        self.clock = max(self.clock, end)

    def run_on(self, process, work):
        node = getattr(process, "host", process.node)
        if node.frozen:
            node.postponed.append((work, process))
            return
        before, self.process, self.here = (self.process, self.here), process, node
        try:
            work()
        except Killed:
            self.log("has died in a call")
        finally:
            self.process, self.here = before

    def sleep(self, seconds):
        if self.process is None:
            assert self.clock < 20_000, "it waits for ever"
            self.before_waits()
            (self.meanwhile.pop(0) if self.meanwhile else int)()
            self.run(max(seconds, 0.5))
        else:
            self.clock += seconds

    def stir(self):
        """Something has changed, which all notice at their next regular look."""
        self.changes += 1
        for node in self.nodes.values():
            if node.machine:
                node.machine.loop.wake(service.CALM_PAUSE)
        self.pacemaker.loop.wake(0.5)
        self.pacemaker.fencing.wake(1.5)

    def about(self, seconds):
        return seconds * (0.2 + 1.6 * self.random.random())

    def happens(self, chance):
        return self.risk > 0 and self.random.random() < chance * self.risk

    def call(self, chance):
        """With some chance, the present process is held up, and something happens to it."""
        if not chance or self.is_nested or self.process is None or not self.happens(chance):
            return
        process, node, self.is_nested = self.process, self.here, True
        self.log("is held up")
        self.process = None
        try:
            self.disturb(node)
            self.run(self.about(2))
            while node.frozen and process.lives:
                self.run(1)
        finally:
            self.process, self.is_nested = process, False
        if not process.lives:
            raise Killed

    def log(self, what, about=""):
        self.events.append((self.clock, self.here.name if self.process else "-", what, about))

    def history(self):
        return "\n".join(f"{when:8.2f} {who} {what} {about}" for when, who, what, about in self.events)

    # -- for tests

    @property
    def table(self):
        return table.parse(self.store.tables[stored.TABLE], self.store.writes[stored.TABLE])

    @property
    def at(self):
        """Where guests run."""
        nodes = self.nodes.values()
        return {name: node.name for node in nodes for name, guest in node.guests.items() if not guest.is_copy}

    def view(self):
        return View(self.table, self.pacemaker.members(), stored.reports(self.store), self.now())

    def change(self, change):
        before = self.table
        change(after := before.copy())
        self.store.write_now(stored.TABLE, *table.difference(before, after), None)

    def add(self, name, node="", *, wanted=True, memory=GIB, **fields):
        """Add a VM, with fields of its Terms or its Record. One with a `node` already runs there."""
        terms = Terms(memory, 1)._replace(**{key: fields.pop(key) for key in Terms._fields if key in fields})
        self.change(lambda now: now.vms.update({name: Record(terms, wanted, node, now.revision + 1, **fields)}))
        if node:
            self.nodes[node].create(name)

    def standby(self, name, *, on=True):
        self.log("begins the standby of" if on else "ends the standby of", name)
        set_attribute(self.pacemaker.cib, name, "standby", "on" if on else None)
        self.nodes[name].standby = on
        self.stir()

    def shut_down(self, name):
        self.log("shuts down", name)
        self.nodes[name].shutdown = self.nodes[name].online
        self.stir()

    def lose(self, name):
        """Cut the power of a node, and let the cluster react."""
        self.nodes[name].power_off()
        self.run()

    def back(self, name):
        self.nodes[name].power_on()
        self.run()

    def ask(self, owner="vms.somebody", **targets):
        """Ask for migrations, and wait for nothing."""
        for name, to in targets.items():
            self.change(partial(rules.ask, name=name, to=to, owner=owner, now=self.now()))

    @property
    def requests(self):
        return {name: vm.to for name, vm in self.table.vms.items() if vm.to}

    @property
    def copies(self):
        """The targets of the copies that are under way."""
        return {name: one.to for node in self.nodes.values() for name, one in node.copies.items() if not one.is_over}

    def on(self, node):
        return {name for name, at in self.at.items() if at == node}

    def stopped(self):
        return self.table.vms.keys() - self.at.keys()


def install(monkeypatch, current):
    """Let the collection's code use the cluster that `current` returns."""

    def ring(names):
        for name in sorted(names):
            if (node := current().nodes.get(name)) and node.machine:
                node.machine.wake()

    def of_pacemaker(name, *arguments):
        return getattr(current().pacemaker, name)(*arguments)

    def write(path, text):
        current().here.files[path] = text
        current().stir()

    clock = SimpleNamespace(
        time=lambda: current().now(), monotonic=lambda: current().clock, sleep=lambda seconds: current().sleep(seconds)
    )
    files = SimpleNamespace(content=lambda path: current().here.files.get(path, "").encode())
    replaced = {
        stored: {"open_store": lambda _seconds: nullcontext(current().store), "random": SimpleNamespace(uniform=min)},
        bell: {"ring": ring},
        table: {"_record_of": RECORD_OF},
        members: {"members_of": lambda _cib, _shown: current().pacemaker.members()},
        cli: {
            "monitor": partial(of_pacemaker, "shown"),
            "configuration": lambda: copy.deepcopy(current().pacemaker.cib),
            "sections": lambda *_names: None,
            "query": lambda *_options: copy.deepcopy(current().pacemaker.cib),
            "patch": partial(of_pacemaker, "patch"),
            "set_attribute": partial(of_pacemaker, "set_attribute"),
            "is_idle": lambda _shown: current().pacemaker.loop.seen == current().changes,
            "wait_ready": lambda _seconds: None,
        },
        roster: {
            "processes": files,
            "write": write,
            "entries": lambda: current().here.entries,
            "guests": lambda: current().here.guests,
            "revoke_permit": lambda: current().here.files.pop(roster.PERMIT, None),
            "pulse_age": lambda: 0 if current().here.machine else current().clock - current().here.dead_since,
        },
        agent: {
            "is_probe": lambda: current().pacemaker.is_probing,
            "say": lambda text, **_where: current().log("has an agent that says", text),
            "SERVICE_SECONDS": 0,
        },
    }
    for module, names in replaced.items():
        for name, value in names.items():
            monkeypatch.setattr(module, name, value)
    for module in (stored, agent, verdicts, orders, outcome, underway, migration):
        monkeypatch.setattr(module, "time", clock)
    for module in (members, verdicts):
        monkeypatch.setattr(module, "ThreadPoolExecutor", lambda _workers: nullcontext(Inline()))


def started(monkeypatch, folder, *arguments, **options):
    """Return a cluster for the tests of modules and verbs, whose nodes are up. Its records have the real time."""
    cluster = SimulatedCluster(*arguments, **options)
    cluster.now, cluster.ended_owners = time.time, ownership.ended
    monkeypatch.setattr(ownership, "FOLDER", folder / "owners")
    install(monkeypatch, lambda: cluster)
    monkeypatch.setattr(cli, "SETTINGS", str(folder))
    monkeypatch.setattr(state, "members_of", members.members_of)
    cluster.run()
    return cluster
