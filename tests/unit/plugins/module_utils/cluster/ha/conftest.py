"""Simulated clusters with VMs, for the modules that move them; see tests/unit/simulated_cluster.py."""

from __future__ import annotations

from dataclasses import replace

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base import resource
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha import cluster_nodes, migration, requests
from ansible_collections.cairn.hci.plugins.module_utils.engines.node import lock

from tests.unit.simulated_cluster import GIB, started

ROOMS = {"node1": "east", "node2": "east", "node3": "west", "node4": "west"}


@pytest.fixture
def build(monkeypatch, tmp_path):
    """Build a cluster at rest: `build({"web1": {"gib": 2, "priority": 1}}, {"web1": "node2"}, nodes=3, room=8)`.

    The cluster places the VMs that are not `at` a node. Its `silent` is why no libvirt answers, `older` has the nodes
    that lack features of all CPUs, `domains` the running domains without high availability, and `told` the progress.
    """

    def built(vms, at=None, nodes=3, room=64, **domains):
        racks, survive = domains.get("racks", {}), domains.get("survive")
        cluster = started(monkeypatch, tmp_path, [f"node{number + 1}" for number in range(nodes)], room * GIB)
        for name, node in cluster.nodes.items():
            node.size = replace(node.size, domain=racks.get(name, name), fails_with_domain=survive == "domain")
        for name, fields in vms.items():
            own = {key: tuple(value) if isinstance(value, list) else value for key, value in fields.items()}
            cluster.add(name, (at or {}).get(name, ""), memory=own.pop("gib", 1) * GIB, **own)
        cluster.run()
        cluster.starts.clear()
        cluster.silent, cluster.older, cluster.domains, cluster.told = "", set(), {}, []

        def failing_moves(moving):
            return {vm: f"{vm} can't go from {at} to {to}." for vm, (at, to) in moving.items() if to in cluster.older}

        def silent_nodes(names):
            return {node: cluster.silent for node in names if cluster.silent}

        for module in (cluster_nodes, requests):
            monkeypatch.setattr(module, "silent_nodes", silent_nodes)
            monkeypatch.setattr(module, "failing_moves", failing_moves)
        monkeypatch.setattr(cluster_nodes.ClusterNodes, "storage_blockers", lambda _self, _down: iter(()))
        monkeypatch.setattr(cluster_nodes.ClusterNodes, "domains", lambda _self, _node: cluster.domains)
        monkeypatch.setattr(resource, "LISTENERS", [cluster.told.append])
        monkeypatch.setattr(migration, "output", lambda *_words: "")
        monkeypatch.setattr(lock, "FILE", tmp_path / "lock")
        return cluster

    return built


def resize(cluster, node, gib):
    cluster.nodes[node].size = replace(cluster.nodes[node].size, memory=gib * GIB)
    cluster.stir()


def amend(cluster, name, **fields):
    """Change the record of a VM, or its terms."""
    terms = cluster.table.vms[name].terms
    terms = terms._replace(**{key: fields.pop(key) for key in terms._fields if key in fields})
    cluster.change(lambda table: table.set(name, terms=terms, **fields))


@pytest.fixture
def three(build):
    """web1 runs on node1, web2 and db1 on node2."""
    at = {"web1": "node1", "web2": "node2", "db1": "node2"}
    return build({name: {} for name in at}, at, room=4)


@pytest.fixture
def living(build):
    """a, b and c run on node1."""
    return build({name: {} for name in "abc"}, dict.fromkeys("abc", "node1"), room=4)
