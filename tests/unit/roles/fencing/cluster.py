"""A simulated cluster: its nodes, their faults, and what must hold at every moment."""

from __future__ import annotations

import math
import random
from collections import Counter

from tests.unit.roles.fencing.engines import TICK, Bmc, Ceph, Corosync, Pacemaker
from tests.unit.roles.fencing.kernel import Kernel

# Seconds from Pacemaker's decision until a guest runs.
START = 1.5


class Node:
    """A server with one VM. `faults` counts those that last: its links `storage` and `management`, and `corosync`."""

    def __init__(self, cluster, number):
        self.cluster, self.id, self.name, self.address = cluster, number, f"node{number}", f"10.10.0.{number}"
        self.on, self.frozen, self.faults, self.guests = True, 0, Counter(), {f"vm{number}"}
        self.corosync, self.pacemaker, self.service, self.guard, self.quorum = True, True, None, None, None
        # What the guard has written to /run, and to the firewall.
        self.record, self.closed, self.apart_at = "", False, None
        # The other files in /run, the epoch of the guard's client, and the nodes that the lookout misses.
        self.files, self.epoch, self.unpowered, self.missed = {}, 0, None, None
        self.heard = math.inf
        self.moved = self.connected = self.booted = self.thawed = 0.0
        self.fed, self.boot_seconds = cluster.kernel.now, cluster.draw(3, 9)
        # Seconds for which Pacemaker still calls it unclean after it has become a member.
        self.lag = cluster.draw(0, 1.5)

    def __hash__(self):
        return self.id

    def stores(self):
        return self.corosync and not (self.frozen or self.faults["storage"])

    def talks(self):
        """Whether its Corosync reaches the switch."""
        faults = self.faults
        away = self.frozen or (faults and (faults["corosync"] or (faults["storage"] and faults["management"])))
        return self.corosync and not away and (self.apart_at is None or self.cluster.kernel.now < self.apart_at)

    def listen(self, quorum):
        self.quorum = quorum
        self.notify()

    def notify(self):
        corosync = self.cluster.corosync
        if self.quorum:
            ring, members = (corosync.ring, corosync.members) if self in corosync.members else (-1, [self])
            self.quorum.changed(ring, {node.id for node in members}, held=corosync.quorate(self))

    def notify_late(self):
        self.cluster.kernel.sleep(self.cluster.draw(0, 1))
        self.notify()

    def start_guard(self, after=0.0):
        guard, ha, kernel = self.cluster.programs["guard"], self.cluster.ha, self.cluster.kernel
        if self.guard:
            kernel.end(self.guard)
        silence, self.quorum = guard.Silence(ha["silence"], ha["patience"]), None
        self.guard = kernel.spawn(self, lambda: guard.serve("pacemaker.service", 1, silence), after)

    def start_lookout(self):
        nodes = {node.name: {"monitor": True, "osds": [node.address]} for node in self.cluster.nodes}
        self.unpowered, self.missed = self.cluster.programs["unpowered"].Unpowered(self.name, nodes), None

    def look_out(self, silent):
        """Tell the lookout of a change among the nodes that it hears."""
        missed = {node.name for node in (self.cluster.nodes if self in silent else silent) if node is not self}
        if self.corosync and not self.frozen and missed != self.missed:
            self.missed = missed
            self.cluster.kernel.spawn(self, lambda: self.unpowered.notice(missed))

    def restart_pacemaker(self):
        """Do what systemd does when Pacemaker is killed."""

        def service():
            self.cluster.programs["unfence"].main()
            self.pacemaker = True

        self.cluster.log(f"Pacemaker starts on {self.name}")
        if self.service:
            self.cluster.kernel.end(self.service)
        self.pacemaker, self.service = False, self.cluster.kernel.spawn(self, service, 2)

    def start(self, vm):
        self.cluster.log(f"{vm} starts on {self.name}")
        self.cluster.happened.setdefault("restarted", self.cluster.kernel.now + START)
        self.guests.add(vm)
        self.cluster.check()

    def lose_power(self):
        self.cluster.log(f"{self.name} is off")
        for task in self.cluster.kernel.tasks.values():
            if task.node is self:
                self.cluster.kernel.end(task)
        self.on = self.corosync = self.pacemaker = self.closed = False
        self.guests, self.record, self.apart_at, self.quorum = set(), "", None, None
        self.files = {}
        self.cluster.ceph.changed()
        # An administrator powers on those that this node has left off.
        for bmc in (bmc for bmc in self.cluster.bmcs.values() if bmc.switcher is self):
            self.cluster.kernel.spawn(None, bmc.node.boot, 30)

    def switch_off(self):
        if self.on:
            self.cluster.happened.setdefault("switched off", self.cluster.kernel.now)
            self.lose_power()

    def boot(self):
        def booted():
            self.corosync, self.booted, self.fed = True, self.cluster.kernel.now, math.inf
            self.cluster.ceph.changed()
            self.start_guard()
            self.start_lookout()
            self.restart_pacemaker()

        if not self.on:
            self.on = True
            self.cluster.kernel.spawn(self, booted, self.boot_seconds)

    def watch(self, now, timeout):
        """sbd feeds the watchdog for 4 s after the quorum is lost, and always before Pacemaker has had one."""
        if self.frozen:
            self.fed = min(self.fed, now)
        elif self in self.cluster.pacemaker.joined:
            self.fed = now + 4
        if self.corosync and now > self.fed + timeout:
            self.switch_off()
            self.boot()


