"""Inject a fault of scenarios.py into a cluster, and check that no data is lost and no VM runs twice.

In each guest, a witness writes numbered records to the disk and acknowledges each after its fsync. A trial checks that
no acknowledged record is missing from the guest's file, that no guest ran on two nodes at once (by the CPU time of its
virtual CPUs, and by the owner of its RBD lock), that the guests behaved as the scenario expects, and that the cluster
became healthy again.
"""

from __future__ import annotations

import time
from dataclasses import dataclass, field

from plan import LabError

from tests.lab.harness.basics import Failure, expect, wait
from tests.lab.harness.cluster import Cluster
from tests.lab.harness.locks import returned
from tests.lab.harness.sampler import first_elsewhere, ran_twice
from tests.lab.harness.scenarios import Guests, Scenario, Step

HEALTHY_SECONDS = 600.0
SETTLE_SECONDS = 10.0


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
    known |= {name: [name] for name in cluster.nodes}
    known |= {"all": by_guests, "dc": [cluster.dc()], "leader": [cluster.leader()]}
    return known | {"guest": [guest for guest, where in places.items() if by_guests[0] in where][:1]}


def act(cluster: Cluster, step: Step, known: dict[str, list[str]]) -> None:
    """Run a step of a scenario."""
    words = [name for word in step[1:] for name in known.get(word, [word])]
    step[0](cluster, *words)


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
    kind, now = trial.scenario.guests, time.monotonic()
    # The node that was asked for them may have been lost, and a tiny guest is back sooner than the next one answers.
    wait(lambda: [] if cluster.locks.answered > now else ["no node tells who holds the locks"], HEALTHY_SECONDS)
    for guest in cluster.guests:
        again = cluster.acks.runs(guest) != trial.runs[guest]
        untouched = guest not in trial.hit and kind is not Guests.STOP
        if again and (untouched or kind in (Guests.STAY, Guests.WAIT, Guests.MIGRATE)):
            trial.wrong.append(f"{guest} was restarted")
        if kind is Guests.WAIT and cluster.sampler.nodes(guest) != trial.places[guest]:
            trial.wrong.append(f"{guest} was moved")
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
    """Check that the cluster was not held up and became healthy in time, with no failure left to clean up."""
    if 0 < trial.scenario.stall < trial.stall:
        trial.wrong.append(f"the disks of other guests waited for {trial.stall:.1f} s")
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
    return trial


def row(trial: Trial) -> str:
    """Return the seconds that a trial has measured, and a line for each failed check."""
    seconds = {"elsewhere": trial.moved, "answered": trial.answered, "stall": [trial.stall], "healthy": [trial.healthy]}
    figures = ", ".join(f"{what} {max(each):.1f} s" for what, each in seconds.items() if each)
    return "\n    ! ".join([f"{trial.scenario.title}: {figures}", *trial.wrong])


def survive(cluster: Cluster, scenario: Scenario) -> Trial:
    """Start the witness, and run a scenario whose checks must all hold."""
    cluster.install_witness()
    trial = play(cluster, scenario)
    print(f"{row(trial)}\nThe guests were checked at least every {cluster.sampler.late:.2f} s.")
    expect(not trial.wrong, row(trial))
    return trial
