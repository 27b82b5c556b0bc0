"""Test the balance, the placement of a new VM, and nodes that sleep.

    python tests/acceptance/years/night.py INVENTORY built|balanced|placed|scheduled|asleep|morning|needed|wanted

Each test continues with the lab of the one before; the first one recreates it.
"""

from __future__ import annotations

import json
import re
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any
from xml.etree import ElementTree as ET

from tests.lab.harness.basics import Played, expect, extra_inventory, main, play, recreate, succeed, wait
from tests.lab.harness.cluster import Cluster

SLEEPERS = ("node4", "node5", "node6")
LONG = 600


def where(cluster: Cluster) -> dict[str, str]:
    """Return the node of each running VM."""
    shown = ET.fromstring(cluster.ask("crm_mon -1 --output-as=xml"))
    started = shown.iterfind("resources/resource[@role='Started'][@resource_agent='ocf:cairn:vm']")
    return {one.attrib["id"].removeprefix("vm-"): one[0].attrib["name"] for one in started}


@contextmanager
def undisturbed(inventory: Path) -> Iterator[Cluster]:
    """Fail if a VM restarts or a node is fenced meanwhile."""
    with Cluster(inventory, group="none", slow=4) as cluster:
        since, before = int(time.time()), where(cluster)
        yield cluster
        command = f"journalctl -u pacemaker --since @{since}"
        log = "".join(cluster.on(node, command).stdout.decode() for node in cluster.nodes if node not in cluster.off())
        expect("Result of migrate_from operation for vm-" in log, "the journals show no migration")
        wrong = re.findall(rf"Result of start operation for vm-(?:{'|'.join(before)}) .*|Requesting fencing.*", log)
        expect(not wrong and before.keys() <= where(cluster).keys(), f"a VM was stopped, or a node fenced: {wrong}")


def run(inventory: Path, playbook: str, *words: str, nodes: dict[str, Any] | None = None) -> Played:
    """Run a playbook with one more VM, and more variables of nodes."""
    with extra_inventory({"vms": {"hosts": {"new": {}}}, "nodes": nodes or {}}) as more:
        return play(inventory, playbook, "-i", more, *words)


def hours(cluster: Cluster, begin: int, end: int) -> list[str]:
    """Return a window, from minutes after now."""
    return ["-".join(cluster.ask(f"date -d '{minutes} min' +%H:%M").strip() for minutes in (begin, end))]


def set_hours(cluster: Cluster, begin: int, end: int) -> None:
    """Change ha_sleep behind the back of site.yml, which would wake the nodes."""
    value = json.dumps(hours(cluster, begin, end))
    for node in SLEEPERS:
        pair = ET.tostring(ET.Element("nvpair", id=f"cairn-attributes.cairn-sleep-hours-{node}", value=value))
        cluster.run("node1", "cibadmin --modify --xml-pipe", stdin=pair)


def await_stages(cluster: Cluster, *wanted: str) -> None:
    """Wait until the nodes with ha_sleep are in these stages, and exactly those that are asleep have no power."""

    def others() -> list[str]:
        time.sleep(5)
        nodes = ET.fromstring(cluster.ask("cibadmin --query --scope nodes") or "<none/>")
        found = [json.loads(one.attrib["value"]) for one in nodes.iterfind(".//nvpair[@name='cairn-sleep']")]
        dark = [node for node in cluster.off() if node in SLEEPERS]
        reached = sorted(one[0] for one in found) == sorted(wanted) and len(dark) == wanted.count("asleep")
        return [] if reached else [f"{found}; off: {dark}"]

    wait(others, LONG)


def built(inventory: Path) -> None:
    """Create the lab."""
    recreate(inventory)
    with Cluster(inventory, group="none", slow=4) as cluster:
        # With LAB_PACKAGES, it has the packages of a full member. apt installs and starts the other kind instead.
        cluster.on("node6", "apt-get remove -y corosync pacemaker", seconds=LONG)
    succeed(inventory, "site")
    print("6 nodes, of which 3 have no disks and 1 has no vote")


def balanced(inventory: Path) -> None:
    """A cluster whose node was drained, and came back empty, is balanced by one command."""
    with undisturbed(inventory) as cluster:
        node = where(cluster)["vm1"]
        succeed(inventory, "drain", "-e", f"node={node}")
        # As after a failure, its VMs don't return.
        cluster.ask("cibadmin --delete-all --force --xpath \"//rsc_location[starts-with(@id, 'drained-')]\"")
        succeed(inventory, "undrain", "-e", f"node={node}")
        before = where(cluster)
        expect(node not in before.values(), f"{node} is not empty")
        for words in ((), ("--check", "-e", "apply=true")):
            text = play(inventory, "balance", "-e", "measure_seconds=0", *words).text
            expect("the imbalance from" in text and where(cluster) == before, "there is no plan, or it moved VMs")
        since = time.monotonic()
        done = play(inventory, "balance", "-e", "apply=true")
        seconds, after = time.monotonic() - since, where(cluster)
        planned = dict(re.findall(r"(vm\d) node\d (node\d)", done.text))
        expect(not done.status and node in planned.values() and after == before | planned, f"{after} is not the plan")
        status = play(inventory, "balance", "-e", "apply=true", "-e", "measure_seconds=0").status
        expect(not status and where(cluster) == after, "a second run fails, or moves more")
    points = re.findall("imbalance (from .*?) points", done.text)[0]
    print(f"{len(planned)} of {len(after)} VMs migrated in {seconds:.0f} s, imbalance {points}, no VM stopped")


