"""A fourth, larger node is added to a cluster without Ceph, the cluster is balanced, and an old node leaves."""

from __future__ import annotations

import pytest

from tests.lab.harness.basics import lab_py
from tests.lab.harness.cluster import Cluster
from tests.lab.mirrored.copies import LAB, SLOW, await_whole, records, survived, unpair
from tests.lab.pools.kinds import PERIOD_SECONDS

pytestmark = [LAB, pytest.mark.story]
OLD, NEW = "node2", "node4"
BMC = {"port": 6234, "password": f"Power-of-{NEW}"}


@pytest.mark.timeout(7200)
def test_a_larger_node_is_added_and_gets_copies(site, monkeypatch, record_property):
    site.hosts[NEW] = {"ansible_host": "10.86.0.14", "ha_bmc": site.hosts["node1"]["ha_bmc"] | BMC}
    unpair(site)
    site.save()
    monkeypatch.setenv("LAB_MEMORY", "5G")
    monkeypatch.setenv("LAB_OSD_SIZE", "12G")
    lab_py(site.path, "up")
    with Cluster(site.path, slow=SLOW) as cluster:
        cluster.install_witness(PERIOD_SECONDS)
        before = records(cluster)
        with survived(cluster):
            site.succeed("site")
        assert records(cluster) == before
        with survived(cluster):
            # Three tiny VMs are within the usual tolerance.
            done = site.play("balance", apply=True, tolerance=1)
            assert not done.status, done.text
        moved = [vm for vm, (pair, _current) in records(cluster).items() if NEW in pair]
        assert moved
        record_property("balancing onto a fourth node", f"{len(moved)} of {len(before)} VMs in {done.seconds:.0f} s")
        site.unchanged()
        await_whole(cluster)


def test_a_member_of_etcd_is_evacuated_and_removed(site):
    site.refuse("pair", "remove_node", node=OLD)
    with Cluster(site.path, slow=SLOW) as cluster:
        cluster.install_witness(PERIOD_SECONDS)
        await_whole(cluster)
        with survived(cluster):
            site.succeed("drain", node=OLD)
            site.succeed("vm/pair", node=OLD)
            site.succeed("remove_node", node=OLD)
            del site.hosts[OLD], cluster.nodes[OLD]
        site.unchanged()
        assert [node for node in site.hosts if not cluster.succeeds(node, "systemctl is-active etcd")] == []
