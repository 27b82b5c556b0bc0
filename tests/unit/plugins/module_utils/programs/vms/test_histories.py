"""The services and resource agents of all nodes together, in seeded histories of a simulated cluster.

At no moment does a VM run twice, or stop without need. When the faults are over, no VM is off beside free room, and
nothing is written any more. A failure prints the seed and the history. HISTORIES=50 in the environment runs 50 times as
many; HISTORIES=1 is 200.
"""

from __future__ import annotations

import inspect
import os
from contextlib import suppress
from functools import partial
from types import CodeType

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha import drain, orders, rules, settling, stored
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.requests import judged
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.view import View
from ansible_collections.cairn.hci.plugins.module_utils.programs.vms import agent, supervisor
from ansible_collections.cairn.hci.plugins.module_utils.programs.vms.chores import Chores
from ansible_collections.cairn.hci.plugins.module_utils.programs.vms.keeper import Keeper
from ansible_collections.cairn.hci.plugins.module_utils.programs.vms.machine import SHUT_DOWN
from ansible_collections.cairn.hci.plugins.module_utils.programs.vms.mover import Mover
from ansible_collections.cairn.hci.plugins.module_utils.programs.vms.service import Service

from tests.unit.simulated_cluster import GIB, Process, SimulatedCluster, install

SCALE = int(os.environ.get("HISTORIES", "1"))
HARMLESS = ("kill", "silence", "migrate", "migrate", "cancel", "drain", "abandon", "maintenance")
LOSSES = ("power", "reset", "freeze", "cut")
LEAVING = ("standby", "shutdown")
GUESTS = ("crash", "halt", "switch", "switch")
# How many histories, their faults, and what happens to a process in the middle of a call.
KINDS = {
    "harmless": (30, HARMLESS, ("kill", "silence", "cancel")),
    "migrations": (50, ("migrate", "migrate", "migrate", "drain", "cancel", "strike"), (*LOSSES, "kill", "strike")),
    "leaving": (40, (*LEAVING, *LEAVING, "migrate", "switch", "kill", "silence"), (*LEAVING, "kill", "switch")),
    "anything": (50, (*HARMLESS, *LOSSES, *LEAVING, *GUESTS), (*LOSSES, *LEAVING, "kill", "silence", "switch")),
    "tight": (30, (*LOSSES, *LEAVING, *GUESTS, "migrate", "drain"), (*LOSSES, "kill")),
}
FAULTS = 6
# Longer than a failure is remembered, and than the rest after a few failed migrations.
HEALING_SECONDS = 3000


