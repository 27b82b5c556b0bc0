"""Two servers with a witness, their growth to two rooms, and pools, while records are written to an image."""

from __future__ import annotations

import json

import pytest

from tests.lab.harness.basics import expect_no_change, recreate, wait
from tests.lab.harness.rooms import ARBITER, LONG, VM, Rooms

pytestmark = [pytest.mark.lab("rooms", start="nothing"), pytest.mark.story]


@pytest.mark.number(281)
def test_two_servers_and_a_witness_become_a_cluster(site, play):
    site.keep(ARBITER, "east1", "west1")
    site.tree["nodes"]["vars"] |= {"ceph_copies": 2, "ha_survive": "node"}
    site.save()
    recreate(site.path)
    play("site")
    site.unchanged()


@pytest.mark.number(282)
def test_it_survives_the_loss_of_the_witness_and_of_each_server(site, record_property):
    with Rooms(site.path) as cluster:
        cluster.home()
        process = cluster.sampler.pids(VM)
        with cluster.without(ARBITER):
            assert cluster.sampler.pids(VM) == process, f"the loss of the witness restarted {VM}"
        for server in ("one", "the other"):
            with cluster.without(cluster.home()) as seconds:
                record_property(f"failover without {server} server", f"{seconds:.0f} s; {cluster.figure()}")


@pytest.mark.number(283)
def test_each_room_gets_a_second_node_and_ceph_learns_the_rooms(lab, site, play):
    site.keep(*site.all)
    site.tree["nodes"]["vars"] |= {"ceph_copies": 4, "ha_survive": "domain"}
    lab("up")
    with Rooms(lab.inventory) as cluster, cluster.writing(cluster.home()):
        process = cluster.sampler.pids(VM)
        play("site")
        wait(cluster.unclean, LONG)
        if cluster.copies() != {(4, 2)}:
            # It raises min_size if the copies took longer than the first run.
            play("site", "--tags", "ceph")
        assert cluster.copies() == {(4, 2)}
        # Four copies on four nodes are right with any rule, so look at their order: a room's two come together.
        rooms = {one["id"]: one["hostname"][:4] for one in cluster.ceph("osd metadata")}
        places = [[rooms[osd] for osd in one["acting"]] for one in cluster.ceph("pg ls")["pg_stats"]]
        assert all(a == b != c == d for a, b, c, d in places), "CRUSH does not choose by room"
        assert cluster.sampler.pids(VM) == process, f"{VM} was restarted"


@pytest.mark.number(284)
def test_it_survives_the_loss_of_a_room_with_its_bmcs(lab, site, record_property):
    with Rooms(lab.inventory) as cluster:
        record_property("a VM runs in the other room after the loss of its own", cluster.lose_room(site))


@pytest.mark.number(285)
def test_disks_move_to_an_erasure_coded_pool_and_to_one_of_a_device_class(lab, site, play):
    bulk = {"erasure": "2+2", "erasure_failure_domain": "host", "pg_num": 8}
    declared = {"vms": {}, "fast": {"device_class": "fast", "pg_num": 8}, "bulk": bulk}
    disks = [{"size": "16MiB", "pool": "bulk"}, {"size": "16MiB", "pool": "fast"}, {"image": "halt", "pool": "bulk"}]
    image = lab.inventory.with_name("halt.raw")
    image.write_bytes((b"\xfa\xf4".ljust(510) + b"\x55\xaa").ljust(1 << 20))
    site.tree["nodes"]["vars"] |= {"ceph_pools": declared, "vm_images": {"halt": {"path": str(image)}}}
    site.tree["vms"]["hosts"][VM]["vm_disks"] = disks
    play("site", "--tags", "ceph,vm,verify")
    with Rooms(lab.inventory) as cluster, cluster.writing(cluster.home(), "bulk"):
        for name in (f"{VM}.disk0", f"{VM}.disk2", "records"):
            found = json.loads(cluster.ask(f"timeout 30 rbd info --format json bulk/{name}"))
            assert found.get("data_pool") == "bulk.data", name
        attached = cluster.run(cluster.home(), f"virsh domblklist {VM}")
        assert (attached.count("bulk/"), attached.count("fast/")) == (2, 1)
        rule = cluster.ceph("osd crush rule dump " + cluster.ceph("osd pool get fast crush_rule")["crush_rule"])
        assert rule["steps"][0]["item_name"] == "default~fast"
        play("vm/snapshot", vms=VM)
        expect_no_change(site.path, "site", "--tags", "ceph,vm")
