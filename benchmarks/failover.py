"""Measure how long VMs are down after their node is lost, and how long VMs on other nodes stall.

    make bench-failover [RUNS=20] [MINUTES=35] [KIND=ours|baseline] [ONLY="killed cut"]

The faults: `killed` is a node that is off while its BMC says so, `power` one whose cords are pulled, so that its BMC is
dead too, and `cut` one that hangs: it is silent, and its BMC says that it is on. `power_slow` and `cut_slow` have BMCs
that need 3 s for each request. Only on request, `follower` and `leader` are `killed` for a node that leads neither or
both of Pacemaker and the monitors, and `crowd` for one with 30 VMs (_crowd.py).

It builds the lab of test-outages, and then the same with the defaults of Pacemaker, VirtualDomain and Ceph
(_defaults.py). Each run has all checks of test-outages. The faults take turns until each has RUNS runs, or MINUTES are
over. Each run is saved in build/bench/failover-runs.json, and counts for later calls until you delete that file.
failover.json has the figures, and failover.svg is a picture of the medians.
"""

from __future__ import annotations

import argparse
import dataclasses
import json
import math
import os
import re
import statistics
import subprocess
import sys
import time
from contextlib import suppress
from functools import partial
from pathlib import Path

import _crowd
from _bench import INVENTORY, OUTPUT, ROOT, Bench, Object, ansible
from _defaults import install
from _timeline import EVENTS, svg

from tests.lab.harness.basics import Failure, recreate, wait
from tests.lab.harness.cluster import PYTHON, Cluster
from tests.lab.harness.injection import wait_on
from tests.lab.harness.labs import Lab
from tests.lab.harness.scenarios import SCENARIOS, Scenario
from tests.lab.harness.trial import HEALTHY_SECONDS, Trial, begin, elsewhere, play, unmoved

# The runs of each fault on each kind of lab.
Results = dict[str, dict[str, list[Object]]]
# The faults of the README's table, each with its words in the figures, and the target for the failover.
TABLE = {
    "killed": ("after a node goes off and its BMC says so", "6.5 s"),
    "power": ("after a node and its BMC lose power", "12.5 s"),
    "cut": ("after a node falls silent", "12.5 s"),
    "power_slow": ("after a node and its BMC lose power, with slow BMCs", "12.5 s"),
    "cut_slow": ("after a node falls silent, with slow BMCs", "12.5 s"),
}
FAULTS = {"ours": (*TABLE, "follower", "leader", "crowd"), "baseline": ("killed", "cut", "power")}
# These faults get only a part of the runs.
DIVISORS = {"follower": 5, "leader": 7, "crowd": 10}
OWN_LAB = Lab("faults")
WITHIN_SECONDS = 120.0
SLOW_BMC_SECONDS = 3.0
# The defaults can't fence without the BMC, however long they try. One run of this length shows that.
IN_VAIN_SECONDS = 60.0
# Our lab's share of the minutes that are left for runs.
OUR_SHARE = 0.78
TITLES = {"ours": "cairn.hci", "baseline": "defaults"}
STALL = "stall of the disks of other VMs"
# For `killed`, as a share of the time with the defaults: what is measured, how, and the target.
SHARES = (
    ("failover", "elsewhere", "median", "0.12"),
    ("failover", "elsewhere", "95th percentile", "0.22"),
    (STALL, "stall", "median", "0.1"),
)
WITH_DEFAULTS = ", with the defaults"
# For 20 s after a node has joined, it fences nobody whose BMC can't vouch, as after a power cut. That must not reach
# beyond the 10 s of the next fault.
SETTLE = """
import time
from ansible_collections.cairn.hci.plugins.module_utils.programs.agent.membership import load
time.sleep(max(load().since + 10 - time.monotonic(), 0))
"""
# Log messages on a surviving node (from corosync's totemsrp.c and pacemaker-fenced).
DETECTED = re.compile(r"TOTEM.*A new membership")
FENCED = re.compile(r"Operation '(?:reboot|off)'.*targeting (\S+).*: (?:OK|complete)", re.IGNORECASE)


def p95(values: list[float]) -> float:
    """Return the 95th percentile by nearest rank: of 20 values, the second highest."""
    return sorted(values)[math.ceil(0.95 * len(values)) - 1]


def journal(text: str, fault: float) -> dict[str, float]:
    """Return the times of detection and fencing, in seconds since the fault, from journalctl's JSON output."""
    found: dict[str, float] = {}
    for line in text.splitlines():
        entry = json.loads(line)
        since = int(entry["__REALTIME_TIMESTAMP"]) / 1e6 - fault
        for event, pattern in (("detection", DETECTED), ("fence", FENCED)):
            if since >= 0 and pattern.search(str(entry.get("MESSAGE", ""))):
                found.setdefault(event, since)
    return found


