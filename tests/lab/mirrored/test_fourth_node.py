"""A fourth, larger node is added to a cluster without Ceph, and the cluster is balanced."""

from __future__ import annotations

import pytest

from tests.lab.harness.basics import lab_py
from tests.lab.harness.cluster import Cluster
from tests.lab.mirrored.copies import LAB, SLOW, await_whole, records, survived
from tests.lab.pools.kinds import PERIOD_SECONDS

pytestmark = LAB
NEW = "node4"
BMC = {"port": 6234, "password": f"Power-of-{NEW}"}


@pytest.mark.timeout(7200)
def test_a_larger_node_is_added_and_gets_copies(site, monkeypatch, record_property):
    site.hosts[NEW] = {"ansible_host": "10.86.0.14", "ha_bmc": site.hosts["node1"]["ha_bmc"] | BMC}
    # A pair that is named stays as it is.
    for declared in site.tree["vms"]["hosts"].values():
        declared.pop("vm_pair", None)
        declared.pop("vm_prefer", None)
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
            done = site.play("balance", apply=True)
            assert not done.status, done.text
        moved = [vm for vm, (pair, _current) in records(cluster).items() if NEW in pair]
        assert moved
        record_property("balancing onto a fourth node", f"{len(moved)} of {len(before)} VMs in {done.seconds:.0f} s")
        site.unchanged()
        await_whole(cluster)
