"""What the programs rely on in Corosync, Ceph, Pacemaker and a BMC, with delays as in the lab."""

from __future__ import annotations

import json
import math

TICK = 0.25
# Token timeouts until Corosync drops a node, and seconds until the monitors notice the loss of one by themselves.
DETECTION, LEASE = 2.2, 4.0


class Corosync:
    """All nodes are at one switch, so those that reach it form one ring, and each other node is alone."""

    def __init__(self, cluster):
        self.cluster, self.ring, self.members = cluster, 0, frozenset()
        # When each node joins or leaves, unless its links change again.
        self.moving = {}

    def linked(self, node, other):
        other = self.cluster.nodes[other - 1]
        return node.talks() and other.talks() and self.cluster.kernel.now > self.moving.get(other, 0) - 1

    def quorate(self, node):
        return node in self.members and 2 * len(self.members) > len(self.cluster.nodes)

    def step(self, now):
        moved = set()
        for node in self.cluster.nodes:
            if node.talks() == (node in self.members):
                self.moving.pop(node, None)
            elif node not in self.moving:
                lost = DETECTION * self.cluster.ha["token"] / 1000 - TICK
                self.moving[node] = now + (lost if node in self.members else self.cluster.draw(0.3, 2.2))
            elif now >= self.moving[node]:
                moved.add(node)
                node.moved = now
                del self.moving[node]
        if moved:
            self.ring, self.members = self.ring + 1, self.members ^ moved
            self.cluster.log(f"the members are {sorted(node.name for node in self.members)}")
            for node in self.cluster.nodes:
                if node in self.members or node in moved:
                    # A frozen node hears of it when its own Corosync has run again for a moment.
                    self.cluster.kernel.spawn(node, node.notify_late if node.frozen else node.notify)


class Ceph:
    """Each node has a monitor and an OSD."""

    def __init__(self, cluster):
        self.cluster, self.blocklist, self.down = cluster, set(), {}
        self.voters, self.elected, self.dump, self.epoch = set(cluster.nodes), 0.0, None, 0

    def elect(self):
        self.elected = min(self.elected, self.cluster.kernel.now + 1)

    def changed(self):
        """Take note that a node has lost the storage network, or has it back."""
        now, voters = self.cluster.kernel.now, {node for node in self.cluster.nodes if node.stores()}
        for node in voters - self.voters:
            node.connected = now + self.cluster.draw(0.1, 2)
        if voters != self.voters:
            self.elected = now + (LEASE + 1 if self.voters - voters else self.cluster.draw(0, 1))
        self.voters = voters

    def answers(self, node):
        now = self.cluster.kernel.now
        quorum = 2 * len(self.voters) > len(self.cluster.nodes) and now >= self.elected
        return quorum and node in self.voters and now >= node.connected

    def reach(self, node, seconds):
        """Wait until the monitors answer a node; return whether they do in time."""
        end = self.cluster.kernel.now + seconds
        while not self.answers(node):
            if self.cluster.kernel.now >= end:
                return False
            self.cluster.kernel.sleep(2 * TICK)
        return True

    def command(self, text):
        self.cluster.audited += 1
        if '"osd dump"' in text:
            if not self.dump:
                nodes = self.cluster.nodes
                osds = [{"osd": n.id, "up": n not in self.down, "public_addr": f"{n.address}:6800/1"} for n in nodes]
                self.dump = json.dumps({"osds": osds, "blocklist": sorted(self.blocklist)}).encode()
            return self.dump
        command, self.dump, self.epoch = json.loads(text), None, self.epoch + 1
        self.cluster.log(text)
        if command["prefix"] == "osd down":
            for node in (self.cluster.nodes[int(number) - 1] for number in command["ids"]):
                self.down[node] = self.cluster.kernel.now
                self.cluster.happened.setdefault("down", self.cluster.kernel.now)
        elif command["blocklistop"] == "add":
            self.blocklist.add(command["addr"])
            self.cluster.happened.setdefault("blocklisted", self.cluster.kernel.now)
        else:
            self.blocklist.discard(command["addr"])
        self.cluster.check()
        self.cluster.kernel.sleep(TICK)
        return b""

    def step(self, now):
        for node in [node for node, since in self.down.items() if self.answers(node) and now > since + 2]:
            self.dump, self.epoch = None, self.epoch + 1
            del self.down[node]


class Bmc:
    """It obeys after `delay` seconds, or never. If it is `sluggish`, it reports as late; if it `lies`, always on."""

    def __init__(self, node):
        self.node, self.delay, self.sluggish, self.lies = node, 0.0, False, False
        # The node that has asked for `off`, and not yet for `on`.
        self.switcher = None

    def ask(self, asker, action, seconds):
        kernel = asker.cluster.kernel
        if self.delay == math.inf or asker.faults["management"]:
            kernel.sleep(min(seconds, 10))
            return ""
        if action != "status":
            self.switcher = asker if action == "off" else None
            kernel.spawn(None, self.node.boot if action == "on" else self.node.switch_off, self.delay)
        state = "on" if self.node.on or self.lies else "off"
        takes = 0.15 + (self.delay if self.sluggish or action != "status" else 0)
        kernel.sleep(min(takes, seconds))
        return (state if action == "status" else "accepted") if takes <= seconds else ""


