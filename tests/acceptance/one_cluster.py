"""Check that no accident creates a second Ceph cluster: a reinstalled node, nodes cut off, a new controller.

    PYTHONPATH=tests/faults python tests/acceptance/one_cluster.py INVENTORY [FIRST]

The lab of INVENTORY must be converged and have three nodes. Each case breaks something and runs site.yml. Then either
the node must have joined the existing cluster, or the run must have stopped with the reason. The cluster's fsid must
never change. FIRST is the number of the first case to run.
"""

from __future__ import annotations

import re
import sys
import tempfile
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from host import read_inventory, run

from tests.lab.harness.basics import ROOT, Outcome, lab_py, play, report, succeed

# After a node has joined, quorum, OSDs, health and guests must be as before.
# Ceph keeps warning about slow heartbeats for 15 minutes.
HEALTH = (
    "ceph health -f json 2>/dev/null | python3 -c 'import json, sys\n"
    'print([c for c in json.load(sys.stdin)["checks"] if "SLOW_PING" not in c])\''
)
STATE = f"for i in $(seq 90); do {HEALTH} | grep -q '\\[]' && break; sleep 2; done; ceph fsid; {HEALTH}\n" + (
    "ceph quorum_status -f json | python3 -c 'import json, sys\n"
    "print(sorted(json.load(sys.stdin)[\"quorum_names\"]))'; ceph osd dump -f json | python3 -c 'import json, sys\n"
    'print(sorted((o["up"], o["in"]) for o in json.load(sys.stdin)["osds"]))\''
)
GUESTS = "virsh list --name"
ADVICE = r"run playbooks/(\w+)\.yml (-e) (\w+=\w+)"
# Leave the Pacemaker cluster, as in a proper shutdown. Otherwise the others fence the node during its installation.
LEAVE = ("ssh", "{0}", "systemctl stop pacemaker corosync")
FENCED = "for i in $(seq 120); do ceph osd blocklist ls 2>/dev/null | grep -q ':0/0 ' && break; sleep 1; done"
FSID = "timeout 20 ceph fsid 2>/dev/null; grep -h fsid /etc/ceph/ceph.conf 2>/dev/null"


@dataclass(frozen=True)
class Case:
    """Commands of lab.py before and after site.yml. `says` is the expected error, empty if the node must join."""

    title: str
    before: tuple[tuple[str, ...], ...] = ()
    after: tuple[tuple[str, ...], ...] = ()
    arguments: tuple[str, ...] = ()
    says: str = ""
    changes: bool = True
    elsewhere: bool = False


CASES = (
    Case("a new controller with a fresh clone and home directory", changes=False, elsewhere=True),
    Case("the first node reinstalled, its disks kept", before=(LEAVE, ("reinstall", "{0}", "--keep-disks"))),
    Case(
        "the same, and --limit to that node",
        before=(LEAVE, ("reinstall", "{0}", "--keep-disks")),
        arguments=("--limit", "{0}"),
    ),
    Case(
        "the first node reinstalled, with empty disks",
        before=(LEAVE, ("reinstall", "{0}")),
        says=r"osd\.\d+ on {0} is down; .*" + ADVICE,
    ),
    Case(
        "the first node reinstalled, the other monitors stopped",
        before=(
            LEAVE,
            ("ssh", "{1}", "systemctl stop ceph-mon.target"),
            ("ssh", "{2}", "systemctl stop ceph-mon.target"),
            ("reinstall", "{0}", "--keep-disks"),
        ),
    ),
    Case(
        "the first node reinstalled, the others cut off",
        before=(LEAVE, ("reinstall", "{0}", "--keep-disks"), ("cut", "{1}"), ("cut", "{2}")),
        after=(("join", "{1}"), ("join", "{2}")),
        says=r"{1} \([0-9.]+\) does not answer over SSH: .*; start it",
    ),
    Case(
        "the first node reinstalled, the others without storage network",
        before=(
            LEAVE,
            ("reinstall", "{0}", "--keep-disks"),
            ("cut", "{1}", "--network", "storage"),
            ("cut", "{2}", "--network", "storage"),
        ),
        after=(("join", "{1}"), ("join", "{2}")),
        says="did not answer within",
    ),
    Case(
        "the first node and its BMC dead, fenced at the storage only, then reinstalled",
        before=(("kill", "{0}", "--bmc"), ("ssh", "{1}", FENCED), ("reinstall", "{0}", "--keep-disks")),
    ),
)


