"""No accident creates a second Ceph cluster: a new controller, or the first node reinstalled and the others away.

Either the node joins the existing cluster, or site.yml stops with the reason. The cluster's fsid never changes.
"""

from __future__ import annotations

import re
from dataclasses import dataclass

import pytest
from host import run

from tests.lab.harness.basics import ROOT, play, succeed
from tests.lab.harness.machines import Machines

pytestmark = [pytest.mark.lab("acceptance"), pytest.mark.number(13)]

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
LEAVE = ("ssh", "node1", "systemctl stop pacemaker corosync")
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


CASES = (
    Case("disks_kept", before=(LEAVE, ("reinstall", "node1", "--keep-disks"))),
    Case(
        "limit",
        before=(LEAVE, ("reinstall", "node1", "--keep-disks")),
        arguments=("--limit", "node1"),
    ),
    Case(
        "empty_disks",
        before=(LEAVE, ("reinstall", "node1")),
        says=r"osd\.\d+ on node1 is down; .*" + ADVICE,
    ),
    Case(
        "other_monitors_stopped",
        before=(
            LEAVE,
            ("ssh", "node2", "systemctl stop ceph-mon.target"),
            ("ssh", "node3", "systemctl stop ceph-mon.target"),
            ("reinstall", "node1", "--keep-disks"),
        ),
    ),
    Case(
        "others_cut_off",
        before=(LEAVE, ("reinstall", "node1", "--keep-disks"), ("cut", "node2"), ("cut", "node3")),
        after=(("join", "node2"), ("join", "node3")),
        says=r"node2 \([0-9.]+\) does not answer over SSH: .*; start it",
    ),
    Case(
        "others_without_storage_network",
        before=(
            LEAVE,
            ("reinstall", "node1", "--keep-disks"),
            ("cut", "node2", "--network", "storage"),
            ("cut", "node3", "--network", "storage"),
        ),
        after=(("join", "node2"), ("join", "node3")),
        says="did not answer within",
    ),
    # With a dead BMC, the node is only fenced at the storage.
    Case(
        "dead_bmc",
        before=(("kill", "node1", "--bmc"), ("ssh", "node2", FENCED), ("reinstall", "node1", "--keep-disks")),
    ),
)


def state(machines):
    """Return the running guests, and the state of Ceph, which begins with its fsid."""
    guests = sorted(guest for node in machines.nodes for guest in machines.ask(node, GUESTS).split())
    return {"guests": guests, "ceph": machines.run("node2", STATE).splitlines()}


def fsids(machines):
    """Return the fsids of all clusters that the nodes know."""
    return set(re.findall(r"[0-9a-f-]{36}", " ".join(machines.ask(node, FSID) for node in machines.nodes)))


@pytest.fixture
def machines(lab):
    return Machines(lab.inventory)


@pytest.fixture
def healthy(machines):
    """The state before the accident."""
    found = state(machines)
    assert found["ceph"][1] == "[]"
    assert found["guests"] == sorted(machines.guests)
    return found


def test_a_new_controller_changes_nothing(lab, machines, healthy, tmp_path):
    run("git", "clone", "-q", ROOT, tmp_path / "clone")
    done = play(lab.inventory, "site", clone=tmp_path / "clone", HOME=str(tmp_path))
    assert (done.status, done.changed) == (0, [])
    assert fsids(machines) == {healthy["ceph"][0]}
    assert state(machines) == healthy


@pytest.mark.parametrize("case", CASES, ids=lambda case: case.title)
def test_a_reinstalled_node_joins_the_old_cluster(lab, machines, healthy, case):
    for command in case.before:
        lab(*command)
    done = play(lab.inventory, "site", *case.arguments)
    shown = [line for line in done.stdout.splitlines() if re.search(case.says, line)]
    if case.says:
        assert done.status
        assert shown, f"site.yml does not say {case.says!r}"
    else:
        assert not done.status
        assert done.changed
    # If the others are cut off, no node that answers knows a cluster.
    assert fsids(machines) <= {healthy["ceph"][0]}
    for command in case.after:
        lab(*command)
    if case.says:
        for advice in set(re.findall(ADVICE, "\n".join(shown))):
            succeed(lab.inventory, *advice)
    if case.says or case.arguments:
        succeed(lab.inventory, "site")
    assert state(machines) == healthy
