"""The copies of the VMs in the lab `mirrored`: what the store says of them, and what the nodes' kernels say."""

from __future__ import annotations

import json
import re
import time
from collections.abc import Iterator
from contextlib import contextmanager

import pytest

from tests.lab.harness.basics import expect, wait
from tests.lab.harness.cluster import PYTHON, Cluster
from tests.lab.harness.site import Site
from tests.lab.pools.kinds import ANSWER_SECONDS, await_records

SLOW = 4
LAB = pytest.mark.lab("mirrored", slow=SLOW)
POOL, VM = "twice", "one"
WITH_POOL = f"""
import json
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.storage import Storage
pool = Storage()[{POOL!r}]
"""
RECORDS = WITH_POOL + "print(json.dumps({vm: [one.pair, one.current] for vm, one in pool.pairs().items()}))"
# A line of /proc/drbd.
DEVICE = re.compile(r"(\d+): cs:(\w+) ro:(\S+) ds:(\S+)")


def records(cluster: Cluster) -> dict[str, list[set[str]]]:
    """Return the pair of each VM and the nodes with its current copies; nothing if the store doesn't answer."""
    found = json.loads(cluster.ask(f"{PYTHON} <<'END'\n{RECORDS}\nEND") or "{}")
    return {vm: [set(nodes) for nodes in both] for vm, both in found.items()}


def nodes_of(cluster: Cluster, vm: str = VM) -> tuple[str, str]:
    """Return the node that runs a VM, and the other one of its pair."""
    primary = cluster.homes()[vm]
    (secondary,) = records(cluster)[vm][0] - {primary}
    return primary, secondary


def unpair(site: Site) -> None:
    """Let the cluster choose the nodes of all VMs. A pair that is named stays as it is."""
    for declared in site.tree["vms"]["hosts"].values():
        declared.pop("vm_pair", None)
        declared.pop("vm_prefer", None)


def await_home(cluster: Cluster, node: str, vm: str = VM) -> None:
    """Wait until the cluster runs a VM on a node. A node that has just booted answers before it knows that."""
    wait(lambda: [] if (home := cluster.homes().get(vm)) == node else [f"{vm} runs on {home}"], ANSWER_SECONDS)


def await_alone(cluster: Cluster, node: str, vm: str = VM) -> None:
    """Wait until the store says that only a node has the current copy of a VM."""

    def others() -> list[str]:
        found = records(cluster).get(vm)
        return [] if found and found[1] == {node} else [f"the pair and the current copies of {vm} are {found}"]

    wait(others, ANSWER_SECONDS)


def await_fenced(cluster: Cluster, node: str) -> None:
    """Wait until Pacemaker knows that a node is off."""

    def unfenced() -> list[str]:
        found = cluster.crm_mon().find(f"nodes/node[@name='{node}']")
        off = found is not None and found.get("online") == found.get("unclean") == "false"
        return [] if off else [f"{node} is not fenced"]

    wait(unfenced, ANSWER_SECONDS)


def unsynced(cluster: Cluster) -> list[str]:
    """Return what DRBD or the store lack of two current copies with one writer."""
    shown = {node: cluster.on(node, "cat /proc/drbd").stdout.decode() for node in cluster.nodes}
    devices = [(node, *one) for node, text in shown.items() for one in DEVICE.findall(text)]
    wrong = [
        f"drbd{minor} on {node} is {link} {roles} {disks}"
        for node, minor, link, roles, disks in devices
        if (link, disks) != ("Connected", "UpToDate/UpToDate") or roles == "Primary/Primary"
    ]
    if wrong:
        return wrong
    known = records(cluster)
    return [f"{vm} has the record {known.get(vm)}" for vm in cluster.guests if vm not in known or len(known[vm][1]) < 2]


def await_whole(cluster: Cluster) -> None:
    """Wait until all guests write, all nodes are back, and all copies have caught up."""
    await_records(cluster, time.monotonic())
    wait(lambda: cluster.ill(SLOW * 2) or unsynced(cluster), ANSWER_SECONDS)


@contextmanager
def survived(cluster: Cluster, *lost: str) -> Iterator[dict[str, str]]:
    """Yield the run of each guest. Afterwards, heal the cluster, which must become whole by itself.

    No record may be lost, no guest may have run twice, and only those of the `lost` nodes may have restarted.
    """
    runs, homes, start = cluster.runs(), cluster.homes(), time.monotonic()
    try:
        yield runs
    finally:
        cluster.heal()
    await_whole(cluster)
    wrong = [f"{vm}: {one}" for vm in runs for one in (*cluster.lost(vm), *cluster.acks.together(vm, start))]
    wrong += [f"{vm} was restarted" for vm in cluster.restarted(runs) if homes[vm] not in lost]
    expect(not wrong, "; ".join(wrong))