def events(cluster: Cluster, trial: Trial) -> dict[str, float]:
    """Return the time of each event in seconds since the fault: the last of several VMs, the first of several nodes."""
    found: dict[str, float] = {}
    away = {node for where in trial.places.values() for node in where}
    for name in sorted(cluster.nodes, key=lambda name: name in trial.targets["busy"]):
        if name not in trial.targets["busy"] and not found:
            command = f"journalctl -o json --since=@{trial.clock:.0f} -t corosync -t pacemaker-fenced"
            found = journal(cluster.on(name, command).stdout.decode(), trial.clock)
    for guest in trial.hit:
        for sighting in cluster.sampler.seen[guest]:
            if sighting.time > trial.start and sighting.nodes - trial.places[guest]:
                found["VM process"] = max(found.get("VM process", 0.0), sighting.time - trial.start)
                break
    began = [when for guest in trial.hit if (when := cluster.sampler.began(guest, trial.start)) is not None]
    found |= {"virtual CPU": max(began) - trial.start} if began else {}
    if away - set(trial.targets["busy"]):
        found["storage"] = trial.stall
    if trial.moved:
        found["VM runs"] = max(trial.moved)
    if trial.answered:
        found["guest answers"] = max(trial.answered)
    return found


def save_journals(cluster: Cluster, trial: Trial) -> None:
    """Save the nodes' journals since the fault."""
    for node in cluster.nodes:
        journal = cluster.on(node, f"journalctl -o short-precise --since=@{trial.clock:.0f}").stdout
        kept(f"{trial.scenario.name}-{node}").with_suffix(".log").write_bytes(journal)


def scenario_on(node: str, cluster: Cluster) -> Scenario:
    """Return the fault `killed`, after making a node the busiest."""
    ansible("playbooks/vm/migrate.yml", "-e", f"vms={','.join(list(cluster.guests)[:2])}", "-e", f"to={node}")
    return next(one for one in SCENARIOS if one.name == "killed")


def prepare(cluster: Cluster, name: str, *, latency: float) -> None:
    """Set the speed of the BMCs, and keep a node in its firmware when it is switched on.

    That takes a server minutes. A node of the lab would boot at once, on the cores that start its VMs elsewhere.
    """
    for node in cluster.nodes.values():
        cluster.lab.driver.slow_down_bmc(node, latency)
    # From now on, wait_on notices a boot.
    cluster.lab.driver.delay_bmc(cluster.nodes[name], 0)
    cluster.lab.driver.delay_boot(cluster.nodes[name], HEALTHY_SECONDS)


def release(cluster: Cluster, name: str, *, switching: bool) -> None:
    """Let a node boot at once. If the cluster is still `switching` it off and on, that has to end first."""
    driver, node = cluster.lab.driver, cluster.nodes[name]
    try:
        for one in cluster.nodes.values():
            driver.slow_down_bmc(one, 0)
        driver.start_bmc(node, node.bmc.address or str(cluster.lab.gateway))
        if switching:
            wait_on(cluster, name)
    finally:
        driver.delay_boot(node, 0)
        cluster.kill(name)


def scenario(cluster: Cluster, kind: str, name: str) -> Scenario:
    """Return a fault. For `follower` and `leader`, two VMs move to such a node, as many as the busiest usually has."""
    # Each loss of the DC elects another one. If that is never the leader, the run doesn't count for the ratio.
    for _attempt in range(10 if name == "leader" else 0):
        if (dc := cluster.dc()) == cluster.leader():
            break
        play(cluster, scenario_on(dc, cluster))
    if name == "leader":
        found = scenario_on(cluster.leader(), cluster)
    elif name == "follower":
        found = scenario_on(next(one for one in cluster.nodes if one not in {cluster.dc(), cluster.leader()}), cluster)
    else:
        found = next(one for one in SCENARIOS if one.name == name.removesuffix("_slow"))
    return dataclasses.replace(
        found,
        name=name,
        within=WITHIN_SECONDS,
        before=((partial(prepare, latency=SLOW_BMC_SECONDS if name.endswith("_slow") else 0), "busy"),),
        heal=((partial(release, switching=kind == "ours"), "busy"),),
        # No VM waits for a slow BMC, so the old copy, which can neither write nor be reached, outlives the new start.
        copies=name == "cut_slow",
    )


def in_vain(cluster: Cluster) -> Object:
    """Pull the cords of a node of the baseline, which doesn't recover from that."""
    wait(cluster.ill, HEALTHY_SECONDS)
    trial = begin(cluster, next(one for one in SCENARIOS if one.name == "power"))
    with suppress(Failure):
        wait(lambda: unmoved(cluster, trial), IN_VAIN_SECONDS)
    moved = None if unmoved(cluster, trial) else max(elsewhere(cluster, trial).values())
    stalls = [cluster.acks.stall(one, trial.start, time.monotonic()) for one in cluster.guests if one not in trial.hit]
    return {"elsewhere": moved, "stall": max(stalls, default=0.0), "wrong": [], "events": {}}