class History(SimulatedCluster):
    def __init__(self, kind, seed):
        names = [f"node{number}" for number in range(1, 5 if seed % 4 == 3 else 4)]
        super().__init__(names, (4 if kind == "tight" else 16) * GIB, f"{kind} {seed}")
        self.kind, self.reboots, self.drain_restarts = kind, True, kind != "harmless" and seed % 3 == 0
        # What each VM should do, if that is certain, and the VMs that have a reason to stop.
        self.wanted, self.excused, self.ended = {}, set(), set()
        self.on_stop, self.ended_owners = self.check_stop, lambda: set(self.ended)
        self.disturb = lambda node: self.fault(KINDS[kind][2], node) if self.random.random() < 0.5 else None

    def play(self):
        choose, is_tight = self.random.choice, self.kind == "tight"
        for number in range(6 if is_tight else 4):
            terms = {"memory": choose((1, 2)) * GIB, "priority": choose((0, 0, 1, 2))} if is_tight else {}
            terms |= {"prefer": (choose(list(self.nodes)),)} if choose((0, 1)) else {}
            label = {"apart": ("twins",), "affinity_strict": is_tight} if number < 2 and choose((0, 1)) else {}
            self.add(f"vm{number}", start_after=("vm0",) if number == 3 else (), **terms, **label)
            self.wanted[f"vm{number}"] = True
        self.run(choose((1, 10, 10)) if self.kind != "harmless" else 10)
        self.risk, self.failing_copies, self.failing_starts = 1.0, 0.2, 0 if self.kind == "harmless" else 0.15
        for _fault in range(FAULTS):
            self.fault(KINDS[self.kind][1], choose(list(self.nodes.values())))
            self.run(choose((0.3, 1, 2, 4, 12)))
        self.risk = 0
        self.run(HEALING_SECONDS)
        self.return_nodes()
        self.run(HEALING_SECONDS)
        self.check_end()

    def return_nodes(self):
        self.order(None, lambda table: drain.end(table, set(self.nodes), forget=True))
        for node in (node for node in self.nodes.values() if node.standby):
            self.standby(node.name, on=False)

    # -- faults; each ends by itself

    def fault(self, kinds, node):
        kind = self.random.choice(kinds)
        self.log(f"FAULT {kind}", node.name)
        getattr(self, f"fault_{kind}")(node)
        self.stir()

    def after(self, choices, work):
        self.later(self.about(self.random.choice(choices)), lambda: (work(), self.stir()))

    def fault_power(self, node):
        node.power_off()
        self.after((5, 30), node.power_on)

    def fault_reset(self, node):
        node.power_off()
        self.after((0.5,), node.power_on)

    def fault_freeze(self, node):
        node.frozen = node.powered
        self.after((1, 5, 20), node.thaw)

    def fault_cut(self, node):
        node.cut_off = True
        self.after((1, 5, 20), partial(setattr, node, "cut_off", False))

    def fault_strike(self, _node):
        """Hit one end of a migration."""
        if ends := [end for node in self.nodes.values() for one in node.copies.values() for end in (node, one.target)]:
            self.fault((*LOSSES, "kill", *LEAVING), self.random.choice(ends))

    def fault_kill(self, node):
        node.kill_service()
        self.after((1, 1, 5, 200), node.start_service)

    def fault_silence(self, node):
        names = self.random.choice(({node.name}, set(self.nodes)))
        self.store.silent |= names
        self.after((2, 10, 100), partial(self.store.silent.difference_update, names))

    def fault_maintenance(self, _node):
        self.pacemaker.maintenance = True
        self.after((2, 10), partial(setattr, self.pacemaker, "maintenance", False))

    def fault_standby(self, node):
        self.standby(node.name)
        self.after((1, 5, 30), partial(self.standby, node.name, on=False))

    def fault_shutdown(self, node):
        self.shut_down(node.name)

    def fault_crash(self, node, why="crashes"):
        names = sorted(name for name, guest in node.guests.items() if not guest.is_copy)
        if name := self.random.choice(names) if names else "":
            node.remove(name, why)
        return name

    def fault_halt(self, node):
        # If the node is lost before it can tell the table, the VM starts again.
        if name := self.fault_crash(node, SHUT_DOWN):
            self.wanted[name] = None
            self.excused.add(name)

    def fault_switch(self, node):
        name, running = self.random.choice(sorted(self.wanted)), self.random.random() < 0.5
        self.excused |= set() if running else {name}
        # Orders may overlap, and a write that has timed out may arrive.
        self.wanted[name] = None
        if self.command(node, partial(orders.want, name, running=running)) and name not in self.excused:
            self.wanted[name] = running

    def fault_migrate(self, node):
        name, owner = self.random.choice(sorted(self.wanted)), f"vms.{next(self.numbers)}"

        def change(table):
            vm, view = table.vms[name], View(table, self.pacemaker.members(), {}, self.now())
            if vm.node not in ("", node.name) and table.runs(vm) and judged(view, {name: node.name})[0]:
                rules.ask(table, name, node.name, owner, self.now())

        self.order(node, change)

    def fault_cancel(self, node):
        self.order(node, lambda table: rules.withdraw(table, list(table.vms), self.now()))

    def fault_abandon(self, _node):
        self.ended |= {vm.owner for vm in self.table.vms.values() if vm.owner}

    def fault_drain(self, node):
        def change(table):
            members = self.pacemaker.members()
            if node.name in (takers := View(table, members, {}, self.now()).takers()) and len(takers) > 1:
                drain.begin(table, members, {node.name}, f"nodes.{next(self.numbers)}", self.now())

        self.order(node, change)

    def command(self, node, work):
        """Run a command on a node, and return whether it has succeeded."""
        done = []
        if node.is_linked:
            with suppress(ResourceError):
                self.run_on(Process(node), lambda: done.append(work()))
        return bool(done)

    def order(self, node, change):
        if node is None:
            self.change(change)
        else:
            self.command(node, partial(stored.order, change))

    # -- promises

    def check_stop(self, name, node):
        """A VM may stop on order, for another's sake in a tight cluster, or if its node must become empty."""
        leaves = {"begins the standby of", "shuts down", *(["FAULT drain"] if self.drain_restarts else [])}
        has_left = self.kind != "harmless" and any(one[2] in leaves and one[3] == node for one in self.events)
        assert name in self.excused or self.kind == "tight" or has_left, f"{name} is stopped without need"

    def check_end(self):
        table, at, view = self.table, self.at, self.view()
        assert view.takers() == sorted(self.nodes), "a node takes no VMs"
        assert at == table.places(), "the table is wrong about the guests"
        assert sum(len(node.guests) for node in self.nodes.values()) == len(at), "a copy is left"
        assert not view.busy, "the cluster stays busy"
        free = {name: node.size.memory for name, node in self.nodes.items()}
        for name, node in at.items():
            free[node] -= table.vms[name].terms.memory
        assert min(free.values()) >= 0, "a node is overfull"
        for name, vm in table.vms.items():
            assert self.wanted[name] in (None, vm.wanted), f"an order for {name} is lost"
            twins = {at.get(other) for other, one in table.vms.items() if vm.terms.apart and one.terms.apart}
            has_room = any(left >= vm.terms.memory for node, left in free.items() if node not in twins)
            assert vm.wanted or name not in at, f"{name} runs against its order"
            assert name in at or not (vm.wanted and has_room), f"{name} is off beside free room"
        if self.kind == "harmless":
            assert len(self.starts) == len(table.vms), "a VM has restarted"
        writes = self.store.writes.total()
        self.run(1000)
        assert self.store.writes.total() == writes, "an idle cluster writes"


