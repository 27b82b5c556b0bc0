"""A cluster grows from one server to five while its guests write, and none of them is disturbed."""

from __future__ import annotations

import signal
import time

import pytest

from tests.lab.harness import basics
from tests.lab.harness.basics import wait
from tests.lab.harness.site import ANSWER_SECONDS

pytestmark = [pytest.mark.lab("nodes", start="stock"), pytest.mark.story]

# Seconds after which Ceph gives up a node.
OUT_AFTER = 30
LOCK, LOCK_SECONDS = "/run/cairn-lock", 120
# Guests that wait in their firmware. With the others, they fill four nodes of two cores.
CROWD = 30
SMALL = {"vm_image": "", "vm_disks": [], "vm_nics": [], "vm_memory": "32MiB", "vm_shutdown_timeout": 1}
# What a cluster on one server needs; without it, the defaults for three or more apply.
SINGLE = {
    "preflight_allow_few_nodes": True,
    "ha_enabled": False,
    "ceph_pools": {"vms": {"size": 1, "min_size": 1}},
    "ceph_config": {"global": {"mon_allow_pool_size_one": "true", "osd_pool_default_size": "1"}},
}


@pytest.mark.number(21)
def test_one_server_is_a_cluster(site, record_property):
    site.keep("node1")
    site.tree["nodes"]["vars"] |= SINGLE
    start = time.monotonic()
    site.succeed("site")
    record_property("a cluster on one server", f"{time.monotonic() - start:.0f} s")
    assert site.monitors() == ["node1"]


@pytest.mark.number(22)
def test_one_server_grows_to_three(site, record_property):
    for name in SINGLE:
        site.tree["nodes"]["vars"].pop(name, None)
    # As in the handbook: back to Ceph's defaults.
    site.tree["nodes"]["vars"]["ceph_config"] = {"global": dict.fromkeys(SINGLE["ceph_config"]["global"])}
    site.keep("node1", "node2", "node3")

    def grow():
        site.succeed("site", verify_timeout=900)
        # If copying the data takes longer than the first run waits, this one raises min_size.
        site.succeed("site")
        site.unchanged()

    record_property("from one server to three", site.undisturbed(grow))
    assert {(pool["size"], pool["min_size"]) for pool in site.ask("osd pool ls detail")} == {(3, 2)}
    assert site.monitors() == ["node1", "node2", "node3"]
    assert not {one["name"] for one in site.ask("config dump")} & SINGLE["ceph_config"]["global"].keys()


@pytest.mark.number(23)
def test_three_servers_grow_to_five(site, record_property):
    def grow():
        site.succeed("site")
        site.unchanged()

    site.keep(*site.all)
    record_property("from three servers to five", site.undisturbed(grow))
    assert len(site.monitors()) == 5


@pytest.mark.number(38)
def test_guests_move_to_an_older_processor_after_their_next_start(site, cluster):
    guests = sorted(cluster.guests)
    vms = ",".join(guests)

    def travel():
        for guest in guests:
            features = cluster.run(guest, "cat /proc/cpuinfo").split()
            assert "avx" in features
            assert "avx2" not in features
        for node in ("node2", "node3", "node4", "node5", "node1"):
            site.succeed("vm/migrate", vms=vms, to=node)
            assert sorted(cluster.run(node, "virsh list --name").split()) == guests

    assert f"{', '.join(guests)} can't move to node5 until the next start" in site.succeed("site")
    site.refuse("CPU features that node5 can't provide", "vm/migrate", vms=vms, to="node5")
    site.succeed("vm/power", vms=vms, power="restarted")
    assert "can't move" not in site.succeed("site")
    site.undisturbed(travel)


@pytest.mark.number(34)
def test_ceph_gives_up_a_lost_node_but_not_a_drained_one(site, cluster, record_property):
    name, own = "node5", site.tree["nodes"]["vars"]
    [osd] = [one["id"] for one in site.ask("osd metadata") if one["hostname"] == name]

    def left():
        [found] = [one for one in site.ask("osd dump")["osds"] if one["osd"] == osd]
        return [] if not found["up"] and not found["in"] else [f"osd.{osd} still counts"]

    def incomplete():
        states = [one["state_name"] for one in site.ask("status")["pgmap"]["pgs_by_state"]]
        return [] if states == ["active+clean"] else [f"data is {', '.join(states)}"]

    def offline():
        online = cluster.crm_mon().find(f"nodes/node[@name='{name}'][@online='true'][@pending='false']")
        return [f"{name} is not back"] if online is None else []

    own["ceph_out_after"] = OUT_AFTER
    site.succeed("site")
    site.succeed("drain", node=name)
    # With its BMC, which would switch it on again at once.
    site.lose(name)
    # Something must not happen, so there is nothing to wait for.
    time.sleep(3 * OUT_AFTER)
    assert left(), f"a drained node was given up after {OUT_AFTER} s"
    cluster.start(name)
    wait(offline, ANSWER_SECONDS)
    site.succeed("undrain", node=name)
    site.lose(name)
    seconds = wait(lambda: left() or incomplete(), ANSWER_SECONDS)
    cluster.start(name)
    wait(cluster.ill, ANSWER_SECONDS)
    del own["ceph_out_after"]
    site.succeed("site")
    record_property("all copies are back", f"{seconds:.0f} s, {OUT_AFTER} s of them to wait")


@pytest.mark.number(36)
def test_a_second_run_is_refused_and_names_the_first(site, cluster):
    cluster.ask(f"rm -f {LOCK}")
    site.save()
    with basics.start(site.path, "site") as first:
        wait(lambda: [] if cluster.ask(f"cat {LOCK}") else ["site.yml takes no lock"], LOCK_SECONDS)
        # Without work, it would end before the second run has begun. Another process renews its lock.
        first.send_signal(signal.SIGSTOP)
        try:
            site.refuse(r"Another run is changing this cluster: \S*site.yml, started by \w+ on", "rolling_reboot")
        finally:
            first.send_signal(signal.SIGCONT)
    assert first.returncode == 0


@pytest.mark.number(37)
def test_a_crowd_of_guests_leaves_a_node_that_shuts_down(site, cluster, record_property):
    names, name = [f"small{number}" for number in range(CROWD)], list(site.hosts)[-1]
    hosts = site.tree["vms"]["hosts"]
    hosts |= {vm: dict(SMALL) for vm in names}
    start = time.monotonic()
    site.succeed("site")
    started = time.monotonic()
    there = [vm for vm in names if name in cluster.sampler.nodes(vm)]
    cluster.on(name, "systemctl poweroff")
    cluster.wait_off(name)
    emptied = time.monotonic()
    stopped = [vm for vm in names if any(not one.nodes for one in cluster.sampler.seen[vm] if one.time > started)]
    assert there
    assert stopped == []
    cluster.start(name)
    for vm in names:
        hosts[vm]["vm_state"] = "absent"
    site.succeed("site")
    for vm in names:
        del hosts[vm]
    record_property(f"{CROWD} VMs started", f"{started - start:.0f} s")
    record_property("a node emptied", f"{emptied - started:.0f} s for {len(there)} VMs")