def next_fault(found: dict[str, list[Object]], faults: list[str], count: int) -> str | None:
    """Return the fault that is furthest from `count` runs, so that all have about as many whenever the time is over."""
    done = {name: len(found.get(name, [])) * DIVISORS.get(name, 1) for name in faults}
    return min((name for name in faults if done[name] < count), key=done.__getitem__, default=None)


def trials(cluster: Cluster, kind: str, found: Results, options: argparse.Namespace, end: float) -> None:
    """Add runs until there are enough, or the next one would outlast `end`. Each fault gets at least one."""
    own, taken = found.setdefault(kind, {}), 0.0
    faults = [name for name in FAULTS[kind] if name in options.faults]
    last = kind == "baseline" and "power" in faults and not own.get("power")
    faults, end = [name for name in faults if (kind, name) != ("baseline", "power")], end - last * IN_VAIN_SECONDS
    while (name := next_fault(own, faults, options.runs)) and (time.monotonic() + taken < end or not own.get(name)):
        start = time.monotonic()
        if kind == "ours" and name.startswith(("power", "cut")):
            for node in cluster.nodes:
                cluster.run(node, f"{PYTHON} -", stdin=SETTLE.encode())
        result = _crowd.measure(cluster) if name == "crowd" else run(cluster, scenario(cluster, kind, name))
        taken = time.monotonic() - start
        save(found, kind, name, result | {"seconds": round(taken)})
    if last:
        save(found, kind, "power", in_vain(cluster))


def save(found: Results, kind: str, name: str, result: Object) -> None:
    """Add a run to the results and to their file."""
    commit = subprocess.run(("git", "rev-parse", "--short", "HEAD"), cwd=ROOT, capture_output=True, check=False).stdout
    runs = found[kind].setdefault(name, [])
    runs.append(result | {"commit": commit.decode().strip()})
    print(f"{len(runs):2} {name}, {TITLES[kind]}: {result}", file=sys.stderr, flush=True)
    kept("new").write_text(json.dumps(found, indent=1) + "\n")
    kept("new").replace(kept("runs"))


def run(cluster: Cluster, fault: Scenario) -> Object:
    """Run a fault once. `leads` counts whether its node was Pacemaker's DC, and the leader of the monitors."""
    trial = play(cluster, fault)
    if trial.wrong:
        save_journals(cluster, trial)
    leads = sum(trial.targets[role] == trial.targets["busy"] for role in ("dc", "leader"))
    result: Object = {"elsewhere": max(trial.moved, default=None), "stall": trial.stall, "wrong": trial.wrong}
    return result | {"leads": leads, "events": events(cluster, trial)}


def kept(name: str) -> Path:
    """Return a file of results."""
    OUTPUT.mkdir(parents=True, exist_ok=True)
    return OUTPUT / f"failover-{name}.json"


def add(bench: Bench, kind: str, found: dict[str, list[Object]]) -> None:
    """Add the figures of one kind of lab. Call this for the baseline first."""
    suffix = WITH_DEFAULTS if kind == "baseline" else ""
    for name, runs in ((name, found[name]) for name in TABLE if found.get(name)):
        words, target = TABLE[name]
        # A run in which a VM didn't start elsewhere counts as the whole wait.
        limit = IN_VAIN_SECONDS if (kind, name) == ("baseline", "power") else WITHIN_SECONDS
        figures = (
            (f"failover {words}", [each["elsewhere"] or limit for each in runs], target),
            (f"{STALL} {words}", [each["stall"] for each in runs], "5 s"),
        )
        for title, values, bound in figures:
            metric, never = f"{title}, 95th percentile", p95(values) == limit
            theirs = next((one for one in bench.figures if one["metric"] == metric + WITH_DEFAULTS), None)
            note = "no failover in that time" if never else f"median {statistics.median(values):.1f} s"
            note += f", longest {max(values):.1f} s, at {' and '.join(sorted({each['commit'] for each in runs}))}"
            remarks = {"target": "" if suffix else bound, "note": note}
            bench.add(metric + suffix, values, "s", of=p95, against=theirs if p95(values) else None, **remarks)
    wrong = [float(len(each["wrong"])) for name, runs in found.items() if name != "crowd" for each in runs]
    bench.add(f"failed checks in all failovers{suffix}", wrong, "", of=sum, target="" if suffix else "0")


