"""A disk is removed and another replaced while the guests write. In the end, the cluster is destroyed."""

from __future__ import annotations

import pytest

pytestmark = [pytest.mark.lab("operations"), pytest.mark.story]

ALL = "/dev/disk/by-id/nvme-*"
# The disks of node3.
FIRST, SPARE = "/dev/disk/by-id/nvme-LAB_node3_1", "/dev/disk/by-id/nvme-LAB_spare"


def osd_on(host, disk):
    """Return the ID of the OSD that has a disk."""
    found = f"for osd in /var/lib/ceph/osd/ceph-*; do [ ! $osd/block -ef {disk} ] || echo ${{osd##*-}}; done"
    return int(host.check_output(found))


def is_empty(host, disk):
    """Whether a disk has no signature."""
    return host.run(f"test -b {disk} && blkid --probe {disk}").rc == 2


def has_data(host, disk):
    """Whether the first GiB of a disk has anything but zeros after its label."""
    return host.run(f"cmp --ignore-initial=8192 --bytes=1G {disk} /dev/zero").rc != 0


def osds(site):
    """Return the UUID of each OSD by its ID. All must be in use."""
    found = site.ask("osd dump")["osds"]
    assert [one["osd"] for one in found if not (one["up"] and one["in"])] == []
    return {one["osd"]: one["uuid"] for one in found}


def test_an_osd_that_a_pool_needs_is_not_removed(site, host):
    before = osds(site)
    only = osd_on(host("node1"), "/dev/disk/by-id/nvme-LAB_node1_1")
    site.refuse(f"without osd.{only} only 2 hosts with OSDs would be left", "remove_osd", osd=only)
    assert osds(site) == before


def test_an_osd_is_removed_and_its_disk_erased(site, play, host, record_property):
    node, before = host("node3"), osds(site)
    spare = osd_on(node, SPARE)
    assert has_data(node, SPARE)
    site.hosts["node3"]["ceph_osd_devices"] = [ALL, f"!{SPARE}"]
    record_property("an OSD removed", site.undisturbed(lambda: play("remove_osd", osd=spare)))
    assert osds(site) == {osd: uuid for osd, uuid in before.items() if osd != spare}
    assert not node.service(f"ceph-osd@{spare}").is_running
    assert (is_empty(node, SPARE), has_data(node, SPARE)) == (True, False)


def test_an_osd_keeps_its_number_on_a_new_disk(site, play, host, record_property):
    node, before = host("node3"), osds(site)
    osd = osd_on(node, FIRST)
    site.hosts["node3"]["ceph_osd_devices"] = [ALL, f"!{FIRST}"]
    record_property("a disk replaced", site.undisturbed(lambda: play("replace_disk", osd=osd)))
    after = osds(site)
    assert after.keys() == before.keys()
    assert [one for one in before if after[one] != before[one]] == [osd]
    assert osd_on(node, SPARE) == osd
    assert (has_data(node, SPARE), has_data(node, FIRST)) == (True, False)
    play("site", "--skip-tags=manager")
    assert osds(site) == after


def test_a_cluster_is_destroyed_only_with_its_id(site, host):
    name = site.ask("fsid")["fsid"].partition("-")[0]
    site.refuse(f"the cluster's ID is {name}, and you typed yes", "destroy", destroy_cluster="yes")
    assert len(osds(site)) == 3
    site.succeed("destroy", destroy_cluster=name)
    for node in site.hosts:
        server = host(node)
        assert server.run("pgrep -l '^(ceph-(mon|mgr|osd)|corosync|pacemakerd|qemu-system)'").rc == 1
        assert server.check_output("virsh list --all --name") == ""
        for path in ("/etc/ceph/ceph.conf", "/etc/corosync/corosync.conf", "/etc/pacemaker/cairn", "/etc/pki/qemu"):
            assert not server.file(path).exists
        assert is_empty(server, SPARE if node == "node3" else f"/dev/disk/by-id/nvme-LAB_{node}_1")
