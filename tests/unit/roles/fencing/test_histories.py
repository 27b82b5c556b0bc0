"""The guard, both fence agents and unfence.py together, in seeded histories of a simulated cluster.

In each history, no two copies of a VM can write or be reached, and the cluster heals by itself (cluster.py). A failure
prints the seed and the history. HISTORIES=50 in the environment runs 50 times as many.
"""

from __future__ import annotations

import os
from functools import cache
from pathlib import Path

import pytest

from tests.unit.plugins.plugin_utils.conftest import World
from tests.unit.roles.fencing import programs
from tests.unit.roles.fencing.cluster import Cluster

SCALE = int(os.environ.get("HISTORIES", "1"))
PAUSES = ("silence", "silence", "freeze", "storage", "management", "corosync")
FAULTS = (*PAUSES, "power", "power", "dead BMC", "slow BMC", "sluggish BMC", "lying BMC", "guard", "pacemaker")
WITHOUT_CEPH = {"ceph_osd_devices": [], "storage_pools": {"nas": {"kind": "nfs", "server": "nas", "path": "/vms"}}}
# Nodes, whether they have BMCs, and variables. `with` gives them a watchdog.
CLUSTERS = {
    "usual": (3, True, {}),
    "no BMC": (3, False, {}),
    "five": (5, True, {}),
    "patient": (3, True, {"ha_silence_seconds": 20}),
    "watchdog": (3, True, {"ha_storage_fencing": "with"}),
    "only a watchdog": (3, False, {"ha_storage_fencing": "with"}),
    "etcd": (3, True, WITHOUT_CEPH),
    "etcd and watchdogs": (5, False, WITHOUT_CEPH | {"ha_storage_fencing": "with"}),
}


@cache
def plan(kind):
    nodes, bmcs, variables = CLUSTERS[kind]
    world = World(Path(os.devnull))
    world.grow(nodes)
    world.available()
    world.groups["vms"].clear()
    world.nodes |= {"ha_storage_fencing": "alone", **variables}
    for name in () if bmcs else world.groups["nodes"]:
        del world.hosts[name]["ha_bmc"]
    return world.plan()


def pauses(cluster):
    """Pauses of nodes, rooms or all, which repeat and overlap, restart nothing. A third end just at the limit."""
    random, limit, faults = cluster.random, cluster.ha["silence"], []
    free, now = dict.fromkeys(cluster.nodes, 0.0), 1.0
    for _pause in range(random.choice((1, 1, 2, 3))):
        nodes = random.sample(cluster.nodes, random.choice((1, 1, 1, 2, len(cluster.nodes))))
        # A watchdog counts from the loss of the quorum, whoever has caused it.
        now = max(now, *(free[node] for node in (cluster.nodes if cluster.ha["watchdog_timeout"] else nodes)))
        seconds = min(random.uniform(0.5, 1.5 * limit), limit)
        kind = random.choice(PAUSES)
        faults.append((now, kind, nodes, seconds))
        # The guard counts from the last answer of the monitors, so a pause of theirs adds to that of any node.
        free |= dict.fromkeys(cluster.nodes if kind == "storage" and len(nodes) > 1 else nodes, now + seconds + 4)
        now += random.uniform(0, 12)
    cluster.play(faults)
    cluster.require(cluster.happened.keys() <= {"down"}, f"after a pause: {', '.join(cluster.happened)}")


def anything(cluster):
    """Faults of any kind and length. Many end just when the node is fenced."""
    random, limit, faults = cluster.random, cluster.ha["silence"], []
    for _fault in range(random.choice((1, 2, 3, 4))):
        nodes = random.sample(cluster.nodes, random.choice((1, 1, 1, 1, 2, len(cluster.nodes))))
        seconds = random.choice((random.uniform(0, 25), limit + random.uniform(0, 6)))
        faults.append((random.uniform(1, 15), random.choice(FAULTS), nodes, seconds))
    cluster.play(faults)


