"""Inject faults into a converged lab, one after another, and check that no data is lost and no VM runs twice.

    python tests/faults/run.py INVENTORY [--quick] [NAME...]

The faults are in scenarios.py. In each guest, a witness writes numbered records to the disk and acknowledges each to
this program after its fsync. For each fault, this checks that no acknowledged record is missing from the guest's file,
that no guest ran on two nodes at once (by the CPU time of its virtual CPUs, and by the owner of its RBD lock), that the
guests behaved as the scenario expects, and that the cluster became healthy again. It prints a table. If a check failed,
the exit status is 1, and the nodes' journals are in build/faults.
"""

from __future__ import annotations

import argparse
import sys
import time
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path

from network import IN, OUT, SILENT
from plan import MANAGEMENT, STORAGE, LabError
from scenarios import SCENARIOS, Guests, Scenario, Step

from tests.lab.harness.basics import Failure, record, wait
from tests.lab.harness.cluster import Cluster
from tests.lab.harness.locks import returned
from tests.lab.harness.sampler import first_elsewhere, ran_twice

HEALTHY_SECONDS = 600.0
SETTLE_SECONDS = 10.0
FLAP_SECONDS, FLAPS = 5.0, 60


def flap(cluster: Cluster, *names: str) -> None:
    """Unplug the cables of nodes and plug them in again, many times."""
    for _time in range(FLAPS):
        cluster.cable(OUT, names)
        time.sleep(FLAP_SECONDS)
        cluster.cable(IN, names)
        time.sleep(FLAP_SECONDS)


ACTIONS: dict[str, Callable[..., object]] = {
    "kill": Cluster.kill,
    "kill_bmc": Cluster.kill_bmc,
    "kill_qemu": Cluster.kill_qemu,
    "slow_bmc": Cluster.slow_bmc,
    "fail_stop": Cluster.fail_stop,
    "wait_unstuck": Cluster.wait_unstuck,
    "start": Cluster.start,
    "wait_on": Cluster.wait_on,
    "wait_off": Cluster.wait_off,
    "wait_asked": Cluster.wait_asked,
    "cut": lambda cluster, *names: cluster.cable(OUT, names),
    "join": lambda cluster, *names: cluster.cable(IN, names),
    "split": lambda cluster, *names: cluster.cable(SILENT, names),
    "cut_mgmt": lambda cluster, *names: cluster.cable(OUT, names, {MANAGEMENT}),
    "cut_storage": lambda cluster, *names: cluster.cable(OUT, names, {STORAGE}),
    "flap": flap,
    "late": lambda cluster, *names: cluster.worsen(names, 0.15, 0),
    "lossy": lambda cluster, *names: cluster.worsen(names, 0, 0.05),
    "better": Cluster.better,
    "pause_monitors": Cluster.pause_monitors,
    "rig_monitors": Cluster.rig_monitors,
    "slow_monitors": Cluster.slow_monitors,
    "real_monitors": Cluster.real_monitors,
    "run": lambda cluster, name, command: cluster.on(name, command),
}


@dataclass
class Trial:
    """One run of a scenario: the state before the fault, and the observations.

    `start` (time.monotonic) and `clock` (time.time) are the time of the fault; observations are in seconds since then.
    """

    scenario: Scenario
    targets: dict[str, list[str]]
    places: dict[str, frozenset[str]]
    runs: dict[str, str]
    epoch: int
    start: float = 0.0
    clock: float = 0.0
    moved: list[float] = field(default_factory=list)
    answered: list[float] = field(default_factory=list)
    stall: float = 0.0
    healthy: float = 0.0
    wrong: list[str] = field(default_factory=list)

    @property
    def hit(self) -> list[str]:
        """The guests on the nodes that the fault hits, or the one guest that it hits."""
        words = [word for step in self.scenario.fault for word in step[1:]]
        if "guest" in words:
            return self.targets["guest"]
        nodes = {name for word in words for name in self.targets.get(word, ())}
        return [guest for guest, where in self.places.items() if where & nodes]