def add_ratios(bench: Bench, ours: dict[str, list[Object]], baseline: dict[str, list[Object]]) -> None:
    """Add the figures about `killed` that compare two kinds of runs, if there are both."""

    def seconds(runs: list[Object], key: str = "elsewhere") -> list[float]:
        return [each[key] or WITHIN_SECONDS for each in runs]

    def ratio(metric: str, one: float, other: float, target: str) -> None:
        bench.add(metric, [one / other], "", target=target, note=f"{one:.1f} s against {other:.1f} s")

    median, killed, theirs = statistics.median, ours.get("killed", []), baseline.get("killed")
    if not killed:
        return
    for what, key, how, target in SHARES if theirs else ():
        one, other = ((median if how == "median" else p95)(seconds(runs or [], key)) for runs in (killed, theirs))
        ratio(f"{what} {TABLE['killed'][0]}, {how}, as a share of the defaults", one, other, target)
    losses = killed + ours.get("follower", []) + ours.get("leader", [])
    both, none = ([each for each in losses if each["leads"] == roles] for roles in (2, 0))
    if both and none:
        metric = "failover of the DC and leader, against a node that is neither"
        ratio(metric, median(seconds(both)), median(seconds(none)), "1.3")
    if crowd := ours.get("crowd"):
        metric = f"failover of {len(_crowd.NAMES)} VMs, against their direct start and a usual failover"
        ratio(metric, median(seconds(crowd)), median(seconds(crowd, "direct")) + median(seconds(killed)), "1.3")


def timelines(title: str, found: dict[str, list[Object]]) -> dict[str, dict[str, float]]:
    """Return a row of the picture for each fault, with the medians of its events."""
    return {
        f"{name}, {title}": {
            event: statistics.median(times)
            for event in EVENTS
            if (times := [each["events"][event] for each in of if event in each["events"]])
        }
        for name, of in found.items()
        if name != "crowd" and any(each["events"] for each in of)
    }


def measure(kind: str, found: Results, options: argparse.Namespace, end: float) -> None:
    """Run faults on the lab, and leave time for the baseline. Build the lab if it is our own, or for the baseline."""
    own, start = OWN_LAB.inventory == INVENTORY, time.monotonic()
    if own:
        os.environ.update(OWN_LAB.environment)
        OWN_LAB.create()
    elif kind == "baseline":
        recreate(INVENTORY)
    if kind == "baseline" or own:
        ansible("playbooks/site.yml", *(("-e", "ha_enabled=false") if kind == "baseline" else ()))
    with Cluster(INVENTORY) as cluster:
        cluster.install_witness()
        if kind == "baseline":
            install(cluster)
        elif lacks(found, "baseline", options):
            # The second lab takes as long to build.
            now = time.monotonic()
            end = now + OUR_SHARE * (end - now - (now - start))
        trials(cluster, kind, found, options, end)
    if own:
        OWN_LAB("down", "--keep-snapshots")


def lacks(found: Results, kind: str, options: argparse.Namespace) -> bool:
    """Whether a kind of lab has runs to do."""
    runs = found.get(kind, {})
    faults = [name for name in FAULTS[kind] if name in options.faults and options.only in (None, kind)]
    needed = [name for name in faults if (kind, name) != ("baseline", "power") or not runs.get(name)]
    return next_fault(runs, needed, options.runs) is not None


def report(found: Results) -> None:
    """Print and save the figures, and draw the picture."""
    bench, kinds = Bench("failover"), [kind for kind in TITLES if found.get(kind)]
    for kind in reversed(kinds):
        add(bench, kind, found[kind])
    add_ratios(bench, found.get("ours", {}), found.get("baseline", {}))
    bench.finish()
    rows = {key: value for kind in kinds for key, value in timelines(TITLES[kind], found[kind]).items()}
    (OUTPUT / "failover.svg").write_text(svg("From the fault until the guest answers, medians in seconds", rows))


def main() -> None:
    """Run the benchmark."""
    top, given = argparse.ArgumentParser(description=(__doc__ or "").partition("\n")[0]), os.environ.get
    top.add_argument("--runs", type=int, default=given("RUNS") or 20, help="runs in all; 0 only shows the saved ones")
    top.add_argument("--minutes", type=float, default=given("MINUTES") or math.inf, help="stop after about this time")
    top.add_argument("--only", choices=TITLES, default=given("KIND") or None, help="run only this kind of lab")
    top.add_argument("--faults", nargs="+", default=given("ONLY", "").split() or list(TABLE), help="run only these")
    options = top.parse_args()
    if unknown := set(options.faults) - set(FAULTS["ours"]):
        top.error(f"there is no fault {', '.join(sorted(unknown))}; choose from {', '.join(FAULTS['ours'])}")
    end = time.monotonic() + 60 * options.minutes
    found: Results = json.loads(kept("runs").read_text()) if kept("runs").exists() else {}
    try:
        for kind in TITLES:
            if lacks(found, kind, options):
                measure(kind, found, options, end)
    finally:
        report(found)


if __name__ == "__main__":
    main()