def run(monkeypatch, kind, seeds):
    current = [None]
    install(monkeypatch, lambda: current[0])
    for seed in seeds:
        history = current[0] = History(kind, seed)
        try:
            history.play()
        except Exception as error:
            error.add_note(f"{kind}, seed {seed}:\n{history.history()}")
            raise


@pytest.mark.parametrize("kind", KINDS)
def test_histories(monkeypatch, kind):
    run(monkeypatch, kind, range(SCALE * KINDS[kind][0]))


def mutate(monkeypatch, function, old, new):
    """Replace a piece of a function's source."""

    def parts(code):
        yield code
        for one in code.co_consts:
            yield from parts(one) if isinstance(one, CodeType) else ()

    own, whole = inspect.getsource(function), inspect.getsource(inspect.getmodule(function))
    assert own.count(old) == 1
    module = compile(whole.replace(own, own.replace(old, new)), function.__code__.co_filename, "exec")
    code = next(one for one in parts(module) if one.co_qualname == function.__qualname__)
    monkeypatch.setattr(function, "__code__", code)


WRONG = "runs twice|without need|the table is wrong|stays busy"
UNSAFE = "runs twice|shuts down with guests"
# A function, a safeguard in it and what is left of that, the histories that notice it, and how.
MUTATIONS = {
    "a stop with guests": (agent.stop_at_home, "left := roster.occupants()", "left := []", "leaving", UNSAFE),
    "no term after a probe": (
        agent.monitor_at_home,
        "not has_term and",
        "False and",
        "leaving",
        "the table is wrong|no VMs",
    ),
    "a plain write": (stored.amend, ", if_revision=before.revision", "", "migrations", WRONG),
    "a lost source's copy": (rules.lost_source, "copy if table.node(copy).up else ", "", "migrations", "runs twice"),
    "no record of the copy": (Mover.steer, " and table.vms[name].copy == one.record.to", "", "migrations", WRONG),
    "a guest that moves": (
        supervisor.Supervisor.steps,
        " or not (name in",
        " or True or (name in",
        "harmless",
        "runs twice",
    ),
    "no adoption": (supervisor.next_step, "else Step.ADOPT", "else Step.STOP", "harmless", "without need"),
    "no keeper": (Keeper.notice, "own.active and", "False and", "tight", "off beside free room|stays busy"),
    "failures stay": (
        Chores.clear_failures,
        "self.machine.failed_resources()",
        "()",
        "anything",
        f"takes no VMs|{WRONG}",
    ),
    "endless reports": (
        Service.report,
        "if before is None or",
        "if before is None or now > before[2] + 500 or",
        "harmless",
        "an idle cluster writes",
    ),
    "no room is counted": (
        settling.Placer.best,
        "if fits(needed, rooms[node])",
        "",
        "tight",
        "overfull|stays busy|idle",
    ),
}
# With these, the cluster never comes to rest.
SLOW = ("a plain write", "no room is counted")


@pytest.mark.parametrize(
    "name", [pytest.param(one, marks=[pytest.mark.slow] if one in SLOW else []) for one in MUTATIONS]
)
def test_the_histories_find_a_mistake(monkeypatch, name):
    *change, kind, finding = MUTATIONS[name]
    mutate(monkeypatch, *change)
    with pytest.raises(AssertionError, match=f"^.*({finding})"):
        run(monkeypatch, kind, range(10 * KINDS[kind][0]))