def placed(inventory: Path) -> None:
    """A new VM starts where the planner says."""
    with Cluster(inventory, group="none", slow=4) as cluster:
        before = where(cluster)
        done = run(inventory, "site", "--tags", "vm")
        said = re.findall(r"(new starts on (node\d), which keeps .*?\)\.)", done.text)
        expect(
            not done.status and said and where(cluster) == before | {"new": said[0][1]}, "it is not placed as explained"
        )
        expect("cairn-place" not in cluster.ask("cibadmin --query"), "its constraint is left")
    print(said[0][0])


def scheduled(inventory: Path) -> None:
    """The cluster balances itself in the hours of ha_balance."""
    with undisturbed(inventory) as cluster:
        cluster.ask("crm_standby --node node2 --update on")
        cluster.on("node1", "crm_resource --wait", seconds=LONG)
        cluster.ask("crm_standby --node node2 --delete")
        expect("node2" not in where(cluster).values(), "node2 is not empty")
        nodes = {"vars": {"ha_balance": {"hours": hours(cluster, 0, 30), "measure_seconds": 1}}}
        expect(not run(inventory, "site", "--tags", "ha", nodes=nodes).status, "site.yml fails")
        since = time.monotonic()
        command = "until journalctl -u cairn-move -o cat | grep 'The imbalance'; do sleep 5; done"
        said = cluster.on("node1", command, seconds=LONG).stdout.decode().strip()
        expect("node2" in where(cluster).values(), "node2 is still empty")
    print(f"by itself, {time.monotonic() - since:.0f} s after site.yml: {said}")


def asleep(inventory: Path) -> None:
    """The remote node and one member go to sleep. The other member is needed for its vote."""
    with undisturbed(inventory) as cluster:
        nodes = {"hosts": {node: {"ha_sleep": hours(cluster, 0, 120)} for node in SLEEPERS}}
        expect(not run(inventory, "site", "--tags", "ha", nodes=nodes).status, "site.yml fails")
        since = time.monotonic()
        await_stages(cluster, "asleep", "asleep", "needed")
        seconds, dark = time.monotonic() - since, cluster.off()
        text = run(inventory, "status", nodes=nodes).text
        expect(all(one in text for one in ("node6 asleep", "leave no quorum", "HEALTH_OK")), "status.yml is wrong")
        expect("DOES NOT" not in text and "node6 failed" not in text, "status.yml reports a problem")
        done = run(inventory, "site", "--check", nodes=nodes)
        expect(done.status and "node6 is asleep" in done.text and cluster.off() == dark, "check mode does not refuse")
    print(f"{' and '.join(dark)} off after {seconds:.0f} s, a third stays on for the quorum; no VM stopped")


def morning(inventory: Path) -> None:
    """When their hours end, the nodes are switched on, and get VMs."""
    with undisturbed(inventory) as cluster:
        dark = cluster.off()
        set_hours(cluster, -60, 1)
        end = time.time() // 60 * 60 + 60
        await_stages(cluster, "awake", "awake", "needed")
        seconds = time.time() - end
        cluster.on("node1", "systemctl start cairn-move", seconds=LONG)  # It runs already, so this only waits.
        expect(set(dark) <= set(where(cluster).values()), "they got no VMs")
    print(f"{' and '.join(dark)} in service {seconds:.0f} s after their hours, then balanced; no VM stopped")


def needed(inventory: Path) -> None:
    """The node that keeps the schedule fails at night. Its VMs restart, and the others wake the sleepers."""
    with Cluster(inventory, group="none", slow=4) as cluster:
        set_hours(cluster, 1, 120)
        await_stages(cluster, "asleep", "asleep", "needed")
        before, since = where(cluster), time.monotonic()
        cluster.kill_bmc("node1")
        cluster.kill("node1")
        await_stages(cluster, "woken", "woken", "needed")
        seconds, after = time.monotonic() - since, where(cluster)
        cluster.start("node1")
        expect(after.keys() == before.keys() and "node1" not in after.values(), f"not all VMs run: {after}")
        wait(cluster.ill, LONG)
    print(f"both in service {seconds:.0f} s after node1 lost its power; all {len(after)} VMs run")


def wanted(inventory: Path) -> None:
    """site.yml wakes the nodes. Without the variables, it removes the schedule."""
    with Cluster(inventory, group="none", slow=4) as cluster:
        set_hours(cluster, 1, 120)
        await_stages(cluster, "asleep", "asleep", "needed")
        window = json.loads(cluster.ask("crm_attribute --node node6 --name cairn-sleep-hours --query --quiet"))
        nodes = {"hosts": {node: {"ha_sleep": window} for node in SLEEPERS}}
        done = run(inventory, "site", "--tags", "ha,verify", nodes=nodes)
        expect(not done.status and not cluster.off(), "site.yml fails")
        expect(re.findall("changed=([1-9]+)", done.text) == ["1"], "site.yml does more than wake the nodes")
        expect(not run(inventory, "site", "--tags", "ha").status, "site.yml fails without the variables")
        expect(not cluster.succeeds("node1", "systemctl is-active cairn-schedule.timer"), "the timer is left")
    print("site.yml wakes 2 nodes and changes nothing else; without ha_sleep, it removes the timer")


if __name__ == "__main__":
    main(built, balanced, placed, scheduled, asleep, morning, needed, wanted)
