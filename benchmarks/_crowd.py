"""The part of failover.py about many VMs on one node: their failover, and their start with libvirt alone.

The guests have an empty disk and no network, so that their boot doesn't take the processors from the starts.
"""

from __future__ import annotations

import json
import shlex
import time
from concurrent.futures import ThreadPoolExecutor

from _bench import ansible

from tests.lab.harness.basics import expect, extra_inventory, wait
from tests.lab.harness.cluster import Cluster
from tests.lab.harness.sampler import first_elsewhere
from tests.lab.harness.trial import HEALTHY_SECONDS

NAMES = [f"crowd{number:02}" for number in range(1, 31)]
GUEST = {"vm_image": None, "vm_disks": [{"size": "16MiB"}], "vm_nics": [], "vm_memory": "64MiB"}
SWITCHED_OFF = {"vm_shutdown_timeout": 1, "vm_delete_disks": True}
# Prints when it has begun. libvirtd works on 20 calls at a time, but on only 5 of one connection.
START = """
import concurrent.futures, json, sys, time, libvirt
domains, begin = json.load(sys.stdin), time.time()
list(concurrent.futures.ThreadPoolExecutor(20).map(lambda xml: libvirt.open("qemu:///system").createXML(xml), domains))
print(begin)
"""


def declare(cluster: Cluster, **variables: object) -> None:
    """Run site.yml with the guests."""
    tree = {"vms": {"hosts": dict.fromkeys(NAMES, GUEST | SWITCHED_OFF | variables)}}
    room = {"nodes": {"vars": {"libvirt_cpu_overcommit": len(NAMES)}}}
    with extra_inventory(tree | room, cluster.inventory.parent) as more:
        ansible("-i", more, "playbooks/site.yml")


def last_start(cluster: Cluster, since: float, old: frozenset[str]) -> float:
    """Return the seconds until all guests run on other nodes than these."""

    def times() -> dict[str, float | None]:
        return {name: first_elsewhere(cluster.sampler.seen[name], since, old) for name in NAMES}

    wait(lambda: [f"{name} does not run" for name, when in times().items() if when is None], HEALTHY_SECONDS)
    return max(filter(None, times().values())) - since


def lose_power(cluster: Cluster, node: str) -> float:
    """Return the seconds from the node's loss of power until its last guest runs. It stays off until then."""
    cluster.lab.driver.delay_boot(cluster.nodes[node], HEALTHY_SECONDS)
    begin = time.monotonic()
    cluster.kill(node)
    seconds = last_start(cluster, begin, frozenset([node]))
    cluster.lab.driver.delay_boot(cluster.nodes[node], 0)
    cluster.kill(node)
    cluster.heal()
    wait(cluster.ill, HEALTHY_SECONDS)
    return seconds


def start_directly(cluster: Cluster, domains: dict[str, dict[str, str]]) -> float:
    """Return the seconds in which libvirt starts the definitions of each node, and end the guests again."""

    def start(node: str) -> float:
        given = json.dumps(list(domains[node].values())).encode()
        return float(cluster.run(node, f"python3 -c {shlex.quote(START)}", stdin=given, seconds=HEALTHY_SECONDS))

    with ThreadPoolExecutor() as pool:
        begin = min(pool.map(start, domains)) - time.time() + time.monotonic()
    seconds = last_start(cluster, begin, frozenset())
    for node, own in domains.items():
        cluster.run(node, "virsh", stdin="".join(f"destroy {name}\n" for name in own).encode(), seconds=HEALTHY_SECONDS)
    return seconds


def measure(cluster: Cluster) -> dict[str, float]:
    """Return the seconds until the guests run `elsewhere`, and those of their `direct` start on the same nodes."""
    node = min(cluster.nodes, key=lambda name: sum(name in where for where in cluster.places().values()))
    declare(cluster, vm_prefer=[node])
    expect(all(cluster.sampler.nodes(name) == {node} for name in NAMES), f"not all guests run on {node}")
    elsewhere = lose_power(cluster, node)
    domains: dict[str, dict[str, str]] = {}
    for name in NAMES:
        (there,) = cluster.sampler.nodes(name)
        domains.setdefault(there, {})[name] = cluster.run(there, f"virsh dumpxml --inactive --security-info {name}")
    declare(cluster, vm_power="stopped")
    # Otherwise, the nodes would shut down guests that should be off.
    cluster.run(node, "crm_attribute --name maintenance-mode --update true")
    try:
        direct = start_directly(cluster, domains)
    finally:
        cluster.run(node, "crm_attribute --name maintenance-mode --delete")
    declare(cluster, vm_state="absent")
    return {"elsewhere": elsewhere, "direct": direct}
