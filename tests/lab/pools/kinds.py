"""The VMs and pools of the lab `pools`, and what its tests do with them."""

from __future__ import annotations

from typing import NamedTuple

import pytest

from tests.lab.harness.basics import expect, wait
from tests.lab.harness.cluster import Cluster
from tests.lab.harness.machines import Machines
from tests.lab.harness.site import Site

# User Mode Linux has no time for more records.
PERIOD_SECONDS = 1
ANSWER_SECONDS = 900
LIBRARY = "/usr/local/lib/cairn/library/current"
VOLUMES = """
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.storage import Storage
from ansible_collections.cairn.hci.plugins.module_utils.engines.store.opener import options_here
with Storage(options_here(60)) as storage:
    print(*storage[{pool!r}].volumes())
"""
LAB = pytest.mark.lab("pools", slow=4)


class Kind(NamedTuple):
    """A pool, the VM that has its disk there, and what libvirt calls a volume."""

    pool: str
    vm: str
    source: str


KINDS = {
    "ceph": Kind("vms", "ceph1", "vms/{}"),
    "local": Kind("fast", "local1", "/dev/cairn-fast/{}"),
    "nfs": Kind("nas", "nas1", "/var/lib/cairn/pools/nas/{}/disk.qcow2"),
    "san": Kind("san", "san1", "/dev/cairn-san/{}"),
}


def each(*names: str) -> pytest.MarkDecorator:
    """Run a test for some kinds; ONLY selects them by name."""
    return pytest.mark.parametrize("kind", [KINDS[name] for name in names], ids=names)


def home(site: Site, vm: str) -> str:
    """Return the node that runs a VM."""
    site.save()
    return Machines(site.path).where()[vm]


def expect_on(site: Site, vm: str, kind: Kind) -> None:
    """Check that a running VM has its first disk in a pool."""
    shown = site.cluster.run(home(site, vm), f"virsh domblklist {vm}")
    expect(kind.source.format(f"{vm}.disk0") in shown.split(), f"{vm} is not in the pool {kind.pool}: {shown}")


def volumes(cluster: Cluster, node: str, kind: Kind) -> list[str]:
    """Return the volumes that a node sees in a pool."""
    return cluster.run(node, f"PYTHONPATH={LIBRARY} python3", stdin=VOLUMES.format(pool=kind.pool).encode()).split()


def write(machines: Machines, vm: str, word: str) -> None:
    """Leave a note on a guest's first disk."""
    expect(machines.inside(vm, f"echo {word} > /data/note && sync && echo done") == "done", f"{vm} can't write")


def note(machines: Machines, vm: str) -> str:
    """Return the note on a guest's first disk."""
    return machines.inside(vm, "cat /data/note")


def await_records(cluster: Cluster, since: float, *vms: str, not_run: str = "") -> None:
    """Wait until VMs, by default all, have acknowledged a record after a time."""

    def silent() -> list[str]:
        return [f"{vm} writes nothing" for vm in vms or cluster.guests if not cluster.acks.first(vm, since, not_run)]

    wait(silent, ANSWER_SECONDS)
