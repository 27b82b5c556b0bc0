"""Nodes are reordered or omitted in the inventory, or get another address: site.yml never changes the cluster."""

from __future__ import annotations

from ipaddress import ip_network

import pytest

from tests.lab.harness.basics import wait
from tests.lab.harness.trial import HEALTHY_SECONDS

pytestmark = [pytest.mark.lab("field"), pytest.mark.number(4), pytest.mark.usefixtures("healthy")]


def changes_nothing(site, hosts, says, *, refused):
    """Run site.yml with these hosts in the group nodes, except on the manager, for which every edit is a change."""
    site.tree["nodes"]["hosts"] = hosts
    done = site.play("site", "--skip-tags=manager")
    assert says in done.text
    assert done.changed == []
    assert bool(done.status) == refused
    assert ("Nothing was changed." in done.text) == refused


def without_alpha(site):
    return {name: own for name, own in site.all.items() if name != "alpha"}


def test_the_order_of_the_nodes_does_not_matter(site):
    changes_nothing(site, without_alpha(site) | site.all, "the cluster matches", refused=False)


def test_omitting_a_running_node_is_refused(site):
    changes_nothing(site, without_alpha(site), "alpha is a running node", refused=True)


def test_another_storage_address_is_refused(site):
    network = ip_network(site.tree["nodes"]["vars"]["network_storage"]["cidr"])
    moved = site.all["alpha"] | {"network_storage_address": str(network[-2])}
    changes_nothing(site, site.all | {"alpha": moved}, "its storage address is", refused=True)


def test_a_dead_node_may_be_omitted_and_come_back(site, cluster):
    site.lose("alpha")
    wait(lambda: [] if site.monitors() == ["beta", "gamma"] else ["the monitors still count on alpha"], HEALTHY_SECONDS)
    wait(cluster.silent, HEALTHY_SECONDS)
    changes_nothing(site, without_alpha(site), "alpha is down and not in the inventory", refused=False)
    cluster.start("alpha")
    wait(cluster.ill, HEALTHY_SECONDS)
    changes_nothing(site, site.all, "the cluster matches", refused=False)
