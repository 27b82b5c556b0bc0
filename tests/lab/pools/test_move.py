"""One running VM moves through all kinds of pools."""

from __future__ import annotations

from tests.lab.pools.kinds import KINDS, LAB, PERIOD_SECONDS, expect_on, home, volumes

pytestmark = LAB
VM = KINDS["ceph"].vm


def test_a_vm_moves_from_ceph_through_all_kinds_and_back(site, record_property):
    before = KINDS["ceph"]
    for name in ("local", "nfs", "san", "ceph"):
        site.tree["vms"]["hosts"][VM]["vm_disks"][0]["pool"] = KINDS[name].pool
        record_property(f"a disk moved to {name}", site.undisturbed(lambda: site.succeed("site"), PERIOD_SECONDS))
        expect_on(site, VM, KINDS[name])
        assert f"{VM}.disk0" not in volumes(site.cluster, home(site, VM), before)
        before = KINDS[name]
    site.unchanged()
