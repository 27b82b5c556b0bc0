"""Measure how long VMs are down after their node loses power or falls silent, and how long VMs on other nodes stall.

    python benchmarks/failover.py [--runs 20] [--only ours|baseline] [--faults killed cut]

The faults: `killed` is a loss of power, `cut` a node that has power but stays silent, `power` one whose BMC can't say,
and `pause_deaf` one that returns just in time.

Needs a converged lab (INVENTORY). Each run is a fault of test-faults with all its checks. For the baseline, the lab is
then recreated with the defaults of Pacemaker, VirtualDomain and Ceph (_defaults.py), and left like that. Writes to
build/bench: failover.json has the figures, failover.svg is a picture of the medians, and failover-ours.json and
failover-baseline.json have the single runs.
"""

from __future__ import annotations

import argparse
import dataclasses
import json
import math
import re
import statistics
import sys
from contextlib import ExitStack
from pathlib import Path

from _bench import INVENTORY, OUTPUT, Bench, Object, ansible
from _defaults import install
from _timeline import EVENTS, svg

from tests.lab.harness.basics import recreate
from tests.lab.harness.cluster import Cluster
from tests.lab.harness.scenarios import SCENARIOS
from tests.lab.harness.trial import Trial, play, row

# The defaults never fail over without a BMC, and fence a node that pauses.
FAULTS = {"ours": ("killed", "cut", "power", "pause_deaf"), "baseline": ("killed", "cut")}
WITHIN_SECONDS = 300.0
# A server's firmware takes minutes. A node of the lab would boot at once, on the cores that start its VMs elsewhere.
FIRMWARE_SECONDS = 8.0
TITLES = {"ours": "cairn.hci", "baseline": "defaults"}
# The name and the target of the figure for each fault that moves VMs.
FAILOVERS = {
    "killed": ("failover after a loss of power", "6.5 s"),
    "cut": ("failover after a node falls silent", "15 s"),
    "power": ("failover after a node and its BMC lose power", "15 s"),
}
STALL = ("stall of the disks of VMs on other nodes", "5 s")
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


def trials(cluster: Cluster, kind: str, count: int, faults: list[str]) -> None:
    """Run the faults in turn, and save all results after each run."""
    found: dict[str, list[Object]] = {name: [] for name in FAULTS[kind] if name in faults}
    scenarios = {scenario.name: scenario for scenario in SCENARIOS}
    for number in range(count):
        for name, results in found.items():
            trial = play(cluster, dataclasses.replace(scenarios[name], within=WITHIN_SECONDS, stall=0))
            print(f"{number + 1:2} {row(trial)}", file=sys.stderr, flush=True)
            if trial.wrong:
                save_journals(cluster, trial)
            result: Object = {"elsewhere": max(trial.moved, default=None), "stall": trial.stall, "wrong": trial.wrong}
            results.append(result | {"events": events(cluster, trial)})
            kept(kind).write_text(json.dumps(found, indent=1) + "\n")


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
    values[STALL] = [each["stall"] for of in found.values() for each in of]
    for (title, target), each in values.items():
        metric = f"{title}, 95th percentile"
        against = next((figure for figure in bench.figures if figure["metric"] == metric + WITH_DEFAULTS), None)
        note = f"median {statistics.median(each):.1f} s, longest {max(each):.1f} s"
        bench.add(metric + suffix, each, "s", of=p95, against=against, target="" if suffix else target, note=note)
    wrong = [float(len(each["wrong"])) for of in found.values() for each in of]
    bench.add(f"failed checks in all failovers{suffix}", wrong, "", of=sum, target="" if suffix else "0")


def timelines(title: str, found: dict[str, list[Object]]) -> dict[str, dict[str, float]]:
    """Return a row of the picture for each fault, with the medians of its events."""
    return {
        f"{name}, {title}": {
            event: statistics.median(times)
            for event in EVENTS
            if (times := [each["events"][event] for each in of if event in each["events"]])
        }
        for name, of in found.items()
    }


def measure(kind: str, count: int, faults: list[str]) -> None:
    """Run faults on the lab; for the baseline, recreate the lab first."""
    if kind == "baseline":
        recreate(INVENTORY)
        ansible("playbooks/site.yml", "-e", "ha_enabled=false")
    with Cluster(INVENTORY) as cluster, ExitStack() as undo:
        for node in cluster.nodes.values():
            cluster.lab.driver.delay_boot(node, FIRMWARE_SECONDS)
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
    top.add_argument("--faults", nargs="+", choices=FAULTS["ours"], default=FAULTS["ours"], help="run only these")
    options = top.parse_args()
    for kind in TITLES:
        if options.runs and options.only in (None, kind):
            measure(kind, options.runs, options.faults)
    found = {kind: json.loads(kept(kind).read_text()) for kind in TITLES if kept(kind).exists()}
    bench = Bench("failover")
    for kind in reversed(found):
        add(bench, kind, found[kind])
    bench.finish()
    rows = {key: value for kind in found for key, value in timelines(TITLES[kind], found[kind]).items()}
    (OUTPUT / "failover.svg").write_text(svg("From the fault until the guest answers, medians in seconds", rows))


if __name__ == "__main__":
    main()
