"""Test clusters of up to a hundred nodes, in containers and with the simulators of Pacemaker and Ceph.

    python tests/acceptance/years/hundred.py build/growth/hosts scheduled|planned|grown|remote|spread

`grown` creates the lab and its inventory, after the tests whose times it would spoil.
NODES sets other sizes than "3 16 32"; `remote` needs at least 17.
"""

from __future__ import annotations

import os
import re
import sys
from pathlib import Path
from xml.etree import ElementTree

from host import run, ssh_command

from tests.lab.harness.basics import ROOT, expect, lab_py, main, succeed, wait
from tests.lab.harness.cluster import benchmark

# The cluster's own CRUSH map and rule, with 97 more nodes of four OSDs.
MAP = """set -e; cd $(mktemp -d); timeout 60 ceph osd getcrushmap -o map
for n in $(seq 4 391); do
    crushtool -i map --add-item $n 0.01 osd.$n --loc host more$((n / 4)) --loc root default -o map
done
rule=$(timeout 60 ceph osd pool ls detail | sed -n "s/.* 'vms' .* crush_rule \\([0-9]*\\) .*/\\1/p")
crushtool -i map --test --rule $rule --pool-id 1 --num-rep 3 --min-x 0 --max-x 16383 --show-mappings"""


def ask(command: str) -> str:
    """Run a command on the first node."""
    return run(*ssh_command("10.116.0.11"), command)


def places() -> dict[str, str]:
    """Return the node of each resource that runs."""
    shown = ElementTree.fromstring(ask("nice crm_mon -1 --output-as=xml"))
    started = shown.iterfind("resources/resource[@role='Started'][node]")
    return {one.attrib["id"]: one[0].attrib["name"] for one in started}


def grown(inventory: Path) -> None:
    """site.yml grows a cluster."""
    figures = benchmark("growth", inventory)
    sizes = dict.fromkeys(name.partition(",")[0] for name in figures)
    print(
        "; ".join(f"{n}: {figures[f'{n}, first run']:.0f} s, again {figures[f'{n}, second run']:.0f} s" for n in sizes)
    )


def remote(inventory: Path) -> None:
    """A VM migrates to a remote node, and restarts elsewhere when that is killed."""
    succeed(inventory, "vm/migrate", "-e", "vms=vm1 to=node17")
    before = places()
    expect(before["vm-vm1"] == "node17", "vm1 has not moved")
    lab_py(inventory, "kill", "node17")
    seconds = wait(lambda: ["vm1 does not run"] if places().get("vm-vm1", "node17") == "node17" else [], 600)
    others = {name: node for name, node in before.items() if name.startswith("vm-") and node != "node17"}
    expect(others.items() <= places().items(), "other VMs have moved")
    print(f"its VM ran elsewhere after {seconds:.0f} s")


def spread(_inventory: Path) -> None:
    """On 100 nodes, each placement group is on three of them, and all OSDs are used."""
    groups = [[int(osd) for osd in one.split(",")] for one in re.findall(r"\[([\d,]+)\]", ask(MAP))]
    expect(all(len({osd // 4 or -osd for osd in group}) == 3 for group in groups), "copies share a node")
    few, many = (len({osd for group in some for osd in group}) for some in (groups[:32], groups))
    expect(many == 391, f"only {many} OSDs are used")
    print(f"{len(groups)} placement groups on three nodes each use all {many} OSDs; 32 would use {few}")


def scheduled(inventory: Path) -> None:
    """Pacemaker would restart only the VMs of a lost node."""
    figures = benchmark("scheduler", inventory)
    print("; ".join(f"{name}: {seconds:.1f} s" for name, seconds in list(figures.items())[1:]))


def planned(_inventory: Path) -> None:
    """The planner is no worse than hbal, and plans 100 nodes in time. The benchmark ends with its figure."""
    print(run(sys.executable, ROOT / "benchmarks/balance.py"))


if __name__ == "__main__":
    os.environ.setdefault("LAB_SSH_TIMEOUT", "60")
    os.environ.setdefault("ANSIBLE_TIMEOUT", "60")
    main(scheduled, planned, grown, remote, spread)