def unguarded(cluster):
    """A node that was fenced returns just while its guard restarts, and its Pacemaker waits for the storage."""
    node = [cluster.random.choice(cluster.nodes)]
    cluster.play([(1, "silence", node, 18), (15, "pacemaker", node, 0), (cluster.draw(18, 21), "guard", node, 0)])


def loss(cluster):
    """A node that stays away is replaced in time, and the other disks don't wait for that."""
    node, kind = cluster.random.choice(cluster.nodes), cluster.random.choice(("power", "silence", "freeze"))
    dead = [(1, "dead BMC", [node], 18)] * cluster.random.choice((0, 1))
    cluster.play([*dead, (1, kind, [node], 18)])
    after = {step: when - cluster.begin - 1 for step, when in cluster.happened.items()}
    wait, limit = (2.5, 5) if kind == "power" and cluster.bmcs and not dead else (5, 15)
    cluster.require(after.get("down", 99) <= wait, "the other disks wait too long")
    cluster.require(after.get("restarted", 99) <= limit, f"the failover takes more than {limit} s")


def dead_or_slow(cluster):
    """Whatever its BMC does, the VMs of a lost node run 3.5 s after its wait is over, or after that of the watchdog."""
    node, kind = [cluster.random.choice(cluster.nodes)], cluster.random.choice(("power", "silence", "freeze"))
    bmc = cluster.random.choice(("dead BMC", "slow BMC", "sluggish BMC"))
    cluster.play([(1, bmc, node, 60), (1, kind, node, 50)])
    limit = cluster.ha["silence"] + 2 + 3.5 + 2 * (cluster.ha["watchdog_timeout"] or 0)
    taken = cluster.happened["restarted"] - cluster.begin - 1
    cluster.require(taken <= limit, f"the failover takes {taken:.1f} s")


def returning(cluster):
    """A node loses its power, and soon after its return, it hangs. What its BMC has said no longer holds."""
    node = [cluster.random.choice(cluster.nodes)]
    others = [one for one in cluster.nodes if one not in node]
    cluster.play([(1, "power", node, 1), (25, "power", others[:1], 1), (cluster.draw(45, 60), "silence", node, 18)])
    cluster.require("switched off" in cluster.happened, "the node is left on")


def idle(cluster):
    """Each guard reads the blocklist once."""
    cluster.play([(60, "guard", [], 0)])
    cluster.require(cluster.audited == len(cluster.nodes), "the audit log grows")


def monitored(cluster):
    """The monitor of the storage's fence device asks the store."""
    reached, reach = [], cluster.ceph.reach
    cluster.ceph.reach = lambda node, seconds: reached.append(seconds) or reach(node, seconds)
    agent = cluster.programs["fence_cairn_storage"]
    cluster.kernel.spawn(cluster.nodes[0], agent.main, 1, ["action=monitor"])
    cluster.play([])
    cluster.require(agent.PATIENCE in reached, "the monitor asks nobody")


def outage(cluster):
    """All links are out, or the store has no majority, for minutes. That restarts nothing."""
    kind, count = cluster.random.choice((("silence", 3), ("storage", 3), ("storage", 2)))
    cluster.play([(1, kind, cluster.random.sample(cluster.nodes, count), cluster.draw(30, 150))])
    cluster.require(cluster.happened.keys() <= {"down"}, f"after an outage: {', '.join(cluster.happened)}")


def power_cut(cluster):
    """The slowest server is left to boot, and the VMs don't wait for it."""
    cluster.random.choice(cluster.nodes).boot_seconds = 50
    cluster.play([(1, "power", cluster.nodes, 3)])
    cluster.require("switched off" not in cluster.happened, "a server is switched off while it boots")
    cluster.require(cluster.happened["restarted"] < cluster.begin + 50, "the VMs wait for the slowest server")


