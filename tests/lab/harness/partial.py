"""Faults between dead and alive. Each is a context manager, and may be combined with any other.

Packets are dropped where they arrive, so no sender learns of it. Both ends have a rule, so that a fault outlasts the
reboot of one, as that of a switch would.
"""

from __future__ import annotations

import itertools
import json
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import AbstractContextManager, contextmanager
from pathlib import Path

from tests.lab.harness.cluster import SSH_FAILED, Cluster

HOLD_THREAD = Path(__file__).parent / "files/hold_thread.py"
Fault = Callable[..., AbstractContextManager[None]]
NUMBERS = itertools.count()


def repair(cluster: Cluster, name: str, command: str) -> None:
    """End a fault, also if SSH is too slow at first. A node that is off or reboots has lost the fault anyway."""
    for _attempt in range(3):
        if name in cluster.off() or cluster.on(name, command).returncode != SSH_FAILED:
            return


def addresses(cluster: Cluster, name: str, *, storage_only: bool) -> list[str]:
    """Return a node's address in the storage network, and maybe its other one."""
    own = cluster.nodes[name].address.partition("/")[0]
    others = {"127.0.0.1", own} if storage_only else {"127.0.0.1"}
    return [address for address, node in cluster.addresses.items() if node == name and address not in others]


@contextmanager
def dropped(cluster: Cluster, ways: list[tuple[str, str]], only: str = "", *, storage_only: bool) -> Iterator[None]:
    """Drop the packets from senders to receivers, or `only` those that an expression of nftables matches."""
    table, receivers = f"inet fault{next(NUMBERS)}", sorted({receiver for _sender, receiver in ways})

    def script(receiver: str) -> str:
        senders = [
            one
            for sender, to in ways
            if to == receiver
            for one in addresses(cluster, sender, storage_only=storage_only)
        ]
        rule = f"ip saddr {{ {', '.join(senders)} }} {only} drop"
        return f"table {table} {{\nchain in {{ type filter hook input priority -400; {rule}; }}\n}}\n"

    try:
        with ThreadPoolExecutor() as pool:
            list(pool.map(lambda name: cluster.on(name, "nft -f -", stdin=script(name).encode()), receivers))
        yield
    finally:
        with ThreadPoolExecutor() as pool:
            list(pool.map(lambda name: repair(cluster, name, f"nft delete table {table}"), receivers))


def pair_cut(cluster: Cluster, one: str, other: str, *, storage_only: bool = False) -> AbstractContextManager[None]:
    """Two nodes can't reach each other."""
    return dropped(cluster, [(one, other), (other, one)], storage_only=storage_only)


def one_way(cluster: Cluster, sender: str, receiver: str) -> AbstractContextManager[None]:
    """One node gets nothing from another in the storage network."""
    return dropped(cluster, [(sender, receiver)], storage_only=True)


def deaf(cluster: Cluster, name: str) -> AbstractContextManager[None]:
    """A node sends on its storage link, but receives nothing."""
    return dropped(cluster, [(other, name) for other in cluster.nodes if other != name], storage_only=True)


def bad_link(cluster: Cluster, name: str, only: str = "", *, storage_only: bool = True) -> AbstractContextManager[None]:
    """A node's link drops packets both ways."""
    ways = [way for way in itertools.permutations(cluster.nodes, 2) if name in way]
    return dropped(cluster, ways, only, storage_only=storage_only)


def small_mtu(cluster: Cluster, name: str) -> AbstractContextManager[None]:
    """A node's storage link drops packets above 1200 bytes."""
    return bad_link(cluster, name, "meta length > 1200")


@contextmanager
def frozen(cluster: Cluster, name: str, daemon: str) -> Iterator[None]:
    """A node's OSDs or its monitor are stopped."""
    try:
        cluster.on(name, f"systemctl kill --signal=STOP 'ceph-{daemon}@*'")
        yield
    finally:
        repair(cluster, name, f"systemctl kill --signal=CONT 'ceph-{daemon}@*'")


@contextmanager
def running(cluster: Cluster, name: str, command: str) -> Iterator[None]:
    """A command runs on a node, beside its VMs."""
    unit = f"fault{next(NUMBERS)}"
    try:
        cluster.on(name, f"systemd-run --collect --slice=machine --unit={unit} -p TimeoutStopSec=5 {command}")
        yield
    finally:
        repair(cluster, name, f"systemctl stop {unit}")


def hanging_disk(cluster: Cluster, name: str) -> AbstractContextManager[None]:
    """A node's OSDs answer, but finish no write."""
    cluster.on(name, f"cat > /run/{HOLD_THREAD.name}", stdin=HOLD_THREAD.read_bytes())
    return running(cluster, name, f"python3 /run/{HOLD_THREAD.name} $(pidof ceph-osd)")


def step(fault: Fault, **options: object) -> Callable[..., None]:
    """Return a step for a scenario, whose fault lasts until the cluster is repaired."""
    return lambda cluster, *names: cluster.repairs.enter_context(fault(cluster, *names, **options))


def osd_lives(cluster: Cluster) -> dict[int, int]:
    """Return the epoch since which each OSD is up; 0 if it is down."""
    osds = json.loads(cluster.ask("timeout 25 ceph osd dump -f json"))["osds"]
    return {osd["osd"]: osd["up_from"] * osd["up"] for osd in osds}