def targets(cluster: Cluster) -> dict[str, list[str]]:
    """Return the nodes and guests that a scenario's words currently stand for."""
    places = cluster.places()
    by_guests = sorted(cluster.nodes, key=lambda name: -sum(name in where for where in places.values()))
    known = dict(zip(["busy", "second", "third"], ([name] for name in by_guests), strict=False))
    known |= {"all": by_guests, "dc": [cluster.dc()], "leader": [cluster.leader()]}
    return known | {"guest": [guest for guest, where in places.items() if by_guests[0] in where][:1]}


def act(cluster: Cluster, step: Step, known: dict[str, list[str]]) -> None:
    """Run a step of a scenario."""
    words = [name for word in step[1:] for name in known.get(word, [word])]
    ACTIONS[step[0]](cluster, *words)


def begin(cluster: Cluster, scenario: Scenario) -> Trial:
    """Record the state of the cluster, then inject the fault."""
    known = targets(cluster)
    for step in scenario.before:
        act(cluster, step, known)
    runs = cluster.runs()
    trial = Trial(scenario, known, cluster.places(), runs, cluster.quorum()[0], time.monotonic(), time.time())
    for step in scenario.fault:
        act(cluster, step, known)
    return trial


def elsewhere(cluster: Cluster, trial: Trial) -> dict[str, float]:
    """Return when the affected guests started to run elsewhere, without those that don't."""
    found = {}
    for guest in trial.hit:
        old = frozenset() if trial.scenario.guests is Guests.RESTART else trial.places[guest]
        start = trial.start + 0.2 if trial.scenario.guests is Guests.RESTART else trial.start
        if (when := first_elsewhere(cluster.sampler.seen[guest], start, old)) is not None:
            found[guest] = when - trial.start
    return found


def unmoved(cluster: Cluster, trial: Trial) -> list[str]:
    """Return a sentence for each affected guest that does not run elsewhere yet."""
    found = elsewhere(cluster, trial)
    return [f"{guest} does not run elsewhere" for guest in trial.hit if guest not in found]


def watch(cluster: Cluster, trial: Trial) -> None:
    """Watch the cluster while the fault lasts."""
    scenario = trial.scenario
    if scenario.guests in (Guests.MOVE, Guests.MIGRATE, Guests.RESTART):
        wait(lambda: unmoved(cluster, trial), scenario.within)
        trial.moved = list(elsewhere(cluster, trial).values())
        wait(cluster.silent, HEALTHY_SECONDS)
    end = trial.start + scenario.hold
    if (rest := end - time.monotonic()) > 0:
        time.sleep(rest)
    if not scenario.elections and (epoch := cluster.quorum()[0]) != trial.epoch:
        trial.wrong.append(f"the monitors held elections: from epoch {trial.epoch} to {epoch}")
    if scenario.guests is Guests.STOP and scenario.hold:
        served = [guest for guest in cluster.guests if cluster.acks.since(guest, end - SETTLE_SECONDS)]
        trial.wrong += [f"{guest} still writes to its disk" for guest in served]


def recover(cluster: Cluster, trial: Trial) -> None:
    """End the fault and wait until the cluster is healthy."""
    trial.stall = max(
        (
            cluster.acks.stall(guest, trial.start, time.monotonic())
            for guest in cluster.guests
            if guest not in trial.hit or trial.scenario.guests in (Guests.STAY, Guests.MIGRATE)
        ),
        default=0.0,
    )
    healing = time.monotonic()
    try:
        for step in trial.scenario.heal:
            act(cluster, step, trial.targets)
        wait(cluster.silent, HEALTHY_SECONDS)
    finally:
        cluster.heal()
        wait(cluster.ill, HEALTHY_SECONDS)
    trial.healthy = time.monotonic() - healing


def check(cluster: Cluster, trial: Trial) -> None:
    """Check the guests after the fault."""
    kind = trial.scenario.guests
    for guest in cluster.guests:
        again = cluster.acks.runs(guest) != trial.runs[guest]
        untouched = guest not in trial.hit and kind is not Guests.STOP
        if again and (untouched or kind in (Guests.STAY, Guests.MIGRATE)):
            trial.wrong.append(f"{guest} was restarted")
        if again and (first := cluster.acks.first(guest, trial.start, trial.runs[guest])):
            trial.answered.append(first - trial.start)
        found = cluster.lost(guest) + cluster.acks.together(guest, trial.start)
        if not trial.scenario.copies:
            found += ran_twice(cluster.sampler.seen[guest], trial.start)
        found += returned(cluster.locks.of[guest], trial.start)
        where = {cluster.addresses.get(owner.address) for owner in cluster.locks.of[guest][-1:]}
        if where != cluster.sampler.nodes(guest):
            found.append(f"runs on {set(cluster.sampler.nodes(guest))}, but its lock is held by {where}")
        trial.wrong += [f"{guest} {problem}" for problem in found]