# How many histories of each kind, on each of these clusters.
HISTORIES = {
    pauses: (200, list(CLUSTERS)),
    anything: (120, list(CLUSTERS)),
    unguarded: (20, ["no BMC"]),
    loss: (30, ["usual", "no BMC"]),
    dead_or_slow: (20, ["usual", "watchdog"]),
    returning: (20, ["usual"]),
    idle: (1, ["usual"]),
    monitored: (1, ["usual", "etcd"]),
    outage: (20, ["usual", "etcd"]),
    power_cut: (10, ["usual", "five"]),
}
# On the other clusters, which only differ in numbers and watchdogs, all but the first histories are slow tests.
MAIN_CLUSTERS = ("usual", "no BMC", "etcd")
FIRST_HISTORIES = 30


def cases():
    for history, (count, kinds) in HISTORIES.items():
        for kind in kinds:
            name = f"{history.__name__}-{kind}"
            if kind in MAIN_CLUSTERS or count <= FIRST_HISTORIES:
                yield pytest.param(history, kind, slice(None), id=name)
            else:
                yield pytest.param(history, kind, slice(FIRST_HISTORIES), id=name)
                yield pytest.param(
                    history, kind, slice(FIRST_HISTORIES, None), id=f"{name}-more", marks=pytest.mark.slow
                )


def run(history, kind, loaded, seeds):
    for seed in range(SCALE * HISTORIES[history][0])[seeds]:
        history(Cluster(loaded, plan(kind)["ha"], f"{kind} {seed}", in_etcd=plan(kind)["ceph"] is None))


@pytest.mark.parametrize(("history", "kind", "seeds"), list(cases()))
def test_histories(history, kind, seeds):
    run(history, kind, programs.load(), seeds)


MUTATIONS = [
    ("unfence", "                end_guests()\n", "", unguarded, "no BMC", "can write"),
    ("ceph_mark", "pool.submit(self._ask, **block)", "pool.submit(int)", anything, "no BMC", "can write"),
    ("etcd_mark", "[etcd.delete(MARKS + address)]", "[]", anything, "etcd", "does not heal"),
    ("guard", "and fenced is not False and", "and False and", anything, "no BMC", "can be reached"),
    ("guard", "lost = -math.inf if quorum.held else quorum.seen.since", "lost = 0", pauses, "usual", "after a pause"),
    ("guard", "quorum, storage) if alone else None", "quorum, storage) and None", anything, "no BMC", "old copy"),
    ("silence", "and self._linked()", "and False", pauses, "usual", "after a pause"),
    ("silence", "seen.since + RETURN, moved + REJOIN", "moved + REJOIN", pauses, "usual", "after a pause"),
    ("silence", "if self.power.off() and", "if False and", loss, "usual", "more than 5 s"),
    ("unpowered", 'elect_away_from(self._nodes[name]["osds"])', "pass", loss, "usual", "wait too long"),
    ("fence_cairn_bmc", "< OFF_SECONDS", "< 500", returning, "usual", "left on"),
    ("epochs", "epoch is None or epoch != self._epoch", "self._answer is None", anything, "no BMC", "can be reached"),
    ("epochs", "epoch is None or epoch != self._epoch", "True", idle, "usual", "log grows"),
    ("guard", "bypass(unexpected(lost))", "pass", loss, "usual", "disks wait"),
    ("silence", "unseen or self.power.dead()", "unseen", dead_or_slow, "watchdog", "the failover takes"),
    ("fence_cairn_bmc", 'given.get("optional") == "1"', "True", dead_or_slow, "watchdog", "is not off"),
    ("fence_cairn_bmc", "if optional or advised:", "if advised:", dead_or_slow, "usual", "the failover takes"),
    ("fence_cairn_bmc", 'advice(given)) == "booting"', "advice(given)) is None", power_cut, "usual", "while it boots"),
]


@pytest.mark.parametrize("mutation", MUTATIONS, ids=lambda one: f"{one[0]}: {one[-1]}")
def test_the_histories_find_a_mistake(mutation):
    *change, history, kind, finding = mutation
    loaded = programs.load(change)
    with pytest.raises(AssertionError, match=f"^.*{finding}"):
        run(history, kind, loaded, slice(None))