class Pacemaker:
    """The partition with quorum. The others freeze, so they do nothing."""

    def __init__(self, cluster):
        self.cluster, self.attributes, self.fences = cluster, {}, {}
        # Where it believes that each VM runs, the nodes that have joined, and those that it would have to fence.
        self.places, self.joined, self.expected = {}, set(), set(cluster.nodes)
        self.devices = {one["id"]: one for one in cluster.ha["devices"]}

    def crm_mon(self, asker, _command):
        members = self.cluster.corosync.members if asker in self.cluster.corosync.members else {asker}
        nodes = "".join(
            f'<node name="{node.name}" id="{node.id}" online="{node in members}" unclean="{self.unclean(node)}" '
            f'expected_up="{node in self.expected}" shutdown="false"/>'.lower()
            for node in self.cluster.nodes
        )
        return f"<result><nodes>{nodes}</nodes></result>"

    def cibadmin(self, _asker, command):
        device = self.devices.get(command[-1].split("'")[1], {"parameters": {}})
        pairs = "".join(f'<nvpair name="{name}" value="{value}"/>' for name, value in device["parameters"].items())
        return f"<primitive><instance_attributes>{pairs}</instance_attributes></primitive>"

    def attrd_updater(self, asker, command):
        values, members = self.attributes.setdefault(command[2], {}), self.cluster.corosync.members
        if "--update" in command:
            values[asker] = command[-1]
        known = [value for node, value in values.items() if node is asker or {node, asker} <= members]
        return "<result>" + "".join(f'<attribute value="{value}"/>' for value in known) + "</result>"

    def unclean(self, node):
        return node in self.expected and node not in self.joined

    def step(self, now):
        cluster, quorate = self.cluster, self.cluster.corosync.quorate
        self.joined = {node for node in self.joined if node.pacemaker and quorate(node)}
        for node in cluster.nodes:
            if node not in self.joined and node.pacemaker and quorate(node) and now >= node.moved + node.lag:
                self.join(node)
        self.fences = {node: task for node, task in self.fences.items() if task.alive}
        if self.fences or not self.joined:
            return
        for node in filter(self.unclean, cluster.nodes):
            self.fences[node] = cluster.kernel.spawn(None, lambda node=node: self.fence(node), cluster.draw(0, 0.5))
        for vm in () if self.fences else [vm for vm, node in self.places.items() if not node]:
            if able := [node for node in cluster.nodes if node in self.joined and cluster.ceph.answers(node)]:
                self.places[vm] = cluster.random.choice(able)
                self.places[vm].start(vm)

    def join(self, node):
        """A node that joins reports what it runs."""
        self.joined.add(node)
        self.expected.add(node)
        for vm, place in self.places.items():
            if vm in node.guests and place not in (node, None):
                self.cluster.require(node.thawed > node.booted, f"{node.name} joins with an old copy of {vm}")
                node.guests.discard(vm)
            elif vm in node.guests or place is node:
                self.places[vm] = node if vm in node.guests else None

    def fence(self, node):
        """Try the levels. Nothing withdraws a fence, not even the return of the node."""
        levels = self.cluster.ha["levels"][node.name]
        for level in levels:
            if all(self.use(device, "off" if len(level) > 1 else "reboot", node) for device in level):
                self.cluster.log(f"{node.name} is fenced by {level}")
                must_be_off = "bmc" in level[-1] and ["fence-storage"] not in levels
                self.cluster.require(not (must_be_off and node.guests), f"{node.name} is not off")
                self.places |= {vm: None for vm, place in self.places.items() if place is node}
                self.expected.discard(node)
                if node in self.joined:
                    self.joined.discard(node)
                    node.restart_pacemaker()
                return

    def use(self, name, action, target):
        """Run an agent on any node but the target, with Pacemaker's timeout and its second attempt."""
        cluster, kernel, device = self.cluster, self.cluster.kernel, self.devices[name]
        if name == "watchdog":
            kernel.sleep(2 * cluster.ha["watchdog_timeout"])
            return True
        if not (able := [node for node in cluster.nodes if node in self.joined and node is not target]):
            return False
        node, given = cluster.random.choice(able), device["parameters"] | {"action": action, "plug": target.name}
        end = kernel.now + int(given[f"pcmk_{action}_timeout"].removesuffix("s"))
        for attempt in range(int(given.get(f"pcmk_{action}_retries", 2))):
            lines = [f"{key}={value}" for key, value in given.items()]
            agent = kernel.spawn(node, cluster.programs[device["agent"]].main, attempt + 0.2, lines)
            status = kernel.join(agent, max(end - kernel.now, 0))
            kernel.end(agent)
            cluster.log(f"{name} on {node.name}, for {target.name}: {status}")
            if not status:
                return status == 0 and node in self.joined
        return False