def check_health(cluster: Cluster, trial: Trial) -> None:
    """Check that the cluster became healthy in time, with no failure left to clean up."""
    if limit := trial.scenario.healthy:
        if trial.healthy > limit:
            trial.wrong.append(f"the cluster took {trial.healthy:.0f} s to become healthy")
        trial.wrong += cluster.failures()


def play(cluster: Cluster, scenario: Scenario) -> Trial:
    """Run a scenario from beginning to end."""
    wait(cluster.ill, HEALTHY_SECONDS)
    trial = begin(cluster, scenario)
    for part in (watch, recover, check, check_health):
        try:
            part(cluster, trial)
        except (Failure, LabError) as failure:
            trial.wrong.append(str(failure))
    if trial.wrong:
        cluster.logs(scenario.name, trial.clock)
    return trial


def row(trial: Trial) -> str:
    """Return a scenario's row of the table."""
    moved = f"{max(trial.moved):.1f}" if trial.moved else ""
    answered = f"{max(trial.answered):.1f}" if trial.answered else ""
    times = f"{moved:>9} {answered:>9} {trial.stall:>8.1f} {trial.healthy:>8.1f}"
    lines = [f"{trial.scenario.name:17} {'FAIL' if trial.wrong else 'ok':5} {times}  {trial.scenario.title}"]
    return "\n".join([*lines, *(f"    ! {problem}" for problem in trial.wrong)])


HEAD = f"{'fault':17} {'':5} {'elsewhere':>9} {'answered':>9} {'stall':>8} {'healthy':>8}"


def summary(trials: list[Trial], bad: int) -> str:
    """Return a summary in one line."""
    elsewhere = max((when for trial in trials for when in trial.moved), default=0.0)
    healthy = max((trial.healthy for trial in trials), default=0.0)
    moved = f"guests elsewhere after {elsewhere:.1f} s, " if elsewhere else ""
    return f"{len(trials)} faults, {bad} failed; at most: {moved}healthy {healthy:.1f} s after the fault ended"


def main() -> int:
    """Run the chosen scenarios."""
    top = argparse.ArgumentParser(description=(__doc__ or "").partition("\n")[0])
    top.add_argument("inventory", type=Path)
    top.add_argument("names", nargs="*", metavar="NAME", help=", ".join(scenario.name for scenario in SCENARIOS))
    top.add_argument("--quick", action="store_true", help="run only the quick scenarios")
    options = top.parse_args()
    if unknown := set(options.names) - {scenario.name for scenario in SCENARIOS}:
        top.error(f"unknown fault {', '.join(sorted(unknown))}; see --help")
    chosen = [s for s in SCENARIOS if (s.name in options.names or not options.names) and (s.quick or not options.quick)]
    trials: list[Trial] = []
    bad = 0
    gap = ""
    try:
        with Cluster(options.inventory.resolve()) as cluster:
            cluster.install_witness()
            for scenario in chosen:
                print(f"{scenario.title} ...", file=sys.stderr, flush=True)
                trial = play(cluster, scenario)
                bad += bool(trial.wrong)
                trials.append(trial)
                print(row(trial), file=sys.stderr, flush=True)
                if trial.moved:
                    record(f"VMs run elsewhere after `{scenario.name}`", round(max(trial.moved), 1), "s")
            gap = f"; the guests were checked at least every {cluster.sampler.late:.2f} s"
    except (Failure, LabError) as failure:
        print(f"faults: {failure}", file=sys.stderr)
        bad += 1
    print("\n".join([HEAD, *map(row, trials), f"seconds since the fault{gap}", summary(trials, bad)]))
    return 1 if bad else 0


if __name__ == "__main__":
    sys.exit(main())
