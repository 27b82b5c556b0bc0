"""Two servers and a witness, without Ceph."""

from __future__ import annotations

import time

import pytest

from tests.lab.harness.cluster import Cluster
from tests.lab.mirrored.copies import SLOW, VM, await_fenced, await_home, await_whole, nodes_of, survived, unpair
from tests.lab.pools.kinds import PERIOD_SECONDS, await_records

pytestmark = pytest.mark.lab("mirrored", slow=SLOW, start="stock")
WITNESS = "node3"


def test_the_loss_of_a_server_and_of_the_witness_loses_no_record(site):
    site.hosts[WITNESS] = {"ansible_host": site.hosts[WITNESS]["ansible_host"], "ha_witness": True}
    unpair(site)
    site.succeed("site")
    site.unchanged()
    with Cluster(site.path, slow=SLOW) as cluster:
        cluster.install_witness(PERIOD_SECONDS)
        await_whole(cluster)
        primary, secondary = nodes_of(cluster)
        with survived(cluster, primary) as runs:
            start = time.monotonic()
            cluster.kill(primary)
            await_records(cluster, start, VM, not_run=runs[VM])
            await_home(cluster, secondary)
        with survived(cluster):
            cluster.kill(WITNESS)
            await_fenced(cluster, WITNESS)
            await_records(cluster, time.monotonic())