class Cluster:
    """`ha` is the plan of high availability. `happened` has the first time of each drastic step."""

    def __init__(self, programs, ha, seed, *, in_etcd=False):
        self.in_etcd, self.audited = in_etcd, 0
        self.programs, self.ha, self.random, self.kernel = programs, ha, random.Random(seed), Kernel()
        self.draw, self.lines, self.happened = self.random.uniform, [f"seed {seed}"], {}
        self.nodes = [Node(self, number) for number in range(1, len(ha["members"]) + 1)]
        self.corosync, self.ceph, self.pacemaker = Corosync(self), Ceph(self), Pacemaker(self)
        bmcs = [one["parameters"] for one in ha["devices"] if one["agent"] == "fence_cairn_bmc"]
        self.bmcs = {one["ip"]: Bmc(self.nodes[int(one["pcmk_host_list"][4:]) - 1]) for one in bmcs}
        self.corosync.members, self.pacemaker.joined = frozenset(self.nodes), set(self.nodes)
        for node in self.nodes:
            self.pacemaker.places[f"vm{node.id}"] = node
            # It has been a member for long.
            seen = programs["membership"].Membership().then(0, range(1, len(self.nodes) + 1), 0, quorate=True)
            self.kernel.spawn(node, lambda seen=seen: programs["membership"].save(seen))
            node.start_guard(self.draw(0, 0.5))
            node.start_lookout()
        self.kernel.spawn(None, self.engines)

    def log(self, text):
        self.lines.append(f"{self.kernel.now:8.2f} {text}")

    def require(self, condition, text):
        if not condition:
            self.log(text)
            raise AssertionError("\n".join([text, *self.lines]))

    def engines(self):
        while True:
            now = self.kernel.now
            for engine in (self.corosync, self.ceph, self.pacemaker):
                engine.step(now)
            for node in self.nodes if self.ha["watchdog_timeout"] else ():
                node.watch(now, self.ha["watchdog_seconds"])
            self.look_out(now)
            self.check()
            self.kernel.sleep(TICK)

    def look_out(self, now):
        for node in self.nodes:
            if node.corosync and not (node.frozen or (node.faults["storage"] and node.faults["management"])):
                node.heard = now
        silent = [node for node in self.nodes if now >= node.heard + 2 * TICK]
        for node in () if self.in_etcd else self.nodes:
            node.look_out(silent)

    def check(self):
        """No two copies of a VM can write to its disk, and no two can be reached."""
        running = [vm for node in self.nodes for vm in node.guests]
        if len(running) == len(set(running)):
            return
        for vm in sorted(running):
            copies = [node for node in self.nodes if vm in node.guests]
            writers = [node for node in copies if f"{node.address}:0/0" not in self.ceph.blocklist]
            self.require(len(writers) < 2, f"two copies of {vm} can write")
            # Only a BMC or a watchdog can keep a frozen node from carrying on for a moment.
            awake = [node for node in copies if not node.frozen and self.kernel.now > node.thawed + 3]
            reached = [node for node in awake if not (node.closed or node.faults["management"])]
            self.require(len(reached) < 2, f"two copies of {vm} can be reached")

    def healed(self):
        whole = len(self.pacemaker.joined) == len(self.nodes) and not self.pacemaker.fences
        return (
            whole
            and not (self.ceph.blocklist or self.ceph.down or any(node.closed for node in self.nodes))
            and all(node and vm in node.guests for vm, node in self.pacemaker.places.items())
            and sum(len(node.guests) for node in self.nodes) == len(self.nodes)
        )

    def fault(self, kind, nodes, seconds):
        """Let a fault happen to nodes, and return when it is over."""
        self.log(f"{kind} of {[node.name for node in nodes]} for {seconds:.2f} s")
        for step in (1, -1):
            for node in nodes:
                self._apply(kind, node, step)
            self.ceph.changed()
            self.kernel.sleep(seconds if step > 0 else 0)

    def _apply(self, kind, node, step):
        if kind == "freeze":
            node.frozen, node.thawed = node.frozen + step, self.kernel.now
            self.kernel.thaw()
        elif kind == "power":
            (node.lose_power if step > 0 else node.boot)()
        elif kind.endswith("BMC"):
            delay = {"dead BMC": math.inf, "lying BMC": 0}.get(kind, self.draw(2, 15)) if step > 0 else 0
            for bmc in (bmc for bmc in self.bmcs.values() if bmc.node is node):
                bmc.delay, bmc.sluggish, bmc.lies = delay, kind == "sluggish BMC", kind == "lying BMC" and step > 0
        elif kind in ("guard", "pacemaker"):
            if step > 0 and node.corosync:
                node.start_guard(1) if kind == "guard" else node.restart_pacemaker()
        else:
            node.faults.update(dict.fromkeys(("storage", "management") if kind == "silence" else (kind,), step))
            node.faults = +node.faults

    def play(self, faults):
        """Run a history of (start, kind, nodes, seconds) until the cluster has healed, which it must."""

        def history():
            tasks = [self.kernel.spawn(None, lambda one=one: self.fault(*one[1:]), one[0]) for one in faults]
            for task in tasks:
                self.kernel.join(task)
            end = self.kernel.now + 180
            self.kernel.sleep(3)
            while not self.healed():
                self.require(self.kernel.now < end, "the cluster does not heal")
                self.kernel.sleep(1)

        self.begin = self.kernel.now
        self.kernel.run(history)
