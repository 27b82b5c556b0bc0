"""Let the mains fail on a running cluster with simulated UPSs, and check that everything stops in time and comes back.

    python tests/faults/field_power.py INVENTORY

site.yml runs with the edited inventory, INVENTORY-edited: one UPS for all nodes but the last, which has its own. NUT's
driver dummy-ups reads the state of a UPS from a file. At boot, each node has mains again.
"""

from __future__ import annotations

import sys
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from edited import Site

from tests.lab.harness.basics import Outcome, expect, report, succeed, wait
from tests.lab.harness.cluster import Cluster

# The file of the driver; systemd-tmpfiles copies the other one to it at boot.
STATE, AT_BOOT = "/run/lab-ups.dev", "/etc/lab-ups.dev"
BOOT_RULE = f"C {STATE} 0644 - - - {AT_BOOT}"
MAINS, LOW = ("battery.runtime: 3600", "ups.status: OL"), ("battery.runtime: {}", "ups.status: OB")
# ha_ups_seconds, and the time until upsmon reacts. A real UPS would have counted down meanwhile.
SECONDS, NOTICE = 180, 40
HEALTHY_SECONDS = 900.0
# Has the guest ignore its power button.
DEAF = (
    'sudo sh -c \'mkdir -p /etc/systemd/logind.conf.d && printf "[Login]\\nHandlePowerKey=ignore\\n"'
    " > /etc/systemd/logind.conf.d/deaf.conf && systemctl restart systemd-logind && sync'"
)
HEARING = "sudo rm /etc/systemd/logind.conf.d/deaf.conf && sudo systemctl restart systemd-logind && sync"


def write(cluster: Cluster, names: list[str], lines: tuple[str, ...], path: str = STATE) -> None:
    """Set the state of UPSs, by the nodes that run their drivers. The status comes last: it depends on the runtime."""
    text = "\\n".join(lines).format(SECONDS - 1)
    for name in names:
        cluster.run(name, f"printf '{text}\\n' > {path}.new && mv {path}.new {path}")


def edited(tree: Any, nodes: list[str]) -> Any:
    """Return the inventory with UPSs, and with one VM that is more important than the others."""
    ups = {"driver": "dummy-ups", "port": STATE}
    tree["nodes"]["vars"] |= {"ha_ups": [ups | {"server": nodes[0]}], "ha_ups_seconds": SECONDS}
    tree["nodes"]["hosts"][nodes[-1]]["ha_ups"] = [ups]
    tree["vms"]["hosts"]["db1"] = (tree["vms"]["hosts"]["db1"] or {}) | {"vm_priority": 10}
    return tree


def one_node(cluster: Cluster, nodes: list[str], runs: dict[str, str]) -> Iterator[str]:
    """Only the UPS of the last node runs low: its guests migrate."""
    write(cluster, nodes[-1:], LOW)
    cluster.wait_off(nodes[-1])
    yield from (f"{guest} was restarted" for guest in cluster.restarted(runs))
    yield from (f"{name} is off, too" for name in cluster.off() if name != nodes[-1])
    cluster.start(nodes[-1])


def short(cluster: Cluster, nodes: list[str], runs: dict[str, str]) -> Iterator[str]:
    """The mains return while the guests shut down: these start again, and no node goes off."""
    drivers = [nodes[0], nodes[-1]]
    write(cluster, drivers, LOW)
    wait(lambda: [] if cluster.silent(3) else ["no guest shuts down"], SECONDS)
    write(cluster, drivers, MAINS)
    wait(cluster.silent, HEALTHY_SECONDS)
    yield from (f"{name} is off" for name in cluster.off())
    again = cluster.restarted(runs)
    yield from [] if again else ["no guest was shut down"]
    yield from ["db1 was shut down, although the mains were back"] if "db1" in again else []


def stops(cluster: Cluster, nodes: list[str], cause: Callable[[], object]) -> Iterator[str]:
    """Everything stops in time, db1 last, although another guest ignores its shutdown."""
    deaf = next((guest for guest in cluster.guests if guest != "db1"), "db1")
    cluster.on(deaf, DEAF)
    begin = time.monotonic()
    cause()
    cluster.wait_off(*nodes)
    seconds = time.monotonic() - begin
    last = {guest: cluster.acks.of[guest][-1].time for guest in cluster.guests}
    others = [when for guest, when in last.items() if guest not in ("db1", deaf)]
    yield from [f"the nodes took {seconds:.0f} s"] if seconds > SECONDS + NOTICE else []
    yield from ["db1 was shut down before guests with a lower priority"] if last["db1"] < max(others, default=0) else []
    print(f"        all nodes off after {seconds:.0f} s; {deaf} ignored its shutdown", flush=True)
    cluster.start(*nodes)
    wait(cluster.silent, HEALTHY_SECONDS)
    # This also waits for its SSH server, which starts after the witness.
    yield from (f"{deaf} {problem}" for problem in cluster.lost(deaf))
    cluster.on(deaf, HEARING)


def all_nodes(cluster: Cluster, nodes: list[str], _runs: dict[str, str]) -> Iterator[str]:
    """Both UPSs run low."""
    yield from stops(cluster, nodes, lambda: write(cluster, [nodes[0], nodes[-1]], LOW))


def by_hand(cluster: Cluster, nodes: list[str], _runs: dict[str, str]) -> Iterator[str]:
    """An administrator stops everything in a hurry."""
    hurry = f"emergency=true stop_timeout={SECONDS}"
    yield from stops(cluster, nodes, lambda: succeed(cluster.inventory, "cluster_stop", "-e", hurry))


TRIALS = {
    "the UPS of one node runs low": one_node,
    "the mains return in the middle": short,
    "the UPSs of all nodes run low": all_nodes,
    "an emergency stop by hand": by_hand,
}


def trials(cluster: Cluster) -> Iterator[Outcome]:
    """Run all trials."""
    nodes = list(cluster.nodes)
    for title, trial in TRIALS.items():
        wait(cluster.ill, HEALTHY_SECONDS)
        found = list(trial(cluster, nodes, cluster.runs()))
        wait(cluster.ill, HEALTHY_SECONDS)
        yield title, found + [f"{guest} {problem}" for guest in cluster.guests for problem in cluster.lost(guest)]


def cases(inventory: Path) -> Iterator[Outcome]:
    """Set up the UPSs, run all trials, and stop the monitoring."""
    site = Site(inventory)
    with Cluster(inventory) as cluster:
        cluster.install_witness()
        wait(cluster.ill, HEALTHY_SECONDS)
        for name in cluster.nodes:
            cluster.on(name, f"echo '{BOOT_RULE}' > /etc/tmpfiles.d/lab-ups.conf")
        for path in (AT_BOOT, STATE):
            write(cluster, list(cluster.nodes), MAINS, path)
        expect(not site.play(edited(site.tree(), list(cluster.nodes))).status, "site.yml failed")
        try:
            yield from trials(cluster)
        finally:
            tree = site.tree()
            tree["nodes"]["vars"]["ha_ups"] = []
            expect(not site.play(tree).status, "site.yml failed")


if __name__ == "__main__":
    report(cases(Path(sys.argv[1]).resolve()))