class Cluster:
    """The lab and its inventory."""

    def __init__(self, inventory: Path) -> None:
        """Read the nodes' names and the healthy state."""
        self.inventory = inventory
        self.nodes = list(read_inventory(inventory)["nodes"]["hosts"])
        self.fsid = self.state()[0].splitlines()[0]
        self.healthy = self.state()

    def lab_py(self, verb: str, *arguments: str) -> str:
        """Run a command of lab.py; `{0}` stands for the first node's name, and so on."""
        return lab_py(self.inventory, verb, *(word.format(*self.nodes) for word in arguments), check=False)

    def state(self) -> list[str]:
        """Return the state of the cluster, and the running guests on all nodes."""
        guests = sorted(" ".join(self.lab("ssh", name, GUESTS) for name in self.nodes).split())
        return [self.lab("ssh", "{1}", STATE), " ".join(guests)]

    def fsids(self) -> set[str]:
        """Return the fsids of all clusters that the nodes know."""
        return set(re.findall(r"[0-9a-f-]{36}", "".join(self.lab("ssh", name, FSID) for name in self.nodes)))

    def site(self, *arguments: str) -> str:
        """Run site.yml and return its output."""
        return play(self.inventory, "site", *(word.format(*self.nodes) for word in arguments)).stdout

    def elsewhere(self) -> str:
        """Run site.yml from a fresh clone with an empty home directory."""
        with tempfile.TemporaryDirectory() as home:
            clone = Path(home) / "clone"
            run("git", "clone", "-q", ROOT, clone)
            return play(self.inventory, "site", clone=clone, HOME=home).stdout


def wrong(case: Case, output: str, cluster: Cluster) -> list[str]:
    """Return the problems."""
    failed, changed = (bool(re.search(rf"{word}=[1-9]", output)) for word in ("(?:failed|unreachable)", "changed"))
    found = []
    if case.says:
        if not failed or not re.search(case.says.format(*cluster.nodes), output):
            found.append(f"the output lacks {case.says!r}")
    elif failed or changed != case.changes:
        found.append(f"failed: {failed}, changed: {changed}")
    if others := cluster.fsids() - {cluster.fsid}:
        found.append(f"other clusters than {cluster.fsid}: {others}")
    return found + ([output[-3000:]] if found else [])


def cases(inventory: Path, first: int) -> Iterator[Outcome]:
    """Run the cases from the number `first` on."""
    cluster = Cluster(inventory)
    print("\n".join(cluster.healthy), flush=True)
    for number, case in enumerate(CASES[first:], first):
        for verb in case.before:
            cluster.lab(*verb)
        output = cluster.elsewhere() if case.elsewhere else cluster.site(*case.arguments)
        problems = wrong(case, output, cluster)
        for verb in case.after:
            cluster.lab(*verb)
        if case.says:
            shown = [line.strip() for line in output.splitlines() if re.search(case.says.format(*cluster.nodes), line)]
            print("\n".join(f"       {line}" for line in dict.fromkeys(shown)))
            for advice in set(re.findall(ADVICE, "\n".join(shown))):
                succeed(inventory, *advice)
            output = cluster.site()
        if case.arguments:
            output = cluster.site()
        state = cluster.state()
        if state != cluster.healthy:
            problems += ["the state was", *cluster.healthy, "and is now", *state, output[-1500:]]
        yield f"{number} {case.title}", problems


if __name__ == "__main__":
    report(cases(Path(sys.argv[1]).resolve(), int(sys.argv[2]) if len(sys.argv) > 2 else 0))
