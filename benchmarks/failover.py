"""Measure how long VMs are down after their node loses power or falls silent, and how long VMs on other nodes stall.

    python benchmarks/failover.py [--runs 20] [--only ours|baseline] [--faults killed cut]

The faults: `killed` is a loss of power, `cut` a node that has power but stays silent, `power` one whose BMC can't say,
and `pause_deaf` one that returns just in time. `follower` is a loss of power of a node that leads neither Pacemaker nor
the monitors, `leader` of one that leads both, and `crowd` of one with 30 VMs (_crowd.py). These get a fifth, a seventh
and a tenth of the runs. ONLY in the environment selects faults, too.

Needs a converged lab (INVENTORY); build/lab-faults/hosts is rebuilt. Each run is a fault of test-outages with all
its checks. For the baseline, the lab is then recreated with the same VMs and the defaults of Pacemaker, VirtualDomain
and Ceph (_defaults.py), and left like that. Writes to build/bench: failover.json has the figures, failover.svg is a
picture of the medians, and failover-ours.json and failover-baseline.json have the single runs.
"""

from __future__ import annotations

import argparse
import dataclasses
import json
import math
import os
import re
import statistics
import sys
from contextlib import ExitStack
from pathlib import Path

import _crowd
from _bench import INVENTORY, OUTPUT, Bench, Object, ansible
from _defaults import install
from _timeline import EVENTS, svg

from tests.lab.harness.basics import recreate
from tests.lab.harness.cluster import Cluster
from tests.lab.harness.labs import Lab
from tests.lab.harness.scenarios import SCENARIOS, Scenario
from tests.lab.harness.trial import Trial, play

# The defaults never fail over without a BMC, and fence a node that pauses.
FAULTS = {
    "ours": ("killed", "follower", "leader", "cut", "power", "pause_deaf", "crowd"),
    "baseline": ("killed", "cut"),
}
OWN_LAB = Lab("faults")
WITHIN_SECONDS = 300.0
# A server's firmware takes minutes. A node of the lab would boot at once, on the cores that start its VMs elsewhere.
# These times outlast a failover. With less, the defaults would get the lost OSD back, and start VMs on the lost node.
FIRMWARE_SECONDS = {"ours": 8.0, "baseline": 30.0}
TITLES = {"ours": "cairn.hci", "baseline": "defaults"}
# The name and the target of the figure for each fault that moves VMs.
FAILOVERS = {
    "killed": ("failover after a loss of power", "6.5 s"),
    "cut": ("failover after a node falls silent", "15 s"),
    "power": ("failover after a node and its BMC lose power", "15 s"),
}
STALL = ("stall of the disks of VMs on other nodes", "5 s")
# For a loss of power, as a share of the time with the defaults: what is measured, how, and the target.
SHARES = (
    ("failover", "elsewhere", "median", "0.18"),
    ("failover", "elsewhere", "95th percentile", "0.22"),
    ("stall of the disks of other VMs", "stall", "median", "0.1"),
)
WITH_DEFAULTS = ", with the defaults"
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
    """Return the loss of power, after making a node the busiest."""
    ansible("playbooks/vm/migrate.yml", "-e", f"vms={','.join(list(cluster.guests)[:2])}", "-e", f"to={node}")
    return next(one for one in SCENARIOS if one.name == "killed")


def scenario(cluster: Cluster, name: str) -> Scenario:
    """Return a fault. For `follower` and `leader`, two VMs move to such a node, as many as the busiest usually has."""
    # Each loss of the DC elects another one. If that is never the leader, the run doesn't count for the ratio.
    for _attempt in range(10 if name == "leader" else 0):
        if (dc := cluster.dc()) == cluster.leader():
            break
        play(cluster, dataclasses.replace(scenario_on(dc, cluster), within=WITHIN_SECONDS, stall=0))
    if name == "leader":
        found = scenario_on(cluster.leader(), cluster)
    elif name == "follower":
        found = scenario_on(next(one for one in cluster.nodes if one not in {cluster.dc(), cluster.leader()}), cluster)
    else:
        found = next(one for one in SCENARIOS if one.name == name)
    return dataclasses.replace(found, within=WITHIN_SECONDS, stall=0)


def trials(cluster: Cluster, kind: str, count: int, faults: list[str]) -> None:
    """Run the faults, and save all results after each run."""
    found: dict[str, list[Object]] = {name: [] for name in FAULTS[kind] if name in faults}
    for name, results in found.items():
        for number in range(math.ceil(count / {"follower": 5, "leader": 7, "crowd": 10}.get(name, 1))):
            results.append(_crowd.measure(cluster) if name == "crowd" else run(cluster, scenario(cluster, name)))
            print(f"{number + 1:2} {name}: {results[-1]}", file=sys.stderr, flush=True)
            kept(kind).write_text(json.dumps(found, indent=1) + "\n")


