"""The faults. Each step of `before`, `fault` and `heal` is a function that takes the cluster, and its targets.

Targets are chosen when the fault starts. `busy` is the node with the most guests, `second` and `third` are the others;
`dc` is Pacemaker's DC, `leader` is the leader of Ceph's monitors, `all` are all nodes. `guest` is a guest on `busy`.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, replace
from enum import Enum
from functools import partial
from typing import Any

from network import IN, SILENT
from plan import MANAGEMENT, STORAGE

from tests.lab.harness import injection
from tests.lab.harness.cluster import Cluster
from tests.lab.harness.injection import FAST_CLOCK, cables, worsen
from tests.lab.harness.pauses import deaf, frozen, mute, repeat, silent, unplugged

Step = tuple[Any, ...]
kill, kill_bmc, run, start = Cluster.kill, Cluster.kill_bmc, Cluster.on, Cluster.start
cut, join, split = cables, partial(cables, how=IN), partial(cables, how=SILENT)
cut_mgmt, cut_storage = partial(cables, only=MANAGEMENT), partial(cables, only=STORAGE)
late, lossy = partial(worsen, delay=0.15), partial(worsen, loss=0.05)


class Guests(Enum):
    """What happens to the guests on the affected nodes; those on other nodes must never notice."""

    MOVE = "restart on other nodes"
    STAY = "keep running"
    WAIT = "keep running, but wait for their disks"
    MIGRATE = "migrate to other nodes"
    STOP = "cannot write until the fault ends"
    RESTART = "the guest restarts"
    ANY = "may restart"


@dataclass(frozen=True)
class Scenario:
    """A fault and its expected outcome.

    `before` runs before the fault and must not harm any guest. `hold` is the duration of the fault in seconds; then
    `heal` runs, all cables are plugged in and all nodes booted. `within` is the deadline in seconds for MOVE, MIGRATE
    and RESTART. `healthy` is the deadline in seconds, after `heal`, for a healthy cluster without recorded failures.
    With `copies`, old copies of guests may keep running beside the new ones if they can neither write nor be reached.
    `stall` is the longest time in seconds that the disks of other guests may wait.
    """

    name: str
    title: str
    fault: tuple[Step, ...]
    guests: Guests
    hold: float = 0.0
    heal: tuple[Step, ...] = ()
    within: float = 30.0
    before: tuple[Step, ...] = ()
    quick: bool = False
    healthy: float = 0.0
    copies: bool = False
    stall: float = 0.0
    # Whether Ceph's monitors may hold an election.
    elections: bool = True


def outage(name: str, title: str, links: Callable[..., None], hold: float, *, quick: bool = False) -> Scenario:
    """Return a scenario in which links of all nodes fail for a while; guests may only notice a slow disk."""
    heal = ((injection.better,),) if links in (late, lossy) else ((join, "all"),)
    return Scenario(name, title, ((links, "all"),), Guests.STAY, hold=hold, heal=heal, healthy=30, quick=quick)


def pause(name: str, title: str, how: Callable[..., None], seconds: float, node: str = "busy") -> Scenario:
    """Return a scenario in which a node pauses. It is watched until well after it would have been fenced."""
    fault = ((partial(how, seconds=seconds), node),)
    return Scenario(name, f"{title} for {seconds:g} s", fault, Guests.WAIT, hold=seconds + 15, healthy=30, stall=5)


PAUSES = (
    pause("pause_2", "node hears nothing", deaf, 2),
    # On a busy machine, it only has to keep its guests.
    replace(pause("pause_4", "node hears nothing", deaf, 4), quick=True, stall=0, healthy=0),
    pause("pause_deaf", "node hears nothing", deaf, 8),
    pause("pause_mute", "node is not heard", mute, 8),
    pause("pause_unplugged", "node has no link", unplugged, 8),
    pause("pause_frozen", "node is frozen", frozen, 8),
    pause("pause_dc", "Pacemaker's DC is silent", silent, 8, "dc"),
    pause("pause_dc_frozen", "Pacemaker's DC is frozen", frozen, 8, "dc"),
    pause("pause_leader", "leader of the monitors is silent", silent, 8, "leader"),
    replace(pause("pause_storage", "storage link is silent", partial(silent, only=STORAGE), 8), stall=0),
    replace(pause("pause_bmc_dead", "node with a dead BMC is silent", silent, 8), before=((kill_bmc, "busy"),)),
    # More often than Pacemaker and the OSDs put up with by default.
    replace(pause("pause_repeats", "node is silent 12 times", repeat, 6), hold=220, stall=0),
)
SCENARIOS = (
    *PAUSES,
    Scenario("killed", "node killed", ((kill, "busy"),), Guests.MOVE, quick=True),
    Scenario("cut", "node cut off from all networks, BMC alive", ((cut, "busy"),), Guests.MOVE, quick=True),
    Scenario("split", "split, one node against two: links up, all packets lost", ((split, "busy"),), Guests.MOVE),
    Scenario("power", "node and BMC lose power together", ((kill_bmc, "busy"), (kill, "busy")), Guests.MOVE),
    Scenario(
        "cut_bmc_dead",
        "node cut off from all networks with its BMC dead, then back",
        ((kill_bmc, "busy"), (cut, "busy")),
        Guests.MOVE,
        hold=30,
        heal=((join, "busy"),),
        copies=True,
    ),
    Scenario(
        "power_asked",
        "node killed while Pacemaker waits for its dead BMC",
        ((kill, "busy"),),
        Guests.MOVE,
        before=((kill_bmc, "busy"), (injection.wait_asked, "busy")),
    ),
    Scenario(
        "slow_bmc",
        "node killed, its BMC answers after 15 s",
        ((kill, "busy"),),
        Guests.MOVE,
        heal=((injection.wait_on, "busy"),),
        within=14,
        before=((injection.slow_bmc, "busy"),),
    ),
    Scenario(
        "slow_bmc_cut",
        "node cut off from all networks, its BMC answers after 15 s",
        ((cut, "busy"),),
        Guests.MOVE,
        heal=((injection.wait_on, "busy"),),
        # The node has 10 s to return. A fence that waited for the BMC would end 15 s after that.
        within=20,
        before=((injection.slow_bmc, "busy"),),
    ),
    Scenario(
        "link_mgmt",
        "management link cut",
        ((cut_mgmt, "busy"),),
        Guests.STAY,
        hold=20,
        heal=((join, "busy"),),
    ),
    Scenario(
        "link_storage",
        "storage link cut",
        ((cut_storage, "busy"),),
        Guests.MOVE,
        hold=60,
        heal=((join, "busy"),),
    ),
    outage("switch_1", "all links of all nodes down for 1 s", cut, 1),
    outage("switch_4", "all links of all nodes down for 4 s", cut, 4, quick=True),
    outage("switch_10", "all links of all nodes down for 10 s", cut, 10),
    outage("switch_60", "all links of all nodes down for 60 s", cut, 60),
    outage("switch_300", "all links of all nodes down for 300 s", cut, 300),
    outage("switch_mgmt", "management links of all nodes down for 60 s", cut_mgmt, 60),
    outage("switch_storage", "storage links of all nodes down for 60 s", cut_storage, 60),
    outage("late", "300 ms round-trip time between nodes for 60 s", late, 60),
    outage("lossy", "5 % packet loss between nodes for 60 s", lossy, 60),
    outage("switch_flaps", "all links of all nodes down and up every 5 s for 10 min", injection.flap, 600),
    Scenario("dc", "Pacemaker's DC killed", ((kill, "dc"),), Guests.MOVE, hold=20),
    Scenario("leader", "leader of the monitors killed", ((kill, "leader"),), Guests.MOVE, hold=20),
    Scenario("corosync_killed", "corosync killed", ((run, "busy", "pkill -KILL -x corosync"),), Guests.ANY, hold=20),
    Scenario(
        "corosync_stopped",
        "corosync stopped (SIGSTOP)",
        ((run, "busy", "pkill -STOP -x corosync"),),
        Guests.MOVE,
        heal=((run, "busy", "pkill -CONT -x corosync"),),
    ),
    Scenario(
        "pacemaker_killed", "pacemakerd killed", ((run, "busy", "pkill -KILL -x pacemakerd"),), Guests.STAY, hold=20
    ),
    Scenario("libvirtd_killed", "libvirtd killed", ((run, "busy", "pkill -KILL -x libvirtd"),), Guests.STAY, hold=20),
    Scenario(
        "libvirtd_stopped",
        "libvirtd stopped (SIGSTOP) for 60 s",
        ((run, "busy", "pkill -STOP -x libvirtd"),),
        Guests.STAY,
        hold=60,
        heal=((run, "busy", "pkill -CONT -x libvirtd"),),
    ),
    Scenario(
        "slow_disks",
        "each monitor in turn hangs for 2 s, as on a slow disk",
        ((injection.pause_monitors, "all"),),
        Guests.STAY,
        elections=False,
    ),
    Scenario(
        "slow_monitors",
        "the disks of all monitors need 1.2 s for each write",
        ((injection.slow_monitors, "all"),),
        Guests.STAY,
        hold=120,
        heal=((injection.real_monitors, "all"),),
        before=((injection.rig_monitors, "all"),),
    ),
    Scenario(
        "clock",
        "a monitor's clock steps by 0.5 s",
        ((run, "second", f"touch {FAST_CLOCK}"),),
        Guests.STAY,
        hold=60,
        heal=((injection.real_monitors, "second"),),
        before=((injection.rig_monitors, "second"),),
        elections=False,
    ),
    Scenario("qemu_killed", "a guest's QEMU killed", ((injection.kill_qemu, "guest"),), Guests.RESTART),
    Scenario("blocklisted", "Ceph blocklists a guest", ((injection.blocklist, "guest"),), Guests.ANY, hold=15),
    Scenario("osd_killed", "an OSD killed", ((run, "busy", "pkill -KILL -x ceph-osd"),), Guests.STAY, hold=20),
    Scenario(
        "two_lost",
        "two nodes lost, one comes back",
        ((kill, "busy", "second"),),
        Guests.STOP,
        hold=30,
        heal=((start, "second"),),
    ),
    Scenario(
        "stop_fails",
        "a resource fails to stop on all nodes, which fence each other",
        ((injection.fail_stop, "all"),),
        Guests.ANY,
        heal=((injection.wait_unstuck, "all"),),
    ),
    Scenario(
        "poweroff",
        "node shut down with systemctl poweroff",
        ((run, "busy", "systemctl poweroff"),),
        Guests.MIGRATE,
        heal=((Cluster.wait_off, "busy"), (injection.expect_maintenance, "busy")),
        within=120,
    ),
    Scenario(
        "cold_start",
        "all nodes and BMCs lose power, then start",
        ((kill_bmc, "all"), (kill, "all")),
        Guests.STOP,
        heal=((start, "all"),),
        quick=True,
    ),
)
