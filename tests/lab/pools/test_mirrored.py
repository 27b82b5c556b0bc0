"""A mirrored pool beside Ceph."""

from __future__ import annotations

from tests.lab.harness.basics import record
from tests.lab.pools.kinds import KINDS, LAB, PERIOD_SECONDS, Kind, expect_on
from tests.lab.pools.test_faults import CEPH, fail_over

pytestmark = LAB
VM = KINDS["nfs"].vm
MIRRORED = Kind("twice", VM, "/dev/cairn-twice/{}")


def test_a_running_vm_moves_in_fails_over_beside_one_in_ceph_and_moves_out(site, writing):
    declared = site.tree["vms"]["hosts"][VM]

    def move(kind):
        declared["vm_disks"][0]["pool"] = kind.pool
        site.undisturbed(lambda: site.succeed("site", "--tags", "vm"), PERIOD_SECONDS)
        expect_on(site, VM, kind)

    declared["vm_pair"] = ["node2", "node3"]
    move(MIRRORED)
    seconds, on_ceph = fail_over(site, writing, VM, writing.kill)
    print(note := f"{VM} writes again after {seconds} s, and {CEPH} after {on_ceph} s")
    record("failover in a mirrored pool", seconds, "s", str(round(1.5 * on_ceph)), note)
    del declared["vm_pair"]
    move(KINDS["ceph"])