def run(cluster: Cluster, fault: Scenario) -> Object:
    """Run a fault once. `leads` counts whether its node was Pacemaker's DC, and the leader of the monitors."""
    trial = play(cluster, fault)
    if trial.wrong:
        save_journals(cluster, trial)
    leads = sum(trial.targets[role] == trial.targets["busy"] for role in ("dc", "leader"))
    result: Object = {"elsewhere": max(trial.moved, default=None), "stall": trial.stall, "wrong": trial.wrong}
    return result | {"leads": leads, "events": events(cluster, trial)}


def kept(kind: str) -> Path:
    """Return the file with the results of one kind of lab."""
    OUTPUT.mkdir(parents=True, exist_ok=True)
    return OUTPUT / f"failover-{kind}.json"


def add(bench: Bench, kind: str, found: dict[str, list[Object]]) -> None:
    """Add the figures of one kind of lab. Call this for the baseline first."""
    suffix = WITH_DEFAULTS if kind == "baseline" else ""
    # A VM that didn't start elsewhere in time counts as WITHIN_SECONDS.
    values = {
        FAILOVERS[name]: [each["elsewhere"] or WITHIN_SECONDS for each in of]
        for name, of in found.items()
        if name in FAILOVERS
    }
    runs = [each for name, of in found.items() if name != "crowd" for each in of]
    values |= {STALL: [each["stall"] for each in runs]} if runs else {}
    for (title, target), each in values.items():
        metric = f"{title}, 95th percentile"
        against = next((figure for figure in bench.figures if figure["metric"] == metric + WITH_DEFAULTS), None)
        note = f"median {statistics.median(each):.1f} s, longest {max(each):.1f} s"
        bench.add(metric + suffix, each, "s", of=p95, against=against, target="" if suffix else target, note=note)
    wrong = [float(len(each["wrong"])) for each in runs]
    bench.add(f"failed checks in all failovers{suffix}", wrong, "", of=sum, target="" if suffix else "0")


def add_ratios(bench: Bench, ours: dict[str, list[Object]], baseline: dict[str, list[Object]]) -> None:
    """Add the figures about a loss of power that compare two kinds of runs, if there are both."""

    def seconds(runs: list[Object], key: str = "elsewhere") -> list[float]:
        return [each[key] or WITHIN_SECONDS for each in runs]

    def ratio(metric: str, one: float, other: float, target: str) -> None:
        bench.add(metric, [one / other], "", target=target, note=f"{one:.1f} s against {other:.1f} s")

    median, killed, theirs = statistics.median, ours.get("killed", []), baseline.get("killed")
    if not killed:
        return
    for what, key, how, target in SHARES if theirs else ():
        one, other = ((median if how == "median" else p95)(seconds(runs or [], key)) for runs in (killed, theirs))
        ratio(f"{what} after a loss of power, {how}, as a share of the defaults", one, other, target)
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
        if name != "crowd"
    }


def measure(kind: str, count: int, faults: list[str]) -> None:
    """Run faults on the lab. Build the lab first if it is our own, or for the baseline."""
    own = OWN_LAB.inventory == INVENTORY
    if own:
        os.environ.update(OWN_LAB.environment)
        OWN_LAB.create()
    elif kind == "baseline":
        recreate(INVENTORY)
    if kind == "baseline" or own:
        ansible("playbooks/site.yml", *(("-e", "ha_enabled=false") if kind == "baseline" else ()))
    with Cluster(INVENTORY) as cluster, ExitStack() as undo:
        for node in cluster.nodes.values():
            cluster.lab.driver.delay_boot(node, FIRMWARE_SECONDS[kind])
            undo.callback(cluster.lab.driver.delay_boot, node, 0)
        cluster.install_witness()
        if kind == "baseline":
            install(cluster)
        trials(cluster, kind, count, faults)


def main() -> None:
    """Run the benchmark."""
    top = argparse.ArgumentParser(description=(__doc__ or "").partition("\n")[0])
    top.add_argument("--runs", type=int, default=20, help="number of runs; 0 only shows the last results")
    top.add_argument("--only", choices=TITLES, help="run only one kind; show the last results of the other")
    chosen = os.environ.get("ONLY", "").split() or FAULTS["ours"]
    top.add_argument("--faults", nargs="+", choices=FAULTS["ours"], default=chosen, help="run only these")
    options = top.parse_args()
    if unknown := set(options.faults) - set(FAULTS["ours"]):
        top.error(f"ONLY has {', '.join(sorted(unknown))}; choose from {', '.join(FAULTS['ours'])}")
    for kind in TITLES:
        if options.runs and options.only in (None, kind):
            measure(kind, options.runs, options.faults)
    found = {kind: json.loads(kept(kind).read_text()) for kind in TITLES if kept(kind).exists()}
    bench = Bench("failover")
    for kind in reversed(found):
        add(bench, kind, found[kind])
    add_ratios(bench, found.get("ours", {}), found.get("baseline", {}))
    bench.finish()
    rows = {key: value for kind in found for key, value in timelines(TITLES[kind], found[kind]).items()}
    (OUTPUT / "failover.svg").write_text(svg("From the fault until the guest answers, medians in seconds", rows))


if __name__ == "__main__":
    main()
