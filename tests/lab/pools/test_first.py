"""A VM runs on a pool of each kind."""

from __future__ import annotations

import pytest

from tests.lab.harness.basics import wait
from tests.lab.harness.machines import Machines

pytestmark = pytest.mark.lab("pools", slow=4)

BOOT_SECONDS = 900
SOURCES = {
    "ceph1": "vms/ceph1.disk0",
    "local1": "/dev/cairn-fast/local1.disk0",
    "nas1": "/var/lib/cairn/pools/nas/nas1.disk0.qcow2",
    "san1": "/dev/cairn-san/san1.disk0",
}


def test_each_vm_runs_on_its_pool_and_keeps_its_records(lab, cluster):
    cluster.install_witness(period=1)
    wait(lambda: cluster.silent(10), BOOT_SECONDS)
    where = Machines(lab.inventory).where()
    for vm, source in SOURCES.items():
        assert source in cluster.run(where[vm], f"virsh domblklist {vm}").split()
        assert cluster.lost(vm) == []


def test_a_second_run_changes_nothing(site):
    site.unchanged()
