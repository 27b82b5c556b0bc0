"""Reorder the nodes in the inventory, omit one, or change an address: site.yml must never change the cluster.

python tests/faults/field_members.py INVENTORY
"""

from __future__ import annotations

import sys
from collections.abc import Iterator
from ipaddress import ip_network
from pathlib import Path
from typing import Any

from edited import Site

from tests.lab.harness.basics import Outcome, report, wait
from tests.lab.harness.cluster import Cluster

HEALTHY_SECONDS = 900.0
REFUSED = "Nothing was changed."


def trial(site: Site, title: str, hosts: dict[str, Any], says: str, *, refused: bool) -> Outcome:
    """Run site.yml with these hosts in the group nodes."""
    tree = site.tree()
    tree["nodes"]["hosts"] = hosts
    done = site.play(tree)
    found = [f"the output lacks {says!r}"] if says not in done.text else []
    found += [f"it changed something on {', '.join(done.changed)}"] if done.changed else []
    if bool(done.status) != refused or (REFUSED in done.text) != refused:
        found.append(f"it was {'not ' if refused else ''}refused")
    return title, found


def trials(cluster: Cluster, site: Site) -> Iterator[Outcome]:
    """Run all cases."""
    nodes = site.tree()["nodes"]
    hosts, network = nodes["hosts"], ip_network(nodes["vars"]["network_storage"]["cidr"])
    first, *others = hosts
    rest = {name: hosts[name] for name in others}
    own = hosts[first] | {"network_storage_address": str(network[-2])}
    yield trial(site, "nodes in another order", {**rest, first: hosts[first]}, "the cluster matches", refused=False)
    yield trial(site, "a running node omitted", rest, f"{first} is a running node", refused=True)
    yield trial(site, "a changed address", hosts | {first: own}, "its storage address is", refused=True)
    cluster.kill_bmc(first)
    cluster.kill(first)
    wait(cluster.silent, HEALTHY_SECONDS)
    yield trial(site, "a dead node omitted", rest, f"{first} is down and not in the inventory", refused=False)
    cluster.start(first)
    wait(cluster.ill, HEALTHY_SECONDS)
    yield trial(site, "all nodes again", hosts, "the cluster matches", refused=False)


def main(inventory: Path) -> None:
    """Run all cases while the guests write."""
    with Cluster(inventory) as cluster:
        cluster.install_witness()
        wait(cluster.ill, HEALTHY_SECONDS)
        report(trials(cluster, Site(inventory)))


if __name__ == "__main__":
    main(Path(sys.argv[1]).resolve())
